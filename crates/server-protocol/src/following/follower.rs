//! The tab's side of following a store. It replays the store's actions, and sends the user's
//! actions to the server.
//!
//! A single request is narrated at the tab's own speed, but the tab skips through idle time and
//! through streams of requests. If the user has paused or rewound, the tab doesn't catch up. The
//! *present* is the instant that the server had reached when it sent its latest update.

use std::collections::VecDeque;

use kvorum_determinism::time::{Duration, RealTime};
use kvorum_playground::view::JobProgress;
use kvorum_playground::{Input, Playground, Problem, RunId};
use kvorum_script::recording::{Instant, RunPosition};
use kvorum_sim::cluster::Action;

use super::{Cursor, FromFollower, Seen, ToFollower, is_experiment, majority};
use crate::run::update::Position;

/// This many waiting requests count as a stream. A `set` followed by a `get` is still narrated.
const MIN_STREAM_REQUESTS: usize = 3;

/// Requests from programs with cards are played quickly, so it takes this many to make a stream.
const MIN_STREAM_REQUESTS_WITH_CARDS: usize = 24;

/// During a stream, the tab leaps ahead at this interval. Drawing a new state in every frame would
/// use a whole core, and would cost the clients over half their throughput on a two-core machine.
const LEAP_INTERVAL: RealTime = RealTime::from_millis(500);
const MAX_EVENTS_PER_LEAP: u32 = 8_000;

/// The most events to skip in a frame that isn't a leap.
const MAX_EVENTS_PER_FRAME: u32 = 1_000;

/// How long an action waits for earlier narration to finish, such as that of a failing request.
const NARRATION_TIMEOUT: RealTime = RealTime::from_secs(6);

const STREAM_CAPTION: &str = "Clients are sending many requests, so the app is skipping ahead.";
const SKIPPED_CAPTION: &str = "The app has skipped ahead to the store's current state.";

/// Every 100 ms, the tab reports how far it could get in this many milliseconds of real time.
const LEAD_MS: u64 = 300;
/// The bounds on that lead, in simulated time. The minimum allows for a rising automatic speed.
const MIN_LEAD: Duration = Duration::from_millis(50);
pub(super) const MAX_LEAD: Duration = Duration::from_secs(5);

/// Keeps a tab's playground in sync with a store.
#[derive(Debug)]
pub struct Follower {
    /// The end of the actions that the tab has received.
    cursor: Cursor,
    /// The playground's run and branch that hold those actions.
    branch: (RunId, usize),
    present: Instant,
    updates: UpdateState,
    mode: PlaybackMode,
    /// The playground's jump count when we last looked. If it changes, the user has moved playback.
    known_jumps: u64,
    /// The inputs that were sent to the server but haven't been performed here yet, oldest first.
    pending: VecDeque<PendingInput>,
    last_reported: Option<Seen>,
}

#[derive(Debug)]
struct PendingInput {
    input: Input,
    /// Where the server recorded the input's first action, or `None` until it responds.
    recorded_at: Option<Cursor>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum UpdateState {
    /// The tab needs to request the next update.
    Due,
    Requested,
    /// The run ends at the present, where the cluster should have this digest.
    RunEnded(u64),
    /// Updates can't bring the tab up to date anymore, so it needs the whole run.
    Lost,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum PlaybackMode {
    /// Playing at the tab's own speed. The next action has been waiting for this long.
    Narrating(RealTime),
    /// Skipping through a stream. The next leap is due after this much time.
    Leaping(RealTime),
    /// The user has asked to go to the present.
    Skipping,
    /// The user has jumped away from the present, so nothing is skipped.
    Rewound,
}

const NARRATING: PlaybackMode = PlaybackMode::Narrating(RealTime::ZERO);

impl Follower {
    /// Starts following a run. The playground must have opened the text of [`ToFollower::Run`].
    pub fn new(run: u64, playground: &Playground) -> Self {
        Self {
            cursor: Cursor { run, actions: playground.recording().actions.len() },
            branch: (playground.run_id(), playground.branch()),
            present: playground.instant(),
            updates: UpdateState::Due,
            mode: NARRATING,
            known_jumps: playground.jumps(),
            pending: VecDeque::new(),
            last_reported: None,
        }
    }

    /// Whether the playground is still on the store's branch, and has added no actions of its own.
    pub fn is_on_store_branch(&self, playground: &Playground) -> bool {
        self.branch == (playground.run_id(), playground.branch())
            && self.cursor.actions == playground.recording().actions.len()
    }

    /// Whether the tab has to catch up before it shows the store's current state.
    pub fn is_behind(&self, playground: &Playground) -> bool {
        playground.is_past() || playground.instant() < self.present || self.is_run_over()
    }

    /// Whether the tab will receive no more updates for this run.
    fn is_run_over(&self) -> bool {
        matches!(self.updates, UpdateState::RunEnded(_) | UpdateState::Lost)
    }

    /// Whether the user is seeking, or is keeping the tab behind the store by pausing or rewinding.
    pub fn shows_past(&self, playground: &Playground) -> bool {
        if matches!(playground.progress(), Some(JobProgress::Seeking(_))) {
            return true;
        }

        let is_rewound =
            self.mode == PlaybackMode::Rewound || self.known_jumps != playground.jumps();
        let is_paused = !playground.is_playing() && self.pending.is_empty();
        (is_rewound || is_paused) && self.is_behind(playground)
    }

    /// Whether the tab has to request the whole run again.
    pub fn needs_whole_run(&self) -> bool {
        self.updates == UpdateState::Lost
    }

    pub fn has_pending_input(&self) -> bool {
        !self.pending.is_empty()
    }

    /// Returns an input's actions as script lines, or `None` if the input only affects this tab.
    fn lines_for_store(&self, input: &Input, playground: &Playground) -> Option<Vec<String>> {
        let actions = playground.actions_of(input)?;
        if actions.is_empty() || self.shows_past(playground) {
            return None;
        }
        if actions.iter().any(|action| is_experiment(action, playground)) {
            return None;
        }
        Some(actions.iter().map(ToString::to_string).collect())
    }

    /// Queues an input, and returns the message that asks the server to perform it. If this returns
    /// `None`, the input isn't for the store, so the caller should apply it to the playground.
    pub fn forward_input(
        &mut self,
        input: &Input,
        playground: &Playground,
    ) -> Option<FromFollower> {
        let lines = self.lines_for_store(input, playground)?;
        self.pending.push_back(PendingInput { input: input.clone(), recorded_at: None });
        Some(FromFollower::Act(self.seen(playground), lines))
    }

    /// Whether [`Self::forward_input`] would return a message.
    pub fn is_for_store(&self, input: &Input, playground: &Playground) -> bool {
        self.lines_for_store(input, playground).is_some()
    }

    /// Whether an input would go to the store and leave it without a majority. The actions that the
    /// tab knows of but hasn't shown yet are taken into account.
    pub fn would_lose_majority(&self, input: &Input, playground: &Playground) -> bool {
        if !self.is_for_store(input, playground) {
            return false;
        }
        let new = playground.actions_of(input).unwrap_or_default();
        majority::is_lost_by(playground.cluster(), &self.unshown_actions(playground), &new)
    }

    /// The actions that would give the store its majority back, starting with the repair of the
    /// latest fault. The list is empty if the store has a majority.
    pub fn majority_repairs(&self, playground: &Playground) -> Vec<Action> {
        let unshown = self.unshown_actions(playground);
        let recorded = playground.recording().actions.iter().map(|timed| &timed.action);
        let latest_first = recorded.chain(&unshown).rev();
        majority::repairs(playground.cluster(), &unshown, latest_first)
    }

    /// The store's actions that the tab knows of but hasn't performed yet.
    fn unshown_actions(&self, playground: &Playground) -> Vec<Action> {
        let recorded = playground.recording().actions.iter().skip(playground.spot().position.done);
        let pending = self.pending.iter().filter_map(|sent| playground.actions_of(&sent.input));
        recorded.map(|timed| timed.action.clone()).chain(pending.flatten()).collect()
    }

    /// Handles the end of the connection. Returns whether the server still owed a response to one
    /// of the user's inputs.
    pub fn disconnect(&mut self) -> bool {
        self.updates = UpdateState::Lost;
        std::mem::take(&mut self.pending).iter().any(|sent| sent.recorded_at.is_none())
    }

    /// Resumes playback after a pause or a rewind, and starts skipping to the present.
    pub fn go_to_present(&mut self, playground: &mut Playground) {
        // The playground never rejects these inputs.
        let _ = playground.apply(Input::GiveUp);
        let _ = playground.apply(Input::Play);
        self.known_jumps = playground.jumps();
        self.mode = PlaybackMode::Skipping;
    }

    /// Returns the messages that should be sent to the server now. Call this ten times a second.
    pub fn poll(&mut self, playground: &Playground) -> Vec<FromFollower> {
        let mut messages = Vec::new();
        if self.updates == UpdateState::Due {
            self.updates = UpdateState::Requested;
            messages.push(FromFollower::Next(self.cursor));
        }

        let seen = self.seen(playground);
        if self.updates == UpdateState::Requested && self.last_reported != Some(seen) {
            self.last_reported = Some(seen);
            messages.push(FromFollower::Pace(seen));
        }
        messages
    }

    /// Describes the instant on screen, and how far the tab may get before its next report.
    fn seen(&self, playground: &Playground) -> Seen {
        let Instant { events, at } = playground.instant();
        let micros_per_real_ms = u64::from(playground.time_scale().get());
        let lead = Duration::from_micros(micros_per_real_ms * LEAD_MS);
        let until = playground.end() + lead.clamp(MIN_LEAD, MAX_LEAD);
        Seen { run: self.cursor.run, events, at: at.as_micros(), until: until.as_micros() }
    }

    /// Handles a message from the server. An update that doesn't start at our cursor was requested
    /// by an earlier follower, so it's ignored.
    pub fn on_message(&mut self, message: ToFollower, playground: &mut Playground) {
        self.detect_rewind(playground);

        match message {
            ToFollower::Update { from, lines, position, is_last } if from == self.cursor => {
                self.apply_update(&lines, position, is_last, playground);
            }
            ToFollower::Lost(from) if from == self.cursor => self.updates = UpdateState::Lost,
            ToFollower::Acted(result) => self.on_acted(result.ok()),
            _ => {}
        }

        // If the update made playback jump, that mustn't be mistaken for the user's doing.
        self.known_jumps = playground.jumps();
    }

    /// Matches the server's response to the oldest input that's waiting for one. `recorded_at` is
    /// `None` if the server rejected the input.
    fn on_acted(&mut self, recorded_at: Option<Cursor>) {
        let oldest = self.pending.iter().position(|sent| sent.recorded_at.is_none());
        let Some(index) = oldest else { return };

        if recorded_at.is_some() {
            self.pending[index].recorded_at = recorded_at;
        } else {
            self.pending.remove(index);
        }
    }

    /// Adds an update's actions to the recording, and moves the present to the server's position.
    fn apply_update(
        &mut self,
        lines: &str,
        position: Position,
        is_last: bool,
        playground: &mut Playground,
    ) {
        let Ok(actions) = playground.recording().parse_more(lines) else {
            self.updates = UpdateState::Lost;
            return;
        };
        self.cursor.actions += actions.len();
        playground.append(actions);

        self.present = position.instant();
        self.updates =
            if is_last { UpdateState::RunEnded(position.digest) } else { UpdateState::Due };
    }

    /// Stops catching up if the user has jumped, and starts again once the tab is at the present.
    fn detect_rewind(&mut self, playground: &Playground) {
        if self.known_jumps != playground.jumps() {
            self.mode = PlaybackMode::Rewound;
        }
        self.known_jumps = playground.jumps();

        let is_at_present = !playground.is_past() && playground.instant() >= self.present;
        if self.mode == PlaybackMode::Rewound && is_at_present {
            self.mode = NARRATING;
        }
    }

    /// Advances the playground by one frame. Call this instead of applying [`Input::Advance`].
    pub fn advance(&mut self, real: RealTime, playground: &mut Playground) -> Result<(), Problem> {
        self.detect_rewind(playground);

        let is_busy = playground.progress().is_some();
        if !is_busy && self.catch_up(real, playground) {
            self.known_jumps = playground.jumps();
            return Ok(());
        }
        playground.apply(Input::Advance(real))
    }

    /// Skips ahead or holds still if following the store requires it. Returns whether that used up
    /// the frame. If it didn't, the playground should play normally.
    fn catch_up(&mut self, elapsed: RealTime, playground: &mut Playground) -> bool {
        if let Some(&PendingInput { recorded_at, .. }) = self.pending.front() {
            match recorded_at {
                Some(cursor) if cursor < self.cursor => self.perform_own_input(cursor, playground),
                // The update that contains the action hasn't arrived yet.
                Some(_) => {
                    self.skip_to_present(MAX_EVENTS_PER_FRAME, playground);
                }
                // Hold still. The action will happen at this instant, unless a client acts first.
                None => {}
            }
            return true;
        }
        if !playground.is_playing() {
            return false;
        }

        let done_before = playground.spot().position.done;
        let caption = match self.mode {
            PlaybackMode::Rewound => return false,
            PlaybackMode::Narrating(waited) if !has_stream_after(playground, done_before) => {
                return self.skip_idle_time(waited + elapsed, playground);
            }
            PlaybackMode::Leaping(remaining) if remaining > elapsed => {
                self.mode = PlaybackMode::Leaping(remaining - elapsed);
                return true;
            }
            // A stream has just started, or its next leap is due.
            PlaybackMode::Narrating(_) | PlaybackMode::Leaping(_) => {
                self.leap(playground);
                STREAM_CAPTION
            }
            PlaybackMode::Skipping => {
                let has_arrived = self.skip_to_present(MAX_EVENTS_PER_FRAME, playground);
                if has_arrived {
                    self.mode = NARRATING;
                }
                SKIPPED_CAPTION
            }
        };

        let has_skipped_actions = playground.spot().position.done != done_before;
        if has_skipped_actions {
            playground.say(caption.to_string());
        }
        true
    }

    /// Skips through part of a stream. The stream is over once a leap finds nothing left to skip.
    fn leap(&mut self, playground: &mut Playground) {
        let is_behind = self.is_behind(playground);
        self.mode = if is_behind { PlaybackMode::Leaping(LEAP_INTERVAL) } else { NARRATING };
        self.skip_to_present(MAX_EVENTS_PER_LEAP, playground);
    }

    /// Skips to the next action, or to the present if there isn't one, once there's nothing left to
    /// narrate or the action has `waited` too long. Returns whether that used up the frame.
    fn skip_idle_time(&mut self, waited: RealTime, playground: &mut Playground) -> bool {
        if self.is_run_over() {
            self.skip_to_present(MAX_EVENTS_PER_FRAME, playground);
            return true;
        }

        let done = playground.spot().position.done;
        let next_action_at = playground.recording().actions.get(done).map(|timed| timed.when);
        let is_action_waiting = next_action_at.is_some();
        self.mode = if is_action_waiting { PlaybackMode::Narrating(waited) } else { NARRATING };

        let instant = next_action_at.unwrap_or(self.present);
        if playground.instant() >= instant {
            return false;
        }

        // A program's request is animated for as long as nothing is waiting behind it.
        if !is_action_waiting && playground.is_serving_real_client() {
            return false;
        }

        let is_overdue = is_action_waiting && waited > NARRATION_TIMEOUT;
        if !playground.is_idle() && !is_overdue {
            return false;
        }

        let has_arrived = playground.skip_to(RunPosition { instant, done }, MAX_EVENTS_PER_FRAME);
        !has_arrived
    }

    /// Skips to where the server recorded the oldest pending input, which may take several frames,
    /// and then performs the input there.
    fn perform_own_input(&mut self, recorded_at: Cursor, playground: &mut Playground) {
        let done = recorded_at.actions;
        let position = match playground.recording().actions.get(done) {
            Some(timed) if recorded_at.run == self.cursor.run => {
                RunPosition { instant: timed.when, done }
            }
            // The action isn't in the current run, so there's nothing left to perform.
            _ => {
                self.pending.pop_front();
                return;
            }
        };

        let has_arrived = playground.skip_to(position, MAX_EVENTS_PER_FRAME);
        if !has_arrived {
            return;
        }
        let Some(PendingInput { input, .. }) = self.pending.pop_front() else { return };
        apply_as_recorded(input, position, playground);

        if !playground.is_past() && !matches!(self.updates, UpdateState::RunEnded(_)) {
            self.present = playground.instant();
            self.mode = NARRATING;
        }
    }

    /// Plays toward the present, and returns whether the tab has caught up. If the run ends there,
    /// this moves on to the next run and returns `false`.
    fn skip_to_present(&mut self, max_events: u32, playground: &mut Playground) -> bool {
        // The tab may have played past the instant at which the server ended the run.
        if matches!(self.updates, UpdateState::RunEnded(_)) {
            playground.truncate(self.present);
        }

        let instant = self.present.max(playground.last_instant());
        let destination = RunPosition { instant, done: self.cursor.actions };
        if !playground.skip_to(destination, max_events) {
            return false;
        }
        let UpdateState::RunEnded(server_digest) = self.updates else { return true };

        // The next run depends only on the current state, so the tab can start it by itself as long
        // as its state matches the server's.
        if playground.digest().0 == server_digest && playground.begin_next_run() {
            let pending = std::mem::take(&mut self.pending);
            *self = Self { mode: self.mode, pending, ..Self::new(self.cursor.run + 1, playground) };
        } else {
            self.updates = UpdateState::Lost;
        }
        false
    }
}

/// Applies the user's input just as a tab without a server would, provided that it matches what the
/// server recorded at `position`. Otherwise, this replays the recorded actions instead.
fn apply_as_recorded(input: Input, position: RunPosition, playground: &mut Playground) {
    let recorded: Vec<Action> = playground.recording().actions[position.done..]
        .iter()
        .take_while(|timed| timed.when == position.instant)
        .map(|timed| timed.action.clone())
        .collect();

    // An alias such as `leader` may refer to another node by now. And if the input has several
    // actions, the server may have skipped some of them.
    let is_same = playground.actions_of(&input).is_some_and(|own| recorded.starts_with(&own));
    if is_same && playground.spot().position == position {
        // This can't fail, because the server accepted the same actions in the same state.
        let _ = playground.apply(input);
    } else {
        let after_recorded = RunPosition { done: position.done + recorded.len(), ..position };
        playground.skip_to(after_recorded, u32::MAX);
    }
}

/// Whether there are too many requests after the first `done` actions to narrate each one.
fn has_stream_after(playground: &Playground, done: usize) -> bool {
    let upcoming = playground.recording().actions.iter().skip(done);
    let mut senders = upcoming.filter_map(|timed| timed.action.asker());
    let mut without_cards = senders.clone().filter(|it| !playground.real_clients().contains(*it));

    senders.nth(MIN_STREAM_REQUESTS_WITH_CARDS - 1).is_some()
        || without_cards.nth(MIN_STREAM_REQUESTS - 1).is_some()
}
