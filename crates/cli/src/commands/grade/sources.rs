//! Reads the links, files, and folders that `kvorum grade` is given.

use std::io;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use kvorum_course::{ANSWER_MARK, ASSIGNMENT_MARK, MAX_SUBMISSION_BYTES};
use kvorum_grading::{SkipReason, Submissions};
use kvorum_handout::is_handout;
use kvorum_script::text::decode_lossy;

use super::warn;
use crate::files;

pub(super) fn is_link(source: &str) -> bool {
    [ANSWER_MARK, ASSIGNMENT_MARK].iter().any(|mark| source.contains(mark))
}

/// Reads the submissions, and skips the assignments among them.
pub(super) fn collect(
    sources: &[String],
    chosen_assignment: Option<&str>,
    output_file: Option<&Path>,
) -> Result<Submissions> {
    let mut submissions = Submissions::default();
    for (number, source) in (1..).zip(sources) {
        if is_link(source) {
            submissions.add_link(&format!("link {number}"), source);
            continue;
        }

        let source = Path::new(source);
        for path in files_in(source)? {
            let name = path.display().to_string().replace('\\', "/");

            // When a folder is regraded, the previous results mustn't count as a student's work.
            if output_file.is_some_and(|output| is_same_file(&path, output)) {
                warn(&format!("{name} was skipped: it's the file for --output"));
                continue;
            }

            let bytes = files::read_bytes(&path, MAX_SUBMISSION_BYTES)
                .with_context(|| format!("{name}: can't be read"))?;
            let Some(bytes) = bytes else {
                submissions.skip(&name, SkipReason::TooLarge);
                continue;
            };

            match possible_assignment(&bytes, &path, source, chosen_assignment) {
                Some(text) => submissions.add_handout(&name, &text),
                None => submissions.add(&name, &bytes),
            }
        }
    }

    if chosen_assignment.is_none() {
        for (name, _) in &submissions.handouts {
            warn(&format!("If {name} is your assignment, pass it to --assignment."));
        }
    }
    submissions.complete();
    Ok(submissions)
}

/// Returns a file's text if it may be the teacher's assignment. `source` is the argument that led
/// to the file. The file's location matters, because students sometimes submit the assignment by
/// mistake, and they should still get a row.
fn possible_assignment(
    bytes: &[u8],
    path: &Path,
    source: &Path,
    chosen_assignment: Option<&str>,
) -> Option<String> {
    if Submissions::is_archive(bytes) {
        return None;
    }
    let (text, _) = decode_lossy(bytes);

    let is_chosen = chosen_assignment.is_some_and(|chosen| is_same_file(path, Path::new(chosen)));
    let is_candidate = if path == source || is_chosen {
        is_handout(&text) || Submissions::is_assignment_link(&text)
    } else {
        // A deeper folder belongs to a student.
        chosen_assignment.is_none() && path.parent() == Some(source) && is_handout(&text)
    };
    if is_candidate { Some(text.into_owned()) } else { None }
}

fn is_same_file(path: &Path, other: &Path) -> bool {
    matches!((path.canonicalize(), other.canonicalize()), (Ok(path), Ok(other)) if path == other)
}

/// Lists all files below a folder in sorted order, or just `path` if it isn't a folder.
fn files_in(path: &Path) -> Result<Vec<PathBuf>> {
    if !path.is_dir() {
        return Ok(vec![path.to_path_buf()]);
    }

    let mut children =
        list_folder(path).with_context(|| format!("{}: can't be read", path.display()))?;
    children.sort();
    // Skip symlinks to folders, which could form a cycle.
    children.retain(|child| !(child.is_symlink() && child.is_dir()));

    let mut files = Vec::new();
    for child in &children {
        files.extend(files_in(child)?);
    }
    Ok(files)
}

fn list_folder(folder: &Path) -> io::Result<Vec<PathBuf>> {
    folder.read_dir()?.map(|entry| Ok(entry?.path())).collect()
}
