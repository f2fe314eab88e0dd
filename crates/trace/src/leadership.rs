//! Finds the changes of leader in the trace of logs: when each happened, how long no node led, and
//! which lines explain it. The terminal lists them, and *Why?* gives the same lines as causes.
//!
//! A line counts as a cause because of its kind, its node and its time, which is evidence and no
//! proof. Some causes are logged only after the election: a node reports a slow write when the
//! write is over, and a crash when it starts again.

use std::collections::BTreeMap;
use std::fmt;

use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::NodeId;
use kvorum_sim::cluster::{FactKind, Fault};

use crate::clue::Clue;
use crate::knowledge::{CANDIDATE_SILENCE, Knowledge, Phases, span_text};
use crate::symptom::{Symptom, SymptomKind};
use crate::{Report, Role, TraceEvent, TraceEventKind};

/// How long a line may come before the loss of a leader that it explains. Vault's followers wait up
/// to 10 s for a heartbeat.
const CAUSE_WINDOW: Duration = Duration::from_secs(30);

/// How long a line of a leader that has stepped down may come after the election that it explains.
const LATE_WINDOW: Duration = Duration::from_secs(5);

/// Follows the engine's name in the trace of logs whose lines have no times. The trace's own times
/// then measure nothing.
pub(crate) const WITHOUT_TIMES: &str = ", without times";

/// Follows the engine's name if most lines have whole seconds, so that no duration is a bound.
pub(crate) const IN_SECONDS: &str = ", in whole seconds";

/// An election, or the loss of a leader after which the logs end.
#[derive(Clone, Debug)]
pub struct LeaderChange {
    pub at: Time,
    /// Whether the election has no line, and happened at some time before `at`.
    pub is_earlier: bool,
    pub from: Option<NodeId>,
    /// `None` if the logs end without a new leader, or give only its name.
    pub to: Option<NodeId>,
    /// The name of a new leader that no line ties to a node. It may be any node without a log.
    pub to_name: Option<String>,
    pub term: Option<u64>,
    pub leaderless: Option<Outage>,
    pub causes: Vec<Clue>,
    /// The name of a former leader that no line ties to a node.
    from_name: Option<String>,
    /// The number of the event that shows it.
    event: u64,
    /// When the election started.
    started: Time,
    /// For the end of the logs: the node whose line shows that the leader was lost. That may be the
    /// leader itself.
    witness: Option<NodeId>,
    /// For the end of the logs.
    open_elections: OpenElections,
}

/// A time without a leader. A silent leader was lost before anybody noticed.
#[derive(Clone, Copy, Debug)]
pub struct Outage {
    pub span: Duration,
    /// The node that knew no leader; `None` if the lines prove that the cluster had none.
    pub node: Option<NodeId>,
    /// Whether it ends with gossip, which comes late, or the lines have whole seconds.
    is_rough: bool,
}

/// The elections since the last known leader's, of which no line shows a winner.
#[derive(Clone, Copy, Debug, Default)]
struct OpenElections {
    count: u64,
    last_term: u64,
}

impl LeaderChange {
    /// The first line that shows why the former leader was lost. The other causes may only
    /// accompany the loss.
    pub fn main_cause(&self) -> Option<&Clue> {
        let is_rival =
            |node| self.timed_out().chain(self.ahead()).chain(self.to).any(|it| it == node);
        self.causes.iter().find(|it| it.explains_loss_of(self.from, is_rival))
    }

    /// The nodes whose election timer ran out.
    fn timed_out(&self) -> impl Iterator<Item = NodeId> {
        self.causes_of(SymptomKind::Timeout).map(|it| it.node)
    }

    /// The peers from which the former leader learned of a higher term.
    fn ahead(&self) -> impl Iterator<Item = NodeId> {
        self.causes_of(SymptomKind::HigherTerm).filter_map(|it| it.symptom.peer)
    }

    fn causes_of(&self, kind: SymptomKind) -> impl Iterator<Item = &Clue> {
        self.causes.iter().filter(move |it| it.symptom.kind == kind)
    }

    /// The part of the cause that the logs lack. It completes the sentence "Kvorum can't tell".
    pub fn unknown(&self) -> Option<String> {
        if self.main_cause().is_some() {
            return None;
        }
        let from = self.from.map(|from| from.to_string()).or_else(|| self.from_name.clone());
        let may_lead = self.to.is_none()
            && self.to_name.is_none()
            && self.witness.is_none_or(|node| Some(node) != self.from);
        Some(match (from, self.timed_out().next(), self.ahead().next()) {
            (None, ..) => "which node led before".to_string(),
            (Some(from), Some(_), _) => format!("why {from} was not heard"),
            (Some(_), None, Some(peer)) => format!("why {peer} had a higher term"),
            (Some(from), None, None) if may_lead && self.witness.is_none() => {
                format!("whether {from} still leads")
            }
            (Some(from), None, None) if may_lead => format!("why a node gave up on {from}"),
            (Some(from), None, None) => format!("why {from} lost the leadership"),
        })
    }
}

/// One sentence, without the causes.
impl fmt::Display for LeaderChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let leaderless = self.leaderless.map(|Outage { span, node, is_rough }| {
            let span = span_text(span, is_rough);
            match node {
                Some(node) => format!("{node} knew no leader for {span}"),
                None => format!("{span} without a leader"),
            }
        });
        let to = self.to.map(|to| to.to_string()).or_else(|| self.to_name.clone());
        match (self.from, &to, self.witness) {
            (None, Some(to), _) if self.is_earlier => write!(f, "{to} has been elected by now")?,
            (None, Some(to), _) => write!(f, "{to} leads")?,
            (from, Some(to), _) if from == self.to && self.is_earlier => {
                write!(f, "{to} has been elected again by now")?
            }
            (from, Some(to), _) if from == self.to => write!(f, "{to} is elected again")?,
            (Some(from), Some(to), _) if self.is_earlier => {
                write!(f, "{to} has taken over from {from} by now")?
            }
            (Some(from), Some(to), _) => write!(f, "{to} takes over from {from}")?,
            (Some(from), None, Some(witness)) if witness == from => {
                write!(f, "{from} no longer leads, and the logs end before they show a new leader")?
            }
            (Some(from), None, Some(witness)) => write!(
                f,
                "{witness} has lost its leader {from}, and the logs end before they show a new one"
            )?,
            (_, None, _) => write!(f, "The logs end before they show a new leader")?,
        }
        if let Some(term) = self.term {
            let comma = if self.is_earlier { "," } else { "" };
            write!(f, "{comma} in term {term}")?;
        }
        match (leaderless, self.from.and(to.as_ref())) {
            (Some(leaderless), _) if to.is_none() => write!(f, "; {leaderless}")?,
            (Some(leaderless), _) => write!(f, ", after {leaderless}")?,
            (None, Some(_)) => write!(f, "; the time without a leader is unknown")?,
            (None, None) => {}
        }
        match self.open_elections {
            OpenElections { count: count @ 2.., last_term } => {
                write!(f, "; {count} elections, up to term {last_term}, show no winner.")
            }
            _ => write!(f, "."),
        }
    }
}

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
    for phase in phases.values_mut().flatten() {
        phase.leaderless = phase.leaderless.filter(|_| !leadership.lacks_times);
        phase.is_rough = leadership.is_rough;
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
    lacks_times: bool,
    is_rough: bool,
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
                self.lacks_times = about.engine.contains(WITHOUT_TIMES);
                self.is_rough = about.engine.contains(IN_SECONDS);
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
        Some(Outage { span, node: Some(node), is_rough: self.is_rough || silence > Duration::ZERO })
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
        let change = self.latest().filter(|it| it.event == self.event && it.from.is_some())?;
        let node = change.to?;
        let words = change.to_string().replacen(&node.to_string(), "it", 1).into();
        Some(FactKind::Printed { node, words, is_problem: true })
    }

    fn apply_report(&mut self, report: &Report) -> Option<LeaderChange> {
        let (node, term) = (NodeId(report.node), report.term.filter(|term| *term > 0));
        if report.role == Some(Role::Leader) {
            // No other node can have led between two terms that follow each other.
            let since =
                self.stepped_down.filter(|_| term.is_some_and(|term| term - 1 == self.term));
            let outage = since.map(|at| Outage {
                span: self.now.since(at),
                node: None,
                is_rough: self.is_rough,
            });
            return self.leads(node, term, outage.or(self.last_report.1), false);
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
            return term
                .is_none()
                .then(|| self.apply_leader_name(node, named, self.last_report.1))?;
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
            named.leaderless = outage.filter(|_| !self.lacks_times).or(named.leaderless);
            self.term = term.unwrap_or(self.term);
            return None;
        }
        if goes_on && term.is_none_or(|term| term == self.term) {
            return None;
        }
        let change = self.change(Some(node), term, outage);
        // A second leader of one term replaces nobody.
        let from = change.from.filter(|_| term != Some(self.term));
        self.begin(LeaderChange { is_earlier, from, ..change })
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
        let is_recent = self.latest().is_some_and(|it| self.now.since(it.at) < LATE_WINDOW);
        let has_won_election = self.latest().is_some_and(|it| !it.is_earlier);
        let is_repeated = self.latest().is_some_and(|it| it.to_name.as_deref() == Some(name));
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
        let latest = self.latest.as_mut().filter(|it| is_open && now.since(it.at) < LATE_WINDOW);
        if let Some(change) = latest.filter(|it| it.to_name.is_some()) {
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
            lacks_times: self.lacks_times,
            is_rough: self.is_rough,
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
        if self.latest.as_ref().is_some_and(|it| it.from == Some(node)) {
            self.is_predecessor_unaware = false;
        }
    }

    fn campaigns_now(&mut self, node: NodeId) {
        let now = self.now;
        let goes_on = self.campaigns.get(&node).filter(|it| now.since(it.last) <= CAUSE_WINDOW);
        let first = goes_on.map_or(now, |it| it.first);
        self.campaigns.insert(node, Series { first, last: now });
    }

    /// Updates the leader by what a symptom says of it.
    fn follow(&mut self, node: NodeId, Symptom { kind, peer }: Symptom) -> Option<LeaderChange> {
        use SymptomKind as Kind;
        let is_known = self.leader.is_some() || self.campaigns.contains_key(&node);
        let closed = peer.filter(|_| is_known && kind == Kind::Timeout);
        let closed = closed.and_then(|leader| self.apply_leader_name(node, leader, None));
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

    /// Adds a line of the former leader to the latest change, if it explains that.
    fn add_late(&mut self, clue: &Clue) -> bool {
        use SymptomKind as Kind;
        let is_former = |it: &&mut LeaderChange| it.from == Some(clue.node) && it.from != it.to;
        let Some(change) = self.latest.as_mut().filter(is_former) else { return false };
        let (delay, is_unaware) = (clue.at.since(change.at), self.is_predecessor_unaware);
        // Etcd begins a graceful shutdown with a transfer, and may not log the signal.
        let is_leaving = |it: &Clue| {
            it.node == clue.node
                && matches!(
                    it.symptom.kind,
                    Kind::Shutdown | Kind::Transfer | Kind::AbortedTransfer
                )
        };
        let explains = match clue.symptom.kind {
            Kind::SlowDisk | Kind::DiskError | Kind::LateHeartbeat => {
                (is_unaware || delay <= LATE_WINDOW) && clue.fits_election_at(change.started)
            }
            // A node that has learned of its successor was still running, unless it was shutting
            // down already.
            Kind::Stop => {
                is_unaware || delay <= LATE_WINDOW && change.causes.iter().any(is_leaving)
            }
            Kind::NoQuorum => is_unaware,
            Kind::LostPeer => is_unaware && delay <= CAUSE_WINDOW,
            _ => false,
        };
        let is_same = |it: &Clue| (it.node, it.symptom) == (clue.node, clue.symptom);
        if explains && !change.causes.iter().any(is_same) {
            change.causes.push(clue.clone());
        }
        explains
    }

    fn add(&mut self, clue: Clue) {
        let shutdown = (clue.node, Symptom { kind: SymptomKind::Shutdown, peer: None });
        let is_recent = |it: &Series<Clue>| clue.at.since(it.last.at) <= CAUSE_WINDOW;
        // A node that shuts down loses all its peers.
        if clue.symptom.kind == SymptomKind::LostPeer
            && self.clues.get(&shutdown).is_some_and(is_recent)
        {
            return;
        }
        if clue.symptom.kind == SymptomKind::AbortedTransfer {
            self.clues.retain(|(node, it), _| {
                let is_target = clue.symptom.peer.is_none() || clue.symptom.peer == it.peer;
                !(*node == clue.node && it.kind == SymptomKind::Transfer && is_target)
            });
        }
        let key = (clue.node, clue.symptom);
        // The lines from the beginning of a long outage are the ones that explain it.
        let explains_outage = |it: &Series<Clue>| {
            self.stepped_down.is_some_and(|at| at.since(it.last.at) <= CAUSE_WINDOW)
        };
        let series = self.clues.get(&key).filter(|it| is_recent(it) || explains_outage(it));
        // A disk can be slow for hours. Its series begins with the last stall that may explain the
        // election.
        let is_nearer =
            clue.symptom.kind.is_stall() && clue.fits_election_at(self.election_start(None));
        let first = series.filter(|_| !is_nearer).map_or(&clue, |it| &it.first).clone();
        self.clues.insert(key, Series { first, last: clue });
    }

    /// When each node that still looks for a leader began to.
    fn campaign_starts(&self) -> impl Iterator<Item = Time> {
        let going_on = self.campaigns.values().filter(|it| self.now.since(it.last) <= CAUSE_WINDOW);
        going_on.map(|it| it.first)
    }

    /// When the leader was lost, for the choice of causes. One node may be cut off alone, so the
    /// last one to time out counts.
    fn leaderless_since(&self) -> Option<Time> {
        // After a longer silence, another node may have led whose log is missing.
        let next_sign = self.campaign_starts().min().unwrap_or(self.now);
        let is_followed = |at: &Time| *at < self.now && next_sign.since(*at) <= CAUSE_WINDOW;
        let given_up =
            self.given_up.map(|(at, _)| at).filter(|at| self.now.since(*at) <= CAUSE_WINDOW);
        self.stepped_down.filter(is_followed).or(self.campaign_starts().max()).or(given_up)
    }

    /// When the winner, or else the last node, began to campaign; or when the leader stepped down,
    /// if that was earlier.
    fn election_start(&self, winner: Option<NodeId>) -> Time {
        let own = winner.and_then(|winner| self.campaigns.get(&winner));
        let own = own.filter(|it| self.now.since(it.last) <= CAUSE_WINDOW).map(|it| it.first);
        let campaign = own.or(self.campaign_starts().max());
        let start = campaign.into_iter().chain(self.stepped_down).min();
        start.or(self.leaderless_since()).unwrap_or(self.now)
    }

    /// The lines that explain why the leader is lost now, the oldest first.
    pub(crate) fn causes(&self) -> Vec<&Clue> {
        self.causes_of_election_at(self.election_start(None))
    }

    fn causes_of_election_at(&self, start: Time) -> Vec<&Clue> {
        use SymptomKind as Kind;
        let lost_at = self.stepped_down.or(self.leaderless_since()).unwrap_or(self.now);
        let explains = |clue: &&Clue| {
            let is_leader = self.leader == Some(clue.node);
            match clue.symptom.kind {
                Kind::LostLeader | Kind::StepDown => false,
                Kind::HigherTerm => is_leader && self.stepped_down.is_none_or(|at| clue.at <= at),
                Kind::Timeout => !is_leader,
                Kind::TakeOver => true,
                _ if is_leader => {
                    self.stepped_down.is_none_or(|at| clue.at.since(at) <= LATE_WINDOW)
                }
                Kind::LostPeer => self.leader.is_some() && clue.symptom.peer == self.leader,
                // A node that is slow or has just started may time out under a healthy leader.
                _ => self.leader.is_some() && self.campaigns.contains_key(&clue.node),
            }
        };
        let recent = self.clues.values().filter(|it| lost_at.since(it.last.at) <= CAUSE_WINDOW);
        let nearest = recent.filter_map(|Series { first, last }| {
            let order = if last.at <= lost_at { [last, first] } else { [first, last] };
            order.into_iter().find(|clue| clue.fits_election_at(start))
        });
        let mut causes: Vec<&Clue> = nearest.filter(explains).collect();
        causes.sort_by_key(|clue| clue.event);
        causes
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
            leaderless: outage.filter(|outage| outage.span > Duration::ZERO && !self.lacks_times),
            from_name: self.latest().and_then(|change| change.to_name.clone()),
            causes: self.causes_of_election_at(started).into_iter().cloned().collect(),
            event: self.event,
            started,
            witness: None,
            open_elections: OpenElections::default(),
        }
    }

    /// The loss of the leader, if the logs end before they show another.
    fn open_end(&self) -> Option<LeaderChange> {
        let follower = self.given_up.map(|(_, node)| node);
        let witness = self.stepped_down.and(self.leader).or(follower);
        let has_election = self.campaign_starts().next().is_some() || self.open_elections.count > 1;
        if witness.is_none() && !has_election {
            return None;
        }
        // A node whose log is missing may lead, so the time is that of the longest search.
        let searching = self.campaigns.keys().copied().chain(witness);
        let spans =
            searching.filter_map(|node| Some((self.nodes.get(&node)?.current.leaderless?, node)));
        let outage = spans.max().map(|(span, node)| Outage {
            span,
            node: Some(node),
            is_rough: self.is_rough,
        });
        let mut end = self.change(None, None, outage);
        // Without the leader's own lines, a follower's show at least who has begun the election.
        let higher_terms = self.clues.values().map(|it| &it.first).filter(|it| {
            it.symptom.kind == SymptomKind::HigherTerm
                && witness == Some(it.node)
                && witness != self.leader
        });
        end.causes.extend(higher_terms.cloned());
        end.causes.sort_by_key(|clue| clue.event);
        Some(LeaderChange { witness, open_elections: self.open_elections, ..end })
    }
}

/// The last word of a printed announcement, before the line's place.
fn announced_name(line: &str) -> &str {
    let words = line.split(" (").next().unwrap_or(line);
    words.rsplit(' ').next().unwrap_or(words)
}
