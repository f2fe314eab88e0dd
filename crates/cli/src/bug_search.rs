//! The parts of a search in simulated time that `kvorum swarm` and `kvorum test` share: threads,
//! shrinking and recordings.

use std::sync::Arc;
use std::{panic, thread};

use anyhow::{Result, bail, ensure};
use kvorum_determinism::text::counts::counted;
use kvorum_determinism::time::{Duration, RealTime, Time};
use kvorum_playground::Bookmark;
use kvorum_process::simulated_time::{self, ProcessEngine};
use kvorum_process::system::{interrupt, platform};
use kvorum_raft::Behavior;
use kvorum_script::recording::{Instant, Recording};
use kvorum_search::{
    Background, Effort, Finding, Report, Search, SearchJudgments, ShrunkRun, Size, record_trial,
    shrink_until,
};
use kvorum_sim::cluster::Action;
use kvorum_sim::program::Source;
use kvorum_sim::program::layout::{Layout, StateField};
use kvorum_sim::program::module::ModuleRef;
use serde_json::{Value, json};

use super::output::Progress;

/// A search that is ready to run. Its methods fail if a process breaks the protocol, or is not
/// deterministic.
pub(super) struct Plan {
    pub(super) search: Search,
    pub(super) background: Background,
    /// The nodes' program; `None` for the built-in Raft.
    pub(super) program: Option<Source>,
    /// The engine of a program's processes.
    pub(super) engine: Option<Arc<ProcessEngine>>,
}

/// The number of threads of a search.
pub(super) fn threads() -> usize {
    thread::available_parallelism().map_or(1, usize::from)
}

/// The action that makes all nodes run a program.
pub(super) fn on_all_nodes(source: Source) -> Action {
    Action::Program { nodes: Vec::new(), source }
}

impl Plan {
    /// Calls `work` on so many threads, each with its number and a plan that has its own processes.
    pub(super) fn in_parallel<T: Send>(
        &self,
        count: usize,
        work: impl Fn(usize, &Self) -> T + Sync,
    ) -> Vec<T> {
        let work = &work;
        thread::scope(|scope| {
            let start = |number| {
                let work = move || work(number, &self.fork());
                platform::thread_builder()
                    .spawn_scoped(scope, work)
                    .expect("a thread for each core")
            };
            let threads: Vec<_> = (0..count).map(start).collect();
            let results = threads.into_iter().map(|thread| thread.join());
            results
                .map(|result| result.unwrap_or_else(|payload| panic::resume_unwind(payload)))
                .collect()
        })
    }

    fn fork(&self) -> Self {
        let engine = self.engine.as_ref().map(|engine| engine.fork());
        let program = engine.as_ref().map(ProcessEngine::source).or(self.program.clone());
        Self { search: self.search.clone(), background: self.background, program, engine }
    }

    /// The first actions of every run, which install the nodes' program.
    pub(super) fn first_actions(&self) -> Vec<Action> {
        Vec::from_iter(self.program.clone().map(on_all_nodes))
    }

    /// Plays the trial of a seed.
    pub(super) fn record(&self, seed: u64) -> (Report, Recording) {
        record_trial(&self.search, self.background, seed, &self.first_actions())
    }

    pub(super) fn check_protocol(&self) -> Result<()> {
        match self.engine.as_ref().and_then(|engine| engine.protocol_error()) {
            Some(why) => bail!(why),
            None => Ok(()),
        }
    }

    /// Fails unless a trial of processes repeats: in fresh processes, in reused ones, and in fresh
    /// ones again. Meanwhile the engine compares their output, and reports any difference as a
    /// protocol error.
    pub(super) fn check_determinism(&self, trial: &Report) -> Result<()> {
        let Some(engine) = &self.engine else { return Ok(()) };
        let events = || self.record(trial.seed).0.events;
        let (new, used) = (events(), events());
        engine.end_processes();
        let is_repeated = [new, used, events()] == [trial.events; 3];
        self.check_protocol()?;
        ensure!(
            is_repeated,
            "The program is not deterministic. It behaved differently in runs that used the same \
             seed."
        );
        Ok(())
    }

    /// Shrinks a finding if `is_wanted`, or else only replays it. `None` if the replay breaks no
    /// property. When the time is over, returns the smallest run so far.
    pub(super) fn shrink(
        &self,
        report: &Report,
        recording: &Recording,
        is_wanted: bool,
        time_limit: Option<RealTime>,
    ) -> Result<Option<ShrunkRun>> {
        let Some(Finding::Broken(_, violation)) = report.finding else { return Ok(None) };
        let effort = match (is_wanted, &self.program) {
            (false, _) => Effort(0),
            (true, None) => Effort::default(),
            // A module's runs are slower to start.
            (true, Some(source)) if source.module().is_some() => Effort(2 * Effort::FOR_PROGRAMS.0),
            // The CLI can afford more time than the page.
            (true, Some(_)) => Effort(5 * Effort::FOR_PROGRAMS.0),
        };
        let progress = Progress::begin();
        let show = |size| progress.say(format_args!("shrinking: {}", size_in_words(size)));
        let (recording, began) = (self.adopt(recording), tokio::time::Instant::now());
        let is_stopped = &|| {
            interrupt::is_requested() || time_limit.is_some_and(|limit| began.elapsed() > limit)
        };
        let small = shrink_until(&recording, violation.property, effort, is_stopped, show);
        self.check_protocol().map(|()| small)
    }

    /// The trace of a run up to a bookmark; `None` unless the nodes are processes.
    pub(super) fn trace(&self, end: &Bookmark) -> Result<Option<String>> {
        let Some(engine) = &self.engine else { return Ok(None) };
        let trace =
            simulated_time::trace(engine, &self.adopt(&end.recording), Behavior::NEWEST, end.shown);
        self.check_protocol().map(|()| Some(trace))
    }

    /// The same recording for this plan's processes, instead of those of the thread that made it.
    fn adopt(&self, recording: &Recording) -> Recording {
        let mut recording = recording.clone();
        for timed in &mut recording.actions {
            if let (Action::Program { source, .. }, Some(own)) = (&mut timed.action, &self.program)
            {
                source.clone_from(own);
            }
        }
        recording
    }

    pub(super) fn module(&self) -> Option<ModuleRef> {
        self.program.as_ref()?.module()
    }

    /// The meanings that were found for a JavaScript program's fields.
    pub(super) fn layout(&self) -> Option<Layout> {
        let program = self.program.as_ref().filter(|program| program.module().is_none());
        program.filter(|_| self.engine.is_none()).map(|program| program.layout().clone())
    }
}

/// A shrunk run keeps the engine alive, so its processes have to be stopped explicitly.
impl Drop for Plan {
    fn drop(&mut self) {
        if let Some(engine) = &self.engine {
            engine.end_processes();
        }
    }
}

/// The instant at which a shrunk run breaks its property.
pub(super) fn end_of_shrunk(small: &ShrunkRun) -> Bookmark {
    Bookmark { digest: Some(small.digest), ..Bookmark::new(small.recording.clone(), small.shown) }
}

pub(super) fn end_of_run((report, recording): (Report, Recording)) -> Bookmark {
    let end = Instant { events: report.events, at: Time::ZERO + report.lasted };
    Bookmark { digest: Some(report.digest), ..Bookmark::new(recording, end) }
}

pub(super) fn whole_seconds(span: Duration) -> u64 {
    span.as_micros() / 1_000_000
}

/// `3 runs, 9,100 events, 31s of cluster time`.
pub(super) fn extent_in_words(runs: u64, events: u64, lasted: Duration) -> String {
    let (runs, events) = (counted(runs, "run", "runs"), counted(events, "event", "events"));
    let lasted = match whole_seconds(lasted) {
        0 => Duration::from_millis(lasted.as_micros() / 1_000),
        seconds => Duration::from_secs(seconds),
    };
    format!("{runs}, {events}, {lasted} of cluster time")
}

/// A note on the runs in which the judge of linearizability gave up, if there are any.
pub(super) fn undecided_note(judged: &SearchJudgments) -> Option<String> {
    let runs = Some(judged.undecided_runs).filter(|runs| *runs > 0)?;
    Some(format!(
        "in {}, too many requests overlapped for Kvorum to check linearizability",
        counted(runs, "run", "runs")
    ))
}

pub(super) fn size_in_words(Size { nodes, actions, events }: Size) -> String {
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
