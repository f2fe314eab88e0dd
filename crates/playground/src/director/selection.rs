//! Decides which beat to show next, and for how long.
//!
//! Beats about events wait in a short queue. When the queue is empty, the caption describes the
//! current state of the cluster instead.

use kvorum_determinism::bounded::push_bounded;
use kvorum_determinism::time::RealTime;

use super::beat::{Beat, BeatKind, Rank};
use super::captions::situation::Situation;
use super::pace::READING_TIME;
use super::{Director, REACTION_TIME, SITUATION_TIME, Scene, time_to_read};

/// The minimum time that the explanation of a stuck request stays on screen.
const STUCK_READING_TIME: RealTime = RealTime::from_millis(3_000);

/// How long a result stays on screen before the caption goes back to describing the idle cluster.
const RESULT_TIME: RealTime = RealTime::from_millis(7_000);

/// The capacity of the queue. When it's full, the oldest beat is dropped.
const MAX_QUEUED_BEATS: usize = 3;

impl Director {
    /// Queues a beat about an event, and drops the queued beats that it makes obsolete.
    pub(super) fn enqueue(&mut self, beat: Beat) {
        // Once the user has seen a write commit, later writes only report their result.
        let is_routine_commit = beat.kind == BeatKind::Committed
            && !self.is_first_write()
            && !self.progress.is_last_write_from_demo;
        if is_routine_commit || self.is_duplicate(&beat) {
            return;
        }

        let rank = beat.kind.rank();
        self.queue.retain(|queued| match queued.kind.rank() {
            Rank::KeyMoment => queued.kind != beat.kind,
            // Real programs never pause, so they mustn't crowd out other news or delay their own.
            Rank::Event if beat.is_of_real_client() => !queued.is_of_real_client(),
            Rank::Event => rank != Rank::Event,
            Rank::Step | Rank::Situation => false,
        });
        push_bounded(&mut self.queue, beat, MAX_QUEUED_BEATS);
    }

    /// Whether the news in `beat` is already on screen or in the queue.
    fn is_duplicate(&self, beat: &Beat) -> bool {
        // Nodes can discard the same write far apart in time, so that caption counts even after
        // it has been read.
        let shown_discard = self.beat().filter(|shown| shown.kind == BeatKind::Discarded);
        let shown = self.unread_beat().or(shown_discard);

        shown.into_iter().chain(&self.queue).any(|earlier| beat.repeats(earlier))
    }

    /// Updates what the current caption highlights without restarting its reading time. Returns
    /// whether anything changed.
    pub(super) fn refresh_subject(&mut self) -> bool {
        let Some(shown) = &mut self.beat else { return false };
        let Situation { progress, stuck, idle, .. } = &self.situation;

        for description in [progress, stuck, idle].into_iter().flatten() {
            if description.reads_like(shown) && description != shown {
                shown.clone_from(description);
                return true;
            }
        }
        false
    }

    /// Shows the next beat if one is due. Returns whether the caption changed.
    pub(super) fn show_next_if_due(&mut self, scene: Scene<'_>) -> bool {
        let Some(next) = self.take_due_beat(scene) else { return false };
        self.show(next);

        // While paused, a beat never ages, so clicks would keep referring to the previous one.
        if !scene.is_playing {
            self.previous = None;
        }
        true
    }

    /// Returns the beat that should replace the current one now, if any. Queued events take
    /// priority over descriptions of the state.
    fn take_due_beat(&mut self, scene: Scene<'_>) -> Option<Beat> {
        // A beat that's no longer true loses the rest of its reading time.
        let shown = self.beat().filter(|beat| scene.is_true(beat));
        if shown.is_some() && scene.is_playing && self.unread_first_of_kind().is_some() {
            return None;
        }
        let is_finished = shown.is_none() || self.unread_beat().is_none();
        let shown_rank = shown.map_or(Rank::Situation, |beat| beat.kind.rank());

        if let Some(next) = self.queue.front() {
            let can_interrupt =
                self.is_shown_briefly() || (shown_rank == Rank::Step && next.is_key_moment());
            return if is_finished || can_interrupt { self.queue.pop_front() } else { None };
        }

        // Reading time doesn't pass while paused, so a description can't wait for it to run out.
        let is_paused_description = !scene.is_playing && shown_rank == Rank::Situation;
        if !is_finished && !is_paused_description {
            return None;
        }

        let next = self.next_description(shown)?;
        (Some(next) != shown && scene.is_true(next)).then(|| next.clone())
    }

    /// Chooses the description of the cluster's state that should follow `shown`. Returns `None` if
    /// the caption should stay as it is.
    pub(super) fn next_description(&self, shown: Option<&Beat>) -> Option<&Beat> {
        let Situation { progress, stuck, idle, .. } = &self.situation;

        // A stuck request takes priority, but only until it has been explained once.
        if let Some(stuck) = stuck
            && stuck.subject.request != self.explained_request
        {
            return Some(stuck);
        }
        if progress.is_some() {
            return progress.as_ref();
        }

        // There's no idle beat while a response is on its way to the client.
        let idle = idle.as_ref()?;
        if stuck.is_some() && idle.kind != BeatKind::TwoLeaders {
            return stuck.as_ref();
        }
        shown.is_none_or(|shown| self.should_replace_with_idle(shown, idle)).then_some(idle)
    }

    /// Whether the description of an idle cluster is now more useful than the `shown` beat.
    fn should_replace_with_idle(&self, shown: &Beat, idle: &Beat) -> bool {
        if self.awaits_first_heartbeat() && idle.kind != BeatKind::NoOp {
            return false;
        }

        // With clients on the screen, their last step matters more than the heartbeats.
        if idle.kind == BeatKind::Heartbeats
            && !shown.subject.clients.is_empty()
            && shown.kind.rank() > Rank::Step
        {
            return false;
        }

        let is_minor = shown.kind.rank() <= Rank::Step || shown.kind == BeatKind::Remark;
        if is_minor {
            return true;
        }
        if shown.kind.is_result() && self.age < RESULT_TIME {
            return false;
        }

        // The latest event is more interesting than a description that the user has already seen.
        idle.kind.is_lasting_problem() || !self.has_shown(idle.kind)
    }

    /// Puts a beat on screen and starts its reading time.
    pub(super) fn show(&mut self, beat: Beat) {
        // This depends on the outgoing beat, so it has to come first.
        self.reading_time = self.reading_time_for(&beat);

        if self.age >= REACTION_TIME {
            self.previous = self.beat.take();
        }
        self.age = RealTime::ZERO;

        if beat.kind == BeatKind::Stuck {
            self.explained_request = beat.subject.request;
        }
        if self.has_shown(beat.kind) {
            self.first_reading_time = RealTime::ZERO;
        } else {
            self.shown_kinds.push(beat.kind);
            self.first_reading_time = time_to_read(&beat.text);
        }

        self.beat = Some(beat);
    }

    /// The minimum time that `next` should stay on screen once it replaces the current beat.
    fn reading_time_for(&self, next: &Beat) -> RealTime {
        let is_newly_stuck =
            next.kind == BeatKind::Stuck && next.subject.request != self.explained_request;
        if is_newly_stuck {
            return STUCK_READING_TIME;
        }

        if next.kind.rank() == Rank::Situation && !self.concludes_election(next) {
            return SITUATION_TIME;
        }
        READING_TIME
    }

    /// Whether `next` wraps up the narration of an election by describing the winner's no-op entry
    /// or heartbeats.
    fn concludes_election(&self, next: &Beat) -> bool {
        if !matches!(next.kind, BeatKind::NoOp | BeatKind::Heartbeats) {
            return false;
        }

        // A later election skips the no-op's caption, so *Try next* may already be showing.
        // Prolonging the narration now would take that button away from under the pointer.
        let has_skipped_no_op = self.has_shown(BeatKind::NoOp)
            && self.beat().is_some_and(|shown| shown.kind == BeatKind::Elected);
        self.is_introducing_leader() && !has_skipped_no_op
    }
}
