//! The monkey of the end-to-end tests for a long time, or as a replay: `cargo xtask monkey`.
//!
//! It plays `KVORUM_MONKEY_SEEDS` seeds from `KVORUM_MONKEY_SEED` on, each for
//! `KVORUM_MONKEY_SECONDS`, and continues after findings; with `KVORUM_MONKEY_STEPS` instead it
//! stops at the first. The file named by `KVORUM_MONKEY_REPLAY` is replayed, and shortened as long
//! as the finding stays the same. With `KVORUM_MONKEY_BENCH` it prints the measurements for the
//! bench.

mod bench;

use std::env;
use std::error::Error;
use std::path::Path;
use std::str::FromStr;
use std::time::Duration;

use driver::Outcome;
use driver::monkey::play::{self, MonkeyReport, SessionLimit, StepSource};
use driver::monkey::snapshot::Finding;
use driver::monkey::{output_path, run_monkey};

/// The default number of steps.
const STEPS: usize = 500;

/// The maximum number of browser starts for shortening a file of steps.
const MAX_SHRINK_TRIES: usize = 80;

pub(crate) async fn run() -> Outcome {
    if let Some(file) = env::var_os("KVORUM_MONKEY_REPLAY") {
        return again(Path::new(&file)).await;
    }
    if env::var_os("KVORUM_MONKEY_BENCH").is_some() {
        return bench::measure().await;
    }
    let seconds = number("KVORUM_MONKEY_SECONDS").map(Duration::from_secs);
    let steps = number("KVORUM_MONKEY_STEPS").unwrap_or(STEPS);
    let limit = seconds.map_or(SessionLimit::Steps(steps), SessionLimit::Time);
    let first = number("KVORUM_MONKEY_SEED").unwrap_or(1);
    let mut found = 0;
    for seed in first..first + number("KVORUM_MONKEY_SEEDS").unwrap_or(1) {
        let report = run_monkey(&StepSource::Random { seed, limit }).await?;
        report.save_steps(&output_path(&format!("monkey-{seed}.steps")))?;
        println!("seed {seed}: {report}");
        if !report.findings.is_empty() {
            println!("{}", report.reproduction_commands(seed));
        }
        found += report.findings.len();
    }
    if found > 0 { Err(format!("the monkey has found {found} faults").into()) } else { Ok(()) }
}

/// Replays the steps of a file, and shortens them.
async fn again(from: &Path) -> Outcome {
    let report = run_monkey(&StepSource::Recorded(play::load_steps(from)?)).await?;
    println!("{report}");
    let Some((_, finding)) = report.findings.first().cloned() else { return Ok(()) };
    let short = shorten(report, &finding).await?;
    let file = output_path("monkey-short.steps");
    short.save_steps(&file)?;
    println!("{finding}, in {}:\n{}", file.display(), play::steps_to_json_lines(&short.steps));
    Err("the monkey has found it again".into())
}

/// Shortens the steps that lead to a finding: leaves out parts, ever smaller ones, as long as the
/// finding stays.
async fn shorten(
    found: MonkeyReport,
    finding: &Finding,
) -> Result<MonkeyReport, Box<dyn Error + Send + Sync>> {
    let mut best = found;
    let (mut part, mut tries) = (best.steps.len().div_ceil(2), 0);
    while part > 0 {
        let mut at = 0;
        while at < best.steps.len() && tries < MAX_SHRINK_TRIES {
            let mut steps = best.steps.clone();
            steps.drain(at..(at + part).min(best.steps.len()));
            tries += 1;
            let report = run_monkey(&StepSource::Recorded(steps)).await?;
            if report.findings.iter().any(|(_, other)| other.is_probably_same_bug(finding)) {
                best = report;
                eprintln!("{} steps", best.steps.len());
            } else {
                at += part;
            }
        }
        part = if part == 1 { 0 } else { part.div_ceil(2) };
    }
    Ok(best)
}

fn number<T: FromStr>(variable: &str) -> Option<T> {
    env::var(variable).ok()?.parse().ok()
}
