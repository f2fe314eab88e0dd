//! A node's report of its own state, from its log or a trace.

use kvorum_determinism::time::Time;
use kvorum_raft::{NodeId, Term};
use kvorum_sim::cluster::{RaftChange, RoleKind};

use super::cluster::Cluster;
use super::member::Member;
use super::trace::{Report, Role};

impl Cluster {
    /// Applies a node's report, trusting it.
    pub(super) fn reported(&mut self, report: &Report) {
        let (node, now) = (NodeId(report.node), self.now);
        self.judges.reported(self.when(), report);
        let Some(member) = self.members.get_mut(&node) else { return };
        for shift in member.takes(report, now).into_iter().flatten() {
            self.shift(node, shift);
        }
    }
}

impl Member {
    /// Applies a report. Returns the changes that belong in the event log.
    fn takes(&mut self, report: &Report, now: Time) -> [Option<RaftChange>; 3] {
        let (node, term) = (NodeId(report.node), report.term.unwrap_or(self.term));
        let was = self.role;
        if term != self.term {
            (self.term, self.voted_for, self.leader) = (term, None, None);
            self.role = was.filter(|role| *role == Role::Follower);
        }
        self.is_fresh &= report.term.is_none();
        let vote = report.vote.map(NodeId).filter(|vote| Some(*vote) != self.voted_for);
        self.voted_for = vote.or(self.voted_for);
        let follows = report.leader.filter(|it| *it != report.node && self.role.is_none());
        let role = report.role.or(follows.map(|_| Role::Follower));
        let role = role.filter(|role| Some(*role) != self.role);
        if let Some(role) = role {
            self.becomes(node, role, now);
        }
        self.leader = report.leader.map(NodeId).or(self.leader);
        let committed = report.commit_index.filter(|index| *index > self.commit_index);
        self.commit_index = report.commit_index.unwrap_or(self.commit_index);
        self.last_applied = report.last_applied.unwrap_or(self.last_applied);
        self.log.reaches(report.last_index.unwrap_or_default().max(self.commit_index));
        let (term, leads) = (Term(term), self.is_leader());
        let stance = role.and_then(|role| match role {
            Role::Follower if was.is_none() => None,
            Role::Follower => Some(RoleKind::Follower),
            Role::PreCandidate => None,
            Role::Candidate => Some(RoleKind::Candidate),
            Role::Leader => Some(RoleKind::Leader),
        });
        [
            stance.map(|stance| RaftChange::Became { stance, term }),
            vote.map(|candidate| RaftChange::Voted { candidate, term }),
            committed.map(|last| RaftChange::Committed { last, leads }),
        ]
    }

    fn becomes(&mut self, node: NodeId, role: Role, now: Time) {
        (self.role, self.leader) = (Some(role), None);
        self.votes.clear();
        self.matched.clear();
        match role {
            Role::Follower => {}
            Role::PreCandidate => self.votes.extend([node]),
            Role::Candidate => {
                self.votes.insert(node);
                self.voted_for = Some(node);
            }
            Role::Leader => (self.leader, self.leads_since) = (Some(node), now),
        }
    }
}
