//! The server's side of following a store. It sends the store's actions to the tabs, and performs
//! the actions that they send.

use std::collections::VecDeque;

use kvorum_determinism::time::Time;
use kvorum_playground::gateway::{check_capacity, enable_revisions};
use kvorum_playground::{Input, Playground, SavedRun};
use kvorum_script::recording::{Instant, RunPosition, TimedAction};
use kvorum_script::{Command, parse_recorded};
use kvorum_sim::cluster::{Action, Operation};

use super::follower::MAX_LEAD;
use super::{Cursor, Seen, ToFollower, is_experiment};
use crate::run::update::{Position, to_lines};

/// How many ended runs to keep. A tab that falls further behind has to request the whole run again.
const MAX_ENDED_RUNS: usize = 2;

// Ending a run blocks the clients while its history is freed and its changed keys are written to
// the journal. That takes longer with more requests and more keys, so a large store uses shorter
// runs, and keeps more of them for the tabs.
const MIN_LARGE_STORE_KEYS: usize = 10_000;
const MAX_LARGE_STORE_ACTIONS: usize = 300;
const MAX_LARGE_STORE_CHANGED_KEYS: usize = 2_000;
const MAX_LARGE_STORE_ENDED_RUNS: usize = 12;

/// The most events to simulate at once to keep up with a tab, since clients may be waiting.
const MAX_PACED_EVENTS: u32 = 2_000;

/// Publishes a store's actions to the tabs that follow it.
#[derive(Debug, Default)]
pub struct Feed {
    /// The current run's number.
    run: u64,
    /// The most recent runs before the current one, oldest first.
    ended: VecDeque<EndedRun>,
    /// The tab that may be furthest ahead.
    lead: Option<Lead>,
}

/// How far a tab may have played. Leads are ordered by time first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Lead {
    until: Time,
    page: u64,
}

#[derive(Debug)]
struct EndedRun {
    run: u64,
    actions: Vec<TimedAction>,
    end: Position,
}

/// A [`ToFollower::Run`] whose run hasn't been converted to text yet, because that's slow for a
/// large store.
#[derive(Debug)]
pub struct WholeRun {
    run: u64,
    saved: SavedRun,
    has_previous: bool,
}

impl From<WholeRun> for ToFollower {
    fn from(WholeRun { run, saved, has_previous }: WholeRun) -> Self {
        Self::Run { run, text: saved.to_string(), has_previous }
    }
}

impl Feed {
    /// Prepares the current run for a tab that's starting to follow it.
    pub fn whole_run(&self, saved: SavedRun, has_previous: bool) -> WholeRun {
        WholeRun { run: self.run, saved, has_previous }
    }

    /// Prepares a run that isn't the current one. Its number matches no real run, so the tab is
    /// told to start over when it requests its first update.
    pub fn detached_run(saved: SavedRun) -> WholeRun {
        WholeRun { run: u64::MAX, saved, has_previous: false }
    }

    /// Returns the message that brings a tab up to date, or `None` if there are no actions after
    /// `from` yet.
    pub fn update_since(&self, from: Cursor, playground: &Playground) -> Option<ToFollower> {
        let ended = self.ended.iter().find(|ended| ended.run == from.run);
        let actions = match ended {
            Some(ended) => ended.actions.get(from.actions..),
            None if from.run == self.run => playground.recording().actions.get(from.actions..),
            None => None,
        };
        let Some(actions) = actions else { return Some(ToFollower::Lost(from)) };

        // The end of a run is reported even if there are no new actions.
        let is_last = ended.is_some();
        if actions.is_empty() && !is_last {
            return None;
        }

        let position = ended.map_or_else(|| Position::of(playground), |ended| ended.end);
        Some(ToFollower::Update { from, lines: to_lines(actions), position, is_last })
    }

    /// Advances the store to the instant that a tab is showing, and notes how far the tab may get.
    pub fn keep_pace_with_tab(&mut self, page: u64, seen: Seen, playground: &mut Playground) {
        if seen.run == self.run {
            replay_toward(playground, seen.instant());
            self.lead = self.lead.max(Some(Lead { until: Time::from_micros(seen.until), page }));
        }
    }

    /// Advances the store past anything that the tabs may have shown. Call this before a client
    /// acts, or the tabs would have to rewind to include its action.
    pub fn advance_past_tabs(&mut self, playground: &mut Playground) {
        if let Some(lead) = self.lead.take() {
            replay_toward(playground, Instant { events: u64::MAX, at: lead.until });
        }
    }

    /// Performs a tab's actions at the instant that it's showing, or as soon after that as
    /// possible. Returns where the first action was recorded, or why the actions were rejected.
    pub fn perform_actions(
        &mut self,
        page: u64,
        seen: Seen,
        lines: &[String],
        playground: &mut Playground,
    ) -> Result<Cursor, String> {
        // This tab holds still while it waits for our response, so we needn't overtake it.
        self.lead.take_if(|lead| lead.page == page);
        self.advance_past_tabs(playground);
        self.keep_pace_with_tab(page, seen, playground);

        let actions: Vec<Action> = lines
            .iter()
            .map(|line| parse_allowed_action(line, playground))
            .collect::<Result<_, _>>()?;
        if actions.iter().any(|action| changed_key_count(action) > 0) {
            enable_revisions(playground);
        }

        let recorded_at = Cursor { run: self.run, actions: playground.recording().actions.len() };
        playground.apply(Input::Together(actions)).map_err(|problem| problem.to_string())?;

        // The tab continues from its action, which may be later than the instant that it showed.
        let ahead = Time::from_micros(seen.until).since(seen.instant().at);
        self.lead = Some(Lead { until: playground.now() + ahead.min(MAX_LEAD), page });
        Ok(recorded_at)
    }

    /// Whether the run is long enough that it's time to call [`Self::finish_run`].
    pub fn is_run_complete(playground: &Playground) -> bool {
        if playground.is_outgrown() {
            return true;
        }
        if !is_large_store(playground) {
            return false;
        }

        let actions = &playground.recording().actions;
        let changed_keys = actions.iter().map(|timed| changed_key_count(&timed.action));
        actions.len() >= MAX_LARGE_STORE_ACTIONS
            || changed_keys.sum::<usize>() >= MAX_LARGE_STORE_CHANGED_KEYS
    }

    /// Finishes the run, and keeps its actions for the tabs that haven't received them yet. The
    /// caller must begin the next run at this instant.
    pub fn finish_run(&mut self, playground: &mut Playground) {
        self.advance_past_tabs(playground);
        playground.finish_run();

        let actions = playground.recording().actions.clone();
        self.ended.push_back(EndedRun { run: self.run, actions, end: Position::of(playground) });
        self.run += 1;

        let max_ended =
            if is_large_store(playground) { MAX_LARGE_STORE_ENDED_RUNS } else { MAX_ENDED_RUNS };
        self.ended.drain(..self.ended.len().saturating_sub(max_ended));
    }

    /// Makes every tab request the whole run again. Call this after replacing the cluster.
    pub fn forget_cluster(&mut self) {
        *self = Self { run: self.run + 1, ..Self::default() };
    }
}

/// How many keys an action changes at most. A transaction or an expiry can change many.
fn changed_key_count(action: &Action) -> usize {
    let Action::Request { operation: Operation::Write(command), .. } = action else {
        return 0;
    };
    command.txn().map_or(command.expiries().len().max(1), |txn| txn.changes().len())
}

/// Whether the store has so many keys that its runs should be kept short.
fn is_large_store(playground: &Playground) -> bool {
    // A cluster that runs a custom program can't drop its history.
    if playground.has_programs() {
        return false;
    }
    let store = playground.cluster().latest_store();
    store.is_some_and(|(_, store)| store.entries().len() >= MIN_LARGE_STORE_KEYS)
}

/// Plays toward `instant` if it's still ahead, stopping after [`MAX_PACED_EVENTS`].
fn replay_toward(playground: &mut Playground, instant: Instant) {
    if playground.instant() < instant && playground.now() <= instant.at {
        let done = playground.recording().actions.len();
        playground.skip_to(RunPosition { instant, done }, MAX_PACED_EVENTS);
    }
}

/// Parses an action from a tab, and checks that the store may perform it.
fn parse_allowed_action(line: &str, playground: &Playground) -> Result<Action, String> {
    let Some(Command::Act { mut action, .. }) = parse_recorded(line) else {
        return Err("the server doesn't recognize this action".to_string());
    };
    if is_experiment(&action, playground) {
        return Err("experiments can only run on a copy of the store".to_string());
    }
    if let Action::Request { operation, .. } = &mut action {
        // The store's clock stops while it's idle, so a simulated lifetime might never end.
        if let Operation::Write(command) = operation {
            *command = command.clone().with_real_ttls();
        }
        check_capacity(playground.cluster(), operation).map_err(|response| response.into_text())?;
    }
    Ok(action)
}
