//! Checks a script's expectations against a simulated run.

use std::collections::BTreeMap;
use std::fmt;

use kvorum_raft::store::{Outcome, Value};
use kvorum_raft::{Config, Entry, Node, NodeId, Role, Term, count};
use kvorum_sim::check::{Linearizability, MissingEvidence, Property, Run};
use kvorum_sim::cluster::{Answer, Cluster, RoleKind, Server, Status};
use kvorum_sim::program::ProgramValue;
use kvorum_sim::program::layout::StateField;

use crate::syntax::{Bound, Expect, ExpectedAnswer, NodeCondition, Scope, expected_index};

/// The error for expectations about state that programs don't expose.
pub(crate) const HIDDEN_STATE_ERROR: &str = "Kvorum can't see a custom program's store, members, \
    leases, or snapshots; check its responses, memory, terms, votes, logs, or properties instead";

/// The state of Figure 2, which our nodes and programs both have.
#[derive(Default)]
pub(crate) struct RaftState<'a> {
    term: Term,
    vote: Option<NodeId>,
    log: &'a [Entry],
    pub(crate) commit_index: u64,
}

impl<'a> RaftState<'a> {
    pub(crate) fn of(server: &'a Server) -> Self {
        match (server.node(), server.shown()) {
            (Some(node), _) => Self {
                term: node.current_term(),
                vote: node.voted_for(),
                log: node.log().entries(),
                commit_index: count(node.commit_index()),
            },
            (None, Some(shown)) => Self {
                term: shown.current_term.unwrap_or_default(),
                vote: shown.voted_for,
                log: &shown.log,
                commit_index: count(shown.commit_index),
            },
            (None, None) => Self::default(),
        }
    }
}

/// Checks that every running program has this field, under any name.
pub(crate) fn has_field(cluster: &Cluster, field: StateField) -> CheckResult {
    let lacks = |server: &&Server| {
        let program = server.program().zip(server.memory());
        program.is_some_and(|(source, memory)| source.layout().memory.get(field, memory).is_none())
    };
    let field = field.paper_name();
    cluster.servers().find(lacks).map_or(Ok(()), |server| {
        unmet(format!("{}'s program doesn't have a `{field}` field", server.id()))
    })
}

/// A failed expectation, with a description of the actual state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnmetExpectation(pub String);

impl fmt::Display for UnmetExpectation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

pub(crate) type CheckResult = Result<(), UnmetExpectation>;

/// Fails a check with this description of the actual state.
pub fn unmet<T>(actual: impl Into<String>) -> Result<T, UnmetExpectation> {
    Err(UnmetExpectation(actual.into()))
}

impl Expect {
    /// Checks the expectation in a run; `answer` is the answer to the last request. The error
    /// describes the actual state.
    pub fn check(&self, run: &mut Run, answer: Option<&Answer>) -> CheckResult {
        match self {
            Self::Holds | Self::Linearizable | Self::Violates(_) => {
                run.audit();
                self.check_verdict(run)
            }
            Self::Answer(expected) => check_answer(expected, answer),
            Self::Count { counted, bound, number } => within(
                &format!("the {} count", counted.name()),
                *bound,
                *number,
                run.count(*counted),
            ),
            _ => self.check_cluster(run.cluster()),
        }
    }

    fn check_verdict(&self, run: &Run) -> CheckResult {
        let broken = match self {
            Self::Violates(property) if run.violation_of(*property).is_some() => return Ok(()),
            Self::Linearizable => run.violation_of(Property::Linearizability),
            _ => run.violation(),
        };
        match (self, broken) {
            (Self::Violates(_), None) => unmet("all properties hold"),
            (Self::Linearizable, None) => check_decided(run.linearizability()),
            (_, None) => Ok(()),
            (_, Some((at, violation))) => {
                unmet(format!("at {at}, the cluster violated {violation}"))
            }
        }
    }

    /// Checks that the programs expose the state that this expectation needs.
    fn check_exposed(&self, cluster: &Cluster) -> CheckResult {
        match self {
            Self::Standing {
                standing: NodeCondition::Leads | NodeCondition::Follows | NodeCondition::Candidate,
                ..
            } => has_field(cluster, StateField::Role),
            Self::Term { .. } => has_field(cluster, StateField::Term),
            Self::Vote { .. } | Self::NoVote { .. } => has_field(cluster, StateField::Vote),
            Self::Log { .. } => has_field(cluster, StateField::Log),
            Self::Commit { .. } => has_field(cluster, StateField::Commit),
            Self::Value { on: Scope::Node(node), .. }
                if cluster.server(*node).and_then(Server::program).is_none() =>
            {
                Ok(())
            }
            Self::Standing { .. }
            | Self::Memory { .. }
            | Self::Leader(_)
            | Self::NotLeader(_)
            | Self::NoLeader
            | Self::Members { on: None, .. } => Ok(()),
            _ => unmet(HIDDEN_STATE_ERROR),
        }
    }

    fn check_cluster(&self, cluster: &Cluster) -> CheckResult {
        if cluster.has_programs() {
            self.check_exposed(cluster)?;
        }
        match self {
            Self::Leader(node) => match cluster.leader() {
                Some(leader) if leader == *node => Ok(()),
                Some(leader) => unmet(format!("the leader is {leader}, not {node}")),
                None => unmet("there is no leader"),
            },
            Self::NotLeader(node) => match cluster.leader() {
                Some(leader) if leader == *node => unmet(format!("{leader} is the leader")),
                Some(_) | None => Ok(()),
            },
            Self::NoLeader => match cluster.leader() {
                Some(leader) => unmet(format!("{leader} is the leader")),
                None => Ok(()),
            },
            Self::Standing { node, standing } => check_condition(cluster, *node, *standing),
            Self::Term { term, on } => check_term(cluster, *term, *on),
            Self::Vote { candidate, on } => each(cluster, *on, |server| {
                let vote = RaftState::of(server).vote;
                let actual = vote.map_or("unset".to_string(), |vote| vote.to_string());
                same(&format!("{}'s vote", server.id()), candidate.to_string(), actual)
            }),
            Self::NoVote { on } => each(cluster, *on, |server| {
                let Some(vote) = RaftState::of(server).vote else { return Ok(()) };
                unmet(format!("{} has voted for {vote}", server.id()))
            }),
            Self::Value { key, value, on } => each(cluster, *on, |server| {
                let actual = server.store().and_then(|store| store.get(key));
                let name = |value: Option<&Value>| {
                    value.map_or("unset".to_string(), |value| format!("`{value}`"))
                };
                same(&format!("{key} on {}", server.id()), name(value.as_ref()), name(actual))
            }),
            Self::Commit { index, bound, on } => {
                check_commit(cluster, expected_index::decode(*index), *bound, *on)
            }
            Self::Log { terms, on } => check_log(cluster, terms, *on),
            Self::Members { voters, on } => {
                each_config(cluster, *on, |config, of| check_members(config, &of, voters))
            }
            Self::Learners { learners, on } => each_config(cluster, *on, |config, of| {
                same(&format!("the learners{of}"), join(learners), join(config.learners()))
            }),
            Self::Lease { on, held } => each(cluster, Scope::Node(*on), |server| {
                let holds = server.lease_end() > Some(cluster.now());
                let words = |holds| if holds { "active" } else { "inactive" };
                same(&format!("{on}'s lease"), words(*held), words(holds))
            }),
            Self::Snapshot { index, on } => each(cluster, *on, |server| {
                let snapshot = server.node().and_then(Node::snapshot);
                let last = snapshot.map(|snapshot| snapshot.about.last.index);
                let what = format!("the last index in {}'s snapshot", server.id());
                same(&what, expected_index::decode(*index), count(last))
            }),
            Self::Memory { field, value, on } => {
                each(cluster, *on, |server| check_memory(server, field, value))
            }
            Self::Agree(nodes) => check_agreement(cluster, nodes),
            // `check` handles these.
            Self::Holds
            | Self::Linearizable
            | Self::Violates(_)
            | Self::Answer(_)
            | Self::Count { .. } => Ok(()),
        }
    }
}

/// Checks the term of every node in the scope or, without a scope, the highest term of all running
/// nodes.
fn check_term(cluster: &Cluster, term: Term, on: Option<Scope>) -> CheckResult {
    let Some(on) = on else {
        let running = cluster.servers().filter(|server| server.status() == Status::Running);
        let highest = running.map(|server| RaftState::of(server).term).max().unwrap_or_default();
        return same("the highest term", term.0, highest.0);
    };
    each(cluster, on, |server| {
        let actual = RaftState::of(server).term;
        same(&format!("{}'s term", server.id()), term.0, actual.0)
    })
}

fn check_log(cluster: &Cluster, terms: &[Term], on: NodeId) -> CheckResult {
    let is_on_disk =
        |server: &&Server| server.status() == Status::Down && server.program().is_none();
    let entries = match cluster.server(on).filter(is_on_disk) {
        Some(server) => server.disk().durable().log.entries(),
        None => RaftState::of(running_server(cluster, on)?).log,
    };
    let actual: Vec<Term> = entries.iter().map(|entry| entry.term).collect();
    same(&format!("the terms in {on}'s log"), join(terms), join(&actual))
}

/// Compares a field as the page shows it: a text without quotes, all else as JavaScript writes it.
fn check_memory(server: &Server, field: &str, wanted: &str) -> CheckResult {
    let node = server.id();
    let memory = server
        .memory()
        .ok_or_else(|| UnmetExpectation(format!("{node} isn't running a custom program")))?;
    let actual = memory.get(field).unwrap_or(&ProgramValue::Null);
    let actual = actual.as_str().map_or_else(|| actual.to_string(), str::to_string);
    same(&format!("{field} on {node}"), format!("`{wanted}`"), format!("`{actual}`"))
}

fn check_commit(cluster: &Cluster, index: u64, bound: Bound, on: Scope) -> CheckResult {
    let commit_index = |server: &Server| RaftState::of(server).commit_index;
    each(cluster, on, |server| match bound {
        Bound::Exactly | Bound::AtMost => {
            let what = format!("{}'s commit index", server.id());
            within(&what, bound, index, commit_index(server))
        }
        Bound::AtLeast => {
            check_reached(std::iter::once((server.id(), commit_index(server))), index)
        }
    })
}

/// Checks that all nodes have reached `goal`. The error names each lagging node and its index.
pub(crate) fn check_reached(
    reached: impl Iterator<Item = (NodeId, u64)>,
    goal: u64,
) -> CheckResult {
    let late = reached.filter(|(_, index)| *index < goal);
    let late: Vec<String> = late
        .map(|(node, index)| format!("{node} has only reached index {index} of {goal}"))
        .collect();
    if late.is_empty() { Ok(()) } else { unmet(late.join(", ")) }
}

fn check_condition(cluster: &Cluster, node: NodeId, wanted: NodeCondition) -> CheckResult {
    let server = cluster.server(node);
    let status = server.map(Server::status);
    let role = server.and_then(Server::node).map(Node::role);
    let kind = match role {
        Some(Role::Leader(_)) => Some(RoleKind::Leader),
        Some(Role::Follower { .. }) => Some(RoleKind::Follower),
        Some(Role::Candidate(candidate)) => {
            (!candidate.is_pre_vote()).then_some(RoleKind::Candidate)
        }
        None => server.and_then(|server| server.shown()?.stance),
    };
    let is_met = match wanted {
        NodeCondition::Leads => kind == Some(RoleKind::Leader),
        NodeCondition::Follows => kind == Some(RoleKind::Follower),
        NodeCondition::Candidate => kind == Some(RoleKind::Candidate),
        NodeCondition::Down => status == Some(Status::Down),
        NodeCondition::Paused => status == Some(Status::Paused),
        NodeCondition::Removed => cluster.is_removed(node),
    };
    if is_met {
        return Ok(());
    }
    let role = match kind {
        Some(RoleKind::Leader) => "is a leader",
        Some(RoleKind::Follower) => "is a follower",
        Some(RoleKind::Candidate) => "is a candidate",
        None if role.is_some() => "is requesting pre-votes",
        None if server.and_then(Server::shown).is_some() => "is running a custom program",
        None if cluster.is_removed(node) => "was removed",
        None if status.is_some() => "is down",
        None => return unmet(format!("there is no node {node}")),
    };
    let paused = if status == Some(Status::Paused) { " and is paused" } else { "" };
    unmet(format!("{node} {role}{paused}"))
}

/// Checks the last committed configuration, or that of every node in the scope. `check` also gets
/// the owner as a suffix: ` according to n1`.
fn each_config(
    cluster: &Cluster,
    on: Option<Scope>,
    check: impl Fn(&Config, String) -> CheckResult,
) -> CheckResult {
    let Some(on) = on else {
        return check(cluster.members(), String::new());
    };
    each(cluster, on, |server| match server.node() {
        Some(node) => check(node.config(), format!(" according to {}", server.id())),
        None => Ok(()),
    })
}

fn check_members(config: &Config, of: &str, members: &[NodeId]) -> CheckResult {
    let actual = if config.is_joint() {
        format!("{} (changing from {})", join(config.voters()), join(config.outgoing()))
    } else {
        join(config.voters())
    };
    same(&format!("the members{of}"), join(members), actual)
}

/// Checks that these nodes (if empty: all running nodes) have equal stores.
fn check_agreement(cluster: &Cluster, nodes: &[NodeId]) -> CheckResult {
    for node in nodes {
        running_server(cluster, *node)?;
    }
    let mut groups: BTreeMap<_, Vec<NodeId>> = BTreeMap::new();
    let asked = |server: &&Server| nodes.is_empty() || nodes.contains(&server.id());
    for server in cluster.servers().filter(asked) {
        if let Some(store) = server.store() {
            groups.entry(store.digest()).or_default().push(server.id());
        }
    }
    if groups.len() <= 1 {
        return Ok(());
    }
    let mut groups: Vec<String> = groups.values().map(|nodes| join(nodes)).collect();
    groups.sort_unstable();
    unmet(format!("the nodes have {} different stores: {}", groups.len(), groups.join(" | ")))
}

fn each(cluster: &Cluster, scope: Scope, check: impl Fn(&Server) -> CheckResult) -> CheckResult {
    let is_running = |server: &&Server| server.status() == Status::Running;
    match scope {
        Scope::All if !cluster.servers().any(|server| is_running(&server)) => {
            unmet("no nodes are running")
        }
        Scope::All => cluster.servers().filter(is_running).try_for_each(check),
        Scope::Node(node) => running_server(cluster, node).and_then(check),
    }
}

fn running_server(cluster: &Cluster, node: NodeId) -> Result<&Server, UnmetExpectation> {
    match cluster.server(node) {
        None => unmet(format!("there is no node {node}")),
        Some(server) if server.status() == Status::Down => unmet(format!("{node} is down")),
        Some(server) => Ok(server),
    }
}

/// Checks that `actual` equals `wanted`; `what` names the value in the error.
pub fn same<T: PartialEq + fmt::Display>(what: &str, wanted: T, actual: T) -> CheckResult {
    if wanted == actual {
        Ok(())
    } else {
        unmet(format!("{what} should be {wanted}, not {actual}"))
    }
}

fn within(what: &str, bound: Bound, wanted: u64, actual: u64) -> CheckResult {
    match bound {
        Bound::Exactly => same(what, wanted, actual),
        Bound::AtLeast if actual < wanted => {
            unmet(format!("{what} should be at least {wanted}, but it's {actual}"))
        }
        Bound::AtMost if actual > wanted => {
            unmet(format!("{what} should be at most {wanted}, but it's {actual}"))
        }
        Bound::AtLeast | Bound::AtMost => Ok(()),
    }
}

/// The items with spaces between them, or `none`.
pub fn join<T: fmt::Display>(items: &[T]) -> String {
    if items.is_empty() {
        return "none".to_string();
    }
    items.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ")
}

/// Fails if the judge of linearizability gave up, since a history without a violation may then
/// still have one.
pub fn check_decided(judge: &Linearizability) -> CheckResult {
    judge.gave_up().map_or(Ok(()), |MissingEvidence { reason, advice }| {
        unmet(format!("linearizability couldn't be checked because {reason}. {advice}"))
    })
}

/// Whether the last answer is the expected one.
pub fn check_answer(expected: &ExpectedAnswer, answer: Option<&Answer>) -> CheckResult {
    let Some(answer) = answer else {
        return unmet("no request has received a response yet");
    };
    let met = match expected {
        ExpectedAnswer::Ok => {
            matches!(answer, Answer::Outcome(Outcome::Written | Outcome::Deleted) | Answer::Changed)
        }
        ExpectedAnswer::NotFound => {
            matches!(answer, Answer::Value(None) | Answer::Outcome(Outcome::NotFound))
        }
        ExpectedAnswer::Mismatch => matches!(answer, Answer::Outcome(Outcome::Mismatch(_))),
        ExpectedAnswer::None => !answer.has_come(),
        ExpectedAnswer::Value(value) => {
            matches!(answer, Answer::Value(Some(actual)) if actual == value)
        }
    };
    if met { Ok(()) } else { unmet(format!("the response was: {answer}")) }
}
