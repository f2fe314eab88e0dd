//! The text of a journal: a saved run, then the lines of a recording that were added since.
//!
//! Each record has a header with its length and two checksums. The header's own checksum tells a
//! record that a crash has cut from one whose length is damaged.

use std::fmt::Display;

use kvorum_determinism::digest::Digest;
use kvorum_hub_protocol::{Position, RunChange};
use kvorum_playground::SavedRun;
use kvorum_script::recording::RecordingError;
use serde::{Deserialize, Serialize};

const TITLE: &str = "# Kvorum journal, version ";
const VERSION: u32 = 1;

/// The smallest unit that a disk writes at once.
const SECTOR_BYTES: usize = 512;

/// The first line of a record's body.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct RunState {
    pub(super) position: Position,
    /// Whether the run contains a write that was acknowledged to a terminal or a participant.
    pub(super) has_writes: bool,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Journal {
    pub(super) run: SavedRun,
    pub(super) state: RunState,
    /// Where an incomplete last record begins. Nothing in it was acknowledged.
    pub(super) cut_at: Option<usize>,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum JournalError {
    Newer,
    /// The record that begins at this line is damaged.
    Damaged(usize),
}

/// A journal with one record, in parts, since the run can be large.
pub(super) fn begin(run: &SavedRun, state: RunState) -> [String; 3] {
    let [header, body] = record(run, state);
    [format!("{TITLE}{VERSION}\n"), header, body]
}

/// The header and the body of a record.
pub(super) fn record(text: &dyn Display, state: RunState) -> [String; 2] {
    // Can't fail: the state has only numbers and flags.
    let body = format!("{}\n{text}", serde_json::to_string(&state).unwrap_or_default());
    let header = format!("#= {} {}", body.len(), Digest::of(body.as_bytes()));
    [format!("{header} {}\n", Digest::of(header.as_bytes())), body]
}

pub(super) fn parse(bytes: &[u8]) -> Result<Journal, JournalError> {
    let offset = |rest: &[u8]| bytes.len() - rest.len();
    let damaged =
        |rest| JournalError::Damaged(bytes[..offset(rest)].split(|byte| *byte == b'\n').count());
    let (title, first) = split_line(bytes).ok_or(JournalError::Damaged(1))?;
    let version = str::from_utf8(title).ok().and_then(|title| title.strip_prefix(TITLE));
    match version.and_then(|digits| digits.parse::<u32>().ok()) {
        Some(VERSION) => {}
        Some(version) if version > VERSION => return Err(JournalError::Newer),
        _ => return Err(JournalError::Damaged(1)),
    }
    // The first record is written atomically, so no crash cuts it.
    let (mut state, text, mut rest) = split_record(first).ok_or_else(|| damaged(first))?;
    let mut run = SavedRun::parse(text).map_err(|why| match why {
        RecordingError::Newer(_) | RecordingError::Version(_) => JournalError::Newer,
        _ => damaged(first),
    })?;
    state.position.note_in(&mut run.archive);
    while let Some((next_state, lines, after)) = split_record(rest) {
        let change =
            RunChange { run: None, lines: lines.to_string(), position: next_state.position };
        change.apply_to(&mut run).map_err(|_| damaged(rest))?;
        state = next_state;
        rest = after;
    }
    let cut_at = (!rest.is_empty()).then(|| offset(rest));
    if cut_at.is_some_and(|offset| !is_torn(rest, offset)) {
        return Err(damaged(rest));
    }
    Ok(Journal { run, state, cut_at })
}

/// The state and the text of the first record, and the bytes after it; `None` unless it is whole.
fn split_record(bytes: &[u8]) -> Option<(RunState, &str, &[u8])> {
    let (header, rest) = split_line(bytes)?;
    let (length, checksum) = parse_header(header)?;
    let (body, after) = rest.split_at_checked(length)?;
    let (state, text) = parse_body(body, checksum)?;
    Some((state, text, after))
}

/// Whether the end of the file, from `offset` on, is one record whose write a crash has
/// interrupted.
///
/// A disk writes sectors in any order, and a missing one reads as zeros, which no text contains. A
/// record is synced before the next one is written, so a record with a successor is never torn.
fn is_torn(end: &[u8], offset: usize) -> bool {
    let Some((header, body)) = split_line(end) else { return true };
    let (first, others) = end.split_at(end.len().min(SECTOR_BYTES - offset % SECTOR_BYTES));
    let mut sectors = [first].into_iter().chain(others.chunks(SECTOR_BYTES));
    let has_hole =
        end.ends_with(&[0]) || sectors.any(|sector| sector.iter().all(|byte| *byte == 0));
    if let Some((length, _)) = parse_header(header) {
        return body.len() < length || body.len() == length && has_hole;
    }
    // The record's own header may lack only its newline.
    let mut later_lines = end.split(|byte| matches!(byte, b'\n' | 0)).skip(1);
    has_hole && header.contains(&0) && later_lines.all(|line| parse_header(line).is_none())
}

fn split_line(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let end = bytes.iter().position(|byte| *byte == b'\n')?;
    Some((&bytes[..end], &bytes[end + 1..]))
}

/// The length and the checksum of the body.
fn parse_header(line: &[u8]) -> Option<(usize, &str)> {
    let (header, checksum) = str::from_utf8(line).ok()?.rsplit_once(' ')?;
    let (length, of_body) = header.strip_prefix("#= ")?.split_once(' ')?;
    has_checksum(header.as_bytes(), checksum).then_some((length.parse().ok()?, of_body))
}

fn parse_body<'a>(body: &'a [u8], checksum: &str) -> Option<(RunState, &'a str)> {
    let (state, text) = str::from_utf8(body).ok()?.split_once('\n')?;
    has_checksum(body, checksum).then_some((serde_json::from_str(state).ok()?, text))
}

fn has_checksum(bytes: &[u8], checksum: &str) -> bool {
    Digest::of(bytes).to_string() == checksum
}
