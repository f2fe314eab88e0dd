//! Finds out what has happened since the previous scene, and queues the beats for it.

use kvorum_determinism::time::{RealTime, Time};
use kvorum_sim::cluster::{Cluster, FactKind, Hold, Hop};

use super::captions::situation::{FirstTime, Situation};
use super::captions::{summary, violation};
use super::queries::tally::ReachedTally;
use super::{BeatKind, Director, Scene, Tally, stale};
use crate::history::LogLine;
use crate::view::BranchDivergence;

/// How far a cluster has run. As long as this stays the same, so does its [`Situation`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct ReadPosition {
    event_count: u64,
    is_playing: bool,
}

impl Director {
    /// Queues beats for the new events in the scene, and updates the description of its state.
    pub(super) fn read(&mut self, scene: Scene<'_>) {
        let has_jumped = scene.jumps != self.jumps;
        if has_jumped {
            *self = Self { jumps: scene.jumps, ..Self::default() };
        }

        // This runs on every tick, and usually nothing has changed.
        let log_end = scene.log.numbers().end;
        let position = scene.cluster.map(|cluster| ReadPosition {
            event_count: cluster.events(),
            is_playing: scene.is_playing,
        });
        if log_end == self.next_line && position == self.read_position {
            return;
        }

        // The clock can start without an event, so keep rereading until it has.
        let has_started = scene.cluster.is_some_and(|cluster| cluster.now() > Time::ZERO);
        self.read_position = if has_started { position } else { None };
        let first_new_line = std::mem::replace(&mut self.next_line, log_end);

        self.pace.forget_activity();
        self.read_divergence(scene, has_jumped);
        self.read_lines(scene, first_new_line);
        self.situation = match scene.raft() {
            Some(cluster) if has_started || log_end > 0 => {
                let first_time = self.first_time();
                let Scene { real_clients, is_playing, .. } = scene;
                Situation::of(cluster, real_clients, is_playing, first_time, &mut self.election)
            }
            _ => Situation::default(),
        };
        self.queue.retain(|beat| scene.is_true(beat));

        if has_jumped {
            self.narrator.forget_recoveries();
        }
        if has_jumped || !scene.is_playing {
            self.skip_to_latest_beat(has_jumped);
        }
    }

    fn first_time(&self) -> FirstTime {
        FirstTime { write: self.is_first_write(), election: !self.has_shown(BeatKind::Elected) }
    }

    /// Shows the newest queued beat and drops the rest. The queue would never drain while playback
    /// is paused, and after a jump it's full of old news.
    fn skip_to_latest_beat(&mut self, has_jumped: bool) {
        let Some(latest) = std::mem::take(&mut self.queue).pop_back() else { return };
        self.show(latest);

        // After a jump, an ongoing request or election matters more than a past event.
        let is_ongoing = self.situation.progress.is_some() || self.situation.stuck.is_some();
        if has_jumped && is_ongoing {
            self.reading_time = RealTime::ZERO;
        }
    }

    /// Queues a beat when playback reaches the step at which the compared branch diverges, unless
    /// the user has jumped past that step.
    fn read_divergence(&mut self, scene: Scene<'_>, has_jumped: bool) {
        let Some((divergence, other_rules)) = scene.compared else { return };
        let BranchDivergence::At { ours: Some(step), .. } = divergence else { return };
        let Some(cluster) = scene.cluster else { return };
        if self.has_diverged || cluster.events() < step.events {
            return;
        }
        self.has_diverged = true;

        let has_skipped_step = has_jumped && cluster.events() > step.events;
        if !has_skipped_step && let Some(beat) = violation::divergence(cluster, other_rules) {
            self.enqueue(beat);
        }
    }

    /// Processes the event log from `first_line` on, and queues the beats for those lines.
    fn read_lines(&mut self, scene: Scene<'_>, first_line: u64) {
        for fact in scene.log.lines(first_line, 0).filter_map(LogLine::fact) {
            self.progress.record(fact);
            self.election.record(fact);
            self.narrator.record_truncation(fact);
        }
        if let Some(cluster) = scene.cluster {
            self.update_reached_tally(cluster, scene.log.lines(first_line, 0));
        }

        // In manual mode, every click deserves a caption, which only the event log can provide.
        match scene.raft() {
            Some(cluster) if cluster.hold() != Hold::All => {
                self.narrate_lines(scene, cluster, first_line);
            }
            _ => self.quote_lines(scene, first_line),
        }
    }

    /// Remembers the latest tally to reach a majority in these lines, so that it stays on the
    /// node's card for a moment. A new request clears it.
    fn update_reached_tally<'a>(
        &mut self,
        cluster: &Cluster,
        lines: impl DoubleEndedIterator<Item = LogLine<'a>>,
    ) {
        for line in lines.rev() {
            let Some(fact) = line.fact() else { continue };
            if matches!(fact, FactKind::Request { hop: Hop::Sent { attempt: 1, .. }, .. }) {
                self.reached_tally = None;
                return;
            }
            if let Some(tally) = Tally::reached_by(cluster, fact) {
                self.reached_tally = Some(ReachedTally { at: line.at(), tally });
                return;
            }
        }
    }

    /// Queues the narrator's captions for the event log from `first_line` on.
    fn narrate_lines(&mut self, scene: Scene<'_>, cluster: &Cluster, first_line: u64) {
        if let Some(beat) = self.narrator.caption_for_recovery(cluster) {
            self.enqueue(beat);
        }

        for line in scene.lines(first_line) {
            if let Some(beat) = self.narrator.caption_for(cluster, line) {
                self.enqueue(stale::annotate(beat, scene));
            }
        }
    }

    /// Queues captions that quote the event log from `first_line` on.
    fn quote_lines(&mut self, scene: Scene<'_>, first_line: u64) {
        // The narrator may take over before these requests finish, and will need their history.
        for fact in scene.log.lines(first_line, 0).filter_map(LogLine::fact) {
            self.narrator.record_request(fact);
        }

        for beat in summary::beats(scene.lines(first_line), scene.cluster) {
            self.enqueue(stale::annotate(beat, scene));
        }
    }
}
