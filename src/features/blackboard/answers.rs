//! The blackboard's three questions and their answers. Each answer can be hidden, so that students
//! can guess first.

use std::rc::Rc;

use kvorum_board::{BOARD_STEPS, Ballot, Ending, Explanation, Fate, UnsafeEntry};
use yew::{Html, Properties, component, html};

use crate::model::features::blackboard::state::{BoardEvent, POSSIBLE_ANSWER, WINNERS_ANSWER};
use crate::ui::session::Session;
use crate::ui::widgets::events::field_value;
use crate::ui::widgets::text::marked_text::formatted_text;

const QUESTIONS: [&str; 3] = [BOARD_STEPS[1], BOARD_STEPS[2], BOARD_STEPS[3]];

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    /// `None` in a tab that's following the host, where the answers have no buttons.
    #[prop_or_default]
    pub(super) session: Option<Session>,
    /// `None` while the text has a mistake.
    pub(super) explanation: Option<Rc<Explanation>>,
    pub(super) hidden: [bool; 3],
    /// The label of the unsafe entry that the third answer explains.
    pub(super) chosen_entry: String,
}

#[derive(Default)]
struct Answer {
    /// The answer in a few words.
    verdict: String,
    details: Html,
    is_contradiction: bool,
}

#[component]
pub(super) fn Answers(props: &Props) -> Html {
    let sections = (0..QUESTIONS.len()).map(|position| section(props, position));
    html! { <div class="board-answers" tabindex="-1">{ for sections }</div> }
}

/// Renders the question at `position` in [`QUESTIONS`], with its answer unless that's hidden.
fn section(props: &Props, position: usize) -> Html {
    let question = QUESTIONS[position];
    let answer = match &props.explanation {
        Some(explanation) if !props.hidden[position] => match position {
            POSSIBLE_ANSWER => possibility_answer(explanation),
            WINNERS_ANSWER => winners_answer(explanation),
            _ => safety_answer(explanation, props),
        },
        _ => Answer::default(),
    };

    html! {
        <section class="board-answer" aria-label={question}>
            <div class="panel-head">
                <h3>
                    { question }
                    { " " }
                    <strong
                        aria-live="polite"
                        class={answer.is_contradiction.then_some("problem")}
                    >
                        { answer.verdict }
                    </strong>
                </h3>
                if let Some(session) = &props.session {
                    { reveal_button(position, props.hidden, session) }
                }
            </div>
            { answer.details }
        </section>
    }
}

/// The button that reveals one answer, or hides it again.
fn reveal_button(position: usize, hidden: [bool; 3], session: &Session) -> Html {
    let is_hidden = hidden[position];
    let label = if is_hidden { "Reveal" } else { "Hide" };

    let mut toggled = hidden;
    toggled[position] = !is_hidden;

    html! {
        <button
            type="button"
            class={if is_hidden { "button compact" } else { "button compact text" }}
            aria-label={format!("{label}: {}", QUESTIONS[position])}
            onclick={session.on_click(BoardEvent::Hide(toggled))}
        >
            { label }
        </button>
    }
}

fn possibility_answer(explanation: &Explanation) -> Answer {
    Answer {
        verdict: explanation.verdict().to_string(),
        details: html! { <p>{ formatted_text(&explanation.reason()) }</p> },
        is_contradiction: explanation.contradiction().is_some(),
    }
}

/// Answers "Who can win?" with the result of an election for each candidate.
fn winners_answer(explanation: &Explanation) -> Answer {
    let list_item = |Ballot { candidate, wins, votes }| {
        html! {
            <li data-wins={wins.then_some("")}>
                <b translate="no">{ candidate }</b>
                <span>{ if wins { "wins" } else { "loses" } }</span>
                <span>{ votes }</span>
            </li>
        }
    };

    let details = html! {
        <>
            <ul role="list" class="ballots">
                { for explanation.ballots().into_iter().map(list_item) }
            </ul>
            <small>{ explanation.election_rule() }</small>
        </>
    };
    Answer { verdict: explanation.winners(), details, is_contradiction: false }
}

/// Answers "Which entries are safe?" and explains one unsafe entry, by default the first.
fn safety_answer(explanation: &Explanation, props: &Props) -> Answer {
    let (verdict, reason) = explanation.safety();
    let entries = explanation.unsafe_entries();
    let chosen = entries.iter().find(|entry| entry.label == props.chosen_entry).or(entries.first());

    let entry_details = chosen.map(|entry| match &props.session {
        Some(session) => html! {
            <>
                <p>{ entry_select(&entries, entry, session) }</p>
                <p>{ formatted_text(&entry.reason) }</p>
                if explanation.is_possible() == Some(true) { { ending_buttons(entry, session) } }
            </>
        },
        None => html! {
            <p>{ format!("Not safe: {}. ", entry.label) }{ formatted_text(&entry.reason) }</p>
        },
    });

    let details = html! { <><p>{ formatted_text(&reason) }</p>{ entry_details }</> };
    Answer { verdict, details, is_contradiction: false }
}

fn entry_select(entries: &[UnsafeEntry], chosen: &UnsafeEntry, session: &Session) -> Html {
    let option = |entry: &UnsafeEntry| {
        // A browser ignores `selected` on an option that the user has touched, so the key makes the
        // chosen option a new element.
        let selected = entry == chosen;
        let key = format!("{} {selected}", entry.label);
        html! { <option {key} {selected} value={entry.label.clone()}>{ &entry.label }</option> }
    };
    let onchange = session.sender().reform(|event| BoardEvent::ChooseEntry(field_value(event)));

    html! {
        <>
            <label for="board-entry">{ "Not safe: " }</label>
            <select id="board-entry" class="compact" {onchange}>
                { entries.iter().map(option).collect::<Html>() }
            </select>
        </>
    }
}

/// The buttons that play a future in which the entry is lost, and one in which it's committed.
fn ending_buttons(entry: &UnsafeEntry, session: &Session) -> Html {
    let button = |label: &'static str, title: &'static str, ending: Ending| {
        let onclick = session.on_click(BoardEvent::StartWalkthrough(Some((ending, entry.square))));
        html! { <button type="button" class="button compact" {title} {onclick}>{ label }</button> }
    };
    let lost_title = "Watch a scenario in which this entry is lost";
    let committed_title = "Watch a scenario in which this entry is committed";

    html! {
        <div class="row">
            { button("Show me", lost_title, Ending::Lost) }
            if entry.fate == Fate::Committable {
                { button("Show how it becomes safe", committed_title, Ending::Committed) }
            }
        </div>
    }
}
