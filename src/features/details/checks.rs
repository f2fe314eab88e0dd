//! The *Checks* tab, which lists every property on a line that expands, starting with the violated
//! ones. A violated property shows the facts that contradict each other, the events that led to it,
//! and where it became unavoidable. One that holds shows its evidence, and one that wasn't checked
//! shows why.
//!
//! A property that's violated after the time on screen is marked too, so that it stays in view
//! while the user steps back through the events that led to the violation.

use std::rc::Rc;

use kvorum_determinism::text::counts::{counted, noun};
use kvorum_determinism::time::Time;
use kvorum_playground::Input;
use kvorum_playground::view::{
    CauseView, Check, Contradiction, ContraryFact, Explanation, TurningPoint,
};
use kvorum_render::format::sentences::{abridged, sentence};
use kvorum_script::Question;
use kvorum_sim::check::CheckResult;
use yew::{
    Callback, Html, Properties, UseStateHandle, component, html, use_effect_with, use_state_eq,
};

use crate::features::details::causes::{CauseList, go_to_cause};
use crate::model::Event;
use crate::model::keys::Shortcut;
use crate::model::layout::main_view::ViewMode;
use crate::ui::highlight::SharedHighlight;
use crate::ui::session::Session;
use crate::ui::widgets::button::plain_button;
use crate::ui::widgets::text::citation::with_section_signs;
use crate::ui::widgets::text::glossary_term::text_with_glossary_links;
use crate::ui::widgets::text::marked_text::formatted_text;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) pointer: SharedHighlight,
    /// Increases when there are new events, to trigger a render.
    pub(crate) feed: u64,
    /// The last *Why?* question, with its explanation.
    pub(crate) explanation: Option<Rc<Explanation>>,
    /// The number of events up to the time on screen, to mark the explanation's current step.
    pub(crate) event_count: u64,
}

/// The property that the clients view visualizes.
const LINEARIZABILITY: &str = "linearizability";

/// The list is sorted in the order of these variants.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum PropertyState {
    Violated,
    /// The violation comes after the time on screen.
    ViolatedLater,
    Holds,
    NotChecked,
}

/// Everything that's known about one property in the list.
pub(crate) struct CheckRow {
    check: Check,
    state: PropertyState,
    /// The facts that make up the violation, once they've been found.
    contradiction: Option<Contradiction>,
}

impl CheckRow {
    /// Looks up the contradiction for a property, and derives its state.
    fn new(check: Check, contradictions: &[Contradiction]) -> Self {
        let property = check.property;
        let contradiction = contradictions.iter().find(|found| found.property == property).cloned();

        let state = if check.is_violated() {
            PropertyState::Violated
        } else if contradiction.is_some() {
            PropertyState::ViolatedLater
        } else if check.has_evidence() {
            PropertyState::Holds
        } else {
            PropertyState::NotChecked
        };
        Self { check, state, contradiction }
    }
}

#[component]
pub(crate) fn ChecksTab(props: &Props) -> Html {
    let session = &props.session;
    let rows = {
        let shown = session.shown();
        check_rows(shown.checks(), &shown.contradictions())
    };

    // The property whose *Why?* list is open.
    let explained = use_state_eq(|| None::<&'static str>);

    // Once the run is paused, look for the evidence of a violation without waiting for a click.
    let is_playing = session.playground().is_playing();
    let to_investigate = if is_playing { None } else { violation_without_evidence(&rows) };
    let run_id = session.playground().run_id();
    use_effect_with((to_investigate, run_id), {
        let session = session.clone();
        move |(to_investigate, _)| {
            if let Some(property) = *to_investigate {
                // A rejection during a seek is harmless, because we ask again afterward.
                session.send(Event::Background(Input::Why(Question::Broken(property))));
            }
        }
    });

    let on_why = toggle_explanation(session, &explained);

    let is_observed = session.observed().is_some();
    let turning_point =
        if is_observed { None } else { session.playground().turning_point().cloned() };
    let items = rows
        .iter()
        .map(|row| property_item(props, row, *explained, &on_why, turning_point.as_ref()));

    html! {
        <div class="verdicts" role="group" aria-label="Property checks">
            <p class="verdicts-words" role="status">{ summary_text(&rows, is_observed) }</p>
            <ul role="list">{ for items }</ul>
        </div>
    }
}

/// The first violated property whose contradicting facts haven't been found yet.
fn violation_without_evidence(rows: &[CheckRow]) -> Option<&'static str> {
    rows.iter()
        .find(|row| row.state == PropertyState::Violated && row.contradiction.is_none())
        .map(|row| row.check.property)
}

/// A handler that asks why a property is violated, or closes the explanation if it's already open.
fn toggle_explanation(
    session: &Session,
    explained: &UseStateHandle<Option<&'static str>>,
) -> Callback<&'static str> {
    let session = session.clone();
    let explained = explained.clone();

    Callback::from(move |property: &'static str| {
        if *explained == Some(property) {
            explained.set(None);
        } else {
            session.send(Input::Why(Question::Broken(property)));
            explained.set(Some(property));
        }
    })
}

/// The summary above the list. For an observed cluster, it only claims that no violation was seen.
pub(crate) fn summary_text(rows: &[CheckRow], is_observed: bool) -> String {
    let count = |state| rows.iter().filter(|row| row.state == state).count() as u64;
    let total = rows.len() as u64;
    let violated = count(PropertyState::Violated);
    let unchecked = count(PropertyState::NotChecked);
    let checked = total - unchecked;

    if violated > 0 {
        let verb = noun(violated, "is", "are");
        return format!("{violated} of {total} properties {verb} violated.");
    }
    if checked == 0 {
        return "No properties have been checked yet.".to_string();
    }

    let properties = counted(checked, "property", "properties");
    let summary = if is_observed {
        format!("Kvorum checked {properties} and saw no violations.")
    } else if unchecked == 0 {
        format!("All {properties} hold at this point.")
    } else {
        format!("{properties} {} at this point.", noun(checked, "holds", "hold"))
    };
    match unchecked {
        0 => summary,
        _ => format!("{summary} {} not checked.", counted(unchecked, "was", "were")),
    }
}

/// Says how much evidence supports a property, or why it wasn't checked and what would help.
pub(crate) fn evidence_text(row: &CheckRow) -> String {
    match &row.check.check_result {
        CheckResult::Holds { count, unit } => format!("Evidence: {}.", unit.counted(*count)),
        CheckResult::NotChecked(gap) => format!("{} {}", sentence(&gap.reason), gap.advice),
        CheckResult::Broken { .. } => String::new(),
    }
}

/// Builds a row for each property. Violations come first, in the order in which they happened,
/// followed by later violations, the properties that hold, and those that weren't checked.
pub(crate) fn check_rows(checks: Vec<Check>, contradictions: &[Contradiction]) -> Vec<CheckRow> {
    let to_row = |check: Check| CheckRow::new(check, contradictions);
    let mut rows: Vec<CheckRow> = checks.into_iter().map(to_row).collect();

    let violated_at = |row: &CheckRow| row.check.violation().map_or(Time::END, |(at, _)| at);
    rows.sort_by_key(|row| (row.state, violated_at(row)));
    rows
}

/// Renders a property's line. It starts out expanded if the property is violated.
fn property_item(
    props: &Props,
    row: &CheckRow,
    explained: Option<&'static str>,
    on_why: &Callback<&'static str>,
    turning_point: Option<&TurningPoint>,
) -> Html {
    let CheckRow { check, state, .. } = row;
    let is_explained = explained == Some(check.property);
    let turning_point = turning_point.filter(|point| point.property == check.property);

    let is_violated = matches!(state, PropertyState::Violated | PropertyState::ViolatedLater);
    let (state_attribute, mark, status) = match state {
        PropertyState::Violated => ("broken", "✕", "violated"),
        PropertyState::ViolatedLater => ("later", "◷", "violated later"),
        PropertyState::Holds => ("holds", "✓", "holds"),
        PropertyState::NotChecked => ("not-judged", "?", "not checked"),
    };

    html! {
        <li key={check.property} class="verdict" data-standing={state_attribute}>
            <details open={is_violated}>
                <summary>
                    <span class="verdict-title">{ check.title }</span>
                    <span class="verdict-status">
                        <span aria-hidden="true">{ mark }{ " " }</span>
                        { status }
                    </span>
                </summary>
                <div class="group">
                    <p>{ text_with_glossary_links(check.means) }</p>
                    if is_violated {
                        { violation_details(props, row) }
                        { violation_buttons(props, check.property, is_explained, on_why) }
                        { turning_point_box(props, turning_point) }
                        { cause_list(props, check.property, is_explained) }
                    } else {
                        <p>{ evidence_text(row) }</p>
                    }
                    <small>
                        <code translate="no">{ check.property }</code>
                        { format!(" · {}", with_section_signs(check.section)) }
                    </small>
                </div>
            </details>
        </li>
    }
}

/// Says when and how a property is violated, followed by the evidence once it has been found.
fn violation_details(props: &Props, row: &CheckRow) -> Html {
    let description = match (row.check.violation(), &row.contradiction) {
        (Some((at, how)), _) => {
            format!("At {at}: {}", sentence(how))
        }
        (None, Some(contradiction)) => {
            format!("This property will be violated at {}.", contradiction.broken_by.at)
        }
        (None, None) => String::new(),
    };

    html! {
        <>
            <p class="problem">{ formatted_text(&abridged(&description)) }</p>
            if let Some(contradiction) = &row.contradiction {
                { contradicting_facts(props, contradiction, row.state) }
            } else {
                <p class="quiet">{ "Looking for evidence of the violation…" }</p>
            }
        </>
    }
}

/// A box for each fact. If the violation is still ahead, one more box lets the user go to it.
fn contradicting_facts(props: &Props, contradiction: &Contradiction, state: PropertyState) -> Html {
    let label = format!("Evidence that {} is violated", contradiction.property);

    html! {
        <div class="contraries" role="group" aria-label={label}>
            { for contradiction.facts.iter().map(|fact| fact_box(props, fact)) }
            if state == PropertyState::ViolatedLater {
                <div class="message-box contrary" data-tone="fault">
                    <h3>{ "Where it's violated" }</h3>
                    { go_to_button(props, &contradiction.broken_by) }
                </div>
            }
        </div>
    }
}

/// One of the facts that make up a violation, with the event that made it true.
fn fact_box(props: &Props, fact: &ContraryFact) -> Html {
    html! {
        <div
            key={fact.title.clone()}
            class="message-box contrary"
            data-tone="fault"
            data-node={fact.made_by.node.map(|node| node.0.to_string())}
        >
            <h3>{ formatted_text(&abridged(&fact.title)) }</h3>
            <p>{ formatted_text(&abridged(&fact.made_by.text)) }</p>
            { go_to_button(props, &fact.made_by) }
        </div>
    }
}

/// A button that goes to `event` and highlights the node where it happened.
fn go_to_button(props: &Props, event: &CauseView) -> Html {
    let onclick = go_to_cause(&props.session, &props.pointer, event);
    plain_button("button compact", &format!("Go to {}", event.at), onclick)
}

/// The buttons for investigating a violated property.
fn violation_buttons(
    props: &Props,
    property: &'static str,
    is_explained: bool,
    on_why: &Callback<&'static str>,
) -> Html {
    // Finding the turning point replays the run with all rules restored. A real cluster can't be
    // replayed, and programs have no rules to restore.
    let can_find_turning_point =
        props.session.observed().is_none() && !props.session.playground().has_programs();
    let on_find_turning_point = props.session.on_click(Input::Bisect(property));
    let on_show_clients = props.session.on_click(Shortcut::View(ViewMode::Clients));

    html! {
        <div class="row verdict-asks">
            <button
                type="button"
                class="button compact"
                aria-expanded={is_explained.to_string()}
                aria-label={format!("Why is {property} violated?")}
                onclick={on_why.reform(move |_| property)}
            >
                { "Why?" }
            </button>
            if can_find_turning_point {
                <button
                    type="button"
                    class="button compact"
                    aria-label={format!("Find when it became unavoidable: {property}")}
                    onclick={on_find_turning_point}
                >
                    { "Find when it became unavoidable" }
                </button>
            }
            if property == LINEARIZABILITY {
                { plain_button("button compact", "Show client operations", on_show_clients) }
            }
        </div>
    }
}

/// The result of *Find when it became unavoidable*, which is an empty box until there is one.
fn turning_point_box(props: &Props, turning_point: Option<&TurningPoint>) -> Html {
    let destination = turning_point.and_then(|point| Some((point.spot?, point.at?)));
    let button = destination.map_or_else(Html::default, |(spot, at)| {
        let onclick = props.session.on_click(Input::Return(spot));
        plain_button("button compact", &format!("Go to {at}"), onclick)
    });

    html! {
        <div class="message-box turning" role="status">
            if let Some(point) = turning_point {
                <p>{ formatted_text(&abridged(&point.text)) }</p>
                { button }
            }
        </div>
    }
}

/// The events that led to the violation, if the user has asked for them and they're ready.
fn cause_list(props: &Props, property: &'static str, is_explained: bool) -> Html {
    match &props.explanation {
        Some(explanation) if is_explained && explanation.question == Question::Broken(property) => {
            html! {
                <CauseList
                    session={props.session.clone()}
                    pointer={props.pointer.clone()}
                    explanation={Rc::clone(explanation)}
                    event_count={props.event_count}
                />
            }
        }
        _ => html! { <span hidden=true /> },
    }
}
