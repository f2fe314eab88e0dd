//! Detects changes to the app's sources by polling their modification times.
//!
//! Checking a thousand files takes only a few milliseconds. Unlike the operating system's
//! notifications, polling also works in a container's shared folder and across WSL.

use std::fs;
use std::path::{Path, PathBuf};
use std::thread::sleep;
use std::time::{Duration, SystemTime};

use anyhow::{Context, Result};

const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// Returns when a file, or a folder or anything in it, was last modified. Returns `None` if the
/// path doesn't exist.
pub(crate) fn last_change(path: &Path) -> Option<SystemTime> {
    let modified = fs::metadata(path).and_then(|metadata| metadata.modified()).ok()?;
    let Ok(entries) = fs::read_dir(path) else { return Some(modified) };
    entries.flatten().filter_map(|entry| last_change(&entry.path())).chain([modified]).max()
}

/// Watches the paths that `Trunk.toml` lists for `trunk serve`.
pub(crate) struct Watcher {
    paths: Vec<PathBuf>,
    /// When each path had last been modified, as of the previous poll.
    last_changes: Vec<Option<SystemTime>>,
}

impl Watcher {
    /// Starts watching. Only changes made after this call are reported.
    pub(crate) fn new(root: &Path) -> Result<Self> {
        let paths: Vec<_> = watched_paths(root)?.iter().map(|name| root.join(name)).collect();
        let last_changes = paths.iter().map(|path| last_change(path)).collect();
        Ok(Self { paths, last_changes })
    }

    /// Blocks until something has changed since the previous call.
    pub(crate) fn wait_for_change(&mut self) {
        while !self.poll() {
            sleep(POLL_INTERVAL);
        }
    }

    /// Returns whether anything has changed since the previous poll.
    fn poll(&mut self) -> bool {
        let last_changes: Vec<_> = self.paths.iter().map(|path| last_change(path)).collect();
        let has_changed = last_changes != self.last_changes;
        self.last_changes = last_changes;
        has_changed
    }
}

/// Reads the `watch` list from `Trunk.toml`. Its paths are relative to `root`.
fn watched_paths(root: &Path) -> Result<Vec<String>> {
    let trunk_toml =
        fs::read_to_string(root.join("Trunk.toml")).context("Trunk.toml is missing.")?;
    let array = trunk_toml.lines().find_map(|line| line.strip_prefix("watch = "));

    // A one-line array of strings is the same in TOML and JSON.
    let paths = array.and_then(|array| serde_json::from_str(array).ok());
    paths.context("Trunk.toml must list the watched paths on one line: watch = [\"page\", ...]")
}

#[cfg(test)]
mod tests {
    use std::fs::File;

    use super::*;

    #[test]
    fn a_change_in_a_nested_folder_is_reported_once() {
        let temporary = tempfile::tempdir().unwrap();
        let folder = temporary.path();
        fs::create_dir_all(folder.join("page/inside")).unwrap();
        fs::write(folder.join("Trunk.toml"), "[watch]\nwatch = [\"page\", \"gone\"]\n").unwrap();
        let file = File::create(folder.join("page/inside/file")).unwrap();

        let mut watcher = Watcher::new(folder).unwrap();
        assert!(!watcher.poll(), "nothing has changed yet");

        let later = last_change(folder).unwrap() + Duration::from_secs(60);
        file.set_modified(later).unwrap();

        assert_eq!(last_change(folder), Some(later));
        assert!(watcher.poll());
        assert!(!watcher.poll(), "the change was already reported");
    }

    #[test]
    fn a_missing_path_has_no_modification_time() {
        let folder = tempfile::tempdir().unwrap();

        assert_eq!(last_change(&folder.path().join("gone")), None);
    }

    #[test]
    fn all_of_the_apps_sources_are_watched() {
        let root = crate::repository().unwrap();
        let watched = watched_paths(&root).unwrap();

        for name in ["src", "crates", "content", "assets", "styles", "index.html"] {
            assert!(watched.iter().any(|path| path == name), "{name} is not in {watched:?}");
        }
    }
}
