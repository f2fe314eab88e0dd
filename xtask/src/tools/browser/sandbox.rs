//! Keeps Chrome's sandbox on. The runner of `wasm-bindgen-test` always passes `--no-sandbox`, which
//! only root needs, and has no option against that.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context, Result};

use super::ARGUMENTS;
use crate::tools::system::is_root;

/// The executable that the driver should start: a script in `folder` that leaves the flag out.
/// Windows can't start a script.
pub(super) fn launcher(browser: &Path, folder: &Path) -> Result<PathBuf> {
    if cfg!(windows) || is_root() {
        return Ok(browser.to_owned());
    }
    if cfg!(target_os = "linux") && !starts_with_sandbox(browser)? {
        println!(
            "Running the tests without Chrome's sandbox because it can't start on this system. \
             This is common in containers."
        );
        return Ok(browser.to_owned());
    }
    let file = folder.join("sandboxed-chrome");
    write_script(&file, &without_flag(browser))?;
    Ok(file)
}

fn starts_with_sandbox(browser: &Path) -> Result<bool> {
    let profile = tempfile::tempdir()?;
    let mut command = Command::new(browser);
    command.args(ARGUMENTS).arg(format!("--user-data-dir={}", profile.path().display()));
    command.args(["--headless", "--dump-dom", "about:blank"]);
    Ok(command.stdout(Stdio::null()).stderr(Stdio::null()).status()?.success())
}

fn without_flag(browser: &Path) -> String {
    let quoted = browser.to_string_lossy().replace('\'', r"'\''");
    format!(
        r#"for word; do shift; [ "$word" = --no-sandbox ] || set -- "$@" "$word"; done; exec '{quoted}' "$@""#
    )
}

pub(super) fn write_script(file: &Path, line: &str) -> Result<()> {
    fs::write(file, format!("#!/bin/sh\n{line}\n"))
        .with_context(|| format!("Couldn't write {}.", file.display()))?;
    #[cfg(unix)]
    fs::set_permissions(file, std::os::unix::fs::PermissionsExt::from_mode(0o755))?;
    Ok(())
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use super::*;
    use crate::tools::output;

    #[test]
    fn the_script_passes_on_all_other_arguments() {
        let folder = tempfile::tempdir().unwrap();
        let browser = folder.path().join("Ann's Chrome");
        std::os::unix::fs::symlink(which::which("sh").unwrap(), &browser).unwrap();
        let mut shell = Command::new("sh");
        shell.args([
            "-c",
            &without_flag(&browser),
            "script",
            "-c",
            r#"printf '[%s]' "$@""#,
            "browser",
        ]);
        assert_eq!(output(shell.args(["--a=b c", "--no-sandbox", "*"])).unwrap(), "[--a=b c][*]");
    }
}
