//! Reads the links, files and folders that `kvorum grade` is given.

use std::io;
use std::path::{Path, PathBuf};

use kvorum_course::{
    ANSWER_MARK, ASSIGNMENT_MARK, Assignment, Handouts, MAX_SUBMISSION_BYTES, Submissions,
};
use kvorum_handout::is_handout;
use kvorum_script::text::decode;

use crate::files;

pub(super) fn is_link(source: &str) -> bool {
    [ANSWER_MARK, ASSIGNMENT_MARK].iter().any(|mark| source.contains(mark))
}

/// The answers, and with `seeks_assignment` the assignment of a handout among them.
pub(super) fn collect(
    sources: &[String],
    seeks_assignment: bool,
) -> Result<(Submissions, Option<Assignment>), String> {
    let (mut collected, mut handouts) = (Submissions::default(), Handouts::default());
    for (number, source) in (1..).zip(sources) {
        if is_link(source) {
            collected.add_link(&format!("link {number}"), source);
            continue;
        }
        let source = Path::new(source);
        for path in files_in(source)? {
            let name = path.display().to_string().replace('\\', "/");
            let read = files::read_bytes(&path, MAX_SUBMISSION_BYTES);
            let Some(bytes) = read.map_err(|error| format!("{name}: can't be read: {error}"))?
            else {
                collected.skipped.push((name, "it is too large to grade".to_string()));
                continue;
            };
            // A deeper folder is a student's.
            let is_on_top = path == source || path.parent() == Some(source);
            let text = (is_on_top && !Submissions::is_archive(&bytes)).then(|| decode(&bytes).0);
            match text.filter(|text| is_handout(text) || Handouts::is_assignment_link(text)) {
                Some(text) => handouts.add(&name, &text, &mut collected),
                None => collected.add(&name, &bytes),
            }
        }
    }

    let assignment = if seeks_assignment {
        handouts.choose(&mut collected)
    } else {
        handouts.skip_all(&mut collected);
        None
    };
    collected.complete();
    Ok((collected, assignment))
}

/// The file itself, or all files below a folder.
fn files_in(path: &Path) -> Result<Vec<PathBuf>, String> {
    if !path.is_dir() {
        return Ok(vec![path.to_path_buf()]);
    }
    let failed = |error: io::Error| format!("{}: can't be read: {error}", path.display());
    let inside = path.read_dir().map_err(failed)?;
    let inside: io::Result<Vec<PathBuf>> = inside.map(|entry| Ok(entry?.path())).collect();
    let mut inside = inside.map_err(failed)?;
    inside.sort();
    // Skip symlinks to folders, which could form a cycle.
    inside.retain(|path| !(path.is_symlink() && path.is_dir()));
    Ok(inside.iter().map(|path| files_in(path)).collect::<Result<Vec<_>, _>>()?.concat())
}
