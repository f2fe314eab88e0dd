//! Checks observed events for broken properties. Only violations that messages and members' answers
//! prove are reported.

mod coverage;
mod external;
mod logs;
mod reports;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;

use kvorum_determinism::bounded::keep_last;
use kvorum_determinism::time::Time;
use kvorum_playground::view::{CauseKind, CauseView, Contradiction, ContraryFact, Spot, Verdict};
use kvorum_raft::store::Key;
use kvorum_raft::{Index, NodeId, Term};
use kvorum_script::recording::{Instant, RunPosition};
use kvorum_sim::check::{Evidence, Linearizability, Property, Violation};
use kvorum_sim::cluster::{Answer, RequestId};

use self::coverage::Coverage;
use self::external::verdict_on;
use self::logs::Logs;
use super::format::System;
use super::format::message::{Kind, RaftMessage};

/// The judges' state.
#[derive(Clone, Debug, Default)]
pub(super) struct Judges {
    /// The first leader seen in each of the latest terms.
    leaders: BTreeMap<u64, (NodeId, EventStamp)>,
    /// Each node's vote in the latest terms.
    votes: BTreeMap<(u64, NodeId), (NodeId, EventStamp)>,
    /// Whether candidates also send RequestVote to themselves. If so, a request does not yet imply
    /// a vote for itself.
    asks_itself: bool,
    /// Whether the trace comes from log files, in which lines show the leaders and messages don't.
    pub(super) reads_log_files: bool,
    /// Whether the logs are those of a known library, to which a table of patterns adds nothing.
    pub(super) knows_all_lines: bool,
    /// Whether lines are not judged because their writer is unclear. They may hide a violation.
    pub(super) has_unclear_writer: bool,
    logs: Logs,
    coverage: Coverage,
    /// The first node whose disk was wiped.
    pub(super) wiped: Option<NodeId>,
    /// The last term and commit index that each process has reported since it started.
    last_reports: BTreeMap<NodeId, (u64, u64, EventStamp)>,
    pub(super) linearizability: Linearizability,
    /// Whether the clients have used too much data to be judged any longer.
    pub(super) has_left_clients: bool,
    /// The write of each key that was answered last.
    written: BTreeMap<Key, ConflictingFact>,
    /// The requests that may find a value from before the trace.
    early: BTreeSet<RequestId>,
    /// The keys for which such a value was found. Their answers are not judged.
    inherited: BTreeSet<Key>,
    /// The first violation of each property, the earliest first.
    pub(super) violations: Vec<TraceViolation>,
}

/// Identifies an event of the trace: its time, and the number of events up to and including it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct EventStamp {
    pub(super) at: Time,
    pub(super) taken: usize,
}

/// A violation found in a trace.
#[derive(Clone, Debug)]
pub(super) struct TraceViolation {
    pub(super) when: EventStamp,
    pub(super) property: &'static str,
    /// `None` if the trace's writer reported the violation, and our judges did not find it.
    pub(super) evidence: Option<Evidence>,
    /// The property, and how it was broken.
    pub(super) sentence: String,
    /// The facts that contradict each other, the older one first.
    facts: Vec<ConflictingFact>,
    /// A node whose disk was wiped before.
    wiped: Option<NodeId>,
}

impl EventStamp {
    pub(super) fn position(self) -> RunPosition {
        RunPosition { instant: Instant { events: self.taken as u64, at: self.at }, done: 0 }
    }
}

impl TraceViolation {
    /// A violation without evidence.
    fn new(when: EventStamp, property: &'static str, sentence: String) -> Self {
        Self { when, property, evidence: None, sentence, facts: Vec::new(), wiped: None }
    }

    /// Describes the violation, without a period.
    pub(super) fn words(&self) -> String {
        let excuse = |node| {
            format!(
                ". {node}'s disk was wiped earlier, which can break even a correct Raft \
                 implementation"
            )
        };
        format!("{}{}", self.sentence, self.wiped.map(excuse).unwrap_or_default())
    }
}

/// An observed fact that contradicts another.
#[derive(Clone, Debug)]
pub(super) struct ConflictingFact {
    when: EventStamp,
    node: Option<NodeId>,
    /// The fact in short: `n1 leads term 4`.
    title: String,
    /// The sentence that explains the fact.
    text: String,
}

/// The properties that are judged, with their meaning for a real cluster.
const JUDGED_PROPERTIES: [(Property, &str); 8] = [
    (
        Property::ElectionSafety,
        "In the messages observed, at most one member acts as the leader of a term.",
    ),
    (
        Property::OneVote,
        "In the messages observed, a member votes for at most one candidate in a term.",
    ),
    (
        Property::LeaderAppendOnly,
        "In the messages observed, a leader never sends two different entries with the same index.",
    ),
    (
        Property::LogMatching,
        "In the messages observed, entries with the same index and term are equal, and follow the \
         same entry.",
    ),
    (
        Property::LeaderCompleteness,
        "In the messages observed, a leader has all entries that were committed in earlier terms.",
    ),
    (
        Property::StateMachineSafety,
        "In the messages observed, no two leaders commit different entries at the same index.",
    ),
    (
        Property::Monotonic,
        "In the members' own reports, the term and the commit index of a running member never \
         decrease.",
    ),
    (
        Property::Linearizability,
        "For the clients observed, all responses could come from a single store.",
    ),
];

/// How many leaders, votes and written keys are remembered.
const MAX_REMEMBERED: usize = 1_000;

impl Judges {
    /// Stops judging the clients, and frees the memory of that.
    pub(super) fn leave_clients(&mut self) {
        self.has_left_clients = true;
        self.linearizability = Linearizability::default();
        self.written.clear();
        self.early.clear();
        self.inherited.clear();
    }

    /// Forgets the last report of a process that started or ended: it may resume from the older
    /// state on its disk.
    pub(super) fn restarts(&mut self, node: NodeId) {
        self.last_reports.remove(&node);
    }

    /// Forgets the votes of a node whose disk was wiped, since the node can't remember them either.
    pub(super) fn forgets(&mut self, node: NodeId) {
        self.votes.retain(|(_, voter), _| *voter != node);
        self.wiped.get_or_insert(node);
    }

    /// Judges the status that a process reports. It is polled with one request at a time, so its
    /// answers are in order.
    pub(super) fn status(&mut self, when: EventStamp, node: NodeId, term: u64, commit: u64) {
        let Some((old_term, old_commit, before)) =
            self.last_reports.insert(node, (term, commit, when))
        else {
            return;
        };
        self.coverage.reports += 1;
        let evidence = if term < old_term {
            Evidence::TermWentBack { node, from: Term(old_term), to: Term(term) }
        } else if let Some(from) = Index::new(old_commit)
            && commit < old_commit
        {
            Evidence::CommitWentBack { node, from }
        } else {
            return;
        };
        let report = |when, term, commit| ConflictingFact {
            when,
            node: Some(node),
            title: format!("{node} is in term {term}, with {commit} entries committed"),
            text: "The node itself reports this.".to_string(),
        };
        let facts = vec![report(before, old_term, old_commit), report(when, term, commit)];
        self.keep(when, Violation { property: Property::Monotonic, evidence }, facts);
    }

    /// Judges a message between two members.
    pub(super) fn record_message(
        &mut self,
        when: EventStamp,
        from: NodeId,
        to: NodeId,
        message: &RaftMessage,
    ) {
        match message.kind {
            // The term is unknown.
            _ if message.term == 0 => {}
            Kind::Vote if from == to && !self.asks_itself => {
                self.asks_itself = true;
                self.votes.retain(|(_, voter), (candidate, _)| voter != candidate);
            }
            Kind::Vote if self.asks_itself => {}
            Kind::Vote => self.votes(when, from, from, message.term),
            Kind::VoteResp if !message.reject => self.votes(when, from, to, message.term),
            kind if kind.is_leaders() => {
                self.leads(when, from, message.term);
                self.coverage.add_entries(message);
                for (violation, facts) in self.logs.sent(when, from, message) {
                    self.keep(when, violation, facts);
                }
            }
            _ => {}
        }
    }

    fn votes(&mut self, when: EventStamp, node: NodeId, candidate: NodeId, term: u64) {
        let is_new = !self.votes.contains_key(&(term, node));
        self.coverage.votes += u64::from(is_new && candidate != node);
        let (first, before) = *self.votes.entry((term, node)).or_insert((candidate, when));
        keep_last(&mut self.votes, MAX_REMEMBERED);
        if first == candidate {
            return;
        }
        let vote = |when, candidate| ConflictingFact {
            when,
            node: Some(node),
            title: format!("{node} votes for {candidate} in term {term}"),
            text: if candidate == node {
                format!("{node} asks the others for their votes, so it has voted for itself.")
            } else {
                format!("{node} grants {candidate}'s vote request.")
            },
        };
        let facts = vec![vote(before, first), vote(when, candidate)];
        let evidence = Evidence::TwoVotes { node, term: Term(term), first, second: candidate };
        self.keep(when, Violation { property: Property::OneVote, evidence }, facts);
    }

    pub(super) fn leads(&mut self, when: EventStamp, node: NodeId, term: u64) {
        self.coverage.elections += u64::from(!self.leaders.contains_key(&term));
        let (first, before) = *self.leaders.entry(term).or_insert((node, when));
        keep_last(&mut self.leaders, MAX_REMEMBERED);
        if first == node {
            return;
        }
        let leads = |when, node| ConflictingFact {
            when,
            node: Some(node),
            title: format!("{node} leads term {term}"),
            text: if self.reads_log_files {
                format!("A log line names {node} as the leader of term {term}.")
            } else {
                format!("{node} acts as the leader of term {term}.")
            },
        };
        let facts = vec![leads(before, first), leads(when, node)];
        let evidence = Evidence::TwoLeaders { term: Term(term), first, second: node };
        self.keep(when, Violation { property: Property::ElectionSafety, evidence }, facts);
    }

    /// Marks a request in a cluster with data from an earlier run. Until a write is answered, the
    /// key can have any value.
    pub(super) fn may_find_old_data(&mut self, request: RequestId, key: Option<&Key>) {
        if key.is_some_and(|key| !self.written.contains_key(key)) {
            self.early.insert(request);
        }
    }

    /// Judges a client's answer. `has_order` is whether a linearization explains it; `words` is the
    /// operation in script syntax.
    pub(super) fn record_answer(
        &mut self,
        when: EventStamp,
        request: RequestId,
        (key, words): (Option<&Key>, &str),
        answer: &Answer,
        has_order: bool,
    ) {
        let fact = ConflictingFact::answer(when, words, answer);
        if self.early.remove(&request) && !has_order {
            self.inherited.extend(key.cloned());
        }
        if !has_order && key.is_none_or(|key| !self.inherited.contains(key)) {
            let evidence = Evidence::NoOrder { request };
            let before = key.and_then(|key| self.written.get(key)).cloned();
            let facts = before.into_iter().chain([fact.clone()]).collect();
            self.keep(when, Violation { property: Property::Linearizability, evidence }, facts);
        }
        if let (Some(key), Answer::Outcome(_)) = (key, answer) {
            if self.written.len() == MAX_REMEMBERED && !self.written.contains_key(key) {
                self.written.pop_first();
            }
            self.written.insert(key.clone(), fact);
        }
    }

    fn keep(&mut self, when: EventStamp, violation: Violation, facts: Vec<ConflictingFact>) {
        let (property, evidence) = (violation.property.name(), Some(violation.evidence));
        match self.violations.iter_mut().find(|known| known.property == property) {
            Some(known) if known.evidence.is_none() => {
                (known.evidence, known.facts) = (evidence, facts)
            }
            Some(_) => {}
            None => {
                // The votes of a wiped node are forgotten, and so is its last report.
                let is_own = matches!(violation.property, Property::OneVote | Property::Monotonic);
                let wiped = self.wiped.filter(|_| !is_own);
                let new = TraceViolation::new(when, property, violation.to_string());
                self.violations.push(TraceViolation { evidence, facts, wiped, ..new });
            }
        }
    }

    /// Whether a property gets a verdict: if it is broken, or has evidence and no gap. etcd's get
    /// one before their evidence.
    fn is_judged(&self, property: Property, system: System) -> bool {
        let has_gap = property == Property::Linearizability && self.unchecked_answers().is_some();
        self.violations.iter().any(|violation| violation.property == property.name())
            || (!has_gap && (system.is_etcd() || self.evidence(property).0 > 0))
    }

    pub(super) fn judges_any(&self, system: System) -> bool {
        !self.violations.is_empty()
            || JUDGED_PROPERTIES.iter().any(|(property, _)| self.is_judged(*property, system))
    }

    pub(super) fn verdicts(&self, system: System) -> Vec<Verdict> {
        let judged =
            JUDGED_PROPERTIES.iter().filter(|(property, _)| self.is_judged(*property, system));
        let mut verdicts: Vec<_> = judged
            .map(|(property, means)| Verdict { means, ..verdict_on(property.name()) })
            .collect();
        for violation in &self.violations {
            let broken = Some((violation.when.at, violation.words()));
            match verdicts.iter_mut().find(|verdict| verdict.property == violation.property) {
                Some(verdict) => verdict.broken = broken,
                None => verdicts.push(Verdict { broken, ..verdict_on(violation.property) }),
            }
        }
        verdicts
    }

    /// The facts that contradict each other, for each broken property.
    pub(super) fn contradictions(&self) -> Vec<Contradiction> {
        let contradiction = |violation: &TraceViolation| Contradiction {
            property: violation.property,
            broken_by: cause(violation.when, None, violation.words(), CauseKind::Broken),
            facts: violation.facts.iter().map(ConflictingFact::view).collect(),
        };
        self.violations.iter().map(contradiction).collect()
    }
}

impl ConflictingFact {
    /// A client's answer. `words` is the operation in script syntax.
    pub(super) fn answer(when: EventStamp, words: &str, answer: &dyn Display) -> Self {
        let title = format!("`{words}` returns: {answer}");
        let text = "A client received this response.".to_string();
        Self { when, node: None, title, text }
    }

    pub(super) fn view(&self) -> ContraryFact {
        let made_by = cause(self.when, self.node, self.text.clone(), CauseKind::Server);
        ContraryFact { title: self.title.clone(), made_by }
    }
}

fn cause(when: EventStamp, node: Option<NodeId>, text: String, kind: CauseKind) -> CauseView {
    let (events, spot) = (when.taken as u64, Spot { position: when.position(), ..Spot::default() });
    CauseView { at: when.at, events, spot, node, text, kind, causes: Vec::new() }
}
