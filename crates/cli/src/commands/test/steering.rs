//! Runs a steered search on each core, and adds up their results.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use anyhow::Result;
use kvorum_determinism::text::counts::counted;
use kvorum_process::system::interrupt;
use kvorum_search::{Activity, SearchJudgments, SteeredProgress, SteeredRun, SteeredSearch};
use tokio::time::Instant;

use super::TestArgs;
use super::simulated::Budget;
use crate::bug_search::{Plan, threads};
use crate::output::Progress;

/// The sum of the searches.
#[derive(Default)]
pub(super) struct SearchResult {
    pub(super) runs: u64,
    pub(super) events: u64,
    /// The runs that stalled only by chance, and the split votes in those stalls.
    pub(super) chance_stalls: u64,
    pub(super) split_votes: u64,
    pub(super) judged: SearchJudgments,
    pub(super) activity: Activity,
    /// A run that has broken a property.
    pub(super) finding: Option<FoundRun>,
    /// A run with a step that Raft forbids, but without a broken property.
    pub(super) warning: Option<FoundRun>,
    /// The lines that no search has reached; `None` if lines can't be counted.
    pub(super) unreached_lines: Option<Vec<u32>>,
}

/// A run, and the search that finds it again: the one of this seed, within so many runs.
pub(super) struct FoundRun {
    pub(super) run: SteeredRun,
    pub(super) seed: u64,
    pub(super) runs: u64,
}

/// Searches until the first finding, a limit, or Ctrl-C. Fails if a process breaks the protocol.
pub(super) fn search(args: &TestArgs, plan: &Plan, budget: Budget) -> Result<SearchResult> {
    let (progress, began) = (Progress::begin(), Instant::now());
    let (all_runs, is_over) = (AtomicU64::new(0), AtomicBool::new(false));
    let goes_on = |own: SteeredProgress| {
        // Every search plays one run, so that even the shortest test has a result.
        if own.runs == 0 {
            return true;
        }
        let done = all_runs.fetch_add(1, Ordering::Relaxed) + 1;
        let of_time = budget.time_limit.map(|limit| began.elapsed().div_duration_f64(limit));
        let of_runs = budget.runs.map(|runs| own.runs as f64 / f64::from(runs));
        let share = of_time.into_iter().chain(of_runs).fold(0.0, f64::max);
        progress.bar(share, format_args!("{}", counted(done, "run", "runs")));
        share < 1.0 && !is_over.load(Ordering::Relaxed) && !interrupt::is_requested()
    };
    // With a fixed number of runs, the result must not depend on the number of cores.
    let count = if budget.runs.is_some() { 1 } else { threads() };
    let results = plan.in_parallel(count, |thread, own| {
        let seed = args.first_seed().wrapping_add(thread as u64);
        let program = own.program.clone().expect("a test has a program");
        let mut search = SteeredSearch::new(own.search.clone(), own.background, program, seed);
        search.run_while(|so_far| own.check_protocol().is_ok() && goes_on(so_far));
        is_over.store(true, Ordering::Relaxed);
        own.check_protocol().map(|()| SearchResult::of(&search, seed))
    });
    let results = results.into_iter().collect::<Result<Vec<_>>>()?;
    Ok(results.into_iter().reduce(SearchResult::merged).unwrap_or_default())
}

impl SearchResult {
    fn of(search: &SteeredSearch, seed: u64) -> Self {
        let SteeredProgress { runs, events, chance_stalls, split_votes, .. } = search.progress();
        let found = |run: &SteeredRun| FoundRun { run: run.clone(), seed, runs };
        Self {
            runs,
            events,
            chance_stalls,
            split_votes,
            judged: search.judgments().clone(),
            activity: search.activity().clone(),
            finding: search.finding().map(found),
            warning: search.warning().map(found),
            unreached_lines: search.unreached_lines(),
        }
    }

    fn merged(mut self, other: Self) -> Self {
        self.judged.merge(&other.judged);
        self.activity.add(&other.activity);
        let both = self.unreached_lines.zip(other.unreached_lines);
        Self {
            runs: self.runs + other.runs,
            events: self.events + other.events,
            chance_stalls: self.chance_stalls + other.chance_stalls,
            split_votes: self.split_votes + other.split_votes,
            finding: self.finding.or(other.finding),
            warning: self.warning.or(other.warning),
            unreached_lines: both.map(|(own, others)| {
                own.into_iter().filter(|line| others.contains(line)).collect()
            }),
            ..self
        }
    }
}
