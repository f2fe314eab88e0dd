//! Owns the students' records, and keeps the open lesson, challenge, exercise, and practice set in
//! step with the record of the tab's student.
//!
//! Other tabs can change a record at any time, so every change has to read it, update it, and write
//! it back in one step. Effects can't do that. Instead, the model is given the storage when it
//! starts (see `StartupContext::open_records`), and the tests give it a simulated one.

use std::cell::{OnceCell, RefCell, RefMut};
use std::rc::Rc;

use kvorum_course::{
    AssignedSet, Record, RecordId, RecordUpdate, Records, SignIn, SignInQuestion, StorageProblem,
};

use crate::model::features::homework::state::HomeworkDialog;
use crate::model::features::practice::state::PracticeEvent;
use crate::model::guide::activity::Activity;
use crate::model::layout::panels::Dialog;
use crate::model::run::saving::StorageEvent;
use crate::model::startup::StorageKey;
use crate::model::{AppState, Effect};

pub(crate) enum StudentEvent {
    /// Adds to the student's record, and sets [`Student::is_saved`].
    Update(Box<RecordUpdate>),
    /// Starts a new attempt at an assigned practice set, and opens it.
    StartAttempt(AssignedSet),
    /// The run on screen has the student's program for an exercise.
    RunsExercise,
    /// Carries out the request, or else sets [`Student::question`].
    SignIn(Box<SignIn>),
    SwitchTo(RecordId),
    /// Deletes the student's record, and the saved runs of their tasks.
    DeleteWork,
    /// Another tab has changed something in the browser's storage.
    StorageChanged,
}

#[derive(Default)]
pub(crate) struct Student {
    /// Empty until a record is first needed, because that's when the tab gets its student.
    records: OnceCell<RefCell<Records>>,
    /// Empty if the student hasn't entered a name, or if their record hasn't been read yet.
    name: String,
    /// How often the student has changed. Components that hold someone's work use this as a key.
    pub(crate) generation: u32,
    /// Whether the browser stored the latest update. If not, it lasts until the tab is closed.
    pub(crate) is_saved: bool,
    /// The question that the user has to answer to finish signing in.
    pub(crate) question: Option<SignInQuestion>,
    reported_problem: Option<StorageProblem>,
}

impl Student {
    pub(crate) fn has_opened_records(&self) -> bool {
        self.records.get().is_some()
    }
}

/// The queries that components use. They may also migrate records that earlier releases stored.
impl AppState {
    /// Returns `None` if the app keeps no records, as in a slide.
    #[inline(never)]
    fn records(&self) -> Option<RefMut<'_, Records>> {
        let open = self.startup.open_records.as_ref()?;
        Some(self.student.records.get_or_init(|| RefCell::new(open())).borrow_mut())
    }

    /// The record of the tab's student, including what their other tabs have added.
    pub(crate) fn record(&self) -> Rc<Record> {
        self.records().map(|mut records| records.current()).unwrap_or_default()
    }

    /// The name to show beside an open task. A teacher who presents to a room has none.
    pub(crate) fn student_name(&self) -> Option<&str> {
        let name = self.student.name.as_str();
        (!name.is_empty() && !self.has_audience()).then_some(name)
    }

    pub(crate) fn other_students(&self) -> Vec<(RecordId, String)> {
        self.records().map(|mut records| records.others()).unwrap_or_default()
    }

    /// The copies of their work that the student left under the names that they've corrected.
    pub(crate) fn record_copies(&self) -> Vec<(RecordId, String)> {
        self.records().map(|mut records| records.copies()).unwrap_or_default()
    }

    /// Whether the saved run or draft with this lineage is the student's own, or nobody's.
    pub(crate) fn may_see_run(&self, lineage: &str) -> bool {
        self.records().is_none_or(|mut records| records.may_see_run(lineage))
    }

    /// See [`Records::find_owners_of_runs`].
    pub(crate) fn find_owners_of_runs(&self, runs: &[(&str, &str)]) {
        if let Some(mut records) = self.records() {
            records.find_owners_of_runs(runs);
        }
    }

    /// See [`Records::find_owners_of_draft`].
    pub(crate) fn find_owners_of_draft(&self, lineage: &str, text: &str) {
        if let Some(mut records) = self.records() {
            records.find_owners_of_draft(lineage, text);
        }
    }
}

impl AppState {
    #[inline(never)]
    pub(in crate::model) fn on_student_event(&mut self, event: StudentEvent) {
        match event {
            StudentEvent::Update(update) => self.update_record(*update),
            StudentEvent::StartAttempt(set) => self.start_attempt(set),
            StudentEvent::RunsExercise => self.save_run_as_students(),
            StudentEvent::SignIn(request) => self.sign_in(&request),
            StudentEvent::SwitchTo(id) => {
                self.leave_student(|records| records.switch_to(id));
                self.suggest_name_to_class();
            }
            StudentEvent::DeleteWork => {
                let deleted = self.leave_student(Records::delete);
                self.delete_runs_of(&deleted);
                self.suggest_name_to_class();
            }
            StudentEvent::StorageChanged => self.follow_other_tabs(),
        }
    }

    #[inline(never)]
    pub(in crate::model) fn update_record(&mut self, update: RecordUpdate) {
        let apply = |record: &mut Record| record.apply(update);
        let is_saved = self.records().is_some_and(|mut records| records.change(apply));
        self.student.is_saved = is_saved;
    }

    /// Brings the open tasks up to date with what the student did earlier or in another tab. Call
    /// this when a task opens, so that it isn't graded without the help that the student has had.
    #[inline(never)]
    pub(in crate::model) fn recall_record(&mut self) {
        let Some(record) = self.records().map(|mut records| records.current()) else { return };
        self.student.name = record.name().to_string();
        self.practice.progress = Some(record.practice_results().clone());

        match &mut self.activity {
            Activity::Lesson(lesson) => {
                if let Some(results) = record.quiz_results(lesson.quiz.lesson()) {
                    lesson.quiz.recall(results);
                }
            }
            Activity::Challenge(challenge) => {
                let help = record.help(challenge.view.challenge.id());
                challenge.attempt.recall(help);
                challenge.view = challenge.attempt.view();
                self.save_run_as_students();
            }
            Activity::Free { .. } | Activity::Tour(_) | Activity::Recording(_) => {}
        }
        self.emit(Effect::Render);
    }

    /// Shows a notice if the storage is full, blocked, or damaged, unless the previous one said so.
    #[inline(never)]
    pub(in crate::model) fn report_record_problem(&mut self) {
        let Some(problem) = self.records().and_then(|mut it| it.take_problem()) else { return };
        if self.student.reported_problem.replace(problem) == Some(problem) {
            return;
        }

        self.show_problem(match problem {
            StorageProblem::Unreadable => {
                "Your saved progress couldn't be read, so some of your work will start over. The \
                 old data has been set aside."
            }
            StorageProblem::Unsaved => {
                "Browser storage is full or unavailable. You can keep working, but hand in your \
                 work or save your progress as a file before you close this page."
            }
        });
    }

    fn start_attempt(&mut self, set: AssignedSet) {
        // If attempts were numbered in order, a private window would get the same problems again.
        let number = self.rng.range(0..=u32::MAX.into()) as u32;
        self.update_record(RecordUpdate::StartedAttempt(set.clone(), number));

        if let Some(attempt) = self.record().attempts(&set).pop() {
            self.on_practice_event(PracticeEvent::OpenHomework(attempt.variant(), Vec::new()));
        }
    }

    fn sign_in(&mut self, request: &SignIn) {
        let previous = self.record();
        let Some(result) = self.records().map(|mut it| it.sign_in(request)) else { return };

        self.student.question = None;
        match result {
            Ok(true) => self.close_tasks(&previous),
            Ok(false) => self.recall_record(),
            Err(question) => {
                self.student.question = Some(question);
                return;
            }
        }
        self.suggest_name_to_class();
    }

    /// Calls `change_student` and closes the previous student's tasks. Returns their record.
    fn leave_student(&mut self, change_student: impl FnOnce(&mut Records)) -> Rc<Record> {
        let previous = self.record();
        if let Some(mut records) = self.records() {
            change_student(&mut records);
        }
        self.close_tasks(&previous);
        previous
    }

    fn suggest_name_to_class(&mut self) {
        self.store(StorageKey::Name, Some(self.student.name.clone()));
    }

    fn follow_other_tabs(&mut self) {
        let emptied = self.records().and_then(|mut records| records.take_emptied());
        let shows_results = self.practice.is_open()
            || self.panels.dialog == Some(Dialog::Homework(HomeworkDialog::Assignment));

        if let Some(deleted) = emptied {
            // A tab that kept its tasks open would show the deleted work, and save it again.
            self.close_tasks(&deleted);
            self.delete_runs_of(&deleted);
        } else if shows_results {
            self.recall_record();
        }
    }

    /// Closing a student's tasks saves their run once more, so that has to come before this.
    fn delete_runs_of(&mut self, deleted: &Record) {
        let runs = self.records().map(|mut records| records.abandoned_runs(deleted));
        self.on_storage_event(StorageEvent::Delete(runs.unwrap_or_default()));
    }

    /// Closes every task of the previous student, so that none of it can reach the next one's record.
    fn close_tasks(&mut self, previous: &Record) {
        self.forget_course();
        self.forget_practice();
        if self.editor.exercise.is_some() {
            self.select_exercise(None);
        }

        // Ending the preview would bring back the run before it, which may be another task's.
        self.editor.forget_preview();
        // An open editor would run the previous student's draft on the next cluster.
        self.close_editor();

        // Neither the screen, *Undo*, nor a plain URL may show the next student a task's run.
        self.store(StorageKey::OwnRun, None);
        self.put_away_runs(|lineage| previous.has_run(lineage));

        self.student.generation += 1;
        self.recall_record();
    }
}
