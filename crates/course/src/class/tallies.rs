//! Keeps a record of how classes have answered questions. The Kvorum server forgets a question as
//! soon as the next one is asked, so the host's browser stores the counts. It doesn't store any
//! names.

use kvorum_hub_protocol::{ClassQuestion, HostView};
use serde::{Deserialize, Serialize};

use crate::csv_table::{as_csv, optional_cell};

/// The version of the storage format. Any other version is rejected.
const VERSION: u32 = 1;

/// The most questions to keep. Beyond this, the oldest ones are dropped.
const MAX_QUESTIONS: usize = 500;

/// The questions that classes have answered, oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Tallies(Vec<Tally>);

/// How one class answered one question.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Tally {
    /// Identifies the class, because each class numbers its questions from 1.
    class: u64,
    /// The date and time of the first answer, formatted for display.
    asked: String,
    /// The question as it was last seen. It has counts only if the host revealed the answers.
    question: ClassQuestion,
    /// How many people answered.
    answered: usize,
}

/// The storage format.
#[derive(Serialize, Deserialize)]
struct SavedTallies {
    kvorum_tallies: u32,
    tallies: Vec<Tally>,
}

impl Tallies {
    /// Records or updates the answers to a class's current question, once there are any. `now` is
    /// the date and time to show.
    pub fn note(&mut self, class: u64, view: &HostView, now: &str) {
        let Some(question) = view.class.question.clone() else { return };
        let answered = view.people.iter().filter(|person| person.has_answered).count();

        if let Some(last) = self.0.last_mut()
            && last.class == class
            && last.question.number == question.number
        {
            last.question = question;
            last.answered = answered;
        } else if answered > 0 {
            self.0.push(Tally { class, asked: now.to_string(), question, answered });
        }

        let excess = self.0.len().saturating_sub(MAX_QUESTIONS);
        self.0.drain(..excess);
    }

    /// Returns the number of recorded questions, across all classes.
    pub fn count(&self) -> usize {
        self.0.len()
    }

    /// The questions that this class has answered.
    pub fn of_class(&self, class: u64) -> impl Iterator<Item = &ClassQuestion> {
        self.0.iter().filter(move |tally| tally.class == class).map(|tally| &tally.question)
    }

    /// Exports the tallies as CSV, with one row for each choice of each question.
    pub fn to_csv(&self) -> String {
        let header = ["asked", "number", "question", "answer", "right", "votes", "answered"];
        let mut records = vec![header.map(str::to_string).to_vec()];
        for Tally { asked, question, answered, .. } in &self.0 {
            let ClassQuestion { number, text, choices, tally, right, .. } = question;
            records.extend(choices.iter().enumerate().map(|(index, choice)| {
                vec![
                    asked.clone(),
                    number.to_string(),
                    text.clone(),
                    choice.clone(),
                    optional_cell(right.map(|right| usize::from(right) == index)),
                    optional_cell(tally.as_ref().and_then(|votes| votes.get(index))),
                    answered.to_string(),
                ]
            }));
        }
        as_csv(records, None)
    }

    /// Serializes the tallies for the browser's storage.
    pub fn to_text(&self) -> String {
        let saved = SavedTallies { kvorum_tallies: VERSION, tallies: self.0.clone() };
        serde_json::to_string(&saved).unwrap_or_default()
    }

    /// Parses the output of [`Tallies::to_text`], unless it's damaged or from another version.
    pub fn parse(text: &str) -> Option<Self> {
        let SavedTallies { kvorum_tallies, tallies } = serde_json::from_str(text).ok()?;
        (kvorum_tallies == VERSION).then_some(Self(tallies))
    }
}
