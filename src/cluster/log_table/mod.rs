//! The log table, with a row for each node and a column for each index.
//!
//! It appears beside the cards, as the *Logs* view, and beside a cluster that was set up from a
//! blackboard. The scroll container runs from right to left, so it stays at the newest entry
//! without any script. While the user is scrolled back, the columns are pinned so that new entries
//! don't push the old ones out of view.
//!
//! With many nodes, only the visible rows and a few around them are rendered, because fifty logs
//! have thousands of entries and a browser is slow to lay them out.
//!
//! # Changing the table
//!
//! The markup is in this module, and the styles are in the `log-*.css` files in `styles/cluster/`.
//! To change which columns the table shows, edit `crates/render/src/content/log_table/`. The code
//! in `crates/render/src/geometry/log_panel.rs` decides where the table fits on the screen.

mod legend;
mod logs;
mod logs_view;
mod row;

use std::ops::Range;
use std::rc::Rc;

use kvorum_playground::view::{NodeView, Part, Subject};
use kvorum_raft::NodeId;
use kvorum_render::content::log_marks::MarkSources;
use kvorum_render::content::log_table::{Column, ColumnKind, TableLayout, TableSpace};
use kvorum_render::format::decimals::Rem;
use kvorum_render::format::words::{NO_LOGS, NO_LOGS_SEEN, side_letter};
use kvorum_solver::Naming;
use web_sys::{Element, Event, KeyboardEvent, MouseEvent};
use yew::{
    Callback, Html, Properties, TargetCast, component, html, use_mut_ref, use_node_ref,
    use_state_eq,
};

use self::legend::legend;
use self::row::{Progress, Row};
use crate::browser::viewport;
use crate::ui::widgets::events::callback;
use crate::ui::widgets::size::use_size;
use crate::ui::widgets::text::describe_entry;

pub(crate) use self::logs::{Logs, use_throttled};
pub(crate) use logs_view::LogsView;

/// Identifies an entry in the table by its node and its log index.
type EntryId = (NodeId, u64);

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) logs: Logs,
    /// What the current caption or lesson step is about, so that the table can highlight it.
    #[prop_or_default]
    pub(crate) subject: Subject,
    pub(crate) sizes: Sizes,
    /// The node names and first index to show if the cluster was set up from a blackboard.
    #[prop_or_default]
    pub(crate) naming: Option<Naming>,
    /// Whether the entries are buttons that the arrow keys can reach.
    #[prop_or_default]
    pub(crate) has_buttons: bool,
    /// The node whose row must stay rendered because the user has selected one of its entries.
    #[prop_or_default]
    pub(crate) selected_node: Option<NodeId>,
    #[prop_or_default]
    pub(crate) on_click: Callback<EntryId>,
}

/// The row height and font size in pixels. The widths of the columns follow from them.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Sizes {
    pub(crate) row_height: usize,
    pub(crate) font_size: usize,
}

impl Sizes {
    /// Whether the rows are too short to put an entry's command below its term.
    fn is_one_line(self) -> bool {
        let two_line_height = 3 * self.font_size - 2;
        self.row_height < two_line_height
    }

    /// The width of the `nextIndex` column, and of the `matchIndex` column, in pixels. In a narrow
    /// table, they shrink and their headings wrap.
    fn progress_column_width(self, table_width: usize) -> usize {
        const MIN_WIDE_TABLE_EMS: usize = 40;
        const FULL_TENTHS_OF_EM: usize = 86;
        const WRAPPED_TENTHS_OF_EM: usize = 60;

        let is_wide_table = table_width >= MIN_WIDE_TABLE_EMS * self.font_size;
        let tenths_of_em = if is_wide_table { FULL_TENTHS_OF_EM } else { WRAPPED_TENTHS_OF_EM };
        self.font_size * tenths_of_em / 10
    }

    /// The space that's left for entries after the node names and any progress columns.
    fn entry_space(self, table_width: usize, has_progress_columns: bool) -> TableSpace {
        let name_width = NAME_COLUMN_EMS * self.font_size + NAME_COLUMN_PADDING;
        let progress_width =
            if has_progress_columns { 2 * self.progress_column_width(table_width) } else { 0 };

        TableSpace {
            width: table_width.saturating_sub(name_width + progress_width),
            font_size: self.font_size,
            is_one_line: self.is_one_line(),
        }
    }
}

// The column of node names is a multiple of the font size wide, plus some padding in pixels.
const NAME_COLUMN_EMS: usize = 3;
const NAME_COLUMN_PADDING: usize = 12;

/// The number of rows rendered above and below the visible ones, so that the arrow keys can move
/// into them.
const OVERSCAN_ROWS: usize = 3;

/// A table with up to this many rows renders all of them, even those that are out of sight.
const MAX_ROWS_ALL_RENDERED: usize = 12;

/// Within this many pixels of the right edge, the table keeps following the newest entry.
const MAX_FOLLOWING_SCROLL: i32 = 16;

/// How far the table is scrolled. It's deliberately coarse, so that scrolling re-renders the table
/// only when another row comes into view or the columns need to be pinned or released.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
struct ScrollPosition {
    top_row: usize,
    /// Whether the user has scrolled away from the newest entry.
    is_scrolled_back: bool,
}

impl ScrollPosition {
    /// Reads the current position from the table's scroll container.
    fn measure(scroller: &Element, row_height: usize) -> Self {
        Self {
            top_row: (f64::from(scroller.scroll_top()) / viewport::font_scale()) as usize
                / row_height,
            // The container runs from right to left, so scrolling back makes this offset negative.
            is_scrolled_back: scroller.scroll_left() < -MAX_FOLLOWING_SCROLL,
        }
    }
}

/// The table as it was when the user scrolled back.
struct Pinned {
    columns: Rc<[Column]>,
    space: TableSpace,
    nodes: Vec<Rc<NodeView>>,
}

impl Pinned {
    /// Whether the pinned columns are still usable. They aren't once the table has been resized, or
    /// once the run has been rewound to a time when the logs were shorter.
    fn is_valid(&self, nodes: &[Rc<NodeView>], space: TableSpace) -> bool {
        let longest_log = |nodes: &[Rc<NodeView>]| nodes.iter().map(|node| node.log_len).max();
        self.space == space && longest_log(&self.nodes) <= longest_log(nodes)
    }
}

/// A scrollable table of every node's log, followed by its legend. It measures itself to decide
/// which columns and rows to render.
#[component]
pub(crate) fn LogTable(props: &Props) -> Html {
    let Props { logs, subject, sizes, naming, .. } = props;
    let nodes = &logs.nodes;
    let scroller = use_node_ref();
    let size = use_state_eq(|| (0_i32, 0_i32));
    use_size(&scroller, size.setter());
    let scroll = use_state_eq(ScrollPosition::default);
    let pinned = use_mut_ref(|| None::<Pinned>);

    let on_scroll =
        callback((scroll.setter(), sizes.row_height), |(scroll, row_height), event: Event| {
            if let Some(scroller) = event.target_dyn_into::<Element>() {
                scroll.set(ScrollPosition::measure(&scroller, *row_height));
            }
        });
    let on_click = callback(props.on_click.clone(), |on_click, event: MouseEvent| {
        if let Some(entry) = event.target_dyn_into().as_ref().and_then(entry_containing) {
            on_click.emit(entry);
        }
    });

    let (width, height) = *size;
    let width = width.max(0) as usize;
    let height = height.max(0) as usize;

    // A blackboard's entries have no commands worth reading, so leave no room for wide columns.
    let usable_width = if naming.is_some() { 0 } else { width };
    let space = sizes.entry_space(usable_width, subject.progress);
    let layout = TableLayout {
        nodes: &nodes.iter().map(Rc::as_ref).collect::<Vec<_>>(),
        marks: logs.mark_sources(subject),
        initial_size: logs.initial_size,
        space,
    };
    let mut pinned = pinned.borrow_mut();
    let columns = choose_columns(props, width, &layout, scroll.is_scrolled_back, &mut pinned);

    let visible = visible_rows(nodes.len(), scroll.top_row, height / sizes.row_height + 1);
    let [row, font, narrow, progress] = [
        sizes.row_height,
        sizes.font_size,
        space.narrow_width(),
        sizes.progress_column_width(width),
    ]
    .map(|pixels| Rem(pixels as f64));
    let style = format!("--row:{row};font-size:{font};--narrow:{narrow};--progress:{progress}");

    let table = html! {
        <div
            class="matrix-scroll"
            ref={scroller}
            onscroll={on_scroll}
            onkeydown={Callback::from(reserve_arrow_keys)}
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
                onmouseover={set_tooltip_on_hover(nodes)}
            >
                <thead>{ heading_row(props, &columns) }</thead>
                <tbody>{ body_rows(props, &visible, &columns, space, pinned.as_ref()) }</tbody>
            </table>
        </div>
    };
    html! { <>{ table }{ legend(logs, subject, layout.legend_items(&columns)) }</> }
}

/// Returns the columns to show, and keeps them in `pinned` for as long as the user is scrolled
/// back.
fn choose_columns(
    props: &Props,
    table_width: usize,
    layout: &TableLayout,
    is_scrolled_back: bool,
    pinned: &mut Option<Pinned>,
) -> Rc<[Column]> {
    let space = layout.space;
    let nodes = &props.logs.nodes;
    if is_scrolled_back
        && let Some(pinned) = pinned.as_ref()
        && pinned.is_valid(nodes, space)
    {
        return Rc::clone(&pinned.columns);
    }

    // The table has no columns until it's measured. That also matches the prerendered HTML, which
    // can't know the table's width.
    let columns = if table_width == 0 {
        Rc::default()
    } else {
        // Older columns are needed only if the user has scrolled to them or can reach them by
        // keyboard.
        layout.columns(is_scrolled_back || props.has_buttons).into()
    };

    *pinned = if is_scrolled_back {
        Some(Pinned { columns: Rc::clone(&columns), space, nodes: nodes.clone() })
    } else {
        None
    };
    columns
}

/// Describes an entry in a tooltip when the user hovers over it, since its cell may cut off or omit
/// the command.
fn set_tooltip_on_hover(nodes: &[Rc<NodeView>]) -> Callback<MouseEvent> {
    callback(nodes.to_vec(), |nodes, event: MouseEvent| {
        if let Some(target) = event.target_dyn_into::<Element>()
            && let Ok(Some(block)) = target.closest(".block")
            && let Some(entry) = entry_containing(&block)
            && let Some(description) = describe_entry_at(nodes, entry)
        {
            let _ = block.set_attribute("title", &description);
        }
    })
}

/// Describes an entry in full, or returns `None` if it's no longer in the node's view.
fn describe_entry_at(nodes: &[Rc<NodeView>], (node_id, index): EntryId) -> Option<String> {
    let node = nodes.iter().find(|node| node.id == node_id)?;
    let entry = node.log.iter().find(|entry| entry.index == index)?;
    Some(format!("{node_id}, {}", describe_entry(node, entry)))
}

/// Keeps the arrow keys from reaching the app's shortcuts, so that they scroll the focused table
/// instead of stepping through the run. On an entry, they bubble up to [`LogsView`], which uses
/// them to move focus.
fn reserve_arrow_keys(event: KeyboardEvent) {
    let is_on_entry = event.target_dyn_into().as_ref().and_then(entry_containing).is_some();
    if event.key().starts_with("Arrow") && !is_on_entry {
        event.stop_propagation();
    }
}

/// Renders the table's headings: the log indexes, and optionally `nextIndex` and `matchIndex`.
fn heading_row(Props { logs, subject, naming, .. }: &Props, columns: &[Column]) -> Html {
    let index_headings: Html =
        columns.iter().map(|column| index_heading(*column, naming.as_ref())).collect();
    let progress_heading = |name: &'static str| {
        let leader = logs.mark_sources(subject).leader;
        let owner = leader.map_or("leader".to_string(), |leader| leader.id.to_string());
        html! { <th scope="col" class="matrix-progress">{ format!("{owner}’s {name}") }</th> }
    };

    html! {
        <tr>
            <th scope="col">{ "index" }</th>
            { index_headings }
            <td class="matrix-rest" />
            if subject.progress {
                { progress_heading("nextIndex") }
                { progress_heading("matchIndex") }
            }
        </tr>
    }
}

/// Renders a column's heading, which is its log index or a placeholder for omitted indexes.
fn index_heading(column: Column, naming: Option<&Naming>) -> Html {
    match column.kind {
        ColumnKind::Gap(_) => html! { <th scope="col">{ "…" }</th> },
        ColumnKind::Earlier(last) => html! { <th scope="col">{ format!("1–{last}") }</th> },
        // Four digits would run into the neighboring columns, so show only the last two.
        ColumnKind::Narrow(index @ 1_000..) if naming.is_none() => html! {
            <th scope="col" data-entry={index.to_string()} data-short="" title={index.to_string()}>
                { format!("…{:02}", index % 100) }
            </th>
        },
        ColumnKind::Wide(index) | ColumnKind::Narrow(index) => {
            // A blackboard can number its entries from an index other than 1.
            let first_index = naming.map_or(1, |naming| naming.first_index as u64);
            let shown_index = index + first_index - 1;
            html! { <th scope="col" data-entry={index.to_string()}>{ shown_index }</th> }
        }
    }
}

/// Renders the rows in the `visible` range. Each run of skipped rows is replaced by one spacer of
/// the same height, so that the scrollbar stays accurate.
fn body_rows(
    props: &Props,
    visible: &Range<usize>,
    columns: &Rc<[Column]>,
    space: TableSpace,
    pinned: Option<&Pinned>,
) -> Html {
    let nodes = &props.logs.nodes;
    let mark_sources = props.logs.mark_sources(&props.subject);

    // Also render the selected row and its neighbors, so that the next arrow key finds its target
    // even before the scroll event arrives.
    let selected_row = nodes.iter().position(|node| Some(node.id) == props.selected_node);
    let is_rendered = |row: usize| {
        visible.contains(&row) || selected_row.is_some_and(|selected| selected.abs_diff(row) <= 1)
    };

    let rows = (0..nodes.len()).filter_map(|row| {
        if is_rendered(row) {
            return Some(node_row(props, row, &mark_sources, columns, space, pinned));
        }

        let is_first_skipped = row == 0 || is_rendered(row - 1);
        if !is_first_skipped {
            return None;
        }
        let skipped_count = (row..nodes.len()).take_while(|row| !is_rendered(*row)).count();
        Some(spacer_row(row, props.sizes.row_height * skipped_count))
    });
    rows.collect()
}

/// An empty row, `height` pixels tall, that stands in for the skipped rows from `first_row` on.
fn spacer_row(first_row: usize, height: usize) -> Html {
    html! {
        <tr key={format!("gap-{first_row}")} class="matrix-gap" aria-hidden="true">
            <td style={format!("height:{}", Rem(height as f64))} />
        </tr>
    }
}

/// Renders the row for the node at `position` in the table's list of nodes.
fn node_row(
    props: &Props,
    position: usize,
    mark_sources: &MarkSources,
    columns: &Rc<[Column]>,
    space: TableSpace,
    pinned: Option<&Pinned>,
) -> Html {
    let Props { logs, subject, naming, .. } = props;
    let node = &logs.nodes[position];

    let pinned_node = pinned.and_then(|pinned| pinned.nodes.iter().find(|old| old.id == node.id));
    let marks = mark_sources.marks(node, columns.iter().filter_map(|column| column.index()));

    // Pass the progress only if it's shown, since every change to it re-renders the row.
    let has_progress_columns = subject.progress;
    let progress = match mark_sources.leader {
        Some(leader) if has_progress_columns => follower_progress(leader, node.id),
        _ => None,
    };

    // Row numbers start at 1, and the headings take up the first row.
    let row_number = position + 2;

    html! {
        <Row
            key={node.id.0}
            board_name={naming.as_ref().and_then(|naming| board_name(naming, node.id))}
            node={Rc::clone(node)}
            columns={Rc::clone(columns)}
            {space}
            initial_size={logs.initial_size}
            pinned_node={pinned_node.cloned()}
            {marks}
            side={partition_side(&logs.sides, node.id)}
            {has_progress_columns}
            {progress}
            has_buttons={props.has_buttons}
            {row_number}
        />
    }
}

/// The leader's replication progress for `node`, or `None` if that isn't one of its followers.
fn follower_progress(leader: &NodeView, node: NodeId) -> Option<Progress> {
    let follower = leader.followers.iter().find(|follower| follower.id == node)?;
    Some(Progress { next_index: follower.next_index, match_index: follower.match_index })
}

/// The node's name on the blackboard, unless it would only repeat the node's ID.
fn board_name(naming: &Naming, node: NodeId) -> Option<String> {
    // Node IDs start at 1.
    let position = (node.0 as usize).checked_sub(1)?;
    let name = naming.names.get(position)?;
    if *name == node.to_string() { None } else { Some(name.clone()) }
}

/// The letter for the node's side of the partition, or `None` if the network isn't partitioned.
fn partition_side(sides: &[Vec<NodeId>], node: NodeId) -> Option<char> {
    if sides.len() < 2 {
        return None;
    }
    sides.iter().position(|side| side.contains(&node)).map(side_letter)
}

/// The rows that are in the viewport or close to it. For a small table, that's every row.
fn visible_rows(row_count: usize, top_row: usize, viewport_rows: usize) -> Range<usize> {
    if row_count <= MAX_ROWS_ALL_RENDERED {
        return 0..row_count;
    }

    let start = top_row.saturating_sub(OVERSCAN_ROWS);
    let end = (top_row + viewport_rows + OVERSCAN_ROWS).min(row_count);
    start..end
}

/// Finds the log entry whose block contains `element`.
fn entry_containing(element: &Element) -> Option<EntryId> {
    let block = element.closest(".block").ok().flatten()?;
    let node = block.get_attribute("data-node")?.parse().ok()?;
    let index = block.get_attribute("data-entry")?.parse().ok()?;
    Some((NodeId(node), index))
}

/// Returns the text to show instead of the table if the cluster has no logs to display. That
/// happens when Kvorum hasn't seen any of a real cluster's entries, or when no node's program keeps
/// a log.
pub(crate) fn no_logs_message(nodes: &[Rc<NodeView>]) -> Option<&'static str> {
    let is_real_cluster = nodes.first()?.process.is_some();
    if is_real_cluster {
        nodes.iter().all(|node| node.log.is_empty()).then_some(NO_LOGS_SEEN)
    } else {
        nodes.iter().all(|node| !node.has(Part::Log)).then_some(NO_LOGS)
    }
}
