//! Judges the reports that nodes write about their own state.

use kvorum_raft::NodeId;

use super::{EventStamp, Judges};
use crate::format::{Report, Role};

impl Judges {
    /// Judges a role and a vote only if the same report names their term.
    pub(crate) fn record_report(&mut self, when: EventStamp, report: &Report) {
        let node = NodeId(report.node);
        if report.after_gap {
            self.restarts(node);
        }
        let (term, commit, _) = self.last_reports.get(&node).copied().unwrap_or_default();
        self.status(when, node, report.term.unwrap_or(term), report.commit_index.unwrap_or(commit));
        let Some(term) = report.term.filter(|term| *term > 0) else { return };
        if report.role == Some(Role::Leader) {
            self.leads(when, node, term);
        }
        if let Some(candidate) = report.vote {
            self.votes(when, node, NodeId(candidate), term);
        }
    }
}
