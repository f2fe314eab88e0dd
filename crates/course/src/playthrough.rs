//! Replays a recording one event at a time, so that claims can be checked at every instant. This is
//! how challenges are graded, and how a lesson finds the correct answer to a question.

use kvorum_playground::LogLine;
use kvorum_playground::history::branch::{BranchHistory, Destination};
use kvorum_playground::history::playback::Playback;
use kvorum_playground::view::Sentence;
use kvorum_raft::SimulationVersion;
use kvorum_script::recording::{Instant, Recording, RunPosition};
use kvorum_script::{Answers, Claim, UnmetExpectation};
use kvorum_sim::check::Metric;
use kvorum_sim::cluster::Cluster;

/// The most events that the app replays while the user waits. They take about a second.
pub(super) const MAX_REPLAY_EVENTS: u64 = 300_000;

/// A recording that has been replayed up to some position.
///
/// `Player`, `LessonTranscript`, `ThumbnailRunner`, and `ChallengeScriptRunner` all run scripts in
/// a playground. This type only repeats actions that were already recorded, and it uses its own
/// copy of the cluster, so it never affects what the user sees.
#[derive(Clone, Debug)]
pub(super) struct RecordingReplay {
    history: BranchHistory,
    playback: Playback,
    /// The responses that clients have received, for claims such as `answer ok`.
    answers: Answers,
}

impl RecordingReplay {
    /// Creates a replay that's at the start of `recording`.
    pub(super) fn new(recording: &Recording, simulation_version: SimulationVersion) -> Self {
        let (history, playback) =
            BranchHistory::of(recording.clone(), simulation_version.into(), Instant::default());
        Self { history, playback, answers: Answers::default() }
    }

    /// Replays `recording` up to `position`, or until the replay diverges from it.
    pub(super) fn up_to(
        recording: &Recording,
        simulation_version: SimulationVersion,
        position: RunPosition,
    ) -> Self {
        let mut replay = Self::new(recording, simulation_version);
        while replay.step_toward(position) {}
        replay
    }

    pub(super) fn position(&self) -> RunPosition {
        self.playback.position()
    }

    /// Whether `recording` matches everything replayed so far, so that it can take over from here.
    pub(super) fn can_continue_with(&self, recording: &Recording) -> bool {
        let actions_done = self.playback.done;
        let current = &self.history.recording;
        current.cluster_config == recording.cluster_config
            && current.actions.get(..actions_done) == recording.actions.get(..actions_done)
    }

    /// Takes the remaining actions from `recording`, which must match everything replayed so far.
    pub(super) fn continue_with(&mut self, recording: &Recording) {
        if self.history.recording.actions != recording.actions {
            self.history.recording.actions.clone_from(&recording.actions);
        }
    }

    /// Replays the next event or action on the way to `position`. Returns `false` if there's
    /// nothing left to replay, or if the replay has diverged from the recording.
    pub(super) fn step_toward(&mut self, position: RunPosition) -> bool {
        if self.history.differs_from.is_some() {
            // The replay has diverged from the recording, so further events would be meaningless.
            return false;
        }

        let actions_before = self.playback.done;
        let destination = Destination::Position(position);
        let Some(finished_requests) = self.history.step_toward(&mut self.playback, destination)
        else {
            self.history.arrive(&mut self.playback, destination);
            return false;
        };

        // Track the clients' requests and responses, because a claim can refer to the latest one.
        for timed in &self.history.recording.actions[actions_before..self.playback.done] {
            self.answers.did(&timed.action);
        }
        for request in &finished_requests {
            self.answers.finished(request);
        }
        true
    }

    /// Checks whether `claim` holds at the current position. The error describes the actual state.
    pub(super) fn check(&mut self, claim: &Claim) -> Result<(), UnmetExpectation> {
        claim.check(&mut self.playback.run, self.answers.of_last_asker())
    }

    pub(super) fn cluster(&self) -> &Cluster {
        self.playback.run.cluster()
    }

    pub(super) fn count(&self, metric: Metric) -> u64 {
        self.playback.run.count(metric)
    }

    /// Returns the ID that the next line in the event log will get.
    pub(super) fn next_log_line_id(&self) -> u64 {
        self.playback.event_log.numbers().end
    }

    /// Like [`Self::log_lines_since`], but skips the detail lines and returns the others as
    /// sentences.
    pub(super) fn sentences_since(&self, from: u64) -> Vec<Sentence> {
        self.log_lines_since(from).filter(|line| !line.is_detail()).map(LogLine::sentence).collect()
    }

    /// Returns the lines that the event log still retains, starting at the ID `from`.
    pub(super) fn log_lines_since(&self, from: u64) -> impl Iterator<Item = LogLine<'_>> {
        self.playback.event_log.lines(from, 0)
    }

    pub(super) fn digest(&self) -> kvorum_determinism::digest::Digest {
        self.playback.run.cluster().digest()
    }
}
