//! The write-ahead log's record format: a length, a checksum, and the write encoded with
//! `postcard`.
//!
//! Only the tail that a crash leaves is ever read back, so writes are encoded only then. The bytes
//! are untrusted: a truncated, damaged or invalid record is refused with a reason.

use std::fmt;

use kvorum_determinism::digest::Digest;
use kvorum_raft::{
    Config, Data, Entry, Index, NodeId, Payload, Position, Snapshot, Term, Ticket, Write,
};
use serde::{Deserialize, Serialize};

/// Why bytes are not a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RecordError {
    /// There is nothing more.
    End,
    /// They end before the record does.
    CutShort,
    /// The checksum does not match.
    Checksum,
    /// The checksum matches, but the content is not a valid write.
    Content,
}

impl fmt::Display for RecordError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::End => write!(f, "there is no record"),
            Self::CutShort => write!(f, "this record is truncated"),
            Self::Checksum => write!(f, "this record is corrupt (its checksum doesn't match)"),
            Self::Content => write!(f, "this record is corrupt (its contents are invalid)"),
        }
    }
}

impl std::error::Error for RecordError {}

/// A write in plain numbers.
#[derive(Serialize, Deserialize)]
struct Record {
    ticket: u64,
    current_term: u64,
    voted_for: Option<NodeId>,
    snapshot: Option<SnapshotRecord>,
    base: Option<(u64, u64)>,
    first: u64,
    entries: Vec<EntryRecord>,
}

#[derive(Serialize, Deserialize)]
struct SnapshotRecord {
    last: (u64, u64),
    config: ConfigRecord,
    data: Vec<u8>,
}

#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::cluster) struct ConfigRecord {
    voters: Vec<NodeId>,
    outgoing: Vec<NodeId>,
    learners: Vec<NodeId>,
}

#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::cluster) struct EntryRecord(Term, PayloadRecord);

#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
enum PayloadRecord {
    Noop,
    Command(Vec<u8>),
    Config(ConfigRecord),
}

/// The bytes of a write.
pub(in crate::cluster) fn encode(write: &Write) -> Vec<u8> {
    let position = |position: &Position| (position.term.0, position.index.get());
    let record = Record {
        ticket: write.ticket.0,
        current_term: write.current_term.0,
        voted_for: write.voted_for,
        snapshot: write.snapshot.as_ref().map(|snapshot| SnapshotRecord {
            last: position(&snapshot.about.last),
            config: ConfigRecord::of(&snapshot.about.config),
            data: snapshot.data.as_bytes().to_vec(),
        }),
        base: write.base.as_ref().map(position),
        first: write.first.get(),
        entries: write.entries.iter().map(EntryRecord::of).collect(),
    };
    let content = postcard::to_allocvec(&record).unwrap_or_default();
    let length = u32::try_from(content.len()).unwrap_or(u32::MAX).to_le_bytes();
    [&length[..], &Digest::of(&content).0.to_le_bytes(), &content].concat()
}

impl ConfigRecord {
    pub(in crate::cluster) fn of(config: &Config) -> Self {
        Self {
            voters: config.voters().to_vec(),
            outgoing: config.outgoing().to_vec(),
            learners: config.learners().to_vec(),
        }
    }

    pub(in crate::cluster) fn to_config(&self) -> Config {
        Config::with_all(self.voters.clone(), self.outgoing.clone(), self.learners.clone())
    }
}

impl EntryRecord {
    pub(in crate::cluster) fn of(entry: &Entry) -> Self {
        let payload = match &entry.payload {
            Payload::Noop => PayloadRecord::Noop,
            Payload::Command(data) => PayloadRecord::Command(data.as_bytes().to_vec()),
            Payload::Config(config) => PayloadRecord::Config(ConfigRecord::of(config)),
        };
        Self(entry.term, payload)
    }

    pub(in crate::cluster) fn to_entry(&self) -> Entry {
        let payload = match &self.1 {
            PayloadRecord::Noop => Payload::Noop,
            PayloadRecord::Command(bytes) => Payload::Command(Data::new(&bytes[..])),
            PayloadRecord::Config(record) => Payload::Config(record.to_config()),
        };
        Entry { term: self.0, payload }
    }
}

/// Decodes the first write in `bytes`, and returns it with the remaining bytes.
///
/// Fails with [`RecordError::End`] if `bytes` is empty; the other errors indicate a torn write.
pub fn decode(bytes: &[u8]) -> Result<(Write, &[u8]), RecordError> {
    if bytes.is_empty() {
        return Err(RecordError::End);
    }
    let (length, rest) = bytes.split_first_chunk::<4>().ok_or(RecordError::CutShort)?;
    let (checksum, rest) = rest.split_first_chunk::<8>().ok_or(RecordError::CutShort)?;
    let length = usize::try_from(u32::from_le_bytes(*length)).unwrap_or(usize::MAX);
    let (content, after) = rest.split_at_checked(length).ok_or(RecordError::CutShort)?;
    if Digest::of(content).0.to_le_bytes() != *checksum {
        return Err(RecordError::Checksum);
    }
    let record = postcard::from_bytes(content).map_err(|_| RecordError::Content)?;
    Ok((write(record).ok_or(RecordError::Content)?, after))
}

fn write(record: Record) -> Option<Write> {
    let snapshot = match record.snapshot {
        Some(SnapshotRecord { last, config, data }) => {
            Some(Snapshot::new(position(last)?, config.to_config(), Data::new(data)))
        }
        None => None,
    };
    let base = match record.base {
        Some(base) => Some(position(base)?),
        None => None,
    };
    Some(Write {
        ticket: Ticket(record.ticket),
        current_term: Term(record.current_term),
        voted_for: record.voted_for,
        snapshot,
        base,
        first: Index::new(record.first)?,
        entries: record.entries.iter().map(EntryRecord::to_entry).collect(),
    })
}

fn position((term, index): (u64, u64)) -> Option<Position> {
    Some(Position { term: Term(term), index: Index::new(index)? })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn a_write() -> Write {
        let at = |term, index| Position { term: Term(term), index: Index::new(index).unwrap() };
        let config = Config::new([NodeId(1), NodeId(2)]).joint_with([NodeId(2), NodeId(3)]);
        let entry = |payload| Entry { term: Term(4), payload };
        Write {
            ticket: Ticket(7),
            current_term: Term(4),
            voted_for: Some(NodeId(2)),
            snapshot: Some(Snapshot::new(at(3, 9), config.clone(), Data::new(*b"bytes"))),
            base: Some(at(2, 5)),
            first: Index::new(10).unwrap(),
            entries: vec![
                entry(Payload::Noop),
                entry(Payload::Command(Data::new(*b"set"))),
                entry(Payload::Config(config.with_learners([NodeId(9)]))),
            ],
        }
    }

    #[test]
    fn what_is_written_is_read_back() {
        let bytes = [encode(&a_write()), vec![1, 2, 3]].concat();
        let (write, after) = decode(&bytes).unwrap();
        assert_eq!((write, after), (a_write(), &[1, 2, 3][..]));
        assert_eq!(decode(after), Err(RecordError::CutShort));
    }

    #[test]
    fn a_record_is_whole_or_refused() {
        let bytes = encode(&a_write());
        assert_eq!(decode(b""), Err(RecordError::End));
        for length in 1..bytes.len() {
            assert_eq!(decode(&bytes[..length]), Err(RecordError::CutShort), "{length} bytes");
        }
        for at in 4..bytes.len() {
            let mut damaged = bytes.clone();
            damaged[at] ^= 0x40;
            assert_eq!(decode(&damaged), Err(RecordError::Checksum), "byte {at}");
        }
        let senseless = [7, 7];
        let record =
            [&2_u32.to_le_bytes()[..], &Digest::of(&senseless).0.to_le_bytes(), &senseless];
        assert_eq!(decode(&record.concat()), Err(RecordError::Content));
    }
}
