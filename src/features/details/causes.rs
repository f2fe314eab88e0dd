//! The answer to "Why?": the list of the events that led to something, the oldest first. A click
//! goes to an event.
//!
//! Each event names its causes by their numbers. Writes to disks are left out unless the user asks
//! for them. An event that was caused by such a write then names the causes of the write.

use std::rc::Rc;

use kvorum_determinism::sorted::SortedSet;
use kvorum_playground::Input;
use kvorum_playground::view::{CauseKind, CauseView, Explanation};
use kvorum_render::format::sentences::abridged;
use kvorum_script::Question;
use yew::{Callback, Html, Properties, component, html, use_effect_with, use_state_eq};

use crate::browser::{dom, focus};
use crate::model::layout::main_view::Highlight;
use crate::ui::highlight::Pointer;
use crate::ui::session::Session;
use crate::ui::widgets::choices::switch;
use crate::ui::widgets::events::set_state;
use crate::ui::widgets::text::marked_text::text_with_marks;

/// Matches a “Why?” button that has the focus.
const FOCUSED_WHY_BUTTON: &str = ".why:focus, .verdict-asks button:focus";

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) pointer: Pointer,
    pub(crate) explanation: Rc<Explanation>,
    /// The number of events up to the shown instant.
    pub(crate) events: u64,
}

#[component]
pub(crate) fn CauseList(props: &Props) -> Html {
    let details = use_state_eq(|| false);
    let Explanation { question, at, answer, unseen } = &*props.explanation;
    // The focus moves to the answer only if the button that asked has it still.
    use_effect_with((question.clone(), *at), |_| {
        if dom::exists(FOCUSED_WHY_BUTTON) {
            focus::set(".reason");
            dom::scroll_to_top_of(".reason");
        }
    });
    let words = match answer {
        Ok(steps)
            if unseen.is_some()
                && matches!(steps[..], [CauseView { kind: CauseKind::Server, .. }]) =>
        {
            format!("No cause was observed for this: {question} (at {at}).")
        }
        Ok(steps) => format!("{} led to this: {question} (at {at}).", counted(steps)),
        Err(instead) => instead.clone(),
    };
    let steps = answer.as_ref().map(|steps| visible_rows(steps, *details)).unwrap_or_default();
    let has_details =
        answer.as_ref().is_ok_and(|steps| steps.iter().any(|step| step.kind.is_detail()));
    // A message that was never sent leaves no record, so add a caveat. A trace needs none: its
    // answer lists the faults.
    let has_silence = props.session.observed().is_none()
        && answer.as_ref().is_ok_and(|steps| {
            steps.iter().any(|step| matches!(step.kind, CauseKind::Timer | CauseKind::Broken))
        });
    html! {
        <section class="reason" tabindex="-1" aria-label={format!("Why: {question}")}>
            <p class="reason-words" role="status">{ words }</p>
            if has_details {
                { switch(html! { "Include disk writes" }, *details, &set_state(&details)) }
            }
            <ol
                role="list"
                class="lined-list"
            >
                { for steps.iter().map(|step| row(props, step)) }
            </ol>
            <p class="quiet" hidden={!has_silence}>
                { "This list doesn't include messages that never arrived, so a crashed node or a \
                   broken link may also have played a part." }
            </p>
            <p class="message-box" hidden={unseen.is_none()}>
                { text_with_marks(unseen.as_deref().unwrap_or_default()) }
            </p>
        </section>
    }
}

/// Counts the steps before the last one, which is the event in question. Disk writes are counted
/// separately, since the list hides them by default.
fn counted(steps: &[CauseView]) -> String {
    let before = &steps[..steps.len().saturating_sub(1)];
    let writes = before.iter().filter(|step| step.kind.is_detail()).count();
    let words = |count: usize, one: &str, many: &str| match count {
        0 => None,
        1 => Some(one.to_string()),
        _ => Some(format!("{count} {many}")),
    };
    let events = words(before.len() - writes, "One event", "events");
    match (events, words(writes, "One disk write", "disk writes")) {
        (None, None) => match steps.last().map(|step| step.kind) {
            Some(CauseKind::Timer) => "A timeout".to_string(),
            _ => "No earlier event".to_string(),
        },
        (Some(words), None) | (None, Some(words)) => words,
        (Some(events), Some(writes)) => format!("{events} and {}", writes.to_lowercase()),
    }
}

/// A step with its displayed number, and the numbers of its causes.
struct Row<'a> {
    number: usize,
    step: &'a CauseView,
    from: Vec<usize>,
}

/// The steps that are shown. A step that is left out is replaced by its causes.
fn visible_rows(steps: &[CauseView], details: bool) -> Vec<Row<'_>> {
    let mut rows: Vec<Row<'_>> = Vec::new();
    // For each step: its own number or, if it is hidden, the numbers of its causes.
    let mut numbers: Vec<Vec<usize>> = Vec::new();
    for step in steps {
        let causes = step.causes.iter().filter_map(|cause| numbers.get(*cause));
        let from: Vec<usize> =
            causes.flatten().copied().collect::<SortedSet<_>>().into_iter().collect();
        if step.kind.is_detail() && !details {
            numbers.push(from);
            continue;
        }
        let number = rows.len() + 1;
        numbers.push(vec![number]);
        rows.push(Row { number, step, from });
    }
    rows
}

fn row(props: &Props, row: &Row<'_>) -> Html {
    let Row { number, step, from } = row;
    let onclick = go_to_cause(&props.session, &props.pointer, step);
    let from: Vec<String> = from.iter().map(ToString::to_string).collect();
    let is_here = step.events == props.events;
    html! {
        <li
            key={*number}
            class="reason-step"
            data-kind={step.kind.name()}
            aria-current={is_here.then_some("step")}
            data-node={step.node.map(|node| node.0.to_string())}
        >
            <span class="reason-number">{ *number }</span>
            <div>
                <button
                    type="button"
                    class="button text compact event-at"
                    aria-label={format!("Go to event {number}, {}", step.at)}
                    {onclick}
                >
                    { step.at.to_string() }
                </button>
                <span class="tag" data-tone={(step.kind == CauseKind::Broken).then_some("fault")}>
                    { kind_label(step.kind) }
                </span>
                <span class="reason-from" hidden={from.is_empty()}>
                    { format!("from {}", from.join(", ")) }
                </span>
                <p>{ text_with_marks(&abridged(&step.text)) }</p>
            </div>
        </li>
    }
}

/// The click handler that goes to where something happened, and marks the node.
pub(super) fn go_to_cause(
    session: &Session,
    pointer: &Pointer,
    cause: &CauseView,
) -> Callback<yew::MouseEvent> {
    let (session, pointer, spot, node) = (session.clone(), pointer.clone(), cause.spot, cause.node);
    Callback::from(move |_| {
        session.send(Input::Return(spot));
        pointer.point(node.map(Highlight::Node));
    })
}

/// A small button that asks for the reason of something: `Why term 3 on n2?`.
pub(crate) fn why(session: &Session, question: Question, what: &str) -> Html {
    let onclick = session.on_click(Input::Why(question));
    html! {
        <button
            type="button"
            class="button text compact underlined why"
            aria-label={format!("Why {what}?")}
            {onclick}
        >
            { "Why?" }
        </button>
    }
}

fn kind_label(kind: CauseKind) -> &'static str {
    match kind {
        CauseKind::Broken => "violation",
        _ => kind.name(),
    }
}
