//! Keeps Chrome's sandbox on during the tests. The `wasm-bindgen-test` runner always passes
//! `--no-sandbox`, which only root needs, so we start Chrome through a script that drops the flag.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context, Result};

use super::BROWSER_ARGUMENTS;
use crate::tools::system::is_root;

/// Returns the executable that the driver should start. If possible, that's a script in `folder`
/// that keeps the sandbox on. Otherwise, it's the browser itself.
pub(super) fn launcher(browser: &Path, folder: &Path) -> Result<PathBuf> {
    // Windows can't run the script, and root can't run Chrome with its sandbox.
    if cfg!(windows) || is_root() {
        return Ok(browser.to_owned());
    }

    if cfg!(target_os = "linux") && !can_start_with_sandbox(browser)? {
        println!(
            "Running the tests without Chrome's sandbox because it can't start on this system. \
             This is common in containers."
        );
        return Ok(browser.to_owned());
    }

    let script = folder.join("sandboxed-chrome");
    write_script(&script, &script_that_keeps_sandbox(browser))?;
    Ok(script)
}

/// Tries to load a blank page with the sandbox on, using a temporary browser profile.
fn can_start_with_sandbox(browser: &Path) -> Result<bool> {
    let profile = tempfile::tempdir()?;
    let mut command = Command::new(browser);
    command.args(BROWSER_ARGUMENTS).arg(format!("--user-data-dir={}", profile.path().display()));
    command.args(["--headless", "--dump-dom", "about:blank"]);
    Ok(command.stdout(Stdio::null()).stderr(Stdio::null()).status()?.success())
}

/// Returns a line of shell code that runs `browser` with all of its arguments except
/// `--no-sandbox`.
fn script_that_keeps_sandbox(browser: &Path) -> String {
    let escaped_path = browser.to_string_lossy().replace('\'', r"'\''");

    // The loop takes each argument off the front of the list, and appends the ones that it keeps.
    format!(
        r#"for word; do shift; [ "$word" = --no-sandbox ] || set -- "$@" "$word"; done; exec '{escaped_path}' "$@""#
    )
}

/// Writes an executable shell script that consists of `line`.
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
    use crate::tools::capture_output;

    #[test]
    fn the_wrapper_script_drops_no_sandbox_and_passes_on_the_other_arguments() {
        // The browser is really `sh`, under a name that needs quoting.
        let folder = tempfile::tempdir().unwrap();
        let browser = folder.path().join("Ann's Chrome");
        std::os::unix::fs::symlink(which::which("sh").unwrap(), &browser).unwrap();

        // Run the wrapper, and have the browser print each remaining argument in brackets.
        let mut wrapper = Command::new("sh");
        wrapper.args(["-c", &script_that_keeps_sandbox(&browser), "script"]);
        wrapper.args(["-c", r#"printf '[%s]' "$@""#, "browser"]);
        let output = capture_output(wrapper.args(["--a=b c", "--no-sandbox", "*"])).unwrap();

        assert_eq!(output, "[--a=b c][*]");
    }
}
