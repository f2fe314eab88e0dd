//! Provides wasm-bindgen's two executables: the CLI that Trunk runs, and the test runner for
//! `wasm-bindgen-test`. Unless the right version is on the `PATH`, they're built from
//! `xtask/bindgen`.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result};

use super::{Toolbox, output_words, workspace_tools};
use crate::output::prefix::PrefixedOutput;

const PROGRAMS: [&str; 2] = ["wasm-bindgen", "wasm-bindgen-test-runner"];

/// Whether both executables are on the `PATH`, in the same version as the app's `wasm-bindgen`.
pub(super) fn is_on_path(root: &Path) -> Result<bool> {
    let version = locked_version(root, "wasm-bindgen")?;
    Ok(PROGRAMS
        .iter()
        .all(|program| output_words(Command::new(program).arg("--version")).contains(&version)))
}

/// Builds both executables, unless they're up to date.
pub(super) fn build(toolbox: &Toolbox, log: &PrefixedOutput) -> Result<()> {
    log.run(&mut build_command(toolbox)?)
}

/// Creates the Cargo command that builds both executables.
pub(crate) fn build_command(toolbox: &Toolbox) -> Result<Command> {
    let mut command = workspace_tools::cargo(toolbox, "build")?;
    command.args(PROGRAMS.iter().flat_map(|program| ["--bin", program]));
    Ok(command)
}

/// Returns the folder to add to the `PATH`, or `None` if the right version is on it already.
pub(super) fn folder_for_path(toolbox: &Toolbox) -> Result<Option<PathBuf>> {
    if is_on_path(toolbox.root())? {
        return Ok(None);
    }
    Ok(Some(toolbox.target_folder()?.join("chores")))
}

/// Looks up a package's version in `Cargo.lock`, where it's on the line after the package's name.
fn locked_version(root: &Path, package: &str) -> Result<String> {
    let text = fs::read_to_string(root.join("Cargo.lock")).context("Couldn't read Cargo.lock.")?;
    let name_line = format!("name = \"{package}\"");
    let version_line = text.lines().skip_while(|line| *line != name_line).nth(1);
    version_line
        .and_then(|line| line.strip_prefix("version = \"")?.strip_suffix('"'))
        .map(str::to_owned)
        .with_context(|| format!("Couldn't find {package} in Cargo.lock."))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_wasm_bindgen_version_is_read_from_cargo_lock() {
        let version = locked_version(&crate::repository().unwrap(), "wasm-bindgen").unwrap();

        assert!(version.starts_with("0.2."), "{version}");
    }

    #[test]
    fn the_lock_file_lookup_matches_whole_names() {
        let folder = tempfile::tempdir().unwrap();
        let lock =
            "name = \"log-macros\"\nversion = \"1.0.0\"\nname = \"log\"\nversion = \"2.0.0\"\n";
        fs::write(folder.path().join("Cargo.lock"), lock).unwrap();

        assert_eq!(locked_version(folder.path(), "log").unwrap(), "2.0.0");
    }
}
