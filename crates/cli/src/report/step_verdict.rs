//! Decides what a wrong step means for a command's result when no property was violated.

use kvorum_sim::check::{MissingEvidence, Misstep, WrongStep};
use kvorum_sim::cluster::FaultKind;
use kvorum_sim::program::Source;
use kvorum_sim::program::layout::StateField;

use crate::bug_search::{Plan, saves_data};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum StepVerdict {
    Fails,
    /// The step is wrong only if Kvorum has guessed the program's fields correctly.
    Unconfirmed,
    /// The rule that the step breaks doesn't apply to this program.
    Allowed,
}

impl StepVerdict {
    pub(crate) fn of(step: &WrongStep, program: &Source, must_survive_restarts: bool) -> Self {
        let layout = program.layout();
        let has_field = |field| layout.name_of(field).is_some();
        let has_votes = has_field(StateField::Vote);

        // Other protocols may borrow Raft's role and term, so that the app shows their leader.
        let may_be_raft = has_votes || (has_field(StateField::Term) && has_field(StateField::Log));
        if !may_be_raft {
            return Self::Allowed;
        }

        let is_unsaved =
            matches!(step.misstep, Misstep::UnsavedVote { .. } | Misstep::UnsavedEntry(_));
        if is_unsaved && !must_survive_restarts && !saves_data(program) {
            return Self::Allowed;
        }

        if has_votes && !layout.has_guessed_fields { Self::Fails } else { Self::Unconfirmed }
    }

    /// Judges a step that a search found. Returns `None` if the search is only about one property.
    pub(crate) fn in_search(step: &WrongStep, plan: &Plan) -> Option<Self> {
        if plan.search.wanted.is_some() {
            return None;
        }
        let has_kills = plan.search.faults.contains(&FaultKind::Kill);
        Some(Self::of(step, plan.program.as_ref()?, has_kills))
    }

    /// Returns the reason why the result is inconclusive, if it is.
    pub(crate) fn missing_evidence(self) -> Option<MissingEvidence> {
        (self == Self::Unconfirmed).then(|| MissingEvidence {
            reason: "Kvorum saw a wrong step, but had to guess the program's fields".to_owned(),
            advice: "Check that step. A JavaScript program can name its fields with `raftFields`.",
        })
    }
}
