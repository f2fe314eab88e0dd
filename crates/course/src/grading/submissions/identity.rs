//! A student's identity, according to a learning platform or a form.
//!
//! It is a type of its own because the released types of homework can't get new fields.

use crate::homework::names::unordered_key;

/// A student's name, email address and id. Each is empty if it is unknown.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Identity {
    pub name: String,
    pub email: String,
    /// A platform's number for the student, or the student id or login in a table.
    pub id: String,
}

impl Identity {
    /// Whether an email address or an id tells this student from a namesake.
    pub fn is_unique(&self) -> bool {
        !self.email.is_empty() || !self.id.is_empty()
    }

    /// Whether `text` is this student's full name, email address, or ID.
    pub fn is_called(&self, text: &str) -> bool {
        let words = unordered_key(text);
        if words.is_empty() {
            return false;
        }
        words == unordered_key(&self.name)
            || text.eq_ignore_ascii_case(&self.email)
            || text == self.id
    }

    /// The email address and the id, as far as they are known.
    pub fn contact(&self) -> String {
        let gap = if self.email.is_empty() || self.id.is_empty() { "" } else { ", " };
        format!("{}{gap}{}", self.email, self.id)
    }
}

/// The words of a text, in lowercase and without punctuation.
pub(crate) fn words(text: &str) -> Vec<String> {
    let words = text.split(|letter: char| !letter.is_alphanumeric());
    words.filter(|word| !word.is_empty()).map(str::to_lowercase).collect()
}
