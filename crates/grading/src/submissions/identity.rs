//! A student's identity, according to a learning platform or a form.

use kvorum_course::names::unordered_key;

/// A student's name, email address, and ID. Each is empty if it's unknown.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Identity {
    pub name: String,
    pub email: String,
    /// A platform's number for the student, or the student ID or login in a table.
    pub id: String,
}

impl Identity {
    /// Whether we have an email address or an ID to distinguish this student from a namesake.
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

    /// Joins the email address and the ID with a comma, leaving out whichever is unknown.
    pub fn contact(&self) -> String {
        let separator = if self.email.is_empty() || self.id.is_empty() { "" } else { ", " };
        format!("{}{separator}{}", self.email, self.id)
    }
}

/// Splits a text into lowercase words, dropping the punctuation.
pub(crate) fn lowercase_words(text: &str) -> Vec<String> {
    let words = text.split(|c: char| !c.is_alphanumeric());
    words.filter(|word| !word.is_empty()).map(str::to_lowercase).collect()
}
