//! Decides when to announce the sentences that are waiting, and which to drop if there are too many.
//!
//! A page can't tell when a screen reader has finished speaking, and the reader queues whatever it's
//! given. During playback, we therefore estimate how long each announcement takes to say.

// Times in milliseconds.
/// How long a screen reader takes for a character, at about 180 words per minute.
const SPEAKING_TIME_PER_CHAR: f64 = 55.0;
/// The least time between two announcements. It lets the screen reader notice each one, and merges
/// the repeats of a key that's held down.
const MIN_INTERVAL: f64 = 300.0;

/// The most sentences about the cluster that may wait. More would describe a moment that's long gone.
const MAX_WAITING: usize = 6;

/// Where a sentence comes from, which decides how soon it's said and whether it may be dropped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    /// A step, a question, or a verdict. It doesn't wait for playback, and is never dropped.
    Guide,
    /// The result of a request, which is dropped only in favor of newer results.
    Response,
    /// A caption, or anything else about the cluster.
    Event,
}

/// One change of the live region.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Announcement {
    /// Tells apart two announcements with the same sentences.
    pub(crate) number: u64,
    /// Code is between backticks.
    pub(crate) sentences: Vec<String>,
}

struct Waiting {
    kind: Kind,
    text: String,
}

#[derive(Default)]
pub(super) struct Queue {
    waiting: Vec<Waiting>,
    announcement: Option<Announcement>,
    /// When the last announcement was made.
    announced_at_ms: Option<f64>,
    /// When the screen reader should have finished the last announcement.
    spoken_at_ms: f64,
    is_playing: bool,
}

impl Queue {
    pub(super) fn push(&mut self, kind: Kind, text: String) {
        if text.is_empty() {
            return;
        }
        self.waiting.push(Waiting { kind, text });

        if self.waiting.iter().filter(|it| it.kind != Kind::Guide).count() > MAX_WAITING {
            let oldest = |kind| self.waiting.iter().position(|it| it.kind == kind);
            if let Some(index) = oldest(Kind::Event).or_else(|| oldest(Kind::Response)) {
                self.waiting.remove(index);
            }
        }
    }

    /// Drops the waiting sentences about the cluster, because it has moved to another moment.
    pub(super) fn drop_news_of_cluster(&mut self) {
        self.waiting.retain(|it| it.kind == Kind::Guide);
    }

    pub(super) fn announce_if_due(&mut self, is_playing: bool, now_ms: f64) {
        self.is_playing = is_playing;
        if self.due_at_ms().is_none_or(|due_at_ms| now_ms < due_at_ms) {
            return;
        }

        let sentences: Vec<String> = self.waiting.drain(..).map(|it| it.text).collect();
        let char_count: usize = sentences.iter().map(|it| it.chars().count()).sum();
        self.announced_at_ms = Some(now_ms);
        self.spoken_at_ms = now_ms + char_count as f64 * SPEAKING_TIME_PER_CHAR;

        let number = self.announcement.as_ref().map_or(0, |last| last.number + 1);
        self.announcement = Some(Announcement { number, sentences });
    }

    pub(super) fn announcement(&self) -> Option<&Announcement> {
        self.announcement.as_ref()
    }

    /// When the waiting sentences may be announced, or `None` if there aren't any.
    pub(super) fn due_at_ms(&self) -> Option<f64> {
        if self.waiting.is_empty() {
            return None;
        }
        let Some(announced_at_ms) = self.announced_at_ms else { return Some(0.0) };

        // While the cluster is paused, and from one step to the next, the user sets the pace.
        let is_users_pace =
            !self.is_playing || self.waiting.iter().any(|it| it.kind == Kind::Guide);
        let earliest_ms = announced_at_ms + MIN_INTERVAL;
        Some(if is_users_pace { earliest_ms } else { earliest_ms.max(self.spoken_at_ms) })
    }
}
