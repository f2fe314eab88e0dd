//! The *Logs* view, in which the log table fills the main area. Users can hover over an entry, or
//! move to it with the arrow keys, to read it in full.

use std::rc::Rc;

use kvorum_playground::view::{FailedCheck, NodeView, Subject};
use kvorum_raft::NodeId;
use kvorum_solver::Naming;
use web_sys::{Element, FocusEvent, KeyboardEvent, MouseEvent};
use yew::{Callback, Html, Properties, TargetCast, component, html, use_state_eq};

use super::{EntryId, LogTable, Logs, Sizes, describe_entry_at, entry_containing, no_logs_message};
use crate::browser::{focus, viewport};
use crate::ui::widgets::events::callback;
use crate::ui::widgets::text::marked_text::formatted_text;

const PHONE_MEDIA_QUERY: &str = "(width < 600px)";

// Sizes in pixels.
const ROW_HEIGHT: usize = 48;
const PHONE_ROW_HEIGHT: usize = 36;
const FONT_SIZE: usize = 14;
const PHONE_FONT_SIZE: usize = 12;
const PROJECTOR_FONT_SIZE: usize = 16;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) nodes: Vec<Rc<NodeView>>,
    #[prop_or_default]
    pub(crate) subject: Subject,
    #[prop_or_default]
    pub(crate) sides: Vec<Vec<NodeId>>,
    #[prop_or_default]
    pub(crate) failed_checks: Vec<FailedCheck>,
    #[prop_or_default]
    pub(crate) initial_size: Option<u32>,
    /// The node names and first index to show if the cluster was set up from a blackboard.
    #[prop_or_default]
    pub(crate) naming: Option<Naming>,
    #[prop_or_default]
    pub(crate) is_projector: bool,
}

/// The log table, followed by a description of the entry that the user last hovered over or
/// focused.
#[component]
pub(crate) fn LogsView(props: &Props) -> Html {
    let Props { nodes, subject, sides, failed_checks, initial_size, naming, is_projector } = props;
    let selected = use_state_eq(|| None::<EntryId>);
    if let Some(reason) = no_logs_message(nodes) {
        return html! { <div class="matrix empty-state"><p>{ formatted_text(reason) }</p></div> };
    }

    let on_select = callback(selected.setter(), move |selected, target: Option<Element>| {
        if let Some(entry) = target.as_ref().and_then(entry_containing) {
            selected.set(Some(entry));
        }
    });
    let description = (*selected).and_then(|entry| describe_entry_at(nodes, entry));

    let sizes = if viewport::matches_media(PHONE_MEDIA_QUERY) {
        Sizes { row_height: PHONE_ROW_HEIGHT, font_size: PHONE_FONT_SIZE }
    } else if *is_projector {
        Sizes { row_height: ROW_HEIGHT, font_size: PROJECTOR_FONT_SIZE }
    } else {
        Sizes { row_height: ROW_HEIGHT, font_size: FONT_SIZE }
    };
    let logs = Logs {
        nodes: nodes.clone(),
        sides: sides.clone(),
        failed_checks: failed_checks.clone(),
        initial_size: *initial_size,
    };

    html! {
        <div
            class="matrix"
            onkeydown={Callback::from(move_focus)}
            onmouseover={on_select.reform(|event: MouseEvent| event.target_dyn_into())}
            onfocusin={on_select.reform(|event: FocusEvent| event.target_dyn_into())}
        >
            <LogTable
                {logs}
                subject={Subject { progress: naming.is_none(), ..subject.clone() }}
                {sizes}
                naming={naming.clone()}
                has_buttons=true
                selected_node={selected.map(|(node, _)| node)}
            />
            <p class="matrix-words">{ description.unwrap_or_else(|| hint().to_string()) }</p>
        </div>
    }
}

fn hint() -> &'static str {
    if viewport::is_touch_likely() {
        "Tap an entry to read it."
    } else {
        "To read an entry, point at it or select it with Tab and the arrow keys."
    }
}

/// Moves focus to the neighboring entry when the user presses an arrow key.
fn move_focus(event: KeyboardEvent) {
    let target = event.target_dyn_into::<Element>();
    let Some((NodeId(node), index)) = target.as_ref().and_then(entry_containing) else { return };

    let (node, index) = match event.key().as_str() {
        "ArrowLeft" => (node, index.saturating_sub(1)),
        "ArrowRight" => (node, index + 1),
        "ArrowUp" => (node.saturating_sub(1), index),
        "ArrowDown" => (node + 1, index),
        _ => return,
    };

    event.prevent_default();
    event.stop_propagation();
    focus::set(&format!(".matrix button[data-node=\"{node}\"][data-entry=\"{index}\"]"));
}
