//! `kvorum bench`: measures the speed of the core on this machine, and the length of links. It
//! has no thresholds.

use std::process::ExitCode;
use std::time::Instant;

use kvorum_determinism::time::RealTime;
use kvorum_playground::{Input, Playground, Speed};
use kvorum_raft::Rule;
use kvorum_script::{Failure, Runner, spin};
use kvorum_search::{Finding, Search};
use kvorum_sim::check::Run;
use serde_json::json;

use super::output::say;

/// Measures, and prints the results as one JSON object or as lines.
pub(super) fn bench(json: bool) -> ExitCode {
    let measured = events_per_second().and_then(|events| {
        Ok(json!({
            "events_per_second_native": events.round(),
            "swarm_cluster_seconds_per_second": swarm()?.round(),
            "search_events_longest": searches(),
            "link_chars_10min": link()?,
        }))
    });
    match measured {
        Ok(numbers) if json => say!("{numbers}"),
        Ok(numbers) => {
            for (name, number) in numbers.as_object().into_iter().flatten() {
                say!("{name}: {number}");
            }
        }
        Err(why) => {
            eprintln!("{why}");
            return ExitCode::FAILURE;
        }
    }
    ExitCode::SUCCESS
}

/// Events per second of a busy cluster, with the judges checking each event.
#[expect(clippy::disallowed_methods, reason = "a benchmark measures real time")]
fn events_per_second() -> Result<f64, String> {
    const EVENTS: u64 = 2_000_000;
    let mut run = busy().map_err(|failure| failure.to_string())?;
    let start = Instant::now();
    spin(&mut run, EVENTS);
    let seconds = start.elapsed().as_secs_f64();
    match run.violation() {
        None => Ok(EVENTS as f64 / seconds),
        Some((_, violation)) => Err(format!("the benchmark run violated a property: {violation}")),
    }
}

fn busy() -> Result<Run, Failure> {
    let mut runner = Runner::default();
    runner.run_script(include_str!("../../../content/benchmarks/busy.kvorum"))?;
    Ok(runner.into_run())
}

/// Seconds of cluster time that one core searches per second.
#[expect(clippy::disallowed_methods, reason = "a benchmark measures real time")]
fn swarm() -> Result<f64, String> {
    const SEEDS: u64 = 300;
    let start = Instant::now();
    let mut lasted = 0.0;
    for seed in 0..SEEDS {
        let report = Search::default().run(seed);
        if let Some(finding) = report.finding {
            return Err(format!("the swarm benchmark failed on seed {seed}: {finding}"));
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
        eprintln!("without {rule}: found counterexamples after {events:?} events");
        events.get(2).copied().unwrap_or_default()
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
fn link() -> Result<usize, String> {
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
        playground.apply(input).map_err(|problem| problem.to_string())?;
    }
    Ok(playground.bookmark().to_fragment().len())
}
