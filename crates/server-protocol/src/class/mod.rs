//! The state of a class: its participants, their permissions, and the current question.

pub(crate) mod prepared_questions;

use kvorum_playground::tidy;
use serde::{Deserialize, Serialize};

use super::limits::LIMITS;

/// Whether participants may send requests to the cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum RequestPolicy {
    #[default]
    Freely,
    /// One request from each participant every [`RequestPolicy::REST_SECS`] seconds.
    Slowly,
    Never,
}

impl RequestPolicy {
    /// The minimum time between a participant's requests under [`RequestPolicy::Slowly`].
    pub const REST_SECS: u64 = 10;
}

/// A question that the host has asked the class.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClassQuestion {
    /// Distinguishes this question from the class's earlier ones.
    pub number: u32,
    pub text: String,
    pub choices: Vec<String>,
    /// How many participants picked each choice, once the host has revealed the results.
    pub tally: Option<Vec<u32>>,
    /// The index of the correct choice, once it's known.
    pub right: Option<u8>,
    /// The explanation of the correct choice.
    pub because: Option<String>,
    /// Whether a lesson asked the question, in which case the lesson will also withdraw it.
    pub is_of_lesson: bool,
}

impl ClassQuestion {
    /// Whether this question asks the same thing as `other`, and its results are still hidden.
    pub fn is_same(&self, other: &Self) -> bool {
        self.text == other.text
            && self.choices == other.choices
            && self.is_of_lesson == other.is_of_lesson
            && self.tally.is_none()
    }
}

/// The class as everyone sees it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClassView {
    pub request_policy: RequestPolicy,
    /// Whether the host's tab is connected. If it isn't, the server runs the cluster.
    pub has_host: bool,
    pub question: Option<ClassQuestion>,
    /// The client number and name of each participant who gave a name.
    pub names: Vec<(u32, String)>,
    /// Distinguishes this class from earlier ones at the same address, whose questions had the same
    /// numbers.
    pub id: u64,
}

/// A participant, as the host sees it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Person {
    /// The participant's client number, or `None` if all the numbers were taken.
    pub client: Option<u32>,
    /// Empty if the participant didn't give a name.
    pub name: String,
    /// Whether any of the participant's tabs is connected.
    pub is_here: bool,
    /// Whether the participant has answered the current question.
    pub has_answered: bool,
}

/// The class as its host sees it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HostView {
    /// The addresses at which participants can join.
    pub addresses: Vec<String>,
    pub people: Vec<Person>,
    pub class: ClassView,
    /// The votes for each choice of the current question, even before they're revealed. They're
    /// only for saving, because the room may be able to see the host's screen.
    #[serde(default)]
    pub votes: Vec<u32>,
    pub has_ended: bool,
}

impl HostView {
    /// How many participants are connected.
    pub fn connected_count(&self) -> usize {
        self.people.iter().filter(|person| person.is_here).count()
    }

    /// How many participants are being asked the current question, and how many of those have
    /// answered it. Someone who answers and leaves is in both numbers, as their vote is in the tally.
    pub fn counts(&self) -> (usize, usize) {
        let asked = || self.people.iter().filter(|person| person.is_here || person.has_answered);
        (asked().count(), asked().filter(|person| person.has_answered).count())
    }
}

/// A command from the host for its class.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Command {
    /// Sets whether participants may send requests.
    MayAsk(RequestPolicy),
    /// Asks the class a question, replacing the previous one.
    Put { text: String, choices: Vec<String>, is_of_lesson: bool },
    /// Shows everyone how many participants picked each choice.
    Reveal,
    /// Sets the correct choice and its explanation.
    Right { choice: u8, because: Option<String> },
    /// Withdraws the question.
    Withdraw,
    /// Ends the class for everyone.
    End,
}

impl Command {
    /// Builds the command that asks a question, truncating any text or choices beyond the limits.
    /// Returns `None` if the text is blank or fewer than two choices remain.
    pub fn put(text: &str, choices: &[String], is_of_lesson: bool) -> Option<Self> {
        let shorten = |text: &str| tidy(text, LIMITS.question_letters);
        let choices: Vec<_> =
            choices.iter().filter_map(|choice| shorten(choice)).take(LIMITS.choices).collect();
        let text = shorten(text)?;
        (choices.len() >= 2).then_some(Self::Put { text, choices, is_of_lesson })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn choices(texts: &[&str]) -> Vec<String> {
        texts.iter().map(ToString::to_string).collect()
    }

    #[test]
    fn a_question_is_stripped_of_extra_whitespace_control_characters_and_blank_choices() {
        let put = Command::put("  Who\nleads? ", &choices(&["n1", " ", "n2\u{7}"]), false);

        let expected = Command::Put {
            text: "Who leads?".to_string(),
            choices: choices(&["n1", "n2"]),
            is_of_lesson: false,
        };
        assert_eq!(put, Some(expected));
    }

    #[test]
    fn a_question_needs_a_text_and_two_choices() {
        assert_eq!(Command::put("Who?", &choices(&["n1", ""]), false), None);
        assert_eq!(Command::put(" ", &choices(&["n1", "n2"]), false), None);
    }

    #[test]
    fn a_long_question_is_truncated_by_characters() {
        let Some(Command::Put { text, .. }) =
            Command::put(&"é".repeat(9_000), &choices(&["a", "b"]), false)
        else {
            panic!("a question");
        };

        assert_eq!(text.chars().count(), LIMITS.question_letters);
    }
}
