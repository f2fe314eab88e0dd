//! A teacher's own lesson, ready to be handed out.
//!
//! Recipients don't have the lesson, so a link, a file, or an embed contains its whole text. They
//! all get it from [`OwnLesson::text`], which makes the caller decide about the private notes.

use kvorum_course::{Walkthrough, walkthrough_fragment};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Notes {
    Omitted,
    Included,
}

pub(super) struct OwnLesson {
    private_text: String,
    public_text: String,
    pub(super) has_notes: bool,
}

impl OwnLesson {
    /// Returns `None` if `text` isn't a lesson.
    pub(super) fn parse(text: &str) -> Option<Self> {
        let parsed = Walkthrough::parse(text).ok()?;
        Some(Self {
            private_text: text.to_string(),
            has_notes: parsed.steps.iter().any(|step| !step.notes.is_empty()),
            public_text: parsed.without_notes().to_string(),
        })
    }

    pub(super) fn text(&self, notes: Notes) -> &str {
        match notes {
            Notes::Omitted => &self.public_text,
            Notes::Included => &self.private_text,
        }
    }

    /// The fragment of a link to the lesson, without the `#`.
    pub(super) fn fragment(&self, notes: Notes) -> String {
        walkthrough_fragment(self.text(notes))
    }
}
