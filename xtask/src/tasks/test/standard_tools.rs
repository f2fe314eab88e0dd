//! Checks the commands that a Yew developer would try instead of `cargo xtask`. Each compiles the
//! app with its own settings, which takes too long for anything but `cargo xtask test thorough`.

use anyhow::{Result, ensure};

use super::commands;
use super::log::StepLog;
use super::tally;
use crate::tools::browser::Browser;
use crate::tools::{Toolbox, prerequisites};

/// The end-to-end tests that set a key and run a lesson. They serve the app from a subfolder.
const RELEASE_TESTS: [&str; 2] = ["cluster::journey::", "course::lessons::"];

/// Runs the command from the README, and returns the number of tests that passed. The browser gets
/// its settings from `webdriver.json`, because the tests need a laptop's screen size.
pub(super) fn test_with_wasm_pack(toolbox: &Toolbox, log: &mut StepLog) -> Result<u64> {
    let mut command = toolbox.command("wasm-pack")?;
    command.args(["test", "--headless", "--chrome", "--chromedriver"]);
    command.arg(Browser::require()?.driver).args(["-p", "kvorum"]);

    let passed = tally::run(log, &mut command)?;
    ensure!(passed > 0, "wasm-pack didn't run any tests.");
    Ok(passed)
}

/// Builds a release with Trunk and an empty tool cache, and runs a few end-to-end tests on it.
/// Returns the number of tests that passed.
pub(super) fn release_with_trunk(toolbox: &Toolbox, log: &mut StepLog) -> Result<u64> {
    let dist = toolbox.target_folder()?.join("trunk-release");
    let tool_cache = tempfile::tempdir()?;

    // `toolbox` may have the minifiers on its PATH, but here Trunk's hook has to install them.
    let mut trunk = prerequisites::install_for_task(toolbox.root(), prerequisites::for_trunk())?
        .command("trunk")?;
    trunk.args(["build", "--release", "--public-url", "/kvorum/", "--skip-version-check"]);
    trunk.arg("--dist").arg(&dist).env("KVORUM_TOOLS", tool_cache.path()).env_remove("NO_COLOR");
    log.run(&mut trunk)?;

    let mut tests = commands::chromium_test(toolbox, &Browser::for_many_pages()?)?;
    tests.env("KVORUM_DIST", dist).args(["--test", "e2e", "--"]).args(RELEASE_TESTS);
    let passed = tally::run(log, &mut tests)?;
    ensure!(passed > 0, "No tests ran on the release that Trunk built.");
    Ok(passed)
}
