//! The page's side: plays the store's actions, and sends the user's to the server.
//!
//! A lone request is told at the page's own speed. A stream of them is skipped through, and so is
//! idle time. A page that the user has paused or rewound stays where it is.

use std::collections::VecDeque;

use kvorum_determinism::time::{Duration, RealTime, Time};
use kvorum_playground::view::JobProgress;
use kvorum_playground::{Chain, Following, Input, Playground, Problem, RunId, ServedStore};
use kvorum_script::recording::{Instant, RunPosition};
use kvorum_sim::cluster::Action;

use super::{Cursor, FromFollower, Seen, ToFollower, is_experiment, majority};
use crate::run::update::Position;

/// This many untold requests are a stream. A `set` and its `get` are still told.
const STREAM_REQUESTS: usize = 3;

/// In a stream, the page leaps this often, by at most so many events. A new picture in each frame
/// would take a whole core, and over half of the clients' rate on a machine with two.
const LEAP_INTERVAL: RealTime = RealTime::from_millis(500);
const EVENTS_PER_LEAP: u32 = 8_000;

/// The longest that an action waits for the story before it, such as that of a failing request.
const MAX_WAIT: RealTime = RealTime::from_secs(6);

const STREAM: &str = "Clients are sending many requests, so the app is skipping ahead.";
const SKIPPED: &str = "The app has skipped ahead to the store's current state.";

/// The most events that any other frame skips.
const EVENTS_PER_FRAME: u32 = 1_000;

/// The page reports its pace every 100 ms. It names the time that it reaches in this many, within
/// the bounds below. The lower one allows for an automatic speed that rises.
const LEAD_MS: u64 = 300;
const MIN_LEAD: Duration = Duration::from_millis(50);
pub(super) const MAX_LEAD: Duration = Duration::from_secs(5);

#[derive(Debug)]
pub struct Follower {
    /// The end of the actions that the page has.
    cursor: Cursor,
    /// The run and the branch of the playground that contain them.
    branch: (RunId, usize),
    /// The server's instant at the last update.
    present: Instant,
    updates: Updates,
    motion: Motion,
    /// The playground's count of jumps, by which the user's seeks are noticed.
    jumps: u64,
    /// The user's inputs that the page has not performed yet, each with its place once known.
    pending: VecDeque<(Input, Option<Cursor>)>,
    reported: Option<Seen>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Updates {
    Due,
    Awaited,
    /// The run ends at the present, with this digest.
    Ended(u64),
    /// Only the whole run can bring the page up to date.
    Lost,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Motion {
    /// The next action has waited this long.
    Telling(RealTime),
    /// The next leap through a stream is due after this time.
    Leaping(RealTime),
    /// The user has asked for the present.
    Skipping,
    Rewound,
}

const TELLING: Motion = Motion::Telling(RealTime::ZERO);

impl Follower {
    /// The playground has opened the text of [`ToFollower::Run`].
    pub fn new(run: u64, playground: &Playground) -> Self {
        Self {
            cursor: Cursor { run, actions: playground.recording().actions.len() },
            branch: (playground.run_id(), playground.branch()),
            present: playground.instant(),
            updates: Updates::Due,
            motion: TELLING,
            jumps: playground.jumps(),
            pending: VecDeque::new(),
            reported: None,
        }
    }

    /// Whether the playground has the store's actions, and no others.
    pub fn is_on(&self, playground: &Playground) -> bool {
        self.branch == (playground.run_id(), playground.branch())
            && self.cursor.actions == playground.recording().actions.len()
    }

    pub fn is_behind(&self, playground: &Playground) -> bool {
        playground.is_past()
            || playground.instant() < self.present
            || matches!(self.updates, Updates::Ended(_) | Updates::Lost)
    }

    /// Whether the user keeps the page at an instant that the store has left.
    pub fn shows_past(&self, playground: &Playground) -> bool {
        let is_rewound = self.motion == Motion::Rewound || self.jumps != playground.jumps();
        let is_paused = !playground.is_playing() && self.pending.is_empty();
        matches!(playground.progress(), Some(JobProgress::Seeking(_)))
            || (is_rewound || is_paused) && self.is_behind(playground)
    }

    pub fn is_lost(&self) -> bool {
        self.updates == Updates::Lost
    }

    pub fn has_pending_input(&self) -> bool {
        !self.pending.is_empty()
    }

    /// The actions that an input means for the store. With `None`, the input concerns only the
    /// page.
    fn lines_for_store(&self, input: &Input, playground: &Playground) -> Option<Vec<String>> {
        let actions = playground.actions_of(input).filter(|actions| !actions.is_empty())?;
        let is_local = self.shows_past(playground)
            || actions.iter().any(|action| is_experiment(action, playground));
        (!is_local).then(|| actions.iter().map(ToString::to_string).collect())
    }

    /// The message that asks the server for the actions of an input. With `None`, the caller
    /// applies the input to the playground.
    pub fn send(&mut self, input: &Input, playground: &Playground) -> Option<FromFollower> {
        let lines = self.lines_for_store(input, playground)?;
        self.pending.push_back((input.clone(), None));
        Some(FromFollower::Act(self.seen(playground), lines))
    }

    /// Whether [`Self::send`] would return a message.
    pub fn is_for_store(&self, input: &Input, playground: &Playground) -> bool {
        self.lines_for_store(input, playground).is_some()
    }

    /// Whether an input would go to the store and leave it without a majority. The actions that the
    /// page knows of but hasn't shown yet are taken into account.
    pub fn costs_majority(&self, input: &Input, playground: &Playground) -> bool {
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

    /// The store's actions that the app knows of but hasn't performed yet.
    fn unshown_actions(&self, playground: &Playground) -> Vec<Action> {
        let recorded = playground.recording().actions.iter().skip(playground.spot().position.done);
        let pending = self.pending.iter().filter_map(|(input, _)| playground.actions_of(input));
        recorded.map(|timed| timed.action.clone()).chain(pending.flatten()).collect()
    }

    /// The connection has ended. Returns whether an action of the user is left without an answer.
    pub fn disconnect(&mut self) -> bool {
        self.updates = Updates::Lost;
        std::mem::take(&mut self.pending).iter().any(|(_, place)| place.is_none())
    }

    /// Ends a pause or a rewind, and skips all that is untold.
    pub fn go_to_present(&mut self, playground: &mut Playground) {
        // The playground refuses neither.
        let _ = playground.apply(Input::GiveUp);
        let _ = playground.apply(Input::Play);
        self.jumps = playground.jumps();
        self.motion = Motion::Skipping;
    }

    /// The messages that are due. Call it ten times a second.
    pub fn poll(&mut self, playground: &Playground) -> Vec<FromFollower> {
        let mut messages = Vec::new();
        if self.updates == Updates::Due {
            self.updates = Updates::Awaited;
            messages.push(FromFollower::Next(self.cursor));
        }
        let seen = self.seen(playground);
        if self.updates == Updates::Awaited && self.reported.replace(seen) != Some(seen) {
            messages.push(FromFollower::Pace(seen));
        }
        messages
    }

    fn seen(&self, playground: &Playground) -> Seen {
        let Instant { events, at } = playground.instant();
        let lead = Duration::from_micros(u64::from(playground.time_scale().get()) * LEAD_MS);
        let until = playground.end() + lead.clamp(MIN_LEAD, MAX_LEAD);
        Seen { run: self.cursor.run, events, at: at.as_micros(), until: until.as_micros() }
    }

    /// Takes a message of the server. Those for an earlier follower are ignored.
    pub fn hear(&mut self, message: ToFollower, playground: &mut Playground) {
        self.notice_seek(playground);
        let unanswered = self.pending.iter().position(|(_, place)| place.is_none());
        match (message, unanswered) {
            (ToFollower::Update { from, lines, position, is_last }, _) if from == self.cursor => {
                self.update(&lines, position, is_last, playground);
            }
            (ToFollower::Lost(from), _) if from == self.cursor => self.updates = Updates::Lost,
            (ToFollower::Acted(Ok(place)), Some(input)) => self.pending[input].1 = Some(place),
            (ToFollower::Acted(Err(_)), Some(input)) => drop(self.pending.remove(input)),
            _ => {}
        }
        self.jumps = playground.jumps();
    }

    fn update(&mut self, lines: &str, at: Position, is_last: bool, playground: &mut Playground) {
        let Ok(actions) = playground.recording().parse_more(lines) else {
            self.updates = Updates::Lost;
            return;
        };
        self.cursor.actions += actions.len();
        playground.append(actions);
        self.present = Instant { events: at.events, at: Time::from_micros(at.at) };
        self.updates = if is_last { Updates::Ended(at.digest) } else { Updates::Due };
    }

    fn notice_seek(&mut self, playground: &Playground) {
        if self.jumps != playground.jumps() {
            self.motion = Motion::Rewound;
        }
        let is_at_present = !playground.is_past() && playground.instant() >= self.present;
        if self.motion == Motion::Rewound && is_at_present {
            self.motion = TELLING;
        }
        self.jumps = playground.jumps();
    }

    /// Takes the place of [`Input::Advance`].
    pub fn advance(&mut self, real: RealTime, playground: &mut Playground) -> Result<(), Problem> {
        self.notice_seek(playground);
        if playground.progress().is_none() && self.catch_up(real, playground) {
            self.jumps = playground.jumps();
            return Ok(());
        }
        playground.apply(Input::Advance(real))
    }

    /// Returns `false` if this frame is the playground's own.
    fn catch_up(&mut self, real: RealTime, playground: &mut Playground) -> bool {
        if let Some(&(_, place)) = self.pending.front() {
            match place {
                Some(place) if place < self.cursor => self.perform_own(place, playground),
                Some(_) => drop(self.skip_to_present(EVENTS_PER_FRAME, playground)),
                // The action will happen at this instant, unless another client is sooner.
                None => {}
            }
            return true;
        }
        if !playground.is_playing() {
            return false;
        }
        let done = playground.spot().position.done;
        let remark = match self.motion {
            Motion::Rewound => return false,
            Motion::Telling(waited) if !is_stream(playground, done) => {
                return self.skip_gap(waited + real, playground);
            }
            Motion::Leaping(rest) if rest > real => {
                self.motion = Motion::Leaping(rest - real);
                return true;
            }
            Motion::Telling(_) | Motion::Leaping(_) => {
                let goes_on = self.is_behind(playground);
                self.motion = if goes_on { Motion::Leaping(LEAP_INTERVAL) } else { TELLING };
                self.skip_to_present(EVENTS_PER_LEAP, playground);
                STREAM
            }
            Motion::Skipping => {
                if self.skip_to_present(EVENTS_PER_FRAME, playground) {
                    self.motion = TELLING;
                }
                SKIPPED
            }
        };
        if playground.spot().position.done != done {
            playground.say(remark.to_string());
        }
        true
    }

    /// Skips the time before the next action, if there is nothing to tell in it. Returns whether
    /// that takes this frame.
    fn skip_gap(&mut self, waited: RealTime, playground: &mut Playground) -> bool {
        if matches!(self.updates, Updates::Ended(_) | Updates::Lost) {
            self.skip_to_present(EVENTS_PER_FRAME, playground);
            return true;
        }
        let done = playground.spot().position.done;
        let next = playground.recording().actions.get(done).map(|next| next.when);
        self.motion = if next.is_some() { Motion::Telling(waited) } else { TELLING };
        let instant = next.unwrap_or(self.present);
        playground.instant() < instant
            && (playground.is_idle() || next.is_some() && waited > MAX_WAIT)
            && !playground.skip_to(RunPosition { instant, done }, EVENTS_PER_FRAME)
    }

    /// Skips to the user's action, and performs it as a page without a server does.
    fn perform_own(&mut self, place: Cursor, playground: &mut Playground) {
        let done = place.actions;
        let recorded = playground.recording().actions.get(done);
        let position = recorded.map(|timed| RunPosition { instant: timed.when, done });
        let position = position.filter(|_| place.run == self.cursor.run);
        if position.is_some_and(|position| !playground.skip_to(position, EVENTS_PER_FRAME)) {
            return;
        }
        let Some(((input, _), position)) = self.pending.pop_front().zip(position) else { return };
        let recorded = playground.recording().actions[done..].iter();
        let recorded = recorded.take_while(|timed| timed.when == position.instant);
        let recorded: Vec<_> = recorded.map(|timed| timed.action.clone()).collect();
        // An alias such as `leader` may mean another node by now, and of several actions the server
        // may have skipped some.
        let is_same = playground.actions_of(&input).is_some_and(|own| recorded.starts_with(&own));
        if is_same && playground.spot().position == position {
            // The server has accepted the same actions in the same state.
            let _ = playground.apply(input);
        } else {
            playground.skip_to(RunPosition { done: done + recorded.len(), ..position }, u32::MAX);
        }
        if !playground.is_past() && !matches!(self.updates, Updates::Ended(_)) {
            self.present = playground.instant();
            self.motion = TELLING;
        }
    }

    /// Returns whether the page has arrived. At the end of a run, it begins the next.
    fn skip_to_present(&mut self, events: u32, playground: &mut Playground) -> bool {
        if matches!(self.updates, Updates::Ended(_)) {
            playground.truncate(self.present);
        }
        let instant = self.present.max(playground.last_instant());
        let present = RunPosition { instant, done: self.cursor.actions };
        if !playground.skip_to(present, events) {
            return false;
        }
        let Updates::Ended(digest) = self.updates else { return true };
        if playground.digest().0 == digest && playground.begin_next_run() {
            let (motion, pending) = (self.motion, std::mem::take(&mut self.pending));
            *self = Self { motion, pending, ..Self::new(self.cursor.run + 1, playground) };
        } else {
            self.updates = Updates::Lost;
        }
        false
    }
}

/// Whether too many requests follow the first `done` actions to tell each.
fn is_stream(playground: &Playground, done: usize) -> bool {
    let untold = playground.recording().actions.iter().skip(done);
    untold.filter(|timed| timed.action.asker().is_some()).nth(STREAM_REQUESTS - 1).is_some()
}
