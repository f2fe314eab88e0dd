//! Works around a quirk in old versions of etcd, such as 3.1.
//!
//! When a node receives a response with a higher term, it logs the sender as that term's leader.
//! The sender may never have been the leader, so we remove the claim. Here, b2 may be a follower:
//!
//! ```text
//! a1 [term: 5] received a MsgAppResp message with higher term from b2 [term: 6]
//! raft.node: a1 changed leader from a1 to b2 at term 6
//! ```
//!
//! This applies to logs from every version of etcd. The claim is kept if the node logged the loss
//! of its leader in a separate line between the response and the claim.

use std::collections::BTreeMap;

use kvorum_trace::SymptomKind;

use crate::statement::{Fact, NameId, ParsedLogs};

struct HigherTermResponse {
    sender: Option<NameId>,
    term: Option<u64>,
    /// The line in which the node then lost its leader. A leader in a later line is real.
    lost_in_line: Option<usize>,
    /// Whether the node's latest claim about its leader was the false one.
    was_named_leader: bool,
}

/// Removes each false claim that a response's sender is the leader, as well as that name from later
/// lines about losing the leader.
pub(super) fn retract(logs: &mut ParsedLogs<'_>) {
    // Each node's latest response with a higher term.
    let mut responses = BTreeMap::new();
    for statement in logs.runs.iter_mut().flat_map(|run| &mut run.statements) {
        let node = statement.writer;
        let line = statement.source_line.line;
        match (&mut statement.fact, responses.get_mut(&node)) {
            // First, the node receives a response with a higher term.
            (Fact::Symptom(symptom), _)
                if symptom.kind == SymptomKind::HigherTerm
                    && symptom.text.contains("Resp message") =>
            {
                let response = HigherTermResponse {
                    sender: symptom.peer,
                    term: symptom.peer_term,
                    lost_in_line: None,
                    was_named_leader: false,
                };
                responses.insert(node, response);
            }
            // It then loses its old leader, or later on, the false one.
            (Fact::Symptom(symptom), Some(response))
                if matches!(symptom.kind, SymptomKind::LostLeader | SymptomKind::StepDown) =>
            {
                response.lost_in_line.get_or_insert(line);
                if response.was_named_leader && symptom.peer == response.sender {
                    symptom.peer = None;
                }
            }
            // It names a leader, which is false if it only echoes the response.
            (Fact::State(report), Some(response)) if report.leader.is_some() => {
                response.was_named_leader = report.leader == response.sender
                    && report.term == response.term
                    && response.lost_in_line.is_none_or(|lost_line| lost_line == line);
                if response.was_named_leader {
                    report.leader = None;
                }
            }
            _ => {}
        }
    }
}
