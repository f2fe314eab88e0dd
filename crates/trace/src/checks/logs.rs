//! The entries and commit indexes that leaders report in their messages.
//!
//! A leader's message contains the terms of its entries and of the entry before them. Messages can
//! be observed out of order, so nothing here depends on their order: entries are compared by the
//! terms of the leaders that sent them.

use std::collections::BTreeMap;
use std::sync::Arc;

use kvorum_determinism::bounded::keep_last;
use kvorum_raft::{Index, NodeId, Term};
use kvorum_sim::check::{Evidence, Property, Violation};

use super::{ConflictingFact, EventStamp};
use crate::format::message::{Entry, Kind, RaftMessage};

/// How many of the latest indexes are remembered. An entry of a later term at an older index is
/// still detected.
const MAX_INDEXES: usize = 1_000;

/// The observed entries, by index.
#[derive(Clone, Debug, Default)]
pub(super) struct Logs {
    entries: BTreeMap<u64, Vec<EntryClaim>>,
    /// The highest commit index announced in each term.
    commits: BTreeMap<u64, Commit>,
}

/// An entry as a leader's message described it.
#[derive(Clone, Debug)]
struct EntryClaim {
    leader: NodeId,
    /// The term that the leader led.
    led: u64,
    when: EventStamp,
    term: u64,
    /// The content; `None` if the message only gave the term.
    entry: Option<Arc<Entry>>,
    /// The term of the preceding entry, if the same message gave it.
    before: Option<u64>,
}

#[derive(Clone, Copy, Debug)]
struct Commit {
    leader: NodeId,
    index: u64,
    when: EventStamp,
}

/// A violation, with the facts that contradict each other.
pub(super) type LogViolation = (Violation, Vec<ConflictingFact>);

impl Logs {
    /// Judges a message that a leader has sent.
    pub(super) fn sent(
        &mut self,
        when: EventStamp,
        leader: NodeId,
        message: &RaftMessage,
    ) -> Vec<LogViolation> {
        let led = message.term;
        let mut found = Vec::new();
        let name = |term, entry, before| EntryClaim { leader, led, when, term, entry, before };
        if matches!(message.kind, Kind::App | Kind::Snap) && message.log_term > 0 {
            found.extend(self.names(message.index, name(message.log_term, None, None)));
        }
        let mut before = Some(message.log_term).filter(|term| *term > 0 || message.index == 0);
        for entry in &message.entries {
            if entry.term > 0 {
                let named = name(entry.term, Some(Arc::new(entry.clone())), before);
                found.extend(self.names(entry.index, named));
            }
            before = Some(entry.term).filter(|term| *term > 0);
        }
        let committed = if message.kind == Kind::Snap { message.index } else { message.commit };
        found.extend(self.commits(Commit { leader, index: committed, when }, led));
        keep_last(&mut self.entries, MAX_INDEXES);
        keep_last(&mut self.commits, MAX_INDEXES);
        found
    }

    fn names(&mut self, index: u64, named: EntryClaim) -> Vec<LogViolation> {
        let Some(at) = Index::new(index) else { return Vec::new() };
        if self.entries.len() >= MAX_INDEXES
            && self.entries.keys().next().is_some_and(|oldest| index < *oldest)
        {
            return self.forgotten(at, &named).into_iter().collect();
        }
        let others = self.entries.entry(index).or_default();
        let is_same = |claim: &&mut EntryClaim| {
            (claim.leader, claim.led, claim.term) == (named.leader, named.led, named.term)
        };
        if let Some(known) = others.iter_mut().find(is_same) {
            let found = known.contradicts(at, &named);
            known.entry = known.entry.take().or(named.entry);
            known.before = known.before.or(named.before);
            return found.into_iter().collect();
        }
        let mut found: Vec<_> =
            others.iter().filter_map(|other| other.contradicts(at, &named)).collect();
        others.push(named.clone());
        // This comes first, so that the report names both entries if both are known.
        found.extend(self.replaced(index));
        found.extend(self.forgotten(at, &named));
        found
    }

    /// Detects an entry at an index that was committed in a term before the entry's own.
    fn forgotten(&self, at: Index, named: &EntryClaim) -> Option<LogViolation> {
        let earlier = self.commits.range(..named.term);
        let (led, commit) = earlier.rev().find(|(_, commit)| commit.index >= at.get())?;
        Some(missing(at, *led, commit, None, named))
    }

    /// Records and judges the commit index that the leader of term `led` announces.
    fn commits(&mut self, commit: Commit, led: u64) -> Vec<LogViolation> {
        let known = self.commits.get(&led).map_or(0, |known| known.index);
        if commit.index <= known {
            return Vec::new();
        }
        self.commits.insert(led, commit);
        let indexes: Vec<u64> =
            self.entries.range(known + 1..=commit.index).map(|(index, _)| *index).collect();
        indexes.into_iter().flat_map(|index| self.replaced(index)).collect()
    }

    /// Detects that an entry at this index was committed, but a later leader has a different one.
    fn replaced(&self, index: u64) -> Vec<LogViolation> {
        let (Some(at), Some(all)) = (Index::new(index), self.entries.get(&index)) else {
            return Vec::new();
        };
        let commit = |claim: &EntryClaim| {
            self.commits.get(&claim.led).filter(|commit| commit.index >= index)
        };
        let mut found = Vec::new();
        for first in all {
            let Some(committed) = commit(first) else { continue };
            let later =
                all.iter().filter(|other| other.led > first.led && other.term != first.term);
            for other in later {
                found.push(missing(at, first.led, committed, Some(first), other));
                if let Some(again) = commit(other) {
                    let evidence = Evidence::Different { node: other.leader, index: at };
                    let violation = Violation { property: Property::StateMachineSafety, evidence };
                    let facts = vec![first.committed(at, committed), other.committed(at, again)];
                    found.push((violation, facts));
                }
            }
        }
        found
    }
}

/// The violation for a leader that lacks an entry committed by an earlier leader.
fn missing(
    at: Index,
    led: u64,
    by: &Commit,
    first: Option<&EntryClaim>,
    other: &EntryClaim,
) -> LogViolation {
    let evidence = Evidence::Missing { leader: other.leader, term: Term(other.led), index: at };
    let committed = match first {
        Some(first) => first.committed(at, by),
        None => by.contrary(format!("Entry {at} is committed in term {led}"), by.index),
    };
    let violation = Violation { property: Property::LeaderCompleteness, evidence };
    (violation, vec![committed, other.contrary(at)])
}

impl Commit {
    fn contrary(&self, title: String, up_to: u64) -> ConflictingFact {
        let text = format!("{} announces that entries up to {up_to} are committed.", self.leader);
        ConflictingFact { when: self.when, node: Some(self.leader), title, text }
    }
}

impl EntryClaim {
    /// The content as a suffix, `: set color blue`; empty if unknown.
    fn words(&self) -> String {
        self.entry.as_ref().map_or(String::new(), |entry| format!(": {}", entry.words()))
    }

    fn committed(&self, at: Index, by: &Commit) -> ConflictingFact {
        let title = format!("Entry {at} of term {} is committed{}", self.term, self.words());
        by.contrary(title, by.index)
    }

    fn contrary(&self, at: Index) -> ConflictingFact {
        let title = format!("Entry {at} of {} has term {}{}", self.leader, self.term, self.words());
        let text = format!("{} sends it as the leader of term {}.", self.leader, self.led);
        ConflictingFact { when: self.when, node: Some(self.leader), title, text }
    }

    /// Detects that two descriptions of the entry at one index conflict.
    fn contradicts(&self, at: Index, other: &Self) -> Option<LogViolation> {
        let (property, evidence) = if self.term != other.term {
            if (self.leader, self.led) != (other.leader, other.led) {
                return None;
            }
            let (leader, term) = (other.leader, Term(other.led));
            (Property::LeaderAppendOnly, Evidence::Overwritten { leader, term, index: at })
        } else {
            let differs = match (&self.entry, &other.entry) {
                (Some(one), Some(two)) => one.what != two.what,
                _ => false,
            };
            let follows =
                matches!((self.before, other.before), (Some(one), Some(two)) if one != two);
            if !differs && !follows {
                return None;
            }
            let (node, term) = (other.leader, Term(other.term));
            (Property::LogMatching, Evidence::Mismatch { node, index: at, term })
        };
        let facts = vec![self.contrary(at), other.contrary(at)];
        Some((Violation { property, evidence }, facts))
    }
}
