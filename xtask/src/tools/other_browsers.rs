//! Finds Firefox and WebKit for the tests that check the app outside Chrome. You can override the
//! path of each executable with an environment variable.

use std::env;
use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context, Result};

use crate::tools::output_words;

pub(crate) struct OtherBrowsers {
    pub(crate) firefox: PathBuf,
    pub(crate) mini_browser: PathBuf,
    pub(crate) webkit_driver: PathBuf,
    /// Xvfb, a virtual display. WebKit's MiniBrowser needs one because it has no headless mode.
    pub(crate) xvfb: PathBuf,
}

impl OtherBrowsers {
    /// Finds the executables, which should be installed by now.
    pub(crate) fn require() -> Result<Self> {
        Self::find().context("Couldn't find Firefox and WebKit after installing them.")
    }

    /// Finds the executables, or returns `None` if any of them is missing.
    pub(crate) fn find() -> Option<Self> {
        Some(Self {
            firefox: find_program("FIREFOX", &["firefox-esr", "firefox"])?,
            mini_browser: find_program("MINIBROWSER", &[]).or_else(find_mini_browser)?,
            webkit_driver: find_program("WEBKITDRIVER", &["WebKitWebDriver"])?,
            xvfb: find_program("XVFB", &["Xvfb"])?,
        })
    }
}

/// Finds the executable that `variable` names, or else the first of `names` that's on the `PATH`.
fn find_program(variable: &str, names: &[&str]) -> Option<PathBuf> {
    let from_variable = env::var_os(variable).and_then(|file| which::which(file).ok());
    from_variable.or_else(|| names.iter().find_map(|name| which::which(name).ok()))
}

/// Finds WebKit's MiniBrowser, which is installed next to the library rather than on the `PATH`.
fn find_mini_browser() -> Option<PathBuf> {
    // On Debian, dpkg prints the package's name and then the path that we're looking for.
    let dpkg_words = output_words(Command::new("dpkg").args(["--search", "*/MiniBrowser"]));
    let other_paths =
        ["/usr/libexec", "/usr/lib"].map(|folder| format!("{folder}/webkitgtk-6.0/MiniBrowser"));
    dpkg_words.into_iter().chain(other_paths).map(PathBuf::from).find(|file| file.is_file())
}
