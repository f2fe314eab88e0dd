//! Moves through an observation's trace, either by playing it or by jumping to another moment.

use std::sync::Arc;

use kvorum_determinism::time::{RealTime, Time};
use kvorum_playground::ViewSource;
use kvorum_playground::director::Scene;
use kvorum_playground::history::RealClients;
use kvorum_playground::view::TimeScale;

use super::{Moment, Observation, REAL_TIME_SCALE, Source};
use crate::format::TraceEvent;

/// The most time that one frame can cover, so that a suspended tab resumes where it left off.
const MAX_FRAME_TIME: RealTime = RealTime::from_millis(100);

impl Observation {
    /// Advances playback and the captions by `elapsed` real time.
    pub fn advance(&mut self, elapsed: RealTime) {
        let elapsed = elapsed.min(MAX_FRAME_TIME);
        if self.is_playing {
            if self.past.is_some() {
                self.play_past(elapsed);
            } else if self.source == Source::Live {
                // A live cluster runs in real time, whichever speed the user has chosen.
                self.now += TimeScale::new(REAL_TIME_SCALE).covers(elapsed);
            }
        }

        // Calling `shown` would borrow all of `self`, but we need to change the director.
        let shown = self.past.as_ref().unwrap_or(&self.latest);
        let scene = Scene {
            log: &shown.event_log,
            stale_reads: &shown.operations.stale_reads,
            cluster: None,
            jumps: self.jumps,
            is_playing: self.is_playing,
            compared: None,
            real_clients: RealClients::default(),
        };
        let needs_redraw = self.director.follow(scene, elapsed);
        if needs_redraw {
            self.revision += 1;
        }
    }

    /// Advances the clock at the chosen speed, and applies the past events that are now due.
    fn play_past(&mut self, elapsed: RealTime) {
        self.now += self.time_scale().covers(elapsed);

        while let Some(event) = self.next_event().filter(|event| event.at <= self.now).cloned() {
            let violations_before = self.shown().event_log.broken();
            if let Some(past) = &mut self.past {
                past.apply(&event);
            }
            self.revision += 1;

            // A recording pauses at a violation, just as a simulated run does.
            if self.source == Source::File && self.shown().event_log.broken() > violations_before {
                self.is_playing = false;
                self.now = self.shown().cluster.now();
                return;
            }
        }

        if self.next_event().is_none() {
            self.seek_to_end();
        }
    }

    /// Returns the first event after the shown moment, or `None` if there isn't one yet.
    pub(super) fn next_event(&self) -> Option<&Arc<TraceEvent>> {
        let past = self.past.as_ref()?;
        self.events.get(past.event_count() - self.dropped_event_count())
    }

    /// Counts the events that happened up to and including the time `at`.
    pub(super) fn event_count_at(&self, at: Time) -> usize {
        self.dropped_event_count() + self.events.partition_point(|event| event.at <= at)
    }

    /// Rebuilds the state after `event_count` events by replaying from the preceding keyframe.
    /// Returns `None` if that part of the trace isn't available.
    pub(super) fn moment_after(&self, event_count: usize) -> Option<Moment> {
        let usable_keyframes =
            self.keyframes.partition_point(|keyframe| keyframe.event_count() <= event_count);
        let mut moment = self.keyframes.get(usable_keyframes.checked_sub(1)?)?.clone();

        let dropped = self.dropped_event_count();
        for event in self.events.get(moment.event_count() - dropped..event_count - dropped)? {
            moment.apply(event);
        }
        Some(moment)
    }

    /// Pauses and shows the state at the time `at`, or at the end if the trace is shorter.
    pub(super) fn seek_to_time(&mut self, at: Time) {
        self.seek_to_event(self.event_count_at(at));
        self.now = at.min(self.end());
    }

    /// Pauses and shows the state after `event_count` events, or the nearest one that's available.
    pub(super) fn seek_to_event(&mut self, event_count: usize) {
        let event_count = event_count.clamp(self.dropped_event_count(), self.latest.event_count());
        let Some(moment) = self.moment_after(event_count) else { return };

        self.is_playing = false;
        self.now = moment.cluster.now();
        self.jump_to(Some(moment));
    }

    /// Returns to the present of a live cluster, or pauses after the last event of a recording.
    pub(super) fn seek_to_end(&mut self) {
        if self.past.is_none() {
            return;
        }

        self.now = self.latest.cluster.now();
        match self.source {
            Source::Live => self.jump_to(None),
            Source::File => {
                self.is_playing = false;
                self.seek_to_event(self.latest.event_count());
            }
        }
    }

    /// Shows the given moment, or the present if it's `None`.
    fn jump_to(&mut self, past: Option<Moment>) {
        let next_line_id = self.line_id_offset + self.shown().event_log.numbers().end;
        self.past = past;
        self.is_paused_at_present = false;

        // Renumber the event log's lines, so that their IDs keep growing even if we went back.
        let first_line_number = self.shown().event_log.numbers().start;
        self.line_id_offset = next_line_id.saturating_sub(first_line_number);

        self.jumps += 1;
        self.revision += 1;
    }
}
