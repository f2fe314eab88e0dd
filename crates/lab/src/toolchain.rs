//! The user's Go.

use std::path::Path;
use std::process::Command;

use anyhow::{Result, ensure};

/// `//go:wasmexport` came with Go 1.24.
const MIN_MINOR_VERSION: u32 = 24;

const ADVICE: &str = "Install it from https://go.dev/dl, and put `go` on the PATH.";

/// Fails with a sentence if Go is missing or too old.
pub(crate) fn check() -> Result<()> {
    let output = command(&std::env::temp_dir()).args(["env", "GOVERSION"]).output();
    let printed = output.as_ref().map(|output| String::from_utf8_lossy(&output.stdout));
    let version = match printed.as_deref().map(str::trim) {
        Err(_) => "none",
        // Before 1.16, Go does not know the variable.
        Ok("") => "an older one",
        Ok(version) => version,
    };
    ensure!(
        minor_version(version) >= Some(MIN_MINOR_VERSION),
        "Kvorum needs Go 1.{MIN_MINOR_VERSION} or later for this folder, but finds {version}. {ADVICE}"
    );
    Ok(())
}

/// A command that builds for WebAssembly, whatever the user's settings say.
pub(crate) fn command(folder: &Path) -> Command {
    let mut command = Command::new("go");
    command.current_dir(folder).env("GOOS", "wasip1").env("GOARCH", "wasm");
    command.env("CGO_ENABLED", "0").env("GOFLAGS", "-trimpath");
    command
}

/// 24 for `go1.24.3`, `go1.24rc1` and `devel go1.24-0123abc`.
fn minor_version(version: &str) -> Option<u32> {
    let (_, rest) = version.split_once("go1.")?;
    rest.split(|letter: char| !letter.is_ascii_digit()).next()?.parse().ok()
}
