//! The server's side: gives pages the store's actions, and performs theirs.

use std::collections::VecDeque;

use kvorum_determinism::time::Time;
use kvorum_playground::{Chain, Following, Input, Playground, SavedRun, ServedStore};
use kvorum_script::recording::{Instant, RunPosition, TimedAction};
use kvorum_script::{Command, parse_recorded};
use kvorum_sim::cluster::Action;

use super::{Cursor, Seen, ToFollower, is_experiment};
use crate::requests::capacity;
use crate::run::update::Position;

/// A page that lags by more runs begins again from the latest base.
const MAX_ENDED_RUNS: usize = 2;

/// Ending a run blocks the clients while its history is freed and its changed keys are written to
/// the journal. That takes longer the more requests the run has and the more keys the store has,
/// so a large store has shorter runs, and keeps more of them for the pages.
const MIN_LARGE_STORE_KEYS: usize = 10_000;
const MAX_LARGE_STORE_ACTIONS: usize = 100;
const MAX_LARGE_STORE_ENDED_RUNS: usize = 36;

/// The most events that one message of a page makes the server play, while clients may wait.
const MAX_PACED_EVENTS: u32 = 2_000;

#[derive(Debug, Default)]
pub struct Feed {
    run: u64,
    /// The runs before the current one, the latest last.
    ended: VecDeque<EndedRun>,
    /// The latest time that a page may have reached, and that page's number.
    lead: Option<(Time, u64)>,
}

#[derive(Debug)]
struct EndedRun {
    run: u64,
    actions: Vec<TimedAction>,
    position: Position,
}

/// [`ToFollower::Run`] before its text is written, which takes long for a large store.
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
    pub fn whole(&self, saved: SavedRun, has_previous: bool) -> WholeRun {
        WholeRun { run: self.run, saved, has_previous }
    }

    /// A run that isn't the current one. The page is told to begin again at its first update.
    pub fn detached(saved: SavedRun) -> WholeRun {
        WholeRun { run: u64::MAX, saved, has_previous: false }
    }

    /// `None` if nothing has happened after this place.
    pub fn update(&self, from: Cursor, playground: &Playground) -> Option<ToFollower> {
        let ended = self.ended.iter().find(|ended| ended.run == from.run);
        let actions = match ended {
            Some(ended) => ended.actions.get(from.actions..),
            None if from.run == self.run => playground.recording().actions.get(from.actions..),
            None => None,
        };
        let Some(actions) = actions else { return Some(ToFollower::Lost(from)) };
        (ended.is_some() || !actions.is_empty()).then(|| ToFollower::Update {
            from,
            lines: actions.iter().map(|action| format!("{action}\n")).collect(),
            position: ended.map_or_else(|| Position::of(playground), |ended| ended.position),
            is_last: ended.is_some(),
        })
    }

    /// Plays up to the instant that a page shows.
    pub fn pace(&mut self, page: u64, seen: Seen, playground: &mut Playground) {
        if seen.run == self.run {
            play_to(playground, seen.instant());
            self.lead = self.lead.max(Some((Time::from_micros(seen.until), page)));
        }
    }

    /// Passes the instants that pages may show. Call it before a client acts.
    pub fn overtake_pages(&mut self, playground: &mut Playground) {
        if let Some((at, _)) = self.lead.take() {
            play_to(playground, Instant { events: u64::MAX, at });
        }
    }

    /// Performs a page's actions at the instant that it shows, or else as soon after as possible.
    pub fn act(
        &mut self,
        page: u64,
        seen: Seen,
        lines: &[String],
        playground: &mut Playground,
    ) -> Result<Cursor, String> {
        self.lead.take_if(|(_, leading)| *leading == page);
        self.overtake_pages(playground);
        self.pace(page, seen, playground);
        let actions = lines.iter().map(|line| admit(line, playground)).collect::<Result<_, _>>()?;
        let place = Cursor { run: self.run, actions: playground.recording().actions.len() };
        playground.apply(Input::Together(actions)).map_err(|problem| problem.to_string())?;
        // The page plays on from the action, which may be later than the instant that it showed.
        let ahead = Time::from_micros(seen.until).since(seen.instant().at);
        self.lead = Some((playground.now() + ahead.min(super::follower::MAX_LEAD), page));
        Ok(place)
    }

    /// Whether the run has grown enough to be finished.
    pub fn is_run_complete(playground: &Playground) -> bool {
        playground.is_outgrown()
            || playground.recording().actions.len() >= MAX_LARGE_STORE_ACTIONS
                && is_large(playground)
    }

    /// Finishes the run. The caller must begin the next one at this instant.
    pub fn finish_run(&mut self, playground: &mut Playground) {
        self.overtake_pages(playground);
        playground.finish_run();
        let actions = playground.recording().actions.clone();
        let ended = EndedRun { run: self.run, actions, position: Position::of(playground) };
        let kept = if is_large(playground) { MAX_LARGE_STORE_ENDED_RUNS } else { MAX_ENDED_RUNS };
        self.ended.push_back(ended);
        self.ended.drain(..self.ended.len().saturating_sub(kept));
        self.run += 1;
    }

    /// Makes all pages begin again, since another cluster takes the place of this one.
    pub fn forget_cluster(&mut self) {
        *self = Self { run: self.run + 1, ..Self::default() };
    }
}

/// A cluster that runs a program never counts, because it can't drop its history.
fn is_large(playground: &Playground) -> bool {
    let store = playground.cluster().latest_store().filter(|_| !playground.has_programs());
    store.is_some_and(|(_, store)| store.entries().len() >= MIN_LARGE_STORE_KEYS)
}

fn play_to(playground: &mut Playground, instant: Instant) {
    if playground.instant() < instant && playground.now() <= instant.at {
        let done = playground.recording().actions.len();
        playground.skip_to(RunPosition { instant, done }, MAX_PACED_EVENTS);
    }
}

fn admit(line: &str, playground: &Playground) -> Result<Action, String> {
    let Some(Command::Act { action, .. }) = parse_recorded(line) else {
        return Err("the server doesn't recognize this action".to_string());
    };
    if is_experiment(&action, playground) {
        return Err("experiments can only run on a copy of the store".to_string());
    }
    if let Action::Request { operation, .. } = &action {
        capacity::check(playground.cluster(), operation).map_err(|answer| answer.body)?;
    }
    Ok(action)
}
