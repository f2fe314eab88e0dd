//! Finds a Go toolchain that can build modules. If the installed one is too old, we ask it to
//! download a newer one.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Result, bail};

/// `//go:wasmexport` was added in Go 1.24.
const MIN_MINOR_VERSION: u32 = 24;

/// Since Go 1.21, `go` can download another version of itself.
const MIN_SWITCHING_VERSION: u32 = 21;

/// The version to download if the installed one is too old.
const DOWNLOAD_VERSION: &str = "go1.26.3";

const INSTALL_ADVICE: &str = "Install it from https://go.dev/dl and add `go` to your PATH.";

/// A Go toolchain that's new enough.
pub(crate) struct Toolchain {
    /// The `GOROOT` of a downloaded toolchain, or `None` to use the `go` on the `PATH`.
    root: Option<PathBuf>,
}

impl Toolchain {
    /// Returns the installed toolchain if it's new enough, and otherwise downloads one. An error
    /// tells the user what to install.
    pub(crate) fn find() -> Result<Self> {
        let installed = Self { root: None };
        let reported_version = installed.go_env("GOVERSION", None);
        let version = match reported_version.as_deref() {
            Err(_) => "none",
            // Go didn't have this variable before 1.16.
            Ok("") => "an older version",
            Ok(version) => version,
        };
        if minor_version(version) >= Some(MIN_MINOR_VERSION) {
            return Ok(installed);
        }

        let problem = format!(
            "Kvorum needs Go 1.{MIN_MINOR_VERSION} or later to build this folder, but found \
             {version}. {INSTALL_ADVICE}"
        );
        if minor_version(version) < Some(MIN_SWITCHING_VERSION) {
            bail!(problem);
        }

        // Any other setting forbids downloads.
        if !installed.go_env("GOTOOLCHAIN", None).is_ok_and(|setting| setting.ends_with("auto")) {
            bail!("{problem} Alternatively, set GOTOOLCHAIN=auto to let Go download it.");
        }

        // Labs without a go.mod are built in GOPATH mode, where Go never switches versions. So we
        // find the downloaded toolchain and run it directly.
        match installed.go_env("GOROOT", Some(DOWNLOAD_VERSION)) {
            Ok(root) => Ok(Self { root: Some(root.into()) }),
            Err(why) => {
                bail!("{problem} Go couldn't download {DOWNLOAD_VERSION} automatically: {why}")
            }
        }
    }

    /// Returns a `go` command that targets WebAssembly, regardless of the user's settings.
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

    /// Runs `go env NAME`, first switching to `version` if one is given. If Go fails, the error is
    /// its own message.
    fn go_env(&self, name: &str, version: Option<&str>) -> Result<String> {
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

/// Returns 24 for `go1.24.3`, `go1.24rc1`, and `devel go1.24-0123abc`.
fn minor_version(version: &str) -> Option<u32> {
    let (_, rest) = version.split_once("go1.")?;
    rest.split(|character: char| !character.is_ascii_digit()).next()?.parse().ok()
}
