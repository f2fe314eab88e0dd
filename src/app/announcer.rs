//! Tells screen readers what matters, in a polite live region.
//!
//! It says few things, and not too fast: who leads, faults and repairs, members that join and leave, answers to
//! the visitor, a broken property. The event log has everything else.

use kvorum_playground::view::{RequestTraceView, Sentence, Summary, Topic};
use kvorum_raft::NodeId;

/// Collects what is to be said and says it a little at a time.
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
    /// The least time between two announcements.
    pub(crate) const PAUSE_MS: f64 = 1_500.0;
    /// The most sentences in one announcement. The oldest of the others are dropped.
    const MOST: usize = 3;

    /// Listens to what is new.
    pub(crate) fn listen(
        &mut self,
        sentences: impl Iterator<Item = Sentence>,
        summary: &Summary,
        request_traces: &[RequestTraceView],
    ) {
        let first = self.next_sentence;
        for sentence in sentences.filter(|sentence| sentence.id >= first) {
            self.next_sentence = sentence.id + 1;
            if Self::says(sentence.topic, sentence.detail) {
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
        let too_many = self.waiting.len().saturating_sub(Self::MOST);
        self.waiting.drain(..too_many);
    }

    /// Whether it says such sentences: faults and repairs, and members that join and leave.
    pub(crate) fn says(topic: Topic, is_detail: bool) -> bool {
        !is_detail && matches!(topic, Topic::Fault | Topic::Membership)
    }

    /// Another instant is shown. The sentences of the events on the way there are not announced.
    /// `last` is the last one.
    pub(crate) fn skip(&mut self, last: Option<Sentence>, where_it_is: String) {
        self.next_sentence = last.map_or(self.next_sentence, |last| last.id + 1);
        self.waiting = vec![where_it_is];
    }

    /// Begins again with another cluster.
    pub(crate) fn reset(&mut self) {
        *self = Self { spoken_at: self.spoken_at, ..Self::default() };
    }

    /// The next sentence number that it wants to hear.
    pub(crate) fn wants(&self) -> u64 {
        self.next_sentence
    }

    /// What the live region says now.
    pub(crate) fn speak(&mut self, now_ms: f64) -> String {
        if !self.waiting.is_empty() && now_ms - self.spoken_at >= Self::PAUSE_MS {
            self.spoken = self.waiting.drain(..).collect::<Vec<_>>().join(" ");
            self.spoken_at = now_ms;
        }
        self.spoken.clone()
    }
}
