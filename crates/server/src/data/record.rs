//! The framing and checksums for journal records.
//!
//! Each record starts with a header that contains the length of the body, a checksum of the body,
//! and a checksum of the header itself. Without the second checksum, a corrupted length could be
//! mistaken for a record that was cut short by a crash.

use kvorum_determinism::digest::Digest;
use kvorum_hub_protocol::Position;
use kvorum_playground::Archive;
use serde::{Deserialize, Serialize};

/// The smallest unit that a disk writes at once.
const SECTOR_BYTES: usize = 512;

/// The first line of a record's body, which says what its text is.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
#[serde(untagged)]
pub(super) enum Label {
    /// A run, or more of its actions.
    Run(RunState),
    /// Some keys of a snapshot in the run's base.
    Keys { snapshot: u16, is_latest: bool },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct RunState {
    pub(super) position: Position,
    /// Whether the run contains a write that was acknowledged to a client or a participant.
    pub(super) has_writes: bool,
    /// Whether the record begins the cluster's next run.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) is_next_run: bool,
    /// Whether the next record has more of the same run. The position has no digest then.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) is_partial: bool,
}

impl RunState {
    pub(super) fn new(position: Position, has_writes: bool) -> Self {
        Self { position, has_writes, is_next_run: false, is_partial: false }
    }

    pub(super) fn note_in(&self, run: &mut Archive) {
        self.position.note_in(run);
        if let Some(branch) = run.branches.get_mut(run.current).filter(|_| self.is_partial) {
            branch.digest = None;
        }
    }
}

pub(super) fn encode(label: Label, text: &str) -> String {
    // Can't fail: a label has only numbers and flags.
    let body = format!("{}\n{text}", serde_json::to_string(&label).unwrap_or_default());
    let header = format!("#= {} {}", body.len(), Digest::of(body.as_bytes()));
    format!("{header} {}\n{body}", Digest::of(header.as_bytes()))
}

/// The label and the text of the first record, and the bytes after it; `None` unless it is whole.
pub(super) fn split(bytes: &[u8]) -> Option<(Label, &str, &[u8])> {
    let (header, rest) = split_line(bytes)?;
    let (length, checksum) = parse_header(header)?;
    let (body, after) = rest.split_at_checked(length)?;
    let (label, text) = parse_body(body, checksum)?;
    Some((label, text, after))
}

/// The offset of the first whole record after the first byte. A value can't pose as one, since its
/// newlines are escaped.
pub(super) fn find_next(bytes: &[u8]) -> Option<usize> {
    (1..bytes.len()).find(|at| bytes[*at..].starts_with(b"#= ") && split(&bytes[*at..]).is_some())
}

/// Whether the end of the file, from `offset` on, is one record whose write a crash has
/// interrupted.
///
/// A disk writes sectors in any order, and a missing one reads as zeros, which no text contains. A
/// record is synced before the next one is written, so a record with a successor is never torn.
pub(super) fn is_torn(end: &[u8], offset: usize) -> bool {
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

pub(super) fn split_line(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let end = bytes.iter().position(|byte| *byte == b'\n')?;
    Some((&bytes[..end], &bytes[end + 1..]))
}

/// The length and the checksum of the body.
fn parse_header(line: &[u8]) -> Option<(usize, &str)> {
    let (header, checksum) = str::from_utf8(line).ok()?.rsplit_once(' ')?;
    let (length, of_body) = header.strip_prefix("#= ")?.split_once(' ')?;
    has_checksum(header.as_bytes(), checksum).then_some((length.parse().ok()?, of_body))
}

fn parse_body<'a>(body: &'a [u8], checksum: &str) -> Option<(Label, &'a str)> {
    let (label, text) = str::from_utf8(body).ok()?.split_once('\n')?;
    has_checksum(body, checksum).then_some((serde_json::from_str(label).ok()?, text))
}

fn has_checksum(bytes: &[u8], checksum: &str) -> bool {
    Digest::of(bytes).to_string() == checksum
}
