//! The search in the background, with as many workers as the machine has cores.
//!
//! The workers divide the seeds among them. The first to find a counterexample stops the others and
//! shrinks it; the run is then opened, and plays until it breaks.
//! [`kvorum_playground::search::shard`] has the search itself, and
//! [`kvorum_playground::search::coordinator`] handles the workers' reports.

use std::cell::{Cell, RefCell};
use std::ops::Range;

use kvorum_determinism::time::{RealTime, Time};
use kvorum_playground::search::coordinator::{
    Coordinator, SearchPhase, SearchUpdate, Status, WorkerId,
};
use kvorum_playground::search::shard::Search;
use kvorum_playground::{Archive, Bookmark, Input, Program, RunId};
use yew::{Callback, use_effect_with, use_force_update};

use crate::browser::clock;
use crate::browser::worker_handle::{NO_WORKERS, WorkerHandle, worker_count};
use crate::rc_by_pointer::RcByPointer;
use crate::ui::session::Session;

/// A worker that runs a Go module holds more than 100 MB.
const MAX_GO_WORKERS: u32 = 4;

/// A handle to the search and its workers; clones share it.
#[derive(Clone, PartialEq)]
pub(crate) struct WorkerPool(RcByPointer<Shared>);

struct Shared {
    session: Session,
    coordinator: RefCell<Coordinator>,
    handles: RefCell<Vec<(WorkerId, WorkerHandle)>>,
    /// Callbacks that render the components that show the status.
    changed: RefCell<Vec<Callback<()>>>,
    /// Runs when a search finds a run, if `shows` is set.
    found: Callback<()>,
    shows: Cell<bool>,
    /// The run that was found last, once it is open.
    opened: Cell<Option<RunId>>,
}

impl WorkerPool {
    pub(crate) fn new(session: Session, found: Callback<()>) -> Self {
        Self(RcByPointer::new(Shared {
            session,
            coordinator: RefCell::default(),
            handles: RefCell::default(),
            changed: RefCell::default(),
            found,
            shows: Cell::default(),
            opened: Cell::default(),
        }))
    }

    pub(crate) fn status(&self) -> Status {
        self.0.coordinator.borrow().status().clone()
    }

    /// The seed to start from: `asked`, or a later one if the same search is repeated, so that it
    /// continues.
    pub(crate) fn first_seed(&self, search: &Search, asked: u64) -> u64 {
        self.0.coordinator.borrow().first_seed(search, asked)
    }

    /// Starts to search these seeds, and shows the result as soon as it is found.
    pub(crate) fn begin_and_show(&self, search: &Search, seeds: Range<u64>) {
        self.begin(search, seeds);
        self.0.shows.set(true);
    }

    /// Whether the last search was over this program.
    pub(crate) fn has_searched(&self, program: &Program) -> bool {
        self.0.coordinator.borrow().program() == Some(program)
    }

    /// Starts to search a program with random trials, and shows the instant at which it breaks.
    pub(crate) fn begin_for_program(&self, program: &Program, search: &Search) {
        const TRIALS: u64 = 1_000;
        self.0.coordinator.borrow_mut().set_program(Some(program.clone()));
        let first = self.first_seed(search, 0);
        self.start_workers(search, first..first + TRIALS);
        self.0.shows.set(true);
    }

    /// Begins to search these seeds with Kvorum's own Raft.
    pub(crate) fn begin(&self, search: &Search, seeds: Range<u64>) {
        self.0.coordinator.borrow_mut().set_program(None);
        self.start_workers(search, seeds);
    }

    /// Starts a worker on each core.
    fn start_workers(&self, search: &Search, seeds: Range<u64>) {
        self.0.shows.set(false);
        let module =
            self.0.coordinator.borrow().program().and_then(|program| program.source.module());
        let workers =
            u64::from(module.map_or(worker_count(), |_| worker_count().min(MAX_GO_WORKERS)));
        let shares = self.0.coordinator.borrow_mut().begin(search, seeds, workers, now());
        self.stop_idle_workers();
        for (worker_id, shard) in shares {
            let job = self.0.coordinator.borrow().order(shard);
            let pool = self.clone();
            let hear = Callback::from(move |text: String| pool.hear(worker_id, &text));
            match WorkerHandle::spawn(job.to_string(), module.map(|module| module.digest), hear) {
                Some(handle) => self.0.handles.borrow_mut().push((worker_id, handle)),
                None => return self.fail(worker_id, NO_WORKERS),
            }
        }
        self.notify_change();
    }

    pub(crate) fn stop(&self) {
        self.0.coordinator.borrow_mut().stop(now());
        self.stop_idle_workers();
        self.notify_change();
    }

    /// Plays the run that was found from its beginning.
    pub(crate) fn watch(&self) {
        let SearchPhase::Found(find) = self.status().stage else { return };
        if self.0.opened.get() == Some(self.0.session.playground().run_id()) {
            // Neither seeking nor playing is ever refused.
            let _ = self.0.session.apply(Input::Seek(Time::ZERO));
            let _ = self.0.session.apply(Input::Play);
        } else if let Some(archive) = find.archive() {
            // Another run has been opened since.
            self.open(Box::new(archive));
        }
    }

    /// The run that was found, at the instant at which it breaks.
    fn broken(&self) -> Option<Archive> {
        let SearchPhase::Found(find) = self.status().stage else { return None };
        Bookmark::parse(&find.link).ok().map(Archive::from)
    }

    fn open(&self, archive: Box<Archive>) {
        // The outcome is reported later.
        let _ = self.0.session.apply(Input::Open(archive));
        self.0.opened.set(self.0.session.playground().opening_id());
    }

    fn hear(&self, worker_id: WorkerId, text: &str) {
        let news = self.0.coordinator.borrow_mut().hear(worker_id, text, now());
        self.handle_news(news);
    }

    fn fail(&self, worker_id: WorkerId, why: &str) {
        let news = self.0.coordinator.borrow_mut().fail(worker_id, why);
        self.handle_news(news);
    }

    fn handle_news(&self, news: SearchUpdate) {
        self.stop_idle_workers();
        self.notify_change();
        match news {
            SearchUpdate::Progress => {}
            SearchUpdate::Opens(archive) => {
                // Open a program's run where it breaks, so that its author reads the report first.
                let broken = self.broken().filter(|run| !run.programs().is_empty());
                self.open(broken.map_or(archive, Box::new));
                if self.0.shows.take() {
                    self.0.found.emit(());
                }
            }
            SearchUpdate::Fails(why) => {
                self.0.session.show_problem(format!("The search stopped: {why}."));
            }
        }
    }

    fn notify_change(&self) {
        // The callbacks are not borrowed while they run, so that they may use the pool.
        let changed = self.0.changed.borrow().clone();
        for listener in changed {
            listener.emit(());
        }
    }

    /// Ends the workers that are no longer needed.
    fn stop_idle_workers(&self) {
        let coordinator = self.0.coordinator.borrow();
        self.0.handles.borrow_mut().retain(|(worker_id, _)| coordinator.is_at_work(*worker_id));
    }
}

/// The status of the search, for a component that is rendered again whenever it changes.
#[yew::hook]
pub(crate) fn use_status(pool: &WorkerPool) -> Status {
    let update = use_force_update();
    use_effect_with(pool.clone(), move |pool| {
        let (pool, own) = (pool.clone(), Callback::from(move |()| update.force_update()));
        pool.0.changed.borrow_mut().push(own.clone());
        move || pool.0.changed.borrow_mut().retain(|other| *other != own)
    });
    pool.status()
}

/// Whole milliseconds since the page was opened; a search needs no finer time.
fn now() -> RealTime {
    RealTime::from_millis(clock::now_ms() as u64)
}
