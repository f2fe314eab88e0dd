//! Finds and reads the repository's files. All paths are relative to its root.

use std::fs;
use std::path::{Path, PathBuf};

use test_support::folder::list_entries;

pub(crate) fn path(file: &str) -> PathBuf {
    Path::new(env!("REPOSITORY")).join(file)
}

pub(crate) fn read(file: &str) -> String {
    fs::read_to_string(path(file)).unwrap_or_else(|error| {
        panic!("Couldn't read {file}: {error}. If it has moved, update tests/repository.")
    })
}

/// The Markdown files in the repository's root, and in `docs/` and its subfolders.
pub(crate) fn documents() -> Vec<String> {
    let mut documents = Vec::new();
    let mut folders = vec![".".to_string(), "docs".to_string()];
    while let Some(folder) = folders.pop() {
        for file in list_entries(path(&folder)) {
            let name = file.file_name().expect("a name").to_string_lossy();
            let file = format!("{folder}/{name}");
            if name.ends_with(".md") {
                documents.push(file);
            } else if folder != "." && path(&file).is_dir() {
                folders.push(file);
            }
        }
    }
    documents
}
