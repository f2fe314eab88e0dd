//! Checks a script's expectations against the observed state of a real cluster.

use kvorum_raft::NodeId;
use kvorum_script::{
    Condition, Expect, NodeCondition, Scope, UnmetExpectation, check_answer, check_decided,
    check_equal, join_or_none, unmet,
};
use kvorum_sim::check::Property;
use kvorum_sim::cluster::{Answer, Status};

use super::Cluster;
use super::member::Member;
use crate::checks::TraceViolation;
use crate::format::Role;

impl Cluster {
    /// Checks a condition that a script waits for; `answer` is the answer to the last request. The
    /// error describes the actual state.
    pub fn check(
        &self,
        condition: &Condition,
        answer: Option<&Answer>,
    ) -> Result<(), UnmetExpectation> {
        match condition {
            Condition::Met(expect) => self.meets(expect, answer),
            Condition::Leader if self.leader().is_some() => Ok(()),
            Condition::Leader => Err(self.nobody_leads()),
            Condition::Idle if self.requests.pending.is_empty() => Ok(()),
            Condition::Idle => unmet("a request is still waiting for a response"),
            Condition::Agree => self.agree(&[]),
            Condition::Commit { .. } => unmet("that is not known"),
        }
    }

    fn meets(&self, expect: &Expect, answer: Option<&Answer>) -> Result<(), UnmetExpectation> {
        match expect {
            Expect::Leader(node) => match self.leader() {
                Some(leader) if leader == *node => Ok(()),
                Some(leader) => unmet(format!("the leader is {leader}, not {node}")),
                None => Err(self.nobody_leads()),
            },
            Expect::NotLeader(node) if self.leader() == Some(*node) => {
                unmet(format!("{node} is the leader"))
            }
            Expect::NotLeader(_) => Ok(()),
            Expect::NoLeader => match self.leader() {
                Some(leader) => unmet(format!("{leader} is the leader")),
                None => Ok(()),
            },
            Expect::Standing { node, standing } => self.check_standing(*node, *standing),
            Expect::Value { key, value, on } => self.each(*on, |node, member| {
                let known = member.store.entries.iter().find(|(of, _)| of == key.as_str());
                let held = known.map(|(_, value)| value.as_str());
                let words = |value: Option<&str>| {
                    value.map_or("unset".to_string(), |value| format!("`{value}`"))
                };
                let expected = words(value.as_ref().map(|value| value.as_str()));
                check_equal(&format!("{key} on {node}"), expected, words(held))
            }),
            Expect::Members { voters, .. } => {
                check_equal("the members", join_or_none(voters), join_or_none(&self.voters))
            }
            Expect::Learners { learners, .. } => {
                check_equal("the learners", join_or_none(learners), join_or_none(&self.learners))
            }
            Expect::Agree(nodes) => self.agree(nodes),
            Expect::Answer(expected) => check_answer(expected, answer),
            Expect::Holds => {
                self.judges.violations.first().map_or(Ok(()), |violation| Err(broke(violation)))
            }
            Expect::Linearizable => match self.violation_of(Property::Linearizability) {
                Some(violation) => Err(broke(violation)),
                None => check_decided(&self.judges.linearizability),
            },
            Expect::Violates(property) if self.violation_of(*property).is_some() => Ok(()),
            Expect::Violates(_) => Err(match self.judges.violations.first() {
                Some(other) => broke(other),
                None => UnmetExpectation("no checked property is violated".to_string()),
            }),
            // `check_command` has refused these.
            Expect::Term { .. }
            | Expect::Vote { .. }
            | Expect::NoVote { .. }
            | Expect::Commit { .. }
            | Expect::Log { .. }
            | Expect::Lease { .. }
            | Expect::Memory { .. }
            | Expect::Snapshot { .. }
            | Expect::Count { .. } => unmet("that is not known"),
        }
    }

    fn violation_of(&self, property: Property) -> Option<&TraceViolation> {
        self.judges.violations.iter().find(|violation| violation.property == property.name())
    }

    fn check_standing(&self, node: NodeId, wanted: NodeCondition) -> Result<(), UnmetExpectation> {
        let member = self.members.get(&node);
        let (status, role) =
            (member.map(|member| member.status), member.and_then(|member| member.role));
        let is_so = match wanted {
            NodeCondition::Leads => role == Some(Role::Leader),
            NodeCondition::Follows => role == Some(Role::Follower),
            NodeCondition::Candidate => role == Some(Role::Candidate),
            NodeCondition::Down => status == Some(Status::Down),
            NodeCondition::Paused => status == Some(Status::Paused),
            NodeCondition::Removed => self.is_removed(node),
        };
        if is_so {
            return Ok(());
        }
        let held = match member {
            None if self.is_removed(node) => "was removed",
            None => return unmet(format!("there is no node {node}")),
            Some(Member { status: Status::Running, role: Some(Role::PreCandidate), .. }) => {
                "is requesting pre-votes"
            }
            Some(Member { status: Status::Running, role: Some(Role::Leader), .. }) => "is a leader",
            Some(Member { status: Status::Running, role: Some(Role::Follower), .. }) => {
                "is a follower"
            }
            Some(member) => self.describe(member),
        };
        unmet(format!("{node} {held}"))
    }

    fn each(
        &self,
        scope: Scope,
        check: impl Fn(NodeId, &Member) -> Result<(), UnmetExpectation>,
    ) -> Result<(), UnmetExpectation> {
        let mut running = self.members.iter().filter(|(_, member)| member.status != Status::Down);
        match scope {
            Scope::All => running.try_for_each(|(node, member)| check(*node, member)),
            Scope::Node(node) => match self.members.get(&node) {
                None => unmet(format!("there is no node {node}")),
                Some(member) if member.status == Status::Down => unmet(format!("{node} is down")),
                Some(member) => check(node, member),
            },
        }
    }

    /// Checks that these nodes (if empty: all running nodes) have equal stores, by etcd's own
    /// digest.
    fn agree(&self, nodes: &[NodeId]) -> Result<(), UnmetExpectation> {
        for node in nodes {
            self.each(Scope::Node(*node), |_, _| Ok(()))?;
        }
        let is_asked = |node: &NodeId| nodes.is_empty() || nodes.contains(node);
        let asked = self.members.iter().filter(|(node, _)| is_asked(node));
        let running: Vec<_> =
            asked.filter(|(_, member)| member.status == Status::Running).collect();
        if let Some((node, _)) = running.iter().find(|(_, member)| member.store.digest.is_empty()) {
            return unmet(format!("{node} has not reported its store yet"));
        }
        let digests: Vec<_> =
            running.iter().map(|(_, member)| member.store.digest.as_str()).collect();
        if digests.windows(2).all(|pair| pair[0] == pair[1]) {
            return Ok(());
        }
        let words =
            running.iter().map(|(node, member)| format!("{node} has {}", member.store.digest));
        unmet(format!("the stores differ: {}", words.collect::<Vec<_>>().join(", ")))
    }

    fn nobody_leads(&self) -> UnmetExpectation {
        let words = if self.speaks_raft() {
            "there is no leader"
        } else {
            "the leader is unknown because none of the program's messages look like Raft"
        };
        UnmetExpectation(words.to_string())
    }
}

fn broke(violation: &TraceViolation) -> UnmetExpectation {
    UnmetExpectation(format!(
        "at {}, the cluster violated {}",
        violation.when.at,
        violation.words()
    ))
}
