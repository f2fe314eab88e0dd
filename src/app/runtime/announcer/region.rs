//! The live region, and the timer that updates it after the app has come to rest.

use gloo_timers::callback::Timeout;
use kvorum_playground::view::View;
use kvorum_render::format::sentences::{Piece, pieces};
use yew::{Callback, Html, html};

use super::Announcer;
use crate::browser::clock;
use crate::model::AppState;

pub(crate) struct LiveRegion {
    announcer: Announcer,
    /// Asks for another call to [`Self::update`].
    on_due: Callback<()>,
    /// Replacing the timer stops it.
    timer: Option<Timeout>,
}

impl LiveRegion {
    pub(crate) fn new(on_due: Callback<()>) -> Self {
        Self { announcer: Announcer::default(), on_due, timer: None }
    }

    pub(crate) fn update(&mut self, state: &AppState, view: &View) {
        let now_ms = clock::now_ms();
        self.announcer.update(state, view, now_ms);

        self.timer = self.announcer.due_at_ms().map(|due_at_ms| {
            let on_due = self.on_due.clone();
            Timeout::new((due_at_ms - now_ms).ceil() as u32, move || on_due.emit(()))
        });
    }

    pub(crate) fn render(&self) -> Html {
        // The key makes each announcement a new element, so that it's read even if its text is the
        // same as the last one's.
        let announcement = self.announcer.announcement();
        let paragraph =
            announcement.map(|it| html! { <p key={it.number}>{ plain_text(&it.sentences) }</p> });

        html! { <div id="announcements" class="hidden" aria-live="polite">{ for paragraph }</div> }
    }
}

/// Joins the sentences without the marks around their code. Yew inserts a list of elements from last
/// to first, and a screen reader might read them in that order.
fn plain_text(sentences: &[String]) -> String {
    let without_marks = |sentence: &String| -> String {
        let text = |(Piece::Plain(text) | Piece::Node(text) | Piece::Code(text))| text;
        pieces(sentence).into_iter().map(text).collect()
    };
    sentences.iter().map(without_marks).collect::<Vec<_>>().join(" ")
}
