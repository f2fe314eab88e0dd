//! The grades of a class: a row for each answer.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use kvorum_playground::{Bookmark, Introduction};

use crate::challenge::Challenge;
use crate::challenge::grading::Grading;
use crate::exercises::{CodeFingerprint, Exercise, ExerciseProgram, TRIALS_PER_EXERCISE, Verdict};
use crate::file::CourseFile;
use crate::homework::practice::{AssignedSet, PracticeSubmission};
use crate::homework::{Answer, Assignment, BadHomework};
use crate::submissions::account::Account;
use crate::submissions::columns::Columns;
use crate::submissions::copies::{Originals, Work};
use crate::submissions::identity::{Identity, NameMatch};
use crate::submissions::practice::{PracticeGrading, Rejection};
use crate::submissions::roster::roster_by;
use crate::submissions::row::GradeRow;
use crate::submissions::{Submission, Submissions};

/// Why a row of a form is not graded if its answer is an uploaded file.
pub(super) const UPLOAD: &str =
    "this is a link to an uploaded file; download the file and grade that instead";

/// Grades answers by the challenges that a teacher has given out.
#[derive(Clone, Debug, Default)]
pub struct ClassGrader {
    /// The teacher's own challenges: an answer to one of these ids must be made for that text.
    own: Vec<Rc<Challenge>>,
    /// Whether only the assignment's tasks are accepted.
    is_assigned: bool,
    /// The exercises of the assignment.
    exercises: Vec<&'static Exercise>,
    /// The practice sets of the assignment.
    sets: Vec<AssignedSet>,
    /// Cached verdicts, keyed by the text of each `ExerciseProgram`.
    verdicts: BTreeMap<String, Verdict>,
    /// The meanings of the answers' cells.
    columns: Columns,
    originals: Originals,
}

/// An answer that is being graded.
#[derive(Debug)]
pub struct AnswerGrading {
    row: GradeRow,
    /// `None` once the row is complete.
    replay: Option<AnswerReplay>,
    /// Takes the place of `replay` for a practice set.
    practice: Option<PracticeGrading>,
}

#[derive(Debug)]
struct AnswerReplay {
    answer: Answer,
    challenge: Rc<Challenge>,
    grading: Grading,
    /// Another student's answer with the same run. Only the replay shows whether that means
    /// anything.
    same_run: Option<String>,
}

impl ClassGrader {
    /// Accepts answers to any challenge, including the teacher's own in `own`.
    pub fn new(own: Vec<Rc<Challenge>>) -> Self {
        Self { own, ..Self::default() }
    }

    /// Accepts only answers to the tasks of an assignment.
    pub fn of(assignment: &Assignment) -> Result<Self, BadHomework> {
        let (mut own, mut exercises, mut sets) = (Vec::new(), Vec::new(), Vec::new());
        for part in &assignment.parts {
            if let Some(exercise) = part.stage() {
                exercises.push(exercise);
            } else if let Some(set) = AssignedSet::of(part) {
                sets.push(set);
            } else if let CourseFile::Challenge(challenge) = part.file()? {
                own.push(challenge);
            }
        }
        Ok(Self { own, exercises, sets, is_assigned: true, ..Self::default() })
    }

    /// Learns who handed in each answer. Call this before the first answer is graded.
    pub fn identify(&mut self, class: &Submissions) {
        self.columns = Columns::new(&class.columns);
        for submission in &class.answers {
            if let Ok(answer) = &submission.answer {
                let listed = self.columns.identity(&submission.from, &submission.cells).name;
                self.originals.record_signature(answer, &submission.from, &listed);
            }
        }
    }

    /// The distinct programs among these answers that have no verdict yet. Their trials take
    /// seconds, and a program can be slow on purpose: run them in parallel with a time limit, and
    /// pass the results to [`ClassGrader::learn`].
    pub fn trials(&self, answers: &[Submission]) -> Vec<ExerciseProgram> {
        let mut seen = BTreeSet::new();
        let trials =
            answers.iter().filter_map(|submission| submission.answer.as_ref().ok()?.trial());
        let is_due = |trial: &ExerciseProgram| {
            let text = trial.to_string();
            self.takes(trial.stage) && !self.verdicts.contains_key(&text) && seen.insert(text)
        };
        trials.filter(is_due).collect()
    }

    pub fn learn(&mut self, trial: &ExerciseProgram, verdict: Verdict) {
        self.verdicts.insert(trial.to_string(), verdict);
    }

    fn takes(&self, exercise: &Exercise) -> bool {
        !self.is_assigned || self.exercises.contains(&exercise)
    }

    /// Grades the answer to an exercise. Runs the trials now if the program has no verdict yet.
    fn grade_program(
        &mut self,
        answer: &Answer,
        student: &Identity,
        row: &mut GradeRow,
    ) -> Result<(), BadHomework> {
        let trial = answer.trial().ok_or(BadHomework::Damaged)?;
        let (exercise, program) = (trial.stage, trial.source.text());
        if !self.takes(exercise) {
            return Err(BadHomework::NotAssigned);
        }
        let verdict = self.verdicts.entry(trial.to_string());
        let Verdict { storms, failed } =
            verdict.or_insert_with(|| trial.play(TRIALS_PER_EXERCISE, &|_| true));
        (row.stage, row.storms) = (Some(exercise.number), Some(*storms));
        (row.passed, row.lines) = (failed.is_none(), Some(exercise.lines_changed(program)));
        if let Some(failed) = failed {
            (row.why, row.mistake) = (failed.to_string(), failed.mistake.clone());
            // A missing answer or leader breaks no property, so only this note explains the
            // failure.
            let note = format!("Not passed: {failed}.").replace('`', "\"");
            let introduction = Introduction::new(&exercise.heading(), &note);
            row.storm = failed.storm().map(|storm| Bookmark { introduction, ..storm });
        }
        if exercise.is_example(program) {
            row.same_as = "the example raft.js".to_string();
        } else {
            let work = Work::Program(exercise.number, CodeFingerprint::of(program));
            let first = self.earlier(work, row, student);
            if let Some(first) =
                first.filter(|_| CodeFingerprint::is_distinctive(exercise, program))
            {
                row.same_as = first;
            }
        }
        Ok(())
    }

    /// Where another student handed in this work before. A row that is known to be a copy never
    /// becomes an original.
    fn earlier(&mut self, work: Work, row: &GradeRow, student: &Identity) -> Option<String> {
        row.same_as.is_empty().then(|| self.originals.record(work, &row.from, student))?
    }

    /// Begins to grade an answer.
    pub fn begin(&mut self, submission: &Submission) -> AnswerGrading {
        let mut row = GradeRow {
            from: submission.from.clone(),
            name: submission.beside.clone(),
            cells: submission.cells.clone(),
            listed: submission.listed(),
            ..GradeRow::default()
        };
        let mut student = self.columns.identity(&submission.from, &submission.cells);
        let is_named = !student.name.is_empty();
        if is_named {
            row.name.clone_from(&student.name);
        }
        let answer = match &submission.answer {
            Ok(answer) => answer.clone(),
            Err(why) => {
                row.why = if submission.is_upload() { UPLOAD.to_string() } else { why.to_string() };
                return AnswerGrading { row, replay: None, practice: None };
            }
        };
        if !is_named && !answer.name.is_empty() {
            row.name.clone_from(&answer.name);
        }
        row.same_as = self.originals.signed_by_other(&answer, &student.name).unwrap_or_default();
        if student.name.is_empty() {
            student.name.clone_from(if row.listed.is_empty() { &row.name } else { &row.listed });
        }
        row.challenge = answer.challenge.to_string();
        if let Some(work) = PracticeSubmission::of(&answer) {
            let is_hidden = submission.account().is_some_and(|account| account.is_anonymous());
            let listed = if is_named && !is_hidden { &student.name } else { "" };
            let practice = work
                .map_err(Rejection::Invalid)
                .and_then(|work| self.begin_practice(work, &answer, (&student, listed), &mut row));
            let practice = practice.inspect_err(|why| why.write_to(&mut row)).ok();
            return AnswerGrading { row, replay: None, practice };
        }
        (row.hints, row.watched) = (Some(answer.hints), answer.watched);
        row.minutes = answer.minutes;
        let replay = match answer.stage() {
            Some(_) => self.grade_program(&answer, &student, &mut row).map(|()| None),
            None => self.begin_replay(answer, &student, &mut row).map(Some),
        };
        let replay = replay.inspect_err(|why| row.why = why.to_string()).unwrap_or_default();
        AnswerGrading { row, replay, practice: None }
    }

    /// Begins to grade a practice set. `listed` is the student's real name according to a platform
    /// or a table, and may be empty.
    fn begin_practice(
        &mut self,
        work: PracticeSubmission,
        answer: &Answer,
        (student, listed): (&Identity, &str),
        row: &mut GradeRow,
    ) -> Result<PracticeGrading, Rejection> {
        if self.is_assigned && !self.sets.contains(&work.set) {
            return Err(Rejection::NotAssigned);
        }
        let variant = Work::Variant(work.seed);
        let grading = PracticeGrading::new(work, listed)?;
        let first = self.earlier(variant, row, student);
        // Students who have the same name get the same variant through no fault of their own.
        if row.same_as.is_empty() && NameMatch::of(&answer.name, &student.name) != NameMatch::Whole
        {
            row.same_as = self.originals.owner_of_name(answer).or(first).unwrap_or_default();
        }
        Ok(grading)
    }

    /// Begins to grade the answer to a challenge.
    fn begin_replay(
        &mut self,
        answer: Answer,
        student: &Identity,
        row: &mut GradeRow,
    ) -> Result<AnswerReplay, BadHomework> {
        let same_run = self.earlier(Work::Run(answer.run.to_fragment()), row, student);
        let challenge = match self.own.iter().find(|own| *own.id() == answer.challenge) {
            Some(own) => answer.check_text(own).map(|()| Rc::clone(own))?,
            None if self.is_assigned => return Err(BadHomework::NotAssigned),
            None => answer.challenge()?,
        };
        row.par = Some(challenge.par);
        let grading = answer.grading(&challenge)?;
        Ok(AnswerReplay { answer, challenge, grading, same_run })
    }

    /// A row for each task of the assignment that a student in `rows` has not handed in.
    pub fn missing(&self, rows: &[GradeRow]) -> Vec<GradeRow> {
        if !self.is_assigned {
            return Vec::new();
        }
        let mut missing = Vec::new();
        let mut students = roster_by(rows, &self.columns);
        students.sort_unstable_by_key(|(_, own)| own.first().copied());
        for (student, own) in students {
            let own = || own.iter().map(|place| &rows[*place]);
            let Some(row) = own().find(|row| !row.challenge.is_empty()) else { continue };
            // The file of a platform is kept, because only its name has the student's id.
            let from = Account::of(&row.from, !row.cells.is_empty()).map(|_| row.from.clone());
            let challenges = self.own.iter().map(|challenge| challenge.id().as_str());
            let ids = challenges.chain(self.exercises.iter().map(|exercise| exercise.id));
            let ids = ids.chain(self.sets.iter().map(|set| set.id().as_str()));
            missing.extend(ids.filter(|id| own().all(|row| row.challenge != *id)).map(|id| {
                GradeRow {
                    from: from.clone().unwrap_or_default(),
                    name: student.name.clone(),
                    challenge: id.to_string(),
                    why: "it was not handed in".to_string(),
                    cells: row.cells.clone(),
                    ..GradeRow::default()
                }
            }));
        }
        missing
    }
}

impl AnswerGrading {
    /// Grades at most `work` more events. Returns the row once it is known.
    pub fn go_on(&mut self, work: u32) -> Option<GradeRow> {
        if let Some(AnswerReplay { answer, challenge, grading, same_run }) = &mut self.replay {
            let graded = grading.go_on(work).transpose()?.map_err(BadHomework::Ungradable);
            match graded.and_then(|grade| answer.confirm(grade)) {
                Ok(grade) => {
                    self.row.take(&grade, challenge);
                    if let Some(first) = same_run.take().filter(|_| grading.is_distinctive()) {
                        self.row.same_as = first;
                    }
                }
                Err(why) => self.row.why = why.to_string(),
            }
            self.replay = None;
        }
        if let Some(practice) = &mut self.practice {
            if !practice.go_on(work, &mut self.row) {
                return None;
            }
            self.practice = None;
        }
        Some(self.row.clone())
    }

    /// Grades the rest of the run.
    pub fn finish(mut self) -> GradeRow {
        loop {
            if let Some(row) = self.go_on(u32::MAX) {
                return row;
            }
        }
    }
}
