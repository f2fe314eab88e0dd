//! Stores one student's solutions until they're ready to hand them in.

use std::collections::BTreeSet;

use kvorum_determinism::time::Duration;
use serde::{Deserialize, Serialize};

use crate::challenge::grading::SolutionPoint;
use crate::course_file::lesson::Slug;
use crate::exercises::ExerciseProgram;
use crate::homework::practice::PracticeSubmission;
use crate::homework::{BadHomework, SubmittedWork};
use crate::progress::BestResult;

/// A student's best submission for each challenge, latest submission for each exercise, and
/// attempts at each practice set.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Solutions {
    /// Oldest first.
    pub(super) saved: Vec<Solution>,
}

/// A stored submission. The field names are part of the storage format.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Solution {
    pub(super) challenge: Slug,
    /// The digest of the challenge's text.
    text: u64,
    actions: usize,
    pub(super) hints: usize,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) watched: bool,
    /// The simulated time that the solution took.
    time: Duration,
    /// The submission's link.
    link: String,
}

impl Solution {
    fn new(answer: &SubmittedWork, actions: usize, time: Duration) -> Self {
        Self {
            challenge: answer.challenge.clone(),
            text: answer.submitted_run().map_or(0, |work| work.digest.0),
            actions,
            hints: answer.hints,
            watched: answer.watched,
            time,
            link: answer.to_fragment(),
        }
    }

    /// Parses the stored submission. Returns `None` if its link is damaged, or if it was made for a
    /// text of the challenge that's no longer accepted.
    pub(super) fn answer(&self) -> Option<SubmittedWork> {
        let answer = SubmittedWork::parse(&self.link).ok()?;
        let is_valid = match PracticeSubmission::from_answer(&answer) {
            Some(submission) => submission.is_ok(),
            None if answer.exercise().is_some() => true,
            // The teacher grades a challenge with a program against their own copy of it.
            None => matches!(answer.challenge(), Ok(_) | Err(BadHomework::OwnProgram)),
        };
        is_valid.then_some(answer)
    }

    /// The attempt at a practice set, if this is one.
    pub(super) fn attempt(&self) -> Option<PracticeSubmission> {
        PracticeSubmission::from_answer(&SubmittedWork::parse(&self.link).ok()?)?.ok()
    }

    /// The program for an exercise, if this is one.
    fn program(&self) -> Option<ExerciseProgram> {
        SubmittedWork::parse(&self.link).ok()?.trial()
    }

    /// The result of a solution to a challenge.
    pub(super) fn result(&self) -> BestResult {
        let without_hints = self.hints == 0 && !self.watched;
        BestResult { actions: self.actions, time: self.time, without_hints }
    }

    /// A sort key that puts the best solution first. Not having watched the solution matters most,
    /// followed by fewer actions, fewer hints, and less time.
    fn cost(&self) -> (bool, usize, usize, Duration) {
        (self.watched, self.actions, self.hints, self.time)
    }
}

impl Solutions {
    /// Saves a submission for a challenge, unless one that's at least as good still counts.
    pub fn add(&mut self, answer: &SubmittedWork, solved: SolutionPoint) {
        self.keep_better(Solution::new(answer, solved.actions, solved.time));
    }

    fn keep_better(&mut self, new: Solution) {
        // A solution to an earlier wording of a built-in challenge counts despite its digest.
        let is_built_in = |solution: &Solution| {
            solution.answer().is_some_and(|it| {
                it.submitted_run().is_some_and(|work| work.custom_challenge.is_none())
            })
        };
        let still_counts =
            |old: &Solution| old.text == new.text || (is_built_in(old) && is_built_in(&new));

        let previous = self.take(&new.challenge);
        let better = previous.filter(|old| old.cost() <= new.cost() && still_counts(old));
        self.saved.push(better.unwrap_or(new));
    }

    /// Saves a submission for an exercise. It replaces the earlier one.
    pub fn replace(&mut self, answer: &SubmittedWork) {
        self.take(&answer.challenge);
        self.saved.push(Solution::new(answer, 0, Duration::ZERO));
    }

    /// Adds an attempt at a practice set, and keeps the earlier ones.
    pub(super) fn add_attempt(&mut self, attempt: &SubmittedWork) {
        self.saved.push(Solution::new(attempt, 0, Duration::ZERO));
    }

    /// Adds the solutions in `other`. A program in it replaces the one here, unless only the one
    /// here has passed.
    pub(super) fn merge(&mut self, other: &Self, has_passed: impl Fn(&ExerciseProgram) -> bool) {
        for theirs in &other.saved {
            if self.saved.contains(theirs) || theirs.answer().is_none() {
                continue;
            }

            if theirs.attempt().is_some() {
                self.saved.push(theirs.clone());
            } else if let Some(program) = theirs.program() {
                let ours = self.program(&theirs.challenge);
                if has_passed(&program) || !ours.is_some_and(|ours| has_passed(&ours)) {
                    self.take(&theirs.challenge);
                    self.saved.push(theirs.clone());
                }
            } else {
                self.keep_better(theirs.clone());
            }
        }
    }

    /// The submission for each task, most recently solved first. Omits those that no longer count
    /// because the challenge's text has changed.
    pub fn answers(&self) -> Vec<SubmittedWork> {
        let mut seen_tasks = BTreeSet::new();
        let latest = self.saved.iter().rev().filter(|it| seen_tasks.insert(&it.challenge));
        latest.filter_map(Solution::answer).collect()
    }

    /// The attempts at a practice set, oldest first.
    pub(super) fn attempts(&self, set: &Slug) -> Vec<PracticeSubmission> {
        let attempts = self.saved.iter().filter(|solution| solution.challenge == *set);
        attempts.filter_map(Solution::attempt).collect()
    }

    /// The program that's to be handed in for an exercise.
    pub(super) fn program(&self, exercise: &Slug) -> Option<ExerciseProgram> {
        self.latest(exercise)?.program()
    }

    pub(super) fn has(&self, task: &Slug) -> bool {
        self.latest(task).is_some()
    }

    pub(super) fn latest(&self, task: &Slug) -> Option<&Solution> {
        self.saved.iter().rfind(|solution| solution.challenge == *task)
    }

    /// Removes and returns the latest solution to a task.
    fn take(&mut self, task: &Slug) -> Option<Solution> {
        let index = self.saved.iter().rposition(|solution| solution.challenge == *task)?;
        Some(self.saved.remove(index))
    }
}

#[cfg(test)]
mod tests {
    use std::rc::Rc;

    use kvorum_determinism::digest::Digest;

    use super::Solutions;
    use crate::{Challenge, Entry, SubmittedWork, Work, try_solution};

    #[test]
    fn a_better_solution_is_kept_after_its_challenge_is_reworded() {
        let text = Entry::named("quiet-election").unwrap().text;
        let challenge = Rc::new(Challenge::parse(text).unwrap());
        let (grade, recording, _) = try_solution(&challenge).unwrap();
        let solved = grade.solved.unwrap();
        let with_hints = |hints| SubmittedWork::new(&challenge, &recording, solved, hints);

        // This was the challenge's digest in version 0.5.0.
        let mut earlier = with_hints(0);
        let Work::Run(work) = &mut earlier.work else { panic!("not a challenge") };
        work.digest = Digest(0x1653_4855_129a_93a1);

        let mut solutions = Solutions::default();
        solutions.add(&earlier, solved);
        solutions.add(&with_hints(2), solved);

        let hints: Vec<usize> = solutions.answers().iter().map(|answer| answer.hints).collect();
        assert_eq!(hints, [0]);
    }
}
