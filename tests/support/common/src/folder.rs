//! Lists the folders of the repository, without the files that editors and file managers leave
//! there.

use std::fs;
use std::path::{Path, PathBuf};

/// Hidden files, such as `.DS_Store` and swap files; the autosaves of Emacs; the locks of Excel.
const STRAY_PREFIXES: [&str; 3] = [".", "#", "~$"];
/// Backups, the leftovers of merges, and the files of Windows Explorer.
const STRAY_SUFFIXES: [&str; 9] =
    ["~", ".bak", ".save", ".swp", ".tmp", ".orig", ".rej", "Thumbs.db", "desktop.ini"];

/// The files and folders in a folder, sorted.
///
/// # Panics
/// If the folder can't be read.
pub fn entries(folder: impl AsRef<Path>) -> Vec<PathBuf> {
    let folder = folder.as_ref();
    let entries = fs::read_dir(folder).unwrap_or_else(|why| panic!("{}: {why}", folder.display()));
    let mut paths: Vec<_> = entries
        .map(|entry| entry.expect("an entry can be read"))
        .filter(|entry| !is_stray(&entry.file_name().to_string_lossy()))
        .map(|entry| entry.path())
        .collect();
    paths.sort();
    paths
}

/// The files in a folder and all of its subfolders, sorted.
///
/// # Panics
/// If a folder can't be read.
pub fn files_below(folder: impl AsRef<Path>) -> Vec<PathBuf> {
    let mut files = Vec::new();
    for path in entries(folder) {
        if path.is_dir() {
            files.extend(files_below(path));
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
    fn the_files_of_editors_are_stray_but_a_mistyped_extension_is_not() {
        for name in [".DS_Store", "._a.rs", ".#a.rs", "#a.rs#", "a.rs~", "a.rs.orig", "~$a.xlsx"] {
            assert!(is_stray(name), "{name}");
        }
        for name in ["a.rs", "a.kvorun", "stage"] {
            assert!(!is_stray(name), "{name}");
        }
    }
}
