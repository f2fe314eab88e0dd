//! The commands behind the test steps, and behind the tasks that drive a browser.

use std::env::consts::EXE_SUFFIX;
use std::fs;
use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context, Result};
use serde_json::json;

use crate::build::{PAGE, RELEASE_PROFILE, set_release_flags};
use crate::serve::PROGRAMS;
use crate::tools::browser::Browser;
use crate::tools::other_browsers::OtherBrowsers;
use crate::tools::{Toolbox, WASM_TARGET, axe, output, run as run_command};

/// `cargo test` for the workspace without xtask. For a single package, cargo would choose other features of the same
/// libraries, and compile nearly all of them again.
///
/// If Clippy is installed, it compiles the workspace's packages, and so lints them in the same pass. Only the lint step
/// fails on its warnings, so that tests can run on untidy code.
pub(crate) fn test(toolbox: &Toolbox) -> Result<Command> {
    linted(toolbox, &["test", "--locked", "--workspace", "--exclude", "xtask"])
}

/// `cargo test` for xtask, in the folder in which `cargo xtask` has already compiled its libraries.
pub(crate) fn test_chores(toolbox: &Toolbox) -> Result<Command> {
    linted(toolbox, &["test", "--locked", "--package", "xtask", "--profile", "chores"])
}

/// Builds the example programs, which tests start as nodes. `cargo test` builds them only if it names no target.
pub(crate) fn examples(toolbox: &Toolbox) -> Result<Command> {
    linted(toolbox, &["build", "--locked", "--workspace", "--exclude", "xtask", "--examples"])
}

/// Checks the one package that has other code in the hub of `cargo xtask serve` than in the tests.
pub(crate) fn lab_without_runtime(toolbox: &Toolbox) -> Result<Command> {
    linted(toolbox, &["check", "--locked", "--package", "kvorum-lab", "--no-default-features"])
}

fn linted(toolbox: &Toolbox, words: &[&str]) -> Result<Command> {
    let mut command = toolbox.cargo(words)?;
    if let Some(clippy) = clippy(toolbox)? {
        // Not an environment variable: a cargo started by a test would inherit that, and recompile the whole workspace.
        command.arg("--config").arg(format!("build.rustc-workspace-wrapper={clippy:?}"));
    }
    Ok(command)
}

/// The path of `clippy-driver`, which replaces the compiler as in `cargo clippy`; `None` if it is not installed.
pub(crate) fn clippy(toolbox: &Toolbox) -> Result<Option<PathBuf>> {
    let folder = output(toolbox.command("rustc")?.args(["--print", "sysroot"]))?;
    let driver = PathBuf::from(folder.trim()).join(format!("bin/clippy-driver{EXE_SUFFIX}"));
    Ok(driver.exists().then_some(driver))
}

/// Checks `deny.toml`. Known vulnerabilities would need a database that is not in any registry.
pub(crate) fn deny(toolbox: &Toolbox) -> Result<Command> {
    let mut command = toolbox.command("cargo-deny")?;
    command.args(["--workspace", "--locked", "check", "licenses", "bans", "sources"]);
    Ok(command)
}

/// `cargo test` for the page in headless Chrome, with `wasm-bindgen-test`. It has the profile and the flags of the release
/// page, so that both share their libraries.
pub(crate) fn in_browser(toolbox: &Toolbox) -> Result<Command> {
    let browser = Browser::found()?;
    let capabilities = json!({
        "goog:chromeOptions": { "binary": browser.chromium, "args": CHROME_ARGUMENTS },
        // The runner asks the page for its output, and a test may keep the page busy for a while.
        "timeouts": { "script": BROWSER_TIMEOUT_S * 1_000 },
    });
    let file = toolbox.target()?.join("webdriver.json");
    fs::write(&file, capabilities.to_string()).context("webdriver.json can't be written.")?;
    let mut command = toolbox.cargo(&["test", "--locked"])?;
    command.args(PAGE);
    set_release_flags(command.args(["--profile", RELEASE_PROFILE, "--target", WASM_TARGET]));
    command.env("CHROMEDRIVER", &browser.driver).env("WASM_BINDGEN_TEST_WEBDRIVER_JSON", file);
    // The runner would prefer these to Chrome's driver.
    command.env_remove("GECKODRIVER").env_remove("SAFARIDRIVER");
    command.env("WASM_BINDGEN_TEST_TIMEOUT", BROWSER_TIMEOUT_S.to_string());
    Ok(command)
}

/// [`in_browser`] without optimizing the app itself, which would take longer than the tests.
pub(crate) fn test_in_browser(toolbox: &Toolbox) -> Result<Command> {
    let mut command = in_browser(toolbox)?;
    command.arg("--config").arg(format!("profile.{RELEASE_PROFILE}.package.kvorum.opt-level=0"));
    Ok(command)
}

/// The time for all tests of a target in the browser.
const BROWSER_TIMEOUT_S: u32 = 600;

/// A laptop's window, and no requests to other hosts. The runner adds the flags for a headless browser.
const CHROME_ARGUMENTS: [&str; 8] = [
    // The runner kills the driver without ending its session. Chrome ends when this pipe closes.
    "--remote-debugging-pipe",
    "--window-size=1440,900",
    "--disable-gpu",
    "--disable-quic",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
];

/// The arguments of `cargo test` that run a measurement of `tests/measure`.
pub(crate) fn measurement(name: &str) -> [&str; 5] {
    ["--quiet", "--test", "measure", "--", name]
}

/// A `cargo test` with a real etcd.
pub(crate) fn with_etcd(toolbox: &Toolbox) -> Result<Command> {
    let mut command = test(toolbox)?;
    command.env("ETCD", toolbox.file("etcd")?);
    Ok(command)
}

pub(crate) fn end_to_end(toolbox: &Toolbox) -> Result<Command> {
    run_command(examples(toolbox)?.arg("--quiet"))?;
    let mut command = driven(toolbox, &Browser::found()?)?;
    command.env("ETCD", toolbox.file("etcd")?).env("ETCDCTL", toolbox.file("etcdctl")?);
    Ok(command)
}

pub(crate) fn in_other_engines(toolbox: &Toolbox) -> Result<Command> {
    let engines = OtherBrowsers::found()?;
    let mut command = on_page(toolbox)?;
    command.env("FIREFOX", &engines.firefox).env("GECKODRIVER", toolbox.file("geckodriver")?);
    command.env("MINIBROWSER", &engines.mini_browser).env("WEBKITDRIVER", &engines.webkit_driver);
    command.env("XVFB", &engines.screen);
    Ok(command)
}

/// A `cargo test` that drives Chromium on the release page, and starts the hub where it needs one.
pub(crate) fn driven(toolbox: &Toolbox, browser: &Browser) -> Result<Command> {
    // Building the hub's tests also builds its binary, with the features that all tests share.
    run_command(test(toolbox)?.args(["--test", "hub", "--no-run", "--quiet"]))?;
    let mut command = on_page(toolbox)?;
    command.env("CHROMIUM", &browser.chromium).env("CHROMEDRIVER", &browser.driver);
    command.env(PROGRAMS, toolbox.target()?.join("debug")).env("KVORUM_AXE", axe().file()?);
    Ok(command)
}

/// A `cargo test` on the release page.
fn on_page(toolbox: &Toolbox) -> Result<Command> {
    let mut command = test(toolbox)?;
    // A failing test prints what the page shows. A backtrace would only bury that under the driver's calls.
    command.env("KVORUM_DIST", toolbox.root().join("dist")).env("RUST_BACKTRACE", "0");
    Ok(command)
}
