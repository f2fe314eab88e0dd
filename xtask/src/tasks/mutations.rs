//! `cargo xtask mutations`: runs the benchmark in `crates/js/benches/mutations`, which reads the
//! arguments. It takes hours, and so is not part of `cargo xtask test`.

use std::path::Path;

use anyhow::Result;

use crate::tasks::test::commands::test_extended;
use crate::tools::{Toolbox, run as run_command};

pub(crate) fn run(root: &Path, arguments: &[String]) -> Result<()> {
    let toolbox = Toolbox::of(root, [].iter())?;
    // The tests' profile optimizes the simulator and the engine, and the tests have often compiled
    // them already.
    run_command(test_extended(&toolbox)?.args(["--bench", "mutations", "--"]).args(arguments))
}
