//! Stores a student's solutions until they're ready to hand them in.
//!
//! Several students may share a browser, so each solution records whose it is. One that was saved
//! before anyone entered a name belongs to whoever enters theirs first.

use std::collections::BTreeSet;

use kvorum_determinism::time::Duration;
use serde::{Deserialize, Serialize};

use crate::challenge::grading::SolutionPoint;
use crate::course_file::lesson::Slug;
use crate::homework::Answer;
use crate::homework::names::same_name;
use crate::homework::practice::PracticeSubmission;

/// The version of the storage format. Other versions are rejected.
const VERSION: u32 = 1;

/// Each student's best submission for each challenge, latest submission for each exercise, and
/// attempts at each practice set.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Solutions {
    /// The current student's name, exactly as they typed it.
    student: Option<String>,
    /// Every student's solutions, oldest first.
    saved: Vec<Solution>,
}

/// A stored submission. The field names are part of the storage format.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Solution {
    challenge: Slug,
    /// The digest of the challenge's text.
    text: u64,
    actions: usize,
    hints: usize,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    watched: bool,
    /// The simulated time that the solution took.
    time: Duration,
    /// The submission's link.
    link: String,
    /// The name of the student who saved it, or empty if they hadn't entered one.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    owner: String,
}

/// The storage format.
#[derive(Serialize, Deserialize)]
struct SolutionsFile {
    kvorum_solutions: u32,
    solutions: Vec<Solution>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    student: Option<String>,
}

impl Solution {
    fn new(answer: &Answer, owner: &str, actions: usize, time: Duration) -> Self {
        Self {
            challenge: answer.challenge.clone(),
            text: answer.digest.0,
            actions,
            hints: answer.hints,
            watched: answer.watched,
            time,
            link: answer.to_fragment(),
            owner: owner.to_string(),
        }
    }

    /// Whether this student saved the solution. One without an owner belongs to everyone.
    fn belongs_to(&self, student: &str) -> bool {
        self.owner.is_empty() || same_name(&self.owner, student)
    }

    /// Parses the stored submission. Returns `None` if its link is damaged, or if it was made for a
    /// text of the challenge that's no longer accepted.
    fn answer(&self) -> Option<Answer> {
        let answer = Answer::parse(&self.link).ok()?;
        let is_valid = match PracticeSubmission::from_answer(&answer) {
            Some(submission) => submission.is_ok(),
            None => answer.stage().is_some() || answer.challenge().is_ok(),
        };
        is_valid.then_some(answer)
    }

    /// A sort key that puts the best solution first. Not having watched the solution matters most,
    /// followed by fewer actions, fewer hints, and less time.
    fn cost(&self) -> (bool, usize, usize, Duration) {
        (self.watched, self.actions, self.hints, self.time)
    }
}

impl Solutions {
    /// Saves a submission for a challenge, unless the student has a better one that still counts.
    pub fn add(&mut self, answer: &Answer, solved: SolutionPoint) {
        let new = Solution::new(answer, self.owner(), solved.actions, solved.time);
        let previous = self.take_own_solution(&answer.challenge);

        // A solution to an earlier wording of a built-in challenge counts despite its digest.
        let still_counts = |old: &Solution| {
            old.text == new.text || old.answer().is_some_and(|old| old.own == answer.own)
        };
        let better = previous.filter(|old| old.cost() < new.cost() && still_counts(old));
        self.saved.push(better.unwrap_or(new));
    }

    /// Saves a submission for an exercise. It always replaces the earlier one, because it's up to
    /// the student to decide which program is better.
    pub fn replace(&mut self, answer: &Answer) {
        self.take_own_solution(&answer.challenge);
        self.saved.push(Solution::new(answer, self.owner(), 0, Duration::ZERO));
    }

    /// The current student's submission for each task, most recently solved first. Omits those that
    /// no longer count because the challenge's text has changed.
    pub fn answers(&self) -> Vec<Answer> {
        let mut seen_tasks = BTreeSet::new();
        let latest =
            self.own_solutions().rev().filter(|solution| seen_tasks.insert(&solution.challenge));
        latest.filter_map(Solution::answer).collect()
    }

    /// Serializes the solutions for storage.
    pub fn to_text(&self) -> String {
        let Self { student, saved } = self.clone();
        let file = SolutionsFile { kvorum_solutions: VERSION, solutions: saved, student };
        serde_json::to_string(&file).unwrap_or_default()
    }

    /// Parses the output of [`Solutions::to_text`]. Returns `None` if the text is damaged or has
    /// another version.
    pub fn parse(text: &str) -> Option<Self> {
        let SolutionsFile { kvorum_solutions, solutions, student } =
            serde_json::from_str(text).ok()?;
        (kvorum_solutions == VERSION).then_some(Self { student, saved: solutions })
    }

    /// The current student's name, if one has been set.
    pub fn student(&self) -> Option<&str> {
        self.student.as_deref()
    }

    /// Switches to this student's solutions. Everyone else's stay saved.
    pub fn set_student(&mut self, name: &str) {
        self.student = Some(name.to_string());
    }

    /// Gives the current student the solutions that were saved without a name.
    pub fn claim_unnamed(&mut self) {
        self.claim_from("");
    }

    /// Gives the current student the solutions that were saved under `other_name` or without a
    /// name.
    pub fn claim_from(&mut self, other_name: &str) {
        let owner = self.owner().to_string();
        for solution in &mut self.saved {
            if solution.belongs_to(other_name) {
                solution.owner.clone_from(&owner);
            }
        }
    }

    /// Whether this task has saved solutions, but none by the current student.
    pub fn belongs_to_others(&self, task: &Slug) -> bool {
        let is_for_task = |solution: &Solution| solution.challenge == *task;
        self.saved.iter().any(is_for_task) && !self.own_solutions().any(is_for_task)
    }

    /// The other students' submissions, most recent first. Each has its owner's name.
    pub fn answers_of_others(&self) -> impl Iterator<Item = Answer> {
        let others = self.saved.iter().rev().filter(|solution| !solution.belongs_to(self.owner()));
        others.filter_map(|solution| {
            Some(Answer { name: solution.owner.clone(), ..solution.answer()? })
        })
    }

    /// Adds an attempt at a practice set, and keeps the earlier ones.
    pub fn add_attempt(&mut self, attempt: &Answer) {
        self.saved.push(Solution::new(attempt, self.owner(), 0, Duration::ZERO));
    }

    /// The current student's attempts at a practice set, oldest first.
    pub fn attempts(&self, set: &Slug) -> Vec<Answer> {
        let attempts = self.own_solutions().filter(|solution| solution.challenge == *set);
        attempts.filter_map(Solution::answer).collect()
    }

    /// The name under which new solutions are saved.
    fn owner(&self) -> &str {
        self.student().unwrap_or_default().trim()
    }

    /// The current student's solutions, oldest first.
    fn own_solutions(&self) -> impl DoubleEndedIterator<Item = &Solution> {
        self.saved.iter().filter(|solution| solution.belongs_to(self.owner()))
    }

    /// Removes and returns the current student's latest solution to a task.
    fn take_own_solution(&mut self, task: &Slug) -> Option<Solution> {
        let index = self.saved.iter().rposition(|solution| {
            solution.challenge == *task && solution.belongs_to(self.owner())
        })?;
        Some(self.saved.remove(index))
    }
}

#[cfg(test)]
mod tests {
    use std::rc::Rc;

    use kvorum_determinism::digest::Digest;

    use super::Solutions;
    use crate::{Answer, CHALLENGES, Challenge, Entry, try_solution};

    fn solve(solutions: &mut Solutions, hints: usize) {
        let challenge = Rc::new(Challenge::parse(CHALLENGES[0].text).unwrap());
        let (grade, recording, _) = try_solution(&challenge).unwrap();
        let solved = grade.solved.unwrap();
        solutions.add(&Answer::new(&challenge, &recording, solved, hints), solved);
    }

    /// The number of hints in each answer that this student would find after a reload.
    fn hints_of(solutions: &Solutions, name: &str) -> Vec<usize> {
        let mut reloaded = Solutions::parse(&solutions.to_text()).unwrap();
        reloaded.set_student(name);
        reloaded.answers().iter().map(|answer| answer.hints).collect()
    }

    #[test]
    fn each_student_keeps_their_own_best_solution() {
        let mut solutions = Solutions::default();
        for (name, hints) in [("Zoë Núñez", 0), ("Ben Li", 1), ("ben li", 2)] {
            solutions.set_student(name);
            solve(&mut solutions, hints);
        }

        assert_eq!(hints_of(&solutions, "Nunez, Zoe"), [0]);
        assert_eq!(hints_of(&solutions, "Ben Li"), [1]);
        assert!(hints_of(&solutions, "Ann Li").is_empty());
        assert!(hints_of(&solutions, "").is_empty());
    }

    #[test]
    fn a_better_solution_is_kept_after_its_challenge_is_reworded() {
        let text = Entry::named("quiet-election").unwrap().text;
        let challenge = Rc::new(Challenge::parse(text).unwrap());
        let (grade, recording, _) = try_solution(&challenge).unwrap();
        let solved = grade.solved.unwrap();
        let with_hints = |hints| Answer::new(&challenge, &recording, solved, hints);
        let digest_in_0_5_0 = Digest(0x1653_4855_129a_93a1);

        let mut solutions = Solutions::default();
        solutions.add(&Answer { digest: digest_in_0_5_0, ..with_hints(0) }, solved);
        solutions.add(&with_hints(2), solved);

        assert_eq!(hints_of(&solutions, ""), [0]);
    }

    #[test]
    fn unnamed_work_goes_to_the_first_name_and_moves_only_on_request() {
        let mut solutions = Solutions::default();
        solve(&mut solutions, 1);

        // The student mistypes her name and then corrects it.
        for name in ["Adda", "Ada"] {
            solutions.set_student(name);
            solutions.claim_unnamed();
        }
        assert!(hints_of(&solutions, "Ada").is_empty());

        solutions.claim_from("Adda");
        assert_eq!(hints_of(&solutions, "Ada"), [1]);
        assert!(hints_of(&solutions, "Adda").is_empty());
    }
}
