//! The results at the end of a set.

use kvorum_course::Score;
use kvorum_determinism::text::counts::counted;
use kvorum_practice::{Kind, Link, ProblemSet, Progress};
use yew::{Html, html};

use super::button;
use crate::model::features::practice::state::PracticeEvent;
use crate::model::features::practice::state::round::{Round, Source};
use crate::ui::session::Session;

/// The card that follows the last problem, with the score and what the student can do next.
pub(super) fn summary(round: &Round, progress: &Progress, session: &Session) -> Html {
    let attempted = counted(round.session.attempted().into(), "problem", "problems");
    let body = if let Source::Homework(set) = round.source {
        homework_result(set, round.session.solved(), session)
    } else {
        overall_progress(round, progress, session)
    };

    html! {
        <div class="practice-card practice-summary panel stack">
            <h2 id="practice-heading" tabindex="-1">
                { format!("You solved {} of {attempted}.", round.session.solved()) }
            </h2>
            { body }
        </div>
    }
}

fn homework_result(set: ProblemSet, correct: u32, session: &Session) -> Html {
    let score = Score { correct, problems: set.count() };
    let back = PracticeEvent::BackToAssignment;
    html! {
        <>
            <p><b>{ score.verdict() }</b></p>
            <p>
                { "You've answered every problem in this set. Go back to the assignment to review \
                   your answers and hand them in." }
            </p>
            if set.allows_retakes() {
                <p>{ "You can also start a new attempt there. Your best attempt counts." }</p>
            }
            <div
                class="row"
            >
                { button("Back to the assignment", "button primary", back, session) }
            </div>
        </>
    }
}

/// The student's progress on each kind of problem in the set, and a button that starts another set.
fn overall_progress(round: &Round, progress: &Progress, session: &Session) -> Html {
    let kinds = round.source.kinds();
    let row = |kind: Kind| {
        html! {
            <div class="row">
                <dt>{ kind.title() }</dt>
                <dd class="quiet end">{ progress.summary(kind) }</dd>
            </div>
        }
    };

    let start_another = PracticeEvent::Open(match round.source {
        Source::Lesson(lesson) => Link::Lesson(lesson),
        _ => Link::Study(kinds),
    });
    let open_menu = PracticeEvent::Open(Link::Menu);

    html! {
        <>
            <p class="quiet">{ "Your progress so far, including earlier sets" }</p>
            <dl class="lined-list">{ for kinds.iter().map(row) }</dl>
            <div class="row">
                { button("Start another set", "button primary", start_another, session) }
                { button("Practice menu", "button", open_menu, session) }
            </div>
        </>
    }
}
