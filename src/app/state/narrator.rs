//! Describes events in words for screen readers.

use kvorum_playground::view::View;
use kvorum_playground::{LogLine, ViewSource};
use kvorum_render::format::clock::clock_text;

use crate::app::announcer::Announcer;

/// The text for screen readers.
#[derive(Default)]
pub(crate) struct Narrator {
    announcer: Announcer,
    /// The playground's count of jumps in time when the announcer was last updated.
    jumps: u64,
    /// The text of the live region.
    spoken: String,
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

    /// Starts over for a new cluster.
    pub(crate) fn reset(&mut self) {
        self.announcer.reset();
    }

    pub(crate) fn spoken(&self) -> &str {
        &self.spoken
    }
}
