//! Implements [`ViewSource`], so that the app can draw a real cluster just like a simulated one.

use kvorum_determinism::time::Time;
use kvorum_playground::director::Director;
use kvorum_playground::history::charts::Charts;
use kvorum_playground::history::message_trace::{MessageTrace, Spacetime};
use kvorum_playground::history::operation_history::{Operations, Version};
use kvorum_playground::history::stale_reads::StaleReads;
use kvorum_playground::projection::request_trace::mark_if_stale;
use kvorum_playground::view::{
    Check, ClockView, ConsoleLine, Contradiction, MessageDetail, NodeRole, Parts, RequestFacts,
    Speed, TimeScale, Timeline, Traffic, View,
};
use kvorum_playground::{LogLine, Permission, RunId, ViewSource};
use kvorum_raft::NodeId;
use kvorum_script::complete;
use kvorum_sim::check::{CheckResult, MissingEvidence};
use kvorum_sim::cluster::{Action, RequestTrace, Status};

use super::{Observation, REAL_TIME_SCALE};
use crate::cluster::in_flight::Flight;
use crate::cluster::projection::to_message_trace;
use crate::format::{Fate, TraceEventKind};

/// How many events we search backward to find a message that's no longer in flight.
const MAX_LOOKBACK_EVENTS: usize = 20_000;

impl Observation {
    /// Describes a message that's no longer in flight, so that its card can open even if it ended
    /// before the user's click could hold it. Returns `None` if the message was held or dropped,
    /// because in that case the user has already seen it end.
    fn ended_message_detail(&self, id: u64) -> Option<MessageDetail> {
        let shown_count = self.shown().event_count() - self.dropped_event_count();
        let shown_events = self.events.get(..shown_count)?;

        // We search backward, so we learn how the message ended before we find where it was sent.
        let mut outcome = "it has ended";
        for event in shown_events.iter().rev().take(MAX_LOOKBACK_EVENTS) {
            match &event.what {
                TraceEventKind::Held { id: held_id } if *held_id == id => return None,
                TraceEventKind::Over { id: ended_id, fate } if *ended_id == id => match fate {
                    Fate::Dropped => return None,
                    Fate::Arrived => outcome = "it has arrived",
                    Fate::Cut | Fate::Unreachable => outcome = "it was lost",
                    Fate::Unknown => {}
                },
                TraceEventKind::Sent(message) if message.id == id => {
                    let flight = Flight::from_message(message, event.at);
                    let mut detail = self.shown().cluster.message_detail(&flight);
                    detail.fields.push((MessageDetail::ENDED, outcome.to_string()));
                    return Some(detail);
                }
                _ => {}
            }
        }
        None
    }
}

impl ViewSource for Observation {
    fn view(&self) -> View {
        let clock = ClockView {
            now: self.now,
            playing: self.is_playing,
            speed: self.speed,
            events: self.shown().event_count() as u64,
            end: self.end(),
            past: self.past.is_some() && self.shown().event_count() < self.latest.event_count(),
        };

        let mut view = View { clock, ..self.shown().cluster.view(self.now) };
        for request in &mut view.request_traces {
            mark_if_stale(request, &self.shown().operations.stale_reads);
        }

        let has_gone_back = self.past.is_some() && !self.is_paused_at_present;
        if !has_gone_back {
            kvorum_playground::real_clients::add_cards(&self.real_clients, &mut view);
        }
        view
    }

    fn traffic(&self) -> Traffic {
        self.shown().traffic(self.now)
    }

    fn roles(&self) -> Vec<NodeRole> {
        self.shown().cluster.node_roles()
    }

    fn request_facts(&self) -> Vec<RequestFacts> {
        self.shown().request_facts()
    }

    fn stale_reads(&self) -> StaleReads {
        self.shown().operations.stale_reads.clone()
    }

    fn now(&self) -> Time {
        self.now
    }

    fn end(&self) -> Time {
        // While we're showing the present, the clock keeps running between events.
        let last_event_time = self.latest.cluster.now();
        if self.past.is_none() { last_event_time.max(self.now) } else { last_event_time }
    }

    fn is_playing(&self) -> bool {
        self.is_playing
    }

    fn time_scale(&self) -> TimeScale {
        match self.speed {
            Speed::Automatic => TimeScale::new(REAL_TIME_SCALE),
            Speed::Fixed(scale) => scale.min(TimeScale::FASTEST),
        }
    }

    fn revision(&self) -> u64 {
        self.revision
    }

    fn jumps(&self) -> u64 {
        self.jumps
    }

    fn request(&self, id: u64) -> Option<&RequestTrace> {
        let requests = &self.shown().cluster.requests;
        let pending = requests.pending.values().map(|request| &request.trace);
        pending.chain(&requests.finished).find(|request| request.id.0 == id)
    }

    fn director(&self) -> Option<&Director> {
        Some(&self.director)
    }

    /// Lists the actions that would heal the network and bring back every paused or stopped node.
    fn repairs(&self) -> Vec<Action> {
        let cluster = &self.shown().cluster;
        let heal = (!cluster.cuts.is_empty()).then_some(Action::Heal);
        let restore_node = |(node, status)| match status {
            Status::Running => None,
            Status::Paused => Some(Action::Resume(node)),
            Status::Down => Some(Action::Restart(node)),
        };
        heal.into_iter().chain(cluster.servers().filter_map(restore_node)).collect()
    }

    fn permission(&self) -> Option<&Permission> {
        Some(&self.permission)
    }

    fn parts(&self) -> Parts {
        self.latest.cluster.visible_parts()
    }

    fn next_node(&self) -> NodeId {
        self.latest.cluster.next_node()
    }

    fn lines(&self, from: u64) -> Box<dyn DoubleEndedIterator<Item = LogLine<'_>> + '_> {
        Box::new(self.shown().event_log.lines(from, self.line_id_offset))
    }

    fn console(&self, from: u64) -> Box<dyn DoubleEndedIterator<Item = &ConsoleLine> + '_> {
        Box::new(self.console.iter().filter(move |line| line.id >= from))
    }

    /// Suggests ways to complete a console line, using the nodes and keys that exist at present.
    fn completions(&self, line: &str) -> Vec<String> {
        let cluster = &self.latest.cluster;
        let nodes: Vec<_> = cluster.servers().map(|(node, _)| node.to_string()).collect();

        let entries = cluster.members.values().flat_map(|member| &member.store.entries);
        let mut keys: Vec<_> = entries.map(|(key, _)| key.clone()).collect();
        keys.sort_unstable();
        keys.dedup();

        complete(line, &nodes, &keys)
    }

    fn timeline(&self) -> &Timeline {
        self.event_index.timeline()
    }

    fn charts(&self) -> Charts {
        self.event_index.charts(self.end())
    }

    /// Also lists the properties that the trace mentions only after the shown moment.
    fn checks(&self) -> Vec<Check> {
        let mut checks = self.shown().cluster.checkers.checks(self.system());
        for later in self.latest.cluster.checkers.checks(self.system()) {
            if checks.iter().all(|check| check.property != later.property) {
                let check_result = CheckResult::NotChecked(MissingEvidence {
                    reason: "the trace hasn't reported on it yet".to_string(),
                    advice: "Move to a later point in the trace.",
                });
                checks.push(Check { check_result, ..later });
            }
        }
        checks
    }

    /// Covers the whole trace, including violations after the shown moment.
    fn contradictions(&self) -> Vec<Contradiction> {
        self.all_contradictions()
    }

    fn spacetime(&self) -> Spacetime {
        let cluster = &self.shown().cluster;
        let flights: Vec<MessageTrace> =
            cluster.flights.values().map(|flight| to_message_trace(flight, None)).collect();
        self.shown().traces.diagram(self.now, flights)
    }

    fn operations(&self) -> Operations {
        self.shown().operations.operations(self.now)
    }

    fn operations_version(&self) -> Version {
        (self.shown().operations.count(), self.jumps, RunId::default())
    }

    fn message(&self, id: u64) -> Option<MessageDetail> {
        let cluster = &self.shown().cluster;
        let in_flight = cluster.flights.get(&id).map(|flight| cluster.message_detail(flight));
        in_flight.or_else(|| self.ended_message_detail(id))
    }

    /// Returns the oldest `max` messages in flight, along with the total number in flight.
    fn messages(&self, max: usize) -> (Vec<MessageDetail>, usize) {
        let cluster = &self.shown().cluster;
        let mut messages: Vec<_> =
            cluster.flights.values().map(|flight| cluster.message_detail(flight)).collect();
        let total = messages.len();
        messages.sort_by_key(|message| (message.sent_at, message.id));
        messages.truncate(max);
        (messages, total)
    }
}
