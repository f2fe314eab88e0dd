//! Runs long sessions of the monkey from the end-to-end tests, and replays the ones that found
//! something. `cargo xtask monkey` controls it through these environment variables:
//!
//! | Variable | Meaning |
//! |---|---|
//! | `KVORUM_MONKEY_SEED` | The first seed. |
//! | `KVORUM_MONKEY_SEEDS` | How many consecutive seeds to run. |
//! | `KVORUM_MONKEY_SECONDS` | Run each seed for this long, and continue after a finding. |
//! | `KVORUM_MONKEY_STEPS` | Otherwise, run this many steps, and stop at the first finding. |
//! | `KVORUM_MONKEY_REPLAY` | Replay the steps in this file, and shrink them. |
//! | `KVORUM_MONKEY_BENCH` | Print the measurements for `cargo xtask bench`. |

mod bench;

use std::env;
use std::path::Path;
use std::str::FromStr;
use std::time::Duration;

use driver::Outcome;
use driver::monkey::play::{self, MonkeyReport, SessionLimit, StepSource};
use driver::monkey::snapshot::Finding;
use driver::monkey::{output_path, run_monkey};

const DEFAULT_STEPS: usize = 500;

/// Each attempt replays the steps in a browser, so shrinking has to stop at some point.
const MAX_SHRINK_ATTEMPTS: usize = 80;

pub(crate) async fn run() -> Outcome {
    if let Some(file) = env::var_os("KVORUM_MONKEY_REPLAY") {
        return replay_and_shrink(Path::new(&file)).await;
    }
    if env::var_os("KVORUM_MONKEY_BENCH").is_some() {
        return bench::run().await;
    }
    run_random_sessions().await
}

/// Runs a session for each seed and saves its steps. Fails if any of them has a finding.
async fn run_random_sessions() -> Outcome {
    let limit = match number_from_env("KVORUM_MONKEY_SECONDS") {
        Some(seconds) => SessionLimit::Time(Duration::from_secs(seconds)),
        None => {
            SessionLimit::Steps(number_from_env("KVORUM_MONKEY_STEPS").unwrap_or(DEFAULT_STEPS))
        }
    };
    let first_seed: u64 = number_from_env("KVORUM_MONKEY_SEED").unwrap_or(1);
    let seed_count: u64 = number_from_env("KVORUM_MONKEY_SEEDS").unwrap_or(1);

    let mut finding_count = 0;
    for seed in first_seed..first_seed + seed_count {
        let report = run_monkey(&StepSource::Random { seed, limit }).await?;
        report.save_steps(&output_path(&format!("monkey-{seed}.steps")))?;

        println!("seed {seed}: {report}");
        if !report.findings.is_empty() {
            println!("{}", report.reproduction_commands(seed));
        }
        finding_count += report.findings.len();
    }

    if finding_count > 0 {
        return Err(format!("The monkey found {finding_count} problems.").into());
    }
    Ok(())
}

/// Replays saved steps. If they lead to a finding, saves a shorter version of them and fails.
async fn replay_and_shrink(steps_file: &Path) -> Outcome {
    let report = run_monkey(&StepSource::Recorded(play::load_steps(steps_file)?)).await?;
    println!("{report}");
    let Some((_, finding)) = report.findings.first().cloned() else { return Ok(()) };

    let shrunk = shrink(report, &finding).await?;
    let shrunk_file = output_path("monkey-short.steps");
    shrunk.save_steps(&shrunk_file)?;

    let json_lines = play::steps_to_json_lines(&shrunk.steps);
    println!("{finding}, in {}:\n{json_lines}", shrunk_file.display());
    Err("The monkey reproduced the problem.".into())
}

/// Tries removing ever smaller chunks of a session's steps, from half of them down to one, and
/// returns the shortest session that still has the same finding.
async fn shrink(original: MonkeyReport, finding: &Finding) -> Outcome<MonkeyReport> {
    let mut shortest = original;
    let mut chunk_size = shortest.steps.len().div_ceil(2);
    let mut attempts = 0;

    while chunk_size > 0 {
        let mut chunk_start = 0;
        while chunk_start < shortest.steps.len() && attempts < MAX_SHRINK_ATTEMPTS {
            let mut steps = shortest.steps.clone();
            let chunk_end = (chunk_start + chunk_size).min(steps.len());
            steps.drain(chunk_start..chunk_end);

            attempts += 1;
            let report = run_monkey(&StepSource::Recorded(steps)).await?;
            if report.findings.iter().any(|(_, other)| other.is_probably_same_bug(finding)) {
                // The next chunk has moved into this one's place, so `chunk_start` stays the same.
                shortest = report;
                eprintln!("{} steps", shortest.steps.len());
            } else {
                chunk_start += chunk_size;
            }
        }
        chunk_size = if chunk_size == 1 { 0 } else { chunk_size.div_ceil(2) };
    }
    Ok(shortest)
}

fn number_from_env<T: FromStr>(variable: &str) -> Option<T> {
    env::var(variable).ok()?.parse().ok()
}
