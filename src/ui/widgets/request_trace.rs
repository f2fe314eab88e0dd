//! A request's trace as a line of hops, and its answer in plain words.

use kvorum_playground::projection::request_trace::stale_note;
use kvorum_playground::view::{AnswerKind, HopView, RequestTraceView};
use kvorum_render::format::durations::span;
use kvorum_render::format::sentences::abridged;
use yew::{Html, Properties, component, html};

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) request_trace: RequestTraceView,
}

/// More hops are listed vertically.
const MAX_HOPS_IN_A_ROW: usize = 6;

#[component]
pub(crate) fn RequestTrace(props: &Props) -> Html {
    let RequestTraceView { id, took, answer, hops, .. } = &props.request_trace;
    let line = abridged(&props.request_trace.line());
    let stale = stale_label(&props.request_trace);
    let (tone, words) = match answer {
        None => ("waiting", "waiting for a reply".to_string()),
        Some(answer) if stale.is_some() => ("stale", abridged(&answer.text)),
        Some(answer) => (tone(answer.kind), abridged(&answer.text)),
    };
    let translate = translate_attribute(&props.request_trace);
    let layout = if hops.len() > MAX_HOPS_IN_A_ROW { "list" } else { "line" };
    html! {
        <article
            class="journey"
            data-request={id.to_string()}
            aria-label={format!("Request {line}")}
            data-tone={tone}
        >
            <p class="journey-head">
                <code translate="no">{ line }</code>
                <span class="journey-answer" {translate}>{ words }</span>
                <span class="journey-took">{ span(*took) }</span>
            </p>
            { stale }
            <ol role="list" class="hops" data-layout={layout}>
                { for (0..hops.len()).map(|number| hop(hops, number)) }
            </ol>
        </article>
    }
}

/// The warning next to the response of a stale read.
pub(crate) fn stale_label(request: &RequestTraceView) -> Option<Html> {
    let note = stale_note(request)?;
    Some(html! { <span class="request-stale">{ format!("stale: {note}") }</span> })
}

pub(crate) fn tone(kind: AnswerKind) -> &'static str {
    match kind {
        AnswerKind::Success => "success",
        AnswerKind::Negative => "negative",
        AnswerKind::Unknown => "unknown",
    }
}

fn hop(hops: &[HopView], number: usize) -> Html {
    let hop = &hops[number];
    let before =
        number.checked_sub(1).and_then(|before| hops.get(before)).and_then(|before| before.at);
    let leg = hop.at.zip(before).map(|(at, before)| span(at - before));
    let state = match (hop.failed, hop.at) {
        (true, _) => "failed",
        (false, Some(_)) => "passed",
        (false, None) => "ahead",
    };
    html! {
        <li key={number} class="hop" data-state={state} title={abridged(&hop.title)}>
            <span class="hop-leg">{ leg }</span>
            <span class="hop-dot" aria-hidden="true" />
            <span class="hop-label">{ &hop.label }</span>
        </li>
    }
}

/// The attribute `translate` for a request's answer: a browser must not translate a value. A
/// successful read has one, and so has a compare-and-set that fails.
pub(crate) fn translate_attribute(request: &RequestTraceView) -> Option<&'static str> {
    let may_have_value = match request.answer.as_ref()?.kind {
        AnswerKind::Success => !request.is_write(),
        AnswerKind::Negative => request.is_write(),
        AnswerKind::Unknown => false,
    };
    may_have_value.then_some("no")
}
