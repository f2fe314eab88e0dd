//! The executables of wasm-bindgen: the runner of `wasm-bindgen-test`, and the one that Trunk
//! starts. `xtask/bindgen` builds them.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result};

use super::{Toolbox, words_of, workspace_tools};
use crate::output::prefix::{PrefixedOutput, Verbosity};

const PROGRAMS: [&str; 2] = ["wasm-bindgen", "wasm-bindgen-test-runner"];

/// Whether the PATH has them, in the version of the page's library.
pub(super) fn is_on_path(root: &Path) -> Result<bool> {
    let version = locked_version(root, "wasm-bindgen")?;
    Ok(PROGRAMS
        .iter()
        .all(|program| words_of(Command::new(program).arg("--version")).contains(&version)))
}

/// Brings them up to date.
pub(super) fn build(toolbox: &Toolbox, log: &PrefixedOutput) -> Result<()> {
    log.run(&mut command(toolbox)?, Verbosity::Progress)
}

pub(crate) fn command(toolbox: &Toolbox) -> Result<Command> {
    let mut command = workspace_tools::cargo(toolbox, "build")?;
    command.args(PROGRAMS.iter().flat_map(|program| ["--bin", program]));
    Ok(command)
}

/// The folder to put first on the PATH; `None` if the right version is on it already.
pub(super) fn folder(toolbox: &Toolbox) -> Result<Option<PathBuf>> {
    Ok((!is_on_path(toolbox.root())?).then_some(toolbox.target()?.join("chores")))
}

/// A package's version in `Cargo.lock`.
fn locked_version(root: &Path, package: &str) -> Result<String> {
    let text = fs::read_to_string(root.join("Cargo.lock")).context("Couldn't read Cargo.lock.")?;
    let name = format!("name = \"{package}\"");
    let mut lines = text.lines().skip_while(|line| *line != name);
    lines
        .nth(1)
        .and_then(|line| line.strip_prefix("version = \"")?.strip_suffix('"'))
        .map(str::to_owned)
        .with_context(|| format!("Couldn't find {package} in Cargo.lock."))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_lock_file_lookup_matches_whole_names() {
        let version = locked_version(&crate::repository().unwrap(), "wasm-bindgen").unwrap();
        assert!(version.starts_with("0.2."), "{version}");
    }
}
