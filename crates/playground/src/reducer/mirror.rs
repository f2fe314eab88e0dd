//! Mirroring: shows the same run at the same instant as another playground, the source.
//!
//! The source sends only its recording and its position, since they determine the state. The mirror reaches the
//! source's digest even when the source seeks back or forks branches.

use kvorum_determinism::digest::Digest;
use kvorum_determinism::time::{Duration, RealTime};
use kvorum_raft::Behavior;
use kvorum_script::recording::{Instant, Recording, RunPosition, TimedAction};

use crate::history::branch::{BranchHistory, Destination};
use crate::history::run::ShownRun;
use crate::jobs::seek::Arrival;
use crate::view::Speed;
use crate::{EVENTS_PER_ADVANCE, Permission, Playground, Problem};

/// A message to a playground that mirrors another one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MirrorUpdate {
    /// The source shows this run, or this branch of its run.
    Run(Recording, Behavior),
    /// The source has appended these actions.
    Actions(Vec<TimedAction>),
    /// The source's current position.
    Position {
        instant: Instant,
        /// The number of actions performed so far, if more actions of the same instant follow.
        done: Option<usize>,
        /// The cluster's digest there.
        digest: Digest,
        playing: bool,
        speed: Speed,
    },
    /// Stops mirroring: this playground takes the run over from the instant that is shown.
    End,
}

/// The position to be shown, and the cluster's digest there.
#[derive(Clone, Copy, Debug)]
pub(crate) struct MirrorTarget {
    position: RunPosition,
    digest: Option<Digest>,
    /// Whether the mirror's digest there differed from the source's.
    has_diverged: bool,
    /// The real time left to reach the position.
    left: RealTime,
}

/// The commands that are allowed on a mirror. The source answers them.
const ALLOWED_COMMANDS: [&str; 2] = ["set", "get"];

/// The real time that a mirror takes to reach a new position. It is slightly longer than the interval between updates,
/// so that playback is smooth.
const CATCH_UP_TIME: RealTime = RealTime::from_millis(110);

impl Playground {
    /// Whether this playground mirrors another one.
    pub fn is_mirror(&self) -> bool {
        self.mirrored.is_some()
    }

    /// Whether the mirror has reached the last position that it received.
    pub fn has_arrived(&self) -> bool {
        let here = self.shown.run.playback.position();
        self.progress().is_none() && self.mirrored.is_none_or(|target| target.position == here)
    }

    /// Whether the mirror's state differs from the source's at the same position, which means that their versions
    /// differ.
    pub fn has_diverged(&self) -> bool {
        self.mirrored.is_some_and(|target| target.has_diverged)
    }

    /// Applies an update from the source. A nearby position is approached smoothly; any other is reached by a seek.
    #[inline(never)]
    pub(crate) fn mirror(&mut self, mirror: MirrorUpdate) -> Result<(), Problem> {
        match mirror {
            MirrorUpdate::Run(recording, behavior) => {
                self.take_recording(recording, behavior);
                let position = self.shown.run.playback.position();
                let left = RealTime::ZERO;
                self.mirrored =
                    Some(MirrorTarget { position, digest: None, has_diverged: false, left });
                let permitted = ALLOWED_COMMANDS.map(ToString::to_string).to_vec();
                self.shown.permission = Some(Permission::Only(permitted));
            }
            MirrorUpdate::Actions(actions) if self.is_mirror() => {
                self.shown.run.parts().0.add(actions)
            }
            MirrorUpdate::Position { instant, done, digest, playing, speed }
                if self.is_mirror() =>
            {
                (self.playing, self.speed) = (playing, speed);
                let by_then = || {
                    let actions = &self.recording().actions;
                    actions.partition_point(|timed| timed.when <= instant)
                };
                let position = RunPosition { instant, done: done.unwrap_or_else(by_then) };
                let (digest, has_diverged) = (Some(digest), self.has_diverged());
                self.mirrored =
                    Some(MirrorTarget { position, digest, has_diverged, left: CATCH_UP_TIME });
                if self.progress().is_none() && !self.is_near(position) {
                    let to = Destination::Position(position);
                    self.start_seek(self.shown.run.current, to, Arrival::Show)?;
                }
            }
            // Ignore updates until a run has arrived.
            MirrorUpdate::Actions(_) | MirrorUpdate::Position { .. } => {}
            MirrorUpdate::End => {
                self.end_job();
                if self.mirrored.take().is_some() {
                    self.shown.permission = None;
                    let (history, playback) = self.shown.run.parts();
                    *history = history.fork(playback);
                }
            }
        }
        Ok(())
    }

    /// Whether a position is ahead, and within reach of one `Advance`.
    fn is_near(&self, to: RunPosition) -> bool {
        let here = self.shown.run.playback.position();
        let most = here.instant.events + u64::from(EVENTS_PER_ADVANCE);
        here.instant <= to.instant && here.done <= to.done && to.instant.events <= most
    }

    /// Switches to another recording. Continues from the current instant if both agree up to it, or else from the last
    /// keyframe before they differ.
    fn take_recording(&mut self, recording: Recording, behavior: Behavior) {
        self.end_job();
        let known = self.recording();
        let beginning = (known.cluster_config, self.behavior());
        if !self.is_mirror() || beginning != (recording.cluster_config, behavior) {
            let id = self.allocate_run_id();
            let mut run = ShownRun::of_new_cluster(id, recording.cluster_config, behavior);
            (run.branches[0].history, run.playback) =
                BranchHistory::of(recording, behavior, Instant::default());
            self.replace_run(run);
            return;
        }
        let both = known.actions.iter().zip(&recording.actions);
        let shared = both.take_while(|(one, other)| one == other).count();
        let here = self.shown.run.playback.position();
        let next = [known, &recording].map(|of| of.actions.get(shared).map(|next| next.when));
        let parting = next.into_iter().flatten().min().unwrap_or(here.instant);
        if here.done > shared || here.instant > parting {
            let last = RunPosition { instant: parting.min(here.instant), done: shared };
            let playback = self.history().start_seek(Destination::Position(last), None);
            self.show(playback);
        }
        let (history, playback) = self.shown.run.parts();
        *history = history.fork_with(playback, recording);
    }

    /// Moves toward the source's position, in proportion to the real time that has passed.
    pub(crate) fn approach_mirrored(&mut self, real: RealTime) -> Result<(), Problem> {
        let Some(target) = self.mirrored else { return Ok(()) };
        let (to, here) = (target.position, self.shown.run.playback.position());
        if here == to && target.digest.is_none() {
            return Ok(());
        }
        let destination = Destination::Position(to);
        if !self.is_near(to) {
            return self.start_seek(self.shown.run.current, destination, Arrival::Show);
        }
        self.revision += 1;
        let (history, playback) = self.shown.run.parts();
        let way = u128::from(to.instant.at.since(here.instant.at).as_micros());
        let part = way * real.as_micros() / target.left.as_micros().max(1);
        let left = target.left.saturating_sub(real);
        self.mirrored = Some(MirrorTarget { left, ..target });
        let until =
            here.instant.at + Duration::from_micros(u64::try_from(part).unwrap_or(u64::MAX));
        if !left.is_zero() && until < to.instant.at {
            while history.go_on(playback, until).is_some() {}
            history.rest(playback, until);
            return Ok(());
        }
        while history.go_on_to(playback, destination).is_some() {}
        history.arrive(playback, destination);
        let is_there = playback.position() == to;
        let digest = playback.run.cluster().digest();
        let has_diverged = !is_there || target.digest.is_some_and(|expected| expected != digest);
        // Check the digest only once for each position.
        self.mirrored = Some(MirrorTarget { has_diverged, digest: None, ..target });
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Input;

    fn told(other: &Playground) -> [Input; 2] {
        let position = MirrorUpdate::Position {
            instant: other.instant(),
            done: other.done_of_the_instant(),
            digest: other.digest(),
            playing: other.is_playing(),
            speed: other.speed(),
        };
        [MirrorUpdate::Run(other.recording().clone(), other.behavior()), position]
            .map(Input::Mirror)
    }

    /// A source that has played for a second, and its mirror.
    fn both() -> (Playground, Playground) {
        let mut other = Playground::new(3, 1);
        other.apply(Input::Speed(Speed::new(1_000))).unwrap();
        for _ in 0..100 {
            other.apply(Input::Advance(RealTime::from_millis(10))).unwrap();
        }
        let mut mirror = Playground::new(5, 1);
        told(&other).into_iter().for_each(|input| mirror.apply(input).unwrap());
        settle(&mut mirror);
        (other, mirror)
    }

    fn settle(mirror: &mut Playground) {
        for _ in 0..200 {
            mirror.apply(Input::Advance(RealTime::from_millis(17))).unwrap();
        }
    }

    #[test]
    fn a_mirror_does_nothing_of_its_own_until_its_run_is_taken() {
        let (other, mut mirror) = both();
        assert_eq!(mirror.digest(), other.digest());
        let kill = || Input::Console("kill n1".to_string());
        assert_eq!(mirror.apply(kill()), Err(Problem::IsMirror));
        assert_eq!(mirror.apply(Input::Play), Err(Problem::IsMirror));
        assert_eq!(mirror.digest(), other.digest());

        mirror.apply(Input::Mirror(MirrorUpdate::End)).unwrap();
        assert_eq!(mirror.now(), other.now(), "it goes on from that very instant");
        mirror.apply(kill()).unwrap();
        assert_eq!(mirror.view().branches.len(), 1);
        assert_ne!(mirror.digest(), other.digest());
    }

    #[test]
    fn a_mirror_moves_steadily_to_where_the_other_is() {
        let (mut other, mut mirror) = both();
        let from = other.now();
        for _ in 0..10 {
            other.apply(Input::Advance(RealTime::from_millis(10))).unwrap();
        }
        let [_, position] = told(&other);
        mirror.apply(position).unwrap();
        let way = other.now().since(from).as_micros();
        let parts = (0..11).map(|_| {
            mirror.apply(Input::Advance(CATCH_UP_TIME / 11)).unwrap();
            11 * mirror.now().since(from).as_micros() / way
        });
        assert_eq!(parts.collect::<Vec<_>>(), [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 11]);
        assert_eq!(mirror.digest(), other.digest());
    }

    #[test]
    fn another_state_at_the_same_position_is_noticed() {
        let (other, mut mirror) = both();
        assert!(!mirror.has_diverged());
        let [_, position] = told(&other);
        let Input::Mirror(MirrorUpdate::Position { instant, done, digest, playing, speed }) =
            position
        else {
            panic!("a position");
        };
        let digest = Digest(digest.0 ^ 1);
        let wrong = MirrorUpdate::Position { instant, done, digest, playing, speed };
        mirror.apply(Input::Mirror(wrong)).unwrap();
        settle(&mut mirror);
        assert!(mirror.has_diverged());
    }
}
