//! Puts into words what only the picture shows when there are no captions, as in a lesson: faults
//! and repairs, violations, changes of members and leaders, and responses. The event log has
//! everything else.

use kvorum_playground::RunId;
use kvorum_playground::view::{MessageEnd, RequestTraceView, Summary, Topic, View};
use kvorum_raft::NodeId;
use kvorum_render::format::sentences::abridged;

use crate::model::AppState;

/// The cluster's events since the announcer last checked.
#[derive(Default)]
pub(super) struct News {
    /// Whether another cluster has replaced the previous one.
    pub(super) is_new_run: bool,
    /// Whether playback has moved to another moment. The events in between aren't reported.
    pub(super) has_jumped: bool,
    pub(super) events: Vec<String>,
    /// The ID and the result of each request that has ended, oldest first.
    pub(super) responses: Vec<(u64, String)>,
}

/// Remembers how much of the cluster's story has been read.
#[derive(Default)]
pub(super) struct EventReader {
    /// The simulated run, and whether a real cluster is shown in its place.
    source: Option<(RunId, bool)>,
    jump_count: u64,
    /// The ID of the first sentence in the event log that we haven't seen.
    next_sentence_id: u64,
    leader: Option<NodeId>,
    /// The listed requests that had ended at the last reading.
    answered_ids: Vec<u64>,
}

impl EventReader {
    pub(super) fn read(&mut self, state: &AppState, view: &View) -> News {
        let cluster = state.shown();
        let source = Some((state.playground.run_id(), state.observation().is_some()));
        let is_new_run = source != self.source;
        let has_jumped = !is_new_run && cluster.jumps() != self.jump_count;

        // A new run's event log may already have a lesson's setup in it.
        let mut news = News { is_new_run, has_jumped, ..News::default() };
        if !is_new_run && !has_jumped {
            news.events = self.new_events(state, &view.summary);
            news.responses = self.new_responses(state, &view.request_traces);
        }

        let answered = view.request_traces.iter().filter(|trace| trace.answer.is_some());
        let first_line = if is_new_run || has_jumped { 0 } else { self.next_sentence_id };
        let last_line = cluster.lines(first_line).next_back();
        *self = Self {
            source,
            jump_count: cluster.jumps(),
            next_sentence_id: last_line.map_or(first_line, |line| line.sentence().id + 1),
            leader: view.summary.leader,
            answered_ids: answered.map(|trace| trace.id).collect(),
        };
        news
    }

    fn new_events(&self, state: &AppState, summary: &Summary) -> Vec<String> {
        let important = state.shown().lines(self.next_sentence_id).filter(|line| {
            !line.is_detail() && matches!(line.topic(), Topic::Fault | Topic::Membership)
        });
        let mut events: Vec<String> =
            important.map(|line| abridged(&line.sentence().text)).collect();

        if summary.leader != self.leader {
            events.push(match summary.leader {
                Some(leader) if summary.term == 0 => format!("{leader} is the leader."),
                Some(leader) => format!("{leader} is the leader for term {}.", summary.term),
                None => "There is no leader.".to_string(),
            });
        }
        events
    }

    /// `traces` lists the newest request first.
    fn new_responses(&self, state: &AppState, traces: &[RequestTraceView]) -> Vec<(u64, String)> {
        // Real programs and classmates never stop sending requests.
        let own_client = state.own_client().map(MessageEnd::Named);
        let is_of_interest = |trace: &RequestTraceView| {
            let is_classmate = own_client.is_some_and(|own| own != trace.client);
            let is_remote = matches!(trace.client, MessageEnd::Named(_));
            !(is_remote && (trace.sender_name.is_some() || is_classmate))
        };

        let unread = traces.iter().rev().filter(|trace| !self.answered_ids.contains(&trace.id));
        unread
            .filter(|trace| is_of_interest(trace))
            .filter_map(|trace| Some((trace.id, describe_response(trace)?)))
            .collect()
    }
}

/// Returns `None` while the request is waiting for its response.
fn describe_response(trace: &RequestTraceView) -> Option<String> {
    let request = abridged(&trace.line());
    let response = abridged(&trace.answer.as_ref()?.text);
    Some(match &trace.missed_write {
        Some(missed_write) => format!("{request}: {response} (stale: {missed_write})."),
        None => format!("{request}: {response}."),
    })
}
