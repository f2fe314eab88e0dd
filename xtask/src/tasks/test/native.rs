//! The steps that test Kvorum without a browser.
//!
//! A test that's too slow for CI or needs more than Rust is marked `#[ignore]`, so a plain
//! `cargo test` skips it. `diagnosis`, `labs`, and `outside` run some of those tests by name, and
//! `processes` runs all the others.

use std::env;
use std::process::Command;

use anyhow::Result;

use super::clippy;
use super::commands::{self, Compiler};
use super::job::Job;
use super::sets::Set;
use crate::tools::etcd_3_5;
use crate::tools::prerequisites::Prerequisite;

/// Parts of the names of the tests that need Go.
const LAB_TESTS: [&str; 3] =
    ["test_command::lab::", "go_standard_library", "saved_copies_of_a_run_replay_identically"];

/// Parts of the names of the tests that make long searches for a program's mistakes.
const DIAGNOSIS_TESTS: [&str; 9] = [
    "raft::mutants::",
    "raft::names::",
    "raft::snapshots::",
    "raft::steered::",
    "raft::students::",
    "committing_entries_that_the_leader_has_not_confirmed",
    "a_raft_that_saves_nothing_is_killed",
    "an_excluded_fault_is_not_injected",
    "test_and_replay_both_show_the_causes_of_a_stall",
];

/// The test that reads the file whose path is in [`TRACE_VARIABLE`].
const OUTSIDE_TEST: &str = "raft_trace::the_example_of_the_library";
const TRACE_VARIABLE: &str = "KVORUM_ETCD_RAFT_TRACE";

/// The tests of everything that differs between etcd versions: the API, options, and messages.
const ETCD_VERSION_TESTS: [&str; 9] = [
    "web_pages::",
    "credentials::",
    "lifetimes::",
    "endpoints::a_read",
    "rejections::",
    "settings::",
    "api::",
    "hosts::",
    "restore::",
];

fn cargo_test(job: &Job<'_>, set: Set) -> Result<Command> {
    commands::test(job.toolbox, set, job.compiler)
}

pub(super) fn test_app_and_core(job: &mut Job<'_>) -> Result<()> {
    // `--tests` leaves out the examples, which only the `commands` step runs.
    let app = job.test(cargo_test(job, Set::App)?.arg("--tests"), &[], &[]);
    let core = job.test(&mut cargo_test(job, Set::Core)?, &[], &[]);
    app.and(core)
}

pub(super) fn test_crates(job: &mut Job<'_>) -> Result<()> {
    job.test(&mut cargo_test(job, Set::Crates)?, &[], &[])
}

pub(super) fn test_commands(job: &mut Job<'_>) -> Result<()> {
    job.log.run(&mut commands::build_examples(job.toolbox, Set::App)?)?;
    job.test(&mut cargo_test(job, Set::Commands)?, &[], &[])
}

pub(super) fn test_processes(job: &mut Job<'_>) -> Result<()> {
    let mut options = vec!["--ignored", "--skip", OUTSIDE_TEST];
    options.extend(LAB_TESTS.iter().chain(&DIAGNOSIS_TESTS).flat_map(|name| ["--skip", name]));

    job.log.run(&mut commands::build_examples(job.toolbox, Set::Commands)?)?;
    let crates = job.test(cargo_test(job, Set::Crates)?.arg("--tests"), &options, &[]);
    let commands = job.test(cargo_test(job, Set::Commands)?.arg("--tests"), &options, &[]);
    crates.and(commands)
}

pub(super) fn test_diagnosis(job: &mut Job<'_>) -> Result<()> {
    let mut command = cargo_test(job, Set::Commands)?;
    job.test(
        command.args(["--test", "programs", "--test", "cli"]),
        &["--ignored"],
        &DIAGNOSIS_TESTS,
    )
}

/// Runs the tests that need Go. It also lints the code that calls Wasmtime, which no step in CI
/// compiles.
pub(super) fn test_labs(job: &mut Job<'_>) -> Result<()> {
    let mut command = commands::test(job.toolbox, Set::Labs, Compiler::Clippy)?;
    job.test(command.arg("--tests"), &["--ignored"], &LAB_TESTS)?;
    clippy::reject_warnings(&job.log)
}

pub(super) fn for_outside_trace() -> Vec<Prerequisite> {
    let path = env::var(TRACE_VARIABLE).ok().filter(|path| !path.is_empty());
    vec![Prerequisite::File {
        variable: TRACE_VARIABLE,
        path,
        origin: "tla/example.ndjson from https://github.com/etcd-io/raft",
    }]
}

pub(super) fn test_outside_trace(job: &mut Job<'_>) -> Result<()> {
    job.test(cargo_test(job, Set::Crates)?.arg("--tests"), &["--ignored"], &[OUTSIDE_TEST])
}

pub(super) fn test_etcd(job: &mut Job<'_>) -> Result<()> {
    let mut command = etcd_test(job)?;
    job.test(command.env("ETCD", job.toolbox.find_executable("etcd")?), &[], &[])
}

pub(super) fn test_etcd_3_5(job: &mut Job<'_>) -> Result<()> {
    let mut command = etcd_test(job)?;
    command.env("ETCD", etcd_3_5().cached_program()?);
    job.test(&mut command, &["--include-ignored"], &ETCD_VERSION_TESTS)
}

fn etcd_test(job: &Job<'_>) -> Result<Command> {
    let mut command = cargo_test(job, Set::Commands)?;
    command.args(["--test", "etcd", "--test", "store"]);
    command.env("ETCDCTL", job.toolbox.find_executable("etcdctl")?);
    Ok(command)
}

/// Tests and lints the tool that downloads a browser's driver.
pub(super) fn test_downloader(job: &mut Job<'_>) -> Result<()> {
    job.test(&mut commands::test_downloader(job.toolbox)?, &[], &[])?;
    clippy::reject_warnings(&job.log)
}
