//! `cargo xtask test` in a fresh clone of the last commit: `test_only_rust_s` with empty caches,
//! and `test_again_s` the second time.

#![expect(clippy::disallowed_methods, reason = "it measures real time, and decides nothing by it")]

use std::time::Instant;
use std::{env, fs};

use anyhow::Result;

use super::Report;
use crate::tools::browser::Browser;
use crate::tools::{Toolbox, run};

pub(super) fn measure(toolbox: &Toolbox) -> Result<Report> {
    // Without a browser, only half of the work would be measured.
    let browser = Browser::found()?;
    let folder = toolbox.target()?.join("first-test");
    if folder.exists() {
        fs::remove_dir_all(&folder)?;
    }
    let clone = toolbox.beside(folder.join("kvorum"));
    run(toolbox.command("git")?.args(["clone", "--quiet", "."]).arg(clone.root()))?;
    let mut command = clone.cargo(&["xtask", "test"])?;
    command.env("CARGO_HOME", folder.join("cargo")).env("KVORUM_TOOLS", folder.join("tools"));
    command.env(browser.brand.variable(), browser.driver).env_remove("CI");
    // A newcomer compiles into the clone, with the profiles of Cargo.toml.
    let settings = ["CARGO_BUILD_", "CARGO_INCREMENTAL", "CARGO_PROFILE_", "CARGO_TARGET_DIR"];
    for (name, _) in env::vars_os() {
        if settings.iter().any(|start| name.to_string_lossy().starts_with(start)) {
            command.env_remove(name);
        }
    }
    let mut report = Report::new();
    for name in ["test_only_rust_s", "test_again_s"] {
        let started = Instant::now();
        run(&mut command)?;
        report.insert(name.to_owned(), started.elapsed().as_secs().into());
    }
    fs::remove_dir_all(folder)?;
    Ok(report)
}
