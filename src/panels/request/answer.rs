//! The answer to the latest request in one line, with the node that gave it.

use kvorum_playground::view::{AnswerKind, RequestTraceView};
use kvorum_raft::NodeId;
use kvorum_render::format::columns::fitted;
use kvorum_render::format::sentences::abridged;
use yew::{Html, html};

use crate::widgets::request_trace::{tone, translate_attribute};

#[inline(never)]
pub(super) fn answer(request: &RequestTraceView, node: Option<NodeId>, is_paused: bool) -> Html {
    let line = abridged(&request.line());
    let (tone, words) = match &request.answer {
        Some(answer) => (tone(answer.kind), fitted(&answer.text, 60)),
        None if is_paused => ("waiting", "waiting because the cluster is paused".to_string()),
        None => ("waiting", "waiting for a reply".to_string()),
    };
    let translate = translate_attribute(request);
    html! {
        <article
            class="request-answer"
            aria-label={format!("Request {line}")}
            data-tone={tone}
            title={format!("{line}: {words}")}
        >
            <code translate="no">{ fitted(&line, 28) }</code>
            <span class="journey-answer" {translate}>{ words }</span>
            <span class="request-source">{ node.and_then(|node| source(request, node)) }</span>
        </article>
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
