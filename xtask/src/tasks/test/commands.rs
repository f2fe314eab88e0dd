//! Constructs the commands that the test steps run. The benchmarks and the other tasks that drive
//! a browser use them too.

use std::env::consts::EXE_SUFFIX;
use std::fs;
use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context, Result};
use serde_json::json;

pub(crate) use super::sets::Set;
use crate::app::build::cargo_for_app;
use crate::tasks::serve::{PREBUILT_BINARIES_ENV_VAR, running_copy};
use crate::tools::browser::{Browser, DRIVER_DOWNLOADER};
use crate::tools::other_browsers::OtherBrowsers;
use crate::tools::workspace_tools::{self, WorkspaceTool};
use crate::tools::{Toolbox, axe, bindgen, capture_output, run as run_command, rust};

/// Which program compiles the workspace's own packages.
#[derive(Clone, Copy)]
pub(super) enum Compiler {
    Rustc,
    /// Lints while it compiles, if the pinned version is installed. Only the `clippy` step fails on
    /// warnings, so that you can still test untidy code.
    Clippy,
}

/// Returns the `cargo test` command for a set's packages.
pub(super) fn test(toolbox: &Toolbox, set: Set, compiler: Compiler) -> Result<Command> {
    let mut command = toolbox.cargo(&["test", "--locked"])?;
    command.args(set.cargo_arguments());
    match compiler {
        Compiler::Rustc => Ok(command),
        Compiler::Clippy => with_clippy(toolbox, command),
    }
}

/// Returns the `cargo test` command for the packages that test and measure the `kvorum` command.
pub(crate) fn test_extended(toolbox: &Toolbox) -> Result<Command> {
    test(toolbox, Set::Commands, Compiler::Clippy)
}

/// Returns the `cargo test` command for xtask and its tools. It uses xtask's own build folder,
/// where their dependencies are already compiled.
pub(super) fn test_xtask(toolbox: &Toolbox) -> Result<Command> {
    // The tests relink xtask, which is the program that's running right now.
    if cfg!(windows) {
        let target = toolbox.target_folder()?;
        running_copy::move_aside(&target.join("chores/xtask.exe"), &target.join("running"))?;
    }
    with_clippy(toolbox, workspace_tools::cargo(toolbox, "test")?)
}

/// Returns the `cargo test` command for the browser driver downloader. It uses the same build
/// folder and features as the command that runs the downloader.
pub(super) fn test_downloader(toolbox: &Toolbox) -> Result<Command> {
    let mut command = toolbox.cargo(&["test", "--locked", "--profile", "chores"])?;
    command.args(["--package", DRIVER_DOWNLOADER, "--features", "download"]);
    with_clippy(toolbox, command)
}

/// Returns the command that builds the tools that have no tests, so that they get linted too.
pub(super) fn build_untested_tools(toolbox: &Toolbox) -> Result<Command> {
    let mut command = bindgen::build_command(toolbox)?;
    command.args(["--bin", WorkspaceTool::Wasm.name()]);
    with_clippy(toolbox, command)
}

/// Returns the command that builds a set's example programs, which some tests start. `cargo test`
/// doesn't build them when it's given specific targets.
pub(crate) fn build_examples(toolbox: &Toolbox, set: Set) -> Result<Command> {
    let mut command = toolbox.cargo(&["build", "--locked", "--examples"])?;
    command.args(set.cargo_arguments());
    with_clippy(toolbox, command)
}

/// Also builds the `js-engine` binary, which `cargo test` skips because its package has no tests.
pub(super) fn build_examples_and_js_engine(toolbox: &Toolbox) -> Result<Command> {
    let mut command = build_examples(toolbox, Set::Commands)?;
    command.arg("--bin=js-engine");
    Ok(command)
}

/// Makes a Cargo command compile the workspace with `clippy-driver`, as `cargo clippy` does. This
/// has no effect unless the pinned version of Clippy is installed.
fn with_clippy(toolbox: &Toolbox, mut command: Command) -> Result<Command> {
    if rust::has_pinned_clippy() {
        let sysroot = capture_output(toolbox.command("rustc")?.args(["--print", "sysroot"]))?;
        let clippy = PathBuf::from(sysroot.trim()).join(format!("bin/clippy-driver{EXE_SUFFIX}"));
        // If we used an environment variable, any Cargo that a test starts would inherit it and
        // recompile the whole workspace.
        command.arg("--config").arg(format!("build.rustc-workspace-wrapper={clippy:?}"));
    }
    Ok(command)
}

/// Returns the command that checks the formatting of the app's markup. Like rustfmt, yew-fmt finds
/// the other modules by starting from the crate root.
pub(super) fn check_markup(toolbox: &Toolbox) -> Result<Command> {
    let mut command = toolbox.command("yew-fmt")?;
    command.args(["--check", "--edition", "2024", "src/main.rs"]);
    Ok(command)
}

/// Returns the command that checks the dependencies against `deny.toml`. It skips the check for
/// known vulnerabilities, whose database isn't available from a package registry.
pub(super) fn cargo_deny(toolbox: &Toolbox) -> Result<Command> {
    let mut command = toolbox.command("cargo-deny")?;
    command.args(["--workspace", "--locked", "check", "licenses", "bans", "sources"]);
    Ok(command)
}

/// Returns the command that builds the API documentation and fails on any warning. Private items
/// are included, because most of the crates' explanations are attached to them.
pub(super) fn cargo_doc(toolbox: &Toolbox) -> Result<Command> {
    let mut command = toolbox.cargo(&["doc", "--locked", "--no-deps", "--keep-going"])?;
    command.args(["--workspace", "--features=kvorum/page", "--document-private-items"]);
    command.env("RUSTDOCFLAGS", "--deny warnings");
    Ok(command)
}

/// Returns the command that runs the app's `wasm-bindgen-test` tests in headless Chrome. They reuse
/// most of the app's build in `profile`, but Yew is compiled again with its `test` feature.
pub(crate) fn wasm_bindgen_test(toolbox: &Toolbox, profile: &str) -> Result<Command> {
    let browser = Browser::require()?;
    let folder = toolbox.target_folder()?;
    fs::create_dir_all(&folder)?;

    let mut capabilities = browser.capabilities(&folder)?;
    // The runner polls the page for output, which would time out while a test keeps the page busy.
    capabilities["timeouts"] = json!({ "script": BROWSER_TIMEOUT_S * 1_000 });
    let file = folder.join("webdriver.json");
    fs::write(&file, capabilities.to_string()).context("Couldn't write webdriver.json.")?;

    let mut command = cargo_for_app(toolbox, "test", "page", profile)?;
    // The runner uses the first of these that's set, so a user's own setting could override ours.
    command.env_remove("GECKODRIVER").env_remove("SAFARIDRIVER").env_remove("CHROMEDRIVER");
    command.env(browser.brand.driver_variable(), &browser.driver);
    command.env("WASM_BINDGEN_TEST_WEBDRIVER_JSON", file);
    command.env("WASM_BINDGEN_TEST_TIMEOUT", BROWSER_TIMEOUT_S.to_string());
    Ok(command)
}

/// How many seconds all of a target's tests may take in the browser.
const BROWSER_TIMEOUT_S: u32 = 600;

/// The `cargo test` arguments that run one of the measurements in `tests/bench`.
pub(crate) fn measurement_arguments(name: &str) -> [&str; 5] {
    ["--quiet", "--test", "bench", "--", name]
}

/// Builds the programs that the end-to-end tests start, and returns their `cargo test` command.
pub(super) fn end_to_end_test(toolbox: &Toolbox) -> Result<Command> {
    run_command(build_examples_and_js_engine(toolbox)?.arg("--quiet"))?;

    // Building these test targets also builds `dev-server` and `kvorum-no-app`, which saves
    // `cargo xtask serve` from building them during the tests.
    for set in [Set::Crates, Set::Commands] {
        let mut build = test(toolbox, set, Compiler::Clippy)?;
        run_command(build.args(["--test=server", "--no-run", "--quiet"]))?;
    }

    let mut command = chromium_test(toolbox, &Browser::for_many_pages()?, Set::Commands)?;
    command.args(["--test", "e2e"]);
    command.env("ETCD", toolbox.find_executable("etcd")?);
    command.env("ETCDCTL", toolbox.find_executable("etcdctl")?);
    Ok(command)
}

/// Returns the command that tests the release build in Firefox and WebKit.
pub(super) fn firefox_and_webkit_test(toolbox: &Toolbox) -> Result<Command> {
    let browsers = OtherBrowsers::require()?;
    let mut command = release_app_test(toolbox, Set::Labs)?;
    command.args(["--test", "browsers"]);
    command
        .env("FIREFOX", &browsers.firefox)
        .env("GECKODRIVER", toolbox.find_executable("geckodriver")?);
    command.env("MINIBROWSER", &browsers.mini_browser).env("WEBKITDRIVER", &browsers.webkit_driver);
    command.env("XVFB", &browsers.xvfb);
    Ok(command)
}

/// Returns a `cargo test` command whose tests can open the release build in Chromium.
pub(crate) fn chromium_test(toolbox: &Toolbox, browser: &Browser, set: Set) -> Result<Command> {
    let mut command = release_app_test(toolbox, set)?;
    command.env("CHROMIUM", &browser.executable).env("CHROMEDRIVER", &browser.driver);
    command.env("KVORUM_AXE", axe().cached_program()?);
    Ok(command)
}

/// Returns a `cargo test` command that tells its tests where to find the release build of the app
/// and the binaries.
fn release_app_test(toolbox: &Toolbox, set: Set) -> Result<Command> {
    let mut command = test(toolbox, set, Compiler::Clippy)?;
    command.env(PREBUILT_BINARIES_ENV_VAR, toolbox.target_folder()?.join("debug"));
    // A failing test prints what the page shows. A backtrace would only bury that under the
    // driver's calls.
    command.env("KVORUM_DIST", toolbox.root().join("dist")).env("RUST_BACKTRACE", "0");
    Ok(command)
}
