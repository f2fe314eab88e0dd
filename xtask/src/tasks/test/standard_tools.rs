//! Checks the commands that a Yew developer would try instead of `cargo xtask`. Each compiles the
//! app again.

use anyhow::{Result, ensure};

use super::browsers::TRUNK;
use super::commands;
use super::job::Job;
use super::sets::Set;
use crate::tools::browser::Browser;
use crate::tools::{oldest_trunk, prerequisites};

/// The end-to-end tests that set a key and run a lesson. They serve the app from a subfolder.
const RELEASE_TESTS: [&str; 2] = ["cluster::journey::", "course::lessons::"];

pub(super) fn serve_with_oldest_trunk(job: &mut Job<'_>) -> Result<()> {
    // Trunk runs offline, and reads the manifests of every platform's dependencies.
    job.log.run(&mut job.toolbox.cargo(&["fetch", "--locked"])?)?;

    let mut command = commands::end_to_end_test(job.toolbox)?;
    command.env("TRUNK", oldest_trunk().cached_program()?);
    job.test(&mut command, &["--ignored"], &["trunk::plain_trunk_serve"])
}

/// Also tests that `cargo xtask serve` can hand over to Trunk.
pub(super) fn serve_with_latest_trunk(job: &mut Job<'_>) -> Result<()> {
    job.log.run(&mut job.toolbox.cargo(&["fetch", "--locked"])?)?;

    let mut command = commands::end_to_end_test(job.toolbox)?;
    command.env("TRUNK", job.toolbox.find_executable("trunk")?);
    // The tests use the same port.
    job.test(&mut command, &["--ignored", "--test-threads=1"], &[TRUNK])
}

/// Runs the command from the README. The browser gets its settings from `webdriver.json`, because
/// the tests need a laptop's screen size.
pub(super) fn test_with_wasm_pack(job: &mut Job<'_>) -> Result<()> {
    let mut command = job.toolbox.command("wasm-pack")?;
    command.args(["test", "--headless", "--chrome", "--chromedriver"]);
    command.arg(Browser::require()?.driver).args(["-p", "kvorum"]);

    job.log.run(&mut command)?;
    ensure!(job.log.passed_tests() > 0, "wasm-pack didn't run any tests.");
    Ok(())
}

/// Builds a release with Trunk and an empty tool cache, and runs a few end-to-end tests on it.
pub(super) fn release_with_trunk(job: &mut Job<'_>) -> Result<()> {
    let toolbox = job.toolbox;
    let dist = toolbox.target_folder()?.join("trunk-release");
    let tool_cache = tempfile::tempdir()?;

    // `toolbox` may have the minifiers on its PATH, but here Trunk's hook has to install them.
    let mut trunk = prerequisites::install_for_task(toolbox.root(), prerequisites::for_trunk())?
        .command("trunk")?;
    trunk.args(["build", "--release", "--public-url", "/kvorum/", "--skip-version-check"]);
    trunk.arg("--dist").arg(&dist).env("KVORUM_TOOLS", tool_cache.path()).env_remove("NO_COLOR");
    job.log.run(&mut trunk)?;

    let mut tests = commands::chromium_test(toolbox, &Browser::for_many_pages()?, Set::Commands)?;
    tests.env("KVORUM_DIST", dist).args(["--test", "e2e"]);
    job.test(&mut tests, &["--include-ignored"], &RELEASE_TESTS)
}
