//! The *Why?* button and its explanation, which lists the events that led to something, oldest
//! first.
//!
//! Each event refers to its causes by number. Disk writes are hidden unless the user asks for them,
//! and an event that was caused by a hidden write refers to that write's causes instead.

use std::rc::Rc;

use kvorum_determinism::sorted::SortedSet;
use kvorum_playground::Input;
use kvorum_playground::view::{CauseKind, CauseView, Explanation};
use kvorum_render::format::sentences::abridged;
use kvorum_script::Question;
use yew::{Callback, Html, Properties, component, html, use_effect_with, use_state_eq};

use crate::browser::{dom, focus};
use crate::model::layout::main_view::Highlight;
use crate::ui::highlight::SharedHighlight;
use crate::ui::session::Session;
use crate::ui::widgets::choices::switch;
use crate::ui::widgets::events::set_state;
use crate::ui::widgets::text::marked_text::formatted_text;

/// Matches a *Why?* button that has focus.
const FOCUSED_WHY_BUTTON: &str = ".why:focus, .verdict-asks button:focus";

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) pointer: SharedHighlight,
    pub(crate) explanation: Rc<Explanation>,
    /// The number of events up to the time on screen, which identifies the current step.
    pub(crate) event_count: u64,
}

#[component]
pub(crate) fn CauseList(props: &Props) -> Html {
    let Explanation { question, at, answer, unseen } = &*props.explanation;

    let shows_disk_writes = use_state_eq(|| false);
    use_effect_with((question.clone(), *at), |_| {
        // Don't steal the focus if the user has moved on since clicking the button.
        if dom::exists(FOCUSED_WHY_BUTTON) {
            focus::set(".reason");
            dom::scroll_to_top_of(".reason");
        }
    });

    let on_disk_writes = set_state(&shows_disk_writes);

    let steps = answer.as_deref().unwrap_or_default();
    let rows = visible_rows(steps, *shows_disk_writes);
    let has_disk_writes = steps.iter().any(|step| step.kind.is_detail());
    // A message that never arrived isn't listed, although it may explain a timeout or a violation.
    // A trace needs no such caveat, because its explanation lists the faults.
    let needs_caveat = props.session.observed().is_none()
        && steps.iter().any(|step| matches!(step.kind, CauseKind::Timer | CauseKind::Broken));

    html! {
        <section class="reason" tabindex="-1" aria-label={format!("Why: {question}")}>
            <p class="reason-words" role="status">{ summary(&props.explanation) }</p>
            if has_disk_writes {
                { switch(html! { "Include disk writes" }, *shows_disk_writes, &on_disk_writes) }
            }
            <ol
                role="list"
                class="lined-list"
            >
                { for rows.iter().map(|row| step_item(props, row)) }
            </ol>
            <p class="quiet" hidden={!needs_caveat}>
                { "This list doesn't include messages that never arrived, so a crashed node or a \
                   broken link may also have played a part." }
            </p>
            <p class="message-box" hidden={unseen.is_none()}>
                { formatted_text(unseen.as_deref().unwrap_or_default()) }
            </p>
        </section>
    }
}

/// The sentence above the list, which counts the causes or says why there's no explanation.
fn summary(explanation: &Explanation) -> String {
    let Explanation { question, at, answer, unseen } = explanation;
    let steps = match answer {
        Ok(steps) => steps,
        Err(reason) => return reason.clone(),
    };

    let is_lone_node_event = matches!(steps[..], [CauseView { kind: CauseKind::Server, .. }]);
    if is_lone_node_event && unseen.is_some() {
        return format!("No cause was observed for this: {question} (at {at}).");
    }
    format!("{} led to this: {question} (at {at}).", cause_count_text(steps))
}

/// Counts the causes for the start of a sentence, as in “3 events and one disk write.” Disk writes
/// are counted separately, because the list hides them by default.
fn cause_count_text(steps: &[CauseView]) -> String {
    let count_text = |count: usize, singular: &str, plural: &str| match count {
        0 => None,
        1 => Some(singular.to_string()),
        _ => Some(format!("{count} {plural}")),
    };

    // The last step is the event that the user asked about.
    let causes = &steps[..steps.len().saturating_sub(1)];
    let write_count = causes.iter().filter(|step| step.kind.is_detail()).count();
    let events = count_text(causes.len() - write_count, "One event", "events");
    let writes = count_text(write_count, "One disk write", "disk writes");

    match (events, writes) {
        (None, None) => match steps.last().map(|step| step.kind) {
            Some(CauseKind::Timer) => "A timeout".to_string(),
            _ => "No earlier event".to_string(),
        },
        (Some(text), None) | (None, Some(text)) => text,
        (Some(events), Some(writes)) => format!("{events} and {}", writes.to_lowercase()),
    }
}

/// A step with its displayed number, and the numbers of its causes.
struct Row<'a> {
    number: usize,
    step: &'a CauseView,
    cause_numbers: Vec<usize>,
}

/// Numbers the visible steps from 1. A reference to a hidden disk write is replaced by references
/// to that write's own causes.
fn visible_rows(steps: &[CauseView], shows_disk_writes: bool) -> Vec<Row<'_>> {
    let mut rows: Vec<Row<'_>> = Vec::new();
    // The row numbers that stand for each step so far: its own, or its causes' if it's hidden.
    let mut numbers_by_step: Vec<Vec<usize>> = Vec::new();

    for step in steps {
        let causes = step.causes.iter().filter_map(|cause| numbers_by_step.get(*cause));
        let distinct: SortedSet<usize> = causes.flatten().copied().collect();
        let cause_numbers: Vec<usize> = distinct.into_iter().collect();

        if step.kind.is_detail() && !shows_disk_writes {
            numbers_by_step.push(cause_numbers);
        } else {
            let number = rows.len() + 1;
            numbers_by_step.push(vec![number]);
            rows.push(Row { number, step, cause_numbers });
        }
    }
    rows
}

/// One step of the explanation, with a button that goes to its event.
fn step_item(props: &Props, row: &Row<'_>) -> Html {
    let Row { number, step, cause_numbers } = row;
    let onclick = go_to_cause(&props.session, &props.pointer, step);
    let causes: Vec<String> = cause_numbers.iter().map(ToString::to_string).collect();
    let is_current = step.events == props.event_count;

    html! {
        <li
            key={*number}
            class="reason-step"
            data-kind={step.kind.name()}
            aria-current={is_current.then_some("step")}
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
                <span class="reason-from" hidden={causes.is_empty()}>
                    { format!("from {}", causes.join(", ")) }
                </span>
                <p>{ formatted_text(&abridged(&step.text)) }</p>
            </div>
        </li>
    }
}

/// A click handler that goes to the event and highlights the node where it happened.
pub(super) fn go_to_cause(
    session: &Session,
    pointer: &SharedHighlight,
    cause: &CauseView,
) -> Callback<yew::MouseEvent> {
    let session = session.clone();
    let pointer = pointer.clone();
    let CauseView { spot, node, .. } = *cause;

    Callback::from(move |_| {
        session.send(Input::Return(spot));
        pointer.set_highlight(node.map(Highlight::Node));
    })
}

/// A small *Why?* button. Screen readers also announce `subject`, as in “Why term 3 on n2?”
pub(crate) fn why_button(session: &Session, question: Question, subject: &str) -> Html {
    let onclick = session.on_click(Input::Why(question));
    html! {
        <button
            type="button"
            class="button text compact underlined why"
            aria-label={format!("Why {subject}?")}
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
