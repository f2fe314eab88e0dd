//! The commands behind the test steps, and behind the tasks that drive a browser.

use std::env::consts::EXE_SUFFIX;
use std::fs;
use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context, Result};
use serde_json::json;

use super::sets::Set;
use crate::app::build::cargo_for_page;
use crate::tasks::serve::{PROGRAMS, running_copy};
use crate::tools::browser::{Browser, DOWNLOADER};
use crate::tools::other_browsers::OtherBrowsers;
use crate::tools::workspace_tools::{self, OwnTool};
use crate::tools::{Toolbox, axe, bindgen, output, run as run_command, rust};

/// The compiler of the workspace's packages.
#[derive(Clone, Copy)]
pub(super) enum Compiler {
    Rustc,
    /// Clippy lints them in the same pass, if it has the pinned version. Only the lint step fails
    /// on its warnings, so that tests can run on untidy code.
    Clippy,
}

/// `cargo test` for the packages of a set.
pub(super) fn test(toolbox: &Toolbox, set: Set, compiler: Compiler) -> Result<Command> {
    let mut command = toolbox.cargo(&["test", "--locked"])?;
    command.args(set.packages());
    match compiler {
        Compiler::Rustc => Ok(command),
        Compiler::Clippy => linted(toolbox, command),
    }
}

/// `cargo test` for the packages of the extended set.
pub(crate) fn test_extended(toolbox: &Toolbox) -> Result<Command> {
    test(toolbox, Set::Extended, Compiler::Clippy)
}

/// `cargo test` for xtask, in the folder in which `cargo xtask` has already compiled its libraries.
pub(super) fn test_chores(toolbox: &Toolbox) -> Result<Command> {
    // The tests relink xtask, which is the program that's running right now.
    if cfg!(windows) {
        let target = toolbox.target()?;
        running_copy::move_aside(&target.join("chores/xtask.exe"), &target.join("running"))?;
    }
    linted(toolbox, workspace_tools::cargo(toolbox, "test")?)
}

/// `cargo test` for the downloader of drivers, whose libraries the extended set has compiled
/// already, except for those of TLS.
pub(super) fn test_downloader(toolbox: &Toolbox) -> Result<Command> {
    let mut command = test_extended(toolbox)?;
    command.args(["--features", &format!("{DOWNLOADER}/download")]);
    Ok(command)
}

/// Builds the tools that have no tests.
pub(super) fn untested_tools(toolbox: &Toolbox) -> Result<Command> {
    let mut command = bindgen::command(toolbox)?;
    command.args(["--bin", OwnTool::Wasm.name()]);
    linted(toolbox, command)
}

/// Builds the example programs, which tests start as nodes. `cargo test` builds them only if it
/// names no target.
pub(crate) fn examples(toolbox: &Toolbox) -> Result<Command> {
    let mut command = toolbox.cargo(&["build", "--locked", "--examples"])?;
    command.args(Set::Extended.packages());
    linted(toolbox, command)
}

/// Lets `clippy-driver` replace the compiler, as in `cargo clippy`.
fn linted(toolbox: &Toolbox, mut command: Command) -> Result<Command> {
    if rust::has_pinned_clippy() {
        let folder = output(toolbox.command("rustc")?.args(["--print", "sysroot"]))?;
        let clippy = PathBuf::from(folder.trim()).join(format!("bin/clippy-driver{EXE_SUFFIX}"));
        // Not an environment variable: a cargo started by a test would inherit that, and recompile
        // the whole workspace.
        command.arg("--config").arg(format!("build.rustc-workspace-wrapper={clippy:?}"));
    }
    Ok(command)
}

/// Checks the layout of the app's markup. Like rustfmt, yew-fmt follows the modules from the root.
pub(super) fn check_markup(toolbox: &Toolbox) -> Result<Command> {
    let mut command = toolbox.command("yew-fmt")?;
    command.args(["--check", "--edition", "2024", "src/main.rs"]);
    Ok(command)
}

/// Checks `deny.toml`. Known vulnerabilities would need a database that is not in any registry.
pub(super) fn deny(toolbox: &Toolbox) -> Result<Command> {
    let mut command = toolbox.command("cargo-deny")?;
    command.args(["--workspace", "--locked", "check", "licenses", "bans", "sources"]);
    Ok(command)
}

/// Builds the API documentation, and fails on a broken link or any other warning. Private items are
/// included, because most of the crates' explanations are attached to them.
pub(super) fn document(toolbox: &Toolbox) -> Result<Command> {
    let mut command = toolbox.cargo(&["doc", "--locked", "--no-deps", "--keep-going"])?;
    command.args(["--workspace", "--features=kvorum/page", "--document-private-items"]);
    command.env("RUSTDOCFLAGS", "--deny warnings");
    Ok(command)
}

/// Builds the command that runs the app's `wasm-bindgen-test` tests in headless Chrome. The tests reuse
/// most of the libraries compiled for the app in `profile`, but Yew is compiled again with its `test` feature.
pub(crate) fn in_browser(toolbox: &Toolbox, profile: &str) -> Result<Command> {
    let (browser, folder) = (Browser::found()?, toolbox.target()?);
    fs::create_dir_all(&folder)?;
    let mut capabilities = browser.capabilities(&folder)?;
    // The runner asks the page for its output, and a test may keep the page busy for a while.
    capabilities["timeouts"] = json!({ "script": BROWSER_TIMEOUT_S * 1_000 });
    let file = folder.join("webdriver.json");
    fs::write(&file, capabilities.to_string()).context("Couldn't write webdriver.json.")?;
    let mut command = cargo_for_page(toolbox, "test", profile)?;
    // The runner takes the first of these that is set.
    command.env_remove("GECKODRIVER").env_remove("SAFARIDRIVER").env_remove("CHROMEDRIVER");
    command.env(browser.brand.variable(), &browser.driver);
    command.env("WASM_BINDGEN_TEST_WEBDRIVER_JSON", file);
    command.env("WASM_BINDGEN_TEST_TIMEOUT", BROWSER_TIMEOUT_S.to_string());
    Ok(command)
}

/// The time for all tests of a target in the browser.
const BROWSER_TIMEOUT_S: u32 = 600;

/// The arguments of `cargo test` that run a measurement of `tests/bench`.
pub(crate) fn measurement(name: &str) -> [&str; 5] {
    ["--quiet", "--test", "bench", "--", name]
}

pub(super) fn end_to_end(toolbox: &Toolbox) -> Result<Command> {
    run_command(examples(toolbox)?.arg("--quiet"))?;
    // These tests come with the binaries that `cargo xtask serve` would otherwise have to build:
    // `dev-hub` and `js-engine`.
    for (set, name) in [(Set::Playground, "hub"), (Set::Extended, "programs")] {
        run_command(
            test(toolbox, set, Compiler::Clippy)?.args(["--test", name, "--no-run", "--quiet"]),
        )?;
    }
    let mut command = driven(toolbox, &Browser::for_many_pages()?)?;
    command.env("ETCD", toolbox.file("etcd")?).env("ETCDCTL", toolbox.file("etcdctl")?);
    Ok(command)
}

pub(super) fn in_other_engines(toolbox: &Toolbox) -> Result<Command> {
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
    run_command(test_extended(toolbox)?.args(["--test", "hub", "--no-run", "--quiet"]))?;
    let mut command = on_page(toolbox)?;
    command.env("CHROMIUM", &browser.chromium).env("CHROMEDRIVER", &browser.driver);
    command.env("KVORUM_AXE", axe().file()?);
    Ok(command)
}

/// A `cargo test` on the release page.
fn on_page(toolbox: &Toolbox) -> Result<Command> {
    let mut command = test_extended(toolbox)?;
    command.env(PROGRAMS, toolbox.target()?.join("debug"));
    // A failing test prints what the page shows. A backtrace would only bury that under the
    // driver's calls.
    command.env("KVORUM_DIST", toolbox.root().join("dist")).env("RUST_BACKTRACE", "0");
    Ok(command)
}
