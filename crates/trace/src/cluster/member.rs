//! What we know about one member of an observed cluster, including the visible part of its log.

use std::collections::VecDeque;
use std::sync::Arc;

use kvorum_determinism::bounded::push_bounded;
use kvorum_determinism::sorted::{SortedMap, SortedSet};
use kvorum_determinism::time::Time;
use kvorum_raft::{Index, NodeId, Position, Term};
use kvorum_sim::cluster::Status;

use crate::bounded::keep_highest;
use crate::format::message::{Entry, RaftMessage};
use crate::format::{Health, Role};

/// We keep only this many of a log's most recent entries.
const MAX_ENTRIES: usize = 256;

/// We keep only this many of a process's most recent lines and problems.
const MAX_PRINTED_LINES: usize = 100;
const MAX_PROBLEMS: usize = 5;

/// The known state of a member, pieced together from its messages, its process, and its own
/// reports.
#[derive(Clone, Debug)]
pub(crate) struct Member {
    pub(crate) status: Status,
    /// The member's role, or `None` if it's unknown or the process is down.
    pub(crate) role: Option<Role>,
    pub(crate) term: u64,
    /// The vote in the current term, if it was observed.
    pub(crate) voted_for: Option<NodeId>,
    pub(crate) leader: Option<NodeId>,
    /// The votes that have reached this member as a candidate, including its own.
    pub(crate) votes: SortedSet<NodeId>,
    /// The end of the member's log, according to its latest vote or pre-vote request.
    pub(crate) campaign_log_end: EntryId,
    /// The term for which the member last requested pre-votes.
    pub(crate) pre_vote_term: u64,
    pub(crate) log: Log,
    pub(crate) commit_index: u64,
    pub(crate) last_applied: u64,
    /// The index of the last entry in the latest snapshot that the member received.
    pub(crate) snapshot: u64,
    /// The highest index that each follower has acknowledged to this member as the leader.
    pub(crate) match_indexes: SortedMap<NodeId, u64>,
    pub(crate) became_leader_at: Time,
    /// The last term in which this member was still a leader while a later term also had one.
    pub(crate) stale_leader_term: Option<u64>,
    /// When the election timer was presumably last reset. That happens when the member starts,
    /// hears from a leader, starts an election, or sends a message as the leader.
    pub(crate) timer_reset_at: Time,
    /// The term and sender of the latest message that was ahead of this member's own term.
    pub(crate) higher_term_seen: Option<HigherTerm>,
    /// The number of messages that have arrived since the process was paused.
    pub(crate) waiting: usize,
    pub(crate) store: Arc<StoreContents>,
    /// Whether the process has yet to reveal its term since it started.
    pub(crate) has_just_started: bool,
    /// Whether the member's disk has been wiped since its process last ran.
    pub(crate) is_wiped: bool,
    pub(crate) printed: Arc<VecDeque<(Time, Arc<str>)>>,
    /// The protocol violations that the process has committed since it started.
    pub(crate) problems: VecDeque<Arc<str>>,
    /// The last line that the process printed, if it exited on its own.
    pub(crate) exit_message: Option<Arc<str>>,
    pub(crate) health: Option<Arc<Health>>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Output {
    /// A line that the process printed.
    Printed,
    /// A sentence about how the process violated the protocol.
    Problem,
}

/// A term that a member received while its own term was lower.
#[derive(Clone, Copy, Debug)]
pub(crate) struct HigherTerm {
    pub(crate) term: u64,
    pub(crate) from: NodeId,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct StoreContents {
    pub(crate) entries: Vec<(String, String)>,
    pub(crate) len: usize,
    /// Empty until the member has reported its store.
    pub(crate) digest: String,
}

impl Member {
    /// Creates a member that has just started, and whose Raft state is still unknown.
    pub(crate) fn new(now: Time) -> Self {
        Self {
            status: Status::Running,
            role: None,
            term: 0,
            voted_for: None,
            leader: None,
            votes: SortedSet::new(),
            campaign_log_end: EntryId::default(),
            pre_vote_term: 0,
            log: Log::default(),
            commit_index: 0,
            last_applied: 0,
            snapshot: 0,
            match_indexes: SortedMap::new(),
            became_leader_at: now,
            stale_leader_term: None,
            timer_reset_at: now,
            higher_term_seen: None,
            waiting: 0,
            store: Arc::default(),
            has_just_started: true,
            is_wiped: false,
            printed: Arc::default(),
            problems: VecDeque::new(),
            exit_message: None,
            health: None,
        }
    }

    pub(crate) fn mark_down(&mut self) {
        self.status = Status::Down;
        self.role = None;
        self.leader = None;
        self.waiting = 0;
        self.votes.clear();
        self.match_indexes.clear();
    }

    /// Marks the process as running. If it was down, the problems from its last run are cleared.
    pub(crate) fn mark_started(&mut self, now: Time) {
        if self.status == Status::Down {
            self.problems.clear();
        }
        self.status = Status::Running;
        self.timer_reset_at = now;
        self.has_just_started = true;
        self.exit_message = None;
    }

    /// Forgets the member's log, term, and vote, because the member itself has lost them.
    pub(crate) fn clear_persistent_state(&mut self) {
        self.log = Log::default();
        self.term = 0;
        self.voted_for = None;
        self.commit_index = 0;
        self.last_applied = 0;
        self.snapshot = 0;
    }

    /// Sets the commit index. Messages don't show when entries are applied, so this assumes that it
    /// happens immediately.
    pub(crate) fn commit_and_apply(&mut self, index: u64) {
        self.commit_index = index;
        self.last_applied = index;
    }

    /// Remembers a line of output. If there are too many of its kind, the oldest is dropped.
    pub(crate) fn record_output(&mut self, now: Time, line: Arc<str>, kind: Output) {
        match kind {
            Output::Printed => {
                push_bounded(Arc::make_mut(&mut self.printed), (now, line), MAX_PRINTED_LINES);
            }
            Output::Problem => push_bounded(&mut self.problems, line, MAX_PROBLEMS),
        }
    }

    /// Whether the latest health check got no status from the member. This includes members that
    /// Kvorum doesn't poll.
    pub(crate) fn is_unreachable(&self) -> bool {
        self.health.as_ref().is_some_and(|health| health.problem.is_some())
    }

    /// Whether Kvorum doesn't poll this member because it isn't one of the user's endpoints.
    pub(crate) fn is_unpolled(&self) -> bool {
        self.health.as_ref().is_some_and(|health| health.is_unpolled())
    }

    pub(crate) fn is_leader(&self) -> bool {
        self.role == Some(Role::Leader)
    }

    /// Whether this member still acts as the leader even though a later term has had one.
    pub(crate) fn is_old_leader(&self) -> bool {
        self.is_leader() && self.stale_leader_term == Some(self.term)
    }
}

/// The term and index of a log entry. Unlike a [`Position`], it can have index 0, which stands for
/// an empty log. IDs compare by term and then by index, as logs do in an election.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct EntryId {
    pub(crate) term: u64,
    pub(crate) index: u64,
}

impl EntryId {
    pub(crate) fn of(entry: &Entry) -> Self {
        Self { term: entry.term, index: entry.index }
    }

    /// The entry that a message refers to, such as the candidate's last entry in a vote request or
    /// the last entry that a snapshot covers.
    pub(crate) fn named_in(message: &RaftMessage) -> Self {
        Self { term: message.log_term, index: message.index }
    }

    /// Converts this ID to a [`Position`], or returns `None` if its index is 0.
    pub(crate) fn position(self) -> Option<Position> {
        Some(Position { term: Term(self.term), index: Index::new(self.index)? })
    }
}

/// The first and last index of the entries that a conflict removed from a log.
#[derive(Clone, Copy)]
pub(crate) struct Truncation {
    pub(crate) first: u64,
    pub(crate) last: u64,
}

/// The observed part of a member's log. It holds only recent entries, and has gaps where we didn't
/// see any.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Log {
    entries: SortedMap<u64, Arc<Entry>>,
    last: u64,
}

impl Log {
    /// The index of the last entry that's known to exist, even if we haven't seen its contents.
    /// It's 0 for an empty log.
    pub(crate) fn last_index(&self) -> u64 {
        self.last
    }

    pub(crate) fn entries(&self) -> impl DoubleEndedIterator<Item = &Arc<Entry>> + Clone {
        self.entries.values()
    }

    /// Returns the newest consecutive entries in log order, up to `max` of them.
    pub(crate) fn tail(&self, max: usize) -> impl Iterator<Item = &Arc<Entry>> {
        let newest = self.entries.keys().next_back().copied().unwrap_or(0);
        let consecutive_indexes =
            (0..=newest).rev().take(max).take_while(|index| self.entries.contains_key(index));
        let oldest = consecutive_indexes.last().unwrap_or(newest);
        self.entries.range(oldest..).map(|(_, entry)| entry)
    }

    pub(crate) fn get(&self, index: u64) -> Option<&Arc<Entry>> {
        self.entries.get(&index)
    }

    /// The term of the log's last entry, if we've seen that entry.
    pub(crate) fn last_term(&self) -> Option<u64> {
        Some(self.get(self.last)?.term)
    }

    /// The term and index of the log's last entry, if we've seen that entry.
    pub(crate) fn end(&self) -> Option<EntryId> {
        Some(EntryId { term: self.last_term()?, index: self.last })
    }

    /// Records that the log reaches at least `index`, even though we may not have seen the entries.
    pub(crate) fn extend_to(&mut self, index: u64) {
        self.last = self.last.max(index);
    }

    /// Adds an entry. If the log has an entry from another term at that index, this first deletes
    /// that entry and all later ones, and returns the deleted range.
    pub(crate) fn insert(&mut self, entry: &Arc<Entry>) -> Option<Truncation> {
        let mut truncation = None;
        if let Some(existing) = self.get(entry.index) {
            if existing.term == entry.term {
                return None;
            }
            let last = self.truncate_from(entry.index);
            truncation = Some(Truncation { first: entry.index, last });
        } else {
            // Terms never decrease along a log, so entries from an earlier term can't follow this
            // one, whether or not we've seen them.
            let newest_term = self.entries().next_back().map_or(0, |newest| newest.term);
            if newest_term < entry.term {
                self.truncate_from(entry.index);
            }
        }

        self.entries.insert(entry.index, Arc::clone(entry));
        keep_highest(&mut self.entries, MAX_ENTRIES);
        self.last = self.last.max(entry.index);
        truncation
    }

    /// Deletes the entry at `index` and all later ones. Returns the log's previous last index.
    pub(crate) fn truncate_from(&mut self, index: u64) -> u64 {
        self.entries.split_off(&index);
        std::mem::replace(&mut self.last, index.saturating_sub(1))
    }
}
