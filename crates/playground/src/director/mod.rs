//! Chooses the caption below the cluster view and paces playback so that the user can read it.
//!
//! The director explains what's happening in a series of captions called *beats*. There are two
//! kinds:
//!
//! - Beats that report an event are queued and shown in turn. They come from `story.rs`,
//!   `outcomes.rs`, `stranded.rs`, `summary.rs`, and `breach.rs`.
//! - Beats that describe the current state fill the gaps between events. They come from
//!   `situation.rs`, `election.rs`, `extensions.rs`, and `requests.rs`.
//!
//! A beat is dropped if it's no longer true. Each beat also carries a typed subject, which tells
//! the app what to highlight.
//!
//! At the *Auto* speed setting, `pace.rs` slows down for important moments and skips ahead when the
//! nodes are only waiting for a timer. `tally.rs` tracks progress toward a majority, `reasons.rs`
//! provides the explanations for the *Why?* button, and `path.rs` suggests what to try next.
//! During a demonstration, `guidance.rs` makes those suggestions instead.
//!
//! The director never modifies the run, so the same events occur at every speed. It keeps track of
//! how much real time has passed during playback and chooses a speed for each millisecond. As a
//! result, captions don't depend on the frame rate, and native tests can measure how long each one
//! stays on screen.

mod activity;
mod beat;
mod breach;
mod claim;
mod cut;
mod demonstration;
mod election;
mod extensions;
mod guidance;
mod opening;
mod outcomes;
mod pace;
mod path;
mod quorum;
mod reading;
mod reasons;
mod requests;
mod situation;
mod stale;
mod story;
mod stranded;
mod subject;
mod summary;
mod tally;

use std::collections::VecDeque;
use std::rc::Rc;

use beat::Rank;
use election::Election;
use kvorum_determinism::bounded::push_bounded;
use kvorum_determinism::time::{RealTime, Time};
use kvorum_raft::Rules;
use kvorum_sim::cluster::Cluster;
use pace::Pace;
use path::{Path, Progress};
use situation::Situation;
use story::Story;

use crate::history::event_log::EventLog;
use crate::history::stale_reads::StaleReads;
use crate::view::{BranchDivergence, NodeView, TimeScale, View};

pub(crate) use self::activity::is_news;
pub(crate) use self::quorum::reaches;
pub(crate) use self::situation::no_majority;
pub use beat::{Beat, BeatKind};
pub use cut::partition;
pub use demonstration::{Demonstration, Guidance};
pub use extensions::Extension;
pub(crate) use extensions::differs_only_in_extensions;
pub(crate) use guidance::Guide;
pub use opening::seed_with_one_candidate;
pub(crate) use pace::TICK;
pub use path::Suggestion;
pub use story::raft_words;
pub use tally::{Tally, TallyKind};

/// The minimum time for which an event is shown.
const READING_TIME: RealTime = RealTime::from_millis(2_200);

/// The first sentence of each kind lasts this long for each of its letters, at the automatic speed.
const TIME_PER_LETTER: RealTime = RealTime::from_millis(40);

/// The letters of a long key or value are not read one by one.
const MAX_LETTERS: usize = 100;

/// A click within this time after a new sentence was meant for the one before.
const REACTION_TIME: RealTime = RealTime::from_millis(700);

/// The minimum time for the reason why a request is stuck.
const STUCK_READING_TIME: RealTime = RealTime::from_millis(3_000);

/// The minimum time between two descriptions of the state, so that the caption does not flicker.
const SITUATION_TIME: RealTime = RealTime::from_millis(400);

/// For how long the result of a story stays, before the idle cluster is explained.
const RESULT_TIME: RealTime = RealTime::from_millis(7_000);

/// For how long a lesson shows a new leader in slow motion.
const LESSON_SLOW_MOTION_TIME: RealTime = RealTime::from_millis(1_500);

/// The maximum number of beats that wait. The oldest is dropped first.
const MAX_WAITING: usize = 3;

/// A run at the instant that is shown.
#[derive(Clone, Copy)]
pub struct Scene<'a> {
    pub log: &'a EventLog,
    pub stale_reads: &'a StaleReads,
    /// `None` for a real cluster.
    pub cluster: Option<&'a Cluster>,
    /// How often the instant has jumped.
    pub jumps: u64,
    pub is_playing: bool,
    /// Where the branch that is compared diverges, and its rules.
    pub compared: Option<(&'a BranchDivergence, Rules)>,
}

impl<'a> Scene<'a> {
    /// The cluster, if it keeps Raft's promises.
    fn raft(self) -> Option<&'a Cluster> {
        let cluster = self.cluster.filter(|cluster| !cluster.has_programs())?;
        if !cluster.is_modified() {
            return Some(cluster);
        }

        // A comparison is about what goes wrong without a rule, which the event log shows best.
        (self.compared.is_none() && differs_only_in_extensions(cluster)).then_some(cluster)
    }

    fn is_true(self, beat: &Beat) -> bool {
        if beat.kind == BeatKind::Paused && self.is_playing {
            return false;
        }
        self.cluster.is_none_or(|cluster| beat.claims.iter().all(|claim| claim.holds(cluster)))
    }

    /// Whether a beat that the user has interrupted still makes sense after their action.
    fn can_resume(self, beat: &Beat) -> bool {
        // If the winner has just been cut off, it would seem to have won without a majority.
        if beat.kind == BeatKind::Elected
            && self.cluster.is_some_and(|cluster| quorum::working_leader(cluster).is_none())
        {
            return false;
        }
        self.is_true(beat)
    }
}

/// Follows a run, and tells its stories.
#[derive(Debug, Default)]
pub struct Director {
    beat: Option<Beat>,
    /// For how long the beat has been shown, and for how long it must be.
    age: RealTime,
    reading_time: RealTime,
    /// For how long the cluster waits for a reader who sees this kind of beat for the first time.
    first_reading_time: RealTime,
    /// Whether the director sets the speed, and so can wait for that reader.
    is_pacing: bool,
    /// The last beat that was shown long enough to be read, unless the user has acted since.
    previous: Option<Beat>,
    waiting: VecDeque<Beat>,
    story: Story,
    situation: Situation,
    election: Election,
    /// The kinds of beats that were shown since the last jump. A repeated story is quicker.
    told: Vec<BeatKind>,
    /// The classic demonstrations that were started since the last jump.
    demonstrated: Vec<Demonstration>,
    /// The last stuck request that was explained.
    explained: Option<u64>,
    /// The majority that was reached last, and when.
    reached: Option<(Time, Tally)>,
    progress: Progress,
    pace: Pace,
    jumps: u64,
    /// The number of the first line of the event log that was not read.
    next_line: u64,
    /// The cluster's number of events, and whether it was playing, when the situation was read.
    read_at: Option<(u64, bool)>,
    /// Whether the step at which the compared branch diverges is behind.
    has_diverged: bool,
}

impl Director {
    /// The beat that is shown; `None` before anything has happened.
    pub fn beat(&self) -> Option<&Beat> {
        self.beat.as_ref()
    }

    /// The beat that a user who clicks now has read.
    pub fn read_beat(&self) -> Option<&Beat> {
        match &self.previous {
            Some(previous) if self.age < REACTION_TIME => Some(previous),
            _ => self.beat(),
        }
    }

    /// Lets `real` time pass, in which the run has come to this scene. Returns whether the page
    /// must be drawn again.
    pub fn follow(&mut self, scene: Scene<'_>, real: RealTime) -> bool {
        let was_telling = self.is_telling();
        if scene.is_playing {
            self.age += real;
        }
        self.read(scene);
        let has_new_subject = self.refresh_subject();
        let has_new_beat = self.choose(scene);
        has_new_beat || has_new_subject || was_telling != self.is_telling()
    }

    /// Follows an input of the user. If that has done something to the cluster, its beat does not
    /// wait.
    pub fn follow_input(&mut self, scene: Scene<'_>) {
        self.read_at = None;
        if scene.jumps == self.jumps && scene.log.numbers().end > self.next_line {
            self.reading_time = RealTime::ZERO;
            self.first_reading_time = RealTime::ZERO;
            self.pace.restart_wait();
            let earlier = std::mem::take(&mut self.waiting);
            self.follow(scene, RealTime::ZERO);
            // The points of the interrupted story come next.
            let points = earlier.into_iter().filter(|beat| beat.kind.rank() == Rank::Point);
            for beat in points.rev().filter(|beat| scene.can_resume(beat)) {
                self.waiting.push_front(beat);
            }
        }
        self.follow(scene, RealTime::ZERO);
        self.previous = None;
    }

    /// Keeps *Try next* from offering this demonstration again.
    pub(crate) fn note_demonstration(&mut self, demonstration: Demonstration) {
        self.demonstrated.push(demonstration.classic());
    }

    /// Shows feedback on the user's last input at once.
    pub(crate) fn say(&mut self, scene: Scene<'_>, text: String) {
        self.read(scene);
        self.show(Beat::new(BeatKind::Remark, None, text));
        self.previous = None;
    }

    /// Whether a story is still being told.
    pub(crate) fn is_telling(&self) -> bool {
        // The event log's own sentences may never end.
        let is_story = |beat: &Beat| !matches!(beat.kind, BeatKind::Event | BeatKind::Step);
        self.situation.progress.is_some()
            || self.awaits_first_heartbeat()
            || self.first_telling().is_some_and(|beat| beat.kind.rank() > Rank::Step)
            || self.waiting.iter().any(is_story)
            || self.reading_time > SITUATION_TIME && self.unread().is_some_and(is_story)
    }

    /// The story of an election ends when the nodes have heard from its winner.
    fn awaits_first_heartbeat(&self) -> bool {
        self.situation.is_leader_unheard && self.is_introducing_leader()
    }

    fn is_introducing_leader(&self) -> bool {
        self.beat().is_some_and(|beat| matches!(beat.kind, BeatKind::Elected | BeatKind::NoOp))
    }

    /// The next step of the suggested path. `nodes` replaces those of `view`; `accepts_writes` says
    /// whether they accept our writes.
    pub fn suggest(
        &self,
        view: &View,
        nodes: &[Rc<NodeView>],
        accepts_writes: bool,
    ) -> Option<Suggestion> {
        let leader_awaits_write = self.situation.leader_awaits_write;
        let path =
            Path { view, nodes, progress: self.progress, accepts_writes, leader_awaits_write };
        path.next(view.clock.playing && self.is_telling())
    }

    /// The short answer to *Why?*, if the beat has one.
    pub(crate) fn reason(&self, scene: Scene<'_>) -> Option<String> {
        reasons::reason(scene.raft()?, self.read_beat()?)
    }

    pub(crate) fn tallies(&self, cluster: &Cluster) -> Vec<Tally> {
        tally::tallies(cluster, self.reached)
    }

    /// The automatic speed of the last tick.
    pub(crate) fn time_scale(&self, cluster: &Cluster) -> TimeScale {
        self.pace.time_scale(cluster)
    }

    /// The automatic speed for the next [`TICK`]; `None` while the cluster must wait for the
    /// caption. A waiting lesson has its own caption.
    pub(crate) fn tick(&mut self, cluster: &Cluster, is_lesson_waiting: bool) -> Option<TimeScale> {
        self.is_pacing = !is_lesson_waiting;
        if self.first_telling().is_some_and(|beat| self.has_successor(beat)) {
            return None;
        }
        let unread = self.unread().map(|beat| beat.kind);
        let has_point = |kind: BeatKind| kind.rank() == Rank::Point;
        let is_behind = self.waiting.iter().any(|beat| has_point(beat.kind))
            || !self.waiting.is_empty() && unread.is_some_and(has_point)
            || unread.is_some() && self.has_unexplained_candidate();
        if is_behind && !is_lesson_waiting {
            return None;
        }
        let is_slow = match unread {
            Some(BeatKind::Elected) => !is_lesson_waiting || self.age < LESSON_SLOW_MOTION_TIME,
            Some(kind) => kind.needs_slow_motion() && !is_lesson_waiting,
            None => false,
        };
        let is_first_write = self.is_first_write();
        let scale = self.pace.tick(cluster, is_lesson_waiting, is_slow, is_first_write);
        let flights = self.first_telling().and_then(|beat| pace::flights_while_read(beat, cluster));
        Some(
            flights.map_or(scale, |flights| self.pace.limit(pace::reading_scale(cluster, flights))),
        )
    }

    /// The shown beat, if it is the first of its kind and can't have been read yet.
    fn first_telling(&self) -> Option<&Beat> {
        if self.is_pacing && self.age < self.first_reading_time { self.beat() } else { None }
    }

    /// Whether the story has moved on from a description of the state.
    fn has_successor(&self, shown: &Beat) -> bool {
        let is_other = |next: &Beat| next.kind != shown.kind;
        let is_answered = self.situation.progress.is_none() && self.situation.idle.is_none();
        shown.kind.rank() == Rank::Situation
            && (is_answered
                || !self.waiting.is_empty()
                || self.describe(Some(shown)).is_some_and(is_other))
    }

    /// Whether the viewer's first candidate has appeared and still needs its caption.
    fn has_unexplained_candidate(&self) -> bool {
        let is_campaign =
            |beat: &Beat| beat.kind == BeatKind::Campaign && beat.subject.request.is_none();
        self.situation.progress.as_ref().is_some_and(is_campaign)
            && !self.told.contains(&BeatKind::Campaign)
    }

    /// Forgets the speed and the time waited, after a pause or a change of the speed.
    pub(crate) fn reset_pace(&mut self) {
        self.pace = Pace::default();
        self.is_pacing = false;
    }

    fn unread(&self) -> Option<&Beat> {
        if self.age < self.reading_time { self.beat() } else { self.first_telling() }
    }

    fn is_first_write(&self) -> bool {
        !self.told.contains(&BeatKind::Committed)
    }

    /// Lets a beat wait for its turn. It replaces those that it outdates.
    fn queue(&mut self, beat: Beat) {
        let rank = beat.kind.rank();
        // Two nodes discard the same write, and an old leader both steps down and follows.
        let repeats = |known: &Beat| {
            known.kind == beat.kind
                && match beat.kind {
                    BeatKind::Follows => true,
                    BeatKind::Discarded => known.reads_like(&beat),
                    _ => rank == Rank::Point && *known == beat,
                }
        };
        let is_quick_write = beat.kind == BeatKind::Committed
            && !self.is_first_write()
            && !self.progress.is_last_write_from_demo;
        let discarded = self.beat().filter(|known| known.kind == BeatKind::Discarded);
        if is_quick_write
            || self.unread().or(discarded).into_iter().chain(&self.waiting).any(repeats)
        {
            return;
        }
        self.waiting.retain(|known| match known.kind.rank() {
            Rank::Point => known.kind != beat.kind,
            Rank::Event => rank != Rank::Event,
            Rank::Step | Rank::Situation => false,
        });
        push_bounded(&mut self.waiting, beat, MAX_WAITING);
    }

    /// Updates what the shown sentence highlights without restarting its reading time. Returns
    /// whether anything changed.
    fn refresh_subject(&mut self) -> bool {
        let Some(shown) = &mut self.beat else { return false };
        let Situation { progress, stuck, idle, .. } = &self.situation;
        let mut current = [progress, stuck, idle].into_iter().flatten();
        let newer = current.find(|beat| beat.reads_like(shown) && **beat != *shown);
        newer.map(|newer| shown.clone_from(newer)).is_some()
    }

    /// Shows the next beat if it is due. Returns whether it was.
    fn choose(&mut self, scene: Scene<'_>) -> bool {
        let shown = self.beat().filter(|beat| scene.is_true(beat));
        if shown.is_some() && scene.is_playing && self.first_telling().is_some() {
            return false;
        }
        let is_read = shown.is_none() || self.unread().is_none();
        let rank = shown.map_or(Rank::Situation, |beat| beat.kind.rank());
        let next = if let Some(next) = self.waiting.front() {
            let gives_way = self.reading_time <= SITUATION_TIME
                || rank == Rank::Step && next.kind.rank() == Rank::Point;
            if is_read || gives_way { self.waiting.pop_front() } else { None }
        } else if is_read || !scene.is_playing && rank == Rank::Situation {
            self.describe(shown).filter(|beat| Some(*beat) != shown && scene.is_true(beat)).cloned()
        } else {
            None
        };
        let Some(next) = next else { return false };
        self.show(next);
        if !scene.is_playing {
            self.previous = None;
        }
        true
    }

    /// The description of the state that follows `shown`, if one does.
    fn describe(&self, shown: Option<&Beat>) -> Option<&Beat> {
        let Situation { progress, stuck, idle, .. } = &self.situation;
        let unexplained = stuck.as_ref().filter(|beat| beat.subject.request != self.explained);
        let is_due = |idle: &&Beat| match shown {
            Some(_) if self.awaits_first_heartbeat() && idle.kind != BeatKind::NoOp => false,
            Some(shown) if shown.kind.rank() > Rank::Step && shown.kind != BeatKind::Remark => {
                (idle.kind.is_lasting_problem() || !self.told.contains(&idle.kind))
                    && (!shown.kind.is_result() || self.age >= RESULT_TIME)
            }
            _ => true,
        };
        let rest = match idle {
            // While an answer is on its way, the sentence stays.
            None => None,
            Some(idle) if stuck.is_some() && idle.kind != BeatKind::TwoLeaders => stuck.as_ref(),
            Some(idle) => Some(idle).filter(is_due),
        };
        unexplained.or(progress.as_ref()).or(rest)
    }

    fn show(&mut self, beat: Beat) {
        // A later election skips the no-op's caption, so *Try next* may already be showing.
        // Prolonging the story now would take that button away from under the pointer.
        let has_skipped_no_op = self.told.contains(&BeatKind::NoOp)
            && self.beat().is_some_and(|shown| shown.kind == BeatKind::Elected);
        let is_after_election = self.is_introducing_leader() && !has_skipped_no_op;

        if self.age >= REACTION_TIME {
            self.previous = self.beat.take();
        }
        self.age = RealTime::ZERO;
        self.first_reading_time = RealTime::ZERO;
        let is_newly_stuck = beat.kind == BeatKind::Stuck && self.explained != beat.subject.request;
        if is_newly_stuck {
            self.explained = beat.subject.request;
        }
        self.reading_time = match beat.kind.rank() {
            _ if is_newly_stuck => STUCK_READING_TIME,
            // The no-op entry and the heartbeats conclude the story of an election.
            _ if matches!(beat.kind, BeatKind::NoOp | BeatKind::Heartbeats)
                && is_after_election =>
            {
                READING_TIME
            }
            Rank::Situation => SITUATION_TIME,
            Rank::Step | Rank::Event | Rank::Point => READING_TIME,
        };
        if !self.told.contains(&beat.kind) {
            self.told.push(beat.kind);
            self.first_reading_time = time_to_read(&beat.text);
        }
        self.beat = Some(beat);
    }
}

fn time_to_read(text: &str) -> RealTime {
    text.chars().filter(|letter| *letter != '`').take(MAX_LETTERS).map(|_| TIME_PER_LETTER).sum()
}

#[cfg(test)]
mod tests;
