//! Connects the open lesson, challenge, exercise, and practice set to the student's record.
//!
//! The record lives in the browser's storage, where the student's other tabs can change it. So the
//! model reports what the student does with [`Effect::UpdateRecord`], and asks for the record with
//! [`Effect::ReadRecord`] whenever a task opens. The runtime responds before the next frame, so no
//! task is graded without the help that the student had earlier.

use std::rc::Rc;

use kvorum_course::{Record, RecordUpdate};
use kvorum_practice::Link;

use crate::model::guide::activity::Activity;
use crate::model::startup::StorageKey;
use crate::model::{AppState, Effect};

pub(crate) enum StudentEvent {
    /// The latest record of the tab's student.
    Read(Rc<Record>),
    /// The tab now belongs to another student, or its student has deleted their work.
    Changed { previous: Rc<Record> },
    /// The run on screen has the student's program for an exercise.
    RunsExercise,
}

#[derive(Default)]
pub(crate) struct Student {
    /// Empty if the student hasn't entered a name, or if their record hasn't been read yet.
    name: String,
    /// How often the student has changed. Components that hold someone's work use this as a key.
    pub(crate) generation: u32,
    /// A link whose problems depend on the student's results, and which opens once those are read.
    pub(in crate::model) pending_practice: Option<Link>,
}

impl AppState {
    /// The name to show beside an open task. A teacher who presents to a room has none.
    pub(crate) fn student_name(&self) -> Option<&str> {
        let name = self.student.name.as_str();
        (!name.is_empty() && !self.has_audience()).then_some(name)
    }

    pub(in crate::model) fn update_record(&mut self, update: RecordUpdate) {
        self.emit(Effect::UpdateRecord(Box::new(update)));
    }

    #[inline(never)]
    pub(in crate::model) fn on_student_event(&mut self, event: StudentEvent) {
        match event {
            StudentEvent::Read(record) => self.recall(&record),
            StudentEvent::RunsExercise => self.save_run_as_students(),
            StudentEvent::Changed { previous } => {
                self.close_tasks(&previous);
                self.student.generation += 1;
                self.emit(Effect::ReadRecord);
            }
        }
    }

    /// Brings the open tasks up to date with what the student did earlier or in another tab.
    fn recall(&mut self, record: &Record) {
        self.student.name = record.name().to_string();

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

        self.practice.progress = Some(record.practice_results().clone());
        if let Some(link) = self.student.pending_practice.take() {
            self.open_practice_link(link);
        }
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
    }
}
