//! The buttons that lead from the course to practice mode.

use kvorum_practice::{Lesson, Link};
use yew::{Html, html};

use crate::features::course::buttons::SECONDARY_CLASS;
use crate::model::features::practice::state::PracticeEvent;
use crate::model::keys::Shortcut;
use crate::ui::session::Session;
use crate::ui::widgets::button::plain_button;
use crate::ui::widgets::dialog::close_then_send;

/// Renders the *Practice* button in the *Lessons* dialog.
pub(super) fn menu_button(session: &Session) -> Html {
    html! {
        <button
            type="button"
            class="button text"
            aria-description="Solve problems as a Raft node and get feedback"
            onclick={close_then_send(session).reform(|_| Shortcut::Practice(None))}
        >
            { "Practice" }
        </button>
    }
}

/// Renders the *Solve problems* button at the end of a lesson, if it has practice problems.
pub(super) fn lesson_button(lesson_id: &str, session: &Session) -> Option<Html> {
    let lesson = Lesson::from_id(lesson_id)?;
    let onclick = session.on_click(PracticeEvent::Open(Link::Lesson(lesson)));
    Some(plain_button(SECONDARY_CLASS, "Solve problems", onclick))
}
