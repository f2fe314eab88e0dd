//! The answer to the latest request in one line, with the node that gave it.

use kvorum_playground::view::{AnswerKind, RequestTraceView};
use kvorum_raft::NodeId;
use kvorum_render::format::columns::fitted;
use kvorum_render::format::sentences::abridged;
use yew::{Html, classes, html};

use crate::ui::widgets::request_trace::{stale_label, tone, translate_attribute};

const MAX_SHORT_BYTES: usize = 16;

#[inline(never)]
pub(super) fn answer(request: &RequestTraceView, node: Option<NodeId>, is_paused: bool) -> Html {
    let line = abridged(&request.line());
    let stale = stale_label(request);
    let (tone, words) = match &request.answer {
        Some(answer) if stale.is_some() => ("stale", fitted(&answer.text, 60)),
        Some(answer) => (tone(answer.kind), fitted(&answer.text, 60)),
        None if is_paused => ("waiting", "waiting because the cluster is paused".to_string()),
        None => ("waiting", "waiting for a reply".to_string()),
    };
    let translate = translate_attribute(request);
    // A value that the client's box would cut off goes into a field where it can be copied.
    let value = request.answer.as_ref().filter(|answer| answer.kind == AnswerKind::Success);
    let long_value = value.map(|answer| &answer.text).filter(|text| text.len() > MAX_SHORT_BYTES);
    html! {
        <article
            class="request-answer"
            aria-label={format!("Request {line}")}
            data-tone={tone}
            title={format!("{line}: {words}")}
        >
            <code translate="no">{ fitted(&line, 28) }</code>
            <span class={classes!("journey-answer", long_value.map(|_| "hidden"))} {translate}>
                { words }
            </span>
            { long_value.map(|value| value_field(value)) }
            <span class="request-source">{ node.and_then(|node| source(request, node)) }</span>
            { stale }
        </article>
    }
}

/// A field of one line would drop a value's line breaks.
fn value_field(value: &str) -> Html {
    let (class, label, text) = ("request-value", "Full value", value.to_string());
    if value.contains(['\n', '\r']) {
        html! { <textarea {class} aria-label={label} readonly=true translate="no" value={text} /> }
    } else {
        html! { <input type="text" {class} aria-label={label} readonly=true value={text} /> }
    }
}

/// `from n3` for an answer, and the node that has the request while it waits.
fn source(request: &RequestTraceView, node: NodeId) -> Option<String> {
    match &request.answer {
        Some(answer) if answer.kind == AnswerKind::Unknown => None,
        Some(_) => Some(format!("from {node}")),
        None => Some(format!("via {node}")),
    }
}
