//! Finds out who uploaded the files that a Gradescope autograder is grading.

use std::path::{Path, PathBuf};

use anyhow::Result;
use kvorum_grading::{Identity, gradescope_uploaders};

use super::warn;
use crate::files;

/// Gradescope puts the student's files in this folder, and the metadata next to it.
const SUBMISSION_FOLDER: &str = "submission";
const METADATA_FILE: &str = "submission_metadata.json";

/// Reads the uploaders from Gradescope's metadata. Returns an empty list if there's no metadata, as
/// when a teacher tests the autograder locally.
pub(super) fn uploaders(sources: &[String]) -> Result<Vec<Identity>> {
    let Some(file) = sources.iter().find_map(|source| find_metadata(Path::new(source))) else {
        warn(&format!("{METADATA_FILE} wasn't found, so the uploader's name can't be checked."));
        return Ok(Vec::new());
    };
    files::parse(&file, gradescope_uploaders)
}

fn find_metadata(source: &Path) -> Option<PathBuf> {
    // We take the outermost match, because the student could have uploaded any of the others.
    source
        .canonicalize()
        .ok()?
        .ancestors()
        .filter(|folder| folder.ends_with(SUBMISSION_FOLDER))
        .map(|folder| folder.with_file_name(METADATA_FILE))
        .filter(|file| file.is_file())
        .last()
}
