//! The facts that contradict each other where a property broke, and the event that established
//! each.

use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;

use kvorum_raft::{Entry, Index, Log, Node, NodeId, Role, Rule, Term};
use kvorum_script::recording::Instant;
use kvorum_sim::check::{Evidence, Property, Violation};
use kvorum_sim::cluster::{Cluster, Operation, RaftFields, RequestId, what};

use super::event::Event;
use super::faults::FaultCauses;
use super::graph::{CausalDetail, CauseRef};
use super::node_causes::{NodeCauses, configs};
use super::past::{PastEvents, Vote};
use super::requests::{AnsweredRequest, RefusedRequest, RequestCauses};
use crate::projection::cluster::log_of;
use crate::view::EntryText;

/// A property that broke.
#[derive(Clone, Debug)]
pub(crate) struct TracedViolation {
    pub(crate) property: Property,
    pub(crate) why: CauseRef,
    pub(crate) facts: Vec<TracedFact>,
}

/// One of the facts that contradict each other: the fact in short, and the event that established
/// it.
#[derive(Clone, Debug)]
pub(crate) struct TracedFact {
    pub(crate) title: String,
    pub(crate) why: CauseRef,
}

fn contrary(title: String, why: Option<&CauseRef>) -> Option<TracedFact> {
    why.map(|why| TracedFact { title, why: Rc::clone(why) })
}

/// Looks up the facts behind a judge's evidence in the causes that a replay has recorded.
pub(super) struct ViolationTracer<'a> {
    pub(super) cluster: &'a Cluster,
    pub(super) beginning: &'a CauseRef,
    pub(super) servers: &'a BTreeMap<NodeId, NodeCauses>,
    pub(super) past: &'a PastEvents,
    pub(super) requests: &'a RequestCauses,
    pub(super) faults: &'a FaultCauses,
}

impl ViolationTracer<'_> {
    /// Creates the causal event of a violation that a judge has found in this event.
    pub(super) fn trace(&self, event: &Event, violation: Violation) -> TracedViolation {
        let facts = self.contradiction(violation);
        let rules = self.faults.rules.iter().filter(|(rule, _)| is_guarded(violation, **rule));
        let rules = rules.map(|(_, why)| Rc::clone(why));
        let instead = self.instead(violation.evidence).into_iter();
        let facts_too = facts.iter().map(|fact| Rc::clone(&fact.why));
        let lies = self.faults.lies.iter().map(Rc::clone);
        let causes = facts_too.chain(instead).chain(rules).chain(lies).collect();
        let why = event.record(CausalDetail::Broken(violation), causes);
        TracedViolation { property: violation.property, why, facts }
    }

    /// The event that appended the wrong entry that a node has in place of the right one.
    fn instead(&self, evidence: Evidence) -> Option<CauseRef> {
        let (node, index) = match evidence {
            Evidence::Missing { leader: node, index, .. }
            | Evidence::Different { node, index }
            | Evidence::LostWrite { node, index, .. } => (node, index),
            _ => return None,
        };
        self.servers.get(&node)?.entry(index).cloned()
    }

    /// The facts that contradict each other, the older first.
    pub(crate) fn contradiction(&self, violation: Violation) -> Vec<TracedFact> {
        let facts = match violation.evidence {
            Evidence::TwoLeaders { term, first, second } => self.two_leaders(term, first, second),
            Evidence::Overwritten { leader, term, index } => {
                vec![self.leads(leader, term), self.overwritten(leader, index)]
            }
            Evidence::Mismatch { node, index, term } => self.mismatch(node, index, term),
            Evidence::Missing { leader, term, index } => {
                vec![self.first_commit(index), self.leads_without(leader, term, index)]
            }
            Evidence::Different { node, index } => {
                vec![self.first_commit(index), self.commits(node, index)]
            }
            Evidence::Diverged { node, index } => self.diverged(node, index),
            Evidence::Beyond { node, index } => {
                vec![self.commits(node, index), self.log_ends(node)]
            }
            Evidence::TwoVotes { node, term, first, second } => {
                vec![self.votes(node, term, first), self.votes(node, term, second)]
            }
            Evidence::TermWentBack { node, from, to } => {
                vec![self.was_in(node, from), self.is_in(node, to)]
            }
            Evidence::CommitWentBack { node, from } => {
                vec![self.commits(node, from), self.log_ends(node)]
            }
            Evidence::NoOverlap { leader, term } => {
                vec![self.agreed_members(), self.decides_with(leader, term)]
            }
            Evidence::LeaseOverlap { leader, term, older, until } => {
                let before = self.past.leaders.range(..term).rev().find_map(|(led, leaders)| {
                    leaders.iter().any(|(node, _)| *node == older).then_some(*led)
                });
                let lease = before.and_then(|led| self.leads(older, led)).map(|fact| TracedFact {
                    title: format!(
                        "{older} is still a leader, with a lease that lasts until {until}"
                    ),
                    ..fact
                });
                vec![lease, self.leads(leader, term)]
            }
            Evidence::TransferGoesOn { leader, to, .. } => self.hands_over(leader, to),
            Evidence::LeftBehind { node, leader, .. } => {
                vec![self.log_ends(leader), self.log_ends(node), self.knows_of(leader, node)]
            }
            Evidence::Restless { node } => {
                let role = self.servers.get(&node).map(|notes| &notes.role);
                let title =
                    format!("{node} starts an election even though it can hear from a leader");
                vec![contrary(title, role)]
            }
            Evidence::Failed { node, .. } => {
                let failed = self.servers.get(&node).and_then(|notes| notes.stopped.as_ref());
                vec![contrary(format!("{node}'s program fails"), failed)]
            }
            evidence => self.clients_contradiction(evidence),
        };
        let mut facts: Vec<TracedFact> = facts.into_iter().flatten().collect();
        facts.sort_by_key(|fact| fact.why.number);
        facts
    }

    /// The facts that contradict each other where a promise to a client was broken.
    fn clients_contradiction(&self, evidence: Evidence) -> Vec<Option<TracedFact>> {
        match evidence {
            Evidence::Twice { client, seq, first, second } => {
                let at = |index: Index| {
                    let title =
                        format!("request {} from {client} is applied as entry {index}", seq.0);
                    let applied = self.past.applied.get(&index)?.iter().find(|applied| {
                        applied.request.is_some_and(|(session, number, now)| {
                            session.client == client && number == seq && now
                        })
                    });
                    contrary(title, applied.map(|applied| &applied.why))
                };
                vec![at(first), at(second)]
            }
            Evidence::NeverExecuted { request } => vec![self.answered(request)],
            // A program's commits are visible, but its executions are not.
            Evidence::LostWrite { node, client, seq, index } if self.log(node).is_none() => {
                let is_it = |answered: &&AnsweredRequest| {
                    answered
                        .wrote
                        .is_some_and(|(session, own)| (session.client, own) == (client, seq))
                };
                let answered = self.requests.answered.iter().rfind(is_it);
                vec![answered.map(answer_fact), self.commits(node, index)]
            }
            Evidence::LostWrite { node, client, seq, index } => {
                let applied = self.past.applied.get(&index);
                let original = applied.into_iter().flatten().find(|candidate| {
                    candidate
                        .request
                        .is_some_and(|(session, own, _)| (session.client, own) == (client, seq))
                });
                let title = format!(
                    "entry {index} holds request {} from {client}, which was acknowledged",
                    seq.0
                );
                let lost = applied.and_then(|all| all.iter().rfind(|applied| applied.by == node));
                let instead = format!("{node} applies something else as entry {index}");
                vec![
                    contrary(title, original.map(|applied| &applied.why)),
                    contrary(instead, lost.map(|applied| &applied.why)),
                ]
            }
            Evidence::RefusedInPart { leader, request, .. } => {
                let refused = self.requests.refused.iter().rfind(|refused| refused.id == request);
                let since = refused.map(|refused| refused.why.position.instant);
                vec![
                    refused.and_then(refusal),
                    since.and_then(|since| self.last_change(leader, since)),
                ]
            }
            Evidence::Unasked { leader, term, node } => self.unasked(leader, term, node),
            Evidence::NeverSo { request } => vec![self.answered(request), self.agreed_members()],
            Evidence::NotTold { request, leader, .. } => {
                let (index, _) = self.cluster.committed_config();
                let made = index.and_then(|index| self.commits(leader, index));
                vec![made, self.answered(request)]
            }
            Evidence::NoOrder { request } => self.without_order(request),
            // The absence of events is not a fact that can be found.
            _ => Vec::new(),
        }
    }

    /// The elections of two leaders of one term, and the votes of the nodes that voted for both.
    fn two_leaders(&self, term: Term, first: NodeId, second: NodeId) -> Vec<Option<TracedFact>> {
        let voters = |candidate: NodeId| {
            let voted = |(_, votes): &(&NodeId, &VecDeque<Vote>)| {
                votes.iter().any(|(at, whom, _)| (*at, *whom) == (term, candidate))
            };
            self.past.votes.iter().filter(voted).map(|(voter, _)| *voter).collect::<Vec<NodeId>>()
        };
        let elected = |leader: NodeId| {
            let fact = self.leads(leader, term)?;
            let names: Vec<String> = voters(leader).iter().map(ToString::to_string).collect();
            if names.is_empty() {
                return Some(fact);
            }
            let title = format!("{}, with votes from {}", fact.title, names.join(" and "));
            Some(TracedFact { title, ..fact })
        };
        let others = voters(second);
        let both = voters(first).into_iter().filter(|voter| others.contains(voter));
        let twice =
            both.flat_map(|voter| [first, second].map(|leader| self.votes(voter, term, leader)));
        [elected(first), elected(second)].into_iter().chain(twice).collect()
    }

    fn leads(&self, node: NodeId, term: Term) -> Option<TracedFact> {
        let leaders = self.past.leaders.get(&term)?;
        let why = leaders.iter().rfind(|(leader, _)| *leader == node).map(|(_, why)| why);
        contrary(format!("{node} is the leader of term {term}"), why)
    }

    fn leads_without(&self, node: NodeId, term: Term, index: Index) -> Option<TracedFact> {
        let has = match self.entry_words(node, index) {
            Some(entry) => format!("its entry {index} is {entry}"),
            None => format!("it has no entry {index}"),
        };
        let fact = self.leads(node, term)?;
        Some(TracedFact {
            title: format!("{node} is the leader of term {term}, and {has}"),
            ..fact
        })
    }

    fn overwritten(&self, node: NodeId, index: Index) -> Option<TracedFact> {
        let notes = self.servers.get(&node)?;
        let why =
            notes.entry(index).into_iter().chain(&notes.truncated).max_by_key(|why| why.number);
        contrary(format!("{node} changes its own entry {index}"), why)
    }

    /// Two nodes with the same entry at `index`, and different ones at an earlier index.
    fn mismatch(&self, node: NodeId, index: Index, term: Term) -> Vec<Option<TracedFact>> {
        let differs = |other: NodeId| {
            let last = self.entry(other, index).map(|entry| entry.term);
            last.or_else(|| self.log(other)?.term_at(index)).filter(|last| *last == term)?;
            let first =
                [node, other].into_iter().filter_map(|id| self.log(id)).map(Log::first_index).max();
            let mut places =
                (first.unwrap_or(Index::FIRST).get()..=index.get()).filter_map(Index::new);
            places.find(|place| self.entry(node, *place) != self.entry(other, *place))
        };
        let mut others = self.servers.keys().copied().filter(|other| *other != node);
        let Some((other, place)) = others.find_map(|other| Some((other, differs(other)?))) else {
            return vec![self.has(node, index)];
        };
        vec![self.has(other, place), self.has(node, place)]
    }

    fn has(&self, node: NodeId, index: Index) -> Option<TracedFact> {
        let entry = self.entry_words(node, index).unwrap_or_else(|| "missing".to_string());
        let why = self.servers.get(&node).and_then(|notes| notes.entry(index));
        contrary(format!("entry {index} in {node}'s log is {entry}"), why)
    }

    /// The first commit of an entry, by any node.
    fn first_commit(&self, index: Index) -> Option<TracedFact> {
        let (by, why) = self.past.commits.get(&index)?;
        let Some((term, entry)) = self.past.committed_entries.get(&index) else {
            return self.considers_committed(*by, index, why);
        };
        let entry = EntryText::Program(entry.clone());
        contrary(
            format!("{by} considers entry {index} committed: `{entry}` from term {term}"),
            Some(why),
        )
    }

    fn commits(&self, node: NodeId, index: Index) -> Option<TracedFact> {
        self.considers_committed(node, index, self.servers.get(&node)?.commit_of(index)?)
    }

    fn considers_committed(&self, by: NodeId, index: Index, why: &CauseRef) -> Option<TracedFact> {
        let title = format!("{by} considers entry {index} committed{}", self.which(by, index));
        contrary(title, Some(why))
    }

    fn which(&self, node: NodeId, index: Index) -> String {
        self.entry_words(node, index).map_or_else(String::new, |entry| format!(": {entry}"))
    }

    fn diverged(&self, node: NodeId, index: Index) -> Vec<Option<TracedFact>> {
        let Some(applied) = self.past.applied.get(&index) else { return Vec::new() };
        let fact = |by: NodeId, why: Option<&CauseRef>| {
            contrary(format!("{by}'s store after applying entry {index}"), why)
        };
        let own = applied.iter().rfind(|applied| applied.by == node);
        let other = applied.iter().find(|applied| applied.by != node);
        // The entry may have come with a snapshot.
        let came = self.servers.get(&node).and_then(|notes| notes.commit_of(index));
        vec![
            other.and_then(|other| fact(other.by, Some(&other.why))),
            fact(node, own.map(|own| &own.why).or(came)),
        ]
    }

    fn votes(&self, node: NodeId, term: Term, candidate: NodeId) -> Option<TracedFact> {
        let votes = self.past.votes.get(&node)?;
        let (_, _, why) = votes.iter().rfind(|(at, whom, _)| (*at, *whom) == (term, candidate))?;
        contrary(format!("{node} votes for {candidate} in term {term}"), Some(why))
    }

    fn is_in(&self, node: NodeId, term: Term) -> Option<TracedFact> {
        let why = self.servers.get(&node).map(|notes| &notes.term.1);
        contrary(format!("{node} is in term {term}"), why)
    }

    fn was_in(&self, node: NodeId, term: Term) -> Option<TracedFact> {
        let left = self.servers.get(&node)?.left_term.as_ref().filter(|(left, _)| *left == term);
        contrary(format!("{node} was in term {term}"), left.map(|(_, why)| why))
    }

    fn agreed_members(&self) -> Option<TracedFact> {
        let (index, config) = self.cluster.committed_config();
        let why = match index {
            Some(index) => self.past.commits.get(&index).map(|(_, why)| why),
            None => Some(self.beginning),
        };
        contrary(format!("the last committed membership is {config}"), why)
    }

    /// The configuration that a leader uses for its quorums, and the event that established it.
    fn decides_with(&self, leader: NodeId, term: Term) -> Option<TracedFact> {
        let last = configs(self.log(leader)?).next_back();
        let entry = last.and_then(|(index, _)| self.servers.get(&leader)?.entry(index));
        let (fact, config) = (self.leads(leader, term)?, self.node(leader)?.config());
        let why = entry.into_iter().chain([&fact.why]).max_by_key(|why| why.number);
        contrary(format!("{leader} is the leader of term {term}, with membership {config}"), why)
    }

    /// A leader's latest change since `since`: the last entry of its log, or the end of a
    /// membership change that it had accepted.
    fn last_change(&self, leader: NodeId, since: Instant) -> Option<TracedFact> {
        let ended = self.servers.get(&leader)?.change_ended.as_ref();
        let ended =
            contrary(format!("{leader} ends a membership change that it had accepted"), ended);
        let last = self.log(leader)?.last_index();
        let facts = ended.into_iter().chain(last.and_then(|last| self.has(leader, last)));
        facts.filter(|fact| fact.why.position.instant >= since).max_by_key(|fact| fact.why.number)
    }

    /// A change of a node's membership: the configuration agreed before, the last refusal of such
    /// a change, and the leader's configuration.
    fn unasked(&self, leader: NodeId, term: Term, node: NodeId) -> Vec<Option<TracedFact>> {
        let names = |refused: &&RefusedRequest| match &refused.operation {
            Operation::Change(change) => change.named().contains(&node),
            Operation::Read { .. } | Operation::Write(_) => false,
        };
        let by_it = |refused: &&RefusedRequest| (refused.by, refused.term) == (leader, term);
        let refused = self.requests.refused.iter().filter(by_it).rfind(names);
        vec![self.agreed_members(), refused.and_then(refusal), self.decides_with(leader, term)]
    }

    /// The start of a leadership transfer, and the step that it is waiting for.
    fn hands_over(&self, leader: NodeId, to: NodeId) -> Vec<Option<TracedFact>> {
        let Some(notes) = self.servers.get(&leader) else { return Vec::new() };
        let began = notes.transfer.as_ref().filter(|(target, _)| *target == to);
        let title = format!(
            "{leader} starts transferring leadership to {to}, which must take no longer than one \
             election timeout"
        );
        let asked =
            self.node(leader).and_then(Node::transfer).is_some_and(|transfer| transfer.asked);
        let goes_on = if asked {
            let title =
                format!("{leader} has asked {to} to start an election and is still waiting");
            contrary(title, notes.asked_to_stand.as_ref())
        } else {
            let title = format!("{leader} is still waiting for {to}'s log to catch up");
            self.log_ends(leader).map(|fact| TracedFact { title, ..fact })
        };
        vec![contrary(title, began.map(|(_, why)| why)), goes_on]
    }

    /// The follower's match index, as its leader knows it.
    fn knows_of(&self, leader: NodeId, node: NodeId) -> Option<TracedFact> {
        let Role::Leader(state) = self.node(leader)?.role() else { return None };
        let up_to = state.followers().get(&node)?.match_index;
        let title = match up_to {
            Some(last) => {
                format!("{leader} knows that {node}'s log matches its own up to entry {last}")
            }
            None => format!("{leader} doesn't know whether {node} has any of its entries"),
        };
        let notes = self.servers.get(&leader)?;
        // Acknowledgments of committed entries are dropped; the leader's election is then the
        // latest known cause.
        let heard = notes.acks.get(&node).and_then(|acks| acks.last());
        let heard = heard.filter(|(last, _)| Some(*last) == up_to).map(|(_, why)| why);
        contrary(title, heard.or(Some(&notes.role)))
    }

    /// The last entry of a node's log, and the event that appended it.
    fn log_ends(&self, node: NodeId) -> Option<TracedFact> {
        let notes = self.servers.get(&node)?;
        let last =
            self.log(node).map_or(notes.entries.keys().next_back().copied(), Log::last_index);
        let Some(last) = last else {
            return contrary(format!("{node}'s log is empty"), Some(&notes.role));
        };
        let title = format!("{node}'s log ends with entry {last}{}", self.which(node, last));
        contrary(title, notes.entry(last).or_else(|| notes.commit_of(last)))
    }

    fn answered(&self, request: RequestId) -> Option<TracedFact> {
        let answered = self.requests.answered.iter().rfind(|answered| answered.id == request)?;
        Some(answer_fact(answered))
    }

    /// An answer, and the last write of the same key that was answered before the request began.
    fn without_order(&self, request: RequestId) -> Vec<Option<TracedFact>> {
        let Some(answered) = self.requests.answered.iter().rfind(|known| known.id == request)
        else {
            return Vec::new();
        };
        let wrote = |other: &&AnsweredRequest| {
            matches!(other.operation, Operation::Write(_))
                && other.id != request
                && other.operation.key() == answered.operation.key()
        };
        let writes = || self.requests.answered.iter().filter(wrote);
        let before = writes().rfind(|other| other.why.position.instant <= answered.began.instant);
        let before = before.or_else(|| writes().next_back());
        vec![before.map(answer_fact), Some(answer_fact(answered))]
    }

    /// A log entry of a node that runs Kvorum's own Raft or a program.
    fn entry(&self, node: NodeId, index: Index) -> Option<&Entry> {
        match self.cluster.server(node)?.shown() {
            Some(shown) => shown.comparable_log().get(usize::try_from(index.get() - 1).ok()?),
            None => self.log(node)?.get(index),
        }
    }

    /// A node that is up and runs Kvorum's own Raft.
    fn node(&self, id: NodeId) -> Option<&Node> {
        self.cluster.server(id)?.node()
    }

    /// The log of a node that runs Kvorum's own Raft.
    fn log(&self, node: NodeId) -> Option<&Log> {
        self.cluster.server(node).filter(|server| server.program().is_none()).map(log_of)
    }

    /// The entry in words: `set b two` from term 2.
    fn entry_words(&self, node: NodeId, index: Index) -> Option<String> {
        let entry = self.entry(node, index)?;
        let server = self.cluster.server(node)?;
        let own = server.shown().map(RaftFields::log_items);
        let words = match own.and_then(|log| log.get(usize::try_from(index.get() - 1).ok()?)) {
            Some(own) => EntryText::Program(own.clone()).to_string(),
            None => what(&entry.payload),
        };
        Some(format!("`{words}` from term {}", entry.term))
    }
}

fn answer_fact(answered: &AnsweredRequest) -> TracedFact {
    let title = format!("`{}` got the response: {}", answered.operation, answered.answer);
    TracedFact { title, why: Rc::clone(&answered.why) }
}

fn refusal(refused: &RefusedRequest) -> Option<TracedFact> {
    let RefusedRequest { by, term, operation, why, .. } = refused;
    contrary(format!("{by} rejects `{operation}` in term {term}"), Some(why))
}

/// Whether a rule guards the property that broke. A double vote can lead to two leaders, so the
/// rules for election safety count for it too.
fn is_guarded(violation: Violation, rule: Rule) -> bool {
    let follows = match violation.property {
        Property::OneVote => Property::ElectionSafety,
        property => property,
    };
    rule.about().falls == violation.property.name() || rule.about().falls == follows.name()
}
