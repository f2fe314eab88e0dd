//! The answer to the latest request in one line, with the node that gave it.

use kvorum_playground::view::{AnswerKind, HopView, RequestTraceView};
use kvorum_render::format::columns::fitted;
use kvorum_render::format::sentences::nodes_in;
use yew::{Html, html};

use crate::widgets::request_trace::{tone, translate_answer};

#[inline(never)]
pub(super) fn answer(request: &RequestTraceView, is_paused: bool) -> Html {
    let line = request.line();
    let (tone, words) = match &request.answer {
        Some(answer) => (tone(answer.kind), fitted(&answer.text, 60)),
        None if is_paused => ("waiting", "waits: the cluster is paused".to_string()),
        None => ("waiting", "on its way".to_string()),
    };
    let translate = request
        .answer
        .as_ref()
        .and_then(|answer| translate_answer(&request.operation, &answer.text));
    html! {
        <article
            class="request-answer"
            aria-label={format!("Request {line}")}
            data-tone={tone}
            title={format!("{line}: {words}")}
        >
            <code translate="no">{ fitted(&line, 28) }</code>
            <span class="journey-answer" {translate}>{ words }</span>
            <span class="request-source">{ source(request) }</span>
        </article>
    }
}

/// `from n3` for an answer, and the node that has the request while it waits.
fn source(request: &RequestTraceView) -> Option<String> {
    let node_of = |hop: &HopView| hop.at.and(nodes_in(&hop.label).first().copied());
    let node = request.hops.iter().rev().find_map(node_of)?;
    match &request.answer {
        Some(answer) if answer.kind == AnswerKind::Unknown => None,
        Some(_) => Some(format!("from {node}")),
        None => Some(format!("via {node}")),
    }
}
