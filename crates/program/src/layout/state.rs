//! Reads Raft's state from a program's memory or saved data.

use std::fmt;
use std::sync::Arc;

use kvorum_raft::{NodeId, Term};

use super::path::Path;
use crate::ProgramValue;

/// The paper's three states of a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RoleKind {
    Follower,
    Candidate,
    Leader,
}

impl RoleKind {
    pub(super) fn named(name: &str) -> Option<Self> {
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

/// `follower`, `candidate`, `leader`.
impl fmt::Display for RoleKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// A part of Raft's state.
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

/// How the values of a field stand for roles.
#[derive(Clone, Debug)]
pub(super) enum RoleValues {
    /// `"follower"`, `"candidate"` and `"leader"`.
    Words,
    /// Any other value means follower.
    Codes { leader: ProgramValue, candidate: Option<ProgramValue> },
    /// The field names the leader.
    LeaderName,
}

/// How a program numbers a log whose first entries it has replaced with a snapshot.
#[derive(Clone, Debug)]
pub(super) struct Compaction {
    /// The numbers that give the count of these entries, each with its offset. The first that
    /// exists applies.
    pub(super) base: Vec<(Path, i64)>,
    /// The number of dummy items at the beginning of a compacted log.
    pub(super) dummies: usize,
    /// The term of the snapshot's last entry.
    pub(super) term: Option<Path>,
}

impl Compaction {
    pub(super) fn base(&self, data: &ProgramValue) -> u64 {
        self.base.iter().find_map(|(path, offset)| path.count(data, *offset)).unwrap_or(0)
    }
}

/// Where the fields are, and how they are written.
#[derive(Clone, Debug)]
pub struct StateLayout {
    /// In the order of [`StateField::ALL`].
    paths: [Option<Path>; 5],
    pub(super) roles: RoleValues,
    /// The term of the vote, in a program that keeps an old vote when a new term begins.
    pub(super) vote_term: Option<Path>,
    /// The number of n1, in a program whose votes are numbers.
    pub(super) first_number: Option<i64>,
    pub(super) commit_offset: i64,
    /// The number of dummy items before the entry of index 1.
    pub(super) dummies: usize,
    /// Whether a first item of term 0 is a dummy too. A lab's harness reports no dummies, and some
    /// labs begin with term 0.
    pub(super) guesses_dummy: bool,
    pub(super) compaction: Option<Compaction>,
    pub(super) entry_term: Path,
    /// The id of the client's request in an entry.
    pub(super) entry_id: Path,
    /// The fields of an entry that each node changes for itself, such as a mark that it is
    /// committed.
    pub(super) entry_notes: Vec<Arc<str>>,
}

impl Default for StateLayout {
    fn default() -> Self {
        Self {
            paths: StateField::ALL.map(|field| Some(Path::new(field.paper_name()))),
            roles: RoleValues::Words,
            vote_term: None,
            first_number: None,
            commit_offset: 0,
            dummies: 0,
            guesses_dummy: true,
            compaction: None,
            entry_term: Path::new("term"),
            entry_id: Path::new("id"),
            entry_notes: Vec::new(),
        }
    }
}

impl StateLayout {
    pub(super) fn path(&self, field: StateField) -> Option<&Path> {
        self.paths[field as usize].as_ref()
    }

    pub(super) fn set(&mut self, field: StateField, path: Option<Path>) {
        self.paths[field as usize] = path;
    }

    /// The field's name, with dots if it is nested.
    pub fn name_of(&self, field: StateField) -> Option<String> {
        self.path(field).map(Path::to_string)
    }

    /// The field as the program wrote it.
    pub fn get<'v>(&self, field: StateField, data: &'v ProgramValue) -> Option<&'v ProgramValue> {
        self.path(field)?.get(data)
    }

    pub fn term(&self, data: &ProgramValue) -> Option<Term> {
        self.get(StateField::Term, data)?.as_whole().map(Term)
    }

    /// The vote in the current term. Every value but a node's name or number means none.
    pub fn vote(&self, data: &ProgramValue) -> Option<NodeId> {
        let is_old = |path: &Path| path.get(data) != self.get(StateField::Term, data);
        let path = self.path(StateField::Vote)?;
        let vote = match self.first_number {
            Some(first) => node_numbered(path.integer(data)?, first),
            None => node_named(path.get(data)?.as_str()?),
        };
        vote.filter(|_| !self.vote_term.as_ref().is_some_and(is_old))
    }

    /// Whether the field of the vote has a value that can stand for a vote, or for none.
    pub fn has_vote(&self, data: &ProgramValue) -> bool {
        match self.get(StateField::Vote, data) {
            Some(ProgramValue::Null | ProgramValue::Text(_)) => true,
            Some(ProgramValue::Number(_)) => self.first_number.is_some(),
            _ => false,
        }
    }

    /// The role of `node`, whose memory `data` is.
    pub fn role(&self, data: &ProgramValue, node: NodeId) -> Option<RoleKind> {
        let value = self.get(StateField::Role, data)?;
        Some(match &self.roles {
            RoleValues::Words => RoleKind::named(value.as_str()?)?,
            RoleValues::Codes { leader, .. } if code(value) == *leader => RoleKind::Leader,
            RoleValues::Codes { candidate: Some(candidate_code), .. }
                if code(value) == *candidate_code =>
            {
                RoleKind::Candidate
            }
            RoleValues::LeaderName if value.as_str().and_then(node_named) == Some(node) => {
                RoleKind::Leader
            }
            RoleValues::Codes { .. } | RoleValues::LeaderName => RoleKind::Follower,
        })
    }

    /// Whether [`Self::role`] tells candidates from followers.
    pub fn shows_candidates(&self) -> bool {
        matches!(self.roles, RoleValues::Words | RoleValues::Codes { candidate: Some(_), .. })
    }

    /// The number of committed entries.
    pub fn commit(&self, data: &ProgramValue) -> Option<u64> {
        self.path(StateField::Commit)?.count(data, self.commit_offset)
    }

    /// Whether the program replaces its first entries with a snapshot, in a way that
    /// [`Self::compacted`] can follow.
    pub fn compacts(&self) -> bool {
        self.compaction.is_some()
    }

    /// The number of entries that a snapshot has replaced.
    pub fn compacted(&self, data: &ProgramValue) -> usize {
        let base = self.compaction.as_ref().map_or(0, |compaction| compaction.base(data));
        usize::try_from(base).unwrap_or(usize::MAX / 2)
    }

    /// The name of the number from which [`Self::compacted`] follows.
    pub fn name_of_snapshot_index(&self) -> Option<String> {
        Some(self.compaction.as_ref()?.base.last()?.0.to_string())
    }

    /// The term that the program has noted for the last entry of its snapshot.
    pub fn snapshot_term(&self, data: &ProgramValue) -> Option<Term> {
        self.compaction.as_ref()?.term.as_ref()?.count(data, 0).map(Term)
    }

    pub fn name_of_snapshot_term(&self) -> Option<String> {
        Some(self.compaction.as_ref()?.term.as_ref()?.to_string())
    }

    /// The length of the log, with the entries that a snapshot has replaced.
    pub fn last_index(&self, data: &ProgramValue) -> Option<usize> {
        Some(self.compacted(data) + self.log(data)?.len())
    }

    /// The term of an entry that is still in the log, or that is the snapshot's last.
    pub fn term_at(&self, data: &ProgramValue, index: usize) -> Option<Term> {
        match index.checked_sub(self.compacted(data))? {
            0 => self.snapshot_term(data).filter(|_| index > 0),
            place => self.term_of(self.log(data)?.get(place - 1)?),
        }
    }

    /// The entries of the log, after the [compacted](Self::compacted) ones.
    pub fn log<'v>(&self, data: &'v ProgramValue) -> Option<&'v [ProgramValue]> {
        let items = self.get(StateField::Log, data)?.as_list()?;
        if let Some(compaction) =
            self.compaction.as_ref().filter(|compaction| compaction.base(data) > 0)
        {
            return Some(items.get(compaction.dummies..).unwrap_or_default());
        }
        // No real entry has term 0.
        let is_dummy = self.guesses_dummy
            && items.first().and_then(|first| self.term_of(first)) == Some(Term(0));
        Some(items.get(self.dummies.max(is_dummy.into())..).unwrap_or_default())
    }

    pub fn term_of(&self, entry: &ProgramValue) -> Option<Term> {
        self.entry_term.count(entry, 0).map(Term)
    }

    /// The id of the request that an entry holds.
    pub fn request_of(&self, entry: &ProgramValue) -> Option<u64> {
        self.entry_id.get(entry)?.as_whole()
    }

    /// An entry without its term and without the node's own notes.
    pub fn content_of(&self, entry: &ProgramValue) -> ProgramValue {
        let ProgramValue::Record(fields) = entry else { return entry.clone() };
        let is_content = |(name, _): &&(Arc<str>, ProgramValue)| {
            !self.entry_term.names().eq([&**name]) && !self.entry_notes.contains(name)
        };
        ProgramValue::Record(fields.iter().filter(is_content).cloned().collect())
    }
}

/// A value as a code for a role. All objects are the same code, since some programs keep one only
/// while they lead.
pub(super) fn code(value: &ProgramValue) -> ProgramValue {
    match value {
        ProgramValue::List(_)
        | ProgramValue::Record(_)
        | ProgramValue::Map(_)
        | ProgramValue::Set(_) => ProgramValue::record([]),
        scalar => scalar.clone(),
    }
}

/// Parses a node's name, such as `n2`.
pub(super) fn node_named(name: &str) -> Option<NodeId> {
    name.strip_prefix('n')?.parse().ok().map(NodeId)
}

/// The node that has this number, if n1 has the number `first`.
pub(super) fn node_numbered(number: i64, first: i64) -> Option<NodeId> {
    u32::try_from(number - first).ok()?.checked_add(1).map(NodeId)
}
