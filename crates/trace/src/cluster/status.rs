//! Applies a member's own statements: its answers to status and health requests, and the reports in
//! its log or a trace.

use std::sync::Arc;

use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::{NodeId, Note, StepDown, Term};
use kvorum_sim::cluster::{RaftChange, RoleKind};

use super::event_facts::Journal;
use super::member::{Log, Member};
use crate::format::{Health, Report, Role, Status};

/// The error in the status of an etcd member without a leader.
const NO_LEADER: &str = "etcdserver: no leader";

/// The maximum age of a member's status answer.
const MAX_STATUS_AGE: Duration = Duration::from_millis(1_500);

impl Member {
    /// Applies the status of a member whose messages are observed too.
    pub(crate) fn apply_status(&mut self, status: &Status, journal: &mut Journal) {
        let node = NodeId(status.node);
        let leads = status.leader == Some(status.node);
        if status.term < self.term {
            // The answer is older than messages that were observed since.
            return;
        }
        if status.term > self.term {
            (self.term, self.voted_for) = (status.term, None);
            self.role = None;
        }
        self.leader = status.leader.map(NodeId).or(self.leader);
        self.commit_index = self.commit_index.max(status.commit_index);
        self.last_applied = self.last_applied.max(status.last_applied);
        self.log.reaches(status.commit_index);
        if leads && !self.is_leader() {
            (self.role, self.leads_since) = (Some(Role::Leader), journal.now);
        } else if !leads && self.is_leader() {
            // It may have been asked just before it was elected.
            if journal.now.since(self.leads_since) > MAX_STATUS_AGE {
                (self.role, self.leader) = (Some(Role::Follower), status.leader.map(NodeId));
                // The term that a member reports may be that of its log.
                let heard = self.heard_of.filter(|(term, _)| *term > status.term);
                let (term, why) = match heard {
                    Some((term, from)) => (Term(term), StepDown::HigherTerm { from }),
                    None => (Term(status.term), StepDown::NoQuorum),
                };
                journal.note(node, Note::SteppedDown { led: true, term, why });
            }
        } else if self.role.is_none() {
            self.role = Some(Role::Follower);
        }
    }

    /// Applies the status of a member whose messages are not observed: its latest answer is the
    /// only information. `is_term_of_other` is whether some member names another leader for the
    /// reported term.
    pub(crate) fn apply_api_status(
        &mut self,
        status: &Status,
        is_term_of_other: bool,
        journal: &mut Journal,
    ) {
        let node = NodeId(status.node);
        let leads = status.leader == Some(status.node);
        let (led, committed) = (self.is_leader(), self.commit_index);
        let is_new_term = self.term != status.term;
        // A member that knows no leader may be a follower or a candidate.
        self.role = status.leader.map(|_| if leads { Role::Leader } else { Role::Follower });
        (self.term, self.leader) = (status.term, status.leader.map(NodeId));
        (self.commit_index, self.last_applied) = (status.commit_index, status.last_applied);
        self.log = Log::default();
        self.log.reaches(status.commit_index);
        let term = Term(status.term);
        match (led, leads) {
            (true, false) if status.leader.is_none() => {
                journal.remark(node, "it's no longer the leader.")
            }
            (true, false) => {
                journal.shift(node, RaftChange::Became { stance: RoleKind::Follower, term })
            }
            (false, true) if is_term_of_other => {}
            (_, true) if !led || is_new_term => {
                journal.shift(node, RaftChange::Became { stance: RoleKind::Leader, term });
            }
            (_, true) if status.commit_index > committed => {
                journal.shift(node, RaftChange::Committed { last: status.commit_index, leads });
            }
            _ => {}
        }
    }

    pub(crate) fn apply_health(&mut self, health: &Health, journal: &mut Journal) {
        let node = NodeId(health.node);
        let before = self.health.replace(Arc::new(health.clone())).unwrap_or_default();
        if health.problem.is_some() {
            (self.role, self.leader) = (None, None);
        }
        if health.problem != before.problem {
            let words = match health.problem.as_deref() {
                _ if health.is_unasked() => {
                    "Kvorum doesn't poll it because it isn't one of your endpoints"
                }
                Some(problem) => problem,
                None => "it's reachable again",
            };
            journal.remark(node, &format!("{}.", words.trim_end_matches('.')));
        }
        for error in health.errors.iter().filter(|error| !before.errors.contains(error)) {
            if error == NO_LEADER {
                journal
                    .remark(node, "it has no known leader, and it takes a majority to elect one.");
            } else {
                journal.remark(node, &format!("it reports an error: {error}"));
            }
        }
    }

    /// Applies the node's report, trusting it.
    pub(crate) fn apply_report(&mut self, report: &Report, journal: &mut Journal) {
        let (node, term) = (NodeId(report.node), report.term.unwrap_or(self.term));
        let was = self.role;
        if term != self.term {
            (self.term, self.voted_for, self.leader) = (term, None, None);
            self.role = was.filter(|role| *role == Role::Follower);
        }
        self.is_fresh &= report.term.is_none();
        let vote = report.vote.map(NodeId).filter(|vote| Some(*vote) != self.voted_for);
        self.voted_for = vote.or(self.voted_for);
        let follows = report.leader.filter(|leader| *leader != report.node && self.role.is_none());
        let role = report.role.or(follows.map(|_| Role::Follower));
        let role = role.filter(|role| Some(*role) != self.role);
        if let Some(role) = role {
            self.set_role(node, role, journal.now);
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
        let changes = [
            stance.map(|stance| RaftChange::Became { stance, term }),
            vote.map(|candidate| RaftChange::Voted { candidate, term }),
            committed.map(|last| RaftChange::Committed { last, leads }),
        ];
        for change in changes.into_iter().flatten() {
            journal.shift(node, change);
        }
    }

    fn set_role(&mut self, node: NodeId, role: Role, now: Time) {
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
