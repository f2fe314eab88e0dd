//! Reads what is new in a scene and queues the beats for it.

use kvorum_determinism::time::{RealTime, Time};
use kvorum_sim::cluster::{FactKind, Hold, Hop};

use super::situation::{FirstTime, Situation};
use super::{BeatKind, Director, Scene, Tally, breach, stale, summary};
use crate::history::LogLine;
use crate::view::BranchDivergence;

impl Director {
    /// Reads what has changed in the scene.
    pub(super) fn read(&mut self, scene: Scene<'_>) {
        let has_jumped = scene.jumps != self.jumps;
        if has_jumped {
            *self = Self { jumps: scene.jumps, ..Self::default() };
        }
        let has_begun = scene.cluster.is_some_and(|cluster| cluster.now() > Time::ZERO);
        let read_at = scene.cluster.map(|cluster| (cluster.events(), scene.is_playing));
        let end = scene.log.numbers().end;
        if end == self.next_line && read_at == self.read_at {
            return;
        }
        self.read_at = if has_begun { read_at } else { None };
        let from = std::mem::replace(&mut self.next_line, end);
        self.pace.forget_activity();
        self.read_divergence(scene, has_jumped);
        self.read_lines(scene, from);
        self.situation = match scene.raft() {
            Some(cluster) if has_begun || end > 0 => {
                let first = FirstTime {
                    write: self.is_first_write(),
                    election: !self.told.contains(&BeatKind::Elected),
                };
                Situation::of(cluster, scene.is_playing, first, &mut self.election)
            }
            _ => Situation::default(),
        };
        self.waiting.retain(|beat| scene.is_true(beat));
        if has_jumped {
            self.story.forget_recoveries();
        }
        // Nothing waits for its turn while no time passes, or when the past is read.
        if (has_jumped || !scene.is_playing)
            && let Some(latest) = std::mem::take(&mut self.waiting).pop_back()
        {
            self.show(latest);
            if has_jumped && (self.situation.progress.is_some() || self.situation.stuck.is_some()) {
                self.reading_time = RealTime::ZERO;
            }
        }
    }

    /// Tells the step at which the compared branch diverges, unless a jump has skipped it.
    fn read_divergence(&mut self, scene: Scene<'_>, has_jumped: bool) {
        let Some((BranchDivergence::At { ours: Some(step), .. }, rules)) = scene.compared else {
            return;
        };
        let Some(cluster) = scene.cluster else { return };
        if self.has_diverged || cluster.events() < step.events {
            return;
        }
        self.has_diverged = true;
        let is_at_step = !has_jumped || cluster.events() == step.events;
        if is_at_step && let Some(beat) = breach::divergence(cluster, rules) {
            self.queue(beat);
        }
    }

    fn read_lines(&mut self, scene: Scene<'_>, from: u64) {
        let lines = || scene.log.lines(from, 0);
        for fact in lines().filter_map(LogLine::fact) {
            self.progress.note(fact);
            self.election.note(fact);
            self.story.note_truncation(fact);
        }
        if let Some(cluster) = scene.cluster {
            // The next request ends the story of a tally.
            let latest = lines().rev().find_map(|line| match line.fact()? {
                FactKind::Request { hop: Hop::Sent { attempt: 1, .. }, .. } => Some(None),
                fact => Some(Some((line.at(), Tally::reached_by(cluster, fact)?))),
            });
            self.reached = latest.unwrap_or(self.reached);
        }
        // By hand, each click is worth a sentence, as each event of a step is.
        let Some(cluster) = scene.raft().filter(|cluster| cluster.hold() != Hold::All) else {
            for fact in lines().filter_map(LogLine::fact) {
                self.story.note_request(fact);
            }
            for beat in summary::beats(lines(), scene.cluster) {
                self.queue(stale::annotate(beat, scene));
            }
            return;
        };
        if let Some(beat) = self.story.tell_recovery(cluster) {
            self.queue(beat);
        }
        for line in lines() {
            if let Some(beat) = self.story.tell(cluster, line) {
                self.queue(stale::annotate(beat, scene));
            }
        }
    }
}
