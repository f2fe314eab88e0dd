//! The facts about nodes that run a program. Kvorum sees only their memories, so a fact says what
//! changed and never why.

use std::fmt;

use kvorum_raft::{NodeId, Term, count};

use super::fact::{FactKind, Fault, Topic};
use crate::cluster::{Action, Hop, ProgramStep, RaftFields, RoleKind};
use crate::counts::counted;

/// A change in the Raft fields of a program's memory. The term is 0 for a program without terms.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RaftChange {
    Became { stance: RoleKind, term: Term },
    Voted { candidate: NodeId, term: Term },
    Deleted { first: u64, last: u64 },
    Appended { first: u64, last: u64, leads: bool },
    Committed { last: u64, leads: bool },
}

impl ProgramStep {
    /// The changes that the step made. The state that a node reads from its disk at a start is no
    /// change.
    #[inline(never)]
    pub fn shifts(&self) -> Vec<RaftChange> {
        let Self { before, after, .. } = self;
        let (term, leads) = (after.current_term.unwrap_or_default(), after.is_leader());
        let became = after.stance.map(|stance| RaftChange::Became { stance, term });
        let follows = after.stance == Some(RoleKind::Follower);
        if self.memory.is_none() {
            return became.filter(|_| !follows).into_iter().collect();
        }
        let is_new_term = after.current_term != before.current_term;
        let vote = after.voted_for.filter(|_| is_new_term || after.voted_for != before.voted_for);
        let first = same_entries(before, after) + 1;
        let (had, has) = (before.log.len() as u64, after.log.len() as u64);
        let last = count(after.commit_index);
        let changes = [
            became.filter(|_| after.stance != before.stance || (is_new_term && !follows)),
            vote.map(|candidate| RaftChange::Voted { candidate, term }),
            (first <= had).then_some(RaftChange::Deleted { first, last: had }),
            (first <= has).then_some(RaftChange::Appended { first, last: has, leads }),
            (after.commit_index > before.commit_index)
                .then_some(RaftChange::Committed { last, leads }),
        ];
        changes.into_iter().flatten().collect()
    }
}

/// The length of the logs' common prefix.
fn same_entries(one: &RaftFields, other: &RaftFields) -> u64 {
    let (one, other) = (&one.log[..], &other.log[..]);
    if std::ptr::eq(one, other) {
        return one.len() as u64;
    }
    one.iter().zip(other).take_while(|(one, other)| one == other).count() as u64
}

impl RaftChange {
    pub(super) fn topic(self) -> Topic {
        match self {
            Self::Became { .. } | Self::Voted { .. } => Topic::Election,
            Self::Deleted { .. } | Self::Appended { .. } => Topic::Replication,
            Self::Committed { .. } => Topic::Commit,
        }
    }

    pub(super) fn is_detail(self, node: NodeId) -> bool {
        match self {
            Self::Voted { candidate, .. } => candidate == node,
            Self::Committed { leads, .. } => !leads,
            _ => false,
        }
    }

    /// Writes its sentence.
    #[inline(never)]
    pub(super) fn write(self, f: &mut fmt::Formatter<'_>, node: NodeId) -> fmt::Result {
        let with = |word: &str, term: Term| match term.0 {
            0 => String::new(),
            _ => format!(" {word} term {term}"),
        };
        let entries = |first: u64, last: u64| {
            if first == last {
                format!("entry {first}")
            } else {
                format!("entries {first} to {last}")
            }
        };
        let words = match self {
            Self::Became { stance: RoleKind::Leader, term } => {
                format!("becomes leader{}", with("of", term))
            }
            Self::Became { stance: RoleKind::Candidate, term } => {
                format!("starts an election{}", with("for", term))
            }
            Self::Became { term, .. } => format!("becomes a follower{}", with("in", term)),
            Self::Voted { candidate, term } if candidate == node => {
                format!("votes for itself{}", with("in", term))
            }
            Self::Voted { candidate, term } => format!("votes for {candidate}{}", with("in", term)),
            Self::Deleted { first, last } => {
                format!("deletes {} from its log", entries(first, last))
            }
            Self::Appended { first, last, .. } => {
                format!("appends {} to its log", entries(first, last))
            }
            Self::Committed { last, .. } => format!("considers entry {last} committed"),
        };
        write!(f, "{node} {words}.")
    }
}

impl FactKind {
    /// The sentence for a cluster with programs, which may have no leaders, terms or logs; `None`
    /// if the usual one is true there.
    #[inline(never)]
    pub fn in_general_words(&self) -> Option<String> {
        Some(match self {
            Self::Request { hop: Hop::Redirected { by, leader }, .. } => match leader {
                Some(to) => format!("{by} redirects the client to {to}."),
                None => format!("{by} tells the client to try another node."),
            },
            Self::Fault(Fault::Wiped(node)) => {
                format!("{node}'s disk is wiped, erasing everything it had saved.")
            }
            _ => return None,
        })
    }
}

impl Action {
    /// Its text for labels and sentences: the command, but only the length of a program, as in
    /// `program n1 (234 lines)`.
    pub fn label(&self) -> String {
        let Self::Program { nodes, source } = self else { return self.to_string() };
        let nodes: String = nodes.iter().map(|node| format!(" {node}")).collect();
        if let Some(module) = source.module() {
            return format!("program{nodes} (Go, {})", module.part);
        }
        let lines = counted(source.text().lines().count() as u64, "line", "lines");
        format!("program{nodes} ({lines})")
    }
}
