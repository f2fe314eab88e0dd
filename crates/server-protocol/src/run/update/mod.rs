//! Updates that let others follow a run. A tab sends them to the server or to its second window,
//! and the server sends them to participants.

use kvorum_determinism::digest::Digest;
use kvorum_determinism::time::{RealTime, Time};
use kvorum_playground::{Archive, Input, MirrorUpdate, Playground, Problem, RunId, Speed};
use kvorum_raft::SimulationVersion;
use kvorum_script::recording::{Instant, RecordingError, TimedAction};
use serde::{Deserialize, Serialize};

use crate::run::change::RunChange;

/// The changes since the last update.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunUpdate {
    /// The text of a `SavedRun`, if the host has switched to another run, branch, or comparison.
    pub run: Option<String>,
    /// The actions that were added to the current branch, as lines of a recording.
    pub lines: String,
    pub position: Position,
}

impl RunUpdate {
    /// Applies the changes to an archive, without playing the run. Fails if the run or the lines
    /// don't parse.
    pub fn note_in(&self, archive: &mut Archive) -> Result<(), RecordingError> {
        if let Some(text) = &self.run {
            *archive = Archive::parse(text)?;
        }
        add_lines(archive, &self.lines)?;
        self.position.note_in(archive);
        Ok(())
    }

    /// The inputs that apply the changes to a playground that mirrors the run. Fails if the run or
    /// the lines don't parse.
    pub fn for_mirror(&self, mirror: &Playground) -> Result<Vec<Input>, RecordingError> {
        let mut updates = Vec::new();
        if let Some(text) = &self.run {
            let archive = Archive::parse(text)?;
            let comparison = comparison_update(&archive);
            let Archive { simulation_version, mut branches, current, .. } = archive;
            // `current` is a valid index in every parsed archive.
            let mut recording = branches.swap_remove(current).recording;
            recording.actions.extend(recording.parse_more(&self.lines)?);

            // The sender omits the simulation version only if it's the first one.
            updates.push(MirrorUpdate::Run(
                recording,
                simulation_version.unwrap_or(SimulationVersion::FIRST),
            ));
            updates.extend(comparison);
        } else if !self.lines.is_empty() {
            updates.push(MirrorUpdate::Actions(mirror.recording().parse_more(&self.lines)?));
        }

        updates.push(self.position.to_mirror_update());
        Ok(updates.into_iter().map(Input::Mirror).collect())
    }
}

/// The update that makes a mirror compare the same two branches as an archive, if it compares any.
pub(crate) fn comparison_update(archive: &Archive) -> Option<MirrorUpdate> {
    let branches = archive.compared_branches()?.map(Clone::clone);
    Some(MirrorUpdate::Comparison(Box::new(branches)))
}

/// Parses lines of a recording, and adds their actions to the archive's current branch.
pub(crate) fn add_lines(archive: &mut Archive, lines: &str) -> Result<(), RecordingError> {
    if let Some(branch) = archive.branches.get_mut(archive.current) {
        let more = branch.recording.parse_more(lines)?;
        branch.recording.actions.extend(more);
    }
    Ok(())
}

/// Formats actions as lines of a recording.
pub(crate) fn to_lines(actions: &[TimedAction]) -> String {
    actions.iter().map(|action| format!("{action}\n")).collect()
}

/// How much of a run is sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Extent {
    /// All branches, so that the receiver can take over the run.
    Run,
    /// Only the current branch, and any that it's being compared with.
    Branch,
}

/// Tracks a playground, and produces an update for each change.
#[derive(Debug)]
pub struct UpdateTracker {
    extent: Extent,
    /// The playground's state at the last update.
    sent: Option<RunSummary>,
}

/// Enough about a playground to tell what has changed since.
#[derive(Debug)]
struct RunSummary {
    run: RunId,
    branch: usize,
    compared_branch: Option<usize>,
    branch_count: usize,
    action_count: usize,
    last_action: Option<TimedAction>,
    position: Position,
}

impl RunSummary {
    fn of(playground: &Playground) -> Self {
        let actions = &playground.recording().actions;
        Self {
            run: playground.run_id(),
            branch: playground.branch(),
            compared_branch: playground.compared_branch(),
            branch_count: playground.ends().len(),
            action_count: actions.len(),
            last_action: actions.last().cloned(),
            position: Position::of(playground),
        }
    }

    fn has_same_branches(&self, other: &Self) -> bool {
        self.run == other.run
            && self.branch == other.branch
            && self.compared_branch == other.compared_branch
            && self.branch_count == other.branch_count
    }

    /// Returns the actions that were added after this summary was taken, or `None` if the action
    /// that was last at the time has since been removed or replaced.
    fn added_actions<'a>(&self, actions: &'a [TimedAction]) -> Option<&'a [TimedAction]> {
        let (known, added) = actions.split_at_checked(self.action_count)?;
        if known.last() == self.last_action.as_ref() { Some(added) } else { None }
    }
}

impl UpdateTracker {
    pub fn new(extent: Extent) -> Self {
        Self { extent, sent: None }
    }

    /// Makes the next update contain the whole run, as a new receiver needs.
    pub fn begin_anew(&mut self) {
        self.sent = None;
    }

    /// Returns the changes since the last call. Returns `None` if there aren't any, or while
    /// another run is being opened.
    pub fn news(&mut self, playground: &Playground) -> Option<RunUpdate> {
        self.next_change(playground).map(|change| change.to_update())
    }

    /// Like [`Self::news`], but doesn't convert the run to text.
    pub(crate) fn next_change(&mut self, playground: &Playground) -> Option<RunChange> {
        if playground.opening_id().is_some() {
            return None;
        }

        let current = RunSummary::of(playground);
        let added_actions = match &self.sent {
            Some(sent) if sent.has_same_branches(&current) => {
                sent.added_actions(&playground.recording().actions)
            }
            _ => None,
        };
        let has_moved = self.sent.as_ref().is_none_or(|sent| sent.position != current.position);

        let (run, lines) = match added_actions {
            Some([]) if !has_moved => return None,
            Some(actions) => (None, to_lines(actions)),
            // New lines can't describe the change, so the receiver needs the run again.
            None => {
                let run = playground.saved_run();
                let run = if self.extent == Extent::Run { run } else { run.shown_side_by_side() };
                (Some(run), String::new())
            }
        };

        let position = current.position;
        self.sent = Some(current);
        Some(RunChange { run, lines, position })
    }
}

/// The instant of the live run that its host shows, and how it plays.
///
/// The journal stores this as JSON, so renaming a serialized field would change the file format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Position {
    /// The number of events simulated so far.
    pub events: u64,
    /// The simulated time, in microseconds.
    pub at: u64,
    /// The number of actions performed so far. It's set only if more follow at the same instant.
    pub done: Option<u64>,
    /// The cluster's digest at this instant.
    pub digest: u64,
    /// Whether the simulation is running rather than paused.
    pub playing: bool,
    /// The playback speed in simulated microseconds per real millisecond, or 0 for automatic speed.
    pub speed: u32,
}

impl Position {
    pub fn of(playground: &Playground) -> Self {
        let Instant { events, at } = playground.instant();
        Self {
            events,
            at: at.as_micros(),
            done: playground.done_of_the_instant().map(|done| done as u64),
            digest: playground.digest().0,
            playing: playground.is_playing(),
            speed: playground.speed().get(),
        }
    }

    pub(crate) fn instant(&self) -> Instant {
        Instant { events: self.events, at: Time::from_micros(self.at) }
    }

    fn done_count(&self) -> Option<usize> {
        self.done.and_then(|done| usize::try_from(done).ok())
    }

    /// The update that moves a mirror to this position.
    pub(crate) fn to_mirror_update(self) -> MirrorUpdate {
        MirrorUpdate::Position {
            instant: self.instant(),
            done: self.done_count(),
            digest: Digest(self.digest),
            playing: self.playing,
            speed: Speed::new(self.speed),
        }
    }

    /// Moves a mirror to this position right away, instead of playing smoothly toward it.
    pub fn move_mirror(self, mirror: &mut Playground) -> Result<(), Problem> {
        mirror.apply_and_finish(Input::Mirror(self.to_mirror_update()))?;
        // A mirror arrives at a nearby position in much less time than this.
        mirror.apply_and_finish(Input::Advance(RealTime::from_secs(1)))
    }

    /// Stores the position in the archive of its run.
    pub fn note_in(&self, archive: &mut Archive) {
        archive.speed = Speed::new(self.speed);
        archive.playing = self.playing;

        if let Some(branch) = archive.branches.get_mut(archive.current) {
            branch.shown = self.instant();
            branch.played = branch.played.max(self.instant());
            branch.done = self.done_count();
            branch.digest = Some(Digest(self.digest));
        }
    }
}

#[cfg(test)]
mod tests;
