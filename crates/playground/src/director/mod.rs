//! Chooses the caption below the cluster view and paces playback so that the user can read it.
//!
//! The director explains what's happening in a series of captions called *beats*. There are two
//! kinds:
//!
//! - Beats that report an event are queued and shown in turn.
//! - Beats that describe the current state fill the gaps between events.
//!
//! `beat/` defines a beat, and `captions/` contains the wording of both kinds, along with the
//! explanations for the *Why?* button. `reading.rs` collects the beats as the run advances, and
//! `selection.rs` decides which one to show. A beat is dropped if it's no longer true. Each beat
//! also carries a typed subject, which tells the app what to highlight.
//!
//! At the *Auto* speed setting, `pace/` slows down for important moments and skips ahead when the
//! nodes are only waiting for a timer. `suggestions/` chooses what to try next, including during a
//! demonstration. `queries/` works out the facts that these modules need, such as a candidate's
//! progress toward a majority.
//!
//! The director never modifies the run, so the same events occur at every speed. It keeps track of
//! how much real time has passed during playback and chooses a speed for each millisecond. As a
//! result, captions don't depend on the frame rate, and native tests can measure how long each one
//! stays on screen.

mod beat;
mod captions;
mod opening;
mod pace;
mod queries;
mod reading;
mod selection;
mod stale;
mod suggestions;

use std::collections::VecDeque;
use std::rc::Rc;

use beat::Rank;
use captions::election::Election;
use captions::narrator::Narrator;
use captions::situation::Situation;
use kvorum_determinism::time::RealTime;
use kvorum_raft::Rules;
use kvorum_sim::cluster::{Cluster, FactKind};
use pace::{Pace, PaceRequest};
use queries::tally::ReachedTally;
use reading::ReadPosition;
use suggestions::path::{Path, Progress};

use self::captions::reasons;
use self::queries::{quorum, tally};
use crate::history::event_log::EventLog;
use crate::history::stale_reads::StaleReads;
use crate::history::{LogLine, RealClients};
use crate::view::{BranchDivergence, NodeView, TimeScale, View};

pub(crate) use self::captions::requests::operation_label;
pub(crate) use self::captions::situation::{explain_missing_majority, narrated_requests};
pub(crate) use self::pace::activity::is_informative_response;
pub use self::queries::clients::{
    committed_store, find_entry, half_transfer, held_locks, stale_lock,
};
pub use self::queries::quorum::{has_cuts, majority_exists, reaches, working_leader};
pub(crate) use self::queries::requests::{is_waiting_watch, log_of};
pub use beat::{Beat, BeatKind};
pub use captions::extensions::Extension;
pub(crate) use captions::extensions::differs_only_in_extensions;
pub use captions::narrator::raft_description;
pub use opening::seed_with_one_candidate;
pub(crate) use pace::TICK;
pub use queries::tally::{Tally, TallyKind};
pub use suggestions::cut::partition;
pub use suggestions::demonstration::{Demonstration, Guidance};
pub(crate) use suggestions::guidance::Guide;
pub use suggestions::path::Suggestion;

/// The minimum time between two descriptions of the state, which keeps the caption from flickering.
const SITUATION_TIME: RealTime = RealTime::from_millis(400);

/// At the automatic speed, the first beat of each kind stays this long for each of its characters.
const TIME_PER_CHAR: RealTime = RealTime::from_millis(40);

/// Characters beyond this limit add no reading time, since nobody reads all of a long key or value.
const MAX_CHARS_READ: usize = 100;

/// A click this soon after the caption changes was meant for the previous caption.
const REACTION_TIME: RealTime = RealTime::from_millis(700);

/// How long a lesson shows a new leader in slow motion.
const LESSON_SLOW_MOTION_TIME: RealTime = RealTime::from_millis(1_500);

/// What the director can see of a run at the instant that's on screen.
#[derive(Clone, Copy)]
pub struct Scene<'a> {
    pub log: &'a EventLog,
    pub stale_reads: &'a StaleReads,
    /// The simulated cluster, or `None` when observing a real one.
    pub cluster: Option<&'a Cluster>,
    /// How many times playback has jumped to another instant. The director starts over after each
    /// jump.
    pub jumps: u64,
    pub is_playing: bool,
    /// When comparing two branches, the point at which they diverge and the other branch's rules.
    pub compared: Option<(&'a BranchDivergence, Rules)>,
    pub real_clients: RealClients<'a>,
}

impl<'a> Scene<'a> {
    /// The event log from `first_line` on.
    fn lines(self, first_line: u64) -> impl Iterator<Item = LogLine<'a>> {
        self.log.lines(first_line, 0).map(move |line| line.naming(self.real_clients))
    }

    /// Returns the cluster if it runs the built-in Raft with every safety rule intact. Captions
    /// that rely on Raft's guarantees could be false for any other cluster.
    pub fn raft(self) -> Option<&'a Cluster> {
        let cluster = self.cluster?;
        if cluster.has_programs() {
            return None;
        }
        if !cluster.is_modified() {
            return Some(cluster);
        }

        // A comparison is about what goes wrong without a rule, which the event log shows best.
        (self.compared.is_none() && differs_only_in_extensions(cluster)).then_some(cluster)
    }

    /// Whether everything that the beat says still holds in this scene.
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

/// Watches a run, and chooses its captions and its automatic speed.
#[derive(Debug, Default)]
pub struct Director {
    /// The beat that's on screen.
    beat: Option<Beat>,
    /// How long the current beat has been on screen, not counting pauses.
    age: RealTime,
    /// The minimum time that the current beat should stay on screen.
    reading_time: RealTime,
    /// How long it takes to read the current beat in full if it's the first of its kind. For any
    /// other beat, this is zero.
    first_reading_time: RealTime,
    /// Whether the director controls the speed, which lets it wait for `first_reading_time`.
    is_pacing: bool,
    /// Whether real programs' requests run in this cluster, rather than in a server that it follows.
    /// Stopping the picture would then stop those programs too.
    is_serving: bool,
    /// The last beat that was shown long enough to be read, unless the user has acted since.
    previous: Option<Beat>,
    /// The beats about events that are waiting to be shown, oldest first.
    queue: VecDeque<Beat>,
    narrator: Narrator,
    situation: Situation,
    election: Election,
    /// The kinds of beats that were shown since the last jump. Repeats get less time.
    shown_kinds: Vec<BeatKind>,
    /// The classic demonstrations that were started since the last jump.
    demonstrated: Vec<Demonstration>,
    /// The ID of the last stuck request that got a caption.
    explained_request: Option<u64>,
    /// The latest tally to reach a majority, unless a new request has been sent since.
    reached_tally: Option<ReachedTally>,
    progress: Progress,
    pace: Pace,
    /// The value of [`Scene::jumps`] in the last scene that was read.
    jumps: u64,
    /// The number of the first unread line in the event log.
    next_line: u64,
    /// How far the cluster had run when `situation` was computed.
    read_position: Option<ReadPosition>,
    /// Whether playback has reached the step at which the compared branch diverges.
    has_diverged: bool,
}

impl Director {
    /// The beat that's on screen, or `None` if nothing has happened yet.
    pub fn beat(&self) -> Option<&Beat> {
        self.beat.as_ref()
    }

    /// The beat that a click would refer to. If the caption has only just changed, the user was
    /// still reacting to the previous one.
    pub fn read_beat(&self) -> Option<&Beat> {
        match &self.previous {
            Some(previous) if self.age < REACTION_TIME => Some(previous),
            _ => self.beat(),
        }
    }

    /// Catches up with the run after `elapsed` real time. Returns whether the app needs to redraw.
    pub fn follow(&mut self, scene: Scene<'_>, elapsed: RealTime) -> bool {
        let was_narrating = self.is_narrating();
        if scene.is_playing {
            self.age += elapsed;
        }

        self.read(scene);
        let has_new_subject = self.refresh_subject();
        let has_new_beat = self.show_next_if_due(scene);

        has_new_beat || has_new_subject || was_narrating != self.is_narrating()
    }

    /// Catches up with the run after an input from the user. If the input affected the cluster,
    /// its beat skips the queue, so that the user gets immediate feedback.
    pub fn follow_input(&mut self, scene: Scene<'_>) {
        self.forget_situation();

        let has_affected_cluster =
            scene.jumps == self.jumps && scene.log.numbers().end > self.next_line;
        if has_affected_cluster {
            self.interrupt(scene);
        }

        self.follow(scene, RealTime::ZERO);
        self.previous = None;
    }

    /// Forces a fresh read, because an input or a report can change the situation without an event.
    pub(crate) fn forget_situation(&mut self) {
        self.read_position = None;
    }

    /// Cuts the current beat short to show the result of the user's action. Any key moments that
    /// were already queued come next, as long as they still make sense.
    fn interrupt(&mut self, scene: Scene<'_>) {
        self.pace.restart_wait();

        // A request is described for as long as it's pending, so it can wait for earlier news.
        // Otherwise, that news would appear between two showings of the request's caption.
        let can_wait = scene.is_playing && self.has_only_sent_requests(scene);
        if can_wait && self.has_just_announced_leader() {
            return;
        }

        self.reading_time = RealTime::ZERO;
        self.first_reading_time = RealTime::ZERO;
        if can_wait {
            self.queue.retain(Beat::is_key_moment);
            return;
        }

        let interrupted = std::mem::take(&mut self.queue);
        self.follow(scene, RealTime::ZERO);

        for beat in interrupted.into_iter().rev() {
            if beat.is_key_moment() && scene.can_resume(&beat) {
                self.queue.push_front(beat);
            }
        }
    }

    /// Whether all the unread lines of the event log are about requests.
    fn has_only_sent_requests(&self, scene: Scene<'_>) -> bool {
        let mut lines = scene.log.lines(self.next_line, 0);
        lines.all(|line| matches!(line.fact(), Some(FactKind::Request { .. })))
    }

    /// Whether the caption about a new leader is too recent for the user to have noticed it.
    fn has_just_announced_leader(&self) -> bool {
        self.age < REACTION_TIME && self.beat().is_some_and(|beat| beat.kind == BeatKind::Elected)
    }

    /// Keeps *Try next* from offering this demonstration again.
    pub(crate) fn record_demonstration(&mut self, demonstration: Demonstration) {
        self.demonstrated.push(demonstration.classic());
    }

    /// Immediately shows feedback on the user's last input.
    pub(crate) fn say(&mut self, scene: Scene<'_>, text: String) {
        self.read(scene);
        self.show(Beat::new(BeatKind::Remark, None, text));
        self.previous = None;
    }

    /// Whether any captions are waiting for their turn.
    pub(crate) fn has_queued_beats(&self) -> bool {
        !self.queue.is_empty()
    }

    /// Whether the director is in the middle of narrating something, such as an election or a
    /// request.
    pub(crate) fn is_narrating(&self) -> bool {
        if self.situation.progress.is_some() || self.awaits_first_heartbeat() {
            return true;
        }
        let is_news = |beat: &Beat| beat.kind.rank() > Rank::Step && !beat.is_in_passing();
        if self.unread_first_of_kind().is_some_and(is_news) {
            return true;
        }

        // Beats that only quote the event log don't count, because they may never stop coming.
        let is_narration = |beat: &Beat| {
            !matches!(beat.kind, BeatKind::Event | BeatKind::Step) && !beat.is_in_passing()
        };
        if self.queue.iter().any(is_narration) {
            return true;
        }

        !self.is_shown_briefly() && self.unread_beat().is_some_and(is_narration)
    }

    /// Whether the caption is about a new leader that some nodes have yet to hear from. The
    /// narration of an election isn't over until they have.
    fn awaits_first_heartbeat(&self) -> bool {
        self.situation.is_leader_unheard && self.is_introducing_leader()
    }

    fn is_introducing_leader(&self) -> bool {
        self.beat().is_some_and(|beat| matches!(beat.kind, BeatKind::Elected | BeatKind::NoOp))
    }

    /// Returns the step that *Try next* should offer. Nodes are read from `nodes` rather than from
    /// `view`, and `accepts_writes` says whether they can handle the suggested writes.
    pub fn suggest(
        &self,
        view: &View,
        nodes: &[Rc<NodeView>],
        accepts_writes: bool,
    ) -> Option<Suggestion> {
        // The newcomer's path would distract from what the clients are doing.
        if !view.clients.is_empty() && view.summary.running >= view.summary.quorum {
            return None;
        }

        let path = Path {
            view,
            nodes,
            progress: self.progress,
            accepts_writes,
            leader_awaits_write: self.situation.leader_awaits_write,
            is_narrating: view.clock.playing && self.is_narrating(),
        };
        path.next_step()
    }

    /// The explanation to show when the user clicks *Why?*, if the caption has one.
    pub(crate) fn reason(&self, scene: Scene<'_>) -> Option<String> {
        reasons::reason(scene.raft()?, self.read_beat()?)
    }

    /// The counts of votes and copies to show on the nodes' cards.
    pub(crate) fn tallies(&self, cluster: &Cluster) -> Vec<Tally> {
        tally::tallies(cluster, self.reached_tally)
    }

    /// The automatic speed that was chosen for the last tick.
    pub(crate) fn time_scale(&self, cluster: &Cluster) -> TimeScale {
        self.pace.time_scale(cluster)
    }

    /// Chooses the automatic speed for the next [`TICK`], or returns `None` to freeze the cluster
    /// until the captions catch up. A lesson that's waiting for an event shows its own caption, so
    /// it's never held up.
    pub(crate) fn tick(
        &mut self,
        cluster: &Cluster,
        is_lesson_waiting: bool,
        is_serving: bool,
    ) -> Option<TimeScale> {
        self.is_serving = is_serving;
        self.is_pacing = !is_lesson_waiting;
        if self.is_pacing && self.is_caption_behind() {
            return None;
        }

        let request = PaceRequest {
            is_lesson_waiting,
            needs_slow_motion: self.needs_slow_motion(is_lesson_waiting),
            is_first_write: self.is_first_write(),
            is_hurried: self.situation.serves_real_client
                || (is_serving && self.situation.expires_real_lock),
        };
        let mut scale = self.pace.tick(cluster, request);

        // Keep the messages that a caption describes in flight while a newcomer is reading it.
        let Some(beat) = self.unread_first_of_kind() else { return Some(scale) };
        if let Some(hops) = pace::hops_described(beat, cluster) {
            scale = self.pace.limit(pace::reading_scale(cluster, hops));
        }
        pace::decision::delay(self.beat()?, cluster, scale, self.first_reading_time - self.age)
    }

    /// Whether the cluster has gotten ahead of the caption, so that running it any further could
    /// make the user miss something.
    fn is_caption_behind(&self) -> bool {
        if self.unread_first_of_kind().is_some_and(|beat| self.is_outdated_description(beat)) {
            return true;
        }
        let holds_playback = |beat: &Beat| {
            beat.is_key_moment() && !beat.is_in_passing() && !self.would_stall_program(beat)
        };
        if self.queue.iter().any(holds_playback) {
            return true;
        }

        let Some(unread) = self.unread_beat() else { return false };
        let is_blocking_queue = holds_playback(unread) && !self.queue.is_empty();
        is_blocking_queue || self.has_unexplained_candidate()
    }

    /// Whether to play in slow motion while the user reads the current beat. A waiting lesson has
    /// its own caption, so it slows down only briefly, and only for a new leader.
    fn needs_slow_motion(&self, is_lesson_waiting: bool) -> bool {
        let Some(beat) = self.unread_beat() else { return false };
        let is_new_leader = beat.kind == BeatKind::Elected;

        if is_lesson_waiting {
            return is_new_leader && self.age < LESSON_SLOW_MOTION_TIME;
        }
        // Another program takes an expired lock within milliseconds.
        let is_real_expiry = beat.kind == BeatKind::LockExpired && beat.is_of_real_client();
        is_new_leader
            || (is_real_expiry && !self.would_stall_program(beat))
            || beat.kind.needs_slow_motion()
    }

    /// Whether waiting for `beat` to be read would delay the requests of the programs it's about.
    fn would_stall_program(&self, beat: &Beat) -> bool {
        self.is_serving && beat.is_of_real_client()
    }

    /// Whether `shown` describes a state that the cluster has since moved on from.
    fn is_outdated_description(&self, shown: &Beat) -> bool {
        if shown.kind.rank() != Rank::Situation || self.situation.serves_real_client {
            return false;
        }

        // The situation has nothing to say while a response is on its way to the client.
        let is_responding = self.situation.progress.is_none() && self.situation.idle.is_none();
        if is_responding || !self.queue.is_empty() {
            return true;
        }

        self.next_description(Some(shown)).is_some_and(|next| next.kind != shown.kind)
    }

    /// Whether the viewer's first candidate has appeared and still needs its caption.
    fn has_unexplained_candidate(&self) -> bool {
        let is_campaign =
            |beat: &Beat| beat.kind == BeatKind::Campaign && beat.subject.request.is_none();
        self.situation.progress.as_ref().is_some_and(is_campaign)
            && !self.has_shown(BeatKind::Campaign)
    }

    /// Forgets the current speed and how long the viewer has waited. Call this after the user
    /// pauses or changes the speed.
    pub(crate) fn reset_pace(&mut self) {
        self.pace = Pace::default();
        self.is_pacing = false;
    }

    /// The current beat, if the user hasn't had time to read it yet.
    fn unread_beat(&self) -> Option<&Beat> {
        if self.age < self.reading_time { self.beat() } else { self.unread_first_of_kind() }
    }

    /// The current beat, if it's the first of its kind and the director is still giving the user
    /// extra time to read it.
    fn unread_first_of_kind(&self) -> Option<&Beat> {
        if self.is_pacing && self.age < self.first_reading_time { self.beat() } else { None }
    }

    /// Whether the current beat has only the short reading time of a routine description.
    fn is_shown_briefly(&self) -> bool {
        self.reading_time <= SITUATION_TIME
    }

    /// Assumes that the viewer knows about heartbeats, so that their description doesn't replace
    /// the caption of an event.
    pub(crate) fn skip_heartbeats(&mut self) {
        if !self.has_shown(BeatKind::Heartbeats) {
            self.shown_kinds.push(BeatKind::Heartbeats);
        }
    }

    fn has_shown(&self, kind: BeatKind) -> bool {
        self.shown_kinds.contains(&kind)
    }

    /// Whether the user has yet to see a write commit. The first write is explained step by step.
    fn is_first_write(&self) -> bool {
        !self.has_shown(BeatKind::Committed)
    }
}

/// Estimates how long a newcomer needs to read a caption. Backticks are markup, so they don't
/// count.
fn time_to_read(text: &str) -> RealTime {
    let visible_chars = text.chars().filter(|character| *character != '`');
    visible_chars.take(MAX_CHARS_READ).map(|_| TIME_PER_CHAR).sum()
}

#[cfg(test)]
mod tests;
