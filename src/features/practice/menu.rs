//! The list of problem kinds, with the student's progress on each.

use kvorum_practice::{Kind, Kinds, Link, Progress};
use yew::{Html, html};

use super::button;
use crate::model::features::practice::state::PracticeEvent;
use crate::model::features::practice::state::round::Round;
use crate::ui::session::Session;

const MIXED_DESCRIPTION: &str = "Work through a set that draws on all six kinds.";

/// Lists the kinds of problem, and offers to continue `round` if it isn't finished.
pub(super) fn menu(round: Option<&Round>, progress: &Progress, session: &Session) -> Html {
    let unfinished = round.filter(|round| round.attempt.is_some());
    let kind_item = |kind: Kind| {
        let is_unfinished = unfinished.is_some_and(|round| round.source.kinds() == kind.into());
        let summary = if is_unfinished && progress.tally(kind).attempted == 0 {
            "In progress".to_string()
        } else {
            progress.summary(kind)
        };
        menu_item(kind.into(), kind.description(), summary, session)
    };

    html! {
        <div class="practice-card panel stack">
            <h2 id="practice-heading" tabindex="-1">{ "Practice being a Raft node" }</h2>
            <p class="quiet">
                { "Work out what Raft does, then check your answer against its rules. Each set \
                   starts easy, and an idea that you miss comes back as a new problem." }
            </p>
            { unfinished.map(|round| continue_row(round, session)) }
            <ul role="list" class="practice-kinds lined-list">
                { for Kind::ALL.map(kind_item) }
                { menu_item(Kinds::MIXED, MIXED_DESCRIPTION, total_progress(progress), session) }
            </ul>
        </div>
    }
}

fn continue_row(round: &Round, session: &Session) -> Html {
    let number = round.session.number();
    let total = round.session.total();
    let title = round.source.kinds().title();
    html! {
        <div class="message-box row">
            <p>{ format!("You're on problem {number} of {total} in “{title}”") }</p>
            { button("Continue", "button primary end", PracticeEvent::Continue, session) }
        </div>
    }
}

fn total_progress(progress: &Progress) -> String {
    let tallies = Kind::ALL.map(|kind| progress.tally(kind));
    let solved: u32 = tallies.iter().map(|tally| tally.solved).sum();
    let attempted: u32 = tallies.iter().map(|tally| tally.attempted).sum();

    if attempted == 0 {
        return String::new();
    }
    format!("{solved} of {attempted} solved across all kinds")
}

/// A button that starts a set of these `kinds`. Screen readers get only the title as its name, and
/// the rest as its description.
fn menu_item(kinds: Kinds, description: &str, progress: String, session: &Session) -> Html {
    html! {
        <li>
            <button
                type="button"
                class="menu-item"
                aria-description={format!("{description} {progress}")}
                onclick={session.on_click(PracticeEvent::Open(Link::Study(kinds)))}
            >
                <b>{ kinds.title() }</b>
                <small aria-hidden="true">{ progress }</small>
                <span class="quiet" aria-hidden="true">{ description }</span>
            </button>
        </li>
    }
}
