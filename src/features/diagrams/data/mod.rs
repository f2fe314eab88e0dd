//! The *Data* view, a paged table that shows each key's value on every node.

mod row;

use std::rc::Rc;

use kvorum_determinism::text::counts::counted;
use kvorum_playground::view::{NodeView, Part, RoleView, Status};
use kvorum_raft::NodeId;
use kvorum_render::content::table::{Query, Table, table};
use web_sys::InputEvent;
use yew::{Html, Properties, UseStateHandle, component, html, use_memo, use_state_eq};

use self::row::DataRow;
use crate::ui::session::Session;
use crate::ui::widgets::choices::checkbox;
use crate::ui::widgets::events::{callback, field_value};

/// A page has about this many cells, since drawing them takes longer than searching the store.
const CELLS_PER_PAGE: usize = 250;
const MIN_ROWS: usize = 12;
const MAX_ROWS: usize = 30;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) nodes: Vec<Rc<NodeView>>,
    /// The nodes on a side of a partition that has no majority.
    pub(crate) cut_off: Vec<NodeId>,
    /// The key that the user clicked, which is highlighted and scrolled into view.
    pub(crate) marked_key: Option<String>,
    /// The keys that a lesson's step is about, which are marked in the same way.
    #[prop_or_default]
    pub(crate) discussed_keys: Vec<String>,
}

/// The page that's shown, and the way back to the first page.
#[derive(Clone, Default, PartialEq)]
struct Page {
    query: Query,
    /// The first key of each page that the user passed through to get here.
    earlier_first_keys: Vec<String>,
}

impl Page {
    fn first(filter: String, only_differences: bool) -> Self {
        let query = Query { filter, only_differences, first: String::new() };
        Self { query, earlier_first_keys: Vec::new() }
    }

    /// Moves on to the page that begins at `first_key`, remembering how to come back.
    fn advance_to(mut self, first_key: String) -> Self {
        self.earlier_first_keys.push(std::mem::replace(&mut self.query.first, first_key));
        self
    }

    fn previous(mut self) -> Option<Self> {
        self.query.first = self.earlier_first_keys.pop()?;
        Some(self)
    }
}

impl Props {
    /// Looks up the page of keys and values that `query` asks for.
    fn table(&self, query: &Query) -> Table {
        let state = self.session.state();
        let is_simulated = state.observation().is_none();
        let cluster = is_simulated.then(|| state.playground.cluster());

        let nodes: Vec<_> = self.nodes.iter().map(Rc::as_ref).collect();
        let row_count = (CELLS_PER_PAGE / nodes.len().max(1)).clamp(MIN_ROWS, MAX_ROWS);
        table(&nodes, cluster, query, row_count)
    }

    /// The view opens on the first page, or at the marked key if that comes later.
    fn initial_page(&self) -> Page {
        let second_page_start = self.table(&Query::default()).next;
        match (&self.marked_key, second_page_start) {
            (Some(key), Some(start)) if *key >= start => Page::default().advance_to(key.clone()),
            _ => Page::default(),
        }
    }
}

/// With more nodes than this, the table is wider than a phone.
const MAX_NODES_WITHOUT_SCROLLING: usize = 2;

#[component]
pub(crate) fn DataView(props: &Props) -> Html {
    let page = use_state_eq(|| props.initial_page());

    // A heartbeat changes a node's view but not its data, so the memo depends only on these fields.
    let data_version = |node: &Rc<NodeView>| {
        let last = node.log.last().map(|entry| (entry.index, entry.term));
        (node.id, node.status, node.last_applied, last, node.digest.clone(), node.store.clone())
    };
    let versions: Vec<_> = props.nodes.iter().map(data_version).collect();
    let table = use_memo((page.query.clone(), versions), |(query, _)| props.table(query));

    html! {
        <div class="diagram data">
            <div class="row data-tools">
                { filter_controls(&page) }
                <p class="quiet">{ describe_key_count(props) }</p>
                { page_buttons(&page, table.next.clone()) }
            </div>
            // The key gives each page a new element, so that it starts scrolled to the top.
            <div
                key={page.query.first.as_str()}
                class="diagram-frame data-scroll"
                role="group"
                aria-label="Keys by node"
                tabindex="0"
            >
                { key_table(props, &table) }
                if table.rows.is_empty() {
                    <p class="empty-state">{ empty_table_message(props, &page.query) }</p>
                }
            </div>
            <p class="diagram-legend">
                <span class="pair-value" data-state="applied">{ "applied" }</span>
                <span class="pair-value" data-state="stale">{ "behind" }</span>
                <span class="pair-value" data-state="waiting">{ "not committed here" }</span>
                if props.nodes.len() > MAX_NODES_WITHOUT_SCROLLING && !table.rows.is_empty() {
                    <span class="data-more">{ "More columns →" }</span>
                }
            </p>
        </div>
    }
}

/// The table, with a row for each key and a column for each node.
fn key_table(props: &Props, table: &Table) -> Html {
    let node_ids: Rc<[NodeId]> = props.nodes.iter().map(|node| node.id).collect();
    let has_revisions = table.rows.iter().any(|row| row.revision.is_some());
    let rows = table.rows.iter().map(|row| {
        let is_marked =
            props.marked_key.as_ref() == Some(&row.key) || props.discussed_keys.contains(&row.key);
        html! {
            <DataRow
                key={row.key.as_str()}
                session={props.session.clone()}
                row={row.clone()}
                nodes={Rc::clone(&node_ids)}
                {has_revisions}
                {is_marked}
            />
        }
    });

    html! {
        <table>
            <thead>
                <tr>
                    <th scope="col">{ "Key" }</th>
                    { for props.nodes.iter().map(|node| node_heading(props, node)) }
                    if has_revisions { <th scope="col" class="data-revision">{ "Revision" }</th> }
                    <th scope="col"><span class="hidden">{ "Requests" }</span></th>
                </tr>
            </thead>
            <tbody>{ for rows }</tbody>
        </table>
    }
}

/// The filter field and the *Only differences* checkbox. Changing either returns to the first page.
fn filter_controls(page: &UseStateHandle<Page>) -> Html {
    let oninput = callback(page.clone(), |page, event: InputEvent| {
        page.set(Page::first(field_value(event), page.query.only_differences));
    });
    let on_toggle = callback(page.clone(), |page, only_differences| {
        page.set(Page::first(page.query.filter.clone(), only_differences));
    });

    html! {
        <>
            <input
                type="text"
                aria-label="Filter keys"
                placeholder="Filter keys"
                autocapitalize="off"
                spellcheck="false"
                value={page.query.filter.clone()}
                {oninput}
            />
            { checkbox(html! { "Only differences" }, page.query.only_differences, &on_toggle) }
        </>
    }
}

/// The buttons for the previous and next page, which are hidden if there's only one page.
fn page_buttons(page: &UseStateHandle<Page>, next_first_key: Option<String>) -> Html {
    let previous = Page::clone(page).previous();
    let next = next_first_key.map(|key| Page::clone(page).advance_to(key));
    let hidden = previous.is_none() && next.is_none();

    let button = |label: &'static str, target: Option<Page>| {
        let disabled = target.is_none();
        let onclick =
            callback(page.clone(), move |page, _| page.set(target.clone().unwrap_or_default()));
        html! {
            <button type="button" class="button" {hidden} {disabled} {onclick}>{ label }</button>
        }
    };
    html! { <>{ button("Previous keys", previous) }{ button("Next keys", next) }</> }
}

/// A column's heading, which names the node and says whether it's the leader or may be out of date.
fn node_heading(props: &Props, node: &NodeView) -> Html {
    let is_behind = props.nodes.iter().any(|other| other.last_applied > node.last_applied);
    let state = match node.status {
        Status::Down => "down",
        Status::Paused => "paused",
        Status::Running if props.cut_off.contains(&node.id) => "cut off",
        Status::Running if node.role == Some(RoleView::Leader) => "leader",
        Status::Running if is_behind => "behind",
        Status::Running => "",
    };

    html! {
        <th scope="col" data-state={state}>
            <b translate="no">{ node.id.to_string() }</b>
            { " " }
            { state }
        </th>
    }
}

/// Says how many keys the largest store has, and how many are visible if that's not all of them.
fn describe_key_count(props: &Props) -> Option<String> {
    let nodes_with_store = props.nodes.iter().filter(|node| node.has(Part::Store));
    let largest = nodes_with_store.max_by_key(|node| node.store_len)?;
    let keys = counted(largest.store_len as u64, "key", "keys");

    // A built-in node's whole store is available, even if its view has only some of the keys.
    let is_built_in = largest.program.is_none() && largest.process.is_none();
    if is_built_in || largest.store.len() >= largest.store_len {
        return Some(keys);
    }
    Some(format!("Kvorum can see only the first {} of {keys}", largest.store.len()))
}

fn empty_table_message(props: &Props, query: &Query) -> &'static str {
    if props.nodes.iter().all(|node| node.status == Status::Down) {
        "All nodes are down. When a node restarts, it rebuilds its store from disk."
    } else if !props.nodes.iter().any(|node| node.has(Part::Store)) {
        "Kvorum can't see inside these nodes' stores. Use “Get” to read a key."
    } else if !query.filter.is_empty() {
        "No keys match this filter."
    } else if query.only_differences {
        "All running nodes agree."
    } else {
        "There are no keys here. Use “Set” to add one."
    }
}
