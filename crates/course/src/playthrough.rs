//! Replays a recording event by event and tracks the clients' answers. Used to grade challenges and
//! to decide the outcomes of questions.

use kvorum_playground::LogLine;
use kvorum_playground::history::branch::{BranchHistory, Destination};
use kvorum_playground::history::playback::Playback;
use kvorum_playground::view::Sentence;
use kvorum_raft::Behavior;
use kvorum_script::recording::{Instant, Recording, RunPosition};
use kvorum_script::{Answers, Claim, UnmetExpectation};
use kvorum_sim::check::Metric;

/// The most events that a page plays again while the user waits: a second of work.
pub(super) const MAX_EVENTS: u64 = 300_000;

/// A recording, played up to a position.
#[derive(Clone, Debug)]
pub(super) struct Playthrough {
    history: BranchHistory,
    playback: Playback,
    answers: Answers,
}

impl Playthrough {
    /// The beginning of a recording.
    pub(super) fn new(recording: &Recording, behavior: Behavior) -> Self {
        let (history, playback) =
            BranchHistory::of(recording.clone(), behavior.into(), Instant::default());
        Self { history, playback, answers: Answers::default() }
    }

    /// A recording, played up to a position.
    pub(super) fn at(recording: &Recording, behavior: Behavior, position: RunPosition) -> Self {
        let mut run = Self::new(recording, behavior);
        while run.step_to(position) {}
        run
    }

    pub(super) fn position(&self) -> RunPosition {
        self.playback.position()
    }

    /// Whether `recording` matches the part played so far, so that the replay can continue with it.
    pub(super) fn can_go_on_with(&self, recording: &Recording) -> bool {
        let done = self.playback.done;
        let own = &self.history.recording;
        own.cluster_config == recording.cluster_config
            && own.actions.get(..done) == recording.actions.get(..done)
    }

    /// Switches to a recording that matches the part played so far.
    pub(super) fn go_on_with(&mut self, recording: &Recording) {
        if self.history.recording.actions != recording.actions {
            self.history.recording.actions.clone_from(&recording.actions);
        }
    }

    /// Plays the next event or action toward a position. Returns whether there was one.
    pub(super) fn step_to(&mut self, position: RunPosition) -> bool {
        if self.history.differs_from.is_some() {
            // The replay has diverged from the recording, so further events would be meaningless.
            return false;
        }
        let (done, to) = (self.playback.done, Destination::Position(position));
        let Some(finished) = self.history.go_on_to(&mut self.playback, to) else {
            self.history.arrive(&mut self.playback, to);
            return false;
        };
        for timed in &self.history.recording.actions[done..self.playback.done] {
            self.answers.did(&timed.action);
        }
        for request in &finished {
            if let Some((_, answer)) = &request.answer {
                self.answers.ended(request.client, answer);
            }
        }
        true
    }

    /// Checks that a claim holds now.
    ///
    /// The error describes the actual state.
    pub(super) fn check(&mut self, claim: &Claim) -> Result<(), UnmetExpectation> {
        claim.check(&mut self.playback.run, self.answers.of_last_asker())
    }

    /// The current value of a counter.
    pub(super) fn count(&self, counted: Metric) -> u64 {
        self.playback.run.count(counted)
    }

    /// The number of the next sentence.
    pub(super) fn next_sentence(&self) -> u64 {
        self.playback.event_log.numbers().end
    }

    /// The event log from sentence `from` on, without details, as far as it is retained.
    pub(super) fn sentences(&self, from: u64) -> Vec<Sentence> {
        self.lines(from).filter(|line| !line.is_detail()).map(LogLine::sentence).collect()
    }

    pub(super) fn lines(&self, from: u64) -> impl Iterator<Item = LogLine<'_>> {
        self.playback.event_log.lines(from, 0)
    }

    pub(super) fn digest(&self) -> kvorum_determinism::digest::Digest {
        self.playback.run.cluster().digest()
    }
}
