//! The solutions that can be handed in: the best one of each challenge, with all that its answer holds.

use kvorum_determinism::time::Duration;
use serde::{Deserialize, Serialize};

use crate::challenge::grading::Solved;
use crate::homework::Answer;
use crate::lesson::Slug;

/// The version of the text; another one is refused.
const VERSION: u32 = 1;

/// What can be handed in.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Solutions(Vec<Solution>);

/// An answer as it is kept.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Solution {
    challenge: Slug,
    /// The digest of the challenge's text.
    text: u64,
    actions: usize,
    hints: usize,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    watched: bool,
    /// Cluster time.
    time: Duration,
    /// The answer's link.
    link: String,
}

/// As it is written.
#[derive(Serialize, Deserialize)]
struct Kept {
    kvorum_solutions: u32,
    solutions: Vec<Solution>,
}

impl Solution {
    fn new(answer: &Answer, actions: usize, time: Duration) -> Self {
        Self {
            challenge: answer.challenge.clone(),
            text: answer.digest.0,
            actions,
            hints: answer.hints,
            watched: answer.watched,
            time,
            link: answer.to_fragment(),
        }
    }

    /// One's own is better than one that was watched, then fewer actions, fewer hints, and less time.
    fn cost(&self) -> (bool, usize, usize, Duration) {
        (self.watched, self.actions, self.hints, self.time)
    }
}

impl Solutions {
    /// Adds an answer. A better one to the same text of the challenge stays in its place.
    pub fn add(&mut self, answer: &Answer, solved: Solved) {
        let new = Solution::new(answer, solved.actions, solved.time);
        let known = self.0.iter().position(|known| known.challenge == new.challenge);
        let known = known.map(|place| self.0.remove(place));
        let better = known.filter(|known| known.text == new.text && known.cost() < new.cost());
        self.0.push(better.unwrap_or(new));
    }

    /// Adds the answer to a stage, in the place of an earlier one: its author decides which program is better.
    pub fn replace(&mut self, answer: &Answer) {
        self.0.retain(|known| known.challenge != answer.challenge);
        self.0.push(Solution::new(answer, 0, Duration::ZERO));
    }

    /// The answers, first that to the challenge which was solved last. An answer to a text that is another one by now is
    /// left out.
    pub fn answers(&self) -> Vec<Answer> {
        let answers = self.0.iter().rev().filter_map(|known| Answer::parse(&known.link).ok());
        answers.filter(|answer| answer.stage().is_some() || answer.challenge().is_ok()).collect()
    }

    /// The text that is kept.
    pub fn to_text(&self) -> String {
        let kept = Kept { kvorum_solutions: VERSION, solutions: self.0.clone() };
        serde_json::to_string(&kept).unwrap_or_default()
    }

    /// Reads what [`Solutions::to_text`] has written; `None` where it is damaged or of another version.
    pub fn parse(text: &str) -> Option<Self> {
        let Kept { kvorum_solutions, solutions } = serde_json::from_str(text).ok()?;
        (kvorum_solutions == VERSION).then_some(Self(solutions))
    }
}
