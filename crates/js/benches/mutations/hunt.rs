//! Searches a program for a bug until its time is over.

use std::fmt;
use std::ops::RangeInclusive;

use clap::ValueEnum;
use kvorum_diagnosis::{Explanation, explain};
use kvorum_search::{Background, Finding, Search, SteeredRun, SteeredSearch};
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
    /// The wrong step of the finding's run; without a finding, the first step that Raft forbids.
    pub(crate) wrong_step: Option<WrongStep>,
    explanation: Explanation,
    pub(crate) seconds: f64,
    runs: u64,
}

pub(crate) fn hunt(program: &str, kind: SearchKind, budget_seconds: f64) -> Outcome {
    let stopwatch = Stopwatch::start();
    let has_time = || stopwatch.seconds() < budget_seconds;
    let (run, runs) = match kind {
        SearchKind::Plain => plain(Source::new(program), has_time),
        SearchKind::Steered => steered(Source::new(program), has_time),
    };
    let outcome = Outcome { seconds: stopwatch.seconds(), runs, ..Outcome::default() };
    let Some(SteeredRun { report, recording }) = run else { return outcome };
    let (finding, wrong_step) = (report.finding, report.wrong_step);
    let outcome = Outcome { finding, wrong_step, ..outcome };
    let step = outcome.wrong_step.as_ref().filter(|_| outcome.breaks_safety());
    let explanation = step.map(|step| explain(&recording, report.events, step));
    Outcome { explanation: explanation.unwrap_or_default(), ..outcome }
}

impl Outcome {
    /// Whether a property broke that is neither about progress nor about errors of the program.
    pub(crate) fn breaks_safety(&self) -> bool {
        let others = [Property::Liveness, Property::CatchUp, Property::Program];
        matches!(self.finding, Some(Finding::Broken(_, it)) if !others.contains(&it.property))
    }

    /// The lines that the report shows, in its order.
    pub(crate) fn lines(&self) -> Vec<RangeInclusive<u32>> {
        let Some(step) = &self.wrong_step else { return Vec::new() };
        let causes = self.explanation.causes.iter().map(|it| it.line..=it.last_line);
        let stack = self.explanation.shown_stack(step).into_iter().map(|(line, _)| *line..=*line);
        stack.chain(causes).collect()
    }
}

/// Returns the run with a finding, or else the first with a forbidden step, and the number of runs.
fn plain(source: Source, has_time: impl Fn() -> bool) -> (Option<SteeredRun>, u64) {
    let first = [Action::Program { nodes: Vec::new(), source }];
    let (mut warning, mut runs) = (None, 0);
    while has_time() {
        let (report, recording) = Search::for_programs().record_after(runs, &first);
        runs += 1;
        if report.finding.is_some() {
            return (Some(SteeredRun { report, recording }), runs);
        }
        warning =
            warning.or(report.wrong_step.is_some().then_some(SteeredRun { report, recording }));
    }
    (warning, runs)
}

fn steered(source: Source, has_time: impl Fn() -> bool) -> (Option<SteeredRun>, u64) {
    let mut search = SteeredSearch::new(Search::for_programs(), Background::ALL, source, 0);
    search.run_while(|_| has_time());
    let run = search.finding().or(search.warning());
    (run.cloned(), search.progress().runs)
}

impl fmt::Display for Outcome {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} runs, {:.1} s: ", self.runs, self.seconds)?;
        match self.finding {
            Some(finding) => write!(f, "found {finding}")?,
            None => write!(f, "no failure found")?,
        }
        self.wrong_step.iter().try_for_each(|step| {
            let lines: Vec<u32> = self.lines().iter().map(|lines| *lines.start()).collect();
            write!(f, "; lines {lines:?}: {step}")
        })?;
        self.explanation.background.iter().try_for_each(|background| write!(f, "; {background}"))
    }
}
