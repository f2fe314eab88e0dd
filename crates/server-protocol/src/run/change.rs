//! A [`RunUpdate`] whose run has been parsed, and may start from a checkpoint (its *base*). A large
//! base is slow to convert to and from text, so the server does each conversion only once.

use kvorum_playground::{Input, Playground, SavedRun};
use kvorum_script::recording::RecordingError;

use crate::run::update::{Position, RunUpdate, UpdateTracker, add_lines, comparison_update};

/// The parsed content of a [`RunUpdate`].
#[derive(Clone, Debug)]
pub struct RunChange {
    pub run: Option<SavedRun>,
    pub lines: String,
    pub position: Position,
}

impl RunChange {
    /// Like [`UpdateTracker::news`], but doesn't convert the run to text.
    pub fn since(tracker: &mut UpdateTracker, playground: &Playground) -> Option<Self> {
        tracker.next_change(playground)
    }

    pub fn parse(update: &RunUpdate) -> Result<Self, RecordingError> {
        let run = update.run.as_deref().map(SavedRun::parse).transpose()?;
        Ok(Self { run, lines: update.lines.clone(), position: update.position })
    }

    pub fn to_update(&self) -> RunUpdate {
        let run = self.run.as_ref().map(SavedRun::to_string);
        RunUpdate { run, lines: self.lines.clone(), position: self.position }
    }

    /// Applies the change without playing the run. Fails if the lines don't parse.
    pub fn apply_to(&self, run: &mut SavedRun) -> Result<(), RecordingError> {
        if let Some(new) = &self.run {
            run.clone_from(new);
        }
        add_lines(&mut run.archive, &self.lines)?;
        self.position.note_in(&mut run.archive);
        Ok(())
    }

    /// Merges in the change that follows this one. A new run supersedes everything before it.
    pub fn extend(&mut self, next: Self) {
        if next.run.is_some() {
            *self = next;
        } else {
            self.lines += &next.lines;
            self.position = next.position;
        }
    }
}

/// Like [`RunUpdate::for_mirror`], but also supports runs that have a base. An [`Input`] can't
/// carry a base, so this loads it into the mirror directly.
pub fn inputs_for_mirror(
    update: &RunUpdate,
    mirror: &mut Playground,
) -> Result<Vec<Input>, RecordingError> {
    if !update.run.as_deref().is_some_and(SavedRun::has_base) {
        return update.for_mirror(mirror);
    }

    let mut run = SavedRun::default();
    RunChange::parse(update)?.apply_to(&mut run)?;
    let comparison = comparison_update(&run.archive);
    let add_actions = mirror.mirror_from_base(run);

    let updates = [add_actions, comparison, Some(update.position.to_mirror_update())];
    Ok(updates.into_iter().flatten().map(Input::Mirror).collect())
}
