//! `cargo xtask fuzz [SECONDS]`: runs every fuzz target for a bounded time. It is not part of
//! `cargo xtask test`, since a fuzzer's finds depend on chance; each find becomes a test.

use std::path::Path;

use anyhow::Result;

use crate::output::steps::Steps;
use crate::tools::{prerequisites, run as run_command};

/// The targets of xtask/fuzz/Cargo.toml.
const TARGETS: [&str; 8] =
    ["parser", "recording", "entry", "snapshot", "record", "course", "class", "wire"];

pub(crate) fn run(root: &Path, seconds: u32) -> Result<()> {
    let steps = Steps::new(1 + TARGETS.len());
    let toolbox = steps.run("set up tools", || prerequisites::to_fuzz(root))?;
    for target in TARGETS {
        steps.run(&format!("fuzz `{target}` for {seconds} s"), || {
            // No sanitizer: sanitizers need a nightly compiler, and there is no unsafe code.
            let mut command = toolbox.cargo(&[
                "fuzz",
                "run",
                "--fuzz-dir",
                "xtask/fuzz",
                "--sanitizer",
                "none",
                target,
                "--",
            ])?;
            command.arg(format!("-max_total_time={seconds}")).arg("-verbosity=0");
            run_command(&mut command)
        })?;
    }
    steps.finish();
    Ok(())
}
