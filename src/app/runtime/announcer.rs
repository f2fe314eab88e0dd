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
    /// How many times the cluster had jumped to another time when we last checked.
    jump_count: u64,
    /// The ID of the first event log sentence that we haven't seen.
    next_sentence_id: u64,
    leader: Option<NodeId>,
    /// The ID of the newest request whose response has been queued.
    last_answered_id: u64,
    queue: Vec<String>,
    announced_at_ms: f64,
    /// The text of the live region.
    pub(crate) announcement: String,
}

impl Announcer {
    /// The minimum time between two announcements.
    pub(crate) const MIN_INTERVAL_MS: f64 = 1_500.0;
    /// The maximum number of sentences in one announcement. Older ones are dropped.
    const MAX_SENTENCES: usize = 3;

    /// Announces what has happened since the last call. After a jump in time, it announces the new
    /// position instead of the events that were skipped.
    pub(crate) fn update(&mut self, cluster: &dyn ViewSource, view: &View, now_ms: f64) {
        let mut new_lines = cluster.lines(self.next_sentence_id);

        if self.jump_count == cluster.jumps() {
            let important =
                new_lines.filter(|line| Self::is_important(line.topic(), line.is_detail()));
            self.queue_updates(
                important.map(LogLine::sentence),
                &view.summary,
                &view.request_traces,
            );
        } else {
            self.jump_count = cluster.jumps();
            if let Some(last_skipped) = new_lines.next_back() {
                self.next_sentence_id = last_skipped.sentence().id + 1;
            }

            let now = clock_text(cluster.now());
            let end = clock_text(cluster.end());
            self.queue = vec![format!("Now at {now} of {end}.")];
        }

        self.announce(now_ms);
    }

    /// Queues announcements for new events, a change of leader, and new responses. Only the last
    /// few are kept, so that the screen reader doesn't fall behind the cluster.
    pub(crate) fn queue_updates(
        &mut self,
        sentences: impl Iterator<Item = Sentence>,
        summary: &Summary,
        request_traces: &[RequestTraceView],
    ) {
        self.queue_events(sentences);
        self.queue_leader_change(summary);
        self.queue_responses(request_traces);

        let excess = self.queue.len().saturating_sub(Self::MAX_SENTENCES);
        self.queue.drain(..excess);
    }

    /// Queues the important sentences from the event log that we haven't seen yet.
    fn queue_events(&mut self, sentences: impl Iterator<Item = Sentence>) {
        let first_unseen_id = self.next_sentence_id;
        for sentence in sentences.filter(|sentence| sentence.id >= first_unseen_id) {
            self.next_sentence_id = sentence.id + 1;
            if Self::is_important(sentence.topic, sentence.detail) {
                self.queue.push(sentence.text);
            }
        }
    }

    /// Queues an announcement if the leader has changed since the last call.
    fn queue_leader_change(&mut self, summary: &Summary) {
        if self.leader == summary.leader {
            return;
        }

        self.leader = summary.leader;
        self.queue.push(match summary.leader {
            Some(leader) if summary.term == 0 => format!("{leader} is the leader."),
            Some(leader) => format!("{leader} is the leader for term {}.", summary.term),
            None => "There is no leader.".to_string(),
        });
    }

    /// Queues the new responses to the user's requests. `traces` lists the newest request first.
    fn queue_responses(&mut self, traces: &[RequestTraceView]) {
        let already_queued_id = self.last_answered_id;
        // A real program's responses never stop coming.
        let is_news =
            |it: &&RequestTraceView| it.id > already_queued_id && it.sender_name.is_none();
        for trace in traces.iter().rev().filter(is_news) {
            if let Some(response) = &trace.answer {
                self.last_answered_id = self.last_answered_id.max(trace.id);
                self.queue.push(format!("{}: {}.", trace.line(), response.text));
            }
        }
    }

    /// Whether an event is worth announcing. Only faults, repairs, and membership changes are.
    fn is_important(topic: Topic, is_detail: bool) -> bool {
        !is_detail && matches!(topic, Topic::Fault | Topic::Membership)
    }

    /// Starts over for a new cluster, skipping whatever is already in its event log, such as a
    /// lesson's setup. The jump count and the rate limit carry over.
    pub(crate) fn reset(&mut self, cluster: &dyn ViewSource) {
        let last_line = cluster.lines(0).next_back();
        *self = Self {
            next_sentence_id: last_line.map_or(0, |line| line.sentence().id + 1),
            jump_count: self.jump_count,
            announced_at_ms: self.announced_at_ms,
            ..Self::default()
        };
    }

    /// Announces the queued sentences, unless the last announcement was too recent. Returns the
    /// text of the live region either way.
    pub(crate) fn announce(&mut self, now_ms: f64) -> &str {
        let is_due = now_ms - self.announced_at_ms >= Self::MIN_INTERVAL_MS;
        if is_due && !self.queue.is_empty() {
            let text = std::mem::take(&mut self.queue).join(" ");
            self.announcement = abridged(&text);
            self.announced_at_ms = now_ms;
        }

        &self.announcement
    }
}
