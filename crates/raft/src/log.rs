//! A node's log, which Figure 2 of the paper calls `log[]`.
//!
//! Indexes start at 1 and have no gaps. As long as all rules are on, terms never decrease along the
//! log, and the node asserts this. The log itself knows nothing about disks or the commit index.
//!
//! Compaction drops committed entries that a snapshot covers (paper, section 7). The last entry
//! that was dropped is called the *base*. The log remembers its index and term, because the
//! consistency check for the next entry needs them.
//!
//! ```text
//! index   1   2   3   4   5
//! term    .   .   2 [ 3   3 ]
//!                 ^   ^   ^
//!              base   |   last_index
//!                     first_index
//! ```

use std::sync::Arc;

use super::ids::{Index, Position, Term};
use super::message::{Entry, count};

/// A node's log entries, not including those that have been compacted.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Log {
    /// The last compacted entry, or `None` if the log has never been compacted.
    base: Option<Position>,
    /// The entries after `base`. They're copied on write, so equal logs can share them.
    entries: Arc<Vec<Entry>>,
}

/// A pool of distinct entry lists that [`Log::share`] uses to deduplicate logs.
#[derive(Debug, Default)]
pub struct SharedEntries(Vec<Arc<Vec<Entry>>>);

impl Log {
    /// Creates a log whose entries start right after `base`, such as one that was read from disk.
    pub fn new(base: Option<Position>, entries: Vec<Entry>) -> Self {
        Self { base, entries: Arc::new(entries) }
    }

    /// Returns the last compacted entry, or `None` if the log has never been compacted.
    pub fn base(&self) -> Option<Position> {
        self.base
    }

    /// Returns the uncompacted entries, which start at [`Log::first_index`].
    pub fn entries(&self) -> &[Entry] {
        &self.entries
    }

    /// Returns the index of the first uncompacted entry, even if it hasn't been appended yet.
    pub fn first_index(&self) -> Index {
        Index::after(self.base_index())
    }

    fn base_index(&self) -> Option<Index> {
        self.base.map(|base| base.index)
    }

    /// Converts a log index to an offset into `entries`, which may be past the end. Returns `None`
    /// if the entry has been compacted.
    fn offset_of(&self, index: Index) -> Option<usize> {
        let first_index = count(self.base_index()) + 1;
        let offset = index.get().checked_sub(first_index)?;
        usize::try_from(offset).ok()
    }

    /// Returns the index at which the log would end if it kept only its first `len` uncompacted
    /// entries.
    fn last_index_of_prefix(&self, len: usize) -> Option<Index> {
        Index::new(count(self.base_index()) + len as u64)
    }

    /// Returns the entry at `index`, or `None` if it's been compacted or is past the end of the
    /// log.
    pub fn get(&self, index: Index) -> Option<&Entry> {
        self.entries.get(self.offset_of(index)?)
    }

    /// Returns up to `limit` entries starting at `index`. The result is empty if that entry has
    /// been compacted or is past the end of the log.
    pub fn from(&self, index: Index, limit: usize) -> &[Entry] {
        let Some(offset) = self.offset_of(index) else { return &[] };
        let suffix = self.entries.get(offset..).unwrap_or_default();
        &suffix[..suffix.len().min(limit)]
    }

    /// Returns the index of the last entry, even if that entry has been compacted.
    pub fn last_index(&self) -> Option<Index> {
        self.last_index_of_prefix(self.entries.len())
    }

    /// Returns the position of the last entry, which is the paper's `lastLogTerm` and
    /// `lastLogIndex`.
    pub fn last(&self) -> Option<Position> {
        self.position(self.last_index())
    }

    /// Returns the term of the entry at `index`. Among compacted entries, only the last one's term
    /// is still known.
    pub fn term_at(&self, index: Index) -> Option<Term> {
        match self.base {
            Some(base) if base.index == index => Some(base.term),
            _ => self.get(index).map(|entry| entry.term),
        }
    }

    /// Pairs `index` with the term of its entry. Returns `None` if that term isn't known.
    pub fn position(&self, index: Option<Index>) -> Option<Position> {
        let index = index?;
        let term = self.term_at(index)?;
        Some(Position { term, index })
    }

    /// Whether compaction has erased all trace of `index`. This is false for the last compacted
    /// entry (the base), because the log still knows its term.
    pub fn is_compacted(&self, index: Option<Index>) -> bool {
        index < self.base_index()
    }

    /// Performs the AppendEntries consistency check (Figure 2, step 2), which asks whether the log
    /// has an entry with the index and term of `prev`. Without this check, a follower could append
    /// the leader's entries after entries that the leader doesn't have.
    pub fn contains(&self, prev: Option<Position>) -> bool {
        // All logs match before their first entry.
        let Some(prev) = prev else { return true };

        // Compacted entries are committed, so they match the log of every later leader.
        if self.is_compacted(Some(prev.index)) {
            return true;
        }

        self.term_at(prev.index) == Some(prev.term)
    }

    /// Returns the first uncompacted index that has the same term as the entry at `index`, or
    /// `index` itself if that term isn't known. A follower reports this after a conflict so that
    /// the leader can skip back over the whole term (paper, section 5.3).
    pub fn first_index_of_term_at(&self, index: Index) -> Index {
        let Some(term) = self.term_at(index) else { return index };

        // Terms never decrease along the log, so we can use binary search.
        let entries_before_term = self.entries.partition_point(|entry| entry.term < term);
        Index::after(self.last_index_of_prefix(entries_before_term))
    }

    /// Returns the index of the last entry from `term`, or `None` if the log knows of no such
    /// entry.
    pub fn last_index_of_term(&self, term: Term) -> Option<Index> {
        // Terms never decrease along the log, so we can use binary search.
        let entries_through_term = self.entries.partition_point(|entry| entry.term <= term);
        let index = self.last_index_of_prefix(entries_through_term)?;

        // If the log skips `term`, the search ends on an entry from another term.
        if self.term_at(index) == Some(term) { Some(index) } else { None }
    }

    /// Appends an entry and returns its position.
    pub fn append(&mut self, entry: Entry) -> Position {
        let term = entry.term;
        let index = Index::after(self.last_index());
        Arc::make_mut(&mut self.entries).push(entry);
        Position { term, index }
    }

    /// Deletes the entry at `index` and all that follow it (Figure 2, AppendEntries, step 3).
    pub fn truncate_from(&mut self, index: Index) {
        // If `index` has been compacted, all of the remaining entries follow it.
        let new_len = self.offset_of(index).unwrap_or(0);
        Arc::make_mut(&mut self.entries).truncate(new_len);
    }

    /// Compacts the log up to and including `base`, which a snapshot must cover (Figure 13, steps 6
    /// and 7). Does nothing if the log has already been compacted further.
    pub fn begin_after(&mut self, base: Position) {
        if self.is_compacted(Some(base.index)) {
            return;
        }

        if self.term_at(base.index) == Some(base.term) {
            // The log agrees with the snapshot, so the entries after it are still valid.
            let covered_count = base.index.get() - count(self.base_index());
            let covered_count = usize::try_from(covered_count).unwrap_or(usize::MAX);
            Arc::make_mut(&mut self.entries).drain(..covered_count);
        } else {
            // The log is too short or conflicts with the snapshot, so none of it is worth keeping.
            self.entries = Arc::default();
        }
        self.base = Some(base);
    }

    /// Reuses an equal list of entries from `pool`, or adds this log's entries to the pool. Nodes
    /// and their disks usually have equal logs, so this saves memory when many copies of a cluster
    /// are stored.
    pub fn share(&mut self, pool: &mut SharedEntries) {
        match pool.0.iter().find(|entries| **entries == self.entries) {
            Some(equal_entries) => self.entries = Arc::clone(equal_entries),
            None => pool.0.push(Arc::clone(&self.entries)),
        }
    }

    /// The number of uncompacted entries.
    pub fn len(&self) -> usize {
        self.entries.len()
    }

    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use super::super::message::Payload;
    use super::*;

    fn log_with_terms(terms: &[u64]) -> Log {
        Log::new(None, terms.iter().map(|term| entry(*term)).collect())
    }

    fn entry(term: u64) -> Entry {
        Entry { term: Term(term), payload: Payload::Noop }
    }

    fn index(number: u64) -> Index {
        Index::new(number).unwrap()
    }

    fn position(term: u64, index_number: u64) -> Position {
        Position { term: Term(term), index: index(index_number) }
    }

    #[test]
    fn an_empty_log_matches_only_the_start_of_another_log() {
        let log = log_with_terms(&[]);

        assert_eq!(log.last_index(), None);
        assert_eq!(log.last(), None);
        assert_eq!(log.last_index_of_term(Term(1)), None);

        assert!(log.contains(None));
        assert!(!log.contains(Some(position(0, 1))));
    }

    #[test]
    fn finds_the_first_and_last_index_of_a_term() {
        let log = log_with_terms(&[1, 1, 3, 3, 3, 6]);

        assert_eq!(log.first_index_of_term_at(index(5)), index(3));
        assert_eq!(log.first_index_of_term_at(index(1)), index(1));
        assert_eq!(log.last_index_of_term(Term(3)), Some(index(5)));
        assert_eq!(log.last_index_of_term(Term(6)), Some(index(6)));

        // The log has no entry at index 9, and none from terms 2 or 9.
        assert_eq!(log.first_index_of_term_at(index(9)), index(9));
        assert_eq!(log.last_index_of_term(Term(2)), None);
        assert_eq!(log.last_index_of_term(Term(9)), None);
    }

    #[test]
    fn appending_after_a_truncation_leaves_no_gap() {
        let mut log = log_with_terms(&[1, 2, 2]);

        log.truncate_from(index(2));
        assert_eq!(log.append(entry(4)), position(4, 2));
        assert_eq!(log.last(), Some(position(4, 2)));

        // A slice stops at the end of the log or at the limit, whichever comes first.
        assert_eq!(log.from(index(2), 9).len(), 1);
        assert_eq!(log.from(index(3), 9).len(), 0);
        assert_eq!(log.from(index(1), 1).len(), 1);
    }

    /// This is the paper's definition of "more up-to-date" (section 5.4.1).
    #[test]
    fn logs_are_compared_by_last_term_and_then_by_length() {
        let log_ending_at = |term, index| Some(position(term, index));
        let empty_log = None;

        assert!(log_ending_at(3, 1) > log_ending_at(2, 9));
        assert!(log_ending_at(2, 9) > log_ending_at(2, 8));
        assert!(log_ending_at(1, 1) > empty_log);
    }

    /// Returns a log with the terms `1 1 2 3 3` whose first three entries have been compacted.
    fn log_compacted_through_index_3() -> Log {
        let mut log = log_with_terms(&[1, 1, 2, 3, 3]);
        log.begin_after(position(2, 3));
        log
    }

    #[test]
    fn compaction_does_not_renumber_the_remaining_entries() {
        let log = log_compacted_through_index_3();

        assert_eq!(log.first_index(), index(4));
        assert_eq!(log.last_index(), Some(index(5)));
        assert_eq!(log.len(), 2);
        assert_eq!(log.last_index_of_term(Term(3)), Some(index(5)));

        assert_eq!(log.from(index(2), 9).len(), 0);
        assert_eq!(log.from(index(4), 9).len(), 2);
    }

    #[test]
    fn only_the_last_compacted_entry_keeps_its_term() {
        let log = log_compacted_through_index_3();

        assert_eq!(log.term_at(index(3)), Some(Term(2)));
        assert_eq!(log.last_index_of_term(Term(2)), Some(index(3)));

        assert_eq!(log.term_at(index(2)), None);
        assert_eq!(log.last_index_of_term(Term(1)), None);
    }

    #[test]
    fn the_consistency_check_compares_terms_only_where_they_are_known() {
        let log = log_compacted_through_index_3();

        // The term at index 1 is gone, so any term passes.
        assert!(log.contains(Some(position(9, 1))));

        // The terms at indexes 3 and 5 are known, so they have to match.
        assert!(log.contains(Some(position(2, 3))));
        assert!(!log.contains(Some(position(9, 3))));
        assert!(!log.contains(Some(position(9, 5))));
    }

    #[test]
    fn a_compacted_log_can_be_truncated_extended_and_compacted_again() {
        let mut log = log_compacted_through_index_3();

        // An older snapshot changes nothing.
        log.begin_after(position(1, 2));
        assert_eq!(log.base(), Some(position(2, 3)));

        // With no entries left, the log continues from the last compacted entry.
        log.truncate_from(index(4));
        assert_eq!(log.last(), Some(position(2, 3)));
        assert_eq!(log.append(entry(4)), position(4, 4));

        // A snapshot that conflicts with the log replaces all of it.
        log.begin_after(position(7, 4));
        assert_eq!(log.last(), Some(position(7, 4)));
        assert_eq!(log.len(), 0);
    }

    #[test]
    fn logs_that_share_entries_can_change_independently() {
        let mut pool = SharedEntries::default();
        let mut first = log_with_terms(&[1, 1, 2]);
        let mut second = log_with_terms(&[1, 1, 2]);

        first.share(&mut pool);
        second.share(&mut pool);
        assert!(Arc::ptr_eq(&first.entries, &second.entries));

        second.truncate_from(Index::FIRST);
        first.append(entry(3));
        assert_eq!((first.len(), second.len()), (4, 0));

        // The logs differ now, so sharing them again must not merge them.
        first.share(&mut pool);
        second.share(&mut pool);
        assert_eq!((first.len(), second.len()), (4, 0));
    }
}
