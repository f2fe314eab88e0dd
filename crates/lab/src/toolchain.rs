//! The user's Go, or a newer one that it fetches.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Result, bail};

/// `//go:wasmexport` came with Go 1.24.
const MIN_MINOR_VERSION: u32 = 24;

/// From Go 1.21 on, `go` can fetch another version of itself.
const MIN_SWITCHING_VERSION: u32 = 21;

/// The version that an older Go is asked for.
const FETCHED_VERSION: &str = "go1.26.3";

const ADVICE: &str = "Install it from https://go.dev/dl and add `go` to your PATH.";

/// A Go that is new enough.
pub(crate) struct Toolchain {
    /// The `GOROOT` of a fetched one.
    root: Option<PathBuf>,
}

impl Toolchain {
    /// Fails with a sentence if Go is missing, or too old and unable to fetch another.
    pub(crate) fn find() -> Result<Self> {
        let own = Self { root: None };
        let printed = own.variable("GOVERSION", None);
        let version = match printed.as_deref() {
            Err(_) => "none",
            // Before 1.16, Go does not know the variable.
            Ok("") => "an older version",
            Ok(version) => version,
        };
        if minor_version(version) >= Some(MIN_MINOR_VERSION) {
            return Ok(own);
        }
        let problem = format!(
            "Kvorum needs Go 1.{MIN_MINOR_VERSION} or later to build this folder, but found \
             {version}. {ADVICE}"
        );
        if minor_version(version) < Some(MIN_SWITCHING_VERSION) {
            bail!(problem);
        }
        // Any other setting forbids downloads.
        if !own.variable("GOTOOLCHAIN", None).is_ok_and(|setting| setting.ends_with("auto")) {
            bail!("{problem} Alternatively, set GOTOOLCHAIN=auto to let Go download it.");
        }
        // The layouts without go.mod are built in a mode in which Go never switches, so the fetched
        // one is started directly.
        match own.variable("GOROOT", Some(FETCHED_VERSION)) {
            Ok(root) => Ok(Self { root: Some(root.into()) }),
            Err(why) => {
                bail!("{problem} Go couldn't download {FETCHED_VERSION} automatically: {why}")
            }
        }
    }

    /// A command that builds for WebAssembly, whatever the user's settings say.
    pub(crate) fn command(&self, folder: &Path) -> Command {
        let go = self.root.as_ref().map_or("go".into(), |root| root.join("bin").join("go"));
        let mut command = Command::new(go);
        command.current_dir(folder).env("GOOS", "wasip1").env("GOARCH", "wasm");
        command.env("CGO_ENABLED", "0").env("GOFLAGS", "-trimpath");
        if let Some(root) = &self.root {
            command.env("GOROOT", root).env("GOTOOLCHAIN", "auto");
        }
        command
    }

    /// The output of `go env`, after a switch to `version`. The error is Go's own message.
    fn variable(&self, name: &str, version: Option<&str>) -> Result<String> {
        let mut command = self.command(&std::env::temp_dir());
        if let Some(version) = version {
            command.env("GOTOOLCHAIN", version).env("GO111MODULE", "on").env_remove("GOROOT");
        }
        let output = command.args(["env", name]).output()?;
        if !output.status.success() {
            bail!("{}", String::from_utf8_lossy(&output.stderr).trim());
        }
        Ok(String::from_utf8_lossy(&output.stdout).trim().to_owned())
    }
}

/// 24 for `go1.24.3`, `go1.24rc1` and `devel go1.24-0123abc`.
fn minor_version(version: &str) -> Option<u32> {
    let (_, rest) = version.split_once("go1.")?;
    rest.split(|letter: char| !letter.is_ascii_digit()).next()?.parse().ok()
}
