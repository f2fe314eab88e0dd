//! Applies members' answers to status and health requests.

use std::sync::Arc;

use kvorum_determinism::time::Duration;
use kvorum_raft::{NodeId, Note, StepDown, Term};
use kvorum_sim::cluster::{RaftChange, RoleKind};

use super::cluster::Cluster;
use super::member::{Log, Member};
use super::trace::{Health, Role, Status};

/// The maximum age of a member's status answer.
const MAX_STATUS_AGE: Duration = Duration::from_millis(1_500);

impl Cluster {
    pub(super) fn apply_status(&mut self, status: &Status) {
        let node = NodeId(status.node);
        if self.system().is_endpoints() {
            return self.apply_api_status(node, status);
        }
        self.judges.status(self.when(), node, status.term, status.commit_index);
        let leads = status.leader == Some(status.node);
        let Some(member) = self.members.get_mut(&node) else { return };
        if status.term < member.term {
            // The answer is older than messages that were observed since.
            return;
        }
        if status.term > member.term {
            (member.term, member.voted_for) = (status.term, None);
            member.role = None;
        }
        let heard_of = member.heard_of;
        member.leader = status.leader.map(NodeId).or(member.leader);
        member.commit_index = member.commit_index.max(status.commit_index);
        member.last_applied = member.last_applied.max(status.last_applied);
        member.log.reaches(status.commit_index);
        if leads && !member.is_leader() {
            (member.role, member.leads_since) = (Some(Role::Leader), self.now);
        } else if !leads && member.is_leader() {
            // It may have been asked just before it was elected.
            if self.now.since(member.leads_since) > MAX_STATUS_AGE {
                (member.role, member.leader) = (Some(Role::Follower), status.leader.map(NodeId));
                // The term that a member reports may be that of its log.
                let heard = heard_of.filter(|(term, _)| *term > status.term);
                let (term, why) = match heard {
                    Some((term, from)) => (Term(term), StepDown::HigherTerm { from }),
                    None => (Term(status.term), StepDown::NoQuorum),
                };
                self.note(node, Note::SteppedDown { led: true, term, why });
            }
        } else if member.role.is_none() {
            member.role = Some(Role::Follower);
        }
    }

    /// Applies the status of a member whose messages are not observed: its latest answer is the only information.
    fn apply_api_status(&mut self, node: NodeId, status: &Status) {
        // The term is that of the last applied entry. So a new leader reports its predecessor's term at first.
        let names_other = |it: &Member| it.leader.is_some_and(|leader| leader != node);
        let is_term_of_other =
            self.members.values().any(|it| it.term == status.term && names_other(it));
        let Some(member) = self.members.get_mut(&node) else { return };
        let leads = status.leader == Some(status.node);
        let (led, committed) = (member.is_leader(), member.commit_index);
        let is_new_term = member.term != status.term;
        // A member that knows no leader may be a follower or a candidate.
        member.role = status.leader.map(|_| if leads { Role::Leader } else { Role::Follower });
        (member.term, member.leader) = (status.term, status.leader.map(NodeId));
        (member.commit_index, member.last_applied) = (status.commit_index, status.last_applied);
        member.log = Log::default();
        member.log.reaches(status.commit_index);
        let term = Term(status.term);
        match (led, leads) {
            (true, false) if status.leader.is_none() => self.remark(node, "it no longer leads."),
            (true, false) => {
                self.shift(node, RaftChange::Became { stance: RoleKind::Follower, term })
            }
            (false, true) if is_term_of_other => {}
            (_, true) if !led || is_new_term => {
                self.shift(node, RaftChange::Became { stance: RoleKind::Leader, term });
            }
            (_, true) if status.commit_index > committed => {
                self.shift(node, RaftChange::Committed { last: status.commit_index, leads });
            }
            _ => {}
        }
    }

    pub(super) fn apply_health(&mut self, health: &Health) {
        let (node, now) = (NodeId(health.node), self.now);
        let member = self.members.entry(node).or_insert_with(|| Member::new(now));
        let before = member.health.replace(Arc::new(health.clone())).unwrap_or_default();
        if health.problem.is_some() {
            (member.role, member.leader) = (None, None);
        }
        if health.problem != before.problem {
            let words = health.problem.as_deref().unwrap_or("it answers again");
            self.remark(node, &format!("{}.", words.trim_end_matches('.')));
        }
        for error in health.errors.iter().filter(|error| !before.errors.contains(error)) {
            self.remark(node, &format!("it reports an error: {error}"));
        }
    }
}
