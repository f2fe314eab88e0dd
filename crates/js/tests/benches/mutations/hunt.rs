//! Searches for a bug in one program, within a time limit.

use std::fmt;
use std::ops::RangeInclusive;

use clap::ValueEnum;
use kvorum_diagnosis::{Explanation, explain};
use kvorum_search::{BackgroundFaults, Finding, Search, SteeredRun, SteeredSearch};
use kvorum_sim::check::{Property, WrongStep};
use kvorum_sim::cluster::Action;
use kvorum_sim::program::Source;

use crate::clock::Stopwatch;

#[derive(Clone, Copy, ValueEnum)]
pub(crate) enum SearchKind {
    /// Try each seed in order, starting from 0, as `kvorum swarm` does
    Plain,
    /// Steer the search toward runs that reach new states or new lines of code
    Steered,
}

/// The result of a search.
#[derive(Default)]
pub(crate) struct Outcome {
    pub(crate) finding: Option<Finding>,
    /// The step that's blamed for the finding. Without a finding, it's the first step that Raft
    /// forbids.
    pub(crate) wrong_step: Option<WrongStep>,
    /// This is empty unless the finding is a safety violation.
    explanation: Explanation,
    pub(crate) seconds: f64,
    runs: u64,
}

/// Searches `program` until it fails or the time is up, and explains any safety violation.
pub(crate) fn find_bug(program: &str, kind: SearchKind, budget_seconds: f64) -> Outcome {
    let stopwatch = Stopwatch::start();
    let has_time = || stopwatch.elapsed_seconds() < budget_seconds;
    let (suspect_run, runs) = match kind {
        SearchKind::Plain => search_plain(Source::new(program), has_time),
        SearchKind::Steered => search_steered(Source::new(program), has_time),
    };

    let mut outcome = Outcome { seconds: stopwatch.elapsed_seconds(), runs, ..Outcome::default() };
    let Some(SteeredRun { report, recording }) = suspect_run else { return outcome };
    outcome.finding = report.finding;
    outcome.wrong_step = report.wrong_step;

    if outcome.breaks_safety()
        && let Some(step) = &outcome.wrong_step
    {
        outcome.explanation = explain(&recording, report.events, step);
    }
    outcome
}

impl Outcome {
    /// Whether the search found a safety violation, rather than a stall or a program error.
    pub(crate) fn breaks_safety(&self) -> bool {
        let Some(Finding::Broken(_, violation)) = self.finding else { return false };
        !matches!(violation.property, Property::Liveness | Property::CatchUp | Property::Program)
    }

    /// Returns the source lines that the report shows: first the stack, and then the likely causes.
    pub(crate) fn reported_lines(&self) -> Vec<RangeInclusive<u32>> {
        let Some(step) = &self.wrong_step else { return Vec::new() };
        let stack =
            self.explanation.stack_lines_to_show(step).into_iter().map(|(line, _)| *line..=*line);
        let causes = self.explanation.causes.iter().map(|cause| cause.line..=cause.last_line);
        stack.chain(causes).collect()
    }
}

/// Tries seeds in order. Returns the first run with a finding, or failing that, the first with a
/// step that Raft forbids. Also returns how many runs were tried.
fn search_plain(source: Source, has_time: impl Fn() -> bool) -> (Option<SteeredRun>, u64) {
    let setup = [Action::Program { nodes: Vec::new(), source }];
    let mut first_warning = None;
    let mut runs = 0;

    while has_time() {
        let seed = runs;
        let (report, recording) = Search::for_programs().record_after(seed, &setup);
        runs += 1;

        if report.finding.is_some() {
            return (Some(SteeredRun { report, recording }), runs);
        }
        if first_warning.is_none() && report.wrong_step.is_some() {
            first_warning = Some(SteeredRun { report, recording });
        }
    }
    (first_warning, runs)
}

/// Runs a steered search. Returns the run with a finding, or failing that, the first with a step
/// that Raft forbids. Also returns how many runs were tried.
fn search_steered(source: Source, has_time: impl Fn() -> bool) -> (Option<SteeredRun>, u64) {
    let seed = 0;
    let mut search =
        SteeredSearch::new(Search::for_programs(), BackgroundFaults::ALL, source, seed);
    search.run_while(|_| has_time());

    let suspect_run = search.finding().or(search.warning());
    (suspect_run.cloned(), search.progress().runs)
}

impl fmt::Display for Outcome {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} runs, {:.1} s: ", self.runs, self.seconds)?;
        match self.finding {
            Some(finding) => write!(f, "found {finding}")?,
            None => write!(f, "no failure found")?,
        }

        if let Some(step) = &self.wrong_step {
            let lines: Vec<u32> =
                self.reported_lines().iter().map(|range| *range.start()).collect();
            write!(f, "; lines {lines:?}: {step}")?;
        }
        if let Some(background) = &self.explanation.background {
            write!(f, "; {background}")?;
        }
        Ok(())
    }
}
