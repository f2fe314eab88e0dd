//! The *Checks* tab, which lists every property on a line that expands, starting with the violated
//! ones. A violated property shows the facts that contradict each other, the events that led to it,
//! and where it became unavoidable. One that holds shows its evidence, and one that wasn't checked
//! shows why.
//!
//! A property that breaks after the instant that is shown is listed too, so that it stays there
//! when the user goes back along the events that led to it.

use std::rc::Rc;

use kvorum_determinism::text::counts::{counted, noun};
use kvorum_determinism::time::Time;
use kvorum_playground::Input;
use kvorum_playground::view::{
    CauseView, Contradiction, ContraryFact, Explanation, TurningPoint, Verdict,
};
use kvorum_render::format::sentences::{abridged, sentence};
use kvorum_script::Question;
use kvorum_sim::check::{Judgment, Judgments, Property, evidence_of};
use yew::{Callback, Html, Properties, component, html, use_effect_with, use_state_eq};

use crate::features::details::causes::{CauseList, go_to_cause};
use crate::model::Event;
use crate::model::keys::Shortcut;
use crate::model::layout::main_view::ViewMode;
use crate::ui::highlight::Pointer;
use crate::ui::session::Session;
use crate::ui::widgets::text::citation::with_section_signs;
use crate::ui::widgets::text::glossary_term::text_with_words;
use crate::ui::widgets::text::marked_text::text_with_marks;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) pointer: Pointer,
    /// Increases when there are new events, to trigger a render.
    pub(crate) feed: u64,
    /// The last “Why?” question, with its answer.
    pub(crate) reason: Option<Rc<Explanation>>,
    /// The number of events up to the shown instant, to mark the current step of that answer.
    pub(crate) events: u64,
}

/// The property that the clients view visualizes.
const LINEARIZABILITY: &str = "linearizability";

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum PropertyState {
    Broken,
    /// It breaks after the instant that is shown.
    Later,
    Holds,
    NotJudged,
}

/// A property, its state, and the known reasons why it broke.
pub(crate) struct VerdictRow {
    verdict: Verdict,
    state: PropertyState,
    judgment: Option<Judgment>,
    found: Option<Contradiction>,
}

#[component]
pub(crate) fn ChecksTab(props: &Props) -> Html {
    let opened = use_state_eq(|| None::<&'static str>);
    let playground = props.session.playground();
    let shown = props.session.shown();
    let judged = judged(shown.verdicts(), &shown.judgments(), &shown.contradictions());
    drop(shown);
    let missing =
        judged.iter().find(|one| one.state == PropertyState::Broken && one.found.is_none());
    let missing = missing.map(|one| one.verdict.property).filter(|_| !playground.is_playing());
    let turning =
        playground.turning_point().filter(|_| props.session.observed().is_none()).cloned();
    let run = playground.run_id();
    drop(playground);
    {
        // Search for the contradicting facts at once, without waiting for a click.
        let session = props.session.clone();
        use_effect_with((missing, run), move |(missing, _)| {
            if let Some(property) = *missing {
                // A refusal during a seek is harmless: the question is asked again afterwards.
                session.send(Event::Background(Input::Why(Question::Broken(property))));
            }
        });
    }
    let words = heading(&judged, props.session.observed().is_some());
    let on_open = {
        let (opened, session) = (opened.clone(), props.session.clone());
        Callback::from(move |property: &'static str| {
            if *opened == Some(property) {
                opened.set(None);
            } else {
                session.send(Input::Why(Question::Broken(property)));
                opened.set(Some(property));
            }
        })
    };
    let rows = judged.iter().map(|row| property(props, row, *opened, &on_open, turning.as_ref()));

    html! {
        <div class="verdicts" role="group" aria-label="Property checks">
            <p class="verdicts-words" role="status">{ words }</p>
            <ul role="list">{ for rows }</ul>
        </div>
    }
}

/// The sentence above the list.
pub(crate) fn heading(rows: &[VerdictRow], is_observed: bool) -> String {
    let count = |state| rows.iter().filter(|row| row.state == state).count() as u64;
    let (all, open) = (rows.len() as u64, count(PropertyState::NotJudged));
    let judged = counted(all - open, "property", "properties");
    let words = match count(PropertyState::Broken) {
        0 if open == all => return "No properties have been checked yet.".to_string(),
        0 if is_observed => format!("Kvorum checked {judged} and saw no violations."),
        0 if open == 0 => format!("All {judged} hold at this point."),
        0 => format!("{judged} {} at this point.", noun(all - open, "holds", "hold")),
        broken => {
            return format!("{broken} of {all} properties {} violated.", noun(broken, "is", "are"));
        }
    };
    match open {
        0 => words,
        _ => format!("{words} {} not checked.", counted(open, "was", "were")),
    }
}

/// How much evidence a property has, or why it is not judged and what would help.
pub(crate) fn evidence(row: &VerdictRow) -> String {
    match &row.judgment {
        Some(Judgment::Holds { count, unit }) => format!("Evidence: {}.", unit.counted(*count)),
        Some(Judgment::NotJudged(gap)) => format!("{} {}", sentence(&gap.reason), gap.advice),
        Some(Judgment::Broken { .. }) | None => String::new(),
    }
}

/// The broken ones first, in the order in which they broke; then those that break later. Those that
/// are not judged come last.
pub(crate) fn judged(
    mut verdicts: Vec<Verdict>,
    judgments: &Judgments,
    found: &[Contradiction],
) -> Vec<VerdictRow> {
    for property in judgments.iter().filter_map(|(name, _)| Property::named(name)) {
        if verdicts.iter().all(|verdict| verdict.property != property.name()) {
            let (title, means, section) = (property.title(), property.means(), property.section());
            verdicts.push(Verdict {
                property: property.name(),
                title,
                means,
                section,
                broken: None,
            });
        }
    }
    let judge = |verdict: Verdict| {
        let found = found.iter().find(|found| found.property == verdict.property).cloned();
        let judgment = judgments.iter().find(|(name, _)| *name == verdict.property);
        let judgment = judgment.map(|(_, judgment)| judgment.clone());
        let state = match (&verdict.broken, &found, &judgment) {
            (Some(_), ..) => PropertyState::Broken,
            (None, Some(_), _) => PropertyState::Later,
            (None, None, Some(Judgment::Holds { .. })) => PropertyState::Holds,
            (None, None, _) => PropertyState::NotJudged,
        };
        VerdictRow { verdict, state, judgment, found }
    };
    let mut judged: Vec<VerdictRow> = verdicts.into_iter().map(judge).collect();
    let at = |one: &VerdictRow| one.verdict.broken.as_ref().map_or(Time::END, |(at, _)| *at);
    judged.sort_by_key(|one| (one.state, at(one)));
    judged
}

/// Renders a property's line. It starts out expanded if the property is violated.
fn property(
    props: &Props,
    row: &VerdictRow,
    opened: Option<&'static str>,
    on_open: &Callback<&'static str>,
    turning: Option<&TurningPoint>,
) -> Html {
    let VerdictRow { verdict, state, .. } = row;
    let is_violated = matches!(state, PropertyState::Broken | PropertyState::Later);
    let (standing, mark, status) = match state {
        PropertyState::Broken => ("broken", "✕", "violated"),
        PropertyState::Later => ("later", "◷", "violated later"),
        PropertyState::Holds => ("holds", "✓", "holds"),
        PropertyState::NotJudged => ("not-judged", "?", "not checked"),
    };

    html! {
        <li key={verdict.property} class="verdict" data-standing={standing}>
            <details open={is_violated}>
                <summary>
                    <span class="verdict-title">{ verdict.title }</span>
                    <span class="verdict-status">
                        <span aria-hidden="true">{ mark }{ " " }</span>
                        { status }
                    </span>
                </summary>
                <div class="group">
                    <p>{ text_with_words(verdict.means) }</p>
                    if is_violated {
                        { broken(props, row) }
                        { asks(props, verdict.property, opened, on_open) }
                        { turn(props, turning.filter(|turning| turning.property == verdict.property)) }
                        { reason(props, opened.filter(|opened| *opened == verdict.property)) }
                    } else {
                        <p>{ evidence(row) }</p>
                    }
                    <small>
                        <code translate="no">{ verdict.property }</code>
                        { format!(" · {}", with_section_signs(verdict.section)) }
                    </small>
                </div>
            </details>
        </li>
    }
}

/// Describes the violation, and the facts that contradict each other.
fn broken(props: &Props, one: &VerdictRow) -> Html {
    let found = one.found.as_ref();
    let happened = match (&one.verdict.broken, found) {
        (Some((at, how)), _) => {
            let how = evidence_of(one.verdict.property, how);
            format!("At {at}: {}", sentence(how))
        }
        (None, Some(found)) => format!("This property will be violated at {}.", found.broken_by.at),
        (None, None) => String::new(),
    };
    let facts = found.map_or_else(Html::default, |found| {
        let name = format!("Evidence that {} is violated", found.property);
        html! {
            <div class="contraries" role="group" aria-label={name}>
                { for found.facts.iter().map(|fact| contrary(props, fact)) }
                if one.state == PropertyState::Later {
                    <div class="message-box contrary" data-tone="fault">
                        <h3>{ "Where it's violated" }</h3>
                        { go(props, &found.broken_by) }
                    </div>
                }
            </div>
        }
    });
    html! {
        <>
            <p class="problem">{ text_with_marks(&abridged(&happened)) }</p>
            if found.is_some() {
                { facts }
            } else {
                <p class="quiet">{ "Looking for evidence of the violation…" }</p>
            }
        </>
    }
}

fn contrary(props: &Props, fact: &ContraryFact) -> Html {
    html! {
        <div
            key={fact.title.clone()}
            class="message-box contrary"
            data-tone="fault"
            data-node={fact.made_by.node.map(|node| node.0.to_string())}
        >
            <h3>{ text_with_marks(&abridged(&fact.title)) }</h3>
            <p>{ text_with_marks(&abridged(&fact.made_by.text)) }</p>
            { go(props, &fact.made_by) }
        </div>
    }
}

/// A button that goes to where something happened, and marks the node.
fn go(props: &Props, made_by: &CauseView) -> Html {
    let onclick = go_to_cause(&props.session, &props.pointer, made_by);
    html! {
        <button type="button" class="button compact" {onclick}>
            { format!("Go to {}", made_by.at) }
        </button>
    }
}

fn asks(
    props: &Props,
    property: &'static str,
    opened: Option<&'static str>,
    on_open: &Callback<&'static str>,
) -> Html {
    // A real cluster can't be played again with other rules.
    let is_played = props.session.observed().is_none();
    let is_open = opened == Some(property);
    let on_avoid = props.session.on_click(Input::Bisect(property));
    html! {
        <div class="row verdict-asks">
            <button
                type="button"
                class="button compact"
                aria-expanded={is_open.to_string()}
                aria-label={format!("Why is {property} violated?")}
                onclick={on_open.reform(move |_| property)}
            >
                { "Why?" }
            </button>
            // Programs have no rules that could be restored.
            if is_played && !props.session.playground().has_programs() {
                <button
                    type="button"
                    class="button compact"
                    aria-label={format!("Find when it became unavoidable: {property}")}
                    onclick={on_avoid}
                >
                    { "Find when it became unavoidable" }
                </button>
            }
            if property == LINEARIZABILITY {
                <button
                    type="button"
                    class="button compact"
                    onclick={props.session.on_click(Shortcut::View(ViewMode::Clients))}
                >
                    { "Show client operations" }
                </button>
            }
        </div>
    }
}

fn turn(props: &Props, turning: Option<&TurningPoint>) -> Html {
    let there = turning.and_then(|turning| Some((turning.spot?, turning.at?)));
    let button = there.map_or_else(Html::default, |(spot, at)| {
        let onclick = props.session.on_click(Input::Return(spot));
        html! {
            <button type="button" class="button compact" {onclick}>
                { format!("Go to {at}") }
            </button>
        }
    });
    html! {
        <div class="message-box turning" role="status">
            if let Some(turning) = turning {
                <p>{ text_with_marks(&abridged(&turning.text)) }</p>
                { button }
            }
        </div>
    }
}

/// The events that led to the violation, if the user has asked and the answer is ready.
fn reason(props: &Props, opened: Option<&'static str>) -> Html {
    let is_it = |reason: &&Rc<Explanation>| {
        opened.is_some_and(|property| reason.question == Question::Broken(property))
    };
    match props.reason.as_ref().filter(is_it) {
        Some(reason) => {
            let events = props.events;
            html! {
                <CauseList
                    session={props.session.clone()}
                    pointer={props.pointer.clone()}
                    explanation={Rc::clone(reason)}
                    {events}
                />
            }
        }
        None => html! { <span hidden=true /> },
    }
}
