//! Reads the Raft fields of a program's memory. A program that uses the names of the paper's Figure 2 is displayed and
//! judged like the built-in Raft.
//!
//! | field | what it is |
//! |---|---|
//! | `state` | `"follower"`, `"candidate"` or `"leader"` |
//! | `currentTerm`, `commitIndex` | numbers |
//! | `votedFor` | the name of a node, or `null` |
//! | `log` | a list of entries `{ term, … }`; the first has the index 1, and one of term 0 before it counts as index 0 |

use std::fmt;
use std::sync::Arc;

use kvorum_raft::{Data, Entry, Index, MessageKind, NodeId, Payload, Term};

use super::translation::entry_for_raft;
use crate::program::ProgramValue;

/// The paper's three states of a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RoleKind {
    Follower,
    Candidate,
    Leader,
}

impl RoleKind {
    fn named(name: &str) -> Option<Self> {
        let all = [Self::Follower, Self::Candidate, Self::Leader];
        all.into_iter().find(|stance| stance.to_string().eq_ignore_ascii_case(name))
    }
}

/// `follower`, `candidate`, `leader`.
impl fmt::Display for RoleKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Follower => "follower",
            Self::Candidate => "candidate",
            Self::Leader => "leader",
        })
    }
}

/// The Raft fields of a program's memory. Missing fields are `None` or empty.
#[derive(Clone, Debug, Default)]
pub struct RaftFields {
    pub stance: Option<RoleKind>,
    pub current_term: Option<Term>,
    pub voted_for: Option<NodeId>,
    pub log: Arc<Vec<Entry>>,
    pub commit_index: Option<Index>,
    /// The list that `log` was made of.
    items: Arc<[ProgramValue]>,
    /// In a mixed cluster: the log as the built-in Raft would store it.
    translated: Option<Arc<Vec<Entry>>>,
}

impl RaftFields {
    pub(in crate::cluster) fn new(is_mixed: bool) -> Self {
        Self { translated: is_mixed.then(Arc::default), ..Self::default() }
    }

    /// The log in a form that is comparable with every other node's, including those of the built-in Raft.
    pub fn comparable_log(&self) -> &[Entry] {
        self.translated.as_ref().unwrap_or(&self.log)
    }

    /// The entries of the log as the program wrote them.
    pub fn log_items(&self) -> &[ProgramValue] {
        &self.items[begins_at_zero(&self.items)..]
    }

    /// Updates the fields from `memory`.
    pub(in crate::cluster) fn update(&mut self, memory: &ProgramValue) {
        let number = |name: &str| memory.get(name).and_then(ProgramValue::as_whole);
        let text = |name: &str| memory.get(name).and_then(ProgramValue::as_str);
        self.stance = text("state").and_then(RoleKind::named);
        self.current_term = number("currentTerm").map(Term);
        self.voted_for = text("votedFor").and_then(node_named);
        self.commit_index = number("commitIndex").and_then(Index::new);
        let Some(ProgramValue::List(items)) = memory.get("log") else {
            (self.log, self.items) = (Arc::default(), Arc::default());
            self.translated = self.translated.take().map(|_| Arc::default());
            return;
        };
        if !Arc::ptr_eq(items, &self.items) && *items != self.items {
            let same = items.iter().zip(self.items.iter()).take_while(|(one, other)| one == other);
            let (same, zero) = (same.count(), begins_at_zero(items));
            let kept =
                if zero == begins_at_zero(&self.items) { same.saturating_sub(zero) } else { 0 };
            let log = Arc::make_mut(&mut self.log);
            log.truncate(kept);
            log.extend(items.iter().skip(zero + kept).map(entry));
            if let Some(log) = self.translated.as_mut().map(Arc::make_mut) {
                log.truncate(kept);
                log.extend(items.iter().skip(zero + kept).map(entry_for_raft));
            }
        }
        self.items = Arc::clone(items);
    }

    /// Whether the program says that it leads.
    pub fn is_leader(&self) -> bool {
        self.stance == Some(RoleKind::Leader)
    }
}

/// 1 if the log starts with a dummy entry of term 0, else 0. Many programs use one so that indexes start at 1.
fn begins_at_zero(items: &[ProgramValue]) -> usize {
    let first = items.first().and_then(|first| first.get("term")?.as_whole());
    usize::from(first == Some(0))
}

/// Converts an entry for the judges: its term, and its other fields as text.
fn entry(item: &ProgramValue) -> Entry {
    let term = Term(item.get("term").and_then(ProgramValue::as_whole).unwrap_or_default());
    let rest = match item {
        ProgramValue::Record(fields) => ProgramValue::Record(
            fields.iter().filter(|(name, _)| **name != *"term").cloned().collect(),
        ),
        other => other.clone(),
    };
    let rest = match &rest {
        // Most programs use `{ term, command }`.
        ProgramValue::Record(fields) if fields.len() == 1 => &fields[0].1,
        rest => rest,
    };
    match rest {
        ProgramValue::Null => Entry { term, payload: Payload::Noop },
        rest => Entry { term, payload: Payload::Command(Data::new(rest.to_string().into_bytes())) },
    }
}

/// Parses a node's name, such as `n2`.
fn node_named(name: &str) -> Option<NodeId> {
    name.strip_prefix('n')?.parse().ok().map(NodeId)
}

/// The paper's kind of a program's message, by its `type`.
pub(in crate::cluster) fn kind_of(message: &ProgramValue) -> Option<MessageKind> {
    let name = message.get("type")?.as_str()?;
    MessageKind::ALL.into_iter().find(|kind| kind.name() == name)
}

/// The term and candidate of the vote that a message promises: the receiver for a granted vote, the sender for a
/// RequestVote.
pub(in crate::cluster) fn promised_vote(
    from: NodeId,
    to: NodeId,
    message: &ProgramValue,
) -> Option<(Term, NodeId)> {
    let term = Term(message.get("term")?.as_whole()?);
    match kind_of(message)? {
        MessageKind::RequestVote => Some((term, from)),
        MessageKind::RequestVoteResponse => match message.get("voteGranted")? {
            ProgramValue::Bool(true) => Some((term, to)),
            _ => None,
        },
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn item(term: f64, command: &str) -> ProgramValue {
        ProgramValue::record([
            ("term", ProgramValue::Number(term)),
            ("command", ProgramValue::text(command)),
        ])
    }

    fn memory(log: &[ProgramValue]) -> ProgramValue {
        ProgramValue::record([
            ("state", ProgramValue::text("Leader")),
            ("currentTerm", ProgramValue::Number(3.0)),
            ("votedFor", ProgramValue::text("n2")),
            ("commitIndex", ProgramValue::Number(0.0)),
            ("log", ProgramValue::List(log.into())),
        ])
    }

    #[test]
    fn the_papers_names_are_understood() {
        let mut shown = RaftFields::default();
        shown.update(&memory(&[item(1.0, "a"), item(3.0, "b")]));
        assert!(shown.is_leader());
        assert_eq!((shown.current_term, shown.voted_for), (Some(Term(3)), Some(NodeId(2))));
        assert_eq!((shown.commit_index, shown.log.len()), (None, 2));
        shown.update(&ProgramValue::Null);
        assert_eq!((shown.stance, shown.current_term, shown.log.len()), (None, None, 0));
    }

    /// Incremental updates must give the same result as reading the log from scratch.
    #[test]
    fn a_log_is_followed_through_every_change() {
        let (zero, a, b, c) = (item(0.0, ""), item(1.0, "a"), item(1.0, "b"), item(2.0, "c"));
        let logs: [&[ProgramValue]; 8] = [
            &[],
            std::slice::from_ref(&a),
            &[a.clone(), b.clone()],
            &[a.clone(), c.clone(), b.clone()],
            std::slice::from_ref(&zero),
            &[zero.clone(), a.clone(), b.clone()],
            &[zero.clone(), a.clone()],
            &[c.clone(), a.clone()],
        ];
        for from in logs {
            for to in logs {
                let (mut followed, mut fresh) = (RaftFields::default(), RaftFields::default());
                followed.update(&memory(from));
                followed.update(&memory(to));
                fresh.update(&memory(to));
                assert_eq!(followed.log, fresh.log, "{from:?} to {to:?}");
                assert_eq!(fresh.log.iter().filter(|entry| entry.term == Term(0)).count(), 0);
            }
        }
    }
}
