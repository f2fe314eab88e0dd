//! The view *Data*: every key on every node, a page at a time.

mod row;

use std::rc::Rc;

use kvorum_determinism::text::counts::counted;
use kvorum_playground::ServedStore;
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
    /// The key on which the user has clicked.
    pub(crate) marked: Option<String>,
}

#[derive(Clone, Default, PartialEq)]
struct Position {
    query: Query,
    /// The first keys of the pages that have led here.
    earlier: Vec<String>,
}

impl Position {
    fn followed_by(mut self, first: String) -> Self {
        self.earlier.push(std::mem::replace(&mut self.query.first, first));
        self
    }

    fn previous(mut self) -> Option<Self> {
        self.query.first = self.earlier.pop()?;
        Some(self)
    }
}

impl Props {
    fn table(&self, query: &Query) -> Table {
        let state = self.session.state();
        let cluster = state.observation().is_none().then(|| state.playground.cluster());
        let nodes: Vec<_> = self.nodes.iter().map(Rc::as_ref).collect();
        table(
            &nodes,
            cluster,
            query,
            (CELLS_PER_PAGE / nodes.len().max(1)).clamp(MIN_ROWS, MAX_ROWS),
        )
    }

    /// The first page, unless the marked key comes later.
    fn first_position(&self) -> Position {
        match (&self.marked, self.table(&Query::default()).next) {
            (Some(key), Some(next)) if *key >= next => Position::default().followed_by(key.clone()),
            _ => Position::default(),
        }
    }
}

#[component]
pub(crate) fn DataView(props: &Props) -> Html {
    let position = use_state_eq(|| props.first_position());
    // A heartbeat changes a node's view, but not its data.
    let version = |node: &Rc<NodeView>| {
        let last = node.log.last().map(|entry| (entry.index, entry.term));
        (node.id, node.status, node.last_applied, last, node.digest.clone(), node.store.clone())
    };
    let versions: Vec<_> = props.nodes.iter().map(version).collect();
    let table = use_memo((position.query.clone(), versions), |(query, _)| props.table(query));
    let ids: Rc<[NodeId]> = props.nodes.iter().map(|node| node.id).collect();
    let rows = table.rows.iter().map(|row| {
        html! {
            <DataRow
                key={row.key.as_str()}
                session={props.session.clone()}
                row={row.clone()}
                nodes={Rc::clone(&ids)}
                is_marked={props.marked.as_ref() == Some(&row.key)}
            />
        }
    });
    html! {
        <div class="diagram data">
            <div class="row data-tools">
                { filters(&position) }
                <p class="quiet">{ extent(props) }</p>
                { pages(&position, table.next.clone()) }
            </div>
            // Another page begins at its top.
            <div
                key={position.query.first.as_str()}
                class="diagram-frame data-scroll"
                role="group"
                aria-label="Keys by node"
                tabindex="0"
            >
                <table>
                    <thead>
                        <tr>
                            <th scope="col">{ "Key" }</th>
                            { for props.nodes.iter().map(|node| heading(props, node)) }
                            <th scope="col"><span class="hidden">{ "Requests" }</span></th>
                        </tr>
                    </thead>
                    <tbody>{ for rows }</tbody>
                </table>
                if table.rows.is_empty() {
                    <p class="empty-state">{ why_empty(props, &position.query) }</p>
                }
            </div>
            <p class="diagram-legend">
                <span class="pair-value" data-state="applied">{ "applied" }</span>
                <span class="pair-value" data-state="stale">{ "behind" }</span>
                <span class="pair-value" data-state="waiting">{ "not committed here" }</span>
            </p>
        </div>
    }
}

fn filters(position: &UseStateHandle<Position>) -> Html {
    fn restart(position: &UseStateHandle<Position>, filter: String, only_differences: bool) {
        let query = Query { filter, only_differences, first: String::new() };
        position.set(Position { query, earlier: Vec::new() });
    }
    let oninput = callback(position.clone(), |position, event: InputEvent| {
        restart(position, field_value(event), position.query.only_differences);
    });
    let on_toggle = callback(position.clone(), |position, is_on| {
        restart(position, position.query.filter.clone(), is_on);
    });
    html! {
        <>
            <input
                type="text"
                aria-label="Filter keys"
                placeholder="Filter keys"
                autocapitalize="off"
                spellcheck="false"
                value={position.query.filter.clone()}
                {oninput}
            />
            { checkbox(html! { "Only differences" }, position.query.only_differences, &on_toggle) }
        </>
    }
}

fn pages(position: &UseStateHandle<Position>, next: Option<String>) -> Html {
    let previous = Position::clone(position).previous();
    let next = next.map(|first| Position::clone(position).followed_by(first));
    let hidden = previous.is_none() && next.is_none();
    let button = |label: &'static str, target: Option<Position>| {
        let disabled = target.is_none();
        let onclick = callback(position.clone(), move |position, _| {
            position.set(target.clone().unwrap_or_default())
        });
        html! {
            <button type="button" class="button" {hidden} {disabled} {onclick}>{ label }</button>
        }
    };
    html! { <>{ button("Previous keys", previous) }{ button("Next keys", next) }</> }
}

fn heading(props: &Props, node: &NodeView) -> Html {
    let state = match node.status {
        Status::Down => "down",
        Status::Paused => "paused",
        Status::Running if props.cut_off.contains(&node.id) => "cut off",
        Status::Running if node.role == Some(RoleView::Leader) => "leader",
        Status::Running
            if props.nodes.iter().any(|other| other.last_applied > node.last_applied) =>
        {
            "behind"
        }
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

/// The number of keys, and how many of them are known.
fn extent(props: &Props) -> Option<String> {
    let largest = props
        .nodes
        .iter()
        .filter(|node| node.has(Part::Store))
        .max_by_key(|node| node.store_len)?;
    let keys = counted(largest.store_len as u64, "key", "keys");
    let is_own = largest.program.is_none() && largest.process.is_none();
    if is_own || largest.store.len() >= largest.store_len {
        return Some(keys);
    }
    Some(format!("Kvorum can see only the first {} of {keys}", largest.store.len()))
}

fn why_empty(props: &Props, query: &Query) -> &'static str {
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
