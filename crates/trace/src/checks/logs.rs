//! Checks Raft's log properties, using only the messages that leaders send.
//!
//! We can't see a real node's log, but each AppendEntries reveals a piece of the leader's log: the
//! new entries, the term of the entry before them, and the commit index. We store each of those
//! entries as a *claim* about its index, and look for claims that can't both be true:
//!
//! * **Leader append-only:** during one term, a leader gives the same index two different terms.
//! * **Log matching:** two entries have the same index and term, but their contents differ, or the
//!   entries before them have different terms.
//! * **Leader completeness:** a leader commits an entry, and a later leader has another one there.
//! * **State machine safety:** the later leader commits its entry as well.
//!
//! For example, suppose that the leader of term 2 sends entry 5 with term 2, and announces a commit
//! index of 5. If the leader of term 3 sends entry 5 with term 3, it has lost a committed entry.
//!
//! Messages can be observed out of order, so "later" always refers to the leader's term rather than
//! the position in the trace. That's also why both a new claim and a new commit trigger the checks.

use std::collections::BTreeMap;
use std::sync::Arc;

use kvorum_determinism::bounded::keep_last;
use kvorum_determinism::sorted::SortedMap;
use kvorum_raft::{Index, NodeId, Term};
use kvorum_sim::check::{Evidence, Property, Violation};

use super::{ConflictingFact, EventStamp};
use crate::bounded::keep_highest;
use crate::format::message::{Entry, Kind, RaftMessage};

/// How many of the highest indexes we keep claims for, and how many terms we keep commits for.
const MAX_REMEMBERED: usize = 1_000;

/// What leaders have revealed about their logs so far.
#[derive(Clone, Debug, Default)]
pub(super) struct LogChecker {
    claims_by_index: BTreeMap<u64, Vec<EntryClaim>>,
    /// The highest commit index that each term's leader has announced.
    commits_by_term: SortedMap<u64, Commit>,
}

/// What a leader's message says about one entry in that leader's log.
#[derive(Clone, Debug)]
struct EntryClaim {
    leader: NodeId,
    leader_term: u64,
    when: EventStamp,
    /// The term in which the entry was created.
    term: u64,
    /// The entry itself, or `None` if the message only gave its term.
    entry: Option<Arc<Entry>>,
    /// The term of the preceding entry, if the same message gave it.
    prev_term: Option<u64>,
}

/// A leader's announcement that all entries up to `index` are committed.
#[derive(Clone, Copy, Debug)]
struct Commit {
    leader: NodeId,
    index: u64,
    when: EventStamp,
}

/// A violation, along with the facts that contradict each other.
pub(super) type LogViolation = (Violation, Vec<ConflictingFact>);

impl LogChecker {
    /// Records what a message reveals about the leader's log, and returns the resulting violations.
    pub(super) fn record_message(
        &mut self,
        when: EventStamp,
        leader: NodeId,
        message: &RaftMessage,
    ) -> Vec<LogViolation> {
        let leader_term = message.term;
        let claim_of_term =
            |term| EntryClaim { leader, leader_term, when, term, entry: None, prev_term: None };
        let mut violations = Vec::new();

        // The message gives the term of the entry before the new ones, or of a snapshot's last one.
        if matches!(message.kind, Kind::App | Kind::Snap) && message.log_term > 0 {
            violations.extend(self.record_claim(message.index, claim_of_term(message.log_term)));
        }

        // A term of 0 means "unknown," except at index 0, which comes before the first entry.
        let is_prev_term_known = message.log_term > 0 || message.index == 0;
        let mut prev_term = is_prev_term_known.then_some(message.log_term);
        for entry in &message.entries {
            if entry.term == 0 {
                prev_term = None;
                continue;
            }
            let details = Some(Arc::new(entry.clone()));
            let claim = EntryClaim { entry: details, prev_term, ..claim_of_term(entry.term) };
            violations.extend(self.record_claim(entry.index, claim));
            prev_term = Some(entry.term);
        }

        // Everything in a snapshot is committed.
        let commit_index = if message.kind == Kind::Snap { message.index } else { message.commit };
        let commit = Commit { leader, index: commit_index, when };
        violations.extend(self.record_commit(commit, leader_term));

        keep_last(&mut self.claims_by_index, MAX_REMEMBERED);
        keep_highest(&mut self.commits_by_term, MAX_REMEMBERED);
        violations
    }

    /// Stores a claim about the entry at `index`, and checks it against earlier claims and commits.
    fn record_claim(&mut self, index: u64, claim: EntryClaim) -> Vec<LogViolation> {
        let Some(index) = Index::new(index) else { return Vec::new() };

        // We no longer keep claims this far back, so there are only commits to compare it with.
        let is_too_old = self.claims_by_index.len() >= MAX_REMEMBERED
            && self.claims_by_index.keys().next().is_some_and(|oldest| index.get() < *oldest);
        if is_too_old {
            return self.check_against_earlier_commits(index, &claim).into_iter().collect();
        }

        // Leaders often resend an entry. Merge the claims, because each may know different details.
        let claims = self.claims_by_index.entry(index.get()).or_default();
        if let Some(known) = claims.iter_mut().find(|known| claim.is_repeat_of(known)) {
            let violation = known.find_conflict(index, &claim);
            known.entry = known.entry.take().or(claim.entry);
            known.prev_term = known.prev_term.or(claim.prev_term);
            return violation.into_iter().collect();
        }

        let mut violations: Vec<_> =
            claims.iter().filter_map(|known| known.find_conflict(index, &claim)).collect();
        claims.push(claim.clone());

        // Both of these can find the same lost entry, and only the first violation is reported.
        // This order prefers the report that describes both entries.
        violations.extend(self.check_for_replaced_entry(index.get()));
        violations.extend(self.check_against_earlier_commits(index, &claim));
        violations
    }

    /// Detects an entry that was created in a later term than the one in which its index was
    /// committed. It must have replaced the committed entry, even if we never saw that one.
    fn check_against_earlier_commits(
        &self,
        index: Index,
        claim: &EntryClaim,
    ) -> Option<LogViolation> {
        let earlier_commits = self.commits_by_term.range(..claim.term);
        let (commit_term, commit) =
            earlier_commits.rev().find(|(_, commit)| commit.index >= index.get())?;

        let committed = commit.to_fact(format!("Entry {index} is committed in term {commit_term}"));
        Some(claim.leader_completeness_violation(index, committed))
    }

    /// Stores the commit index that the leader of `term` has announced, and checks the entries that
    /// it newly covers, since we may already have seen a later leader's entries at those indexes.
    fn record_commit(&mut self, commit: Commit, term: u64) -> Vec<LogViolation> {
        let previous_index = self.commits_by_term.get(&term).map_or(0, |previous| previous.index);
        if commit.index <= previous_index {
            return Vec::new();
        }
        self.commits_by_term.insert(term, commit);

        let newly_committed = self.claims_by_index.range(previous_index + 1..=commit.index);
        newly_committed.flat_map(|(index, _)| self.check_for_replaced_entry(*index)).collect()
    }

    /// Detects that one leader committed its entry at `index`, but a later leader has a different
    /// entry there. If the later leader also committed its entry, that's a second violation.
    fn check_for_replaced_entry(&self, index: u64) -> Vec<LogViolation> {
        let Some(claims) = self.claims_by_index.get(&index) else { return Vec::new() };
        let Some(index) = Index::new(index) else { return Vec::new() };

        let mut violations = Vec::new();
        for original in claims {
            let Some(commit) = self.commit_covering(index, original.leader_term) else { continue };
            let replacements = claims.iter().filter(|claim| {
                claim.leader_term > original.leader_term && claim.term != original.term
            });

            for replacement in replacements {
                let committed = original.committed_fact(index, commit);
                violations.push(replacement.leader_completeness_violation(index, committed));

                if let Some(later_commit) = self.commit_covering(index, replacement.leader_term) {
                    let evidence = Evidence::Different { node: replacement.leader, index };
                    let violation = Violation { property: Property::StateMachineSafety, evidence };
                    let facts = vec![
                        original.committed_fact(index, commit),
                        replacement.committed_fact(index, later_commit),
                    ];
                    violations.push((violation, facts));
                }
            }
        }
        violations
    }

    /// Returns the commit that the leader of `term` announced, if it reaches as far as `index`.
    fn commit_covering(&self, index: Index, term: u64) -> Option<&Commit> {
        self.commits_by_term.get(&term).filter(|commit| commit.index >= index.get())
    }
}

impl Commit {
    /// Presents this announcement as the evidence for the statement in `title`.
    fn to_fact(self, title: String) -> ConflictingFact {
        let Self { leader, index, when } = self;
        let text = format!("{leader} announces that entries up to {index} are committed.");
        ConflictingFact { when, node: Some(leader), title, text }
    }
}

impl EntryClaim {
    /// Whether both claims were made by the same leader in the same term.
    fn has_same_sender(&self, other: &Self) -> bool {
        self.leader == other.leader && self.leader_term == other.leader_term
    }

    /// Whether the same leader has already claimed the same term for this entry in `known`.
    fn is_repeat_of(&self, known: &Self) -> bool {
        self.has_same_sender(known) && self.term == known.term
    }

    /// Checks whether this claim and a newer one about the same index violate leader append-only or
    /// log matching.
    fn find_conflict(&self, index: Index, newer: &Self) -> Option<LogViolation> {
        let violation = if self.term != newer.term {
            // Different leaders may disagree, as long as the entry isn't committed.
            if !self.has_same_sender(newer) {
                return None;
            }
            let term = Term(newer.leader_term);
            let evidence = Evidence::Overwritten { leader: newer.leader, term, index };
            Violation { property: Property::LeaderAppendOnly, evidence }
        } else {
            if !self.differs_in_known_details(newer) {
                return None;
            }
            let evidence = Evidence::Mismatch { node: newer.leader, index, term: Term(newer.term) };
            Violation { property: Property::LogMatching, evidence }
        };
        Some((violation, vec![self.sent_fact(index), newer.sent_fact(index)]))
    }

    /// Whether the claims disagree about the entry's content or the term of the preceding entry. A
    /// detail only counts if both of them include it.
    fn differs_in_known_details(&self, other: &Self) -> bool {
        let content_differs =
            matches!((&self.entry, &other.entry), (Some(a), Some(b)) if a.what != b.what);
        let prev_term_differs =
            matches!((self.prev_term, other.prev_term), (Some(a), Some(b)) if a != b);
        content_differs || prev_term_differs
    }

    /// Reports that this claim's leader lacks the entry that `committed` describes.
    fn leader_completeness_violation(
        &self,
        index: Index,
        committed: ConflictingFact,
    ) -> LogViolation {
        let evidence =
            Evidence::Missing { leader: self.leader, term: Term(self.leader_term), index };
        let violation = Violation { property: Property::LeaderCompleteness, evidence };
        (violation, vec![committed, self.sent_fact(index)])
    }

    fn committed_fact(&self, index: Index, commit: &Commit) -> ConflictingFact {
        let content = self.content_suffix();
        commit.to_fact(format!("Entry {index} of term {} is committed{content}", self.term))
    }

    fn sent_fact(&self, index: Index) -> ConflictingFact {
        let Self { leader, leader_term, when, term, .. } = *self;
        let title = format!("{leader}'s entry {index} has term {term}{}", self.content_suffix());
        let text = format!("{leader} sends it as the leader of term {leader_term}.");
        ConflictingFact { when, node: Some(leader), title, text }
    }

    /// The end of a fact's title, such as `: set color blue`. It's empty if the content is unknown.
    fn content_suffix(&self) -> String {
        self.entry.as_ref().map_or(String::new(), |entry| format!(": {}", entry.display_text()))
    }
}
