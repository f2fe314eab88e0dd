//! Decides how to grade each submission, and checks that it's the student's own work.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use kvorum_course::names::{NameMatch, could_be_same_person, use_different_scripts};
use kvorum_course::{
    AssignedSet, Assignment, BadHomework, Challenge, CodeFingerprint, CourseFile, Entry, Exercise,
    ExerciseFailure, ExerciseProgram, PracticeSubmission, SubmittedWork, TRIALS_PER_EXERCISE,
    Verdict,
};
use kvorum_playground::{Bookmark, Introduction};

use crate::submissions::account::{Account, anonymous_downloads};
use crate::submissions::columns::Columns;
use crate::submissions::duplicates::{Originals, Work};
use crate::submissions::graded::{ExerciseResult, Failure, GradedSubmission, TaskResult, Ungraded};
use crate::submissions::identity::Identity;
use crate::submissions::pending::{Job, PendingChallengeGrade, PendingGrade};
use crate::submissions::practice::{Authorship, Flag, PendingPracticeGrade};
use crate::submissions::roster::roster_with_columns;
use crate::submissions::sender::Sender;
use crate::submissions::{NoAnswer, Submission, Submissions};

/// Grades a whole class, and so handles what involves more than one submission: the assigned tasks,
/// who handed in what, copied work, and the verdicts for programs.
///
/// Unlike [`Grading`](kvorum_course::Grading), it doesn't replay runs itself. Instead,
/// [`Self::begin`] returns a [`PendingGrade`] for each submission.
#[derive(Clone, Debug, Default)]
pub struct SubmissionGrader {
    /// A submission for one of these challenges must have been made for exactly this text.
    challenges: Vec<Rc<Challenge>>,
    exercises: Vec<&'static Exercise>,
    sets: Vec<AssignedSet>,
    /// With an assignment, only the tasks above are accepted.
    has_assignment: bool,

    /// Cached verdicts, keyed by the text of each `ExerciseProgram`.
    verdicts: BTreeMap<String, Verdict>,
    columns: Columns,
    anonymous_downloads: BTreeSet<String>,
    uploaders: Vec<Identity>,
    originals: Originals,
}

impl SubmissionGrader {
    /// Accepts submissions for any task in the course, and for the teacher's own `challenges`.
    pub fn new(challenges: Vec<Rc<Challenge>>) -> Self {
        Self { challenges, ..Self::default() }
    }

    /// Accepts only submissions for the assignment's tasks.
    pub fn of(assignment: &Assignment) -> Result<Self, BadHomework> {
        let mut grader = Self { has_assignment: true, ..Self::default() };
        for part in &assignment.parts {
            if let Some(exercise) = part.exercise() {
                grader.exercises.push(exercise);
            } else if let Some(set) = AssignedSet::from_part(part) {
                grader.sets.push(set);
            } else if let CourseFile::Challenge(challenge) = part.file()? {
                grader.challenges.push(challenge);
            }
        }
        Ok(grader)
    }

    /// Works out who handed in each submission. Call this before grading any of them.
    pub fn identify(&mut self, class: &Submissions) {
        self.columns = Columns::new(&class.columns);
        self.anonymous_downloads = anonymous_downloads(&class.answers);

        for submission in &class.answers {
            let Ok(answer) = &submission.answer else { continue };
            let account = self.account(submission);
            let listed = self.columns.identity(account.as_ref(), &submission.cells);
            let name = match &submission.sender {
                Some(Sender::Named(name)) if listed.name.is_empty() => name,
                _ => &listed.name,
            };
            self.originals.record_signature(answer, &submission.from, name);
        }
    }

    /// Requires every practice set to be in the name of one of these students. On Gradescope,
    /// students choose their own file names, so those can't be trusted to identify anyone.
    pub fn set_uploaders(&mut self, uploaders: Vec<Identity>) {
        self.uploaders = uploaders;
    }

    /// Lists the distinct programs that still need to be tested. A program can be slow on purpose,
    /// so run them with a time limit and pass the results to [`Self::learn`].
    pub fn trials(&self, submissions: &[Submission]) -> Vec<ExerciseProgram> {
        let mut seen = BTreeSet::new();
        let needs_testing = |program: &ExerciseProgram| {
            let text = program.to_string();
            self.accepts_exercise(program.exercise)
                && !self.verdicts.contains_key(&text)
                && seen.insert(text)
        };

        submissions
            .iter()
            .filter_map(|submission| submission.answer.as_ref().ok()?.trial())
            .filter(needs_testing)
            .collect()
    }

    /// Stores the verdict for one of the programs from [`Self::trials`].
    pub fn learn(&mut self, program: &ExerciseProgram, verdict: Verdict) {
        self.verdicts.insert(program.to_string(), verdict);
    }

    /// Starts grading a submission.
    pub fn begin(&mut self, submission: &Submission) -> PendingGrade {
        let account = self.account(submission);
        let listed = self.columns.identity(account.as_ref(), &submission.cells);
        let unsorted_name = match &account {
            Some(account) => account.name.clone(),
            None => self.columns.name_in_column_order(&submission.cells),
        };
        let mut graded = GradedSubmission {
            source: submission.from.clone(),
            name: display_name(submission, &listed.name).to_string(),
            unsorted_name: display_name(submission, &unsorted_name).to_string(),
            sender: if listed.name.is_empty() { submission.sender.clone() } else { None },
            cells: submission.cells.clone(),
            listed_name: submission.listed_name(account.as_ref()),
            has_late_status: submission.has_late_status,
            account,
            ..GradedSubmission::default()
        };

        let job = match &submission.answer {
            Ok(answer) => self.begin_task(answer, &listed, &mut graded),
            Err(_) if submission.is_upload() => Err(Ungraded::Upload),
            Err(NoAnswer::Missing) => Err(Ungraded::Blank),
            Err(error) => Err(Ungraded::Unreadable(error.to_string())),
        };
        let job = job.unwrap_or_else(|ungraded| Job::Done(TaskResult::Ungraded(ungraded)));
        PendingGrade { graded, job }
    }

    /// Returns a placeholder for each assigned task that a student left out. Students without any
    /// readable submission are skipped, because their existing rows already say so.
    pub fn missing(&self, graded: &[GradedSubmission]) -> Vec<GradedSubmission> {
        if !self.has_assignment {
            return Vec::new();
        }

        let mut roster = roster_with_columns(graded, &self.columns);
        roster.sort_unstable_by_key(|student| student.submissions.first().copied());

        let mut missing = Vec::new();
        for student in roster {
            let readable =
                student.submissions_in(graded).find(|submission| !submission.task.is_empty());
            let Some(readable) = readable else { continue };

            for task in self.task_ids() {
                if student.submissions_in(graded).all(|submission| submission.task != task) {
                    missing.push(placeholder(task, &student.identity, readable));
                }
            }
        }
        missing
    }

    fn task_ids(&self) -> impl Iterator<Item = &str> {
        let challenges = self.challenges.iter().map(|challenge| challenge.id().as_str());
        let exercises = self.exercises.iter().map(|exercise| exercise.id);
        let sets = self.sets.iter().map(|set| set.id().as_str());
        challenges.chain(exercises).chain(sets)
    }

    fn accepts_exercise(&self, exercise: &Exercise) -> bool {
        !self.has_assignment || self.exercises.contains(&exercise)
    }

    /// Returns the account for a submission, marked as anonymous if its whole download is.
    fn account(&self, submission: &Submission) -> Option<Account> {
        let account = submission.account()?;
        match &account.moodle_download {
            Some(download) if self.anonymous_downloads.contains(download) => {
                Some(account.into_anonymous())
            }
            _ => Some(account),
        }
    }

    /// Fills in what `graded` needs from the answer, and starts the right job for its kind of task.
    /// `listed` is the student according to a platform or a table, and may be empty.
    fn begin_task(
        &mut self,
        answer: &SubmittedWork,
        listed: &Identity,
        graded: &mut GradedSubmission,
    ) -> Result<Job, Ungraded> {
        graded.task = answer.challenge.to_string();
        graded.is_signed = !answer.name.trim().is_empty();
        graded.same_as = self.originals.original_of_link(answer, &listed.name);

        // Without some name, a student's second submission would look like a copy of the first.
        let name =
            if graded.listed_name.is_empty() { graded.student_name() } else { &graded.listed_name };
        let mut student = listed.clone();
        if student.name.is_empty() {
            student.name = name.to_string();
        }

        if let Some(practice) = PracticeSubmission::from_answer(answer) {
            return self.begin_practice(practice?, &answer.name, &listed.name, &student, graded);
        }

        graded.hints = Some(answer.hints);
        graded.watched = answer.watched;
        graded.minutes = answer.minutes;

        if answer.exercise().is_some() {
            let result = self.grade_program(answer, &student, graded)?;
            Ok(Job::Done(TaskResult::Exercise(result)))
        } else {
            Ok(Job::Replay(Box::new(self.begin_replay(answer, &student, graded)?)))
        }
    }

    /// Checks that a practice set was assigned and whose it is, and returns the job that scores it.
    fn begin_practice(
        &mut self,
        practice: PracticeSubmission,
        signed_name: &str,
        listed_name: &str,
        student: &Identity,
        graded: &mut GradedSubmission,
    ) -> Result<Job, Ungraded> {
        if self.has_assignment && !self.sets.contains(&practice.set) {
            return Err(Ungraded::Flagged("this isn't the practice set that was assigned".into()));
        }

        let authorship = if practice.name.trim().is_empty() {
            Authorship::Flagged(Flag::Unnamed)
        } else if !practice.is_variant_for(&practice.name) {
            Authorship::Flagged(Flag::OtherVariant)
        } else {
            self.mark_shared_variant(&practice, student, graded);
            self.check_name(&practice.name, signed_name, listed_name, graded)
        };
        Ok(Job::Practice(PendingPracticeGrade::new(practice, authorship)))
    }

    /// Decides whether the name `typed` into a practice set fits the student who is `listed`. They
    /// handed it in as `signed`, which differs if they corrected their name after starting it.
    fn check_name(
        &self,
        typed: &str,
        signed: &str,
        listed: &str,
        graded: &GradedSubmission,
    ) -> Authorship {
        if !self.uploaders.is_empty() {
            if self.uploaders.iter().any(|uploader| could_be_same_person(typed, &uploader.name)) {
                return Authorship::Plausible;
            }
            return Authorship::Flagged(Flag::OtherName);
        }

        // Students may change the name that they go by, but not to take a classmate's answers.
        if let Some(Sender::Named(sender)) = &graded.sender
            && !could_be_same_person(typed, sender)
            && self.originals.is_name_shared(typed)
        {
            return Authorship::Flagged(Flag::OtherName);
        }

        if graded.account.as_ref().is_some_and(|account| account.is_anonymous)
            || could_be_same_person(typed, listed)
        {
            return Authorship::Plausible;
        }

        // We can't tell whether "Wang Ming" is 王明, so we assume it unless a classmate also
        // handed in work under that name.
        if use_different_scripts(typed, listed) && !self.originals.is_name_shared(typed) {
            return Authorship::DifferentScript;
        }

        let is_signed_by_student =
            !signed.trim().is_empty() && could_be_same_person(signed, listed);
        if is_signed_by_student && !self.originals.could_be_classmates_name(typed) {
            return Authorship::Renamed;
        }
        Authorship::Flagged(Flag::OtherName)
    }

    /// Marks `graded` as a copy if it uses another student's variant of the practice set.
    fn mark_shared_variant(
        &mut self,
        practice: &PracticeSubmission,
        student: &Identity,
        graded: &mut GradedSubmission,
    ) {
        let original = self.record_work(Work::Variant(practice.seed), graded, student);

        // Students who have the same name can get the same variant through no fault of their own.
        let is_own_name = NameMatch::compare(&practice.name, &student.name) == NameMatch::Whole;
        if graded.same_as.is_none() && !is_own_name {
            graded.same_as =
                self.originals.source_of_name_owner(&practice.name, &graded.task).or(original);
        }
    }

    /// Grades an exercise and checks for copying. A program without a verdict is tested right away.
    fn grade_program(
        &mut self,
        answer: &SubmittedWork,
        student: &Identity,
        graded: &mut GradedSubmission,
    ) -> Result<ExerciseResult, BadHomework> {
        let program = answer.trial().ok_or(BadHomework::Damaged)?;
        let exercise = program.exercise;
        let code = program.source.text();
        if !self.accepts_exercise(exercise) {
            return Err(BadHomework::NotAssigned);
        }

        if exercise.is_example_program(code) {
            graded.same_as = Some("the example raft.js".to_string());
        } else {
            let work = Work::Program(exercise.number, CodeFingerprint::of(code));
            let original = self.record_work(work, graded, student);
            if original.is_some() && CodeFingerprint::is_distinctive(exercise, code) {
                graded.same_as = original;
            }
        }

        let verdict = self
            .verdicts
            .entry(program.to_string())
            .or_insert_with(|| program.play(TRIALS_PER_EXERCISE, &|_| true));
        Ok(ExerciseResult {
            number: exercise.number,
            trials_passed: verdict.trials,
            lines_changed: exercise.lines_changed(code),
            failure: verdict.failed.as_ref().map(|failure| program_failure(exercise, failure)),
        })
    }

    /// Finds the challenge that an answer is for, and prepares to replay the student's run.
    fn begin_replay(
        &mut self,
        answer: &SubmittedWork,
        student: &Identity,
        graded: &mut GradedSubmission,
    ) -> Result<PendingChallengeGrade, Ungraded> {
        let same_run = self.record_work(Work::Run(answer.run().to_fragment()), graded, student);

        let known = self.challenges.iter().find(|challenge| *challenge.id() == answer.challenge);
        let challenge = match known {
            Some(challenge) => {
                answer.check_text(challenge)?;
                Rc::clone(challenge)
            }
            None if self.has_assignment => return Err(BadHomework::NotAssigned.into()),
            None => built_in_challenge(answer)?,
        };
        graded.par = Some(challenge.par);

        let grading = answer.grading(&challenge)?;
        Ok(PendingChallengeGrade { answer: answer.clone(), challenge, grading, same_run })
    }

    /// Remembers the work. If another student handed it in earlier, returns that source.
    fn record_work(
        &mut self,
        work: Work,
        graded: &GradedSubmission,
        student: &Identity,
    ) -> Option<String> {
        // If a known copy were recorded first, its real author would be marked as well.
        if graded.same_as.is_some() {
            return None;
        }
        self.originals.record(work, &graded.source, student)
    }
}

/// Loads the course's challenge for an answer. A challenge that's included in the answer doesn't
/// count, even under a built-in ID, because the student could have written it.
fn built_in_challenge(answer: &SubmittedWork) -> Result<Rc<Challenge>, Ungraded> {
    let challenge = answer.challenge()?;
    let entry = Entry::named(challenge.id().as_str());
    if entry.is_some_and(|entry| entry.text == challenge.text) {
        Ok(challenge)
    } else {
        Err(Ungraded::NotSupplied)
    }
}

fn display_name<'a>(submission: &'a Submission, listed_name: &'a str) -> &'a str {
    if !listed_name.is_empty() {
        return listed_name;
    }
    match &submission.answer {
        Ok(answer) if !answer.name.is_empty() => &answer.name,
        _ => &submission.sender_label,
    }
}

/// Stands in for a missing task. It borrows the identifying details of another submission.
fn placeholder(task: &str, student: &Identity, other: &GradedSubmission) -> GradedSubmission {
    GradedSubmission {
        // A platform's file name tells the teacher which namesake this is.
        source: if other.account.is_some() { other.source.clone() } else { String::new() },
        name: student.name.clone(),
        task: task.to_string(),
        result: TaskResult::Ungraded(Ungraded::NotHandedIn),
        cells: other.cells.clone(),
        account: other.account.clone(),
        sender: other.sender.clone(),
        ..GradedSubmission::default()
    }
}

/// Describes a program's failure, along with a run that the teacher can open to see it.
fn program_failure(exercise: &Exercise, failure: &ExerciseFailure) -> Failure {
    // A missing reply or leader violates no property, so the replay needs a note to explain it.
    let note = format!("Not passed: {failure}.").replace('`', "\"");
    let introduction = Introduction::new(&exercise.heading(), &note);

    Failure {
        reason: failure.to_string(),
        mistake: Some(failure.mistake.clone()),
        trial: failure.trial().map(|run| Box::new(Bookmark { introduction, ..run })),
    }
}
