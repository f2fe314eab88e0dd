//! The log table, with a row for each node and a column for each index.
//!
//! It appears beside the cards, as the *Logs* view, and beside a board that is being played. The
//! scroller runs from right to left, so it stays at the newest entry without any script. While
//! you're scrolled back, the columns stay as they were, so that new entries don't push the old ones
//! away.
//!
//! With many nodes, only the visible rows and a few around them are rendered, because fifty logs
//! have thousands of entries and a browser is slow to lay them out.

mod legend;
mod logs;
mod logs_view;
mod row;

use std::ops::Range;
use std::rc::Rc;

use kvorum_board::Naming;
use kvorum_playground::view::{NodeView, Part, Subject};
use kvorum_raft::NodeId;
use kvorum_render::data::log_table::{Column, ColumnKind, TableLayout, TableSpace};
use kvorum_render::format::words::{NO_LOGS, NO_LOGS_SEEN, side_letter};
use web_sys::{Element, Event, KeyboardEvent, MouseEvent};
use yew::{
    Callback, Html, Properties, TargetCast, component, html, use_mut_ref, use_node_ref,
    use_state_eq,
};

use self::row::Row;
use crate::ui::widgets::events::callback;
use crate::ui::widgets::size::use_size;
use crate::ui::widgets::text::entry_words;

pub(crate) use self::legend::legend;
pub(crate) use self::logs::{Logs, use_throttled};
pub(crate) use logs_view::LogsView;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) logs: Logs,
    #[prop_or_default]
    pub(crate) subject: Subject,
    pub(crate) sizes: Sizes,
    /// The names and indexes of the board that the cluster plays.
    #[prop_or_default]
    pub(crate) naming: Option<Naming>,
    /// Whether the entries are buttons that the arrow keys can reach.
    #[prop_or_default]
    pub(crate) has_buttons: bool,
    /// The row that has to stay rendered because the user is pointing at it.
    #[prop_or_default]
    pub(crate) pointed: Option<NodeId>,
    #[prop_or_default]
    pub(crate) on_click: Callback<(NodeId, u64)>,
}

/// The sizes of the table's cells, in pixels. The styles read them from variables.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Sizes {
    pub(crate) row: usize,
    pub(crate) font: usize,
}

impl Sizes {
    /// A low row has the term and the command on one line.
    fn is_one_line(self) -> bool {
        self.row < 3 * self.font - 2
    }

    /// The width of each of the columns for `nextIndex` and `matchIndex`. In a narrow table, their
    /// headings wrap.
    fn progress_width(self, table: usize) -> usize {
        self.font * if table >= 40 * self.font { 86 } else { 60 } / 10
    }

    fn space(self, table: usize, has_progress: bool) -> TableSpace {
        let names = 3 * self.font + 4;
        let progress = if has_progress { 2 * self.progress_width(table) } else { 0 };
        TableSpace {
            width: table.saturating_sub(names + progress),
            font_size: self.font,
            is_one_line: self.is_one_line(),
        }
    }
}

/// The number of rows rendered above and below the visible ones, so that the arrow keys can move
/// into them.
const OVERSCAN_ROWS: usize = 3;

/// Up to this many rows, all are rendered.
const MAX_ROWS_ALL_RENDERED: usize = 12;

/// Up to this distance from the right edge, in pixels, the table keeps following the newest entry.
const MAX_FOLLOWING_SCROLL: i32 = 16;

/// The table as it was when the user scrolled back.
struct Pinned {
    columns: Rc<[Column]>,
    space: TableSpace,
    nodes: Vec<Rc<NodeView>>,
}

impl Pinned {
    /// Whether these columns still make sense, which they don't after resizing or rewinding.
    fn fits(&self, nodes: &[Rc<NodeView>], space: TableSpace) -> bool {
        let longest = |nodes: &[Rc<NodeView>]| nodes.iter().map(|node| node.log_len).max();
        self.space == space && longest(&self.nodes) <= longest(nodes)
    }
}

#[component]
pub(crate) fn LogTable(props: &Props) -> Html {
    let Props { logs: Logs { nodes, .. }, subject, sizes, naming, .. } = props;
    let scroller = use_node_ref();
    let size = use_state_eq(|| (0_i32, 0_i32));
    use_size(&scroller, size.setter());
    let scroll = use_state_eq(|| (0_usize, false));
    let on_scroll = callback((scroll.setter(), sizes.row), |(scroll, row), event: Event| {
        if let Some(scroller) = event.target_dyn_into::<Element>() {
            // Counting in whole rows renders the table only when another row comes into sight.
            let top = scroller.scroll_top().max(0) as usize / row;
            scroll.set((top, scroller.scroll_left() < -MAX_FOLLOWING_SCROLL));
        }
    });
    let on_click = callback(props.on_click.clone(), |on_click, event: MouseEvent| {
        if let Some(entry) = event.target_dyn_into().as_ref().and_then(entry_at) {
            on_click.emit(entry);
        }
    });
    let (top, is_scrolled) = *scroll;
    let (width, height) = (size.0.max(0) as usize, size.1.max(0) as usize);
    // The entries of a board have no commands worth reading.
    let space = sizes.space(if naming.is_some() { 0 } else { width }, subject.progress);
    let pinned = use_mut_ref(|| None::<Pinned>);
    let mut pinned = pinned.borrow_mut();
    pinned.take_if(|pinned| !is_scrolled || !pinned.fits(nodes, space));
    let columns = match &*pinned {
        Some(pinned) => Rc::clone(&pinned.columns),
        // The prerendered first picture can't know the table's width, so it has no columns.
        None if width == 0 => Rc::default(),
        None => latest_columns(props, space, is_scrolled),
    };
    if is_scrolled && pinned.is_none() {
        *pinned = Some(Pinned { columns: Rc::clone(&columns), space, nodes: nodes.clone() });
    }
    let visible = visible_rows(nodes.len(), top, height / sizes.row + 1);
    let Sizes { row, font } = sizes;
    let narrow = space.narrow_width();
    let style = format!(
        "--row:{row}px;--font:{font}px;--narrow:{narrow}px;--progress:{}px",
        sizes.progress_width(width)
    );
    html! {
        <div
            class="matrix-scroll"
            ref={scroller}
            onscroll={on_scroll}
            onkeydown={Callback::from(keep_scroll_keys)}
            tabindex="0"
            role="group"
            aria-label="Logs, scrollable sideways"
            data-one-line={sizes.is_one_line().then_some("")}
            {style}
        >
            <table
                aria-label="Logs of all nodes"
                aria-rowcount={(nodes.len() + 1).to_string()}
                onclick={on_click}
                onmouseover={entry_tooltip(nodes)}
            >
                <thead>{ headings(props, &columns) }</thead>
                <tbody>{ rows(props, &visible, &columns, narrow, pinned.as_ref()) }</tbody>
            </table>
        </div>
    }
}

fn latest_columns(props: &Props, space: TableSpace, is_scrolled: bool) -> Rc<[Column]> {
    let nodes: Vec<&NodeView> = props.logs.nodes.iter().map(Rc::as_ref).collect();
    let marks = props.logs.mark_sources(&props.subject);
    let layout = TableLayout { nodes: &nodes, marks, initial_size: props.logs.initial_size, space };
    layout.columns(is_scrolled || props.has_buttons).into()
}

/// Describes an entry in a tooltip when the user points at it, since its cell may cut off or omit
/// the command.
fn entry_tooltip(nodes: &[Rc<NodeView>]) -> Callback<MouseEvent> {
    callback(nodes.to_vec(), |nodes, event: MouseEvent| {
        let block = event.target_dyn_into().and_then(|it: Element| it.closest(".block").ok()?);
        if let Some(block) = block
            && let Some(words) = entry_at(&block).and_then(|entry| describe(nodes, entry))
        {
            let _ = block.set_attribute("title", &words);
        }
    })
}

fn describe(nodes: &[Rc<NodeView>], (node, index): (NodeId, u64)) -> Option<String> {
    let node = nodes.iter().find(|of| of.id == node)?;
    let entry = node.log.iter().find(|entry| entry.index == index)?;
    Some(format!("{}, {}", node.id, entry_words(entry)))
}

/// Lets the arrow keys scroll the focused table, instead of stepping through the run.
fn keep_scroll_keys(event: KeyboardEvent) {
    let is_on_entry = event.target_dyn_into().as_ref().and_then(entry_at).is_some();
    if event.key().starts_with("Arrow") && !is_on_entry {
        event.stop_propagation();
    }
}

fn headings(Props { logs, subject, naming, .. }: &Props, columns: &[Column]) -> Html {
    let first_index = naming.as_ref().map_or(1, |naming| naming.first_index as u64);
    let heading = |column: &Column| match column.kind {
        ColumnKind::Gap(_) => html! { <th scope="col">{ "…" }</th> },
        ColumnKind::Earlier(last) => html! { <th scope="col">{ format!("1–{last}") }</th> },
        // Four digits would run into the neighboring columns.
        ColumnKind::Narrow(index @ 1_000..) if naming.is_none() => html! {
            <th scope="col" data-entry={index.to_string()} data-short="" title={index.to_string()}>
                { format!("…{:02}", index % 100) }
            </th>
        },
        ColumnKind::Wide(index) | ColumnKind::Narrow(index) => {
            html! { <th scope="col" data-entry={index.to_string()}>{ index + first_index - 1 }</th> }
        }
    };
    let progress = |name: &'static str| {
        let leader = logs.mark_sources(subject).leader;
        let owner = leader.map_or("leader".to_string(), |leader| leader.id.to_string());
        html! { <th scope="col" class="matrix-progress">{ format!("{owner}’s {name}") }</th> }
    };
    html! {
        <tr>
            <th scope="col">{ "index" }</th>
            { columns.iter().map(heading).collect::<Html>() }
            <td class="matrix-rest" />
            if subject.progress { { progress("nextIndex") }{ progress("matchIndex") } }
        </tr>
    }
}

/// The rendered rows, with spacers of the same height in place of the others.
fn rows(
    props: &Props,
    visible: &Range<usize>,
    columns: &Rc<[Column]>,
    narrow_width: usize,
    pinned: Option<&Pinned>,
) -> Html {
    let Props { logs: logs @ Logs { nodes, sides, .. }, subject, naming, .. } = props;
    let sources = logs.mark_sources(subject);
    let pointed = nodes.iter().position(|node| Some(node.id) == props.pointed);
    // The neighbors are rendered too, so that the next arrow key finds its row before the scroll
    // event arrives.
    let is_rendered =
        |row: usize| visible.contains(&row) || pointed.is_some_and(|at| at.abs_diff(row) <= 1);
    let followers = sources.leader.map_or(&[][..], |leader| &leader.followers);
    let row = |(position, node): (usize, &Rc<NodeView>)| {
        if !is_rendered(position) {
            if position > 0 && !is_rendered(position - 1) {
                return None;
            }
            let count = (position..nodes.len()).take_while(|row| !is_rendered(*row)).count();
            return Some(html! {
                <tr key={format!("gap-{position}")} class="matrix-gap" aria-hidden="true">
                    <td style={format!("height:{}px", props.sizes.row * count)} />
                </tr>
            });
        }
        let follower = followers.iter().find(|follower| follower.id == node.id);
        let progress = follower.map(|follower| [follower.next_index, follower.match_index]);
        let names = naming.as_ref().map_or(&[][..], |naming| &naming.names);
        let label = (1..).zip(names).find(|(number, _)| node.id.0 == *number);
        let label = label.map(|(_, name)| name.clone()).filter(|name| *name != node.id.to_string());
        let side = sides.iter().position(|side| side.contains(&node.id));
        let before = pinned.and_then(|it| it.nodes.iter().find(|before| before.id == node.id));
        Some(html! {
            <Row
                key={node.id.0}
                {label}
                node={Rc::clone(node)}
                columns={Rc::clone(columns)}
                {narrow_width}
                initial_size={logs.initial_size}
                before={before.cloned()}
                marks={sources.marks(node, columns.iter().filter_map(|column| column.index()))}
                side={side.filter(|_| sides.len() > 1).map(side_letter)}
                progress={subject.progress.then_some(progress)}
                has_buttons={props.has_buttons}
                number={position + 2}
            />
        })
    };
    nodes.iter().enumerate().filter_map(row).collect()
}

/// The range of rows that are visible or nearly so.
fn visible_rows(all: usize, top: usize, fit: usize) -> Range<usize> {
    if all <= MAX_ROWS_ALL_RENDERED {
        return 0..all;
    }
    top.saturating_sub(OVERSCAN_ROWS)..(top + fit + OVERSCAN_ROWS).min(all)
}

/// The node and the index of the entry that contains an element.
fn entry_at(element: &Element) -> Option<(NodeId, u64)> {
    let entry = element.closest(".block").ok()??;
    let node = entry.get_attribute("data-node")?.parse().ok()?;
    Some((NodeId(node), entry.get_attribute("data-entry")?.parse().ok()?))
}

/// The text that explains why there are no logs, if there are none.
pub(crate) fn no_logs(nodes: &[Rc<NodeView>]) -> Option<&'static str> {
    match &nodes.first()?.process {
        Some(_) => nodes.iter().all(|node| node.log.is_empty()).then_some(NO_LOGS_SEEN),
        None => nodes.iter().all(|node| !node.has(Part::Log)).then_some(NO_LOGS),
    }
}
