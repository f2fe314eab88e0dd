//! What `kvorum swarm` and `kvorum test` share when they search in simulated time: running on
//! several threads, shrinking a failing run, and describing the result.

use std::sync::Arc;
use std::{panic, thread};

use anyhow::{Result, bail, ensure};
use kvorum_determinism::rng::Chance;
use kvorum_determinism::text::counts::counted;
use kvorum_determinism::time::{Duration, RealTime, Time};
use kvorum_playground::Bookmark;
use kvorum_process::simulated_time::{self, ProcessEngine};
use kvorum_process::system::{interrupt, platform};
use kvorum_raft::SimulationVersion;
use kvorum_script::recording::{Instant, Recording};
use kvorum_search::{
    BackgroundFaults, Effort, Finding, Replay, Report, Search, SearchChecks, ShrunkRun, Size,
    record_trial, shrink_until,
};
use kvorum_sim::check::Run;
use kvorum_sim::cluster::{Action, ClusterConfig, Consistency, Workload};
use kvorum_sim::program::Source;
use kvorum_sim::program::layout::{Layout, StateField};
use kvorum_sim::program::module::ModuleRef;
use serde_json::{Value, json};

use super::output::Progress;

/// How long a healthy cluster gets to persist something before we assume that it never does.
const PERSIST_TIMEOUT: Duration = Duration::from_secs(10);

/// A search that's ready to run, along with the program that it tests.
pub(super) struct Plan {
    pub(super) search: Search,
    /// The faults that are injected in addition to the ones in `search`.
    pub(super) background: BackgroundFaults,
    /// The program that the nodes run, or `None` for the built-in Raft.
    pub(super) program: Option<Source>,
    /// Manages the program's processes, if it runs outside the simulator.
    pub(super) engine: Option<Arc<ProcessEngine>>,
}

/// How many threads a search uses, which is one per core.
pub(super) fn thread_count() -> usize {
    thread::available_parallelism().map_or(1, usize::from)
}

/// The action that makes all nodes run a program.
pub(super) fn install_program(source: Source) -> Action {
    Action::Program { nodes: Vec::new(), source }
}

/// Whether the program saves anything while a three-node cluster serves one client.
pub(super) fn saves_data(program: &Source) -> bool {
    let clients = Workload {
        clients: 1,
        keys: 1,
        writes: Chance::from_ppm(800_000).unwrap_or_default(),
        every: Duration::from_millis(100),
        reads: Consistency::Linearizable,
    };

    let mut replay = Replay::new(ClusterConfig { nodes: 3, seed: 0 });
    replay.act(Time::ZERO, &install_program(program.clone()));
    replay.act(Time::ZERO, &Action::Clients(Some(clients)));

    let has_no_data = |run: &Run| run.cluster().machines().all(|node| node.saved().is_none());
    !replay.pass(Time::ZERO + PERSIST_TIMEOUT, has_no_data)
}

impl Plan {
    /// Calls `work` on `thread_count` threads and collects the results. Each call receives the
    /// thread's index and its own copy of the plan. If a thread panics, so does this function.
    pub(super) fn in_parallel<T: Send>(
        &self,
        thread_count: usize,
        work: impl Fn(usize, &Self) -> T + Sync,
    ) -> Vec<T> {
        let work = &work;
        thread::scope(|scope| {
            let spawn = |index| {
                let work = move || work(index, &self.fork());
                platform::thread_builder()
                    .spawn_scoped(scope, work)
                    .expect("a thread for each core")
            };

            // Start every thread before waiting for any of them.
            let threads: Vec<_> = (0..thread_count).map(spawn).collect();
            let results = threads.into_iter().map(|thread| thread.join());
            results
                .map(|result| result.unwrap_or_else(|payload| panic::resume_unwind(payload)))
                .collect()
        })
    }

    /// Copies the plan for another thread. The copy starts its own processes.
    fn fork(&self) -> Self {
        let engine = self.engine.as_ref().map(|engine| engine.fork());
        let program = engine.as_ref().map(ProcessEngine::source).or(self.program.clone());
        Self { search: self.search.clone(), background: self.background, program, engine }
    }

    /// The first actions of every run, which install the nodes' program.
    pub(super) fn first_actions(&self) -> Vec<Action> {
        Vec::from_iter(self.program.clone().map(install_program))
    }

    /// Runs the trial for `seed` and records its actions.
    pub(super) fn record(&self, seed: u64) -> (Report, Recording) {
        record_trial(&self.search, self.background, seed, &self.first_actions())
    }

    /// Fails if one of the program's processes has violated the protocol.
    pub(super) fn check_protocol(&self) -> Result<()> {
        match self.engine.as_ref().and_then(|engine| engine.protocol_error()) {
            Some(why) => bail!(why),
            None => Ok(()),
        }
    }

    /// Fails if the program's processes behave differently when `trial` is repeated. It's repeated
    /// twice in this plan's processes, and once more after restarting them. The engine also
    /// compares their output, and reports any difference as a protocol error.
    pub(super) fn check_determinism(&self, trial: &Report) -> Result<()> {
        let Some(engine) = &self.engine else { return Ok(()) };

        let count_events = || self.record(trial.seed).0.events;
        let first = count_events();
        let second = count_events();
        engine.kill_processes();
        let after_restart = count_events();

        self.check_protocol()?;
        ensure!(
            [first, second, after_restart] == [trial.events; 3],
            "The program is not deterministic. It behaved differently in runs that used the same \
             seed."
        );
        Ok(())
    }

    /// Replays a failing run up to its violation, and shrinks it if `should_shrink` is set. Ctrl-C
    /// or the time limit ends shrinking early, with the smallest run so far. Returns `None` if the
    /// run or its replay doesn't violate a property.
    pub(super) fn shrink(
        &self,
        report: &Report,
        recording: &Recording,
        should_shrink: bool,
        time_limit: Option<RealTime>,
    ) -> Result<Option<ShrunkRun>> {
        let Some(Finding::Broken(_, violation)) = report.finding else { return Ok(None) };

        let effort = match (should_shrink, &self.program) {
            (false, _) => Effort(0),
            (true, None) => Effort::default(),
            // A module's runs are slower to start.
            (true, Some(source)) if source.module().is_some() => Effort(2 * Effort::FOR_PROGRAMS.0),
            // The CLI can afford more time than the app.
            (true, Some(_)) => Effort(5 * Effort::FOR_PROGRAMS.0),
        };

        let progress = Progress::begin();
        let show_size = |size| progress.say(format_args!("shrinking: {}", format_size(size)));
        let recording = self.with_own_processes(recording);
        let began = tokio::time::Instant::now();
        let is_stopped = &|| {
            interrupt::is_requested() || time_limit.is_some_and(|limit| began.elapsed() > limit)
        };
        let shrunk = shrink_until(&recording, violation.property, effort, is_stopped, show_size);

        self.check_protocol()?;
        Ok(shrunk)
    }

    /// Replays a run up to `end` and returns its trace, or `None` if the nodes aren't processes.
    pub(super) fn trace(&self, end: &Bookmark) -> Result<Option<String>> {
        let Some(engine) = &self.engine else { return Ok(None) };
        let recording = self.with_own_processes(&end.recording);
        let trace =
            simulated_time::record_trace(engine, &recording, SimulationVersion::NEWEST, end.shown);
        self.check_protocol()?;
        Ok(Some(trace))
    }

    /// Copies a recording so that it replays on this plan's processes. The original refers to the
    /// processes of the thread that recorded it.
    fn with_own_processes(&self, recording: &Recording) -> Recording {
        let mut recording = recording.clone();
        for timed in &mut recording.actions {
            if let (Action::Program { source, .. }, Some(own)) = (&mut timed.action, &self.program)
            {
                source.clone_from(own);
            }
        }
        recording
    }

    /// The program's WebAssembly module, if it has one.
    pub(super) fn module(&self) -> Option<ModuleRef> {
        self.program.as_ref()?.module()
    }

    /// Which fields of a JavaScript program hold Raft's state. Returns `None` for any other kind of
    /// program.
    pub(super) fn layout(&self) -> Option<Layout> {
        let program = self.program.as_ref()?;
        let is_javascript = program.module().is_none() && self.engine.is_none();
        is_javascript.then(|| program.layout().clone())
    }
}

/// A shrunk run keeps the engine alive, so its processes have to be stopped explicitly.
impl Drop for Plan {
    fn drop(&mut self) {
        if let Some(engine) = &self.engine {
            engine.kill_processes();
        }
    }
}

/// Bookmarks the moment at which a shrunk run violates its property.
pub(super) fn bookmark_at_violation(shrunk: &ShrunkRun) -> Bookmark {
    Bookmark {
        digest: Some(shrunk.digest),
        ..Bookmark::new(shrunk.recording.clone(), shrunk.shown)
    }
}

/// Bookmarks the last moment of a recorded run.
pub(super) fn bookmark_at_end((report, recording): (Report, Recording)) -> Bookmark {
    let end = Instant { events: report.events, at: Time::ZERO + report.lasted };
    Bookmark { digest: Some(report.digest), ..Bookmark::new(recording, end) }
}

pub(super) fn whole_seconds(span: Duration) -> u64 {
    span.as_micros() / 1_000_000
}

/// Describes how much was tested, as in `3 runs, 9,100 events, 31s of cluster time`.
pub(super) fn format_extent(runs: u64, events: u64, lasted: Duration) -> String {
    let runs = counted(runs, "run", "runs");
    let events = counted(events, "event", "events");
    let lasted = match whole_seconds(lasted) {
        0 => Duration::from_millis(lasted.as_micros() / 1_000),
        seconds => Duration::from_secs(seconds),
    };
    format!("{runs}, {events}, {lasted} of cluster time")
}

/// Returns notes about what a search's verdict doesn't cover.
pub(super) fn search_notes(checked: &SearchChecks) -> Vec<String> {
    let mut notes = Vec::new();
    if checked.undecided_runs > 0 {
        notes.push(format!(
            "in {}, too many requests overlapped for Kvorum to check linearizability",
            counted(checked.undecided_runs, "run", "runs")
        ));
    }
    if !checked.ignored_violations.is_empty() {
        let properties = Vec::from_iter(checked.ignored_violations.iter().copied()).join(", ");
        notes.push(format!("some runs violated properties that --property left out: {properties}"));
    }
    notes
}

/// Describes the size of a run, as in `3 nodes, 5 actions, 120 events`.
pub(super) fn format_size(Size { nodes, actions, events }: Size) -> String {
    let nodes = counted(nodes.into(), "node", "nodes");
    let actions = counted(actions as u64, "action", "actions");
    format!("{nodes}, {actions}, {}", counted(events, "event", "events"))
}

pub(super) fn size_to_json(Size { nodes, actions, events }: Size) -> Value {
    json!({ "nodes": nodes, "actions": actions, "events": events })
}

/// The program's name for each of Raft's fields.
pub(super) fn layout_to_json(layout: &Layout) -> Value {
    Value::from_iter(StateField::ALL.map(|field| (field.paper_name(), layout.name_of(field))))
}
