//! Announces important events to screen readers, in a polite live region.
//!
//! Announcements are few and rate-limited: the leader, faults and repairs, members that join and leave, responses to
//! the user's requests, and broken properties. The event log has everything else.

use kvorum_playground::view::{RequestTraceView, Sentence, Summary, Topic};
use kvorum_raft::NodeId;

/// Queues sentences and announces a few at a time.
#[derive(Default)]
pub(crate) struct Announcer {
    next_sentence: u64,
    leader: Option<NodeId>,
    answered: u64,
    waiting: Vec<String>,
    spoken_at: f64,
    spoken: String,
}

impl Announcer {
    /// The minimum time between two announcements.
    pub(crate) const MIN_INTERVAL_MS: f64 = 1_500.0;
    /// The maximum number of sentences in one announcement. Older ones are dropped.
    const MAX_SENTENCES: usize = 3;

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
                Some(leader) if summary.term == 0 => format!("{leader} leads."),
                Some(leader) => format!("{leader} leads term {}.", summary.term),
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
    pub(crate) fn is_announced(topic: Topic, is_detail: bool) -> bool {
        !is_detail && matches!(topic, Topic::Fault | Topic::Membership)
    }

    /// After a jump in time, announces the new position and skips all sentences up to and including `last`.
    pub(crate) fn skip(&mut self, last: Option<Sentence>, where_it_is: String) {
        self.next_sentence = last.map_or(self.next_sentence, |last| last.id + 1);
        self.waiting = vec![where_it_is];
    }

    /// Starts over for a new cluster.
    pub(crate) fn reset(&mut self) {
        *self = Self { spoken_at: self.spoken_at, ..Self::default() };
    }

    /// The id of the first sentence that has not been processed.
    pub(crate) fn next_sentence_id(&self) -> u64 {
        self.next_sentence
    }

    /// Returns the text of the live region, after replacing it with the queued sentences if the pause is over.
    pub(crate) fn speak(&mut self, now_ms: f64) -> String {
        if !self.waiting.is_empty() && now_ms - self.spoken_at >= Self::MIN_INTERVAL_MS {
            self.spoken = self.waiting.drain(..).collect::<Vec<_>>().join(" ");
            self.spoken_at = now_ms;
        }
        self.spoken.clone()
    }
}
