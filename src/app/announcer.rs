//! Announces important events to screen readers, in a polite live region.
//!
//! Announcements are few and rate-limited: the leader, faults and repairs, members that join and
//! leave, responses to the user's requests, and broken properties. The event log has everything
//! else.

use kvorum_playground::view::{RequestTraceView, Sentence, Summary, Topic, View};
use kvorum_playground::{LogLine, ViewSource};
use kvorum_raft::NodeId;
use kvorum_render::format::clock::clock_text;
use kvorum_render::format::sentences::abridged;

/// Queues sentences and announces a few at a time.
#[derive(Default)]
pub(crate) struct Announcer {
    /// The count of jumps in time that was seen last.
    jumps: u64,
    next_sentence: u64,
    leader: Option<NodeId>,
    answered: u64,
    waiting: Vec<String>,
    spoken_at: f64,
    /// The text of the live region.
    pub(super) spoken: String,
}

impl Announcer {
    /// The minimum time between two announcements.
    pub(crate) const MIN_INTERVAL_MS: f64 = 1_500.0;
    /// The maximum number of sentences in one announcement. Older ones are dropped.
    const MAX_SENTENCES: usize = 3;

    /// Announces what is new in the rendered `view` or, after a jump in time, only the new
    /// position.
    pub(super) fn follow(&mut self, cluster: &dyn ViewSource, view: &View, now_ms: f64) {
        let mut new = cluster.lines(self.next_sentence);
        if self.jumps == cluster.jumps() {
            let new = new.filter(|line| Self::is_announced(line.topic(), line.is_detail()));
            self.listen(new.map(LogLine::sentence), &view.summary, &view.request_traces);
        } else {
            self.jumps = cluster.jumps();
            if let Some(last) = new.next_back() {
                self.next_sentence = last.sentence().id + 1;
            }
            let [now, end] = [cluster.now(), cluster.end()].map(clock_text);
            self.waiting = vec![format!("Now at {now} of {end}.")];
        }
        self.speak(now_ms);
    }

    /// Queues new sentences, a change of leader, and new responses.
    pub(crate) fn listen(
        &mut self,
        sentences: impl Iterator<Item = Sentence>,
        summary: &Summary,
        request_traces: &[RequestTraceView],
    ) {
        let first = self.next_sentence;
        for sentence in sentences.filter(|sentence| sentence.id >= first) {
            self.next_sentence = sentence.id + 1;
            if Self::is_announced(sentence.topic, sentence.detail) {
                self.waiting.push(sentence.text);
            }
        }
        if self.leader != summary.leader {
            self.leader = summary.leader;
            self.waiting.push(match summary.leader {
                Some(leader) if summary.term == 0 => format!("{leader} is the leader."),
                Some(leader) => format!("{leader} is the leader for term {}.", summary.term),
                None => "There is no leader.".to_string(),
            });
        }
        let known = self.answered;
        for request_trace in
            request_traces.iter().rev().filter(|request_trace| request_trace.id > known)
        {
            if let Some(answer) = &request_trace.answer {
                self.answered = self.answered.max(request_trace.id);
                self.waiting.push(format!("{}: {}.", request_trace.line(), answer.text));
            }
        }
        let too_many = self.waiting.len().saturating_sub(Self::MAX_SENTENCES);
        self.waiting.drain(..too_many);
    }

    /// Whether such a sentence is announced: only faults, repairs and membership changes are.
    fn is_announced(topic: Topic, is_detail: bool) -> bool {
        !is_detail && matches!(topic, Topic::Fault | Topic::Membership)
    }

    /// Starts over for a new cluster.
    pub(crate) fn reset(&mut self) {
        *self = Self { jumps: self.jumps, spoken_at: self.spoken_at, ..Self::default() };
    }

    /// Returns the text of the live region, after replacing it with the queued sentences if the
    /// pause is over.
    pub(crate) fn speak(&mut self, now_ms: f64) -> &str {
        if !self.waiting.is_empty() && now_ms - self.spoken_at >= Self::MIN_INTERVAL_MS {
            self.spoken = abridged(&self.waiting.drain(..).collect::<Vec<_>>().join(" "));
            self.spoken_at = now_ms;
        }
        &self.spoken
    }
}
