//! How classes have answered their questions. The hub forgets a question with the next one, so the
//! host's browser keeps the counts. It keeps no names.

use kvorum_hub_protocol::{ClassQuestion, HostView};
use serde::{Deserialize, Serialize};

use crate::csv_table::{as_csv, cell};

/// The version of the text; another one is refused.
const VERSION: u32 = 1;

/// The greatest number of questions that are kept. The oldest goes first.
const MAX_QUESTIONS: usize = 500;

/// The questions that were asked, the oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Tallies(Vec<Tally>);

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Tally {
    /// Identifies the class, since each numbers its questions from 1.
    class: u64,
    /// The day and the time, as people read them.
    asked: String,
    /// The question's last seen state. It has counts only if the host has revealed the answers.
    question: ClassQuestion,
    answered: usize,
}

/// The stored form.
#[derive(Serialize, Deserialize)]
struct SavedTallies {
    kvorum_tallies: u32,
    tallies: Vec<Tally>,
}

impl Tallies {
    /// Records the answers to a class's current question, once there are any. `now` is the date and
    /// time.
    pub fn note(&mut self, class: u64, view: &HostView, now: &str) {
        let Some(question) = view.class.question.clone() else { return };
        let answered = view.people.iter().filter(|person| person.has_answered).count();
        let same =
            |tally: &&mut Tally| (tally.class, tally.question.number) == (class, question.number);
        match self.0.last_mut().filter(same) {
            Some(last) => (last.question, last.answered) = (question, answered),
            None if answered == 0 => {}
            None => self.0.push(Tally { class, asked: now.to_string(), question, answered }),
        }
        self.0.drain(..self.0.len().saturating_sub(MAX_QUESTIONS));
    }

    /// The number of questions.
    pub fn count(&self) -> usize {
        self.0.len()
    }

    /// The questions that this class has answered.
    pub fn of_class(&self, class: u64) -> impl Iterator<Item = &ClassQuestion> {
        self.0.iter().filter(move |tally| tally.class == class).map(|tally| &tally.question)
    }

    /// A line for each answer to each question, for a spreadsheet.
    pub fn to_csv(&self) -> String {
        let head = ["asked", "number", "question", "answer", "right", "votes", "answered"];
        let mut records = vec![head.map(str::to_string).to_vec()];
        for Tally { asked, question, answered, .. } in &self.0 {
            let ClassQuestion { number, text, choices, tally, right, .. } = question;
            records.extend(choices.iter().enumerate().map(|(place, choice)| {
                let right = cell(right.map(|right| usize::from(right) == place));
                let votes = cell(tally.as_ref().and_then(|tally| tally.get(place)));
                let (number, answered) = (number.to_string(), answered.to_string());
                vec![asked.clone(), number, text.clone(), choice.clone(), right, votes, answered]
            }));
        }
        as_csv(records, None)
    }

    /// Serializes the tallies for the browser's storage.
    pub fn to_text(&self) -> String {
        let saved = SavedTallies { kvorum_tallies: VERSION, tallies: self.0.clone() };
        serde_json::to_string(&saved).unwrap_or_default()
    }

    /// Reads what [`Tallies::to_text`] has written; `None` where it is damaged or of another
    /// version.
    pub fn parse(text: &str) -> Option<Self> {
        let SavedTallies { kvorum_tallies, tallies } = serde_json::from_str(text).ok()?;
        (kvorum_tallies == VERSION).then_some(Self(tallies))
    }
}
