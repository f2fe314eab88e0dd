//! The grades of a class: a row for each answer.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use kvorum_playground::{Bookmark, Introduction};
use serde::Serialize;

use crate::challenge::Challenge;
use crate::challenge::grading::{Grade, Grading, SolutionPoint};
use crate::exercises::{CodeFingerprint, Exercise, ExerciseProgram, TRIALS_PER_EXERCISE, Verdict};
use crate::file::CourseFile;
use crate::homework::{Answer, Assignment, BadHomework};
use crate::submissions::{Submission, Submissions};
use crate::teacher::spreadsheet::{as_csv, cell};

/// An answer and how it was graded.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct GradeRow {
    /// The file and its line, or the number of the argument.
    pub from: String,
    /// The name that the student typed, or else the text beside the link.
    pub name: String,
    pub challenge: String,
    pub passed: bool,
    /// Why it did not pass.
    pub why: String,
    pub actions: Option<usize>,
    pub par: Option<usize>,
    pub hints: Option<usize>,
    /// Cluster time from the start to the solution.
    pub seconds: Option<f64>,
    /// An earlier answer with the very same run, or with the same program apart from names, comments and layout.
    pub same_as: String,
    /// Whether the student saw the solution first; self-reported.
    pub watched: bool,
    /// How long the student worked; self-reported.
    pub minutes: Option<u32>,
    /// For an exercise: its number, the number of trials passed, and the number of lines changed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stage: Option<usize>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub storms: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lines: Option<usize>,
    /// Why the program did not pass, in words that are equal for equal mistakes.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub mistake: String,
    /// The trial that shows the mistake.
    #[serde(skip)]
    pub storm: Option<Bookmark>,
    /// The other cells of its row in a table.
    #[serde(skip)]
    pub cells: Vec<String>,
    /// The student's name according to a table or a learning platform.
    #[serde(skip)]
    pub listed: String,
}

/// Grades answers by the challenges that a teacher has given out.
#[derive(Clone, Debug, Default)]
pub struct ClassGrader {
    /// The teacher's own challenges: an answer to one of these ids must be made for that text.
    own: Vec<Rc<Challenge>>,
    /// Whether only the assignment's tasks are accepted.
    is_assigned: bool,
    /// Where each run was first seen.
    runs: BTreeMap<String, String>,
    /// The exercises of the assignment.
    stages: Vec<&'static Exercise>,
    /// Cached verdicts, keyed by the text of each `ExerciseProgram`.
    verdicts: BTreeMap<String, Verdict>,
    /// Where each program was first seen, keyed by exercise and fingerprint.
    programs: BTreeMap<(usize, CodeFingerprint), String>,
}

/// An answer that is being graded.
#[derive(Debug)]
pub struct AnswerGrading {
    row: GradeRow,
    work: Option<(Answer, Rc<Challenge>, Grading)>,
}

impl ClassGrader {
    /// Accepts answers to any challenge, including the teacher's own in `own`.
    pub fn new(own: Vec<Rc<Challenge>>) -> Self {
        Self { own, ..Self::default() }
    }

    /// Accepts only answers to the tasks of an assignment.
    pub fn of(assignment: &Assignment) -> Result<Self, BadHomework> {
        let (mut own, mut stages) = (Vec::new(), Vec::new());
        for part in &assignment.parts {
            if let Some(stage) = part.stage() {
                stages.push(stage);
            } else if let CourseFile::Challenge(challenge) = part.file()? {
                own.push(challenge);
            }
        }
        Ok(Self { own, stages, is_assigned: true, ..Self::default() })
    }

    /// The distinct programs among these answers that have no verdict yet. Their trials take seconds, and a program can
    /// be slow on purpose: run them in parallel with a time limit, and pass the results to [`ClassGrader::learn`].
    pub fn trials(&self, answers: &[Submission]) -> Vec<ExerciseProgram> {
        let mut seen = BTreeSet::new();
        let trials = answers.iter().filter_map(|handed| handed.answer.as_ref().ok()?.trial());
        let is_due = |trial: &ExerciseProgram| {
            let text = trial.to_string();
            self.takes(trial.stage) && !self.verdicts.contains_key(&text) && seen.insert(text)
        };
        trials.filter(is_due).collect()
    }

    pub fn learn(&mut self, trial: &ExerciseProgram, verdict: Verdict) {
        self.verdicts.insert(trial.to_string(), verdict);
    }

    fn takes(&self, stage: &Exercise) -> bool {
        !self.is_assigned || self.stages.contains(&stage)
    }

    /// Grades the answer to an exercise. Runs the trials now if the program has no verdict yet.
    fn grade_program(&mut self, answer: &Answer, row: &mut GradeRow) -> Result<(), BadHomework> {
        let trial = answer.trial().ok_or(BadHomework::Damaged)?;
        let (stage, program) = (trial.stage, trial.source.text());
        if !self.takes(stage) {
            return Err(BadHomework::NotAssigned);
        }
        let verdict = self.verdicts.entry(trial.to_string());
        let Verdict { storms, failed } =
            verdict.or_insert_with(|| trial.play(TRIALS_PER_EXERCISE, &|_| true));
        (row.stage, row.storms) = (Some(stage.number), Some(*storms));
        (row.passed, row.lines) = (failed.is_none(), Some(stage.lines_changed(program)));
        if let Some(failed) = failed {
            (row.why, row.mistake) = (failed.to_string(), failed.mistake.clone());
            // A missing answer or leader breaks no property, so only this note explains the failure.
            let note = format!("Not passed: {failed}.").replace('`', "\"");
            let introduction = Introduction::new(&stage.heading(), &note);
            row.storm = failed.storm().map(|storm| Bookmark { introduction, ..storm });
        }
        let shape = (stage.number, CodeFingerprint::of(program));
        match self.programs.get(&shape) {
            _ if stage.is_example(program) => row.same_as = "the example raft.js".to_string(),
            Some(first) if CodeFingerprint::is_distinctive(stage, program) => {
                row.same_as.clone_from(first)
            }
            Some(_) => {}
            None => drop(self.programs.insert(shape, row.from.clone())),
        }
        Ok(())
    }

    /// Begins to grade an answer.
    pub fn begin(&mut self, handed: &Submission) -> AnswerGrading {
        let mut row = GradeRow {
            from: handed.from.clone(),
            name: handed.beside.clone(),
            cells: handed.cells.clone(),
            listed: handed.listed(),
            ..GradeRow::default()
        };
        let answer = match &handed.answer {
            Ok(answer) => answer.clone(),
            Err(why) => {
                row.why = why.to_string();
                return AnswerGrading { row, work: None };
            }
        };
        if !answer.name.is_empty() {
            row.name.clone_from(&answer.name);
        }
        row.challenge = answer.challenge.to_string();
        (row.hints, row.watched) = (Some(answer.hints), answer.watched);
        row.minutes = answer.minutes;
        if answer.stage().is_some() {
            if let Err(why) = self.grade_program(&answer, &mut row) {
                row.why = why.to_string();
            }
            return AnswerGrading { row, work: None };
        }
        let run = answer.run.to_fragment();
        row.same_as = self.runs.get(&run).cloned().unwrap_or_default();
        self.runs.entry(run).or_insert_with(|| row.from.clone());
        let known = self.own.iter().find(|own| *own.id() == answer.challenge);
        let challenge = match known {
            Some(own) => answer.check_text(own).map(|()| Rc::clone(own)),
            None if self.is_assigned => Err(BadHomework::NotAssigned),
            None => answer.challenge(),
        };
        let begun = challenge.and_then(|challenge| {
            row.par = Some(challenge.par);
            let grading = answer.grading(&challenge)?;
            Ok((challenge, grading))
        });
        match begun {
            Ok((challenge, grading)) => {
                AnswerGrading { row, work: Some((answer, challenge, grading)) }
            }
            Err(why) => {
                row.why = why.to_string();
                AnswerGrading { row, work: None }
            }
        }
    }

    /// A row for each task of the assignment that a student in `rows` has not handed in.
    pub fn missing(&self, rows: &[GradeRow]) -> Vec<GradeRow> {
        if !self.is_assigned {
            return Vec::new();
        }
        let named = names(rows).into_iter().zip(rows).filter(|(_, row)| !row.challenge.is_empty());
        let named: Vec<(&str, &GradeRow)> = named.collect();
        let handed_in: BTreeSet<(String, &str)> =
            named.iter().map(|(name, row)| (person_key(name), &*row.challenge)).collect();
        let (mut seen, mut missing) = (BTreeSet::new(), Vec::new());
        for (name, row) in named.into_iter().filter(|(name, _)| seen.insert(person_key(name))) {
            let challenges = self.own.iter().map(|challenge| challenge.id().as_str());
            for id in challenges.chain(self.stages.iter().map(|stage| stage.id)) {
                if !handed_in.contains(&(person_key(name), id)) {
                    let (name, challenge) = (name.to_string(), id.to_string());
                    let (why, cells) = ("it was not handed in".to_string(), row.cells.clone());
                    missing.push(GradeRow { name, challenge, why, cells, ..GradeRow::default() });
                }
            }
        }
        missing
    }
}

/// Normalizes the case and whitespace of a name.
pub(crate) fn person_key(name: &str) -> String {
    name.split_whitespace().collect::<Vec<_>>().join(" ").to_lowercase()
}

/// The student's name for each row. Students that a table lists separately stay separate even if their answers carry
/// the same name: two can be called Alex, and one can hand in another's link.
pub(crate) fn names(rows: &[GradeRow]) -> Vec<&str> {
    let mut listed: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for row in rows.iter().filter(|row| !row.listed.is_empty()) {
        listed.entry(person_key(&row.name)).or_default().insert(person_key(&row.listed));
    }
    let is_shared =
        |row: &GradeRow| listed.get(&person_key(&row.name)).is_some_and(|all| all.len() > 1);
    let is_apart = |row: &GradeRow| !row.listed.is_empty() && is_shared(row);
    rows.iter().map(|row| if is_apart(row) { &*row.listed } else { &*row.name }).collect()
}

impl AnswerGrading {
    /// Grades at most `work` more events. Returns the row once it is known.
    pub fn go_on(&mut self, work: u32) -> Option<GradeRow> {
        let graded = match &mut self.work {
            None => return Some(self.row.clone()),
            Some((answer, _, grading)) => match grading.go_on(work) {
                Ok(None) => return None,
                Ok(Some(grade)) => answer.confirm(grade),
                Err(why) => Err(BadHomework::Ungradable(why)),
            },
        };
        match (graded, &self.work) {
            (Ok(grade), Some((_, challenge, _))) => self.row.take(&grade, challenge),
            (Err(why), _) => self.row.why = why.to_string(),
            (Ok(_), None) => {}
        }
        self.work = None;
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

impl GradeRow {
    /// `the same run as ada.txt`, if there is such an answer.
    pub fn likeness(&self) -> Option<String> {
        let what = if self.stage.is_some() { "program" } else { "run" };
        (!self.same_as.is_empty()).then(|| format!("the same {what} as {}", self.same_as))
    }

    /// Whether its answer could be replayed.
    pub fn is_graded(&self) -> bool {
        self.actions.is_some() || self.storms.is_some()
    }

    fn take(&mut self, grade: &Grade, challenge: &Challenge) {
        match grade.solved {
            Some(SolutionPoint { actions, time, .. }) => {
                self.passed = true;
                self.actions = Some(actions);
                self.seconds = Some(time.as_millis() as f64 / 1_000.0);
            }
            None => {
                self.actions = Some(grade.actions);
                let goals = challenge.goals.iter().zip(&grade.goals);
                let missed = goals.filter(|(_, is_met)| !**is_met).map(|(goal, _)| &*goal.told);
                let missed: Vec<&str> = missed.collect();
                self.why = match missed.is_empty() {
                    true => "over the limits of the challenge".to_string(),
                    false => format!("not reached: {}", missed.join("; ")),
                };
            }
        }
    }
}

/// The grades as CSV with a byte order mark. The columns of the submitted tables come first.
pub fn grades_as_csv(rows: &[GradeRow], of: &Submissions) -> String {
    let columns = &of.columns;
    const OWN: [&str; 12] = [
        "from",
        "name",
        "challenge",
        "passed",
        "why",
        "actions",
        "par",
        "hints",
        "seconds",
        "same_as",
        "watched",
        "minutes",
    ];
    const OF_STAGES: [&str; 3] = ["stage", "storms", "lines"];
    let more = if rows.iter().any(|row| row.stage.is_some()) { OF_STAGES.len() } else { 0 };
    let own = OWN.iter().chain(&OF_STAGES[..more]).map(ToString::to_string);
    let head = columns.iter().cloned().chain(own).collect();
    let line = |row: &GradeRow| {
        let cells = (0..columns.len()).map(|place| cell(row.cells.get(place)));
        let own = [
            row.from.clone(),
            row.name.clone(),
            row.challenge.clone(),
            row.passed.to_string(),
            row.why.clone(),
            cell(row.actions),
            cell(row.par),
            cell(row.hints),
            cell(row.seconds),
            row.same_as.clone(),
            row.watched.to_string(),
            cell(row.minutes),
        ];
        let of_stage = [cell(row.stage), cell(row.storms), cell(row.lines)].into_iter().take(more);
        cells.chain(own).chain(of_stage).collect()
    };
    as_csv([head].into_iter().chain(rows.iter().map(line)), of.delimiter)
}
