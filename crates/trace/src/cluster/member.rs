//! The known state of a member, from its messages, its process and its answers.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use kvorum_determinism::bounded::keep_last;
use kvorum_determinism::time::Time;
use kvorum_raft::NodeId;
use kvorum_sim::cluster::Status;

use crate::format::message::Entry;
use crate::format::{Health, Role};

/// How many entries of a log are kept.
const MAX_ENTRIES: usize = 256;

/// How many printed lines of a process are kept, and how many problems.
const MAX_PRINTED_LINES: usize = 100;
const MAX_PROBLEMS: usize = 5;

/// A member, as far as it is known.
#[derive(Clone, Debug)]
pub(crate) struct Member {
    pub(crate) status: Status,
    /// `None` until a role was observed, and while the process is down.
    pub(crate) role: Option<Role>,
    pub(crate) term: u64,
    /// The vote in the current term, if it was observed.
    pub(crate) voted_for: Option<NodeId>,
    pub(crate) leader: Option<NodeId>,
    /// As a candidate: whose votes have arrived, its own among them.
    pub(crate) votes: BTreeSet<NodeId>,
    /// As a candidate: the term and index of its last entry, from its request.
    pub(crate) stands_with: (u64, u64),
    /// The latest term for which it was seen to ask for pre-votes.
    pub(crate) asked_for: u64,
    pub(crate) log: Log,
    pub(crate) commit_index: u64,
    pub(crate) last_applied: u64,
    /// The last entry of the latest snapshot that it was sent.
    pub(crate) snapshot: u64,
    /// As a leader: the known match index of each follower.
    pub(crate) matched: BTreeMap<NodeId, u64>,
    /// When it became leader.
    pub(crate) leads_since: Time,
    /// The last term in which it was still leader while a later term had a leader too.
    pub(crate) replaced_in_term: Option<u64>,
    /// When it heard from a leader last, or was started.
    pub(crate) heard_at: Time,
    /// The highest term in a message that it received, and the sender.
    pub(crate) heard_of: Option<(u64, NodeId)>,
    /// Messages that came while it was paused.
    pub(crate) waiting: usize,
    pub(crate) store: Arc<StoreContents>,
    /// Whether its process was started and has not shown its term yet.
    pub(crate) is_fresh: bool,
    /// Whether its disk was wiped since it ran last.
    pub(crate) is_wiped: bool,
    pub(crate) printed: Arc<VecDeque<(Time, Arc<str>)>>,
    /// How its process has broken the protocol since it was started.
    pub(crate) problems: VecDeque<Arc<str>>,
    /// Why its process has ended by itself.
    pub(crate) last_words: Option<Arc<str>>,
    pub(crate) health: Option<Arc<Health>>,
}

/// The contents of a member's store.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct StoreContents {
    pub(crate) entries: Vec<(String, String)>,
    pub(crate) len: usize,
    /// Empty until the member has reported its store.
    pub(crate) digest: String,
}

impl Member {
    pub(crate) fn new(now: Time) -> Self {
        Self {
            status: Status::Running,
            role: None,
            term: 0,
            voted_for: None,
            leader: None,
            votes: BTreeSet::new(),
            stands_with: (0, 0),
            asked_for: 0,
            log: Log::default(),
            commit_index: 0,
            last_applied: 0,
            snapshot: 0,
            matched: BTreeMap::new(),
            leads_since: now,
            replaced_in_term: None,
            heard_at: now,
            heard_of: None,
            waiting: 0,
            store: Arc::default(),
            is_fresh: true,
            is_wiped: false,
            printed: Arc::default(),
            problems: VecDeque::new(),
            last_words: None,
            health: None,
        }
    }

    /// Marks the process as down, and clears its volatile state.
    pub(crate) fn ends(&mut self) {
        self.status = Status::Down;
        (self.role, self.leader, self.waiting) = (None, None, 0);
        self.votes.clear();
        self.matched.clear();
    }

    /// Marks the process as started.
    pub(crate) fn begins(&mut self, now: Time) {
        if self.status == Status::Down {
            self.problems.clear();
        }
        (self.status, self.heard_at) = (Status::Running, now);
        (self.is_fresh, self.last_words) = (true, None);
    }

    /// Clears the persistent state, which the member has lost.
    pub(crate) fn forgets(&mut self) {
        self.log = Log::default();
        (self.term, self.voted_for, self.commit_index) = (0, None, 0);
        (self.last_applied, self.snapshot) = (0, 0);
    }

    pub(crate) fn prints(&mut self, now: Time, words: Arc<str>, is_problem: bool) {
        if is_problem {
            self.problems.drain(..self.problems.len().saturating_sub(MAX_PROBLEMS - 1));
            self.problems.push_back(words);
        } else {
            let printed = Arc::make_mut(&mut self.printed);
            printed.drain(..printed.len().saturating_sub(MAX_PRINTED_LINES - 1));
            printed.push_back((now, words));
        }
    }

    /// Whether its API does not answer.
    pub(crate) fn is_silent(&self) -> bool {
        self.health.as_ref().is_some_and(|health| health.problem.is_some())
    }

    /// Whether it is silent because it is not among the endpoints.
    pub(crate) fn is_unasked(&self) -> bool {
        self.health.as_ref().is_some_and(|health| health.is_unasked())
    }

    pub(crate) fn is_leader(&self) -> bool {
        self.role == Some(Role::Leader)
    }

    /// Whether it still acts as the leader, although a later term has had one.
    pub(crate) fn is_old_leader(&self) -> bool {
        self.is_leader() && self.replaced_in_term == Some(self.term)
    }
}

/// The observed part of a log: the latest entries, with gaps for those that were not seen.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Log {
    entries: BTreeMap<u64, Arc<Entry>>,
    /// The index of the last entry known to exist, even if its content was not seen; 0 for none.
    last: u64,
}

impl Log {
    pub(crate) fn last(&self) -> u64 {
        self.last
    }

    pub(crate) fn entries(&self) -> impl DoubleEndedIterator<Item = &Arc<Entry>> + Clone {
        self.entries.values()
    }

    /// Up to `max` of the last entries, without gaps.
    pub(crate) fn tail(&self, max: usize) -> impl Iterator<Item = &Arc<Entry>> {
        let last = self.entries.keys().next_back().copied().unwrap_or(0);
        let indexes =
            (0..=last).rev().take(max).take_while(|index| self.entries.contains_key(index));
        self.entries.range(indexes.last().unwrap_or(last)..).map(|(_, entry)| entry)
    }

    pub(crate) fn get(&self, index: u64) -> Option<&Arc<Entry>> {
        self.entries.get(&index)
    }

    /// The term of its last entry, if that was seen.
    pub(crate) fn last_term(&self) -> Option<u64> {
        Some(self.get(self.last)?.term)
    }

    /// Records that the log has entries up to `index`, with unknown content.
    pub(crate) fn reaches(&mut self, index: u64) {
        self.last = self.last.max(index);
    }

    /// Adds an entry. An entry of another term at that index is deleted with all after it. Returns
    /// the first and last deleted index.
    pub(crate) fn put(&mut self, entry: &Arc<Entry>) -> Option<(u64, u64)> {
        let gone = match self.get(entry.index) {
            Some(known) if known.term == entry.term => return None,
            Some(_) => Some((entry.index, self.cut_from(entry.index))),
            // No entry of an earlier term comes after it, seen or not.
            None if self.entries().next_back().map_or(0, |last| last.term) < entry.term => {
                self.cut_from(entry.index);
                None
            }
            None => None,
        };
        self.entries.insert(entry.index, Arc::clone(entry));
        keep_last(&mut self.entries, MAX_ENTRIES);
        self.last = self.last.max(entry.index);
        gone
    }

    /// Deletes the entries from `index` on. Returns the previous last index.
    pub(crate) fn cut_from(&mut self, index: u64) -> u64 {
        self.entries.split_off(&index);
        std::mem::replace(&mut self.last, index.saturating_sub(1))
    }
}
