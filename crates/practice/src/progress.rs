//! A student's saved results.
//!
//! Progress is a set of results rather than a pair of counters, so two tabs can merge their copies
//! any number of times without losing a result or counting one twice. Only the latest results of
//! each kind are kept.
//!
//! The text starts with the line `kvorum-practice 1`. Every other line is one result, such as
//! `12 vote 1 3-81723 right`: its sequence number, the kind, the generator's version, the problem,
//! and `right` or `wrong`. Once the results have been deleted, a line such as `deletions 2` counts
//! how often that has happened.

use std::cmp::Ordering;

use crate::words::singular_or_plural;
use crate::{Error, Kind, Kinds, ProblemId};

pub const MAX_PROGRESS_BYTES: usize = 65_536;

const HEADER: &str = "kvorum-practice 1";
const DELETIONS_PREFIX: &str = "deletions ";
const MAX_RESULTS_PER_KIND: usize = 100;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Progress {
    /// Sorted, which puts the oldest first.
    attempts: Vec<Attempt>,
    /// How often the results have been deleted. A copy with a lower count is outdated, which keeps
    /// another open tab from merging the deleted results back in.
    deletions: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Attempt {
    /// Higher than that of every attempt that the tab knew of at the time.
    sequence: u32,
    id: ProblemId,
    is_correct: bool,
}

/// Counts the latest results of one kind.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Tally {
    pub solved: u32,
    pub attempted: u32,
}

impl Attempt {
    fn parse(line: &str) -> Option<Self> {
        let fields: Vec<&str> = line.split(' ').collect();
        let [sequence, kind, version, code, result @ ("right" | "wrong")] = fields[..] else {
            return None;
        };
        let id = ProblemId::from_code(version.parse().ok()?, Kind::from_id(kind).ok()?, code)?;
        Some(Self { sequence: sequence.parse().ok()?, id, is_correct: result == "right" })
    }
}

impl Progress {
    /// Reads saved progress. Damaged lines are skipped, so that they don't cost the student the
    /// other results.
    pub fn parse(text: &str) -> Result<Self, Error> {
        let mut lines = text.lines();
        if text.len() > MAX_PROGRESS_BYTES || lines.next().is_some_and(|first| first != HEADER) {
            return Err(Error::UnreadableProgress);
        }

        let deletions =
            lines.clone().find_map(|line| line.strip_prefix(DELETIONS_PREFIX)?.parse().ok());
        let mut progress = Self { deletions: deletions.unwrap_or_default(), ..Self::default() };
        for attempt in lines.filter_map(Attempt::parse) {
            progress.insert(attempt);
        }
        Ok(progress)
    }

    pub fn to_text(&self) -> String {
        let mut text = format!("{HEADER}\n");
        if self.deletions > 0 {
            text += &format!("{DELETIONS_PREFIX}{}\n", self.deletions);
        }
        for Attempt { sequence, id, is_correct } in &self.attempts {
            let result = if *is_correct { "right" } else { "wrong" };
            text += &format!("{sequence} {} {} {} {result}\n", id.kind.id(), id.version, id.code());
        }
        text
    }

    /// Adds a result, unless this problem already has one.
    pub fn record(&mut self, id: ProblemId, is_correct: bool) {
        if self.attempts.iter().all(|attempt| attempt.id != id) {
            let sequence = self.attempts.last().map_or(1, |last| last.sequence.saturating_add(1));
            self.insert(Attempt { sequence, id, is_correct });
        }
    }

    /// Deletes all results, including those of any older copy that is merged with this one later.
    pub fn clear(&mut self) {
        *self = Self { attempts: Vec::new(), deletions: self.deletions.saturating_add(1) };
    }

    /// Adds the results of another copy. Merging in any order, or repeatedly, gives the same
    /// result.
    pub fn merge(&mut self, other: &Self) {
        match other.deletions.cmp(&self.deletions) {
            Ordering::Less => {}
            Ordering::Equal => other.attempts.iter().for_each(|attempt| self.insert(*attempt)),
            Ordering::Greater => self.clone_from(other),
        }
    }

    pub fn tally(&self, kind: Kind) -> Tally {
        let attempts = self.attempts.iter().filter(|attempt| attempt.id.kind == kind);
        Tally {
            solved: attempts.clone().filter(|attempt| attempt.is_correct).count() as u32,
            attempted: attempts.count() as u32,
        }
    }

    /// For example, "5 of 8 problems solved".
    pub fn summary(&self, kind: Kind) -> String {
        let Tally { solved, attempted } = self.tally(kind);
        match attempted as usize {
            0 => "Not started".to_string(),
            MAX_RESULTS_PER_KIND => format!("{solved} of your last {attempted} problems solved"),
            count => format!(
                "{solved} of {count} {} solved",
                singular_or_plural(count, "problem", "problems")
            ),
        }
    }

    /// The problems that were missed and whose idea hasn't been tried since, the latest first.
    pub(crate) fn missed(&self, kinds: Kinds) -> impl Iterator<Item = ProblemId> {
        self.attempts.iter().enumerate().rev().filter_map(move |(index, attempt)| {
            let id = attempt.id.validate().ok().filter(|id| kinds.contains(id.kind))?;
            let is_latest = !self.attempts[index + 1..].iter().any(|it| it.id.has_same_idea(id));
            (is_latest && !attempt.is_correct).then_some(id)
        })
    }

    /// Adds an attempt unless it's already there, and drops the oldest of its kind if there are too
    /// many.
    fn insert(&mut self, attempt: Attempt) {
        let Err(index) = self.attempts.binary_search(&attempt) else { return };
        self.attempts.insert(index, attempt);

        let kind = attempt.id.kind;
        if self.tally(kind).attempted as usize > MAX_RESULTS_PER_KIND
            && let Some(oldest) = self.attempts.iter().position(|other| other.id.kind == kind)
        {
            self.attempts.remove(oldest);
        }
    }
}
