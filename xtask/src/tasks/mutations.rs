//! `cargo xtask mutations` passes its arguments to `crates/js/tests/benches/mutations`. That
//! benchmark isn't part of `cargo xtask test`, because it takes hours.

use std::path::Path;

use anyhow::Result;

use crate::tasks::test::commands::test_extended;
use crate::tools::{Toolbox, run as run_command};

pub(crate) fn run(root: &Path, arguments: &[String]) -> Result<()> {
    let toolbox = Toolbox::without_tools(root);
    // Use `cargo test` rather than `cargo bench`. The test profile also optimizes the simulator and
    // the JavaScript engine, and the tests have often compiled them already.
    run_command(test_extended(&toolbox)?.args(["--bench", "mutations", "--"]).args(arguments))
}
