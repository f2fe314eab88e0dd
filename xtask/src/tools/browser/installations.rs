//! Finds the installed copies of Chrome, Chromium, and Edge, and determines their versions.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

use super::Brand;
use crate::tools::output_words;

/// A build of Chromium that has no user interface.
pub(super) const HEADLESS_SHELL: &str = "chromium-headless-shell";

/// The commands to look for on the `PATH`. The full browsers come first, so that CI tests the same
/// ones that people use.
const COMMAND_NAMES: [&str; 7] = [
    "google-chrome",
    "google-chrome-stable",
    "chromium",
    "chromium-browser",
    "microsoft-edge",
    "microsoft-edge-stable",
    HEADLESS_SHELL,
];

const MACOS_APP_NAMES: [&str; 3] = ["Google Chrome", "Chromium", "Microsoft Edge"];

const WINDOWS_PATHS: [&str; 3] = [
    r"Google\Chrome\Application\chrome.exe",
    r"Chromium\Application\chrome.exe",
    r"Microsoft\Edge\Application\msedge.exe",
];

/// An installed browser.
#[derive(Clone, Debug)]
pub(in crate::tools) struct Installation {
    pub(super) brand: Brand,
    pub(super) executable: PathBuf,
    pub(super) major_version: u32,
}

impl Installation {
    /// Finds all the browsers on this machine, in order of preference.
    pub(super) fn find_all() -> Vec<Self> {
        let mut candidates: Vec<PathBuf> = COMMAND_NAMES.map(PathBuf::from).into();

        let mut macos_folders = vec![PathBuf::from("/Applications")];
        macos_folders.extend(env::home_dir().map(|home| home.join("Applications")));
        for name in MACOS_APP_NAMES {
            let file = format!("{name}.app/Contents/MacOS/{name}");
            candidates.extend(macos_folders.iter().map(|folder| folder.join(&file)));
        }

        let windows_folders: Vec<PathBuf> = ["ProgramFiles", "ProgramFiles(x86)", "LOCALAPPDATA"]
            .into_iter()
            .filter_map(env::var_os)
            .map(PathBuf::from)
            .collect();
        for file in WINDOWS_PATHS {
            candidates.extend(windows_folders.iter().map(|folder| folder.join(file)));
        }

        candidates.iter().filter_map(|file| Self::at(file)).collect()
    }

    /// Identifies the browser at `file`, which can be a path or the name of a command. Returns
    /// `None` if it doesn't exist or we can't tell its version.
    pub(super) fn at(file: &Path) -> Option<Self> {
        let executable = which::which(file).ok()?;
        let is_edge = executable.file_name()?.to_string_lossy().to_lowercase().contains("edge");
        let brand = if is_edge { Brand::Edge } else { Brand::Chrome };

        // On Windows, `--version` opens a window instead of printing the version.
        let major_version = if cfg!(windows) {
            major_version_from_folders(&executable)?
        } else {
            query_major_version(&executable)?
        };
        Some(Self { brand, executable, major_version })
    }
}

/// Whether `program` is part of a snap, or is a script that starts one, such as Ubuntu's
/// `/usr/bin/chromedriver`.
pub(super) fn is_snap(program: &Path) -> bool {
    const MAX_SCRIPT_BYTES: u64 = 64 * 1024;

    if program.starts_with("/snap") {
        return true;
    }
    let could_be_script = fs::metadata(program).is_ok_and(|file| file.len() <= MAX_SCRIPT_BYTES);
    could_be_script && fs::read_to_string(program).is_ok_and(|script| script.contains("/snap/bin/"))
}

/// Runs `program --version` and returns its major version, which is 141 if it prints
/// `Google Chrome 141.0.7390.54`.
pub(super) fn query_major_version(program: &Path) -> Option<u32> {
    let words = output_words(Command::new(program).arg("--version"));
    words.iter().find_map(|word| parse_major_version(word))
}

/// Reads a browser's major version on Windows, where a folder next to the executable is named after
/// it. A pending update adds a second folder, so the lower version is the one in use.
fn major_version_from_folders(executable: &Path) -> Option<u32> {
    let entries = fs::read_dir(executable.parent()?).ok()?.flatten();
    entries.filter_map(|entry| parse_major_version(entry.file_name().to_str()?)).min()
}

fn parse_major_version(version: &str) -> Option<u32> {
    let (major, _) = version.split_once('.')?;
    major.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn on_windows_the_version_comes_from_the_lowest_version_folder() {
        let folder = tempfile::tempdir().unwrap();
        let executable = folder.path().join("chrome.exe");
        assert_eq!(major_version_from_folders(&executable), None);

        // Version 142 is a pending update, so 141 is still in use.
        for name in ["142.0.7444.59", "141.0.7390.54", "SetupMetrics", "chrome.exe"] {
            fs::create_dir(folder.path().join(name)).unwrap();
        }
        assert_eq!(major_version_from_folders(&executable), Some(141));
    }
}
