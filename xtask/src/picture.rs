//! The picture with which a release begins: the first state of the cluster, which is there before the program.
//!
//! The page's own components draw it (`page/tests/picture.rs`). They are compiled for this machine, as for the tests, while
//! the page is built, so it comes into the page when both are done.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result};

use crate::seal::changed;
use crate::test::commands;
use crate::tools::{Toolbox, output};

/// Draws the picture. The first time, this compiles the page for this machine.
pub(crate) fn draw(toolbox: &Toolbox) -> Result<String> {
    output(commands::test(toolbox)?.args(["--quiet", "--test", "picture"]))
}

/// Puts the picture into the page in dist/.
pub(crate) fn hang(root: &Path, picture: &str) -> Result<()> {
    let file = root.join("dist/index.html");
    let page = fs::read_to_string(&file).context("There is no page.")?;
    let template = format!("<template id=\"picture\">{}</template>\n</body>", picture.trim());
    fs::write(&file, changed(&page, "</body>", &template)?).context("index.html cannot be written.")
}
