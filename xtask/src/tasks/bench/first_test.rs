//! Times `cargo xtask test` in a fresh clone of the last commit. `test_only_rust_s` is the first
//! run, with empty caches, and `test_again_s` is the second.

#![expect(clippy::disallowed_methods, reason = "this benchmark measures real time")]

use std::process::Command;
use std::time::Instant;
use std::{env, fs};

use anyhow::Result;

use super::Report;
use crate::tools::browser::Browser;
use crate::tools::{Toolbox, run};

/// Clones the repository, times two test runs in the clone, and then deletes it.
pub(super) fn measure(toolbox: &Toolbox) -> Result<Report> {
    // Fail now if there is no browser, or we would measure only half of the work.
    let browser = Browser::require()?;

    let folder = toolbox.target_folder()?.join("first-test");
    if folder.exists() {
        fs::remove_dir_all(&folder)?;
    }
    let clone = toolbox.with_root(folder.join("kvorum"));
    run(toolbox.command("git")?.args(["clone", "--quiet", "."]).arg(clone.root()))?;

    let mut command = clone.cargo(&["xtask", "test"])?;
    command.env("CARGO_HOME", folder.join("cargo")).env("KVORUM_TOOLS", folder.join("tools"));
    command.env(browser.brand.driver_variable(), browser.driver).env_remove("CI");
    remove_build_settings(&mut command);

    let mut report = Report::new();
    for name in ["test_only_rust_s", "test_again_s"] {
        let started = Instant::now();
        run(&mut command)?;
        report.insert(name.to_owned(), started.elapsed().as_secs().into());
    }

    fs::remove_dir_all(folder)?;
    Ok(report)
}

/// Hides the user's Cargo settings from `command`, so that it builds the way a newcomer's would:
/// inside the clone, and with the profiles from `Cargo.toml`.
fn remove_build_settings(command: &mut Command) {
    let prefixes = ["CARGO_BUILD_", "CARGO_INCREMENTAL", "CARGO_PROFILE_", "CARGO_TARGET_DIR"];
    for (name, _) in env::vars_os() {
        if prefixes.iter().any(|prefix| name.to_string_lossy().starts_with(prefix)) {
            command.env_remove(name);
        }
    }
}
