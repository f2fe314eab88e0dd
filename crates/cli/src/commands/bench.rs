//! `kvorum bench`: measures the speed of the core on this machine, and the length of links. It
//! has no thresholds.

use std::process::ExitCode;
use std::time::Instant;

use anyhow::{Result, bail};
use kvorum_determinism::text::counts::grouped;
use kvorum_determinism::time::RealTime;
use kvorum_playground::{Input, Playground, Speed};
use kvorum_raft::Rule;
use kvorum_script::{Failure, Runner, spin};
use kvorum_search::{Finding, Search};
use kvorum_sim::check::Run;
use serde_json::{Value, json};

use crate::output::{note, report_error, say};

/// Runs the benchmarks and prints their results.
pub(crate) fn bench(json: bool) -> ExitCode {
    match Measurements::take() {
        Ok(measurements) if json => say!("{}", measurements.to_json()),
        Ok(measurements) => say!("{}", measurements.to_text()),
        Err(error) => {
            report_error(error);
            return ExitCode::FAILURE;
        }
    }
    ExitCode::SUCCESS
}

struct Measurements {
    events_per_second: f64,
    cluster_seconds_per_second: f64,
    longest_search_events: u64,
    link_length: usize,
}

impl Measurements {
    fn take() -> Result<Self> {
        Ok(Self {
            events_per_second: events_per_second()?.round(),
            cluster_seconds_per_second: swarm()?.round(),
            longest_search_events: searches(),
            link_length: link()?,
        })
    }

    fn to_json(&self) -> Value {
        json!({
            "events_per_second_native": self.events_per_second,
            "swarm_cluster_seconds_per_second": self.cluster_seconds_per_second,
            "search_events_longest": self.longest_search_events,
            "link_chars_10min": self.link_length,
        })
    }

    fn to_text(&self) -> String {
        format!(
            "This machine simulates a busy cluster at {} events per second.\n\
             On one core, a search covers {} seconds of cluster time per second.\n\
             Finding a counterexample for the hardest rule takes a median of {} events.\n\
             A link to a ten-minute run is {} characters long.",
            grouped(self.events_per_second as u64),
            grouped(self.cluster_seconds_per_second as u64),
            grouped(self.longest_search_events),
            grouped(self.link_length as u64)
        )
    }
}

/// Events per second of a busy cluster, with the judges checking each event.
#[expect(clippy::disallowed_methods, reason = "a benchmark measures real time")]
fn events_per_second() -> Result<f64> {
    const EVENTS: u64 = 2_000_000;
    let mut run = busy()?;
    let start = Instant::now();
    spin(&mut run, EVENTS);
    let seconds = start.elapsed().as_secs_f64();
    match run.violation() {
        None => Ok(EVENTS as f64 / seconds),
        Some((_, violation)) => bail!("the benchmark run violated a property: {violation}"),
    }
}

fn busy() -> Result<Run, Failure> {
    let mut runner = Runner::default();
    runner.run_script(include_str!("../../../../content/benchmarks/busy.kvorum"))?;
    Ok(runner.into_run())
}

/// Seconds of cluster time that one core searches per second.
#[expect(clippy::disallowed_methods, reason = "a benchmark measures real time")]
fn swarm() -> Result<f64> {
    const SEEDS: u64 = 300;
    let start = Instant::now();
    let mut lasted = 0.0;
    for seed in 0..SEEDS {
        let report = Search::default().run(seed);
        if let Some(finding) = report.finding {
            bail!("the swarm benchmark failed on seed {seed}: {finding}");
        }
        lasted += report.lasted.as_micros() as f64 / 1e6;
    }
    Ok(lasted / start.elapsed().as_secs_f64())
}

/// The number of events until two workers of the page find a run that breaks without a rule: the
/// median of five searches, for the rule that takes the most. A worker of a browser handles about
/// 500,000 events a second.
fn searches() -> u64 {
    let median = |rule: Rule| {
        let mut events: Vec<u64> =
            (0..5).map(|round| events_until_found(rule, round * 100_000)).collect();
        events.sort_unstable();

        let median = events[events.len() / 2];
        note!("Finding a counterexample for {rule} took a median of {} events.", grouped(median));
        median
    };
    Rule::TABLE.iter().map(|about| median(about.rule)).max().unwrap_or_default()
}

/// The total events of two equally fast workers that take alternate seeds, until the first
/// counterexample.
fn events_until_found(rule: Rule, first: u64) -> u64 {
    let search = Search { most_nodes: 5, aimed_at: vec![rule], ..Search::for_rule(rule) };
    let mut workers = [(first, 0), (first + 1, 0)];
    loop {
        let [one, other] = &mut workers;
        let (seed, events) = if one.1 <= other.1 { one } else { other };
        let report = search.run(*seed);
        *seed += 2;
        *events += report.events;
        if matches!(report.finding, Some(Finding::Broken(..))) {
            return 2 * *events;
        }
    }
}

/// The number of characters of a link's fragment after ten minutes of cluster time with an action
/// every ten seconds.
fn link() -> Result<usize> {
    const ACTIONS: [&str; 10] = [
        "set color blue",
        "kill n2",
        "set shape round via n3",
        "restart n2",
        "partition n1 n2 | n3 n4 n5",
        "get color from n1",
        "heal",
        "timeout n4",
        "cas color blue green",
        "network latency 5ms..25ms loss 2%",
    ];
    let mut playground = Playground::new(5, 482_913);
    let mut inputs = vec![Input::Speed(Speed::new(1_000)), Input::Play];
    for line in ACTIONS.iter().cycle().take(60) {
        // Not at round times: a user is not that exact.
        inputs.extend(vec![Input::Advance(RealTime::from_micros(16_667)); 599]);
        inputs.push(Input::Console((*line).to_string()));
    }
    for input in inputs {
        playground.apply(input)?;
    }
    Ok(playground.bookmark().to_fragment().len())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_text_names_each_unit_and_the_json_keeps_its_keys() {
        let measurements = Measurements {
            events_per_second: 2_500_000.0,
            cluster_seconds_per_second: 4_000.0,
            longest_search_events: 90_000,
            link_length: 700,
        };

        let text = measurements.to_text();
        for amount in ["2,500,000 events per", "4,000 seconds", "90,000 events.", "700 characters"]
        {
            assert!(text.contains(amount), "{text}");
        }

        let released_json = json!({
            "events_per_second_native": 2_500_000.0,
            "swarm_cluster_seconds_per_second": 4_000.0,
            "search_events_longest": 90_000,
            "link_chars_10min": 700,
        });
        assert_eq!(measurements.to_json(), released_json);
    }
}
