//! The other browsers for tests: Debian's Firefox, and WebKit's MiniBrowser with Xvfb, since it has
//! no headless mode. An environment variable can override each executable.

use std::env;
use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context, Result};

use crate::tools::words_of;

pub(crate) struct OtherBrowsers {
    pub(crate) firefox: PathBuf,
    pub(crate) mini_browser: PathBuf,
    pub(crate) webkit_driver: PathBuf,
    pub(crate) screen: PathBuf,
}

impl OtherBrowsers {
    /// The installed browsers.
    pub(crate) fn found() -> Result<Self> {
        Self::find().context("Couldn't find Firefox and WebKit after installing them.")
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

/// The executable named by the environment variable, or the first of `names` on the PATH.
fn program(variable: &str, names: &[&str]) -> Option<PathBuf> {
    let named = env::var_os(variable).and_then(|file| which::which(file).ok());
    named.or_else(|| names.iter().find_map(|name| which::which(name).ok()))
}

/// WebKit's own browser, which is in its library's folder and not on the PATH.
fn mini_browser() -> Option<PathBuf> {
    // `libwebkit2gtk-4.1-0:amd64: /usr/lib/x86_64-linux-gnu/webkit2gtk-4.1/MiniBrowser`
    let of_debian = words_of(Command::new("dpkg").args(["--search", "*/MiniBrowser"]));
    let others =
        ["/usr/libexec", "/usr/lib"].map(|folder| format!("{folder}/webkitgtk-6.0/MiniBrowser"));
    of_debian.into_iter().chain(others).map(PathBuf::from).find(|file| file.is_file())
}
