//! Recognizes the teaching material that an export can start from, and rejects a broken lesson.

use std::path::Path;

use anyhow::{Error, Result, anyhow};
use kvorum_board::Board;
use kvorum_course::{CourseFile, Lesson, check_lesson, walkthrough_from_link};
use kvorum_playground::Archive;
use kvorum_render::format::address::BoardLink;
use kvorum_script::parse_script;

use crate::files;

/// Applies `parse_text` to a link, or to the contents of a file.
pub(super) fn parse<T>(source: &str, parse_text: fn(&str) -> Result<T>) -> Result<T> {
    let is_link = source.contains('=') && !Path::new(source).exists();
    if is_link { parse_text(source) } else { files::parse(source.as_ref(), parse_text) }
}

/// Parses and runs a lesson. The error lists all of its mistakes, as `kvorum run` does.
pub(super) fn checked_lesson(text: &str) -> Result<Lesson> {
    check_lesson(text)
        .map_err(|mistakes| anyhow!("fix this lesson before you export it\n{mistakes}"))
}

/// Returns the checked lesson if `text` is a lesson's file, or has a link to one.
pub(super) fn find_lesson(text: &str) -> Result<Option<Lesson>> {
    if Archive::is_meant(text) {
        return Ok(None);
    }
    if let Some(linked_lesson) = walkthrough_from_link(text) {
        return checked_lesson(&linked_lesson.map_err(Error::msg)?).map(Some);
    }

    let is_lesson = CourseFile::is_meant(text) && !CourseFile::is_challenge(text);
    is_lesson.then(|| checked_lesson(text)).transpose()
}

/// Fails if `source` is the file of a lesson that has mistakes. It would otherwise be exported as a
/// script, up to its first failing command.
pub(super) fn check_if_lesson(source: &str) -> Result<()> {
    // A pipe can be read only once. Problems with a file are reported when it's opened as a run.
    let file = Path::new(source);
    if file.is_file() && files::read(file).is_ok_and(|text| CourseFile::is_meant(&text)) {
        files::parse(file, find_lesson)?;
    }
    Ok(())
}

/// Finds a link to a blackboard in `text`, or makes one if the text consists of logs.
pub(super) fn find_blackboard(text: &str) -> Option<BoardLink> {
    if let Some(link) = BoardLink::from_url(text) {
        return Some(link);
    }

    // A single row, such as `kil 1`, is more likely to be a script with a typo.
    let has_several_logs = Board::parse(text).is_ok_and(|board| board.logs().len() > 1);
    if !has_several_logs || parse_script(text).is_ok() {
        return None;
    }
    Some(BoardLink { logs: text.to_string(), hides_answers: false })
}
