//! An update whose run is parsed, and may have a base. A large base takes long to write and to
//! read, so the hub does either only once.

use kvorum_playground::{Chain, Input, Playground, SavedRun};
use kvorum_script::recording::RecordingError;

use crate::run::update::{Position, RunUpdate, UpdateTracker, add_lines};

/// The content of a [`RunUpdate`].
#[derive(Clone, Debug)]
pub struct RunChange {
    pub run: Option<SavedRun>,
    pub lines: String,
    pub position: Position,
}

impl RunChange {
    /// Like [`UpdateTracker::news`].
    pub fn since(tracker: &mut UpdateTracker, playground: &Playground) -> Option<Self> {
        tracker.change(playground)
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

    /// Adds the change that follows this one.
    pub fn extend(&mut self, next: Self) {
        if next.run.is_some() {
            *self = next;
        } else {
            self.lines += &next.lines;
            self.position = next.position;
        }
    }
}

/// Like [`RunUpdate::for_mirror`]. No input can carry a base, so the mirror gets that at once.
pub fn follow(update: &RunUpdate, mirror: &mut Playground) -> Result<Vec<Input>, RecordingError> {
    if !update.run.as_deref().is_some_and(SavedRun::has_base) {
        return update.for_mirror(mirror);
    }
    let mut run = SavedRun::default();
    RunChange::parse(update)?.apply_to(&mut run)?;
    let actions = mirror.mirror_from_base(run).map(Input::Mirror);
    let position = RunUpdate { run: None, lines: String::new(), position: update.position };
    Ok(actions.into_iter().chain(position.for_mirror(mirror)?).collect())
}
