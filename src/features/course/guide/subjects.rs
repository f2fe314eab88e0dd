//! Finds the subject of each step of the active lesson, and the feedback for its choices.
//!
//! A `Lesson` doesn't carry its `#show` and `#feedback` directives, so they're read from its source
//! text.

use kvorum_course::{Feedback, step_subjects};
use kvorum_playground::RunId;
use kvorum_playground::view::Subject;

use crate::features::course::walkthrough::stored;
use crate::model::guide::activity::Activity;
use crate::ui::session::Session;

/// Caches the subjects, so that the lesson isn't parsed again for every render.
#[derive(Default)]
pub(super) struct LessonSubjects {
    /// The run that the subjects belong to. Each lesson starts a new run.
    run: Option<RunId>,
    subjects: Vec<Subject>,
    pub(super) needs: TableNeeds,
    pub(super) feedback: Feedback,
}

/// A whole lesson's demands on the log table, so that the table doesn't move between steps.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct TableNeeds {
    /// Whether at least half of the steps discuss log entries.
    pub(crate) is_essential: bool,
    /// The largest number of nodes that the lesson is expected to have.
    pub(crate) rows: usize,
    /// Whether the user acts on the cluster, and so needs the logs in view all the time.
    pub(crate) is_hands_on: bool,
}

impl LessonSubjects {
    /// The subject of the active lesson's step with this number, counted from 1.
    pub(super) fn of_step(&mut self, session: &Session, number: usize) -> Subject {
        let state = session.state();
        let run = Some(state.playground.run_id());
        if let Activity::Lesson(active) = &state.activity
            && self.run != run
        {
            let lesson = active.player.lesson();
            let source = stored::source_of(lesson, session);
            let subjects = step_subjects(lesson, source.as_deref());
            let feedback = source.as_deref().map(Feedback::of).unwrap_or_default();
            let about_logs = subjects.iter().filter(|it| it.progress || !it.entries.is_empty());
            let is_essential = 2 * about_logs.count() >= subjects.len();
            let named = subjects.iter().flat_map(|it| &it.nodes).map(|node| node.0);
            let rows = named.fold(lesson.cluster_config.nodes, u32::max) as usize;
            let needs = TableNeeds { is_essential, rows, is_hands_on: false };
            *self = Self { run, subjects, needs, feedback };
        }
        self.subjects.get(number - 1).cloned().unwrap_or_default()
    }
}
