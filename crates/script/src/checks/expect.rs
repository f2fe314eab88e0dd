//! Checks a script's expectations against a simulated run.

use std::collections::BTreeMap;
use std::fmt;

use kvorum_raft::store::{Key, Outcome, Value};
use kvorum_raft::{Config, Entry, Node, NodeId, Role, Term, count};
use kvorum_sim::check::{MissingEvidence, Property, Run};
use kvorum_sim::cluster::{Answer, Cluster, Machine, RoleKind, Status};
use kvorum_sim::program::ProgramValue;
use kvorum_sim::program::layout::StateField;

use super::actors::check_actor;
use crate::syntax::{Bound, Expect, ExpectedAnswer, NodeCondition, Scope};

/// The error for an expectation about state that custom programs don't expose.
pub(crate) const HIDDEN_STATE_ERROR: &str = "Kvorum can't see a custom program's store, members, \
    leases, or snapshots; check its responses, memory, terms, votes, logs, or properties instead";

/// The state from Figure 2 of the paper that both the built-in Raft and custom programs can expose.
#[derive(Default)]
pub(crate) struct RaftState<'a> {
    term: Term,
    voted_for: Option<NodeId>,
    log: &'a [Entry],
    pub(crate) commit_index: u64,
}

impl<'a> RaftState<'a> {
    /// Reads the state from the server's Raft node or custom program. Anything that isn't available
    /// has its initial value.
    pub(crate) fn of(machine: &'a Machine) -> Self {
        match (machine.node(), machine.shown()) {
            (Some(node), _) => Self {
                term: node.current_term(),
                voted_for: node.voted_for(),
                log: node.log().entries(),
                commit_index: count(node.commit_index()),
            },
            (None, Some(shown)) => Self {
                term: shown.current_term.unwrap_or_default(),
                voted_for: shown.voted_for,
                log: &shown.log,
                commit_index: count(shown.commit_index),
            },
            (None, None) => Self::default(),
        }
    }
}

/// Checks that every running program has a field that serves as `field`, whatever it's called.
pub(crate) fn check_has_field(cluster: &Cluster, field: StateField) -> CheckResult {
    for machine in cluster.machines() {
        if let Some(source) = machine.program()
            && let Some(memory) = machine.memory()
            && source.layout().memory.get(field, memory).is_none()
        {
            let name = field.paper_name();
            return unmet(format!("{}'s program doesn't have a `{name}` field", machine.id()));
        }
    }
    Ok(())
}

/// A failed expectation, with a description of the actual state.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct UnmetExpectation(pub String);

pub(crate) type CheckResult = Result<(), UnmetExpectation>;

/// Fails a check with this description of the actual state.
pub fn unmet<T>(actual: impl Into<String>) -> Result<T, UnmetExpectation> {
    Err(UnmetExpectation(actual.into()))
}

impl Expect {
    /// Checks the expectation against the run's current state. `answer` is the response that
    /// `expect answer` refers to. The error describes the actual state.
    pub fn check(&self, run: &mut Run, answer: Option<&Answer>) -> CheckResult {
        match self {
            Self::Holds | Self::Linearizable | Self::Violates(_) => {
                // The checks after each event can miss a change in the middle of a log.
                run.audit();
                self.check_properties(run)
            }
            Self::Answer(expected) => check_answer(expected, answer),
            Self::Count { counted, bound, number } => {
                let subject = format!("the {} count", counted.name());
                check_bound(&subject, *bound, *number, run.count(*counted))
            }
            Self::Actor { name, condition } => check_actor(run.cluster(), name, *condition),
            _ => self.check_cluster(run.cluster()),
        }
    }

    /// Checks an expectation about which properties have been violated. If it isn't met, the error
    /// reports the violation that did occur, if any.
    fn check_properties(&self, run: &Run) -> CheckResult {
        if let Self::Violates(property) = self
            && run.violation_of(*property).is_some()
        {
            return Ok(());
        }

        let unexpected_violation = match self {
            Self::Linearizable => run.violation_of(Property::Linearizability),
            _ => run.violation(),
        };
        if let Some((at, violation)) = unexpected_violation {
            return unmet(format!("at {at}, the cluster violated {violation}"));
        }

        match self {
            Self::Violates(_) => unmet("all properties hold"),
            Self::Linearizable => check_decided(run.linearizability().gave_up()),
            _ => Ok(()),
        }
    }

    /// Checks that the cluster's custom programs expose the state that this expectation needs.
    fn check_exposed(&self, cluster: &Cluster) -> CheckResult {
        match self {
            Self::Standing {
                standing: NodeCondition::Leads | NodeCondition::Follows | NodeCondition::Candidate,
                ..
            } => check_has_field(cluster, StateField::Role),
            Self::Term { .. } => check_has_field(cluster, StateField::Term),
            Self::Vote { .. } | Self::NoVote { .. } => check_has_field(cluster, StateField::Vote),
            Self::Log { .. } => check_has_field(cluster, StateField::Log),
            Self::Commit { .. } => check_has_field(cluster, StateField::Commit),
            // A node that doesn't run a program still has a store that we can read.
            Self::Value { on: Scope::Node(node), .. }
                if cluster.machine(*node).and_then(Machine::program).is_none() =>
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

    /// Checks an expectation about the nodes' current state.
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
            Self::Vote { candidate, on } => {
                check_each_node(cluster, *on, |machine| check_vote(machine, *candidate))
            }
            Self::NoVote { on } => check_each_node(cluster, *on, |machine| {
                let Some(candidate) = RaftState::of(machine).voted_for else { return Ok(()) };
                unmet(format!("{} has voted for {candidate}", machine.id()))
            }),
            Self::Value { key, value, on } => {
                check_each_node(cluster, *on, |machine| check_value(machine, key, value.as_ref()))
            }
            Self::Commit { index, bound, on } => check_commit(cluster, *index, *bound, *on),
            Self::Log { terms, on } => check_log(cluster, terms, *on),
            Self::Members { voters, on } => check_each_config(cluster, *on, |config, whose| {
                check_equal(
                    &format!("the members{whose}"),
                    join_or_none(voters),
                    describe_voters(config),
                )
            }),
            Self::Learners { learners, on } => check_each_config(cluster, *on, |config, whose| {
                check_equal(
                    &format!("the learners{whose}"),
                    join_or_none(learners),
                    join_or_none(config.learners()),
                )
            }),
            Self::Lease { on, held } => check_lease(cluster, *on, *held),
            Self::Snapshot { index, on } => {
                check_each_node(cluster, *on, |machine| check_snapshot(machine, *index))
            }
            Self::Memory { field, value, on } => {
                check_each_node(cluster, *on, |machine| check_memory(machine, field, value))
            }
            Self::Agree(nodes) => check_agreement(cluster, nodes),
            // `check` handles these.
            Self::Holds
            | Self::Linearizable
            | Self::Violates(_)
            | Self::Answer(_)
            | Self::Count { .. }
            | Self::Actor { .. } => Ok(()),
        }
    }
}

/// Checks the term of every node in the scope. Without a scope, this checks the highest term among
/// the running nodes.
fn check_term(cluster: &Cluster, term: Term, on: Option<Scope>) -> CheckResult {
    let Some(on) = on else {
        let running = cluster.machines().filter(|machine| machine.status() == Status::Running);
        let highest = running.map(|machine| RaftState::of(machine).term).max().unwrap_or_default();
        return check_equal("the highest term", term.0, highest.0);
    };

    check_each_node(cluster, on, |machine| {
        let actual = RaftState::of(machine).term;
        check_equal(&format!("{}'s term", machine.id()), term.0, actual.0)
    })
}

fn check_vote(machine: &Machine, candidate: NodeId) -> CheckResult {
    let voted_for = RaftState::of(machine).voted_for;
    let actual = voted_for.map_or("unset".to_string(), |node| node.to_string());
    check_equal(&format!("{}'s vote", machine.id()), candidate.to_string(), actual)
}

/// Checks a key's value in the node's own store. If `expected` is `None`, the key must not exist.
fn check_value(machine: &Machine, key: &Key, expected: Option<&Value>) -> CheckResult {
    let describe = |value: Option<&Value>| match value {
        Some(value) => format!("`{value}`"),
        None => "unset".to_string(),
    };
    let actual = machine.store().and_then(|store| store.get(key));
    check_equal(&format!("{key} on {}", machine.id()), describe(expected), describe(actual))
}

fn check_lease(cluster: &Cluster, node: NodeId, should_hold_lease: bool) -> CheckResult {
    let holds_lease = live_machine(cluster, node)?.lease_end() > Some(cluster.now());
    let describe = |is_active: bool| if is_active { "active" } else { "inactive" };
    check_equal(&format!("{node}'s lease"), describe(should_hold_lease), describe(holds_lease))
}

/// Checks the last index in the node's snapshot, which counts as 0 if there's no snapshot.
fn check_snapshot(machine: &Machine, expected_last_index: u64) -> CheckResult {
    let snapshot = machine.node().and_then(Node::snapshot);
    let last_index = snapshot.map(|snapshot| snapshot.about.last.index);
    let subject = format!("the last index in {}'s snapshot", machine.id());
    check_equal(&subject, expected_last_index, count(last_index))
}

/// Checks the terms of the entries in a node's log. If the node is down and uses the built-in Raft,
/// this checks the log on its disk.
fn check_log(cluster: &Cluster, terms: &[Term], node: NodeId) -> CheckResult {
    let entries = match cluster.machine(node) {
        Some(machine) if machine.status() == Status::Down && machine.program().is_none() => {
            machine.disk().durable().log.entries()
        }
        _ => RaftState::of(live_machine(cluster, node)?).log,
    };
    let actual: Vec<Term> = entries.iter().map(|entry| entry.term).collect();
    check_equal(&format!("the terms in {node}'s log"), join_or_none(terms), join_or_none(&actual))
}

/// Checks a field in a program's memory. The value is compared as the app displays it: a string
/// without quotes, and anything else in JavaScript notation.
fn check_memory(machine: &Machine, field: &str, expected: &str) -> CheckResult {
    let node = machine.id();
    let Some(memory) = machine.memory() else {
        return unmet(format!("{node} isn't running a custom program"));
    };

    let value = memory.get(field).unwrap_or(&ProgramValue::Null);
    let actual = value.as_str().map_or_else(|| value.to_string(), str::to_string);
    check_equal(&format!("{field} on {node}"), format!("`{expected}`"), format!("`{actual}`"))
}

/// Compares the commit index of every node in the scope with `index`.
fn check_commit(cluster: &Cluster, index: u64, bound: Bound, on: Scope) -> CheckResult {
    check_each_node(cluster, on, |machine| {
        let node = machine.id();
        let commit_index = RaftState::of(machine).commit_index;
        match bound {
            Bound::Exactly | Bound::AtMost => {
                check_bound(&format!("{node}'s commit index"), bound, index, commit_index)
            }
            Bound::AtLeast => check_index_reached(std::iter::once((node, commit_index)), index),
        }
    })
}

/// Checks that each node's index is at least `goal`. The error names every node that's behind.
pub(crate) fn check_index_reached(
    node_indexes: impl Iterator<Item = (NodeId, u64)>,
    goal: u64,
) -> CheckResult {
    let problems: Vec<String> = node_indexes
        .filter(|(_, index)| *index < goal)
        .map(|(node, index)| format!("{node} has only reached index {index} of {goal}"))
        .collect();
    if problems.is_empty() { Ok(()) } else { unmet(problems.join(", ")) }
}

/// Checks a node's role or the state of its process. The error says what the node is doing instead.
fn check_condition(cluster: &Cluster, node: NodeId, expected: NodeCondition) -> CheckResult {
    let machine = cluster.machine(node);
    let status = machine.map(Machine::status);
    let role = machine.and_then(role_of);

    let is_met = match expected {
        NodeCondition::Leads => role == Some(RoleKind::Leader),
        NodeCondition::Follows => role == Some(RoleKind::Follower),
        NodeCondition::Candidate => role == Some(RoleKind::Candidate),
        NodeCondition::Down => status == Some(Status::Down),
        NodeCondition::Paused => status == Some(Status::Paused),
        NodeCondition::Removed => cluster.is_removed(node),
    };
    if is_met {
        return Ok(());
    }

    let actual = match role {
        Some(RoleKind::Leader) => "is a leader",
        Some(RoleKind::Follower) => "is a follower",
        Some(RoleKind::Candidate) => "is a candidate",
        None if machine.and_then(Machine::node).is_some() => "is requesting pre-votes",
        None if machine.and_then(Machine::shown).is_some() => "is running a custom program",
        None if cluster.is_removed(node) => "was removed",
        None if machine.is_some() => "is down",
        None => return unmet(format!("there is no node {node}")),
    };
    let paused_suffix = if status == Some(Status::Paused) { " and is paused" } else { "" };
    unmet(format!("{node} {actual}{paused_suffix}"))
}

/// Returns the role that the server believes it has, or `None` if it's down, it's only requesting
/// pre-votes, or its program doesn't expose a role.
fn role_of(machine: &Machine) -> Option<RoleKind> {
    let Some(node) = machine.node() else { return machine.shown()?.role };
    match node.role() {
        Role::Leader(_) => Some(RoleKind::Leader),
        Role::Follower { .. } => Some(RoleKind::Follower),
        Role::Candidate(candidate) if candidate.is_pre_vote() => None,
        Role::Candidate(_) => Some(RoleKind::Candidate),
    }
}

/// Applies `check` to the configuration of every node in the scope or, without a scope, to the last
/// committed one. `check` also gets a suffix for its error, such as ` according to n1`.
fn check_each_config(
    cluster: &Cluster,
    on: Option<Scope>,
    check: impl Fn(&Config, &str) -> CheckResult,
) -> CheckResult {
    let Some(on) = on else {
        return check(cluster.members(), "");
    };
    check_each_node(cluster, on, |machine| match machine.node() {
        Some(node) => check(node.config(), &format!(" according to {}", machine.id())),
        None => Ok(()),
    })
}

/// Lists the voters. A joint configuration also lists the outgoing ones, so it never matches the
/// plain list in `expect members`.
fn describe_voters(config: &Config) -> String {
    if config.is_joint() {
        format!(
            "{} (changing from {})",
            join_or_none(config.voters()),
            join_or_none(config.outgoing())
        )
    } else {
        join_or_none(config.voters())
    }
}

/// Checks that `nodes` have the same data. If `nodes` is empty, this compares every node that's up.
fn check_agreement(cluster: &Cluster, nodes: &[NodeId]) -> CheckResult {
    // A listed node that's down or unknown has no store, and must not be silently skipped below.
    for node in nodes {
        live_machine(cluster, *node)?;
    }

    let mut nodes_by_digest: BTreeMap<_, Vec<NodeId>> = BTreeMap::new();
    let is_compared = |machine: &&Machine| nodes.is_empty() || nodes.contains(&machine.id());
    for machine in cluster.machines().filter(is_compared) {
        if let Some(store) = machine.store() {
            nodes_by_digest.entry(store.digest()).or_default().push(machine.id());
        }
    }
    if nodes_by_digest.len() <= 1 {
        return Ok(());
    }

    let mut groups: Vec<String> =
        nodes_by_digest.values().map(|nodes| join_or_none(nodes)).collect();
    groups.sort_unstable();
    unmet(format!("the nodes have {} different stores: {}", groups.len(), groups.join(" | ")))
}

/// Applies `check` to the nodes in the scope until it fails. `all` means the running nodes, and
/// fails if there are none. A node that's named explicitly may also be paused.
fn check_each_node(
    cluster: &Cluster,
    scope: Scope,
    check: impl Fn(&Machine) -> CheckResult,
) -> CheckResult {
    let is_running = |machine: &&Machine| machine.status() == Status::Running;
    match scope {
        Scope::All if !cluster.machines().any(|machine| is_running(&machine)) => {
            unmet("no nodes are running")
        }
        Scope::All => cluster.machines().filter(is_running).try_for_each(check),
        Scope::Node(node) => live_machine(cluster, node).and_then(check),
    }
}

/// Returns the node's server if it's running or paused.
fn live_machine(cluster: &Cluster, node: NodeId) -> Result<&Machine, UnmetExpectation> {
    match cluster.machine(node) {
        None => unmet(format!("there is no node {node}")),
        Some(machine) if machine.status() == Status::Down => unmet(format!("{node} is down")),
        Some(machine) => Ok(machine),
    }
}

/// Checks that `actual` equals `expected`. The error starts with `subject`, such as `n1's term`.
pub fn check_equal<T: PartialEq + fmt::Display>(
    subject: &str,
    expected: T,
    actual: T,
) -> CheckResult {
    if expected == actual {
        Ok(())
    } else {
        unmet(format!("{subject} should be {expected}, not {actual}"))
    }
}

fn check_bound(subject: &str, bound: Bound, expected: u64, actual: u64) -> CheckResult {
    match bound {
        Bound::Exactly => check_equal(subject, expected, actual),
        Bound::AtLeast if actual < expected => {
            unmet(format!("{subject} should be at least {expected}, but it's {actual}"))
        }
        Bound::AtMost if actual > expected => {
            unmet(format!("{subject} should be at most {expected}, but it's {actual}"))
        }
        Bound::AtLeast | Bound::AtMost => Ok(()),
    }
}

/// Joins the items with spaces, or returns `none` if there are no items.
pub fn join_or_none<T: fmt::Display>(items: &[T]) -> String {
    if items.is_empty() {
        return "none".to_string();
    }
    items.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ")
}

/// Fails if the linearizability checker is `missing` some evidence, because it may then have missed
/// a violation.
pub fn check_decided(missing: Option<MissingEvidence>) -> CheckResult {
    let Some(MissingEvidence { reason, advice }) = missing else { return Ok(()) };
    unmet(format!("linearizability couldn't be checked because {reason}. {advice}"))
}

/// Checks a response against `expect answer`. Pass `None` if no request has finished yet.
pub fn check_answer(expected: &ExpectedAnswer, answer: Option<&Answer>) -> CheckResult {
    let Some(answer) = answer else {
        return unmet("no request has received a response yet");
    };

    let is_met = match expected {
        ExpectedAnswer::Ok => {
            matches!(answer, Answer::Outcome(Outcome::Written | Outcome::Deleted) | Answer::Changed)
        }
        ExpectedAnswer::NotFound => {
            matches!(answer, Answer::Value(None) | Answer::Outcome(Outcome::NotFound))
        }
        ExpectedAnswer::Mismatch => {
            matches!(answer, Answer::Outcome(outcome) if outcome.is_failed_condition())
        }
        ExpectedAnswer::None => !answer.has_come(),
        ExpectedAnswer::Value(value) => {
            matches!(answer, Answer::Value(Some(actual)) if actual == value)
        }
    };
    if is_met { Ok(()) } else { unmet(format!("the response was: {answer}")) }
}

#[cfg(test)]
mod tests {
    use kvorum_determinism::time::Time;
    use kvorum_sim::check::Run;
    use kvorum_sim::cluster::ClusterConfig;

    use crate::{Command, parse_script};

    fn check(run: &mut Run, expectation: &str) -> Result<(), String> {
        let (_, command) = parse_script(&format!("expect {expectation}")).unwrap().remove(0);
        let Command::Expect(expect) = command else { panic!("{expectation}") };
        expect.check(run, None).map_err(|unmet| unmet.0)
    }

    #[test]
    fn the_commit_index_is_0_until_the_first_entry_is_committed() {
        let run = &mut Run::new(ClusterConfig { nodes: 3, seed: 7 });

        assert_eq!(check(run, "commit 0 on n2"), Ok(()));
        assert_eq!(check(run, "commit at most 0 on all"), Ok(()));
        assert_eq!(check(run, "snapshot 0 on n2"), Ok(()));
        assert!(check(run, &format!("commit {} on n2", u64::MAX)).is_err());

        // Within a second, a leader is elected and commits its no-op.
        while run.cluster().now() < Time::from_micros(1_000_000) {
            run.step();
        }

        let error = check(run, "commit 0 on n2").unwrap_err();
        assert_eq!(error, "n2's commit index should be 0, not 1");
        assert!(check(run, "commit at most 0 on all").is_err());
        assert_eq!(check(run, "commit at least 0 on all"), Ok(()));
    }
}
