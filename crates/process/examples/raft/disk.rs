//! Stores the state that must survive a crash. Each change is appended as one line to a file in
//! `$KVORUM_DATA`.

use std::fs::File;
use std::io::{Read, Write};
use std::path::Path;

use maelstrom::Result;

use crate::messages::Entry;

/// A line of the file. It holds the term, the vote, an index, and the entries from that index on.
type Record = (u64, Option<String>, usize, Vec<Entry>);

pub(crate) struct Disk {
    pub(crate) term: u64,
    pub(crate) voted_for: Option<String>,
    /// Entry 0 is a placeholder, so that indexes start at 1.
    pub(crate) log: Vec<Entry>,
    file: Option<File>,
}

impl Disk {
    /// Recovers the state by replaying the file. If `KVORUM_DATA` isn't set, nothing is persisted.
    pub(crate) fn load() -> Result<Self> {
        let mut disk = Self { term: 0, voted_for: None, log: vec![Entry::default()], file: None };
        let Some(folder) = std::env::var_os("KVORUM_DATA") else { return Ok(disk) };

        let path = Path::new(&folder).join("raft.jsonl");
        let mut file = File::options().read(true).append(true).create(true).open(path)?;
        let mut bytes = Vec::new();
        file.read_to_end(&mut bytes)?;

        // Discard the last line if a crash left it incomplete.
        let last_newline = bytes.iter().rposition(|byte| *byte == b'\n');
        bytes.truncate(last_newline.map_or(0, |index| index + 1));
        file.set_len(bytes.len() as u64)?;

        for record in serde_json::Deserializer::from_slice(&bytes).into_iter::<Record>() {
            let (term, voted_for, first_index, entries) = record?;
            disk.term = term;
            disk.voted_for = voted_for;
            disk.log.splice(first_index.., entries);
        }
        Ok(Self { file: Some(file), ..disk })
    }

    pub(crate) fn save_term_and_vote(&mut self, term: u64, voted_for: Option<&str>) -> Result<()> {
        self.term = term;
        self.voted_for = voted_for.map(str::to_string);

        // Every record includes the term and vote, so write one that leaves the log unchanged.
        self.save_entries(self.log.len(), &[])
    }

    /// Replaces the log from `first_index` on with `entries`, and waits until that's on disk.
    pub(crate) fn save_entries(&mut self, first_index: usize, entries: &[Entry]) -> Result<()> {
        self.log.splice(first_index.., entries.iter().cloned());

        let Some(file) = &mut self.file else { return Ok(()) };
        let record = (self.term, &self.voted_for, first_index, entries);
        let line = serde_json::to_string(&record)? + "\n";
        file.write_all(line.as_bytes())?;
        Ok(file.sync_data()?)
    }

    pub(crate) fn term_at(&self, index: usize) -> Option<u64> {
        self.log.get(index).map(|entry| entry.term)
    }

    pub(crate) fn last_index(&self) -> usize {
        self.log.len() - 1
    }

    pub(crate) fn last_term(&self) -> u64 {
        self.log[self.last_index()].term
    }
}
