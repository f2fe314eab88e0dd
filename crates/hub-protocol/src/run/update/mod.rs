//! Changes of a run that others follow. A page sends them to the hub or to its second window, the
//! hub to participants.

use kvorum_determinism::digest::Digest;
use kvorum_determinism::time::Time;
use kvorum_playground::{Archive, Chain, Input, MirrorUpdate, Playground, RunId, Speed};
use kvorum_raft::Behavior;
use kvorum_script::recording::{Instant, RecordingError, TimedAction};
use serde::{Deserialize, Serialize};

use crate::run::change::RunChange;

/// The changes since the last update.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunUpdate {
    /// The text of a `SavedRun`, if the host now shows another run or another branch.
    pub run: Option<String>,
    /// The actions that were added to the branch that is shown, as lines of a recording.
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
            let Archive { behavior, mut branches, current, .. } = Archive::parse(text)?;
            // `current` is a valid index in every parsed archive.
            let mut recording = branches.swap_remove(current).recording;
            recording.actions.extend(recording.parse_more(&self.lines)?);
            // The sender omits the behavior only if it is the first.
            updates.push(MirrorUpdate::Run(recording, behavior.unwrap_or(Behavior::FIRST)));
        } else if !self.lines.is_empty() {
            updates.push(MirrorUpdate::Actions(mirror.recording().parse_more(&self.lines)?));
        }
        let Position { events, at, done, digest, playing, speed } = self.position;
        updates.push(MirrorUpdate::Position {
            instant: Instant { events, at: Time::from_micros(at) },
            done: done.and_then(|done| usize::try_from(done).ok()),
            digest: Digest(digest),
            playing,
            speed: Speed::new(speed),
        });
        Ok(updates.into_iter().map(Input::Mirror).collect())
    }
}

/// Adds actions to the branch that is shown.
pub(crate) fn add_lines(archive: &mut Archive, lines: &str) -> Result<(), RecordingError> {
    if let Some(branch) = archive.branches.get_mut(archive.current) {
        let more = branch.recording.parse_more(lines)?;
        branch.recording.actions.extend(more);
    }
    Ok(())
}

/// How much of a run is sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Extent {
    /// All branches, so that the receiver can take over the run.
    Run,
    /// The branch that is shown.
    Branch,
}

/// Tracks a playground, and produces an update for each change.
#[derive(Debug)]
pub struct UpdateTracker {
    extent: Extent,
    sent: Option<LastUpdate>,
}

/// The state at the last update.
#[derive(Debug)]
struct LastUpdate {
    run: RunId,
    branch: usize,
    branches: usize,
    actions: usize,
    last_action: Option<TimedAction>,
    position: Position,
}

impl UpdateTracker {
    pub fn new(extent: Extent) -> Self {
        Self { extent, sent: None }
    }

    /// Makes the next update contain everything, for a new listener.
    pub fn begin_anew(&mut self) {
        self.sent = None;
    }

    /// The changes since the last call; `None` if there are none, or while another run is being
    /// opened.
    pub fn news(&mut self, playground: &Playground) -> Option<RunUpdate> {
        self.change(playground).map(|change| change.to_update())
    }

    pub(crate) fn change(&mut self, playground: &Playground) -> Option<RunChange> {
        if playground.opening_id().is_some() {
            return None;
        }
        let actions = &playground.recording().actions;
        let now = LastUpdate {
            run: playground.run_id(),
            branch: playground.branch(),
            branches: playground.ends().len(),
            actions: actions.len(),
            last_action: actions.last().cloned(),
            position: Position::of(playground),
        };
        let has_grown = self.sent.as_ref().filter(|sent| {
            let last = sent.actions.checked_sub(1).and_then(|last| actions.get(last));
            (sent.run, sent.branch, sent.branches) == (now.run, now.branch, now.branches)
                && sent.actions <= now.actions
                && last == sent.last_action.as_ref()
        });
        let (run, lines) = match has_grown {
            Some(sent) if sent.actions == now.actions && sent.position == now.position => {
                return None;
            }
            Some(sent) => {
                let lines = actions[sent.actions..].iter().map(|action| format!("{action}\n"));
                (None, lines.collect())
            }
            None => {
                let run = playground.saved_run();
                let run = if self.extent == Extent::Run { run } else { run.shown_alone() };
                (Some(run), String::new())
            }
        };
        let position = now.position;
        self.sent = Some(now);
        Some(RunChange { run, lines, position })
    }
}

/// The instant of the live run that its host shows, and how it plays.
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
    /// The position of a playground.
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

    /// Stores the position in the archive of its run.
    pub fn note_in(&self, archive: &mut Archive) {
        let shown = Instant { events: self.events, at: Time::from_micros(self.at) };
        (archive.speed, archive.playing) = (Speed::new(self.speed), self.playing);
        if let Some(branch) = archive.branches.get_mut(archive.current) {
            branch.shown = shown;
            branch.played = branch.played.max(shown);
            branch.done = self.done.and_then(|done| usize::try_from(done).ok());
            branch.digest = Some(Digest(self.digest));
        }
    }
}

#[cfg(test)]
mod tests;
