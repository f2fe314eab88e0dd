//! Advances the simulation as real time passes, either at a fixed speed or at the speed that the
//! director chooses.

use kvorum_determinism::time::{Duration, RealTime, Time};

use crate::director::{Director, Scene, TICK};
use crate::history::RealClients;
use crate::reducer::context::RunContext;
use crate::view::Spot;
use crate::{Input, Playground, Problem, Speed, TimeScale, jobs};

/// The most real time that one `Advance` accounts for, so that a suspended browser tab resumes
/// where it left off.
const MAX_ADVANCE: RealTime = RealTime::from_millis(100);

/// The most work that one `Advance` may do. Only custom programs are expensive enough to reach this
/// before the limit on events.
const MAX_WORK_PER_ADVANCE: u64 = 2 * jobs::WORK_PER_PIECE as u64;

const NANOS_PER_MICRO: u64 = 1_000;

/// How much more the current `Advance` may do.
struct Budget {
    events_left: u32,
    /// The `Advance` stops once the playback's work counter exceeds this.
    max_work: u64,
}

impl Budget {
    /// Accounts for one event, after which the playback's work counter is at `total_work`.
    fn spend_event(&mut self, total_work: u64) {
        if total_work > self.max_work {
            self.events_left = 0;
        } else {
            self.events_left -= 1;
        }
    }
}

impl Playground {
    /// Handles `Input::Advance`. A running job takes priority over playback.
    pub(crate) fn advance(&mut self, elapsed: RealTime) -> Result<(), Problem> {
        if let Some(job) = self.job.take() {
            let result = self.continue_job(job);
            self.update_director(RealTime::ZERO);
            return result;
        }

        let result = if self.is_mirror() {
            let result = self.approach_mirror_target(elapsed);
            self.update_director(elapsed);
            result
        } else {
            self.play(elapsed)
        };

        // The comparison code is downloaded after startup, so don't call it unless it's needed.
        if self.context.comparison.is_some() && self.context.continue_comparison() {
            self.revision += 1;
        }
        result
    }

    /// Simulates the time that corresponds to `elapsed`, unless playback is paused. Fails if a
    /// running script fails or the run has reached its length limit.
    fn play(&mut self, elapsed: RealTime) -> Result<(), Problem> {
        if !self.playing {
            return Ok(());
        }

        if let Err(limit) = self.context.run.check_length_limit() {
            self.playing = false;
            self.revision += 1;
            return Err(limit.into());
        }

        // With everything on hold and no recording or script to follow, nothing more can happen
        // until the user acts. Finish the pending events and pause.
        if self.is_by_hand() && !self.is_past() && !self.has_plans() {
            self.revision += 1;
            return self.settle_by_hand();
        }

        let elapsed = elapsed.min(MAX_ADVANCE);
        let mut budget = Budget {
            events_left: self.events_per_advance,
            max_work: self.context.run.playback.work + MAX_WORK_PER_ADVANCE,
        };
        match self.speed {
            Speed::Automatic => self.play_at_auto_speed(elapsed, &mut budget),
            Speed::Fixed(scale) => {
                let result = self.play_at_scale(scale, elapsed, &mut budget);
                self.update_director(elapsed);
                result
            }
        }
    }

    /// Splits `elapsed` into ticks, and plays each one at the speed that the director chooses.
    fn play_at_auto_speed(
        &mut self,
        elapsed: RealTime,
        budget: &mut Budget,
    ) -> Result<(), Problem> {
        self.unplayed_real_time += elapsed;
        while let Some(remaining) = self.unplayed_real_time.checked_sub(TICK) {
            self.unplayed_real_time = remaining;

            let cluster = self.context.run.playback.run.cluster();
            let is_lesson_waiting = self.context.lesson_wait.is_some();
            let is_serving = self.outside_requests.has_regular_callers();
            let result = match self.director.tick(cluster, is_lesson_waiting, is_serving) {
                Some(scale) => self.play_at_scale(scale, TICK, budget),
                // The cluster stands still while the user reads the caption.
                None => Ok(()),
            };
            self.update_director(TICK);

            // If we stop early, drop the remaining time so that it doesn't cause a burst later.
            if result.is_err() || !self.playing || budget.events_left == 0 {
                self.unplayed_real_time = RealTime::ZERO;
                return result;
            }
        }
        Ok(())
    }

    /// Plays `elapsed` real time at the given scale, stopping early if the budget runs out.
    fn play_at_scale(
        &mut self,
        scale: TimeScale,
        elapsed: RealTime,
        budget: &mut Budget,
    ) -> Result<(), Problem> {
        let target = self.now() + self.convert_to_simulated_time(scale, elapsed);
        let until = if self.speed == Speed::UNBOUNDED { Time::END } else { target };

        while budget.events_left > 0 && self.playing {
            if let Some(stop_at) = self.time_of_imminent_stop() {
                let (history, playback) = self.context.run.history_and_playback();
                history.advance_clock(playback, until.min(stop_at));
                // Pausing freezes the caption, so the clock waits here for the step's last one.
                if until >= stop_at && !self.director.has_queued_beats() {
                    self.context.stop = None;
                    self.set_playing(false);
                    self.revision += 1;
                }
                return Ok(());
            }

            if !self.handle_next_event(until)? {
                // No more events are due, but the clock still has to move. At unbounded speed, it
                // may already be past the target.
                let target = target.max(self.now());
                let (history, playback) = self.context.run.history_and_playback();
                history.advance_clock(playback, target);
                return Ok(());
            }

            budget.spend_event(self.context.run.playback.work);
        }
        Ok(())
    }

    /// Plays the recorded run, and pauses at `stop`. Acting on the way there cancels the stop,
    /// because that starts another branch.
    pub fn play_to(&mut self, stop: Spot) {
        let is_ahead = self.spot().position < stop.position;
        self.context.stop = is_ahead.then_some(stop);
        // Neither input can fail.
        let _ = self.apply(if is_ahead { Input::Play } else { Input::Pause });

        // Every step but the first is about an action, so it should end with that action's caption.
        if is_ahead && self.now() > Time::ZERO {
            self.director.skip_heartbeats();
        }
    }

    /// Whether the stop of [`Self::play_to`] still lies ahead.
    pub fn is_before_stop(&self) -> bool {
        self.context.stop.is_some_and(|stop| stop.branch == self.branch())
    }

    /// Goes to the stop of [`Self::play_to`] at once. Unlike a seek, this ends with the caption that
    /// playing would have led to.
    pub fn skip_to_stop(&mut self) {
        // Beyond two minutes of playing, the caption isn't worth the wait.
        const MAX_ADVANCES: u32 = 1_200;

        let speed = std::mem::replace(&mut self.speed, Speed::Automatic);
        for _ in 0..MAX_ADVANCES {
            // A violation pauses playback.
            self.playing = self.is_before_stop();
            if !self.playing || self.advance(MAX_ADVANCE).is_err() {
                break;
            }
        }
        self.speed = speed;

        if let Some(stop) = self.context.stop.take() {
            // This can't fail, because the stop is in this run.
            let _ = self.apply_and_finish(Input::Return(stop));
        }
    }

    /// The time of the stop, if no event or action is left before it.
    fn time_of_imminent_stop(&self) -> Option<Time> {
        let stop = self.context.stop?;
        let current = self.spot();
        let is_imminent = current.branch == stop.branch
            && current.position.instant.events >= stop.position.instant.events
            && current.position.done >= stop.position.done;
        is_imminent.then_some(stop.position.instant.at)
    }

    /// Converts `elapsed`, which must be less than a second, to simulated time. Any fraction of a
    /// microsecond carries over to the next call, so that slow speeds stay accurate.
    fn convert_to_simulated_time(&mut self, scale: TimeScale, elapsed: RealTime) -> Duration {
        let nanos_per_real_micro = u64::from(scale.min(TimeScale::FASTEST).get());
        let nanos = u64::from(elapsed.subsec_micros()) * nanos_per_real_micro + self.leftover_nanos;

        self.leftover_nanos = nanos % NANOS_PER_MICRO;
        Duration::from_micros(nanos / NANOS_PER_MICRO)
    }

    /// Lets the director update the caption after `elapsed` real time has been played.
    pub(crate) fn update_director(&mut self, elapsed: RealTime) {
        let needs_redraw = self.with_director(|director, scene| director.follow(scene, elapsed));
        if needs_redraw {
            self.revision += 1;
        }
    }

    /// Calls `update` with the director and the current scene. Using [`Self::scene`] instead would
    /// borrow the whole playground, including the director.
    pub(crate) fn with_director<T>(
        &mut self,
        update: impl FnOnce(&mut Director, Scene<'_>) -> T,
    ) -> T {
        let real_clients = self.real_clients.at(&self.context.run);
        let scene = build_scene(&self.context, real_clients, self.jumps, self.playing);
        update(&mut self.director, scene)
    }

    /// Shows feedback on the user's last input in the caption.
    pub fn say(&mut self, text: String) {
        self.with_director(|director, scene| director.say(scene, text));
    }

    /// A short explanation of the current caption, shown when the user clicks *Why?*
    pub fn reason(&self) -> Option<String> {
        self.director.reason(self.scene())
    }

    /// The parts of the current state that the director looks at.
    pub fn scene(&self) -> Scene<'_> {
        build_scene(&self.context, self.real_clients(), self.jumps, self.playing)
    }
}

/// Gathers the state that the director needs in order to choose a caption.
fn build_scene<'a>(
    context: &'a RunContext,
    real_clients: RealClients<'a>,
    jumps: u64,
    is_playing: bool,
) -> Scene<'a> {
    let compared = context.comparison.as_ref().and_then(|comparison| {
        let divergence = comparison.divergence()?;
        let other_rules = comparison.playback.run.cluster().settings().rules;
        Some((divergence, other_rules))
    });

    let playback = &context.run.playback;
    Scene {
        log: &playback.event_log,
        stale_reads: &playback.operation_history.stale_reads,
        cluster: Some(playback.run.cluster()),
        jumps,
        is_playing,
        compared,
        real_clients,
    }
}
