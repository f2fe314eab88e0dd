//! The text format for a run that may have a *base*, which is the checkpoint that a long-lived
//! cluster starts its next run from. `docs/reference/formats.md` describes each line.
//!
//! A run without a base is just its [`Archive`]. A base goes before the archive, under a header
//! that older versions reject, because they would replay the actions on an empty cluster.

use std::borrow::Cow;
use std::fmt;
use std::sync::Arc;

use base64ct::{Base64, Encoding};
use kvorum_determinism::digest::Digest;
use kvorum_raft::store::{Key, Store, Stored, with_entries};
use kvorum_raft::{Data, SimulationVersion};
use kvorum_script::recording::RecordingError;
use kvorum_script::{Command, parse_recorded};
use kvorum_sim::check::Property;
use kvorum_sim::cluster::{Action, Checkpoint};

use crate::formats::{Archive, Bookmark};
use crate::history::Base;

/// The longest run that the app accepts from a Kvorum server, in bytes. This leaves room for four
/// different snapshots of a full store.
pub const MAX_SAVED_RUN_BYTES: usize = 256_000_000;

/// The first line of a run that has a base.
const BASE_HEADER: &str = "# Kvorum recording, version 2";

/// A whole run, in the form in which it's stored and sent.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SavedRun {
    pub base: Option<Arc<Base>>,
    pub archive: Archive,
}

impl From<Archive> for SavedRun {
    fn from(archive: Archive) -> Self {
        Self { base: None, archive }
    }
}

impl From<Bookmark> for SavedRun {
    fn from(bookmark: Bookmark) -> Self {
        Archive::from(bookmark).into()
    }
}

impl SavedRun {
    /// Whether a run's text starts with a base.
    pub fn has_base(text: &str) -> bool {
        let first_line = text.trim_start().lines().next();
        first_line.is_some_and(|line| line.trim_end() == BASE_HEADER)
    }

    /// Parses a run with or without a base. Fails in the same ways as [`Archive::parse`], and with
    /// [`RecordingError::Damaged`] if anything is wrong with the base.
    pub fn parse(text: &str) -> Result<Self, RecordingError> {
        Self::parse_with_keys(text, &[])
    }

    /// Parses the output of [`Self::without_keys`] and puts the keys back. `keys` holds the entries
    /// of each store in [`Base::stores`], in the same order.
    pub fn parse_with_keys(
        text: &str,
        keys: &[Vec<(Key, Stored)>],
    ) -> Result<Self, RecordingError> {
        if !Self::has_base(text) {
            return Archive::parse(text).map(Self::from);
        }

        let (base_lines, archive_text) = split_base(text).ok_or(RecordingError::Damaged)?;
        let archive = Archive::parse(archive_text).map_err(|error| {
            // The line number has to count everything before the archive, including empty lines.
            let archive_start = text.len() - archive_text.trim_start().len();
            error.moved(text[..archive_start].matches('\n').count())
        })?;

        let base = parse_base(&base_lines, keys, &archive).ok_or(RecordingError::Damaged)?;
        Ok(Self { base: Some(Arc::new(base)), archive })
    }

    /// Formats the run for a file that stores the keys separately. The base's snapshots keep only
    /// their client sessions.
    pub fn without_keys(&self) -> String {
        let mut text = String::new();
        if let Some(base) = &self.base {
            let empty_stores = base.stores().map(|store| with_entries(&store, &[]));
            let snapshots = empty_stores.map(|store| Cow::Owned(store.snapshot(true)));
            // Writing to a string can't fail.
            let _ = write_base(&mut text, base, snapshots);
        }
        text + &self.archive.to_string()
    }

    /// Returns the number of runs that the cluster had before this one.
    pub fn earlier_runs(&self) -> u64 {
        self.base.as_ref().map_or(0, |base| base.runs)
    }

    /// Returns the total size of the base's snapshots in bytes, or 0 if there's no base.
    pub fn base_bytes(&self) -> usize {
        self.base.as_ref().map_or(0, |base| base.bytes())
    }

    /// Returns a copy of the run that has only the current branch.
    #[must_use]
    pub fn shown_alone(&self) -> Self {
        Self { base: self.base.clone(), archive: self.archive.shown_alone() }
    }

    /// Like [`Self::shown_alone`], but also keeps the branch that's being compared.
    #[must_use]
    pub fn shown_side_by_side(&self) -> Self {
        Self { base: self.base.clone(), archive: self.archive.shown_side_by_side() }
    }
}

impl fmt::Display for SavedRun {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(base) = &self.base {
            write_base(f, base, base.checkpoint.snapshots().map(Data::to_bytes))?;
        }
        self.archive.fmt(f)
    }
}

/// A line of a base, split into its keyword and its value.
type BaseLine<'a> = (&'a str, &'a str);

/// Extends a base's checksum to cover one more line.
fn add_to_checksum(checksum: Digest, (keyword, value): BaseLine<'_>) -> Digest {
    checksum.then(keyword.as_bytes()).then(value.as_bytes())
}

/// Writes a base as a header, a series of `keyword value` lines, and their checksum. The caller
/// encodes the snapshots, so that it can leave out their keys.
fn write_base<'a>(
    out: &mut dyn fmt::Write,
    base: &Base,
    snapshots: impl Iterator<Item = Cow<'a, [u8]>>,
) -> fmt::Result {
    writeln!(out, "{BASE_HEADER}")?;

    let mut checksum = Digest::default();
    let mut write_line = |keyword: &str, value: &str| {
        checksum = add_to_checksum(checksum, (keyword, value));
        writeln!(out, "{keyword} {value}")
    };

    write_line("runs", &base.runs.to_string())?;
    write_line("writes", &base.writes.to_string())?;
    for property in &base.broken {
        write_line("broken", property.name())?;
    }

    for action in base.checkpoint.setup() {
        write_line("setup", &action.to_string())?;
    }
    write_line("state", &Base64::encode_string(&base.checkpoint.state()))?;
    for snapshot in snapshots {
        write_line("snapshot", &Base64::encode_string(&snapshot))?;
    }

    writeln!(out, "checksum {checksum}")
}

/// Splits a run's text into the lines of its base and the text of its archive. Returns `None` if
/// the base is malformed or doesn't match its checksum.
fn split_base(text: &str) -> Option<(Vec<BaseLine<'_>>, &str)> {
    let mut rest = text.trim_start().strip_prefix(BASE_HEADER)?;
    let mut lines = Vec::new();
    loop {
        // Editors and mail clients may change line endings, or add spaces and empty lines.
        let (line, after_line) = rest.trim_start().split_once('\n')?;
        let (keyword, value) = line.trim_end().split_once(' ')?;
        rest = after_line;

        // The checksum is the last line of the base.
        if keyword == "checksum" {
            let actual = lines.iter().copied().fold(Digest::default(), add_to_checksum);
            return (actual.to_string() == value).then_some((lines, rest));
        }
        lines.push((keyword, value));
    }
}

/// Rebuilds a base from its lines, or returns `None` if a line is missing or invalid. The archive
/// supplies the cluster's configuration and simulation version, which the base doesn't repeat.
fn parse_base(
    lines: &[BaseLine<'_>],
    keys: &[Vec<(Key, Stored)>],
    archive: &Archive,
) -> Option<Base> {
    let values_of = |wanted| {
        lines.iter().filter(move |(keyword, _)| *keyword == wanted).map(|(_, value)| *value)
    };

    let setup = values_of("setup").map(parse_action).collect::<Option<_>>()?;
    let state = Base64::decode_vec(values_of("state").next()?).ok()?;
    let stores = values_of("snapshot")
        .enumerate()
        .map(|(index, snapshot)| parse_store(snapshot, keys.get(index)))
        .collect::<Option<_>>()?;
    let checkpoint = Checkpoint::from_parts(setup, &state, stores)?;

    let config = archive.branches.first()?.recording.cluster_config;
    let find_property = Property::named;
    Some(Base {
        runs: values_of("runs").next()?.parse().ok()?,
        writes: values_of("writes").next()?.parse().ok()?,
        broken: values_of("broken").map(find_property).collect::<Option<_>>()?,
        run: checkpoint
            .to_run(config, archive.simulation_version.unwrap_or(SimulationVersion::FIRST))?,
        checkpoint,
    })
}

/// Parses a recorded action. Returns `None` for any other kind of script command.
fn parse_action(text: &str) -> Option<Action> {
    match parse_recorded(text)? {
        Command::Act { action, .. } => Some(action),
        _ => None,
    }
}

/// Restores a store from its Base64 snapshot. If the store's keys were saved separately, pass them
/// as `entries`.
fn parse_store(base64: &str, entries: Option<&Vec<(Key, Stored)>>) -> Option<Store> {
    let snapshot = Base64::decode_vec(base64).ok()?;
    let store = Store::restore(&snapshot).ok()?;
    match entries {
        Some(entries) => Some(with_entries(&store, entries)),
        None => Some(store),
    }
}
