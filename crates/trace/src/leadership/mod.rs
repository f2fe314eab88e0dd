//! Finds the changes of leader in the trace of logs: when each happened, how long no node led, and
//! which lines explain it. The terminal lists them, and *Why?* gives the same lines as causes.

pub(crate) mod beliefs;
mod causes;
mod change;
pub(crate) mod clue;

use std::collections::BTreeMap;

use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::NodeId;
use kvorum_sim::cluster::{FactKind, Fault};

use self::beliefs::{CANDIDATE_SILENCE, Knowledge, Phases, merge_repeated_phases};
pub use self::change::LeaderChange;
use self::change::{ChangeKind, OpenElections, Outage};
use self::clue::Clue;
use crate::format::symptom::{Symptom, SymptomKind, announced_name};
use crate::format::time_precision::Resolution;
use crate::format::{Report, Role, TraceEvent, TraceEventKind};

/// How long a line may come before the loss of a leader that it explains. Vault's followers wait up
/// to 10 s for a heartbeat.
const CAUSE_WINDOW: Duration = Duration::from_secs(30);

/// How long a line of a leader that has stepped down may come after the election that it explains.
const LATE_WINDOW: Duration = Duration::from_secs(5);

/// The changes of leader in the events of logs, the oldest first, and what each node knew.
pub(crate) fn history<'a>(
    events: impl Iterator<Item = &'a TraceEvent>,
) -> (Vec<LeaderChange>, Phases) {
    let (mut leadership, mut changes, mut phases) = (Leadership::default(), vec![], Phases::new());
    for (event, number) in events.zip(1..) {
        changes.extend(leadership.take(event, number));
        for (node, knowledge) in &mut leadership.nodes {
            phases.entry(*node).or_default().extend(knowledge.ended.take());
        }
    }
    let end = leadership.open_end();
    changes.extend(leadership.latest.into_iter().chain(end));
    for (node, mut knowledge) in leadership.nodes {
        knowledge.end();
        phases.entry(node).or_default().extend(knowledge.ended);
    }
    phases.values_mut().for_each(merge_repeated_phases);
    for phase in phases.values_mut().flatten() {
        phase.leaderless = phase.leaderless.and_then(|span| leadership.resolution.measured(span));
        phase.is_rough = leadership.resolution == Resolution::Seconds;
    }
    (changes, phases)
}

/// Equal things that follow each other within [`CAUSE_WINDOW`].
#[derive(Clone, Debug)]
struct Series<T> {
    first: T,
    last: T,
}

/// The known state of the leadership at one instant.
#[derive(Clone, Debug, Default)]
pub(crate) struct Leadership {
    now: Time,
    /// The number of the last event.
    event: u64,
    leader: Option<NodeId>,
    /// The highest term that is known to have had a leader.
    term: u64,
    stepped_down: Option<Time>,
    /// When a follower gave the leader up, and which one.
    given_up: Option<(Time, NodeId)>,
    nodes: BTreeMap<NodeId, Knowledge>,
    /// The last report of a role or a leader, and for how long its node had known no leader.
    last_report: (Report, Option<Outage>),
    open_elections: OpenElections,
    resolution: Resolution,
    /// The timeouts and candidacies of each node since it last knew a leader.
    campaigns: BTreeMap<NodeId, Series<Time>>,
    /// The symptoms since the last election.
    clues: BTreeMap<(NodeId, Symptom), Series<Clue>>,
    latest: Option<LeaderChange>,
    /// Whether the leader before the latest change has shown no sign of knowing about it.
    is_predecessor_unaware: bool,
}

impl Leadership {
    /// Takes the event with this number. Returns the change before the latest, if the event brings
    /// another one.
    pub(crate) fn take(&mut self, event: &TraceEvent, number: u64) -> Option<LeaderChange> {
        (self.now, self.event) = (self.now.max(event.at), number);
        let (node, symptom, fact) = match &event.what {
            TraceEventKind::Begun(about) => {
                self.resolution = Resolution::of(about);
                return None;
            }
            TraceEventKind::Reported(report) => return self.take_report(report),
            TraceEventKind::Printed { node, line } => {
                let (node, symptom) = (NodeId(*node), Symptom::parse(line)?);
                let words = line.as_str().into();
                (node, symptom, FactKind::Printed { node, words, is_problem: true })
            }
            TraceEventKind::Ended { node, said } => {
                let (node, said) = (NodeId(*node), said.as_str().into());
                let symptom = Symptom { kind: SymptomKind::Stop, peer: None };
                (node, symptom, FactKind::Fault(Fault::Ended { node, said }))
            }
            _ => return None,
        };
        let clue = Clue { at: self.now, node, event: number, symptom, fact };
        let is_announcement = symptom.kind == SymptomKind::NewLeader;
        let closed = match &event.what {
            TraceEventKind::Printed { line, .. } if is_announcement => {
                self.apply_announcement(node, symptom.peer, announced_name(line))
            }
            _ => self.follow(node, symptom),
        };
        self.nodes.entry(node).or_default().add_clue(&clue);
        if !is_announcement && !symptom.kind.is_local() && !self.add_late(&clue) {
            self.add(clue);
        }
        closed
    }

    fn take_report(&mut self, report: &Report) -> Option<LeaderChange> {
        let (node, term) = (NodeId(report.node), report.term.filter(|term| *term > 0));
        let (last, last_outage) = self.last_report;
        // A reader adds a report for a leader that another node has just named with its term.
        let is_named = last.leader == Some(report.node) && last.node != report.node;
        if report.role == Some(Role::Leader) && is_named && term.is_some() && last.term == term {
            return self.leads(node, term, last_outage, true);
        }
        if report.role.is_some() || report.leader.is_some() {
            self.last_report = (*report, self.outage_of(node, Duration::ZERO));
        }
        let closed = self.apply_report(report);
        self.nodes.entry(node).or_default().add_report(self.now, report);
        closed
    }

    fn outage_of(&self, node: NodeId, silence: Duration) -> Option<Outage> {
        let span = self.nodes.get(&node)?.leaderless(self.now, silence)?;
        let outage = self.outage(span, Some(node))?;
        Some(Outage { is_rough: outage.is_rough || silence > Duration::ZERO, ..outage })
    }

    fn outage(&self, span: Duration, node: Option<NodeId>) -> Option<Outage> {
        let is_rough = self.resolution == Resolution::Seconds;
        Some(Outage { span: self.resolution.measured(span)?, node, is_rough })
    }

    /// The last known leader, even if it has stepped down.
    pub(crate) fn leader(&self) -> Option<NodeId> {
        self.leader
    }

    pub(crate) fn latest(&self) -> Option<&LeaderChange> {
        self.latest.as_ref()
    }

    /// The entry for the event log, if the last event has shown the successor of a leader.
    pub(crate) fn news(&self) -> Option<FactKind> {
        let change =
            self.latest().filter(|change| change.event == self.event && change.from.is_some())?;
        let node = change.to?;
        let words = change.election_sentence("it").into();
        Some(FactKind::Printed { node, words, is_problem: true })
    }

    fn apply_report(&mut self, report: &Report) -> Option<LeaderChange> {
        let (node, term) = (NodeId(report.node), report.term.filter(|term| *term > 0));
        if report.role == Some(Role::Leader) {
            // No other node can have led between two terms that follow each other.
            let since =
                self.stepped_down.filter(|_| term.is_some_and(|term| term - 1 == self.term));
            let outage = since.map(|at| self.outage(self.now.since(at), None));
            return self.leads(node, term, outage.unwrap_or(self.last_report.1), false);
        }
        if report.role.is_some() || term.is_some_and(|term| self.term > 0 && term > self.term) {
            self.steps_down(node);
        }
        if matches!(report.role, Some(Role::Candidate | Role::PreCandidate)) {
            self.campaigns_now(node);
        }
        let begins_election = match report.role {
            Some(Role::Follower) => self.term > 0 && report.leader.is_none(),
            role => role == Some(Role::Candidate),
        };
        let OpenElections { count, last_term } = self.open_elections;
        if let Some(term) = term.filter(|term| begins_election && *term > self.term.max(last_term))
        {
            self.open_elections = OpenElections { count: count + 1, last_term: term };
        }
        let named = NodeId(report.leader?);
        if named == node && self.leader.is_none() {
            // The node has led since before its log begins.
            self.leader = Some(node);
        }
        if Some(named) != self.leader {
            // With a term, the named leader gets a report of its own.
            if term.is_some() {
                return None;
            }
            return self.apply_leader_name(node, named, self.last_report.1);
        }
        if self.stepped_down.is_none() && term.is_none_or(|term| term <= self.term) {
            self.campaigns.remove(&node);
            self.given_up = None;
            self.open_elections.count = 0;
        }
        None
    }

    fn leads(
        &mut self,
        node: NodeId,
        term: Option<u64>,
        outage: Option<Outage>,
        is_earlier: bool,
    ) -> Option<LeaderChange> {
        if term.is_some_and(|term| term < self.term) {
            return None;
        }
        self.identify_announced(node);
        let goes_on = self.leader == Some(node) && self.stepped_down.is_none();
        let now = self.now;
        let is_only_named = |change: &&mut LeaderChange| {
            change.is_earlier && change.term.is_none() && now.since(change.at) < LATE_WINDOW
        };
        if let Some(named) = self.latest.as_mut().filter(|_| goes_on).filter(is_only_named) {
            // A follower's clock was a little ahead.
            (named.is_earlier, named.term) = (is_earlier, term);
            named.leaderless = outage.or(named.leaderless);
            self.term = term.unwrap_or(self.term);
            return None;
        }
        if goes_on && term.is_none_or(|term| term == self.term) {
            return None;
        }
        let mut change = LeaderChange { is_earlier, ..self.change(Some(node), term, outage) };
        if term == Some(self.term) {
            // A second leader of one term replaces nobody.
            change.from = None;
            if self.latest().is_some_and(|first| first.term == term && first.to != Some(node)) {
                change.kind = ChangeKind::SecondLeader;
            }
        }
        self.begin(change)
    }

    /// Takes a leader that `witness` names without a term. A node that was cut off may name an
    /// outdated one, so the known leader must have stepped down, or the witness have moved on.
    fn apply_leader_name(
        &mut self,
        witness: NodeId,
        leader: NodeId,
        outage: Option<Outage>,
    ) -> Option<LeaderChange> {
        self.identify_announced(leader);
        let has_moved_on = |known| {
            self.campaigns.contains_key(&witness)
                || self.nodes.get(&witness).is_some_and(|node| node.follows(known))
        };
        let is_news = self.stepped_down.is_some() || self.leader.is_none_or(has_moved_on);
        if self.leader == Some(leader) || !is_news {
            return None;
        }
        let change = self.change(Some(leader), None, outage);
        self.begin(LeaderChange { is_earlier: true, ..change })
    }

    /// Takes the announcement of a new leader that `hearer` has logged. Announcements are gossip:
    /// every node logs each, and some do so late.
    fn apply_announcement(
        &mut self,
        hearer: NodeId,
        leader: Option<NodeId>,
        name: &str,
    ) -> Option<LeaderChange> {
        let was_searching = self.campaigns.contains_key(&hearer);
        let is_recent = self.latest().is_some_and(|change| self.now.since(change.at) < LATE_WINDOW);
        let has_won_election = self.latest().is_some_and(|change| !change.is_earlier);
        let is_repeated =
            self.latest().is_some_and(|change| change.to_name.as_deref() == Some(name));
        let is_news = match leader {
            Some(_) if leader == self.leader => {
                self.stepped_down.is_none() && was_searching && !is_recent
            }
            // A node that restarts hears of former leaders again.
            Some(_) => self.stepped_down.is_some() || was_searching || !has_won_election,
            None if is_repeated => (self.stepped_down.is_some() || was_searching) && !is_recent,
            // The name may be that of the known leader.
            None => self.stepped_down.is_some() || was_searching || self.leader.is_none(),
        };
        if !is_news {
            return None;
        }
        let to_name = leader.is_none().then(|| name.to_string());
        let change = self.change(leader, None, self.outage_of(hearer, CANDIDATE_SILENCE));
        self.begin(LeaderChange { is_earlier: true, to_name, ..change })
    }

    /// Takes a node for the leader that was just announced by its name, unless another election has
    /// begun since.
    fn identify_announced(&mut self, node: NodeId) {
        let is_open = self.leader.is_none() && self.campaigns.is_empty();
        let now = self.now;
        let latest =
            self.latest.as_mut().filter(|change| is_open && now.since(change.at) < LATE_WINDOW);
        if let Some(change) = latest.filter(|change| change.to_name.is_some()) {
            change.to_name = None;
            change.to = Some(node);
            self.leader = Some(node);
        }
    }

    fn begin(&mut self, change: LeaderChange) -> Option<LeaderChange> {
        let before = self.latest.take();
        *self = Self {
            now: self.now,
            event: self.event,
            resolution: self.resolution,
            nodes: std::mem::take(&mut self.nodes),
            last_report: self.last_report,
            leader: change.to,
            term: change.term.unwrap_or(self.term),
            is_predecessor_unaware: self.stepped_down.is_none(),
            latest: Some(change),
            ..Self::default()
        };
        before
    }

    fn steps_down(&mut self, node: NodeId) {
        if self.leader == Some(node) {
            self.stepped_down.get_or_insert(self.now);
        }
        if self.latest.as_ref().is_some_and(|change| change.from == Some(node)) {
            self.is_predecessor_unaware = false;
        }
    }

    fn campaigns_now(&mut self, node: NodeId) {
        let now = self.now;
        let goes_on =
            self.campaigns.get(&node).filter(|series| now.since(series.last) <= CAUSE_WINDOW);
        let first = goes_on.map_or(now, |series| series.first);
        self.campaigns.insert(node, Series { first, last: now });
    }

    /// Updates the leader by what a symptom says of it.
    fn follow(&mut self, node: NodeId, Symptom { kind, peer }: Symptom) -> Option<LeaderChange> {
        use SymptomKind as Kind;
        let is_known = self.leader.is_some() || self.campaigns.contains_key(&node);
        let closed = match (kind, peer) {
            (Kind::Timeout, Some(leader)) if is_known => self.apply_leader_name(node, leader, None),
            _ => None,
        };
        self.leader = self.leader.or(match kind {
            // An agent may log its loss after the announcement of its successor.
            Kind::StepDown if self.latest.is_some() => None,
            Kind::LateHeartbeat | Kind::NoQuorum | Kind::Transfer | Kind::StepDown => Some(node),
            Kind::Timeout | Kind::TakeOver | Kind::LostLeader => peer,
            _ => None,
        });
        match kind {
            Kind::NoQuorum | Kind::StepDown | Kind::Stop if self.leader == Some(node) => {
                self.steps_down(node)
            }
            Kind::Timeout => {
                if peer.is_some() {
                    // The node has had a leader since its last election.
                    self.campaigns.remove(&node);
                }
                self.campaigns_now(node);
            }
            Kind::LostLeader if peer == self.leader => {
                let recent = self.given_up.filter(|(at, _)| self.now.since(*at) <= CAUSE_WINDOW);
                self.given_up = recent.or(Some((self.now, node)));
            }
            _ => {}
        }
        closed
    }

    fn change(
        &self,
        to: Option<NodeId>,
        term: Option<u64>,
        outage: Option<Outage>,
    ) -> LeaderChange {
        let started = self.election_start(to);
        LeaderChange {
            at: self.now,
            is_earlier: false,
            from: self.leader,
            to,
            to_name: None,
            term,
            leaderless: outage,
            from_name: self.latest().and_then(|change| change.to_name.clone()),
            causes: self.causes_of_election_at(started).into_iter().cloned().collect(),
            event: self.event,
            started,
            stepped_down: self.stepped_down,
            kind: ChangeKind::Elected,
            open_elections: OpenElections::default(),
        }
    }

    /// The loss of the leader, if the logs end before they show another.
    fn open_end(&self) -> Option<LeaderChange> {
        let first_campaign = self.campaign_starts().min();
        let (at, kind, witness) = match (self.leader, self.stepped_down, self.given_up) {
            (Some(leader), Some(at), _) => (at, ChangeKind::SteppedDown(leader), Some(leader)),
            (Some(leader), None, Some((at, follower))) => {
                (at, ChangeKind::GivenUp { follower, leader }, Some(follower))
            }
            _ if first_campaign.is_none() && self.open_elections.count <= 1 => return None,
            _ => (first_campaign.unwrap_or(self.now), ChangeKind::Campaigns, None),
        };
        // A node whose log is missing may lead, so the time is that of the longest search.
        let searching = self.campaigns.keys().copied().chain(witness);
        let spans =
            searching.filter_map(|node| Some((self.nodes.get(&node)?.current.leaderless?, node)));
        let outage = spans.max().and_then(|(span, node)| self.outage(span, Some(node)));
        let mut end = self.change(None, None, outage);
        // Without the leader's own lines, a follower's show at least who has begun the election.
        let higher_terms = self.clues.values().map(|series| &series.first).filter(|clue| {
            clue.symptom.kind == SymptomKind::HigherTerm
                && witness == Some(clue.node)
                && witness != self.leader
        });
        end.causes.extend(higher_terms.cloned());
        end.causes.sort_by_key(|clue| clue.event);
        Some(LeaderChange { at, kind, open_elections: self.open_elections, ..end })
    }
}
