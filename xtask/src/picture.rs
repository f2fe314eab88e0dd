//! The picture with which a release begins: the first state of the cluster, which is there before the program.
//!
//! The page's own components draw it (`page/tests/picture.rs`). They are compiled for this machine, as for the tests, while
//! the page is built, so it comes into the page when both are done.

use std::fs;
use std::path::Path;
use std::process::Command;
use std::thread;

use anyhow::{Context, Result, anyhow};

use crate::seal::changed;
use crate::test::commands;
use crate::tools::{Toolbox, output, run};

/// The element that contains the picture. Only a finished release has it.
pub(crate) const TEMPLATE: &str = "<template id=\"picture\">";

/// Draws the picture. The first time, this compiles the page for this machine.
pub(crate) fn draw(toolbox: &Toolbox) -> Result<String> {
    output(commands::test(toolbox)?.args(["--quiet", "--test", "picture"]))
}

/// Draws the picture with Rust alone, and compiles as little as possible: this program has built libraries with the same profile.
#[cfg(feature = "alone")]
pub(crate) fn draw_alone(toolbox: &Toolbox) -> Result<String> {
    let mut command =
        toolbox.cargo(&["test", "--locked", "--package", "page", "--test", "picture"])?;
    command.args([
        "--profile",
        "chores",
        "--config",
        "profile.chores.package.simulation.opt-level=0",
    ]);
    output(command.env("CARGO_INCREMENTAL", "0"))
}

/// Draws the picture on one core while the other links the program.
pub(crate) fn beside(
    draw: impl FnOnce() -> Result<String> + Send,
    program: &mut Command,
) -> Result<String> {
    thread::scope(|scope| {
        let picture = scope.spawn(draw);
        run(program)?;
        picture.join().unwrap_or_else(|_| Err(anyhow!("A thread panicked.")))
    })
}

/// Puts the picture into the page in this folder.
pub(crate) fn hang(folder: &Path, picture: &str) -> Result<()> {
    let file = folder.join("index.html");
    let page = fs::read_to_string(&file).context("There is no page.")?;
    let template = format!("{TEMPLATE}{}</template>\n</body>", picture.trim());
    fs::write(&file, changed(&page, "</body>", &template)?).context("index.html cannot be written.")
}
