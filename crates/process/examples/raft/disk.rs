//! The state that survives a crash: an append-only file in `$KVORUM_DATA`, with one line for each
//! change.

use std::fs::File;
use std::io::{Read, Write};
use std::path::Path;

use maelstrom::Result;

use crate::messages::Entry;

/// A line of the file: the term, the vote, an index, and the entries from that index on.
type Line = (u64, Option<String>, usize, Vec<Entry>);

pub(crate) struct Disk {
    pub(crate) term: u64,
    pub(crate) voted_for: Option<String>,
    /// Entry 0 is a placeholder, so that indexes start at 1.
    pub(crate) log: Vec<Entry>,
    file: Option<File>,
}

impl Disk {
    pub(crate) fn load() -> Result<Self> {
        let mut disk = Self { term: 0, voted_for: None, log: vec![Entry::default()], file: None };
        let Some(folder) = std::env::var_os("KVORUM_DATA") else { return Ok(disk) };
        let path = Path::new(&folder).join("raft.jsonl");
        let mut file = File::options().read(true).append(true).create(true).open(path)?;
        let mut bytes = Vec::new();
        file.read_to_end(&mut bytes)?;
        // A crash may have torn the last line.
        let whole = bytes.iter().rposition(|byte| *byte == b'\n').map_or(0, |end| end + 1);
        file.set_len(whole as u64)?;
        for line in serde_json::Deserializer::from_slice(&bytes[..whole]).into_iter::<Line>() {
            let (term, voted_for, from, entries) = line?;
            (disk.term, disk.voted_for) = (term, voted_for);
            disk.log.splice(from.., entries);
        }
        Ok(Self { file: Some(file), ..disk })
    }

    pub(crate) fn set_vote(&mut self, term: u64, voted_for: Option<&str>) -> Result<()> {
        (self.term, self.voted_for) = (term, voted_for.map(str::to_string));
        self.replace_from(self.log.len(), &[])
    }

    /// Replaces the entries from an index on.
    pub(crate) fn replace_from(&mut self, from: usize, entries: &[Entry]) -> Result<()> {
        self.log.splice(from.., entries.iter().cloned());
        let Some(file) = &mut self.file else { return Ok(()) };
        let line = serde_json::to_string(&(self.term, &self.voted_for, from, entries))? + "\n";
        file.write_all(line.as_bytes())?;
        Ok(file.sync_data()?)
    }

    pub(crate) fn term_at(&self, index: usize) -> Option<u64> {
        self.log.get(index).map(|entry| entry.term)
    }

    /// The term and the index of the last entry.
    pub(crate) fn last(&self) -> (u64, usize) {
        let index = self.log.len() - 1;
        (self.log[index].term, index)
    }
}
