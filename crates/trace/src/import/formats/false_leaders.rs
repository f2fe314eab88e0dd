//! Old versions of etcd, such as 3.1, take the sender of a response with a higher term for the
//! leader of that term, and log that. The sender may never have led, so the name is left out.

use std::collections::BTreeMap;

use crate::format::symptom::SymptomKind;
use crate::import::statement::{Fact, Name, ParsedLogs};

/// The last response with a higher term that a node has received.
struct Response {
    sender: Option<Name>,
    term: Option<u64>,
    /// The line in which the node has since lost its leader. A leader in a later line is a real
    /// one.
    lost_in_line: Option<usize>,
    was_named: bool,
}

pub(super) fn retract(logs: &mut ParsedLogs<'_>) {
    let mut responses = BTreeMap::new();
    for statement in logs.runs.iter_mut().flat_map(|run| &mut run.statements) {
        let (node, line) = (statement.speaker, statement.place.line);
        match (&mut statement.fact, responses.get_mut(&node)) {
            (Fact::Symptom(symptom), _)
                if symptom.kind == SymptomKind::HigherTerm
                    && symptom.words.contains("Resp message") =>
            {
                let (sender, term) = (symptom.peer, symptom.peer_term);
                responses
                    .insert(node, Response { sender, term, lost_in_line: None, was_named: false });
            }
            (Fact::Symptom(symptom), Some(response))
                if matches!(symptom.kind, SymptomKind::LostLeader | SymptomKind::StepDown) =>
            {
                response.lost_in_line.get_or_insert(line);
                if response.was_named && symptom.peer == response.sender {
                    symptom.peer = None;
                }
            }
            (Fact::State(report), Some(response)) if report.leader.is_some() => {
                response.was_named = (report.leader, report.term)
                    == (response.sender, response.term)
                    && response.lost_in_line.is_none_or(|lost| lost == line);
                if response.was_named {
                    report.leader = None;
                }
            }
            _ => {}
        }
    }
}
