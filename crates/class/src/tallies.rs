//! Keeps a record of how classes have answered questions. The Kvorum server forgets a question as
//! soon as the next one is asked, so the host's browser stores the counts. It doesn't store any
//! names.

use kvorum_playground::formats::csv_table::{as_csv, optional_cell};
use kvorum_server_protocol::{ClassQuestion, HostView};
use serde::{Deserialize, Serialize};

/// The version of the storage format. Any other version is rejected.
const VERSION: u32 = 1;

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
    /// The question as it was last seen, with its votes.
    question: ClassQuestion,
    /// How many people answered.
    answered: usize,
}

impl Tally {
    fn is_for(&self, class: u64, question: &ClassQuestion) -> bool {
        // Classes that share a data folder may also share an ID, so the number isn't enough.
        self.class == class
            && self.question.number == question.number
            && self.question.text == question.text
            && self.question.choices == question.choices
    }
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
        let Some(mut question) = view.class.question.clone() else { return };
        // The host may end the class or remove the question without ever revealing the votes.
        question.tally.get_or_insert_with(|| view.votes.clone());
        let (_, answered) = view.counts();

        if let Some(last) = self.0.last_mut()
            && last.is_for(class, &question)
        {
            last.question = question;
            last.answered = answered;
        } else if answered > 0 {
            self.0.push(Tally { class, asked: now.to_string(), question, answered });
        }
    }

    /// Puts deleted tallies back, before any that have been recorded since.
    pub fn restore(&mut self, mut deleted: Self) {
        // The question that was open during the deletion may have been recorded again.
        if let Some(next) = self.0.first() {
            deleted.0.pop_if(|last| last.is_for(next.class, &next.question));
        }
        self.0.splice(..0, deleted.0);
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
