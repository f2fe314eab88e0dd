//! Notices changes of the page's sources by their modification times.
//!
//! Reading the times of a thousand files takes a few milliseconds. Unlike the system's
//! notifications, it also works in a container's shared folder and across WSL.

use std::fs;
use std::path::{Path, PathBuf};
use std::thread::sleep;
use std::time::{Duration, SystemTime};

use anyhow::{Context, Result};

const INTERVAL: Duration = Duration::from_millis(250);

/// The time at which a file, or anything in a folder, was last changed. `None` if the path does not
/// exist.
pub(crate) fn last_change(path: &Path) -> Option<SystemTime> {
    let own = fs::metadata(path).and_then(|metadata| metadata.modified()).ok()?;
    let inside = fs::read_dir(path).into_iter().flatten().flatten();
    inside.filter_map(|entry| last_change(&entry.path())).chain([own]).max()
}

/// Watches the paths that `Trunk.toml` lists for `trunk serve`.
pub(crate) struct Watcher {
    paths: Vec<PathBuf>,
    seen: Vec<Option<SystemTime>>,
}

impl Watcher {
    pub(crate) fn new(root: &Path) -> Result<Self> {
        let paths = watched(root)?.iter().map(|name| root.join(name)).collect();
        let mut watcher = Self { paths, seen: Vec::new() };
        watcher.has_changed();
        Ok(watcher)
    }

    /// Waits for a change since the last call.
    pub(crate) fn wait(&mut self) {
        while !self.has_changed() {
            sleep(INTERVAL);
        }
    }

    fn has_changed(&mut self) -> bool {
        let now: Vec<_> = self.paths.iter().map(|path| last_change(path)).collect();
        std::mem::replace(&mut self.seen, now) != self.seen
    }
}

fn watched(root: &Path) -> Result<Vec<String>> {
    let settings = fs::read_to_string(root.join("Trunk.toml")).context("Trunk.toml is missing.")?;
    let list = settings.lines().find_map(|line| line.strip_prefix("watch = "));
    // A one-line array of strings is the same in TOML and JSON.
    let list = list.and_then(|list| serde_json::from_str(list).ok());
    list.context("Trunk.toml must list the watched paths on one line: watch = [\"page\", ...]")
}

#[cfg(test)]
mod tests {
    use std::fs::File;

    use super::*;

    #[test]
    fn a_change_is_found_in_folders_too_and_reported_once() {
        let temporary = tempfile::tempdir().unwrap();
        let folder = temporary.path();
        fs::create_dir_all(folder.join("page/inside")).unwrap();
        fs::write(folder.join("Trunk.toml"), "[watch]\nwatch = [\"page\", \"gone\"]\n").unwrap();
        let file = File::create(folder.join("page/inside/file")).unwrap();
        let mut watcher = Watcher::new(folder).unwrap();
        assert!(!watcher.has_changed());

        let later = last_change(folder).unwrap() + Duration::from_secs(60);
        file.set_modified(later).unwrap();
        assert_eq!(last_change(folder), Some(later));
        assert!(watcher.has_changed());
        assert!(!watcher.has_changed());
        assert_eq!(last_change(&folder.join("gone")), None);
    }

    #[test]
    fn all_packages_and_contents_of_the_page_are_watched() {
        let root = crate::repository().unwrap();
        let watched = watched(&root).unwrap();
        for name in ["src", "crates", "content", "assets", "styles", "index.html"] {
            assert!(watched.iter().any(|path| path == name), "{name} is not in {watched:?}");
        }
    }
}
