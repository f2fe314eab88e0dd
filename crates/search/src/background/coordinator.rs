//! Coordinates a background search by receiving the workers' reports and deciding what happens
//! next.
//!
//! A terminated worker's reports can arrive late, even after the next search has started. Every
//! worker therefore has a unique ID, and reports from inactive workers are ignored.
//!
//! This module does no I/O and has no clock, so the caller passes in the time with each report. The
//! app starts, listens to, and terminates the workers in `src/features/search/worker_pool.rs`.

use std::ops::Range;

use kvorum_determinism::time::RealTime;
use kvorum_playground::formats::Archive;
use kvorum_playground::history::Program;
use kvorum_raft::Rule;

use crate::background::shard::{SearchHit, Shard, WorkerReport};
use crate::background::worker_task::WorkerTask;
use crate::shrink::Size;
use crate::trial::Search;

/// Identifies a worker. IDs are unique across searches.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WorkerId {
    search_number: u64,
    index: u64,
}

/// Tracks a search and its active workers.
#[derive(Debug, Default)]
pub struct Coordinator {
    status: Status,
    /// The parameters of the most recent search, which let us recognize a repeat.
    last_search: Option<Search>,
    program: Option<Program>,
    searches_started: u64,
    active_workers: Vec<WorkerId>,
    /// When the current phase started, in real time since the app loaded.
    phase_started_at: RealTime,
}

/// The progress of a search.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Status {
    pub phase: SearchPhase,
    /// The rules that the search changed from their defaults. The user may have switched them since.
    pub switched: Vec<Rule>,
    /// The number of workers that the search started with.
    pub workers: u64,
    pub runs: u64,
    pub events: u64,
    /// The time spent searching so far.
    pub searched: RealTime,
    /// The time spent shrinking a counterexample so far.
    pub shrunk: RealTime,
}

/// The phase of a search.
#[derive(Clone, Debug, Default, PartialEq)]
pub enum SearchPhase {
    /// No search has been started.
    #[default]
    None,
    Searching,
    /// A worker is shrinking the counterexample that it found with this seed. The size is the
    /// smallest that it has reported so far.
    Shrinking(u64, Option<Size>),
    Found(Box<SearchHit>),
    /// Every seed was tried without finding a counterexample.
    Over,
    /// The user stopped the search. If a counterexample was being shrunk, this is its seed.
    Stopped(Option<u64>),
    Failed(String),
}

/// What the app should do after a report, in addition to terminating any inactive workers.
#[derive(Debug, PartialEq)]
pub enum SearchUpdate {
    /// Nothing, except to show the latest status.
    Progress,
    /// Open this counterexample, which plays from the start up to the violation.
    Opens(Box<Archive>),
    /// Tell the user why the search failed.
    Fails(String),
}

impl Status {
    /// Whether any worker is still searching or shrinking.
    pub fn is_busy(&self) -> bool {
        matches!(self.phase, SearchPhase::Searching | SearchPhase::Shrinking(..))
    }
}

impl Coordinator {
    pub fn status(&self) -> &Status {
        &self.status
    }

    /// Whether the worker is still needed. The app should terminate any worker that isn't.
    pub fn is_at_work(&self, worker: WorkerId) -> bool {
        self.active_workers.contains(&worker)
    }

    /// Returns the program that searches test, or `None` for the built-in Raft.
    pub fn program(&self) -> Option<&Program> {
        self.program.as_ref()
    }

    /// Sets the program that future searches test. `None` selects the built-in Raft.
    pub fn set_program(&mut self, program: Option<Program>) {
        if self.program != program {
            self.program = program;
            // The new program hasn't been tested on any seed, so the next search isn't a repeat.
            self.last_search = None;
        }
    }

    /// Builds the task to send to the worker that's responsible for `shard`.
    pub fn order(&self, shard: Shard) -> WorkerTask {
        WorkerTask { shard, program: self.program.clone() }
    }

    /// Returns the seed at which `search` should start. If it repeats a search that just found a
    /// counterexample, it skips past that seed so that the user gets a new one.
    pub fn first_seed(&self, search: &Search, requested_seed: u64) -> u64 {
        match &self.status.phase {
            SearchPhase::Found(hit) if self.last_search.as_ref() == Some(search) => {
                requested_seed.max(hit.seed.saturating_add(1))
            }
            _ => requested_seed,
        }
    }

    /// Starts a search of `seeds`, replacing any search in progress, and returns each worker's
    /// shard. `now` is the real time since the app loaded.
    pub fn begin(
        &mut self,
        search: &Search,
        seeds: Range<u64>,
        workers: u64,
        now: RealTime,
    ) -> Vec<(WorkerId, Shard)> {
        self.searches_started += 1;
        self.last_search = Some(search.clone());
        self.status = Status {
            phase: SearchPhase::Searching,
            switched: search.switched.clone(),
            workers,
            ..Status::default()
        };
        self.phase_started_at = now;
        self.active_workers.clear();

        // Deal the seeds out round-robin, so that each is tried once and the lowest come first.
        let mut assignments = Vec::new();
        for index in 0..workers {
            let worker = WorkerId { search_number: self.searches_started, index };
            let first = seeds.start.saturating_add(index);
            let shard = Shard { search: search.clone(), first, stride: workers, end: seeds.end };
            self.active_workers.push(worker);
            assignments.push((worker, shard));
        }
        assignments
    }

    /// Handles a message from a worker, and returns what the app should do next. Any message that
    /// isn't a valid [`WorkerReport`] is treated as an error and ends the search.
    pub fn hear(&mut self, worker: WorkerId, message: &str, now: RealTime) -> SearchUpdate {
        // A terminated worker's messages can still be in transit.
        if !self.is_at_work(worker) {
            return SearchUpdate::Progress;
        }
        self.update_elapsed_time(now);

        let Some(report) = WorkerReport::parse(message) else {
            let reason = message.strip_prefix("failed ").unwrap_or(message);
            return self.fail(worker, reason);
        };

        match report {
            WorkerReport::Ran { runs, events } => {
                self.status.runs += runs;
                self.status.events += events;
            }
            WorkerReport::Found { seed } => {
                // This worker now shrinks its counterexample, and the others are no longer needed.
                self.active_workers = vec![worker];
                self.phase_started_at = now;
                self.status.phase = SearchPhase::Shrinking(seed, None);
            }
            WorkerReport::Smaller(size) => {
                if let SearchPhase::Shrinking(_, smallest_size) = &mut self.status.phase {
                    *smallest_size = Some(size);
                }
            }
            WorkerReport::Small(hit) => {
                let archive = hit.archive();
                self.finish(SearchPhase::Found(hit));
                if let Some(archive) = archive {
                    return SearchUpdate::Opens(Box::new(archive));
                }
            }
            WorkerReport::Over => {
                self.active_workers.retain(|other| *other != worker);
                if self.active_workers.is_empty() {
                    self.finish(SearchPhase::Over);
                }
            }
        }
        SearchUpdate::Progress
    }

    /// Ends the search because a worker has failed, unless that worker was no longer needed.
    pub fn fail(&mut self, worker: WorkerId, reason: &str) -> SearchUpdate {
        if !self.is_at_work(worker) {
            return SearchUpdate::Progress;
        }

        self.finish(SearchPhase::Failed(reason.to_string()));
        SearchUpdate::Fails(reason.to_string())
    }

    /// Stops the search at the user's request. Does nothing if the search has already ended.
    pub fn stop(&mut self, now: RealTime) {
        self.update_elapsed_time(now);

        let found_seed = match &self.status.phase {
            SearchPhase::Searching => None,
            SearchPhase::Shrinking(seed, _) => Some(*seed),
            _ => return,
        };
        self.finish(SearchPhase::Stopped(found_seed));
    }

    /// Ends the search and releases all of its workers.
    fn finish(&mut self, final_phase: SearchPhase) {
        self.active_workers.clear();
        self.status.phase = final_phase;
    }

    /// Records how long the current phase has been running.
    fn update_elapsed_time(&mut self, now: RealTime) {
        let elapsed = now.saturating_sub(self.phase_started_at);
        match &self.status.phase {
            SearchPhase::Searching => self.status.searched = elapsed,
            SearchPhase::Shrinking(..) => self.status.shrunk = elapsed,
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use kvorum_raft::Rule;

    use super::*;

    const fn ms(millis: u64) -> RealTime {
        RealTime::from_millis(millis)
    }

    fn search(rule: Rule) -> Search {
        Search { max_nodes: 5, ..Search::for_rule(rule) }
    }

    /// The reports of a worker for the run of seed 2, which breaks without this rule.
    fn counterexample_reports() -> Vec<String> {
        let shard = Shard { search: search(Rule::StepDown), first: 2, stride: 2, end: 9 };
        let mut reports = Vec::new();
        shard.run(&mut |report| reports.push(report.to_string()));
        reports
    }

    /// A search by three workers, begun at 1 s.
    fn started_search() -> (Coordinator, Vec<WorkerId>) {
        let mut coordinator = Coordinator::default();
        let shards = coordinator.begin(&search(Rule::StepDown), 0..9, 3, ms(1_000));
        (coordinator, shards.into_iter().map(|(worker_id, _)| worker_id).collect())
    }

    #[test]
    fn the_shards_of_the_workers_cover_every_seed_once() {
        let mut coordinator = Coordinator::default();
        for (seeds, workers) in [(0..9, 3), (5..25, 4), (7..8, 2), (3..3, 2)] {
            let shards = coordinator.begin(&search(Rule::NoOp), seeds.clone(), workers, ms(0));

            let seeds_of = |shard: &Shard| {
                (shard.first..shard.end).step_by(usize::try_from(shard.stride).unwrap())
            };
            let mut all: Vec<u64> = shards.iter().flat_map(|(_, shard)| seeds_of(shard)).collect();
            all.sort_unstable();
            assert_eq!(all, seeds.collect::<Vec<_>>());
        }
    }

    #[test]
    fn the_first_counterexample_stops_the_other_workers_and_opens_once_shrunk() {
        let (mut coordinator, workers) = started_search();
        assert_eq!(coordinator.hear(workers[0], "ran 4 900", ms(1_500)), SearchUpdate::Progress);

        // The second worker finds a counterexample at 3 s, and only it keeps working.
        let reports = counterexample_reports();
        let (last, before) = reports.split_last().unwrap();
        for text in before {
            assert_eq!(
                coordinator.hear(workers[1], text, ms(3_000)),
                SearchUpdate::Progress,
                "{text}"
            );
        }
        assert!(matches!(coordinator.status().phase, SearchPhase::Shrinking(2, Some(_))));
        let at_work = workers.iter().filter(|worker_id| coordinator.is_at_work(**worker_id));
        assert_eq!(at_work.collect::<Vec<_>>(), [&workers[1]]);

        // It finishes shrinking at 7.5 s.
        let SearchUpdate::Opens(archive) = coordinator.hear(workers[1], last, ms(7_500)) else {
            panic!("{last}")
        };
        assert!(archive.playing);

        // The two workers did 4 runs and 1 run. Searching lasted from 1 s to 3 s, and shrinking
        // from then until 7.5 s.
        let status = coordinator.status();
        assert!(matches!(&status.phase, SearchPhase::Found(find) if find.seed == 2), "{status:?}");
        assert_eq!((status.runs, status.searched, status.shrunk), (5, ms(2_000), ms(4_500)));
        assert!(!coordinator.is_at_work(workers[1]) && !coordinator.status().is_busy());
    }

    #[test]
    fn reports_of_inactive_workers_are_ignored() {
        let reports = counterexample_reports();
        let (mut coordinator, workers) = started_search();

        // The second worker finds a counterexample, which deactivates the others.
        for text in &reports[..2] {
            coordinator.hear(workers[1], text, ms(2_000));
        }
        let shrinking = coordinator.status().clone();
        assert!(matches!(shrinking.phase, SearchPhase::Shrinking(2, _)), "{shrinking:?}");

        // These reports were sent before the worker was terminated.
        for text in ["ran 7 100", "found 2", "smaller 3 1 9", "over", "nonsense"] {
            assert_eq!(coordinator.hear(workers[0], text, ms(9_000)), SearchUpdate::Progress);
        }
        assert_eq!(coordinator.fail(workers[2], "it stopped"), SearchUpdate::Progress);
        assert_eq!(coordinator.status(), &shrinking);

        // Reports from the workers of a previous search are ignored too.
        coordinator.begin(&search(Rule::NoOp), 0..9, 3, ms(10_000));
        let searching = coordinator.status().clone();
        for (worker_id, text) in workers
            .iter()
            .flat_map(|worker_id| reports.iter().map(move |report| (worker_id, report)))
        {
            assert_eq!(coordinator.hear(*worker_id, text, ms(11_000)), SearchUpdate::Progress);
        }
        assert_eq!(coordinator.status(), &searching);
    }

    #[test]
    fn a_search_is_over_when_its_last_worker_runs_out_of_seeds() {
        let (mut coordinator, workers) = started_search();

        for worker_id in &workers {
            assert!(coordinator.status().is_busy());
            coordinator.hear(*worker_id, "ran 3 50", ms(2_000));
            coordinator.hear(*worker_id, "over", ms(2_000));
            // A duplicate report must not count as another worker finishing.
            coordinator.hear(*worker_id, "over", ms(2_000));
        }

        // Each of the three workers did three runs.
        let status = coordinator.status();
        assert_eq!((&status.phase, status.runs), (&SearchPhase::Over, 9));
    }

    #[test]
    fn only_a_repeated_search_resumes_after_the_seed_it_found() {
        let (mut coordinator, workers) = started_search();
        let same = search(Rule::StepDown);
        assert_eq!(coordinator.first_seed(&same, 0), 0, "nothing was found yet");

        // Seed 2 yields a counterexample, so the same search resumes at seed 3.
        for text in counterexample_reports() {
            coordinator.hear(workers[1], &text, ms(2_000));
        }
        assert_eq!(coordinator.first_seed(&same, 0), 3);
        assert_eq!(coordinator.first_seed(&same, 40), 40, "a later seed is respected");

        // A search for another rule or cluster size starts over.
        assert_eq!(coordinator.first_seed(&search(Rule::NoOp), 0), 0);
        let larger = Search { max_nodes: 7, ..same.clone() };
        assert_eq!(coordinator.first_seed(&larger, 0), 0);
    }

    #[test]
    fn a_search_that_found_nothing_is_repeated_from_the_requested_seed() {
        let same = search(Rule::StepDown);

        let (mut coordinator, workers) = started_search();
        coordinator.hear(workers[0], "over", ms(0));
        assert_eq!(coordinator.first_seed(&same, 0), 0);
    }

    #[test]
    fn stopping_a_search_stops_its_workers_and_records_its_duration() {
        let (mut coordinator, workers) = started_search();

        // The search started at 1 s.
        coordinator.stop(ms(4_000));

        assert_eq!(
            (&coordinator.status().phase, coordinator.status().searched),
            (&SearchPhase::Stopped(None), ms(3_000))
        );
        assert!(workers.iter().all(|worker_id| !coordinator.is_at_work(*worker_id)));
    }

    #[test]
    fn a_search_stopped_while_shrinking_reports_the_seed_it_found() {
        let (mut coordinator, workers) = started_search();
        coordinator.hear(workers[2], "found 5", ms(2_000));

        coordinator.stop(ms(4_000));
        assert_eq!(coordinator.status().phase, SearchPhase::Stopped(Some(5)));

        // Stopping it again doesn't add to the time spent shrinking.
        coordinator.stop(ms(9_000));
        assert_eq!(coordinator.status().shrunk, ms(2_000));
    }

    #[test]
    fn a_worker_failure_ends_the_search() {
        let (mut coordinator, workers) = started_search();

        let fails = SearchUpdate::Fails("no memory is left".to_string());
        assert_eq!(coordinator.hear(workers[1], "failed no memory is left", ms(2_000)), fails);
        assert_eq!(
            coordinator.status().phase,
            SearchPhase::Failed("no memory is left".to_string())
        );

        // A later report from another worker is ignored.
        assert_eq!(coordinator.hear(workers[0], "found 3", ms(2_000)), SearchUpdate::Progress);
    }
}
