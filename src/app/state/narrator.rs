//! Describes events in words: for screen readers, and in the caption below the stage.

use gloo_timers::callback::Timeout;
use kvorum_playground::view::View;
use kvorum_playground::{LogLine, ViewSource};
use kvorum_render::format::clock::clock_text;

use crate::app::announcer::Announcer;
use crate::state::caption::Caption;

/// The texts for screen readers and for the caption below the stage.
#[derive(Default)]
pub(crate) struct Narrator {
    announcer: Announcer,
    /// The playground's count of jumps in time when the announcer was last updated.
    jumps: u64,
    /// The text of the live region.
    spoken: String,
    /// The sentence below the stage.
    caption: Caption,
    /// The playground's count of jumps when the caption was last updated; `None` while it is hidden.
    caption_jumps: Option<u64>,
    /// Runs out when the caption's next sentence is due.
    timer: Option<Timeout>,
}

impl Narrator {
    /// Passes new events to the announcer and updates the live region. `view` is the rendered view.
    pub(crate) fn listen(&mut self, playground: &dyn ViewSource, view: &View, now_ms: f64) {
        let mut new = playground.lines(self.announcer.next_sentence_id());
        if playground.jumps() == self.jumps {
            let new = new.filter(|line| Announcer::is_announced(line.topic(), line.is_detail()));
            self.announcer.listen(new.map(LogLine::sentence), &view.summary, &view.request_traces);
        } else {
            self.jumps = playground.jumps();
            let place =
                format!("At {} of {}.", clock_text(playground.now()), clock_text(playground.end()));
            self.announcer.skip(new.next_back().map(LogLine::sentence), place);
        }
        self.spoken = self.announcer.speak(now_ms);
    }

    /// Updates the caption. After a jump, or if it was hidden, it starts with the last sentence. If another sentence is
    /// waiting, `on_due` runs when it is time to show that.
    pub(crate) fn write_caption(
        &mut self,
        playground: &dyn ViewSource,
        now_ms: f64,
        on_due: impl FnOnce() + 'static,
    ) {
        let jumps = Some(playground.jumps());
        if self.caption_jumps == jumps {
            let new =
                playground.lines(self.caption.next_sentence_id()).filter(|line| line.is_news());
            self.caption.update(new.map(LogLine::sentence), now_ms, !playground.is_playing());
        } else {
            self.caption_jumps = jumps;
            let last = playground.lines(0).rev().find(|line| line.is_news());
            let last = last.map(LogLine::sentence);
            let next_id = last.as_ref().map_or(0, |last| last.id + 1);
            self.caption.jump(last, next_id, now_ms);
        }
        // At most a few seconds.
        self.timer =
            self.caption.remaining_ms(now_ms).map(|ms| Timeout::new(ms as u32 + 1, on_due));
    }

    pub(crate) fn hide_caption(&mut self) {
        self.timer = None;
        self.caption_jumps = None;
    }

    pub(crate) fn has_caption(&self) -> bool {
        self.caption_jumps.is_some()
    }

    /// Shows this text in the caption at once, as feedback on a user action.
    pub(crate) fn say_in_caption(&mut self, text: String, now_ms: f64) {
        self.caption.say(text, now_ms);
    }

    /// Starts over for a new cluster.
    pub(crate) fn reset(&mut self) {
        self.announcer.reset();
        self.caption = Caption::default();
        self.caption_jumps = None;
    }

    pub(crate) fn spoken(&self) -> &str {
        &self.spoken
    }

    pub(crate) fn caption(&self) -> &str {
        self.caption.text()
    }
}
