//! The three answers beside the board. Each can be hidden, so that a class guesses first.

use std::rc::Rc;

use kvorum_board::{Ballot, Ending, Explanation, Fate, UnsafeEntry};
use yew::{Html, Properties, component, html};

use crate::features::blackboard::state::{BoardEvent, POSSIBLE_ANSWER};
use crate::ui::session::Session;
use crate::ui::widgets::events::field_value;
use crate::ui::widgets::text::marked_text::text_with_marks;

const QUESTIONS: [&str; 3] = ["Can this happen?", "Who can win?", "Which entries are safe?"];

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    /// `None` for the host's board, which has no buttons.
    #[prop_or_default]
    pub(super) session: Option<Session>,
    /// `None` while the text has a mistake.
    pub(super) explanation: Option<Rc<Explanation>>,
    pub(super) hidden: [bool; 3],
    /// The label of the entry whose fate is shown.
    pub(super) entry: String,
}

#[component]
pub(super) fn Answers(props: &Props) -> Html {
    let Props { session, explanation, hidden, entry } = props;
    let answer = |place: usize| {
        let mut toggled = *hidden;
        toggled[place] ^= true;
        let (verdict, details) = match explanation.as_deref().filter(|_| !hidden[place]) {
            None => (String::new(), Html::default()),
            Some(explanation) if place == POSSIBLE_ANSWER => (
                explanation.verdict().to_string(),
                html! { <p>{ text_with_marks(&explanation.reason()) }</p> },
            ),
            Some(explanation) if place == 1 => (explanation.winners(), ballots(explanation)),
            Some(explanation) => safety(explanation, session.as_ref(), entry),
        };
        let is_impossible = place == POSSIBLE_ANSWER
            && !hidden[POSSIBLE_ANSWER]
            && explanation
                .as_ref()
                .is_some_and(|explanation| explanation.contradiction().is_some());
        let verb = if hidden[place] { "Reveal" } else { "Hide" };
        html! {
            <section
                class="board-answer"
                aria-label={QUESTIONS[place]}
                data-impossible={is_impossible.then_some("")}
            >
                <div class="board-question">
                    <h3>
                        { QUESTIONS[place] }
                        { " " }
                        <strong aria-live="polite">{ verdict }</strong>
                    </h3>
                    if let Some(session) = session {
                        <button
                            type="button"
                            class="button"
                            aria-label={format!("{verb}: {}", QUESTIONS[place])}
                            onclick={session.on_click(BoardEvent::Hide(toggled))}
                        >
                            { verb }
                        </button>
                    }
                </div>
                { details }
            </section>
        }
    };
    let answers = (0..QUESTIONS.len()).map(answer);
    html! { <div class="board-answers" tabindex="-1">{ for answers }</div> }
}

fn ballots(explanation: &Explanation) -> Html {
    let ballot = |Ballot { candidate, wins, votes }| {
        html! {
            <li data-wins={wins.then_some("")}>
                <b translate="no">{ candidate }</b>
                <span>{ if wins { "wins" } else { "loses" } }</span>
                <span>{ votes }</span>
            </li>
        }
    };
    html! {
        <>
            <ul role="list" class="ballots">
                { for explanation.ballots().into_iter().map(ballot) }
            </ul>
            <p class="quiet">{ explanation.election_rule() }</p>
        </>
    }
}

fn safety(explanation: &Explanation, session: Option<&Session>, chosen: &str) -> (String, Html) {
    let (verdict, reason) = explanation.safety();
    let entries = explanation.unsafe_entries();
    let shown = entries.iter().find(|entry| entry.label == chosen).or(entries.first());
    let option = |entry: &UnsafeEntry| {
        // A browser ignores `selected` on an option that the user has touched, so a chosen one is a
        // new element.
        let selected = Some(entry) == shown;
        html! {
            <option
                key={format!("{} {selected}", entry.label)}
                {selected}
                value={entry.label.clone()}
            >
                { &entry.label }
            </option>
        }
    };
    let fate = shown.map(|UnsafeEntry { square, label, reason, fate }| {
        let Some(session) = session else {
            return html! { <p>{ format!("Not safe: {label}. ") }{ text_with_marks(reason) }</p> };
        };
        let on_choice =
            session.sender().reform(|event| BoardEvent::ChooseEntry(field_value(event)));
        let play = |ending| session.on_click(BoardEvent::StartWalkthrough(Some((ending, *square))));
        html! {
            <>
                <p>
                    <label for="board-entry">{ "Not safe: " }</label>
                    <select id="board-entry" onchange={on_choice}>
                        { entries.iter().map(option).collect::<Html>() }
                    </select>
                    { " " }
                    { text_with_marks(reason) }
                </p>
                if explanation.is_possible() == Some(true) {
                    <div class="row">
                        <button
                            type="button"
                            class="button"
                            title="Watch a scenario in which this entry is lost"
                            onclick={play(Ending::Lost)}
                        >
                            { "Show me" }
                        </button>
                        if *fate == Fate::Committable {
                            <button
                                type="button"
                                class="button"
                                title="Watch a scenario in which this entry is committed"
                                onclick={play(Ending::Committed)}
                            >
                                { "Show how it becomes safe" }
                            </button>
                        }
                    </div>
                }
            </>
        }
    });
    (verdict, html! { <><p>{ text_with_marks(&reason) }</p>{ fate }</> })
}
