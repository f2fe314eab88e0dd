//! Works out how a program numbers its log, and converts its indexes to the paper's, which start
//! at 1.
//!
//! A `prev_log_index` of 0 means "before the first entry" in a log that starts at 1, but "after the
//! first entry" in one that starts at 0. The earliest messages reveal which it is. An index of -1
//! implies a log that starts at 0, and an index of 0 without a term implies one that starts at 1.
//! The guess becomes final once an entry depends on it. If a later message contradicts it, we stop
//! using the indexes in AppendEntries requests rather than give the checkers a wrong log.
//!
//! A log that starts with a dummy entry in term 0 keeps its indexes, and the dummy counts as an
//! ordinary entry.

/// What an AppendEntries request says about the log, in the program's numbering. An index of -1
/// means "no entry."
#[derive(Clone, Copy, Debug)]
pub(super) struct AppendIndexes {
    pub(super) prev_index: Option<i64>,
    /// Whether the entry at `prev_index` has a term above 0.
    pub(super) has_prev_term: bool,
    pub(super) has_entries: bool,
    /// The index that's stored in the request's first entry.
    pub(super) stored_index: Option<i64>,
    pub(super) commit: Option<i64>,
}

#[derive(Debug, Default)]
pub(super) struct Numbering {
    /// Whether the program numbers its log from 0 or from 1, as far as we know.
    first_index: Option<i64>,
    /// Whether `first_index` is final, because the dialect states it or an entry depends on it.
    is_final: bool,
    empty_log: Option<EmptyLog>,
    is_contradicted: bool,
}

/// How the program represents an empty log, judging by its first AppendEntries request.
#[derive(Clone, Copy, Debug)]
struct EmptyLog {
    dummy_entries: i64,
    /// The commit index that means "nothing is committed."
    commit: i64,
}

impl Numbering {
    pub(super) fn new(first_index: Option<i64>) -> Self {
        Self { first_index, is_final: first_index.is_some(), ..Self::default() }
    }

    /// Converts the index of a candidate's last entry. If it's -1, the log probably starts at 0.
    pub(super) fn observe_last_index(&mut self, index: i64) -> u64 {
        if index < 0 {
            self.first_index.get_or_insert(0);
        }
        self.convert_index(index)
    }

    /// Uses an AppendEntries request to learn whether the program's log starts at 0 or 1. Returns
    /// its `prev_log_index` as if the log started at 1, or `None` if that's uncertain.
    pub(super) fn observe_append(&mut self, append: AppendIndexes) -> Option<u64> {
        // The first request shows what the program sends for an empty log. A previous index of 1
        // without a term means that its log begins with a dummy entry.
        let starts_after_dummy = append.prev_index == Some(1) && !append.has_prev_term;
        self.empty_log.get_or_insert(EmptyLog {
            dummy_entries: if starts_after_dummy { 1 } else { 0 },
            commit: append.commit.unwrap_or(0).min(1),
        });

        let prev_index = append.prev_index?;
        // Keep revising the guess until a request refers to a real entry.
        if !self.is_final {
            self.first_index = Some(self.guess_first_index(prev_index, append)?);
            self.is_final = append.has_entries || (append.has_prev_term && prev_index > 0);
        }

        // The entries must directly follow `prev_index`, and can't come before the log's start.
        let converted = self.convert_index(prev_index);
        let is_contradiction = match append.stored_index {
            Some(stored_index) => self.convert_index(stored_index) != converted + 1,
            None => append.has_entries && prev_index + self.offset() < 0,
        };
        if is_contradiction {
            self.is_contradicted = true;
        }
        if self.is_contradicted { None } else { Some(converted) }
    }

    /// Guesses whether the log starts at 0 or at 1. Returns `None` if it could be either.
    fn guess_first_index(&self, prev_index: i64, append: AppendIndexes) -> Option<i64> {
        match (prev_index, append.has_prev_term, append.stored_index) {
            // The request starts at the beginning of the log, and its first entry states its index.
            (..=0, false, Some(stored_index @ 0..=1)) => Some(stored_index),
            // The position before the log is -1.
            (..0, ..) => Some(0),
            // Index 0 has no term, so it's the position before the log.
            (0, false, _) => Some(1),
            // Either index 0 is a real entry, or it's the position before the log and the program
            // got a term by evaluating `log[-1]`. Only earlier messages can decide.
            (0, true, _) => self.first_index,
            _ => Some(self.first_index.unwrap_or(1)),
        }
    }

    /// Converts a commit index to a log that starts at 1, or returns 0 if the start is uncertain.
    pub(super) fn convert_commit(&self, commit: i64) -> u64 {
        match self.empty_log {
            Some(empty_log) if self.is_certain() => {
                // Some programs send the number of committed entries instead of an index, so also
                // derive an offset from the value for an empty log. The lower one claims less.
                let offset = self.offset().min(empty_log.dummy_entries - empty_log.commit);
                (commit + offset).max(0).unsigned_abs()
            }
            _ => 0,
        }
    }

    pub(super) fn is_certain(&self) -> bool {
        self.is_final && !self.is_contradicted
    }

    /// Converts one of the program's indexes to the paper's numbering, where 0 means "no entry."
    pub(super) fn convert_index(&self, index: i64) -> u64 {
        (index + self.offset()).max(0).unsigned_abs()
    }

    /// The amount to add to the program's indexes so that its log starts at 1.
    fn offset(&self) -> i64 {
        1 - self.first_index.unwrap_or(1)
    }
}
