//! `cargo xtask fuzz [SECONDS]` runs each fuzz target for a fixed time. It isn't part of
//! `cargo xtask test`, because its results depend on chance. Each bug it finds becomes a test.

use std::path::Path;

use anyhow::Result;

use crate::output::steps::Steps;
use crate::tools::{prerequisites, run as run_command};

/// The fuzz targets declared in `xtask/fuzz/Cargo.toml`.
const TARGETS: [&str; 8] =
    ["parser", "recording", "entry", "snapshot", "record", "course", "class", "wire"];

pub(crate) fn run(root: &Path, seconds: u32) -> Result<()> {
    let steps = Steps::new(1 + TARGETS.len());
    let toolbox = steps.run("set up tools", || prerequisites::install_for_fuzzing(root))?;

    for target in TARGETS {
        steps.run(&format!("fuzz `{target}` for {seconds} s"), || {
            let mut command = toolbox.cargo(&["fuzz", "run", "--fuzz-dir", "xtask/fuzz"])?;
            // Sanitizers need a nightly compiler, and the code that we fuzz is all safe Rust.
            command.args(["--sanitizer", "none", target, "--"]);
            command.arg(format!("-max_total_time={seconds}")).arg("-verbosity=0");
            run_command(&mut command)
        })?;
    }
    steps.finish();
    Ok(())
}
