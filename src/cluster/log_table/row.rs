//! One node's row in the log table.

use std::rc::Rc;

use kvorum_playground::view::{EntryView, NodeView, RoleView, Safety, Status};
use kvorum_render::data::log_marks::{LogMarks, rejection_note};
use kvorum_render::data::log_table::label::entry_label;
use kvorum_render::data::log_table::{Column, ColumnKind, entry_at};
use kvorum_render::format::words::{safety_key, safety_words};
use kvorum_render::geometry::signs;
use yew::{Html, Properties, component, html};

use crate::ui::canvas::palette::hue;
use crate::ui::widgets::icons;

/// In pixels.
const MIN_WIDTH_FOR_SNAPSHOT_LABEL: usize = 80;

#[derive(Properties)]
pub(super) struct Props {
    /// The node's name on a board.
    pub(super) label: Option<String>,
    pub(super) node: Rc<NodeView>,
    pub(super) columns: Rc<[Column]>,
    /// The width that the styles give a narrow cell by default.
    pub(super) narrow_width: usize,
    pub(super) initial_size: Option<u32>,
    /// While the table is scrolled back, the node as it was when the user started scrolling.
    pub(super) before: Option<Rc<NodeView>>,
    pub(super) marks: LogMarks,
    /// The letter of its side of a partition.
    pub(super) side: Option<char>,
    /// If the table has columns for them, the leader's `nextIndex` and `matchIndex` for this node.
    pub(super) progress: Option<Option<[u64; 2]>>,
    pub(super) has_buttons: bool,
    /// The row's position in the whole table, starting at 1.
    pub(super) number: usize,
}

/// Compares only the fields of the node that a row shows, so that heartbeats don't render it again.
impl PartialEq for Props {
    fn eq(&self, other: &Self) -> bool {
        let shown = |Self { node, progress, has_buttons, number, .. }: &Self| {
            (node.id, node.role, node.status, node.snapshot, *progress, *has_buttons, *number)
        };
        shown(self) == shown(other)
            && (&self.label, &self.columns) == (&other.label, &other.columns)
            && (&self.marks, self.side) == (&other.marks, other.side)
            && self.initial_size == other.initial_size
            && self.narrow_width == other.narrow_width
            && self.before.as_ref().map(Rc::as_ptr) == other.before.as_ref().map(Rc::as_ptr)
            && (Rc::ptr_eq(&self.node, &other.node) || self.node.log == other.node.log)
    }
}

#[component]
pub(super) fn Row(props: &Props) -> Html {
    let Props { label, node, side, progress, number, .. } = props;
    let (is_down, is_leader) = (node.status == Status::Down, node.role == Some(RoleView::Leader));
    let known = |field: usize| {
        let value = progress.flatten().map(|values| values[field]);
        html! { <td class="matrix-progress">{ value }</td> }
    };
    html! {
        <tr
            data-node={node.id.0.to_string()}
            data-down={is_down.then_some("")}
            data-leads={is_leader.then_some("")}
            data-side={side.map(String::from)}
            aria-rowindex={number.to_string()}
        >
            <th scope="row">
                <span translate="no">
                    { node.id.to_string() }
                    { label.as_ref().map(|label| format!(" {label}")) }
                </span>
                if is_leader {
                    { icons::picture(signs::role(node.status, node.role), (16, 16), "") }
                    <span class="hidden">{ " leader" }</span>
                } else if is_down {
                    <span class="hidden">{ " down" }</span>
                }
                if let Some(side) = side {
                    <small title={format!("Side {side} of the partition")}>
                        <span class="hidden">{ " side " }</span>
                        { *side }
                    </small>
                }
            </th>
            // The cells are in a list of their own, because Yew ignores keys in a list where some
            // elements have none.
            { cells(props) }
            <td class="matrix-rest" />
            if progress.is_some() { { known(0) }{ known(1) } }
        </tr>
    }
}

/// The columns that a snapshot has replaced share one cell.
fn cells(props: &Props) -> Html {
    let count = props.columns.iter().take_while(|it| it.is_in_snapshot(&props.node)).count();
    let (replaced, rest) = props.columns.split_at(count);
    let snapshot = (count > 0).then(|| snapshot(props, replaced));
    let cell = |(position, column): (usize, &Column)| {
        // A button has to keep the focus as its entry moves left. Other cells stay in place and get
        // new text, which costs the browser far less than new elements.
        let index = column.index().filter(|_| props.has_buttons);
        cell(props, *column, index.unwrap_or((rest.len() - position) as u64))
    };
    snapshot.into_iter().chain(rest.iter().enumerate().map(cell)).collect()
}

#[inline(never)]
fn snapshot(Props { node, marks, .. }: &Props, columns: &[Column]) -> Html {
    let width: usize = columns.iter().map(|column| column.width).sum();
    let mut indexes = columns.iter().filter_map(|column| column.index());
    let is_discussed = indexes.any(|index| marks.discussed.contains(&index));
    let has_room = width >= MIN_WIDTH_FOR_SNAPSHOT_LABEL;
    html! {
        <td
            key="snapshot"
            colspan={columns.len().to_string()}
            style={format!("--cell:{width}px")}
            title={format!("The snapshot covers everything up to entry {}", node.snapshot)}
            data-compacted=""
            data-discussed={is_discussed.then_some("")}
        >
            <div><span class={(!has_room).then_some("hidden")}>{ "snapshot" }</span></div>
        </td>
    }
}

fn cell(props: &Props, column: Column, key: u64) -> Html {
    let Props { node, marks, .. } = props;
    let is_wide = column.is_wide();

    // An inline width slows down rendering and overrides the blackboard's own cell size.
    let has_own_width = is_wide || column.width != props.narrow_width;
    let style = has_own_width.then(|| format!("--cell:{}px", column.width));

    let index = match column.kind {
        ColumnKind::Wide(index) | ColumnKind::Narrow(index) => index,
        ColumnKind::Gap(before) => {
            return html! { <td key={format!("gap-{before}")} {style}><div /></td> };
        }
        ColumnKind::Earlier(_) => {
            let hint = "To see earlier entries, go back on the timeline";
            let words = (node.log_len > 0).then_some("not shown");
            return html! {
                <td key="earlier" data-wide="" title={hint} {style}><div>{ words }</div></td>
            };
        }
    };
    let is_discussed = marks.discussed.contains(&index);
    let (failed_check, mismatch) = (marks.failed_check_at(index), marks.mismatch_key(index));
    let content = match entry(props, index) {
        Some(entry) => block(props, entry, is_wide),
        // The node has this entry, but its view holds only the end of the log.
        None if index <= node.log_len => html! { <div>{ "…" }</div> },
        // Otherwise, the outline around an empty cell would look like an uncommitted entry.
        None if is_discussed || failed_check.is_some() => {
            html! { <div>{ if is_wide { "none" } else { "–" } }</div> }
        }
        None => html! { <div /> },
    };
    let conflict = || mismatch.map(|_| "Conflicts with the leader’s log".to_string());
    html! {
        <td
            {key}
            {style}
            title={failed_check.map(rejection_note).or_else(conflict)}
            data-wide={is_wide.then_some("")}
            data-discussed={is_discussed.then_some("")}
            data-mismatch={mismatch}
        >
            { content }
        </td>
    }
}

/// A committed entry never changes, so it can be shown after it has dropped out of the node's view.
fn entry(Props { node, before, .. }: &Props, index: u64) -> Option<&EntryView> {
    let is_kept = |entry: &&EntryView| entry.safety == Safety::Committed && index <= node.log_len;
    entry_at(node, index).or_else(|| entry_at(before.as_ref()?, index).filter(is_kept))
}

fn block(props: &Props, entry: &EntryView, is_wide: bool) -> Html {
    let Props { node, has_buttons, initial_size, .. } = props;
    let command = is_wide.then(|| entry_label(node, entry, *initial_size));
    let is_newest = entry.index == node.log_len;
    html! {
        <@{if *has_buttons { "button" } else { "div" }}
            type={has_buttons.then_some("button")}
            class="block"
            data-hue={hue(entry.term)}
            data-safety={safety_key(entry.safety)}
            data-node={node.id.0.to_string()}
            data-entry={entry.index.to_string()}
            title={command.clone()}
            tabindex={has_buttons.then_some(if is_newest { "0" } else { "-1" })}
        >
            <b><span>{ "term " }</span>{ entry.term }</b>
            if let Some(command) = command { <code translate="no">{ command }</code> }
            <span class="hidden">{ safety_words(entry.safety) }</span>
            if *has_buttons {
                <span class="hidden">{ format!("(entry {} on {})", entry.index, node.id) }</span>
            }
        </@>
    }
}
