//! `cargo xtask bench --against REVISION` compares the current version with another one, by
//! measuring them alternately on the same machine.
//!
//! An absolute result says as much about the machine as about the code. Machines differ by a factor
//! of two, and a shared machine varies that much from minute to minute. The ratio between two
//! versions is more stable. If one surprises you, see `docs/dev/benchmarks.md` for how to check it.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use serde_json::{Value, json};

use super::{
    COMPRESSED_FOLDER, Report, browser_measurement, download_size, optimized_cargo, run_benchmark,
    simulation_speed,
};
use crate::output::steps::Steps;
use crate::tools::browser::Browser;
use crate::tools::{Toolbox, capture_output, prerequisites, run as run_command};

/// How many times each version is measured. The median is reported.
const ROUNDS: usize = 3;

/// The cases in `tests/bench/frames`, and how many rounds to run each for. `starting` needs only
/// one, because it already reports the median of three page loads.
const FRAME_CASES: [(&str, usize); 3] = [("5", ROUNDS), ("51", ROUNDS), ("starting", 1)];

/// One of the two versions being compared.
struct Version<'a> {
    /// Runs commands in this version's checkout.
    toolbox: &'a Toolbox,
    /// The results so far. A name can appear in several reports, once for each round.
    reports: Vec<Report>,
}

/// Measures both versions, prints the comparison, and saves it to `target/against.json`. With
/// `is_app_only`, native speed is skipped.
pub(crate) fn run(root: &Path, revision: &str, is_app_only: bool) -> Result<()> {
    let steps = Steps::new(4 + ROUNDS);
    let (current, browser) =
        steps.run("set up tools", || prerequisites::install_for_browser_automation(root))?;
    let checkout = steps.run(&format!("check out {revision}"), || check_out(&current, revision))?;
    let baseline = current.with_root(checkout);

    let mut versions =
        [&baseline, &current].map(|toolbox| Version { toolbox, reports: Vec::new() });
    let mut sizes = Vec::new();
    for (version, title) in versions.iter().zip([revision, "the current version"]) {
        sizes.push(steps.run(&format!("build {title}"), || build_app(&current, version.toolbox))?);
    }

    for round in 1..=ROUNDS {
        steps.run(&format!("benchmark both versions, round {round} of {ROUNDS}"), || {
            measure_round(&current, &mut versions, &browser, round, is_app_only)
        })?;
    }
    steps.finish();

    for (version, size) in versions.iter_mut().zip(sizes) {
        version.reports.push(size);
    }
    let [then, now] = versions;
    let text = serde_json::to_string_pretty(&compare_medians(&then.reports, &now.reports))?;
    fs::write(root.join("target/against.json"), format!("{text}\n"))
        .context("Couldn't write target/against.json.")?;
    println!("{text}");
    Ok(())
}

/// Adds one round's report to each version. The versions take turns at each measurement, so that a
/// change in the machine's speed affects them both.
fn measure_round(
    current: &Toolbox,
    versions: &mut [Version; 2],
    browser: &Browser,
    round: usize,
    is_app_only: bool,
) -> Result<()> {
    let mut reports = [Report::new(), Report::new()];
    if !is_app_only {
        for (version, report) in versions.iter().zip(&mut reports) {
            report.extend(native_speed(version.toolbox)?);
        }
    }

    for (case, _) in FRAME_CASES.into_iter().filter(|(_, rounds)| round <= *rounds) {
        for (version, report) in versions.iter().zip(&mut reports) {
            report.extend(measure_frames(current, version, browser, case)?);
        }
    }

    for (version, report) in versions.iter_mut().zip(reports) {
        version.reports.push(report);
    }
    Ok(())
}

/// Checks out a revision and returns its folder. Each commit gets its own folder, so that later
/// comparisons can reuse its build.
fn check_out(toolbox: &Toolbox, revision: &str) -> Result<PathBuf> {
    let git = |arguments: &[&str]| -> Result<String> {
        let mut command = toolbox.command("git")?;
        capture_output(command.args(arguments))
    };

    let commit = git(&["rev-parse", "--verify", &format!("{revision}^{{commit}}")])?;
    let folder = toolbox.root().join("target/against").join(commit.trim());
    let path = folder.to_string_lossy();

    if !folder.join(".git").exists() {
        git(&["clone", "--quiet", "--no-checkout", ".", &path])?;
    }
    git(&["-C", &path, "checkout", "--quiet", "--force", "--detach", commit.trim()])?;
    Ok(folder)
}

/// Builds a version's app with that version's own xtask, and measures its size with the current
/// version's tools.
fn build_app(current: &Toolbox, version: &Toolbox) -> Result<Report> {
    run_command(&mut version.cargo(&["xtask", "build"])?)?;
    download_size(current, version.root())
}

fn native_speed(version: &Toolbox) -> Result<Report> {
    let mut command = optimized_cargo(version, "run")?;
    command.args(["--bin", "kvorum", "--"]).env("KVORUM_PAGE_ARCHIVE", "");
    simulation_speed(command)
}

/// Runs one of [`FRAME_CASES`] on a version's compressed app, with the current version's tests.
fn measure_frames(
    current: &Toolbox,
    version: &Version,
    browser: &Browser,
    case: &str,
) -> Result<Report> {
    let mut command = browser_measurement(current, browser, "frames")?;
    command.env("KVORUM_DIST", version.toolbox.root().join(COMPRESSED_FOLDER));
    run_benchmark(command.env("KVORUM_CASE", case))
}

/// For each result that both versions have, returns the two medians and their ratio, which is
/// rounded to two decimal places.
fn compare_medians(then: &[Report], now: &[Report]) -> Value {
    let names = then.iter().flat_map(Report::keys);
    let comparisons = names.filter_map(|name| {
        let then = median(then, name)?;
        let now = median(now, name)?;
        let ratio = (now / then * 100.0).round() / 100.0;
        Some((name.clone(), json!({ "then": then, "now": now, "ratio": ratio })))
    });
    Value::Object(comparisons.collect())
}

/// The median of the result called `name`, among the reports that have it.
fn median(reports: &[Report], name: &str) -> Option<f64> {
    let mut values: Vec<f64> =
        reports.iter().filter_map(|report| report.get(name)?.as_f64()).collect();
    values.sort_unstable_by(f64::total_cmp);
    values.get(values.len() / 2).copied()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_both_have_is_compared_by_its_median() {
        let report = |text: &str| serde_json::from_str::<Report>(text).unwrap();
        let then = [r#"{"a": 1, "gone": 5}"#, r#"{"a": 90}"#, r#"{"a": 2}"#].map(report);
        let now = [r#"{"a": 3, "new": 5}"#, r#"{"a": 3}"#, r#"{"a": 0}"#].map(report);
        let expected = json!({ "a": { "then": 2.0, "now": 3.0, "ratio": 1.5 } });
        assert_eq!(compare_medians(&then, &now), expected);
    }
}
