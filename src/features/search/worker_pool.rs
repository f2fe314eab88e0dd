//! Runs a search for a counterexample in the background, with one web worker per core.
//!
//! The workers divide the seeds among themselves. When one finds a counterexample, the others are
//! stopped while it shrinks the run, which the app then opens. This module only starts and stops
//! workers. The search itself is in [`kvorum_search::background::shard`], and
//! [`kvorum_search::background::coordinator`] decides what to do with each report.

use std::cell::{Cell, RefCell};
use std::ops::Range;

use kvorum_determinism::time::{RealTime, Time};
use kvorum_playground::{Archive, Bookmark, Input, Program, RunId};
use kvorum_search::Search;
use kvorum_search::background::coordinator::{
    Coordinator, SearchPhase, SearchUpdate, Status, WorkerId,
};
use yew::{Callback, use_effect_with, use_force_update};

use crate::browser::clock;
use crate::browser::worker_handle::{NO_WORKERS, WorkerHandle, worker_count};
use crate::rc_by_pointer::RcByPointer;
use crate::ui::session::Session;

/// A worker that runs a Go module uses more than 100 MB of memory.
const MAX_GO_WORKERS: u32 = 4;

/// How many seeds one search tries on a user's program.
const SEEDS_PER_PROGRAM_SEARCH: u64 = 1_000;

/// A handle to the current search and its workers. Clones refer to the same search.
#[derive(Clone, PartialEq)]
pub(crate) struct WorkerPool(RcByPointer<Shared>);

struct Shared {
    session: Session,
    coordinator: RefCell<Coordinator>,
    workers: RefCell<Vec<(WorkerId, WorkerHandle)>>,
    /// One callback for each component that shows the status, which renders it again.
    status_listeners: RefCell<Vec<Callback<()>>>,
    /// Switches to the cluster view.
    show_cluster: Callback<()>,
    /// Whether to switch to the cluster view when the current search finds a counterexample.
    shows_cluster_on_hit: Cell<bool>,
    /// The ID of the counterexample that was opened most recently.
    opened_run: Cell<Option<RunId>>,
}

impl WorkerPool {
    pub(crate) fn new(session: Session, show_cluster: Callback<()>) -> Self {
        Self(RcByPointer::new(Shared {
            session,
            coordinator: RefCell::default(),
            workers: RefCell::default(),
            status_listeners: RefCell::default(),
            show_cluster,
            shows_cluster_on_hit: Cell::default(),
            opened_run: Cell::default(),
        }))
    }

    pub(crate) fn status(&self) -> Status {
        self.0.coordinator.borrow().status().clone()
    }

    /// Returns the seed at which `search` should start. If it repeats a search that just found a
    /// counterexample, it skips past that seed so that the user gets a new one.
    pub(crate) fn first_seed(&self, search: &Search, requested_seed: u64) -> u64 {
        self.0.coordinator.borrow().first_seed(search, requested_seed)
    }

    /// Whether the most recent search tested this program.
    pub(crate) fn has_searched(&self, program: &Program) -> bool {
        self.0.coordinator.borrow().program() == Some(program)
    }

    /// Starts searching `seeds` for a run in which the built-in Raft fails.
    pub(crate) fn start(&self, search: &Search, seeds: Range<u64>) {
        self.0.coordinator.borrow_mut().set_program(None);
        self.start_workers(search, seeds);
    }

    /// Like [`Self::start`], but switches to the cluster view as soon as a run fails.
    pub(crate) fn start_and_show_hit(&self, search: &Search, seeds: Range<u64>) {
        self.start(search, seeds);
        self.0.shows_cluster_on_hit.set(true);
    }

    /// Starts searching for a run in which `program` fails, and switches to the cluster view as
    /// soon as there is one.
    pub(crate) fn start_for_program(&self, program: &Program, search: &Search) {
        self.0.coordinator.borrow_mut().set_program(Some(program.clone()));

        let first_seed = self.first_seed(search, 0);
        self.start_workers(search, first_seed..first_seed + SEEDS_PER_PROGRAM_SEARCH);
        self.0.shows_cluster_on_hit.set(true);
    }

    /// Replaces any search in progress with a new one, and starts a worker for each of its shards.
    fn start_workers(&self, search: &Search, seeds: Range<u64>) {
        self.0.shows_cluster_on_hit.set(false);

        let go_module =
            self.0.coordinator.borrow().program().and_then(|program| program.source.module());
        let go_digest = go_module.map(|module| module.digest);
        let mut count = worker_count();
        if go_module.is_some() {
            count = count.min(MAX_GO_WORKERS);
        }

        let shards = self.0.coordinator.borrow_mut().begin(search, seeds, u64::from(count), now());
        self.terminate_unneeded_workers();

        for (worker_id, shard) in shards {
            let job = self.0.coordinator.borrow().order(shard);
            let pool = self.clone();
            let on_report = Callback::from(move |text: String| pool.on_report(worker_id, &text));

            let Some(worker) = WorkerHandle::spawn(job.to_string(), go_digest, on_report) else {
                self.on_worker_failure(worker_id, NO_WORKERS);
                return;
            };
            self.0.workers.borrow_mut().push((worker_id, worker));
        }
        self.notify_status_listeners();
    }

    pub(crate) fn stop(&self) {
        self.0.coordinator.borrow_mut().stop(now());
        self.terminate_unneeded_workers();
        self.notify_status_listeners();
    }

    /// Plays the counterexample from the start, reopening it if the user has moved to another run.
    pub(crate) fn replay_counterexample(&self) {
        let SearchPhase::Found(hit) = self.status().phase else { return };
        let session = &self.0.session;

        let is_still_open = self.0.opened_run.get() == Some(session.playground().run_id());
        if is_still_open {
            // Seeking and playing are never rejected.
            let _ = session.apply(Input::Seek(Time::ZERO));
            let _ = session.apply(Input::Play);
        } else if let Some(archive) = hit.archive() {
            self.open_run(archive);
        }
    }

    /// Returns the counterexample as a run that opens at the moment of the violation.
    fn counterexample_at_violation(&self) -> Option<Archive> {
        let SearchPhase::Found(hit) = self.status().phase else { return None };
        Bookmark::parse(&hit.link).ok().map(Archive::from)
    }

    /// Opens a counterexample, and remembers its ID so that we can tell whether it's still open.
    fn open_run(&self, archive: Archive) {
        // Opening continues in the background, so its outcome is reported later.
        let _ = self.0.session.apply(Input::open(archive));
        self.0.opened_run.set(self.0.session.playground().opening_id());
    }

    fn on_report(&self, worker_id: WorkerId, report: &str) {
        let update = self.0.coordinator.borrow_mut().hear(worker_id, report, now());
        self.apply_update(update);
    }

    fn on_worker_failure(&self, worker_id: WorkerId, reason: &str) {
        let update = self.0.coordinator.borrow_mut().fail(worker_id, reason);
        self.apply_update(update);
    }

    /// Carries out what the coordinator decided after a worker's report or failure.
    fn apply_update(&self, update: SearchUpdate) {
        self.terminate_unneeded_workers();
        self.notify_status_listeners();

        match update {
            SearchUpdate::Progress => {}
            SearchUpdate::Opens(run_from_start) => self.on_counterexample(*run_from_start),
            SearchUpdate::Fails(reason) => {
                self.0.session.show_problem(format!("The search stopped: {reason}."));
            }
        }
    }

    /// Opens a newly found counterexample. For the built-in Raft, it plays from the start. For a
    /// program, it opens at the violation, so that the author sees the report first.
    fn on_counterexample(&self, run_from_start: Archive) {
        let run = match self.counterexample_at_violation() {
            Some(run_at_violation) if !run_at_violation.programs().is_empty() => run_at_violation,
            _ => run_from_start,
        };
        self.open_run(run);

        if self.0.shows_cluster_on_hit.take() {
            self.0.show_cluster.emit(());
        }
    }

    fn notify_status_listeners(&self) {
        // Copy the list so that it isn't borrowed while a listener runs, which may use the pool.
        let listeners = self.0.status_listeners.borrow().clone();
        for listener in listeners {
            listener.emit(());
        }
    }

    fn terminate_unneeded_workers(&self) {
        let coordinator = self.0.coordinator.borrow();
        // Dropping a handle terminates its worker.
        self.0.workers.borrow_mut().retain(|(worker_id, _)| coordinator.is_at_work(*worker_id));
    }
}

/// Returns the search's status, and renders the calling component again whenever it changes.
#[yew::hook]
pub(crate) fn use_status(pool: &WorkerPool) -> Status {
    let rerender = use_force_update();
    use_effect_with(pool.clone(), move |pool| {
        let listener = Callback::from(move |()| rerender.force_update());
        pool.0.status_listeners.borrow_mut().push(listener.clone());

        // Unsubscribe when the component is removed or gets a different pool.
        let pool = pool.clone();
        move || pool.0.status_listeners.borrow_mut().retain(|other| *other != listener)
    });

    pool.status()
}

/// The time since the app was opened. Whole milliseconds are precise enough for a search.
fn now() -> RealTime {
    RealTime::from_millis(clock::now_ms() as u64)
}
