//! Reads a program's messages as those of Raft.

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

/// A condition by which a kind of message is recognized.
#[derive(Clone, Debug)]
pub(super) enum Mark {
    Equals(Path, ProgramValue),
    Has(Path),
    Lacks(Path),
}

impl Mark {
    pub(super) fn is_on(&self, message: &ProgramValue) -> bool {
        match self {
            Self::Equals(path, value) => path.get(message) == Some(value),
            Self::Has(path) => path.get(message).is_some(),
            Self::Lacks(path) => path.get(message).is_none(),
        }
    }
}

/// How a program writes one kind of message.
#[derive(Clone, Debug)]
pub(super) struct MessageForm {
    pub(super) kind: MessageKind,
    pub(super) marks: Vec<Mark>,
    /// The path and the offset of each [`MessageField`].
    pub(super) numbers: [(Path, i64); 6],
    pub(super) entries: Path,
    /// Whether that field has one entry or nothing, instead of a list.
    pub(super) has_single_entry: bool,
    /// The values by which a response says yes. Without any, the kind itself does.
    pub(super) consent: Vec<(Path, ProgramValue)>,
}

impl MessageForm {
    pub(super) fn of_paper(kind: MessageKind) -> Self {
        let is_append = kind == MessageKind::AppendEntriesResponse;
        let consent = Path::new(if is_append { "success" } else { "voteGranted" });
        Self {
            kind,
            marks: vec![Mark::Equals(Path::new("type"), ProgramValue::text(kind.name()))],
            numbers: MessageField::ALL.map(|field| (Path::new(field.paper_name()), 0)),
            entries: Path::new("entries"),
            has_single_entry: false,
            consent: vec![(consent, ProgramValue::Bool(true))],
        }
    }
}

/// How a program writes its messages.
#[derive(Clone, Debug)]
pub struct MessageLayout {
    /// The first form that fits a message applies.
    pub(super) forms: Vec<MessageForm>,
}

impl Default for MessageLayout {
    fn default() -> Self {
        Self { forms: MessageKind::ALL.map(MessageForm::of_paper).into() }
    }
}

impl MessageLayout {
    /// A response is one to a call, so its caller knows the term of the request, whatever term the
    /// response has.
    pub(super) fn of_module(numbering: Numbering) -> Self {
        use MessageField::{LastLogIndex, LeaderCommit, PrevLogIndex, Term};
        let mut layout = Self::default();
        for form in &mut layout.forms {
            if form.kind.name().ends_with("Response") {
                form.numbers[Term as usize].0 = Path::new("requestTerm");
            }
            for (index, offset) in [
                (LastLogIndex, numbering.last_log_index),
                (PrevLogIndex, numbering.prev_log_index),
                (LeaderCommit, numbering.leader_commit),
            ] {
                let name = offset.map_or("", |_| index.paper_name());
                form.numbers[index as usize] = (Path::new(name), offset.unwrap_or(0).into());
            }
        }
        layout
    }

    fn form(&self, message: &ProgramValue) -> Option<&MessageForm> {
        self.forms.iter().find(|form| form.marks.iter().all(|mark| mark.is_on(message)))
    }

    pub fn kind(&self, message: &ProgramValue) -> Option<MessageKind> {
        self.form(message).map(|form| form.kind)
    }

    /// The names of the fields whose values tell the message's kind.
    pub fn tags(&self, message: &ProgramValue) -> Vec<String> {
        let marks = self.form(message).into_iter().flat_map(|form| &form.marks);
        let name = |mark: &Mark| match mark {
            Mark::Equals(path, _) => Some(path.to_string()),
            Mark::Has(_) | Mark::Lacks(_) => None,
        };
        marks.filter_map(name).collect()
    }

    /// A number as the paper counts it.
    pub fn number(&self, message: &ProgramValue, field: MessageField) -> Option<u64> {
        let (path, offset) = &self.form(message)?.numbers[field as usize];
        path.count(message, *offset)
    }

    /// The name that a number has in this message, with dots if it is nested.
    pub fn name_of(&self, message: &ProgramValue, field: MessageField) -> Option<String> {
        let (path, _) = &self.form(message)?.numbers[field as usize];
        path.get(message).map(|_| path.to_string())
    }

    pub fn term(&self, message: &ProgramValue) -> Option<Term> {
        self.number(message, MessageField::Term).map(Term)
    }

    /// The entries after [`MessageField::PrevLogIndex`], without a dummy entry at index 0.
    pub fn entries<'m>(&self, message: &'m ProgramValue) -> Option<&'m [ProgramValue]> {
        let form = self.form(message)?;
        let entries = match form.entries.get(message) {
            Some(entry @ ProgramValue::Record(_)) if form.has_single_entry => {
                Some(std::slice::from_ref(entry))
            }
            None | Some(ProgramValue::Null) if form.has_single_entry => Some(&[][..]),
            list => list?.as_list(),
        }?;
        // A previous index of -1 may also mean that entry 1 comes first. Only a dummy has a term
        // below 1.
        let (previous, offset) = &form.numbers[MessageField::PrevLogIndex as usize];
        let is_dummy = |entry: &ProgramValue| match entry.get("term") {
            Some(ProgramValue::Number(term)) => *term < 1.0,
            _ => false,
        };
        let has_dummy = entries.first().is_some_and(is_dummy)
            && previous.integer(message).is_some_and(|index| index + offset < 0);
        Some(&entries[usize::from(has_dummy)..])
    }

    /// Whether a response grants the vote or accepts the entries; `None` if it does not say.
    pub fn consents(&self, message: &ProgramValue) -> Option<bool> {
        self.form(message)?.consent.iter().try_fold(true, |all, (path, yes)| {
            let value =
                path.get(message).filter(|value| discriminant(*value) == discriminant(yes))?;
            Some(all && value == yes)
        })
    }

    /// The term and candidate of the vote that a message promises: the receiver for a granted vote,
    /// the sender for a RequestVote.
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
        for (offset, previous, first_term, length) in [
            (0, -1.0, 0.0, 1),
            (0, -1.0, -1.0, 1),
            (0, -1.0, 1.0, 2),
            (1, -1.0, 0.0, 2),
            (0, 0.0, 0.0, 2),
        ] {
            let numbering = Numbering { prev_log_index: Some(offset), ..Numbering::default() };
            let layout = MessageLayout::of_module(numbering);
            let message = ProgramValue::record([
                ("type", ProgramValue::text("AppendEntries")),
                ("prevLogIndex", ProgramValue::Number(previous)),
                ("entries", ProgramValue::List([entry(first_term), entry(1.0)].into())),
            ]);
            assert_eq!(layout.number(&message, MessageField::PrevLogIndex), Some(0));
            assert_eq!(layout.entries(&message).map(<[_]>::len), Some(length));
        }
    }
}
