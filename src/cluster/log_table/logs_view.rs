//! The log table as a view of its own, where you can point at an entry or walk to it with the arrow
//! keys to read it in full.

use std::rc::Rc;

use kvorum_board::Naming;
use kvorum_playground::view::{FailedCheck, NodeView, Subject};
use kvorum_raft::NodeId;
use web_sys::{Element, FocusEvent, KeyboardEvent, MouseEvent};
use yew::{Callback, Html, Properties, TargetCast, component, html, use_state_eq};

use super::{LogTable, Logs, Sizes, describe, entry_at, legend, no_logs};
use crate::browser::{focus, page};
use crate::ui::widgets::events::callback;
use crate::ui::widgets::text::marked_text::text_with_marks;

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
    /// The names and indexes of the board that the cluster plays.
    #[prop_or_default]
    pub(crate) naming: Option<Naming>,
}

#[component]
pub(crate) fn LogsView(props: &Props) -> Html {
    let Props { nodes, subject, sides, failed_checks, initial_size, naming } = props;
    let pointed = use_state_eq(|| None::<(NodeId, u64)>);
    if let Some(words) = no_logs(nodes) {
        return html! {
            <div class="matrix"><p class="matrix-words">{ text_with_marks(words) }</p></div>
        };
    }
    let on_point = callback(pointed.setter(), move |pointed, target: Option<Element>| {
        if let Some(entry) = target.as_ref().and_then(entry_at) {
            pointed.set(Some(entry));
        }
    });
    let words = (*pointed).and_then(|pointed| describe(nodes, pointed));
    let hint = "To read an entry, point at it or select it with Tab and the arrow keys.";
    let font = if page::media_matches("(max-width: 599px)") { 11 } else { 14 };
    let logs = Logs {
        nodes: nodes.clone(),
        sides: sides.clone(),
        failed_checks: failed_checks.clone(),
        initial_size: *initial_size,
    };
    html! {
        <div
            class="matrix"
            onkeydown={Callback::from(walk)}
            onmouseover={on_point.reform(|event: MouseEvent| event.target_dyn_into())}
            onfocusin={on_point.reform(|event: FocusEvent| event.target_dyn_into())}
        >
            <LogTable
                logs={logs.clone()}
                subject={Subject { progress: naming.is_none(), ..subject.clone() }}
                sizes={Sizes { row: 48, font }}
                naming={naming.clone()}
                has_buttons=true
                pointed={pointed.map(|(node, _)| node)}
            />
            <p class="matrix-words">{ words.unwrap_or(hint.to_string()) }</p>
            { legend(&logs, subject) }
        </div>
    }
}

/// Moves the focus between entries with the arrow keys.
fn walk(event: KeyboardEvent) {
    let target = event.target_dyn_into::<Element>();
    let Some((NodeId(node), index)) = target.as_ref().and_then(entry_at) else { return };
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
