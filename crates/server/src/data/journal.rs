//! The text of a journal: a run as its archive, then the lines of a recording that were added since.
//!
//! Each record has a header with its length and two checksums. The header's own checksum tells a record that a crash has
//! cut from one whose length is damaged.

use kvorum_determinism::digest::Digest;
use kvorum_hub_protocol::{Position, RunUpdate};
use kvorum_playground::Archive;
use kvorum_script::recording::RecordingError;
use serde::{Deserialize, Serialize};

const TITLE: &str = "# Kvorum journal, version ";
const VERSION: u32 = 1;

/// The first line of a record's body.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct RunState {
    pub(super) position: Position,
    /// Whether the run contains a write that was acknowledged to a terminal or a participant.
    pub(super) has_writes: bool,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Journal {
    pub(super) run: Archive,
    pub(super) state: RunState,
    /// Whether an incomplete record follows. Nothing in it was acknowledged.
    pub(super) is_cut: bool,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum JournalError {
    Newer,
    /// The record that begins at this line is damaged.
    Damaged(usize),
}

/// A journal with one record.
pub(super) fn begin(run: &Archive, state: RunState) -> String {
    format!("{TITLE}{VERSION}\n{}", record(&run.to_string(), state))
}

pub(super) fn record(lines: &str, state: RunState) -> String {
    // Can't fail: the state has only numbers and flags.
    let body = format!("{}\n{lines}", serde_json::to_string(&state).unwrap_or_default());
    let header = format!("#= {} {}", body.len(), Digest::of(body.as_bytes()));
    format!("{header} {}\n{body}", Digest::of(header.as_bytes()))
}

pub(super) fn parse(bytes: &[u8]) -> Result<Journal, JournalError> {
    // After a power failure, a file system may show zeros in place of the last write.
    let written = &bytes[..bytes.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1)];
    let damaged = |rest: &[u8]| {
        let before = &written[..written.len() - rest.len()];
        JournalError::Damaged(before.split(|byte| *byte == b'\n').count())
    };
    let (title, mut rest) = split_line(written).ok_or(JournalError::Damaged(1))?;
    match str::from_utf8(title).ok().and_then(|it| it.strip_prefix(TITLE)?.parse::<u32>().ok()) {
        Some(VERSION) => {}
        Some(version) if version > VERSION => return Err(JournalError::Newer),
        _ => return Err(JournalError::Damaged(1)),
    }
    let mut run = Archive::default();
    let mut last = None;
    while let Some((header, after)) = split_line(rest) {
        let (length, checksum) = parse_header(header).ok_or_else(|| damaged(rest))?;
        let Some((body, next)) = after.split_at_checked(length) else { break };
        let (state, text) = parse_body(body, checksum).ok_or_else(|| damaged(rest))?;
        let position = state.position;
        let update = match last.replace(state) {
            None => RunUpdate { run: Some(text.to_string()), lines: String::new(), position },
            Some(_) => RunUpdate { run: None, lines: text.to_string(), position },
        };
        update.note_in(&mut run).map_err(|why| match why {
            RecordingError::Newer(_) | RecordingError::Version(_) => JournalError::Newer,
            _ => damaged(rest),
        })?;
        rest = next;
    }
    // The first record is written atomically, so no crash cuts it.
    let state = last.ok_or_else(|| damaged(rest))?;
    Ok(Journal { run, state, is_cut: !rest.is_empty() || written.len() < bytes.len() })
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
