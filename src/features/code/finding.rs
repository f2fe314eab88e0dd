//! The first wrong step of the shown run.

use kvorum_playground::{Playground, RunId};
use kvorum_sim::check::WrongStep;

use crate::features::code::report::{explain, explainable};
use crate::ui::session::Session;

/// The step is cached for its run and branch, because it is slow to find. It survives rewinding.
#[derive(Default)]
pub(super) struct Finding {
    pub(super) wrong: Option<WrongStep>,
    judged: (RunId, usize),
    /// Whether the facts that contradict each other have been asked for.
    is_explained: bool,
}

impl Finding {
    /// Follows the playground. With `is_strict`, a forbidden step counts even if no harm has
    /// followed.
    pub(super) fn update(&mut self, playground: &Playground, is_strict: bool) {
        let judged = (playground.run_id(), playground.branch());
        if std::mem::replace(&mut self.judged, judged) != judged || self.wrong.is_none() {
            self.wrong =
                if is_strict { playground.forbidden_step() } else { playground.wrong_step() };
            self.is_explained = false;
        }
    }

    /// Asks once for the facts that contradict each other. A forbidden step is known before the run
    /// has been played up to its violation, and they are not.
    pub(super) fn explain(&mut self, session: &Session) {
        let is_due = self.wrong.is_some() && !self.is_explained && session.state().is_editor_open();
        if is_due && explainable(&session.playground()).is_some() {
            self.is_explained = true;
            explain(session);
        }
    }
}

/// The sentence beside the line of a wrong step.
pub(super) fn mark_text(step: &WrongStep) -> String {
    format!("{} {}.", step.node, step.what)
}
