//! The talks that a browser stores.

use serde::{Deserialize, Serialize};

use crate::course_file::lesson::Slug;

const VERSION: u32 = 1;

/// The files of a teacher's talks, the one that was changed last first.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Talks {
    version: u32,
    talks: Vec<StoredTalk>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct StoredTalk {
    id: Slug,
    text: String,
}

impl Default for Talks {
    fn default() -> Self {
        Self { version: VERSION, talks: Vec::new() }
    }
}

impl Talks {
    pub fn parse(text: &str) -> Option<Self> {
        serde_json::from_str(text).ok().filter(|talks: &Self| talks.version == VERSION)
    }

    pub fn to_text(&self) -> String {
        serde_json::to_string(self).unwrap_or_default()
    }

    pub fn texts(&self) -> impl Iterator<Item = &str> {
        self.talks.iter().map(|talk| talk.text.as_str())
    }

    /// Stores a talk's file as the first, in place of the one with the same id.
    pub fn keep(&mut self, id: &Slug, text: String) {
        self.delete(id);
        self.talks.insert(0, StoredTalk { id: id.clone(), text });
    }

    pub fn delete(&mut self, id: &Slug) {
        self.talks.retain(|talk| talk.id != *id);
    }
}
