//! Lets a mirror compare what its source compares: two branches, or the present and a pinned moment.
//!
//! A mirror's first branch is the one that it follows. It has a second one only while comparing.

use kvorum_script::recording::RunPosition;

use crate::formats::ArchivedBranch;
use crate::history::branch::Destination;
use crate::history::names::default_branch_name;
use crate::jobs::opening::restore_branch;
use crate::projection::difference::Pin;
use crate::view::Spot;
use crate::{Playground, Problem};

impl Playground {
    /// The index of the branch that the current one is being compared with.
    pub fn compared_branch(&self) -> Option<usize> {
        self.context.comparison.as_ref().map(|comparison| comparison.theirs)
    }

    /// Compares the mirrored branch, which the source knows as `ours`, with `theirs`.
    pub(super) fn mirror_comparison(
        &mut self,
        [ours, theirs]: [ArchivedBranch; 2],
    ) -> Result<(), Problem> {
        self.end_mirrored_comparison();
        let other = restore_branch(theirs, None, &self.history().beginning);

        let branches = &mut self.context.run.branches;
        branches[0].name = ours.name;
        // The branches may diverge after the instant on screen and after the last action.
        branches[0].history.extend_to(ours.played);
        branches.push(other);
        self.context.compare(Some(1))
    }

    pub(super) fn end_mirrored_comparison(&mut self) {
        self.context.comparison = None;
        let branches = &mut self.context.run.branches;
        branches.truncate(1);
        branches[0].name = default_branch_name(0);
    }

    /// Pins a position of the mirrored branch without showing it, or removes the pin.
    pub(super) fn mirror_pin(&mut self, position: Option<RunPosition>) {
        self.context.pin = position.map(|position| {
            let spot = Spot { position, ..self.spot() };
            let destination = Destination::Position(position);

            let (history, _) = self.context.run.history_and_playback();
            let mut playback = history.start_seek(destination, None);
            history.approach(&mut playback, destination, u32::MAX);
            Box::new(Pin { spot, cluster: playback.run.cluster().clone() })
        });
    }
}
