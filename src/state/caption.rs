//! Chooses which sentence the caption below the stage shows, and for how long.
//!
//! Each sentence stays long enough to be read. The most important of those that arrive meanwhile comes next. Headlines
//! (a new leader, a leader's death, a broken property) queue up instead; if there are too many, the latest are kept. A
//! headline about a fault does not wait for a less important sentence, and feedback on an action only delays it.

use std::collections::VecDeque;

use kvorum_determinism::bounded::push_bounded;
use kvorum_playground::view::{Sentence, Topic};

/// The minimum time that a sentence is shown, in milliseconds of real time.
pub(crate) const HOLD_MS: f64 = 2_500.0;

/// The maximum number of queued headlines. The oldest are dropped first, since a viewer could no longer connect them
/// with the stage.
const MAX_HEADLINES: usize = 3;

/// How important a sentence is; the least important first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    /// A step of the protocol.
    Step,
    /// A fault, a membership change, or an event of a client or a program.
    Event,
    Headline,
    /// A headline about a fault: a leader's death, or a broken property.
    Alarm,
}

impl Rank {
    /// The rank of a sentence; `None` for one that is only a detail.
    fn of(sentence: &Sentence) -> Option<Self> {
        if sentence.headline {
            return Some(if sentence.topic == Topic::Fault { Self::Alarm } else { Self::Headline });
        }
        let rank = match sentence.topic {
            Topic::Fault | Topic::Membership | Topic::Client | Topic::Program => Self::Event,
            Topic::Election | Topic::Replication | Topic::Commit => Self::Step,
        };
        (!sentence.detail).then_some(rank)
    }
}

/// The current sentence and the queued ones.
#[derive(Debug, Default)]
pub(crate) struct Caption {
    text: String,
    since_ms: f64,
    /// Whether an alarm may replace the text early: the text is neither a headline nor feedback on an action.
    is_minor: bool,
    headlines: VecDeque<(Rank, String)>,
    /// The most important other sentence since the current one; the latest wins a tie.
    next: Option<(Rank, String)>,
    /// The id of the first sentence that has not been processed.
    next_id: u64,
}

impl Caption {
    /// The id of the first sentence that has not been processed.
    pub(crate) fn next_sentence_id(&self) -> u64 {
        self.next_id
    }

    /// Queues new sentences, and advances if the current one was shown long enough. While the cluster is paused
    /// (`is_still`) and no headline is queued, it advances at once, so that each step shows its sentence.
    pub(crate) fn update(
        &mut self,
        new: impl Iterator<Item = Sentence>,
        now_ms: f64,
        is_still: bool,
    ) {
        for sentence in new {
            if sentence.id < self.next_id {
                continue;
            }
            self.next_id = sentence.id + 1;
            if let Some(rank) = Rank::of(&sentence) {
                self.add(rank, sentence.plain);
            }
        }
        let is_over = self.text.is_empty() || now_ms - self.since_ms >= HOLD_MS;
        let gives_way =
            self.is_minor && self.headlines.iter().any(|(rank, _)| *rank == Rank::Alarm);
        if (is_over || gives_way || (is_still && self.headlines.is_empty()))
            && let Some((rank, text)) = self.take()
        {
            (self.text, self.since_ms, self.is_minor) = (text, now_ms, rank < Rank::Headline);
        }
    }

    fn add(&mut self, rank: Rank, text: String) {
        if rank >= Rank::Headline {
            // A sentence from before the headline would be stale after it.
            self.next = None;
            push_bounded(&mut self.headlines, (rank, text), MAX_HEADLINES);
        } else if self.next.as_ref().is_none_or(|(best, _)| rank >= *best) {
            self.next = Some((rank, text));
        }
    }

    fn take(&mut self) -> Option<(Rank, String)> {
        self.headlines.pop_front().or_else(|| self.next.take())
    }

    /// Shows this text at once. Queued alarms follow it, with the headlines after them; all else is dropped.
    pub(crate) fn say(&mut self, text: String, now_ms: f64) {
        (self.text, self.since_ms, self.is_minor, self.next) = (text, now_ms, false, None);
        while self.headlines.front().is_some_and(|(rank, _)| *rank != Rank::Alarm) {
            self.headlines.pop_front();
        }
    }

    /// The milliseconds until the next queued sentence is due; `None` if none is queued.
    pub(crate) fn remaining_ms(&self, now_ms: f64) -> Option<f64> {
        let waits = !self.headlines.is_empty() || self.next.is_some();
        waits.then(|| (self.since_ms + HOLD_MS - now_ms).max(0.0))
    }

    /// Starts over after a jump in time: `last` is the last sentence before the new instant, `next_id` the id of the
    /// next.
    pub(crate) fn jump(&mut self, last: Option<Sentence>, next_id: u64, now_ms: f64) {
        let is_minor = last.as_ref().is_none_or(|last| !last.headline);
        let text = last.map_or(String::new(), |sentence| sentence.plain);
        *self = Self { text, since_ms: now_ms, is_minor, next_id, ..Self::default() };
    }

    /// Empty before anything has happened.
    pub(crate) fn text(&self) -> &str {
        &self.text
    }
}

#[cfg(test)]
mod tests {
    use kvorum_determinism::time::Time;
    use kvorum_playground::view::{Sentence, Topic};

    use super::{Caption, HOLD_MS};

    fn sentence(id: u64, text: &str, topic: Topic) -> Sentence {
        let (headline, detail) = (text.contains("leader"), id >= 100);
        let (text, plain) = (format!("{text} (§5)"), text.to_string());
        Sentence { id, at: Time::ZERO, text, plain, topic, detail, headline }
    }

    fn caption_after(caption: &mut Caption, at: f64, new: &[Sentence]) -> String {
        caption.update(new.iter().cloned(), at, false);
        caption.text().to_string()
    }

    #[test]
    fn a_sentence_is_held_and_the_most_important_of_those_that_came_follows() {
        let mut caption = Caption::default();
        let stood = sentence(0, "n4 starts an election.", Topic::Election);
        assert_eq!(caption_after(&mut caption, 0.0, &[stood]), "n4 starts an election.");
        let came = [
            sentence(1, "n1 votes.", Topic::Election),
            sentence(2, "n3 is killed.", Topic::Fault),
            sentence(3, "n2 votes.", Topic::Election),
            sentence(100, "a detail", Topic::Fault),
        ];
        assert_eq!(caption_after(&mut caption, HOLD_MS - 1.0, &came), "n4 starts an election.");
        assert_eq!(caption.remaining_ms(HOLD_MS - 1.0), Some(1.0));
        assert_eq!(caption_after(&mut caption, HOLD_MS, &[]), "n3 is killed.");
        assert_eq!(caption.remaining_ms(HOLD_MS), None);
    }

    #[test]
    fn a_new_leader_is_never_missed() {
        let mut caption = Caption::default();
        caption_after(&mut caption, 0.0, &[sentence(0, "n1 votes.", Topic::Election)]);
        let leader = sentence(1, "n4 becomes leader.", Topic::Election);
        caption_after(&mut caption, 10.0, &[leader]);
        for id in 2..60 {
            caption_after(&mut caption, 20.0, &[sentence(id, "n2 is killed.", Topic::Fault)]);
        }
        assert_eq!(caption_after(&mut caption, HOLD_MS, &[]), "n4 becomes leader.");
        assert_eq!(caption_after(&mut caption, 2.0 * HOLD_MS, &[]), "n2 is killed.");
    }

    #[test]
    fn the_death_of_a_leader_interrupts_a_write() {
        let mut caption = Caption::default();
        caption_after(&mut caption, 0.0, &[sentence(0, "You sent `set a 1`.", Topic::Client)]);
        let came = [
            sentence(1, "The leader is killed.", Topic::Fault),
            sentence(2, "You sent `set a 2`.", Topic::Client),
        ];
        assert_eq!(caption_after(&mut caption, 10.0, &came), "The leader is killed.");
        assert_eq!(caption_after(&mut caption, HOLD_MS, &[]), "The leader is killed.");
        assert_eq!(caption_after(&mut caption, HOLD_MS + 10.0, &[]), "You sent `set a 2`.");
    }

    #[test]
    fn feedback_on_a_write_only_delays_the_death_of_a_leader() {
        let mut caption = Caption::default();
        caption_after(&mut caption, 0.0, &[sentence(0, "n4 becomes leader.", Topic::Election)]);
        let killed = sentence(1, "The leader is killed.", Topic::Fault);
        assert_eq!(caption_after(&mut caption, 10.0, &[killed]), "n4 becomes leader.");
        caption.say("You write.".to_string(), 20.0);
        let sent = sentence(2, "You sent `set a 1`.", Topic::Client);
        assert_eq!(caption_after(&mut caption, 30.0, &[sent]), "You write.");
        assert_eq!(caption_after(&mut caption, HOLD_MS + 20.0, &[]), "The leader is killed.");
    }

    #[test]
    fn leaders_that_follow_each_other_quickly_are_all_told_up_to_a_bound() {
        let mut caption = Caption::default();
        let leaders: Vec<Sentence> =
            (0..9).map(|id| sentence(id, &format!("leader {id}"), Topic::Election)).collect();
        let captions: Vec<String> = (0..4)
            .map(|turn| {
                let new = if turn == 0 { &leaders[..] } else { &[] };
                caption_after(&mut caption, f64::from(turn) * HOLD_MS, new)
            })
            .collect();
        assert_eq!(captions, ["leader 6", "leader 7", "leader 8", "leader 8"]);
    }

    #[test]
    fn while_time_stands_still_each_step_is_told_at_once() {
        let mut caption = Caption::default();
        for id in 0..3 {
            let text = format!("step {id}");
            caption.update(
                std::iter::once(sentence(id, &text, Topic::Election)),
                f64::from(id as u32),
                true,
            );
            assert_eq!(caption.text(), text);
        }
    }

    #[test]
    fn after_a_jump_the_sentence_before_that_instant_is_shown() {
        let mut caption = Caption::default();
        caption_after(&mut caption, 0.0, &[sentence(5, "n4 becomes leader.", Topic::Election)]);
        let last = sentence(7, "`set x 1` is committed.", Topic::Commit);
        caption.jump(Some(last), 9, 1.0);
        assert_eq!((caption.text(), caption.next_sentence_id()), ("`set x 1` is committed.", 9));
        assert_eq!(
            caption_after(&mut caption, 9_000.0, &[sentence(8, "n1 votes.", Topic::Election)]),
            "`set x 1` is committed."
        );
        caption.jump(None, 0, 2.0);
        assert_eq!(caption.text(), "");
    }
}
