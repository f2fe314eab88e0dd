//! Reads Raft's state from a program's memory or saved data.

use std::fmt;
use std::sync::Arc;

use kvorum_raft::{NodeId, Term};

use super::path::Path;
use crate::ProgramValue;

/// The three server states in the Raft paper.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RoleKind {
    Follower,
    Candidate,
    Leader,
}

impl RoleKind {
    pub(super) fn from_name(name: &str) -> Option<Self> {
        let all = [Self::Follower, Self::Candidate, Self::Leader];
        all.into_iter().find(|role| role.name().eq_ignore_ascii_case(name))
    }

    const fn name(self) -> &'static str {
        match self {
            Self::Follower => "follower",
            Self::Candidate => "candidate",
            Self::Leader => "leader",
        }
    }
}

impl fmt::Display for RoleKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// A piece of Raft's state that Kvorum looks for in a program.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StateField {
    Term,
    Vote,
    Role,
    Log,
    Commit,
}

impl StateField {
    pub const ALL: [Self; 5] = [Self::Term, Self::Vote, Self::Role, Self::Log, Self::Commit];

    pub const fn paper_name(self) -> &'static str {
        match self {
            Self::Term => "currentTerm",
            Self::Vote => "votedFor",
            Self::Role => "state",
            Self::Log => "log",
            Self::Commit => "commitIndex",
        }
    }
}

impl fmt::Display for StateField {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Term => "term",
            Self::Vote => "vote",
            Self::Role => "role",
            Self::Log => "log",
            Self::Commit => "commit index",
        })
    }
}

/// How a program represents a node's role.
#[derive(Clone, Debug)]
pub(super) enum RoleEncoding {
    /// The strings `"follower"`, `"candidate"`, and `"leader"`.
    Names,
    /// Values of the program's own choosing. Any value besides these means follower.
    Codes { leader: ProgramValue, candidate: Option<ProgramValue> },
    /// The field holds the leader's name, so a node is the leader if it names itself.
    LeaderId,
}

/// How a program numbers a log whose first entries it has replaced with a snapshot.
#[derive(Clone, Debug)]
pub(super) struct Compaction {
    /// The fields that count the deleted entries, each with the offset to add to it. The first one
    /// that holds an integer applies.
    pub(super) base_fields: Vec<(Path, i64)>,
    /// The number of dummy items at the beginning of a compacted log.
    pub(super) dummy_count: usize,
    /// The term of the snapshot's last entry.
    pub(super) term: Option<Path>,
}

impl Compaction {
    /// Returns how many entries have been deleted from the log in `data`.
    pub(super) fn base(&self, data: &ProgramValue) -> u64 {
        self.base_fields
            .iter()
            .find_map(|(path, offset)| path.paper_number(data, *offset))
            .unwrap_or(0)
    }
}

/// Where a program keeps Raft's state in its memory or its saved data, and how it encodes it.
#[derive(Clone, Debug)]
pub struct StateLayout {
    /// In the order of [`StateField::ALL`].
    paths: [Option<Path>; 5],
    pub(super) role_encoding: RoleEncoding,
    /// Where the vote's term is, if the program keeps its old vote when a new term begins.
    pub(super) vote_term: Option<Path>,
    /// The number that stands for n1, if the program stores votes as numbers.
    pub(super) first_node_number: Option<i64>,
    /// What to add to the program's commit index to get the paper's.
    pub(super) commit_offset: i64,
    /// The number of dummy items before the entry of index 1.
    pub(super) dummy_count: usize,
    /// Whether a first item with term 0 also counts as a dummy. This is off for labs, because their
    /// harness reports no dummies and some of them start in term 0.
    pub(super) infers_dummy: bool,
    pub(super) compaction: Option<Compaction>,
    pub(super) entry_term: Path,
    /// Where an entry holds the ID of the client's request.
    pub(super) entry_id: Path,
    /// The fields of an entry that each node sets for itself, such as a `committed` flag.
    pub(super) local_entry_fields: Vec<Arc<str>>,
}

impl Default for StateLayout {
    fn default() -> Self {
        Self {
            paths: StateField::ALL.map(|field| Some(Path::new(field.paper_name()))),
            role_encoding: RoleEncoding::Names,
            vote_term: None,
            first_node_number: None,
            commit_offset: 0,
            dummy_count: 0,
            infers_dummy: true,
            compaction: None,
            entry_term: Path::new("term"),
            entry_id: Path::new("id"),
            local_entry_fields: Vec::new(),
        }
    }
}

impl StateLayout {
    pub(super) fn path(&self, field: StateField) -> Option<&Path> {
        self.paths[field as usize].as_ref()
    }

    pub(super) fn set_path(&mut self, field: StateField, path: Option<Path>) {
        self.paths[field as usize] = path;
    }

    /// Returns the program's name for a field, with dots if it's nested.
    pub fn name_of(&self, field: StateField) -> Option<String> {
        self.path(field).map(Path::to_string)
    }

    /// Returns the field's raw value, without converting it to the paper's form.
    pub fn get<'v>(&self, field: StateField, data: &'v ProgramValue) -> Option<&'v ProgramValue> {
        self.path(field)?.get(data)
    }

    pub fn term(&self, data: &ProgramValue) -> Option<Term> {
        self.get(StateField::Term, data)?.as_whole().map(Term)
    }

    /// Returns the node's vote in its current term. Any value that doesn't identify a node means
    /// that it hasn't voted.
    pub fn vote(&self, data: &ProgramValue) -> Option<NodeId> {
        if let Some(vote_term) = &self.vote_term
            && vote_term.get(data) != self.get(StateField::Term, data)
        {
            return None;
        }

        let path = self.path(StateField::Vote)?;
        match self.first_node_number {
            Some(first) => node_from_number(path.integer(data)?, first),
            None => parse_node_name(path.get(data)?.as_str()?),
        }
    }

    /// Whether `data` has a vote field that we can read, even if its value means "no vote".
    pub fn has_vote(&self, data: &ProgramValue) -> bool {
        match self.get(StateField::Vote, data) {
            Some(ProgramValue::Null | ProgramValue::Text(_)) => true,
            Some(ProgramValue::Number(_)) => self.first_node_number.is_some(),
            _ => false,
        }
    }

    /// Reads the role from `data`, which is the memory of `node`.
    pub fn role(&self, data: &ProgramValue, node: NodeId) -> Option<RoleKind> {
        let value = self.get(StateField::Role, data)?;
        match &self.role_encoding {
            RoleEncoding::Names => RoleKind::from_name(value.as_str()?),
            RoleEncoding::Codes { leader, candidate } => {
                let code = role_code(value);
                if code == *leader {
                    Some(RoleKind::Leader)
                } else if candidate.as_ref() == Some(&code) {
                    Some(RoleKind::Candidate)
                } else {
                    Some(RoleKind::Follower)
                }
            }
            RoleEncoding::LeaderId => {
                let is_leader = value.as_str().and_then(parse_node_name) == Some(node);
                Some(if is_leader { RoleKind::Leader } else { RoleKind::Follower })
            }
        }
    }

    /// Whether [`Self::role`] can distinguish candidates from followers.
    pub fn shows_candidates(&self) -> bool {
        matches!(
            self.role_encoding,
            RoleEncoding::Names | RoleEncoding::Codes { candidate: Some(_), .. }
        )
    }

    /// Returns the commit index in the paper's numbering, which is the number of committed entries.
    pub fn commit(&self, data: &ProgramValue) -> Option<u64> {
        self.path(StateField::Commit)?.paper_number(data, self.commit_offset)
    }

    /// Whether the program replaces its first entries with a snapshot, in a way that
    /// [`Self::compacted`] can follow.
    pub fn compacts(&self) -> bool {
        self.compaction.is_some()
    }

    /// The number of entries that a snapshot has replaced.
    pub fn compacted(&self, data: &ProgramValue) -> usize {
        let base = self.compaction.as_ref().map_or(0, |compaction| compaction.base(data));
        // If the number is too large, leave room to add the log's length without overflowing.
        usize::try_from(base).unwrap_or(usize::MAX / 2)
    }

    /// Returns the name of the field from which [`Self::compacted`] is calculated.
    pub fn name_of_snapshot_index(&self) -> Option<String> {
        let (path, _) = self.compaction.as_ref()?.base_fields.last()?;
        Some(path.to_string())
    }

    /// Returns the term that the program has recorded for the last entry in its snapshot.
    pub fn snapshot_term(&self, data: &ProgramValue) -> Option<Term> {
        self.compaction.as_ref()?.term.as_ref()?.paper_number(data, 0).map(Term)
    }

    pub fn name_of_snapshot_term(&self) -> Option<String> {
        Some(self.compaction.as_ref()?.term.as_ref()?.to_string())
    }

    /// Returns the index of the last entry, counting the entries that a snapshot has replaced.
    pub fn last_index(&self, data: &ProgramValue) -> Option<usize> {
        Some(self.compacted(data) + self.log(data)?.len())
    }

    /// Returns the term of the entry at `index`, if it's in the log or is the snapshot's last.
    pub fn term_at(&self, data: &ProgramValue, index: usize) -> Option<Term> {
        if index == 0 {
            return None;
        }
        match index.checked_sub(self.compacted(data))? {
            0 => self.snapshot_term(data),
            past_snapshot => self.term_of(self.log(data)?.get(past_snapshot - 1)?),
        }
    }

    /// Returns the entries after the [compacted](Self::compacted) ones, without any dummies.
    pub fn log<'v>(&self, data: &'v ProgramValue) -> Option<&'v [ProgramValue]> {
        let items = self.get(StateField::Log, data)?.as_list()?;

        // No real entry has term 0.
        let starts_with_term_0 =
            || items.first().and_then(|item| self.term_of(item)) == Some(Term(0));
        let dummy_count = match &self.compaction {
            Some(compaction) if compaction.base(data) > 0 => compaction.dummy_count,
            _ if self.infers_dummy && starts_with_term_0() => self.dummy_count.max(1),
            _ => self.dummy_count,
        };
        Some(items.get(dummy_count..).unwrap_or_default())
    }

    pub fn term_of(&self, entry: &ProgramValue) -> Option<Term> {
        self.entry_term.paper_number(entry, 0).map(Term)
    }

    /// Returns the ID of the client request that an entry holds.
    pub fn request_of(&self, entry: &ProgramValue) -> Option<u64> {
        self.entry_id.get(entry)?.as_whole()
    }

    /// Returns an entry without its term and without the fields that each node sets for itself.
    pub fn content_of(&self, entry: &ProgramValue) -> ProgramValue {
        let ProgramValue::Record(fields) = entry else { return entry.clone() };
        let is_content = |(name, _): &&(Arc<str>, ProgramValue)| {
            let is_term = self.entry_term.names().eq([&**name]);
            !is_term && !self.local_entry_fields.contains(name)
        };
        ProgramValue::Record(fields.iter().filter(is_content).cloned().collect())
    }
}

/// Normalizes a role field's value for comparison. All objects and collections become the same
/// code, because some programs mark the leader only by giving it an object of leader state.
pub(super) fn role_code(value: &ProgramValue) -> ProgramValue {
    match value {
        ProgramValue::List(_)
        | ProgramValue::Record(_)
        | ProgramValue::Map(_)
        | ProgramValue::Set(_) => ProgramValue::record([]),
        scalar => scalar.clone(),
    }
}

/// Parses a node's name, such as `n2`.
pub(super) fn parse_node_name(name: &str) -> Option<NodeId> {
    name.strip_prefix('n')?.parse().ok().map(NodeId)
}

/// Converts a program's number for a node to its ID, given that n1 has the number `first`.
pub(super) fn node_from_number(number: i64, first: i64) -> Option<NodeId> {
    u32::try_from(number - first).ok()?.checked_add(1).map(NodeId)
}
