//! Lists the files in the repository's folders, skipping the ones that editors and file managers
//! leave behind.

use std::fs;
use std::path::{Path, PathBuf};

/// These match hidden files (such as `.DS_Store`), Emacs autosaves, and Excel lock files.
const STRAY_PREFIXES: [&str; 3] = [".", "#", "~$"];
/// These match backups, leftovers from merges, and Windows Explorer's files.
const STRAY_SUFFIXES: [&str; 9] =
    ["~", ".bak", ".save", ".swp", ".tmp", ".orig", ".rej", "Thumbs.db", "desktop.ini"];

/// Returns the sorted paths of the files and subfolders in `folder`, except for stray ones.
/// Panics if the folder can't be read.
pub fn list_entries(folder: impl AsRef<Path>) -> Vec<PathBuf> {
    let folder = folder.as_ref();
    let entries =
        fs::read_dir(folder).unwrap_or_else(|error| panic!("{}: {error}", folder.display()));

    let mut paths: Vec<_> = entries
        .map(|entry| entry.expect("an entry can be read"))
        .filter(|entry| !is_stray(&entry.file_name().to_string_lossy()))
        .map(|entry| entry.path())
        .collect();
    paths.sort();
    paths
}

/// Returns the sorted paths of the files in `folder` and all its subfolders, except for stray ones.
pub fn list_files_recursively(folder: impl AsRef<Path>) -> Vec<PathBuf> {
    let mut files = Vec::new();
    for path in list_entries(folder) {
        if path.is_dir() {
            files.extend(list_files_recursively(path));
        } else {
            files.push(path);
        }
    }
    files
}

fn is_stray(name: &str) -> bool {
    STRAY_PREFIXES.iter().any(|prefix| name.starts_with(prefix))
        || STRAY_SUFFIXES.iter().any(|suffix| name.ends_with(suffix))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_that_editors_leave_behind_are_stray() {
        for name in [".DS_Store", "._a.rs", ".#a.rs", "#a.rs#", "a.rs~", "a.rs.orig", "~$a.xlsx"] {
            assert!(is_stray(name), "{name}");
        }
    }

    #[test]
    fn other_files_are_not_stray_even_with_a_mistyped_extension() {
        for name in ["a.rs", "a.kvorun", "stage"] {
            assert!(!is_stray(name), "{name}");
        }
    }
}
