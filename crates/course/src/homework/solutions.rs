//! The solutions that a student can hand in: the best answer to each challenge.

use kvorum_determinism::time::Duration;
use serde::{Deserialize, Serialize};

use crate::challenge::grading::SolutionPoint;
use crate::homework::Answer;
use crate::homework::practice::PracticeSubmission;
use crate::lesson::Slug;

/// The version of the storage format; other versions are refused.
const VERSION: u32 = 1;

/// The best answer to each challenge, and the latest to each exercise.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Solutions(Vec<Solution>);

/// A stored answer.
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

/// The storage format.
#[derive(Serialize, Deserialize)]
struct SolutionsFile {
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

    /// Lower is better: solved without watching the solution, then fewer actions, fewer hints, and
    /// less time.
    fn cost(&self) -> (bool, usize, usize, Duration) {
        (self.watched, self.actions, self.hints, self.time)
    }
}

impl Solutions {
    /// Adds an answer, unless a better one to the same text of the challenge is stored.
    pub fn add(&mut self, answer: &Answer, solved: SolutionPoint) {
        let new = Solution::new(answer, solved.actions, solved.time);
        let known = self.0.iter().position(|known| known.challenge == new.challenge);
        let known = known.map(|place| self.0.remove(place));
        let better = known.filter(|known| known.text == new.text && known.cost() < new.cost());
        self.0.push(better.unwrap_or(new));
    }

    /// Adds the answer to an exercise. It always replaces an earlier one: the student decides which
    /// program is better.
    pub fn replace(&mut self, answer: &Answer) {
        self.0.retain(|known| known.challenge != answer.challenge);
        self.0.push(Solution::new(answer, 0, Duration::ZERO));
    }

    /// The answers, most recently solved first. Omits answers to challenges whose text has changed
    /// since.
    pub fn answers(&self) -> Vec<Answer> {
        let answers = self.0.iter().rev().filter_map(|known| Answer::parse(&known.link).ok());
        let is_current = |answer: &Answer| match PracticeSubmission::of(answer) {
            Some(submission) => submission.is_ok(),
            None => answer.stage().is_some() || answer.challenge().is_ok(),
        };
        answers.filter(is_current).collect()
    }

    /// Serializes the solutions for storage.
    pub fn to_text(&self) -> String {
        let file = SolutionsFile { kvorum_solutions: VERSION, solutions: self.0.clone() };
        serde_json::to_string(&file).unwrap_or_default()
    }

    /// Parses the output of [`Solutions::to_text`]; `None` if it is damaged or of another version.
    pub fn parse(text: &str) -> Option<Self> {
        let SolutionsFile { kvorum_solutions, solutions } = serde_json::from_str(text).ok()?;
        (kvorum_solutions == VERSION).then_some(Self(solutions))
    }
}
