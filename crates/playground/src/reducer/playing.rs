//! Lets real time pass: at a fixed speed, or at the one that the director chooses.

use kvorum_determinism::time::{Duration, RealTime, Time};

use crate::director::{Director, Scene, TICK};
use crate::reducer::context::RunContext;
use crate::{Playground, Problem, Speed, TimeScale, jobs};

/// The most real time that one `Advance` counts, so that a suspended page resumes where it was.
const MAX_ADVANCE: RealTime = RealTime::from_millis(100);

/// The limits of one `Advance`.
struct Budget {
    /// The number of events that it may still handle.
    events: u32,
    /// The run's amount of work at which it stops.
    work: u64,
}

impl Playground {
    /// Does the next piece of the running job or, without one, plays and continues the comparison.
    pub(crate) fn advance(&mut self, real: RealTime) -> Result<(), Problem> {
        if let Some(job) = self.job.take() {
            let result = self.continue_job(job);
            self.follow_run(RealTime::ZERO);
            return result;
        }
        if self.is_mirror() {
            let result = self.approach_mirrored(real);
            self.follow_run(real);
            return result;
        }
        let played = self.play(real);
        if self.shown.comparison.is_some() && self.shown.continue_comparison() {
            self.revision += 1;
        }
        played
    }

    /// Unless paused, plays the cluster time that corresponds to `real`. Fails if a running script
    /// fails or a limit is reached.
    fn play(&mut self, real: RealTime) -> Result<(), Problem> {
        if !self.playing {
            return Ok(());
        }
        if let Err(limit) = self.shown.run.check_time() {
            self.playing = false;
            self.revision += 1;
            return Err(limit.into());
        }
        if self.is_by_hand() && !self.is_past() && !self.has_plans() {
            // Nothing would happen any more.
            self.revision += 1;
            return self.settle_by_hand();
        }
        let real = real.min(MAX_ADVANCE);
        // Only program steps can reach this much work within one `Advance`.
        let work = self.shown.run.playback.work + 2 * u64::from(jobs::WORK_PER_PIECE);
        let mut budget = Budget { events: self.events_per_advance, work };
        let Speed::Fixed(scale) = self.speed else { return self.play_directed(real, &mut budget) };
        let result = self.play_at(scale, real, &mut budget);
        self.follow_run(real);
        result
    }

    /// Plays `real` time tick by tick, each at the speed that the director chooses.
    fn play_directed(&mut self, real: RealTime, budget: &mut Budget) -> Result<(), Problem> {
        self.unplayed += real;
        while let Some(rest) = self.unplayed.checked_sub(TICK) {
            self.unplayed = rest;
            let cluster = self.shown.run.playback.run.cluster();
            let scale = self.director.tick(cluster, self.shown.awaited.is_some());
            let result = scale.map_or(Ok(()), |scale| self.play_at(scale, TICK, budget));
            self.follow_run(TICK);
            if result.is_err() || !self.playing || budget.events == 0 {
                self.unplayed = RealTime::ZERO;
                return result;
            }
        }
        Ok(())
    }

    /// Plays `real` time, which is less than a second, as far as the budget goes.
    fn play_at(
        &mut self,
        scale: TimeScale,
        real: RealTime,
        budget: &mut Budget,
    ) -> Result<(), Problem> {
        let micros = u64::from(real.subsec_micros());
        let scaled = micros * u64::from(scale.min(TimeScale::FASTEST).get()) + self.leftover;
        let target = self.run().cluster().now() + Duration::from_micros(scaled / 1_000);
        self.leftover = scaled % 1_000;
        let until = if self.speed == Speed::UNBOUNDED { Time::END } else { target };
        while budget.events > 0 && self.playing {
            if !self.go_on(until)? {
                // At unbounded speed this means that no event is left; time still passes.
                let target = target.max(self.run().cluster().now());
                let (history, playback) = self.shown.run.parts();
                history.rest(playback, target);
                return Ok(());
            }
            let has_work_left = self.shown.run.playback.work <= budget.work;
            budget.events = if has_work_left { budget.events - 1 } else { 0 };
        }
        Ok(())
    }

    /// Shows the director the run, after `real` time was played.
    pub(crate) fn follow_run(&mut self, real: RealTime) {
        let has_changed = self.direct(|director, scene| director.follow(scene, real));
        self.revision += u64::from(has_changed);
    }

    pub(crate) fn direct<T>(&mut self, call: impl FnOnce(&mut Director, Scene<'_>) -> T) -> T {
        call(&mut self.director, scene(&self.shown, self.jumps, self.playing))
    }

    /// Shows feedback on the user's last input in the caption.
    pub fn say(&mut self, text: String) {
        self.direct(|director, scene| director.say(scene, text));
    }

    /// The short answer to *Why?* about the caption, if there is one.
    pub fn reason(&self) -> Option<String> {
        self.director.reason(self.scene())
    }

    pub(crate) fn scene(&self) -> Scene<'_> {
        scene(&self.shown, self.jumps, self.playing)
    }
}

fn scene(shown: &RunContext, jumps: u64, is_playing: bool) -> Scene<'_> {
    let playback = &shown.run.playback;
    let compared = shown.comparison.as_ref();
    let compared = compared.and_then(|compared| {
        Some((compared.parting()?, compared.playback.run.cluster().settings().rules))
    });
    Scene {
        log: &playback.event_log,
        stale_reads: &playback.operation_history.stale_reads,
        cluster: Some(playback.run.cluster()),
        jumps,
        is_playing,
        compared,
    }
}
