//! An observation as a source for the page's views.

use kvorum_determinism::time::Time;
use kvorum_playground::director::Director;
use kvorum_playground::history::charts::Charts;
use kvorum_playground::history::message_trace::{MessageTrace, Spacetime};
use kvorum_playground::history::operation_history::{Operations, Version};
use kvorum_playground::history::stale_reads::StaleReads;
use kvorum_playground::projection::request_trace::mark_if_stale;
use kvorum_playground::view::{
    ClockView, ConsoleLine, Contradiction, MessageDetail, Motion, NodeRole, Parts, RequestFacts,
    Speed, TimeScale, Timeline, Traffic, Verdict, View,
};
use kvorum_playground::{LogLine, Permission, RunId, ViewSource};
use kvorum_raft::NodeId;
use kvorum_script::complete;
use kvorum_sim::check::Judgments;
use kvorum_sim::cluster::{Action, RequestTrace, Status};

use super::Observation;
use crate::cluster::in_flight::Flight;
use crate::cluster::projection::trace;
use crate::format::{Fate, TraceEventKind};

/// A message's card can be opened for this many events after it was sent.
const MAX_LOOKBACK_EVENTS: usize = 20_000;

impl Observation {
    /// The card of a message that ended before a click could hold it. `None` for held or dropped
    /// messages: the user saw those end.
    fn just_ended(&self, id: u64) -> Option<MessageDetail> {
        let before = self.events.get(..self.shown().taken() - self.first())?;
        let mut end = "it has ended";
        for event in before.iter().rev().take(MAX_LOOKBACK_EVENTS) {
            match &event.what {
                TraceEventKind::Held { id: held } if *held == id => return None,
                TraceEventKind::Over { id: over, fate } if *over == id => match fate {
                    Fate::Dropped => return None,
                    Fate::Arrived => end = "it has arrived",
                    Fate::Cut | Fate::Unreachable => end = "it was lost",
                    Fate::Unknown => {}
                },
                TraceEventKind::Sent(mail) if mail.id == id => {
                    let mut detail = self.shown().cluster.detail(&Flight::of(mail, event.at));
                    detail.fields.push((MessageDetail::ENDED, end.to_string()));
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
            playing: self.playing,
            speed: self.speed,
            events: self.shown().taken() as u64,
            end: self.end(),
            past: self.past.is_some() && self.shown().taken() < self.last.taken(),
        };

        let mut view = View { clock, ..self.shown().cluster.view(self.now) };
        for request in &mut view.request_traces {
            mark_if_stale(request, &self.shown().operations.stale_reads);
        }
        view
    }

    fn motion(&self) -> Motion {
        self.traffic().into()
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
        self.last.cluster.now().max(if self.past.is_none() { self.now } else { Time::ZERO })
    }

    fn is_playing(&self) -> bool {
        self.playing
    }

    fn time_scale(&self) -> TimeScale {
        match self.speed {
            Speed::Automatic => TimeScale::new(1_000),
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
        pending.chain(&requests.ended).find(|request| request.id.0 == id)
    }

    fn director(&self) -> Option<&Director> {
        Some(&self.director)
    }

    fn repairs(&self) -> Vec<Action> {
        let cluster = &self.shown().cluster;
        let heal = (!cluster.cuts.is_empty()).then_some(Action::Heal);
        let mend = |(node, status)| match status {
            Status::Running => None,
            Status::Paused => Some(Action::Resume(node)),
            Status::Down => Some(Action::Restart(node)),
        };
        heal.into_iter().chain(cluster.servers().filter_map(mend)).collect()
    }

    fn permission(&self) -> Option<&Permission> {
        Some(&self.permission)
    }

    fn parts(&self) -> Parts {
        self.last.cluster.parts()
    }

    fn next_node(&self) -> NodeId {
        self.last.cluster.next_node()
    }

    fn lines(&self, from: u64) -> Box<dyn DoubleEndedIterator<Item = LogLine<'_>> + '_> {
        Box::new(self.shown().event_log.lines(from, self.numbers))
    }

    fn console(&self, from: u64) -> Box<dyn DoubleEndedIterator<Item = &ConsoleLine> + '_> {
        Box::new(self.console.iter().filter(move |line| line.id >= from))
    }

    fn completions(&self, line: &str) -> Vec<String> {
        let cluster = &self.last.cluster;
        let nodes: Vec<_> = cluster.servers().map(|(node, _)| node.to_string()).collect();
        let stores = cluster.members.values().flat_map(|member| &member.store.entries);
        let mut keys: Vec<_> = stores.map(|(key, _)| key.clone()).collect();
        keys.sort_unstable();
        keys.dedup();
        complete(line, &nodes, &keys)
    }

    fn timeline(&self) -> &Timeline {
        self.index.timeline()
    }

    fn charts(&self) -> Charts {
        self.index.charts(self.end())
    }

    /// Lists all properties judged in the whole trace, even those without relevant events before
    /// the shown instant.
    fn verdicts(&self) -> Vec<Verdict> {
        let broken = self.shown().cluster.broken();
        let as_of_now = |verdict: Verdict| Verdict {
            broken: verdict.broken.filter(|_| broken.contains(&verdict.property)),
            ..verdict
        };
        self.last.cluster.verdicts().into_iter().map(as_of_now).collect()
    }

    fn judgments(&self) -> Judgments {
        self.shown().cluster.judges.judgments(self.system())
    }

    /// Includes violations after the shown instant.
    fn contradictions(&self) -> Vec<Contradiction> {
        self.all_contradictions()
    }

    fn spacetime(&self) -> Spacetime {
        let cluster = &self.shown().cluster;
        let flights: Vec<MessageTrace> =
            cluster.flights.values().map(|flight| trace(flight, None)).collect();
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
        let flying = cluster.flights.get(&id).map(|flight| cluster.detail(flight));
        flying.or_else(|| self.just_ended(id))
    }

    fn messages(&self, max: usize) -> (Vec<MessageDetail>, usize) {
        let mut all: Vec<_> = self.shown().cluster.messages().collect();
        let count = all.len();
        all.sort_by_key(|message| (message.sent_at, message.id));
        all.truncate(max);
        (all, count)
    }
}
