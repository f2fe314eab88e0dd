//! One node's row in the log table.

use std::rc::Rc;

use kvorum_playground::view::{EntryView, NodeView, RoleView, Status};
use kvorum_render::data::log_table::{Column, command_label};
use kvorum_render::format::words::{safety_key, safety_words};
use kvorum_render::geometry::signs;
use yew::{Html, Properties, component, html};

use crate::canvas::palette::hue;
use crate::widgets::icons;

#[derive(Properties)]
pub(super) struct Props {
    /// The node's name on a board.
    pub(super) label: Option<String>,
    pub(super) node: Rc<NodeView>,
    pub(super) columns: Rc<[Column]>,
    /// The indexes of the cells to highlight.
    pub(super) discussed: Vec<u64>,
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
            && self.discussed == other.discussed
            && (Rc::ptr_eq(&self.node, &other.node) || self.node.log == other.node.log)
    }
}

#[component]
pub(super) fn Row(props: &Props) -> Html {
    let Props { label, node, columns, progress, number, .. } = props;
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
            </th>
            // The cells are in a list of their own, because Yew ignores keys in a list where some
            // elements have none.
            { columns.iter().map(|column| cell(props, *column)).collect::<Html>() }
            <td class="matrix-rest" />
            if progress.is_some() { { known(0) }{ known(1) } }
        </tr>
    }
}

fn cell(props: &Props, column: Column) -> Html {
    let (node, is_wide) = (&props.node, matches!(column, Column::Wide(_)));
    let index = match column {
        Column::Wide(index) | Column::Narrow(index) => index,
        Column::Gap(before) => return html! { <td key={format!("gap-{before}")}><div /></td> },
    };
    let position = node.log.binary_search_by_key(&index, |entry| entry.index);
    let entry = position.ok().map(|position| &node.log[position]);
    let is_compacted = entry.is_none() && index <= node.snapshot;
    let is_discussed = props.discussed.contains(&index);
    let content = match entry {
        Some(entry) => block(props, entry, is_wide),
        None if is_compacted => {
            html! { <div><span class={(!is_wide).then_some("hidden")}>{ "snapshot" }</span></div> }
        }
        // The node has this entry, but its view holds only the end of the log.
        None if index <= node.log_len => html! { <div>{ "…" }</div> },
        // Otherwise, the outline around an empty cell would look like an uncommitted entry.
        None if is_discussed => html! { <div>{ if is_wide { "missing" } else { "–" } }</div> },
        None => html! { <div /> },
    };
    html! {
        <td
            key={index}
            data-wide={is_wide.then_some("")}
            data-compacted={is_compacted.then_some("")}
            data-discussed={is_discussed.then_some("")}
        >
            { content }
        </td>
    }
}

fn block(Props { node, has_buttons, .. }: &Props, entry: &EntryView, is_wide: bool) -> Html {
    let command = is_wide.then(|| command_label(&entry.what));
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
