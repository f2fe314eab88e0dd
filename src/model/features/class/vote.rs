//! A participant's latest vote. The browser stores it, so that all of its tabs show the same one.

use kvorum_determinism::digest::Digest;
use kvorum_server_protocol::{ClassQuestion, ClassView};

/// A choice, along with enough about its question to never apply it to another one.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Vote {
    pub(super) choice: u8,
    class_id: u64,
    question_number: u32,
    /// See [`wording_digest`].
    wording: u64,
}

impl Vote {
    /// Votes on the class's current question. Returns `None` if there's no such question or choice.
    pub(super) fn new(class: &ClassView, choice: usize) -> Option<Self> {
        let question = class.question.as_ref()?;
        if choice >= question.choices.len() {
            return None;
        }

        Some(Self {
            choice: choice.try_into().ok()?,
            class_id: class.id,
            question_number: question.number,
            wording: wording_digest(question),
        })
    }

    /// Whether this vote was cast on the class's current question.
    pub(super) fn is_current(&self, class: &ClassView) -> bool {
        Self::new(class, self.choice.into()) == Some(*self)
    }

    /// Whether the host is repeating this vote's question because a restart of the server lost it.
    /// `earlier_class_id` is the class in which this tab last saw a question, which tells a restart
    /// from next week's lecture.
    pub(super) fn was_lost_in_restart(&self, class: &ClassView, earlier_class_id: u64) -> bool {
        let Some(question) = &class.question else { return false };
        let has_restarted = self.class_id == earlier_class_id && self.class_id != class.id;

        // A restarted server numbers its questions from 1 again.
        has_restarted
            && question.number <= self.question_number
            && wording_digest(question) == self.wording
    }

    pub(super) fn to_stored(self) -> String {
        let Self { choice, class_id, question_number, wording } = self;
        format!("{choice} {class_id} {question_number} {wording}")
    }

    /// Parses the output of [`Self::to_stored`].
    pub(super) fn parse(stored: &str) -> Option<Self> {
        let mut fields = stored.split(' ');
        Some(Self {
            choice: fields.next()?.parse().ok()?,
            class_id: fields.next()?.parse().ok()?,
            question_number: fields.next()?.parse().ok()?,
            wording: fields.next()?.parse().ok()?,
        })
    }
}

/// Hashes a question's text and its choices in order, since a vote is a position in that list.
fn wording_digest(question: &ClassQuestion) -> u64 {
    let wording = format!("{}\n{}", question.text, question.choices.join("\n"));
    Digest::of(wording.as_bytes()).0
}
