//! Interprets a program's messages as Raft's, whatever the program calls their fields.

use std::mem::discriminant;

use kvorum_raft::{MessageKind, NodeId, Term};

use super::path::Path;
use crate::ProgramValue;
use crate::module::Numbering;

/// A term or an index in a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MessageField {
    Term,
    LastLogIndex,
    LastLogTerm,
    PrevLogIndex,
    PrevLogTerm,
    LeaderCommit,
}

impl MessageField {
    const ALL: [Self; 6] = [
        Self::Term,
        Self::LastLogIndex,
        Self::LastLogTerm,
        Self::PrevLogIndex,
        Self::PrevLogTerm,
        Self::LeaderCommit,
    ];

    pub(super) const fn is_term(self) -> bool {
        matches!(self, Self::Term | Self::LastLogTerm | Self::PrevLogTerm)
    }

    pub(super) const fn paper_name(self) -> &'static str {
        match self {
            Self::Term => "term",
            Self::LastLogIndex => "lastLogIndex",
            Self::LastLogTerm => "lastLogTerm",
            Self::PrevLogIndex => "prevLogIndex",
            Self::PrevLogTerm => "prevLogTerm",
            Self::LeaderCommit => "leaderCommit",
        }
    }
}

/// A test that helps to recognize one kind of message.
#[derive(Clone, Debug)]
pub(super) enum Condition {
    Equals(Path, ProgramValue),
    Has(Path),
    Lacks(Path),
}

impl Condition {
    /// Returns the field whose value this condition tests, unless it only tests for presence.
    pub(super) fn tag_path(&self) -> Option<&Path> {
        match self {
            Self::Equals(path, _) => Some(path),
            Self::Has(_) | Self::Lacks(_) => None,
        }
    }

    pub(super) fn holds_for(&self, message: &ProgramValue) -> bool {
        match self {
            Self::Equals(path, value) => path.get(message) == Some(value),
            Self::Has(path) => path.get(message).is_some(),
            Self::Lacks(path) => path.get(message).is_none(),
        }
    }
}

/// How a program writes one kind of message.
#[derive(Clone, Debug)]
pub(super) struct MessageFormat {
    pub(super) kind: MessageKind,
    pub(super) conditions: Vec<Condition>,
    /// The path of each [`MessageField`], and the offset that converts it to the paper's numbering.
    pub(super) numbers: [(Path, i64); 6],
    pub(super) entries: Path,
    /// Whether the `entries` field holds one entry or nothing, rather than a list.
    pub(super) has_single_entry: bool,
    /// The values with which a response says yes. If there are none, every response of this kind
    /// does.
    pub(super) success_values: Vec<(Path, ProgramValue)>,
}

impl MessageFormat {
    pub(super) fn matches(&self, message: &ProgramValue) -> bool {
        self.conditions.iter().all(|condition| condition.holds_for(message))
    }

    /// Returns the format that uses the paper's names, with the message's kind in `type`.
    pub(super) fn from_paper(kind: MessageKind) -> Self {
        let is_append_response = kind == MessageKind::AppendEntriesResponse;
        let success_flag = Path::new(if is_append_response { "success" } else { "voteGranted" });
        Self {
            kind,
            conditions: vec![Condition::Equals(Path::new("type"), ProgramValue::text(kind.name()))],
            numbers: MessageField::ALL.map(|field| (Path::new(field.paper_name()), 0)),
            entries: Path::new("entries"),
            has_single_entry: false,
            success_values: vec![(success_flag, ProgramValue::Bool(true))],
        }
    }
}

/// How a program writes its messages.
#[derive(Clone, Debug)]
pub struct MessageLayout {
    /// The first format that matches a message applies.
    pub(super) formats: Vec<MessageFormat>,
}

impl Default for MessageLayout {
    fn default() -> Self {
        Self { formats: MessageKind::ALL.map(MessageFormat::from_paper).into() }
    }
}

impl MessageLayout {
    /// Returns the layout of a compiled program, whose engine reports messages under the paper's
    /// names but with the program's own `numbering`.
    pub(super) fn for_module(numbering: Numbering) -> Self {
        use MessageField::{LastLogIndex, LeaderCommit, PrevLogIndex, Term};

        let mut layout = Self::default();
        for format in &mut layout.formats {
            // A response is the result of a call, so the caller knows the term of its request no
            // matter which term the response carries.
            if format.kind.name().ends_with("Response") {
                format.numbers[Term as usize].0 = Path::new("requestTerm");
            }

            for (field, offset) in [
                (LastLogIndex, numbering.last_log_index),
                (PrevLogIndex, numbering.prev_log_index),
                (LeaderCommit, numbering.leader_commit),
            ] {
                format.numbers[field as usize] = match offset {
                    Some(offset) => (Path::new(field.paper_name()), offset.into()),
                    // We can't interpret this index, so use a path that finds nothing.
                    None => (Path::new(""), 0),
                };
            }
        }
        layout
    }

    fn format_of(&self, message: &ProgramValue) -> Option<&MessageFormat> {
        self.formats.iter().find(|format| format.matches(message))
    }

    pub fn kind(&self, message: &ProgramValue) -> Option<MessageKind> {
        self.format_of(message).map(|format| format.kind)
    }

    /// Returns the names of the fields whose values identify the message's kind.
    pub fn tags(&self, message: &ProgramValue) -> Vec<String> {
        let conditions = self.format_of(message).into_iter().flat_map(|format| &format.conditions);
        conditions.filter_map(Condition::tag_path).map(Path::to_string).collect()
    }

    /// Reads a term or an index from a message, in the paper's numbering.
    pub fn number(&self, message: &ProgramValue, field: MessageField) -> Option<u64> {
        let (path, offset) = &self.format_of(message)?.numbers[field as usize];
        path.paper_number(message, *offset)
    }

    /// Returns the program's name for `field`, with dots if it's nested, if `message` has it.
    pub fn name_of(&self, message: &ProgramValue, field: MessageField) -> Option<String> {
        let (path, _) = &self.format_of(message)?.numbers[field as usize];
        path.get(message).map(|_| path.to_string())
    }

    pub fn term(&self, message: &ProgramValue) -> Option<Term> {
        self.number(message, MessageField::Term).map(Term)
    }

    /// Returns the entries that a message carries, without a dummy entry at index 0.
    pub fn entries<'m>(&self, message: &'m ProgramValue) -> Option<&'m [ProgramValue]> {
        let format = self.format_of(message)?;
        let entries: &[ProgramValue] = match format.entries.get(message) {
            Some(entry @ ProgramValue::Record(_)) if format.has_single_entry => {
                std::slice::from_ref(entry)
            }
            None | Some(ProgramValue::Null) if format.has_single_entry => &[],
            list => list?.as_list()?,
        };

        // A previous index of -1 can mean that either a dummy or entry 1 comes first. Only a dummy
        // has a term below 1.
        let (prev_index, offset) = &format.numbers[MessageField::PrevLogIndex as usize];
        let has_dummy_term = |entry: &ProgramValue| match entry.get("term") {
            Some(ProgramValue::Number(term)) => *term < 1.0,
            _ => false,
        };
        let starts_with_dummy = entries.first().is_some_and(has_dummy_term)
            && prev_index.integer(message).is_some_and(|index| index + offset < 0);
        Some(if starts_with_dummy { &entries[1..] } else { entries })
    }

    /// Whether a response grants the vote or accepts the entries. Returns `None` if a field that
    /// would tell us is missing or has the wrong type.
    pub fn consents(&self, message: &ProgramValue) -> Option<bool> {
        let mut is_success = true;
        for (path, success_value) in &self.format_of(message)?.success_values {
            let value = path.get(message)?;
            if discriminant(value) != discriminant(success_value) {
                return None;
            }
            if value != success_value {
                is_success = false;
            }
        }
        Some(is_success)
    }

    /// Returns the term and the candidate of the vote that the sender has cast, according to this
    /// message. A RequestVote implies a vote for its sender, and a response for its receiver.
    pub fn promised_vote(
        &self,
        (from, to): (NodeId, NodeId),
        message: &ProgramValue,
    ) -> Option<(Term, NodeId)> {
        let candidate = match self.kind(message)? {
            MessageKind::RequestVote => from,
            MessageKind::RequestVoteResponse if self.consents(message)? => to,
            _ => return None,
        };
        Some((self.term(message)?, candidate))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_dummy_at_index_0_is_left_out_of_the_entries() {
        let entry = |term| ProgramValue::record([("term", ProgramValue::Number(term))]);

        // Counts the entries that are found in an AppendEntries message that carries two.
        let count_entries = |index_offset, prev_log_index, first_term| {
            let numbering =
                Numbering { prev_log_index: Some(index_offset), ..Numbering::default() };
            let layout = MessageLayout::for_module(numbering);
            let message = ProgramValue::record([
                ("type", ProgramValue::text("AppendEntries")),
                ("prevLogIndex", ProgramValue::Number(prev_log_index)),
                ("entries", ProgramValue::List([entry(first_term), entry(1.0)].into())),
            ]);
            assert_eq!(layout.number(&message, MessageField::PrevLogIndex), Some(0));
            layout.entries(&message).map(<[_]>::len)
        };

        // An entry that follows index -1 is a dummy if its term is below 1.
        assert_eq!(count_entries(0, -1.0, 0.0), Some(1));
        assert_eq!(count_entries(0, -1.0, -1.0), Some(1));
        assert_eq!(count_entries(0, -1.0, 1.0), Some(2));

        // An entry that follows index 0, once the offset is added, is real even in term 0.
        assert_eq!(count_entries(1, -1.0, 0.0), Some(2));
        assert_eq!(count_entries(0, 0.0, 0.0), Some(2));
    }
}
