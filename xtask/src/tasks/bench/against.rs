//! `cargo xtask bench --against REVISION`: this version and another one, measured in turns on the
//! same machine.
//!
//! An absolute figure says as much about the machine as about the version: machines differ by a
//! factor of two, and so does a shared one from minute to minute. The ratio between two versions
//! varies less; `docs/dev/benchmarks.md` says how to check one that surprises.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use serde_json::{Value, json};

use super::{COMPRESSED, Report, objects, on_page, optimized, payload, simulation_speed};
use crate::output::steps::Steps;
use crate::tasks::test::commands::driven;
use crate::tools::browser::Browser;
use crate::tools::{Toolbox, output, prerequisites, run as run_command};

/// How often each version is measured; the median counts.
const ROUNDS: usize = 3;

/// The cases of `tests/bench/frames`, each with its number of rounds. The start is already a
/// median of three visits.
const CASES: [(&str, usize); 3] = [("5", ROUNDS), ("51", ROUNDS), ("starting", 1)];

/// Measures both versions, prints how they compare, and writes it to target/against.json. With
/// `is_only_page`, the driver of this version measures both pages.
pub(crate) fn run(root: &Path, revision: &str, is_only_page: bool) -> Result<()> {
    let steps = Steps::new(4 + ROUNDS);
    let (here, browser) = steps.run("set up tools", || prerequisites::to_drive(root))?;
    let there =
        here.beside(steps.run(&format!("check out {revision}"), || check_out(&here, revision))?);
    let versions = [&there, &here];
    let mut sizes = Vec::new();
    for (version, title) in versions.into_iter().zip([revision, "the current version"]) {
        sizes.push(steps.run(&format!("build {title}"), || build(&here, version))?);
    }
    let mut rounds = [Vec::new(), Vec::new()];
    for round in 1..=ROUNDS {
        steps.run(&format!("benchmark both versions, round {round} of {ROUNDS}"), || {
            let mut seen = versions.map(|_| Report::new());
            for (version, seen) in versions.into_iter().zip(&mut seen).filter(|_| !is_only_page) {
                seen.extend(native(version)?);
            }
            for (case, _) in CASES.into_iter().filter(|(_, rounds)| round <= *rounds) {
                for (version, seen) in versions.into_iter().zip(&mut seen) {
                    let driver = if is_only_page { &here } else { version };
                    seen.extend(frames(version, driver, &browser, case)?);
                }
            }
            for (rounds, seen) in rounds.iter_mut().zip(seen) {
                rounds.push(seen);
            }
            Ok(())
        })?;
    }
    steps.finish();
    for (rounds, size) in rounds.iter_mut().zip(sizes) {
        rounds.push(size);
    }
    let [then, now] = rounds;
    let text = serde_json::to_string_pretty(&compared(&then, &now))?;
    fs::write(root.join("target/against.json"), format!("{text}\n"))
        .context("Couldn't write target/against.json.")?;
    println!("{text}");
    Ok(())
}

/// Checks out a revision, and returns its folder. Each commit has its own, so that its build serves
/// the next comparison too.
fn check_out(toolbox: &Toolbox, revision: &str) -> Result<PathBuf> {
    let git = |words: &[&str]| -> Result<String> {
        let mut command = toolbox.command("git")?;
        output(command.args(words))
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

/// Builds the release page as that version does, and measures its size.
fn build(here: &Toolbox, version: &Toolbox) -> Result<Report> {
    run_command(&mut version.cargo(&["xtask", "build"])?)?;
    payload(here, version.root())
}

fn native(version: &Toolbox) -> Result<Report> {
    // Every version has this binary, though not in the same package.
    let mut command = optimized(version, "run")?;
    command.args(["--bin", "headless", "--"]);
    simulation_speed(command)
}

/// Measures a case on the compressed page of `version`, with the tests of the version `driver`.
fn frames(version: &Toolbox, driver: &Toolbox, browser: &Browser, case: &str) -> Result<Report> {
    // Version 0.6.0 and earlier call the folder `tests/measure`.
    let has_single_program =
        ["tests/bench", "tests/measure"].iter().any(|folder| driver.root().join(folder).exists());
    let manifest = fs::read_to_string(driver.root().join("Cargo.toml"))?;
    let mut command = if manifest.contains("name = \"measure\"") {
        // In these versions, the `bench` target still has its old name.
        let mut command = driven(driver, browser)?;
        command.args(["--quiet", "--test", "measure", "--", "frames"]);
        command
    } else if has_single_program {
        on_page(driver, browser, "frames")?
    } else {
        // Older versions have a test program for each measurement.
        let mut command = driver.cargo(&["test", "--locked", "--quiet", "--test", "frames"])?;
        // Their driver would end only Debian's script, and the browser would disturb all later
        // measurements.
        command.env("CHROMIUM", browser.without_script()).env("CHROMEDRIVER", &browser.driver);
        command
    };
    command.env("KVORUM_DIST", version.root().join(COMPRESSED));
    objects(&output(command.env("KVORUM_CASE", case))?)
}

/// The medians of each figure that both versions have, and their ratio.
fn compared(then: &[Report], now: &[Report]) -> Value {
    let names = then.iter().flat_map(Report::keys);
    let figures = names.filter_map(|name| {
        let (then, now) = (median(then, name)?, median(now, name)?);
        let ratio = (now / then * 100.0).round() / 100.0;
        Some((name.clone(), json!({ "then": then, "now": now, "ratio": ratio })))
    });
    Value::Object(figures.collect())
}

fn median(rounds: &[Report], name: &str) -> Option<f64> {
    let mut seen: Vec<f64> = rounds.iter().filter_map(|round| round.get(name)?.as_f64()).collect();
    seen.sort_unstable_by(f64::total_cmp);
    seen.get(seen.len() / 2).copied()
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
        assert_eq!(compared(&then, &now), expected);
    }
}
