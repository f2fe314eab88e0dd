//! The buttons below a problem that the student is solving.

use kvorum_determinism::text::counts::counted;
use kvorum_practice::{Feedback, Link, Watch};
use yew::{Callback, Html, MouseEvent, html};

use super::button;
use super::problem::FORM_ID;
use crate::model::features::practice::state::PracticeEvent;
use crate::model::features::practice::state::round::Round;
use crate::ui::session::Session;

/// The row below a problem, with the buttons that check it or move on, the score, and the exits.
pub(super) fn buttons(
    round: &Round,
    watch_button: Option<Html>,
    on_get_link: Callback<MouseEvent>,
    session: &Session,
) -> Html {
    html! {
        <div class="practice-actions row">
            if let Some(feedback) = round.feedback() {
                { continue_buttons(round, feedback, session) }
            } else {
                <button type="submit" form={FORM_ID} class="button primary">
                    { "Check answer" }
                </button>
            }
            { watch_button }
            <div class="row end">
                <p class="quiet">{ score_text(round) }</p>
                { exit_buttons(round, on_get_link, session) }
            </div>
        </div>
    }
}

pub(super) fn watch_button(watch: &Watch, session: &Session) -> Html {
    let label = match watch {
        Watch::Run { .. } => "Watch it in the cluster",
        Watch::Board(_) => "See it on the blackboard",
    };
    button(label, "button", PracticeEvent::Watch, session)
}

/// The buttons that move on from a checked problem. After a wrong answer, they suggest a similar
/// problem, except in homework.
fn continue_buttons(round: &Round, feedback: &Feedback, session: &Session) -> Html {
    let offers_similar = !round.source.is_homework();
    let suggests_similar = offers_similar && !feedback.is_correct;
    let is_last = round.session.number() == round.session.total();
    let next_label = if is_last { "See results" } else { "Next problem" };

    let next = continue_button(next_label, PracticeEvent::Next, !suggests_similar, session);
    let similar = offers_similar.then(|| {
        let label = "Try a similar problem";
        continue_button(label, PracticeEvent::TrySimilar, suggests_similar, session)
    });

    // The primary button comes first.
    if suggests_similar {
        html! { <>{ similar }{ next }</> }
    } else {
        html! { <>{ next }{ similar }</> }
    }
}

/// A button that ignores the second click of a double click. It takes the place of *Check answer*,
/// so a double click on that would otherwise skip the feedback.
fn continue_button(
    label: &'static str,
    event: PracticeEvent,
    is_primary: bool,
    session: &Session,
) -> Html {
    let session = session.clone();
    let onclick = Callback::from(move |click: MouseEvent| {
        let click_count = click.detail();
        if click_count <= 1 {
            session.send(event.clone());
        }
    });

    let class = if is_primary { "button primary" } else { "button" };
    html! { <button type="button" {class} {onclick}>{ label }</button> }
}

/// The score so far. Before the first answer, homework shows a reminder instead.
fn score_text(round: &Round) -> String {
    match round.session.attempted() {
        0 if round.source.is_homework() => "Only your first answer counts".to_string(),
        0 => String::new(),
        attempted => {
            let attempted = counted(attempted.into(), "problem", "problems");
            format!("{} of {attempted} solved", round.session.solved())
        }
    }
}

/// Homework leads back to its assignment. Other sets offer the menu and a link to share.
fn exit_buttons(round: &Round, on_get_link: Callback<MouseEvent>, session: &Session) -> Html {
    if round.source.is_homework() {
        let back = PracticeEvent::BackToAssignment;
        return button("Back to the assignment", "button text", back, session);
    }

    html! {
        <>
            { button("Practice menu", "button text", PracticeEvent::Open(Link::Menu), session) }
            <button type="button" class="button text" aria-haspopup="dialog" onclick={on_get_link}>
                { "Get a link…" }
            </button>
        </>
    }
}
