//! Finds the leader changes in a trace that was imported from logs: when each one happened, how
//! long there was no leader, and which lines explain it. The `kvorum` command lists the changes,
//! and *Why?* shows the same lines as causes.
//!
//! This takes guesswork, because a node's log may be missing, clocks disagree, and many lines don't
//! include a term. Suppose that n1 is the leader, and the logs continue like this:
//!
//! ```text
//! 10.0 s  n2 times out waiting for n1
//! 10.2 s  n2 becomes the leader in term 5
//! 10.9 s  n1 reports a disk write that took 3 s
//! ```
//!
//! [`Leadership`] reads the events in order. It tracks who the leader is, which nodes are looking
//! for a new one, and which lines may explain a change, which we call *clues*. At the second line,
//! `new_leader.rs` decides that the leader has changed, and `causes.rs` selects the timeout as a
//! cause. The change stays open until the next one, so the slow write can still be added to it.
//! Meanwhile, `beliefs.rs` tracks what each node knew, which shows that n2 had no leader for 0.2 s.
//!
//! We say that the whole cluster had no leader only if one leadership ends and a node wins the very
//! next term. In any other case, a node whose log is missing could have been the leader in between,
//! so we report how long one node went without a leader. A candidate doesn't prove an outage
//! either, because it may be cut off from a healthy leader. If the other nodes reject it because
//! they still have a leader, we report that the leader was kept.

pub(crate) mod beliefs;
mod causes;
mod change;
pub(crate) mod clue;
mod new_leader;

use kvorum_determinism::sorted::SortedMap;
use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::NodeId;
use kvorum_sim::cluster::{FactKind, Fault};

use self::beliefs::{Knowledge, Phases, merge_repeated_phases};
pub use self::change::LeaderChange;
use self::change::{ChangeKind, OpenElections, Outage};
use self::clue::Clue;
use self::new_leader::Account;
use crate::format::symptom::{Symptom, SymptomKind, announced_leader_name};
use crate::format::time_precision::TimePrecision;
use crate::format::{Report, Role, TraceEvent, TraceEventKind};

/// A line can explain the loss of a leader that happens up to this much later. The window is wide
/// because Vault's followers wait up to 10 s for a heartbeat.
const CAUSE_WINDOW: Duration = Duration::from_secs(30);

/// A line that's logged up to this long after a leader change can still belong to that change.
const LATE_WINDOW: Duration = Duration::from_secs(5);

/// A follower notices within this time that its leader is gone. Vault's take the longest.
const MAX_FOLLOWER_TIMEOUT: Duration = Duration::from_secs(10);

/// Returns the leader changes in `events`, oldest first, and what each node knew over time.
pub(crate) fn changes_and_phases<'a>(
    events: impl Iterator<Item = &'a TraceEvent>,
) -> (Vec<LeaderChange>, Phases) {
    let mut leadership = Leadership::default();
    let mut changes = Vec::new();
    let mut phases = Phases::new();
    for (event, event_number) in events.zip(1..) {
        changes.extend(leadership.record_event(event, event_number));
        for (node, knowledge) in leadership.nodes.iter_mut() {
            phases.or_default(*node).extend(knowledge.finished_phase.take());
        }
    }

    // The end of the logs finishes the latest change and each node's current phase.
    let unresolved_loss = leadership.unresolved_loss();
    changes.extend(leadership.latest_change.into_iter().chain(unresolved_loss));
    for (node, mut knowledge) in leadership.nodes {
        knowledge.finish_phase();
        phases.or_default(node).extend(knowledge.finished_phase);
    }
    phases.values_mut().for_each(merge_repeated_phases);

    // Don't report durations more precisely than the timestamps allow.
    for phase in phases.values_mut().flatten() {
        phase.leaderless =
            phase.leaderless.and_then(|span| leadership.precision.round_duration(span));
        phase.is_approximate = leadership.precision == TimePrecision::Seconds;
    }
    (changes, phases)
}

/// The two ends of a run of repeated events, such as one node's timeouts. A gap of more than
/// [`CAUSE_WINDOW`] normally starts a new series.
#[derive(Clone, Debug)]
struct Series<T> {
    first: T,
    last: T,
}

/// What the logs have shown about the cluster's leadership so far.
#[derive(Clone, Debug, Default)]
pub(crate) struct Leadership {
    now: Time,
    event_number: u64,
    /// The last known leader, even if it has stepped down.
    leader: Option<NodeId>,
    /// The highest term that's known to have had a leader, or 0 if there's none.
    leader_term: u64,
    stepped_down_at: Option<Time>,
    /// When a follower gave up on the leader, and which follower it was.
    given_up: Option<(Time, NodeId)>,
    nodes: SortedMap<NodeId, Knowledge>,
    /// The last report that included a role or a leader.
    last_report: Report,
    /// How long the node of `last_report` had been without a leader when it made the report.
    last_reporter_outage: Option<Outage>,
    open_elections: OpenElections,
    precision: TimePrecision,
    /// Each node's *campaign*, which is its timeouts and candidacies since it last knew a leader.
    campaigns: SortedMap<NodeId, Series<Time>>,
    /// When each node last rejected a candidate because it still had a leader.
    rejections: SortedMap<NodeId, Time>,
    /// The symptoms that each node has logged since the latest change.
    clues: SortedMap<(NodeId, Symptom), Series<Clue>>,
    latest_change: Option<LeaderChange>,
    /// Whether the leader that was replaced in the latest change has shown no sign of knowing it.
    is_predecessor_unaware: bool,
}

impl Leadership {
    /// Processes the trace's next event. If it reveals a leader change, this returns the *previous*
    /// change, which is now final. The helpers that return a change follow the same convention.
    pub(crate) fn record_event(&mut self, event: &TraceEvent, number: u64) -> Option<LeaderChange> {
        self.now = self.now.max(event.at);
        self.event_number = number;

        let (node, symptom, fact) = match &event.what {
            TraceEventKind::Begun(system_info) => {
                self.precision = TimePrecision::from_system_info(system_info);
                return None;
            }
            TraceEventKind::Reported(report) => return self.on_report(report),
            TraceEventKind::Printed { node, line } => {
                let node = NodeId(*node);
                let symptom = Symptom::parse(line)?;
                let words = line.as_str().into();
                (node, symptom, FactKind::Printed { node, words, is_problem: true })
            }
            TraceEventKind::Ended { node, said } => {
                let node = NodeId(*node);
                let symptom = Symptom { kind: SymptomKind::Stop, peer: None };
                (node, symptom, FactKind::Fault(Fault::Ended { node, said: said.as_str().into() }))
            }
            _ => return None,
        };

        // An announcement is Consul's gossip about an election that's already over.
        let is_announcement = symptom.kind == SymptomKind::NewLeader;
        let previous_change = match &event.what {
            TraceEventKind::Printed { line, .. } if is_announcement => {
                self.on_announcement(node, symptom.peer, announced_leader_name(line))
            }
            _ => self.on_symptom(node, symptom),
        };

        let clue = Clue { at: self.now, node, event_number: number, symptom, fact };
        self.nodes.or_default(node).add_clue(&clue);
        if !is_announcement && !symptom.kind.is_local_knowledge() {
            self.add_clue(clue);
        }
        previous_change
    }

    /// Returns the last known leader, even if it has stepped down.
    pub(crate) fn leader(&self) -> Option<NodeId> {
        self.leader
    }

    pub(crate) fn latest_change(&self) -> Option<&LeaderChange> {
        self.latest_change.as_ref()
    }

    /// Returns an entry for the event log if the last event revealed a known leader's successor.
    pub(crate) fn leader_change_fact(&self) -> Option<FactKind> {
        let change = self.latest_change()?;
        if change.event_number != self.event_number || change.from.is_none() {
            return None;
        }

        let node = change.to?;
        let words = change.election_sentence("it").into();
        Some(FactKind::Printed { node, words, is_problem: true })
    }

    /// Handles a node's report of its state. If the leader changed, returns the change before that.
    fn on_report(&mut self, report: &Report) -> Option<LeaderChange> {
        let node = NodeId(report.node);
        let term = known_term(report);

        // When a follower names its leader and the term, the importer adds a report for that
        // leader. It doesn't come from the leader's log, so the election was at some earlier time.
        let previous = self.last_report;
        let was_just_named = previous.leader == Some(report.node) && previous.node != report.node;
        let is_same_term = term.is_some() && previous.term == term;
        if report.role == Some(Role::Leader) && was_just_named && is_same_term {
            let outage = self.last_reporter_outage;
            return self.on_leader_report(node, term, outage, Account::Secondhand);
        }

        if report.role.is_some() || report.leader.is_some() {
            self.last_report = *report;
            self.last_reporter_outage = self.node_outage(node, Duration::ZERO);
        }
        let previous_change = if report.role == Some(Role::Leader) {
            self.on_leader_report(node, term, self.outage_before_term(term), Account::Firsthand)
        } else {
            self.track_elections(report);
            report.leader.and_then(|leader| self.on_reported_leader(node, NodeId(leader), term))
        };
        self.nodes.or_default(node).add_report(self.now, report);
        previous_change
    }

    /// Records any step-down, campaign, or new election in a report that doesn't claim leadership.
    fn track_elections(&mut self, report: &Report) {
        let node = NodeId(report.node);
        let term = known_term(report);

        // A node isn't leading if it reports another role, or a term after the last leader's. A
        // `leader_term` of 0 means that we know of no such term to compare with.
        let has_higher_term =
            term.is_some_and(|term| self.leader_term > 0 && term > self.leader_term);
        if report.role.is_some() || has_higher_term {
            self.record_not_leading(node);
        }
        if matches!(report.role, Some(Role::Candidate | Role::PreCandidate)) {
            self.extend_campaign(node);
        }

        // A follower that enters a new term without a leader reveals another node's election.
        let suggests_election = match report.role {
            Some(Role::Follower) => self.leader_term > 0 && report.leader.is_none(),
            role => role == Some(Role::Candidate),
        };
        let OpenElections { count, last_term } = self.open_elections;
        if suggests_election
            && let Some(term) = term
            && term > self.leader_term.max(last_term)
        {
            self.open_elections = OpenElections { count: count + 1, last_term: term };
        }
    }

    /// Updates what we know about the leader from a line that `node` logged, such as a timeout.
    /// Returns the previous leader change if the line reveals a new one.
    fn on_symptom(&mut self, node: NodeId, symptom: Symptom) -> Option<LeaderChange> {
        let Symptom { kind, peer } = symptom;

        // A timeout names the node's former leader, whose election we may have missed.
        let could_be_change = self.leader.is_some() || self.campaigns.contains_key(&node);
        let previous_change = match (kind, peer) {
            (SymptomKind::Timeout, Some(leader)) if could_be_change => {
                self.on_leader_without_term(node, leader, None)
            }
            _ => None,
        };

        if self.leader.is_none() {
            self.leader = self.leader_implied_by(node, symptom);
        }
        self.track_loss_of_leader(node, symptom);
        previous_change
    }

    /// Returns the node that must have been the leader for `node` to log this symptom.
    fn leader_implied_by(&self, node: NodeId, symptom: Symptom) -> Option<NodeId> {
        use SymptomKind as Kind;
        match symptom.kind {
            // A node may log its loss of leadership after its successor has been announced.
            Kind::StepDown if self.latest_change.is_some() => None,
            // Only a leader logs these.
            Kind::LateHeartbeat | Kind::NoQuorum | Kind::Transfer | Kind::StepDown => Some(node),
            // These name the node's leader.
            Kind::Timeout | Kind::TakeOver | Kind::LostLeader => symptom.peer,
            _ => None,
        }
    }

    /// Records whether a symptom shows that `node` has stepped down, or has lost or kept its
    /// leader.
    fn track_loss_of_leader(&mut self, node: NodeId, Symptom { kind, peer }: Symptom) {
        use SymptomKind as Kind;
        let has_recently_given_up = self.given_up.is_some_and(|(at, _)| self.is_recent(at));
        match kind {
            Kind::NoQuorum | Kind::StepDown | Kind::Stop if self.leader == Some(node) => {
                self.record_not_leading(node)
            }
            Kind::Timeout => {
                if peer.is_some() {
                    // The node has had a leader since its last campaign, so this is a new one.
                    self.campaigns.remove(&node);
                }
                self.extend_campaign(node);
            }
            Kind::HasLeader => {
                // Whatever the node was looking for, it has found a leader since.
                self.campaigns.remove(&node);
                self.rejections.insert(node, self.now);
            }
            // Keep the first follower to give up, unless that was long ago.
            Kind::LostLeader if peer == self.leader && !has_recently_given_up => {
                self.given_up = Some((self.now, node));
            }
            _ => {}
        }
    }

    /// Records that `node` isn't acting as the leader. If it was the leader, it has stepped down.
    fn record_not_leading(&mut self, node: NodeId) {
        if self.leader == Some(node) {
            self.stepped_down_at.get_or_insert(self.now);
        }
        if self.latest_change().is_some_and(|change| change.from == Some(node)) {
            self.is_predecessor_unaware = false;
        }
    }

    /// Records a timeout or candidacy of `node`. Those that follow closely form one campaign.
    fn extend_campaign(&mut self, node: NodeId) {
        self.rejections.remove(&node);
        let first = self.campaign_start(node).unwrap_or(self.now);
        self.campaigns.insert(node, Series { first, last: self.now });
    }

    /// Returns when `node` began looking for a leader, unless it hasn't done so recently.
    fn campaign_start(&self, node: NodeId) -> Option<Time> {
        let campaign = self.campaigns.get(&node)?;
        self.is_recent(campaign.last).then_some(campaign.first)
    }

    fn active_campaigns(&self) -> impl Iterator<Item = (&NodeId, &Series<Time>)> {
        self.campaigns.iter().filter(|(_, campaign)| self.is_recent(campaign.last))
    }

    fn campaign_starts(&self) -> impl Iterator<Item = Time> {
        self.active_campaigns().map(|(_, campaign)| campaign.first)
    }

    /// Whether something that happened at `time` is recent enough to explain what's happening now.
    fn is_recent(&self, time: Time) -> bool {
        self.now.since(time) <= CAUSE_WINDOW
    }

    /// Returns the outage that ends now, when a node reports that it's the leader of `term`.
    fn outage_before_term(&self, term: Option<u64>) -> Option<Outage> {
        // No other node can have been the leader between two consecutive terms, so the whole
        // cluster had none. Otherwise, we only know how long the winner was without one.
        let is_next_term = term.is_some_and(|term| term - 1 == self.leader_term);
        match self.stepped_down_at {
            Some(at) if is_next_term => self.measure_outage(self.now.since(at), None),
            _ => self.last_reporter_outage,
        }
    }

    /// Returns how long `node` has been without a leader. A nonzero `tolerated_silence` bridges a
    /// gap of up to that length in the node's log, which makes the result approximate.
    fn node_outage(&self, node: NodeId, tolerated_silence: Duration) -> Option<Outage> {
        let span = self.nodes.get(&node)?.time_without_leader(self.now, tolerated_silence)?;
        let mut outage = self.measure_outage(span, Some(node))?;
        if tolerated_silence > Duration::ZERO {
            outage.is_approximate = true;
        }
        Some(outage)
    }

    /// Rounds `span` to the precision of the logs. Returns `None` if it's too short to measure.
    fn measure_outage(&self, span: Duration, node: Option<NodeId>) -> Option<Outage> {
        let is_approximate = self.precision == TimePrecision::Seconds;
        Some(Outage { span: self.precision.round_duration(span)?, node, is_approximate })
    }

    /// Describes a change from the known leader to `winner` at this moment, with its causes.
    fn describe_change(
        &self,
        winner: Option<NodeId>,
        term: Option<u64>,
        outage: Option<Outage>,
    ) -> LeaderChange {
        let election_start = self.election_start(winner);
        LeaderChange {
            at: self.now,
            is_earlier: false,
            from: self.leader,
            to: winner,
            to_name: None,
            term,
            leaderless: outage,
            from_name: self.latest_change().and_then(|change| change.to_name.clone()),
            causes: self.causes_of_election_at(election_start).into_iter().cloned().collect(),
            event_number: self.event_number,
            election_start,
            stepped_down_at: self.stepped_down_at,
            kind: ChangeKind::Elected,
            open_elections: OpenElections::default(),
        }
    }

    /// Describes the loss of the leader if the logs end before they show a successor.
    fn unresolved_loss(&self) -> Option<LeaderChange> {
        // Use the strongest evidence of the loss. The witness is the node that logged it.
        let first_campaign = self.campaign_starts().min();
        let (at, mut kind, witness) = match (self.leader, self.stepped_down_at, self.given_up) {
            (Some(leader), Some(at), _) => (at, ChangeKind::SteppedDown(leader), Some(leader)),
            (Some(leader), None, Some((at, follower))) => {
                (at, ChangeKind::GivenUp { follower, leader }, Some(follower))
            }
            // With no candidate in sight, one open election may simply not have ended yet.
            _ if first_campaign.is_none() && self.open_elections.count <= 1 => return None,
            _ => (first_campaign.unwrap_or(self.now), ChangeKind::Campaigning, None),
        };

        let mut loss = self.describe_change(None, None, self.longest_node_outage(witness));

        // If only a follower logged the loss, the higher terms that it saw show who ran.
        if witness != self.leader
            && let Some(follower) = witness
        {
            loss.causes.extend(self.higher_terms_seen_by(follower).cloned());
            loss.causes.sort_by_key(|clue| clue.event_number);
        }

        if let Some(leader_kept) = self.leader_kept() {
            kind = leader_kept;
        } else {
            loss.open_elections = self.open_elections;
        }
        Some(LeaderChange { at, kind, ..loss })
    }

    /// The first line in which `node` saw a higher term from each peer.
    fn higher_terms_seen_by(&self, node: NodeId) -> impl Iterator<Item = &Clue> {
        let first_lines = self.clues.values().map(|series| &series.first);
        first_lines
            .filter(move |clue| clue.node == node && clue.symptom.kind == SymptomKind::HigherTerm)
    }

    /// Returns the longest time that a candidate or `witness` has gone without a leader. The
    /// cluster may still have had one, because some nodes' logs may be missing.
    fn longest_node_outage(&self, witness: Option<NodeId>) -> Option<Outage> {
        let searching_nodes = self.campaigns.keys().copied().chain(witness);
        let (span, node) = searching_nodes
            .filter_map(|node| Some((self.nodes.get(&node)?.current_phase.leaderless?, node)))
            .max()?;
        self.measure_outage(span, Some(node))
    }

    /// Recognizes elections that failed because the rest of the cluster still had its leader.
    fn leader_kept(&self) -> Option<ChangeKind> {
        if self.stepped_down_at.is_some() {
            return None;
        }

        let candidates: Vec<NodeId> = self.active_campaigns().map(|(node, _)| *node).collect();
        let first_attempt = self.campaign_starts().min()?;
        let last_attempt = self.active_campaigns().map(|(_, campaign)| campaign.last).max()?;

        // `loyal` lists the nodes that still said they had a leader around the last candidacy.
        let mut loyal = Vec::new();
        let mut is_leader_alive = false;
        for (&node, &rejected_at) in &self.rejections {
            if last_attempt.since(rejected_at) > LATE_WINDOW {
                continue;
            }
            loyal.push(node);
            // When a leader dies, the first node to time out is also rejected by those that haven't
            // yet. So a rejection proves life only if it's the leader's own, or comes much later.
            if Some(node) == self.leader || rejected_at.since(first_attempt) >= MAX_FOLLOWER_TIMEOUT
            {
                is_leader_alive = true;
            }
        }

        // If the candidates are the larger group, they may have elected one of their own.
        if loyal.len() < candidates.len() {
            return None;
        }
        Some(ChangeKind::LeaderKept { candidates, loyal, is_leader_alive })
    }
}

/// Returns the term in `report`, unless it's omitted or is 0, which stands for an unknown term.
fn known_term(report: &Report) -> Option<u64> {
    report.term.filter(|term| *term > 0)
}
