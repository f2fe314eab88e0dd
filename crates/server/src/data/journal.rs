//! Encodes and decodes the contents of the journal.
//!
//! A journal starts with the keys from a checkpoint (the *base*), followed by the run that starts
//! from that checkpoint and any actions added since. Later runs are appended to the same file, and
//! each one includes only the keys that have changed.
//!
//! The initial keys and actions are split across many records. This keeps memory use low while
//! they're being written, and it limits how much data is lost if a record is damaged.

use std::fmt::Display;
use std::io;

use kvorum_hub_protocol::{Position, RunChange};
use kvorum_playground::{Playground, SavedRun};
use kvorum_script::recording::{Instant, RecordingError, TimedAction};

use super::keys::Keys;
use super::record::{self, Label, RunState};
use crate::dump::Dump;
use crate::{ReplayError, replay};

const TITLE: &str = "# Kvorum journal, version ";
const VERSION: u32 = 2;

const ACTIONS_PER_RECORD: usize = 8;

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Journal {
    /// Its last run.
    pub(super) run: SavedRun,
    pub(super) state: RunState,
    pub(super) is_current_version: bool,
    /// The length of the records after the first run's own record.
    pub(super) appended_bytes: usize,
    /// The length of the complete records, including the title.
    pub(super) length: usize,
    /// The bytes after them. They look like a record that a crash interrupted, but damage that
    /// zeroes or cuts off acknowledged records can look the same.
    pub(super) tail: Vec<u8>,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum JournalError {
    Newer,
    /// The record that begins at this line is damaged, and is this many bytes from the end.
    Damaged {
        line: usize,
        bytes: usize,
    },
    /// The last run can't be opened, for this reason.
    Rejected(String),
    /// The replay of the last run does not reach its position with its digest.
    Differs,
}

/// Writes a journal that contains only this run, part by part.
pub(super) fn begin(
    run: &SavedRun,
    state: RunState,
    mut write: impl FnMut(&str) -> io::Result<()>,
) -> io::Result<()> {
    write(&title())?;
    if let Some(base) = &run.base {
        for (snapshot, store) in (0..).zip(base.stores()) {
            let is_latest = base.latest_store() == Some(usize::from(snapshot));
            for lines in Dump::new(store) {
                write(&record::encode(Label::Keys { snapshot, is_latest }, &lines))?;
            }
        }
    }
    let state = RunState { is_next_run: false, ..state };
    for (state, text) in split(run, state) {
        write(&record::encode(Label::Run(state), &text))?;
    }
    Ok(())
}

fn title() -> String {
    format!("{TITLE}{VERSION}\n")
}

/// Roughly the number of bytes that [`begin`] writes. Escaped characters aren't counted.
pub(super) fn estimate_bytes(run: &SavedRun) -> usize {
    const KEY_OVERHEAD: usize = r#"{"key":"","value":""}"#.len() + 1;
    const RECORD_OVERHEAD: usize = 200;
    let stores = run.base.iter().flat_map(|base| base.stores());
    let keys: usize =
        stores.map(|store| store.bytes() + store.entries().len() * KEY_OVERHEAD).sum();
    let text = run.without_keys();
    keys + text.len() + (1 + text.lines().count() / ACTIONS_PER_RECORD) * RECORD_OVERHEAD
}

/// The run with its first actions, and then the lines of the others, a few at a time.
fn split(run: &SavedRun, state: RunState) -> Vec<(RunState, String)> {
    let mut first = run.clone();
    let whole = || vec![(state, run.without_keys())];
    // Only an earlier version has stored several branches, or one that was rewound.
    let [branch] = &mut first.archive.branches[..] else { return whole() };
    if branch.recording.actions.len() <= ACTIONS_PER_RECORD || branch.shown != branch.played {
        return whole();
    }
    let after = |actions: &[TimedAction]| {
        let Instant { events, at } = actions.last().map(|last| last.when).unwrap_or_default();
        let position =
            Position { events, at: at.as_micros(), done: None, digest: 0, ..state.position };
        RunState { position, is_partial: true, ..state }
    };
    let later = branch.recording.actions.split_off(ACTIONS_PER_RECORD);
    let first_state = after(&branch.recording.actions);
    branch.played = Instant::default();
    first_state.note_in(&mut first.archive);
    let lines = |actions: &[TimedAction]| actions.iter().map(|it| format!("{it}\n")).collect();
    let mut records = vec![(first_state, first.without_keys())];
    records
        .extend(later.chunks(ACTIONS_PER_RECORD).map(|actions| (after(actions), lines(actions))));
    records.push((state, String::new()));
    records
}

pub(super) fn parse(bytes: &[u8]) -> Result<Journal, JournalError> {
    let damaged = |rest| damaged_from(bytes, rest);
    let mut rest = after_title(bytes)?;
    let mut keys = Keys::default();
    while let Some((Label::Keys { snapshot, .. }, text, after)) = record::split(rest) {
        keys.add(snapshot, text).ok_or_else(|| damaged(rest))?;
        rest = after;
    }
    // The records up to this one are written atomically, so no crash cuts them.
    let Some((Label::Run(mut state), text, after)) = record::split(rest) else {
        return Err(damaged(rest));
    };
    // Only the last run is parsed.
    let (mut last_run, mut actions) = ((text, state, rest), Vec::new());
    let first_length = bytes.len() - after.len();
    rest = after;
    while let Some((Label::Run(next_state), text, after)) = record::split(rest) {
        state = next_state;
        if state.is_next_run {
            last_run = (keys.change(text).ok_or_else(|| damaged(rest))?, state, rest);
            actions.clear();
        } else {
            actions.push((text, state, rest));
        }
        rest = after;
    }
    let length = bytes.len() - rest.len();
    if state.is_partial || !rest.is_empty() && !record::is_torn(rest, length) {
        return Err(damaged(rest));
    }
    let (text, first_state, at) = last_run;
    let mut run = keys.to_run(text).map_err(|why| match why {
        RecordingError::Newer(_) | RecordingError::Version(_) => JournalError::Newer,
        _ => damaged(at),
    })?;
    first_state.note_in(&mut run.archive);
    for (lines, state, at) in actions {
        add_lines(&mut run, lines, state).map_err(|_| damaged(at))?;
    }
    let is_current_version = bytes.starts_with(title().as_bytes());
    let appended_bytes = length - first_length;
    Ok(Journal { run, state, is_current_version, appended_bytes, length, tail: rest.to_vec() })
}

impl Journal {
    /// Replays its last run, unless this process lacks the run's program.
    pub(super) fn verify(self) -> Result<Self, JournalError> {
        match play(self.run.clone()) {
            Ok(played) if played.differs_from().is_some() => Err(JournalError::Differs),
            Ok(_) | Err(ReplayError::MissingProgram) => Ok(self),
            Err(ReplayError::Rejected(why)) => Err(JournalError::Rejected(why.to_string())),
        }
    }
}

/// Replays a run. It may remember a difference from an older recording, which does not count.
pub(super) fn play(mut run: SavedRun) -> Result<Playground, ReplayError> {
    if let Some(branch) = run.archive.branches.get_mut(run.archive.current) {
        branch.differs_from = None;
    }
    replay(run)
}

pub(super) fn add_lines(
    run: &mut SavedRun,
    lines: &str,
    state: RunState,
) -> Result<(), RecordingError> {
    RunChange { run: None, lines: lines.to_string(), position: state.position }.apply_to(run)?;
    state.note_in(&mut run.archive);
    Ok(())
}

/// The position in the last record, if all checksums are correct. This is much faster than parsing.
pub(super) fn last_position(bytes: &[u8]) -> Option<Position> {
    let mut rest = after_title(bytes).ok()?;
    loop {
        match record::split(rest)? {
            (Label::Run(state), _, []) => return Some(state.position),
            (.., after) => rest = after,
        }
    }
}

pub(super) fn after_title(bytes: &[u8]) -> Result<&[u8], JournalError> {
    let (title, rest) = record::split_line(bytes).ok_or_else(|| damaged_from(bytes, bytes))?;
    let version = str::from_utf8(title).ok().and_then(|title| title.strip_prefix(TITLE));
    match version.and_then(|digits| digits.parse::<u32>().ok()) {
        Some(1..=VERSION) => Ok(rest),
        Some(version) if version > VERSION => Err(JournalError::Newer),
        _ => Err(damaged_from(bytes, bytes)),
    }
}

fn damaged_from(bytes: &[u8], rest: &[u8]) -> JournalError {
    JournalError::Damaged { line: line_of(bytes, rest), bytes: rest.len() }
}

/// Describes a journal's [tail](Journal::tail) for the user.
pub(super) fn describe_tail(file: impl Display, bytes: usize) -> String {
    format!(
        "The last {bytes} bytes of {file} aren't a complete record, so they were skipped. That's \
         harmless if the server was interrupted while writing them. Otherwise the file is \
         damaged, and acknowledged writes may be missing."
    )
}

/// The number of the line in which the `rest` of a journal begins.
pub(super) fn line_of(bytes: &[u8], rest: &[u8]) -> usize {
    bytes[..bytes.len() - rest.len()].split(|byte| *byte == b'\n').count()
}
