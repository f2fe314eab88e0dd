//! Tells screen readers what the screen explains, once and in order.
//!
//! Captions, lessons, and responses all share one live region, because a screen reader takes
//! several regions in no particular order. `narration.rs` collects what's written on the screen,
//! and `events.rs` what's only drawn. This module works out which of that is new, `queue.rs`
//! decides when to say it, and `region.rs` hands it to the browser.

mod events;
mod narration;
mod queue;
pub(crate) mod region;

use kvorum_playground::view::View;
use kvorum_render::format::clock::clock_text;

use self::events::{EventReader, News};
use self::narration::{Narration, Outcome};
pub(crate) use self::queue::Announcement;
use self::queue::{Kind, Queue};
use crate::model::AppState;

/// How long a response waits for the caption that reports it, which may be behind two others.
const CAPTION_WAIT_MS: f64 = 5_000.0;

#[derive(Default)]
pub(crate) struct Announcer {
    /// What was on the screen at the last update.
    narration: Narration,
    events: EventReader,
    /// The responses that we'll announce unless a caption reports them, oldest first.
    held_responses: Vec<HeldResponse>,
    queue: Queue,
}

struct HeldResponse {
    request: u64,
    text: String,
    until_ms: f64,
}

impl Announcer {
    /// Catches up with the app. Call this after every change, and again at [`Self::due_at_ms`].
    pub(crate) fn update(&mut self, state: &AppState, view: &View, now_ms: f64) {
        let mut narration = Narration::of(state, view);
        let news = self.events.read(state, view);

        if news.has_jumped || news.is_new_run {
            self.queue.drop_news_of_cluster();
            self.held_responses.clear();
        }

        // The sentences follow the order of the story: what to watch, what happens, and the verdict.
        if let Some(step) = if_changed(narration.step.as_ref(), self.narration.step.as_ref()) {
            self.queue.push(Kind::Guide, step.text.clone());
            self.held_responses.clear();
            self.narration.choices = None;
            self.narration.outcome = None;
        } else if news.has_jumped && !state.is_mirror() && !narration.hides_cluster {
            let now = clock_text(view.clock.now);
            let end = clock_text(view.clock.end);
            self.queue.push(Kind::Event, format!("Now at {now} of {end}."));
        }
        self.queue_news(&narration, news, now_ms);
        self.queue_caption(&narration);
        self.queue_overdue_responses(now_ms);
        self.queue_question(&narration);

        // A caption that comes back unchanged, as in a demonstration, has already been announced.
        narration.caption = narration.caption.or(self.narration.caption.take());
        self.narration = narration;
        self.queue.announce_if_due(view.clock.playing, now_ms);
    }

    /// The text of the live region, or `None` if nothing has been announced yet.
    pub(crate) fn announcement(&self) -> Option<&Announcement> {
        self.queue.announcement()
    }

    /// When there will be something to announce, even if nothing else happens until then.
    pub(crate) fn due_at_ms(&self) -> Option<f64> {
        let response_due_ms = self.held_responses.first().map(|held| held.until_ms);
        [self.queue.due_at_ms(), response_due_ms].into_iter().flatten().reduce(f64::min)
    }

    /// Whether there's feedback on a new input. Two inputs in a row can get the same text.
    fn has_new_remark(&self, narration: &Narration) -> bool {
        narration.remark.is_some() && narration.remark != self.narration.remark
    }

    /// Queues faults, new leaders, and responses, unless captions are going to report them.
    fn queue_news(&mut self, narration: &Narration, news: News, now_ms: f64) {
        // The feedback on *Step* quotes everything that has just happened.
        if narration.hides_cluster || self.has_new_remark(narration) {
            return;
        }

        if narration.has_captions {
            let until_ms = now_ms + CAPTION_WAIT_MS;
            let hold = |(request, text)| HeldResponse { request, text, until_ms };
            self.held_responses.extend(news.responses.into_iter().map(hold));
            return;
        }

        for text in news.events {
            self.queue.push(Kind::Event, text);
        }
        for (_, text) in news.responses {
            self.queue.push(Kind::Response, text);
        }
    }

    /// Queues the note and the caption, if they're new.
    fn queue_caption(&mut self, narration: &Narration) {
        let has_new_remark = self.has_new_remark(narration);
        if let Some(note) = &narration.note
            && (has_new_remark || narration.note != self.narration.note)
        {
            self.queue.push(Kind::Event, note.clone());
        }

        let Some(caption) = &narration.caption else { return };
        let is_repeated_remark = has_new_remark && narration.note.is_none();
        if narration.caption == self.narration.caption && !is_repeated_remark {
            return;
        }

        let held_count = self.held_responses.len();
        self.held_responses.retain(|held| Some(held.request) != narration.request);
        let is_response = self.held_responses.len() < held_count;
        let kind = if is_response { Kind::Response } else { Kind::Event };
        self.queue.push(kind, caption.clone());
    }

    fn queue_overdue_responses(&mut self, now_ms: f64) {
        for held in self.held_responses.extract_if(.., |held| held.until_ms <= now_ms) {
            self.queue.push(Kind::Response, held.text);
        }
    }

    /// Queues a question's choices when it opens, and its results when they're known.
    fn queue_question(&mut self, narration: &Narration) {
        let previous = &self.narration;
        let texts = [
            if_changed(narration.choices.as_ref(), previous.choices.as_ref()).cloned(),
            if_changed(narration.outcome.as_ref(), previous.outcome.as_ref()).map(Outcome::text),
            if_changed(narration.tally.as_ref(), previous.tally.as_ref()).cloned(),
        ];
        for text in texts.into_iter().flatten() {
            self.queue.push(Kind::Guide, text);
        }
    }
}

/// Returns `current` unless it's the same as `previous`.
fn if_changed<'a, T: PartialEq>(current: Option<&'a T>, previous: Option<&T>) -> Option<&'a T> {
    if current == previous { None } else { current }
}
