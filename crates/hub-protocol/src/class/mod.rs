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

/// A question that is put to all.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClassQuestion {
    /// Counts the questions of the class.
    pub number: u32,
    pub text: String,
    pub choices: Vec<String>,
    /// How often each was chosen, once the host has revealed it.
    pub tally: Option<Vec<u32>>,
    /// The right choice, once it is known.
    pub right: Option<u8>,
    /// Why it is right.
    pub because: Option<String>,
    /// Whether a lesson asks the question, and will also withdraw it.
    pub is_of_lesson: bool,
}

impl ClassQuestion {
    /// Whether it equals another question, and its answers have not been revealed.
    pub fn is_same(&self, other: &Self) -> bool {
        (&self.text, &self.choices) == (&other.text, &other.choices)
            && self.is_of_lesson == other.is_of_lesson
            && self.tally.is_none()
    }
}

/// The class as everybody sees it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClassView {
    pub may_ask: RequestPolicy,
    /// Whether the host's page is connected. Without it, the hub runs the cluster.
    pub has_host: bool,
    pub question: Option<ClassQuestion>,
    /// The participants who gave a name, each with the client number and the name.
    pub names: Vec<(u32, String)>,
}

/// A participant, as the host sees it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Person {
    /// Its client number; `None` if all numbers are taken.
    pub client: Option<u32>,
    /// Empty if it gave none.
    pub name: String,
    /// Whether its page is connected.
    pub is_here: bool,
    /// Whether it has answered the question.
    pub has_answered: bool,
}

/// The class as its host sees it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HostView {
    /// The addresses of the class for participants.
    pub addresses: Vec<String>,
    pub people: Vec<Person>,
    pub class: ClassView,
    pub has_ended: bool,
}

impl HostView {
    /// How many participants are connected, and how many of those have answered the question.
    pub fn counts(&self) -> (usize, usize) {
        let here = || self.people.iter().filter(|person| person.is_here);
        (here().count(), here().filter(|person| person.has_answered).count())
    }
}

/// A command from the host for its class.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Command {
    MayAsk(RequestPolicy),
    /// Asks everybody a question, in place of the previous one.
    Put {
        text: String,
        choices: Vec<String>,
        is_of_lesson: bool,
    },
    /// Shows everybody how often each choice was made.
    Reveal,
    /// The right choice, and why it is right.
    Right {
        choice: u8,
        because: Option<String>,
    },
    /// Withdraws the question.
    Withdraw,
    /// Ends the class for all.
    End,
}

impl Command {
    /// The command that puts a question; `None` without a text or two choices. Texts and choices
    /// beyond the limits are cut off.
    pub fn put(text: &str, choices: &[String], is_of_lesson: bool) -> Option<Self> {
        let tidy = |text: &str| tidy(text, LIMITS.question_letters);
        let choices: Vec<_> =
            choices.iter().filter_map(|choice| tidy(choice)).take(LIMITS.choices).collect();
        let text = tidy(text)?;
        (choices.len() >= 2).then_some(Self::Put { text, choices, is_of_lesson })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_question_is_short_and_has_answers() {
        let choices = |texts: &[&str]| texts.iter().map(ToString::to_string).collect::<Vec<_>>();
        let put = Command::put("  Who\nleads? ", &choices(&["n1", " ", "n2\u{7}"]), false);
        let expected = Command::Put {
            text: "Who leads?".to_string(),
            choices: choices(&["n1", "n2"]),
            is_of_lesson: false,
        };
        assert_eq!(put, Some(expected));
        assert_eq!(Command::put("Who?", &choices(&["n1", ""]), false), None);
        assert_eq!(Command::put(" ", &choices(&["n1", "n2"]), false), None);
        let Some(Command::Put { text, .. }) =
            Command::put(&"é".repeat(9_000), &choices(&["a", "b"]), false)
        else {
            panic!("a question");
        };
        assert_eq!(text.chars().count(), LIMITS.question_letters);
    }
}
