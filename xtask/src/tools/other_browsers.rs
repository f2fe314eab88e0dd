//! The other browsers for tests: Debian's Firefox, and WebKit's MiniBrowser with Xvfb, since it has no headless mode.
//! An environment variable can override each executable.

use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context, Result};

use crate::output_prefix::PrefixedOutput;
use crate::tools::browser::program;
use crate::tools::{install, output};

pub(crate) struct OtherBrowsers {
    pub(crate) firefox: PathBuf,
    pub(crate) mini_browser: PathBuf,
    pub(crate) webkit_driver: PathBuf,
    pub(crate) screen: PathBuf,
}

impl OtherBrowsers {
    /// Installs both browsers, WebKit's driver and Xvfb. Firefox's driver is a separate tool.
    pub(crate) fn install(log: &PrefixedOutput) -> Result<()> {
        let packages = ["firefox-esr", "webkit2gtk-driver", "xvfb"];
        install::debian(&packages, "Firefox, WebKit's driver or Xvfb", log)
    }

    /// The installed browsers.
    pub(crate) fn found() -> Result<Self> {
        Self::find().context("Firefox and WebKit were installed, but they can't be found.")
    }

    pub(crate) fn find() -> Option<Self> {
        Some(Self {
            firefox: program("FIREFOX", &["firefox-esr", "firefox"])?,
            mini_browser: program("MINIBROWSER", &[]).or_else(mini_browser)?,
            webkit_driver: program("WEBKITDRIVER", &["WebKitWebDriver"])?,
            screen: program("XVFB", &["Xvfb"])?,
        })
    }
}

/// WebKit's own browser, which is in its library's folder and not on the PATH.
fn mini_browser() -> Option<PathBuf> {
    // `libwebkit2gtk-4.1-0:amd64: /usr/lib/x86_64-linux-gnu/webkit2gtk-4.1/MiniBrowser`
    let owners = output(Command::new("dpkg").args(["--search", "*/MiniBrowser"])).ok()?;
    let files = owners.lines().filter_map(|line| line.split_once(": "));
    files.map(|(_, file)| PathBuf::from(file)).find(|file| file.is_file())
}
