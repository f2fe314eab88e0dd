//! The browser for tests and its driver: Debian's Chromium, or those named by `CHROMIUM` and
//! `CHROMEDRIVER`.

use std::env;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};

use crate::output_prefix::PrefixedOutput;
use crate::tools::install;

pub(crate) struct Browser {
    pub(crate) chromium: PathBuf,
    pub(crate) driver: PathBuf,
}

impl Browser {
    /// Installs Chromium and its driver.
    pub(crate) fn install(log: &PrefixedOutput) -> Result<()> {
        let packages =
            ["chromium", "chromium-headless-shell", "chromium-driver", "fonts-dejavu-core"];
        install::debian(&packages, "Chromium or its driver", log)
    }

    /// The installed browser.
    pub(crate) fn found() -> Result<Self> {
        Self::find().context("Chromium was installed, but it is not on the PATH.")
    }

    pub(crate) fn find() -> Option<Self> {
        // The headless shell has the same engine without a browser's windows, and takes less processor time.
        let names = ["chromium-headless-shell", "chromium", "chromium-browser", "google-chrome"];
        let chromium = program("CHROMIUM", &names)?;
        let driver = program("CHROMEDRIVER", &["chromedriver"])?;
        Some(Self { chromium, driver })
    }

    /// The browser's own executable. Debian's command is a script that starts it as a child.
    pub(crate) fn without_script(&self) -> PathBuf {
        let name = self.chromium.strip_prefix("/usr/bin").ok();
        let executable = name.map(|name| Path::new("/usr/lib/chromium").join(name));
        executable.filter(|file| file.is_file()).unwrap_or_else(|| self.chromium.clone())
    }
}

/// The executable named by the environment variable, or the first of `names` on the PATH.
pub(crate) fn program(variable: &str, names: &[&str]) -> Option<PathBuf> {
    let named = env::var_os(variable).and_then(|file| which::which(file).ok());
    named.or_else(|| names.iter().find_map(|name| which::which(name).ok()))
}
