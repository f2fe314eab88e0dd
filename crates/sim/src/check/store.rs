//! Checks the promises of the store that the linearizability checker can't see, because it looks at
//! one key's value at a time:
//!
//! - A transaction makes all of its changes if its conditions hold, and otherwise none.
//! - A write gives its keys the index of its entry as their revision, plus the offset in a restored
//!   store, and nothing else changes one.
//! - A key lasts for its whole lifetime after its latest write or renewal.
//! - A watch never reports a revision that hasn't been committed.
//!
//! The checker compares each command's keys before and after it, and calls none of the store's code
//! for evaluating conditions or timing keys.

use std::collections::BTreeMap;
use std::sync::Arc;

use kvorum_determinism::sorted::SortedSet;
use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::store::{
    Command, Expected, Key, Lifetime, Outcome, Revision, Stored, TtlClock, Txn,
};
use rpds::RedBlackTreeMapSync;

use super::evidence::{Evidence, Violation, violation};
use super::property::Property;
use crate::cluster::{Executed, KeyHistory, Rate, RequestId};

/// The rate of a clock that keeps true time, in millionths.
const TRUE_RATE: u64 = 1_000_000;

#[derive(Clone, Debug, Default)]
pub(super) struct StoreChecks {
    /// When each key with a simulated lifetime was last written or renewed, in true time. A key
    /// from an earlier run isn't listed.
    /// The time is `None` if a plain write has since made the key permanent.
    lifetime_starts: RedBlackTreeMapSync<Key, Option<Time>>,
    /// How much of a lifetime had passed in earlier runs, by the index at which it started.
    inherited_ages: Option<Arc<BTreeMap<Revision, Duration>>>,
    /// The highest rate that any clock has had, in millionths. A leader can only go by its own.
    fastest_rate: u64,
    /// The highest revision of any request that a node has executed.
    highest_executed: u64,
    pending_watches: SortedSet<RequestId>,
    pub(super) transactions: u64,
    pub(super) revised_commands: u64,
    pub(super) expired_keys: u64,
    pub(super) answered_watches: u64,
}

impl StoreChecks {
    pub(super) fn observe_clock(&mut self, rate: Rate) {
        self.fastest_rate = self.fastest_rate.max(rate.millionths().into());
    }

    /// Starts from a store that's at `revision`.
    pub(super) fn inherit(&mut self, revision: Revision) {
        self.highest_executed = revision.0;
    }

    /// Starts with a lifetime that a leader has already timed for `age`.
    pub(super) fn inherit_lifetime(&mut self, since: Revision, age: Duration) {
        let ages = Arc::make_mut(self.inherited_ages.get_or_insert_default());
        let oldest = ages.entry(since).or_default();
        *oldest = age.max(*oldest);
    }

    /// Checks a request the first time that it's executed.
    #[inline(never)]
    pub(super) fn executed(
        &mut self,
        now: Time,
        executed: &Executed,
        revision_offset: u64,
    ) -> Result<(), Violation> {
        // The entry may be from when the offset was lower, so only its stamp has the exact number.
        let index = executed.index.get();
        let stamped = executed.request.stamp.revision;
        let revision = stamped.clamp(Revision(index), Revision(index + revision_offset));
        self.highest_executed = self.highest_executed.max(revision.0);

        let result = match &executed.request.command {
            Command::Set { .. } | Command::Delete { .. } | Command::Cas { .. } => {
                self.end_lifetime(executed);
                return check_reported_revision(executed, revision);
            }
            Command::Txn(txn) => {
                self.transactions += 1;
                check_atomicity(txn, executed)
            }
            Command::Renew { .. } => Ok(()),
            Command::Expire(_) => self.check_lifetimes(now, executed),
        };

        self.revised_commands += 1;
        self.record_lifetimes(now, executed);
        result.and(check_revisions(executed, revision))
    }

    /// Checks that each key that an expiry has removed had a lifetime, and had used it up.
    fn check_lifetimes(&mut self, now: Time, executed: &Executed) -> Result<(), Violation> {
        for KeyHistory { key, before, after } in &executed.keys {
            let (Some(before), None) = (before, after) else { continue };

            let is_early = match before.lifetime {
                None => true,
                // The simulator doesn't know the real time.
                Some(lifetime) if lifetime.ttl.clock() == TtlClock::Real => continue,
                Some(Lifetime { ttl, since }) => {
                    let Some(started_at) =
                        *self.lifetime_starts.get(key).unwrap_or(&Some(Time::ZERO))
                    else {
                        return expired_early(executed);
                    };
                    let inherited = self.inherited_ages.as_ref().and_then(|ages| ages.get(&since));
                    let inherited = inherited.copied().unwrap_or_default().min(ttl.duration());
                    self.on_fastest_clock(now.since(started_at)) + inherited < ttl.duration()
                }
            };

            self.expired_keys += 1;
            if is_early {
                return expired_early(executed);
            }
        }
        Ok(())
    }

    /// The most time that any clock can have measured while `elapsed` passed in true time.
    fn on_fastest_clock(&self, elapsed: Duration) -> Duration {
        let rate = self.fastest_rate.max(TRUE_RATE);
        Duration::from_micros(elapsed.as_micros().saturating_mul(rate).div_ceil(TRUE_RATE))
    }

    /// Notes the lifetimes that a command has started, and forgets the keys that it has removed.
    fn record_lifetimes(&mut self, now: Time, executed: &Executed) {
        let command = &executed.request.command;
        let has_succeeded = executed.applied.outcome == Outcome::Written;

        for KeyHistory { key, after, .. } in &executed.keys {
            let ttl = after.as_ref().and_then(Stored::ttl);
            let is_only_checked = command.txn().is_some() && command.change_to(key).is_none();
            if ttl.is_none_or(|ttl| ttl.clock() != TtlClock::Simulated) {
                self.lifetime_starts.remove_mut(key);
            } else if has_succeeded && !is_only_checked {
                self.lifetime_starts.insert_mut(key.clone(), Some(now));
            }
        }
    }

    /// Notes that a plain write has made its key permanent, or forgets a key that it has deleted.
    fn end_lifetime(&mut self, executed: &Executed) {
        let key = executed.request.command.key();
        if !self.lifetime_starts.contains_key(key) {
            return;
        }

        if executed.applied.outcome == Outcome::Written {
            self.lifetime_starts.insert_mut(key.clone(), None);
        } else if executed.applied.outcome == Outcome::Deleted {
            self.lifetime_starts.remove_mut(key);
        }
    }

    pub(super) fn watch_began(&mut self, id: RequestId) {
        self.pending_watches.insert(id);
    }

    /// Checks the revision that a request has ended with, if that request was a watch.
    pub(super) fn ended(
        &mut self,
        id: RequestId,
        revision: Option<Revision>,
    ) -> Result<(), Violation> {
        let was_watch = self.pending_watches.remove(&id);
        let (true, Some(revision)) = (was_watch, revision) else { return Ok(()) };

        self.answered_watches += 1;
        if revision > Revision::FIRST && revision.0 > self.highest_executed {
            return violation(Property::CommittedWatches, Evidence::SawUncommitted { request: id });
        }
        Ok(())
    }
}

/// Checks that a transaction did exactly what its conditions called for, and reported that.
fn check_atomicity(txn: &Txn, executed: &Executed) -> Result<(), Violation> {
    let conditions_held = txn.conditions().iter().all(|condition| {
        let history = executed.keys.iter().find(|history| history.key == condition.key);
        match (&condition.expected, history.and_then(|history| history.before.as_ref())) {
            (Expected::Revision(revision), Some(before)) => *revision == before.revision,
            (Expected::Revision(revision), None) => revision.0 == 0,
            (Expected::Value(value), Some(before)) => *value == before.value,
            (Expected::Value(_), None) => false,
        }
    });

    let is_as_required = |KeyHistory { key, before, after }: &KeyHistory| match txn
        .changes()
        .iter()
        .find(|change| change.key == *key)
    {
        Some(change) if conditions_held => {
            after.as_ref().map(|after| &after.value) == change.value.as_ref()
                && after.as_ref().and_then(Stored::ttl) == change.ttl
        }
        Some(_) | None => after == before,
    };

    let reported_failure = executed.applied.outcome.is_failed_condition();
    if reported_failure == conditions_held || !executed.keys.iter().all(is_as_required) {
        let evidence = Evidence::HalfApplied { node: executed.by, index: executed.index };
        return violation(Property::AtomicTransactions, evidence);
    }
    Ok(())
}

/// Checks the revision of each key that a transaction, renewal, or expiry has left in the store.
fn check_revisions(executed: &Executed, revision: Revision) -> Result<(), Violation> {
    let command = &executed.request.command;
    let has_succeeded = executed.applied.outcome == Outcome::Written;

    let is_right = |KeyHistory { key, before, after }: &KeyHistory| {
        let Some(after) = after else { return true };
        let old_revision = before.as_ref().map(|before| before.revision);
        if has_succeeded && command.change_to(key).is_some() {
            after.revision == revision && Some(after.revision) > old_revision
        } else {
            Some(after.revision) == old_revision
        }
    };
    if executed.keys.iter().all(is_right) { Ok(()) } else { wrong_revision(executed) }
}

/// Checks the revision that a plain write stores and reports, unless its entry has none.
fn check_reported_revision(executed: &Executed, revision: Revision) -> Result<(), Violation> {
    let has_revision = executed.request.stamp.revision != Revision::FIRST;
    let has_written = executed.applied.outcome == Outcome::Written;
    let is_right =
        executed.applied.revision == Some(revision) && executed.stored_revision == revision;
    if has_revision && has_written && !is_right {
        return wrong_revision(executed);
    }
    Ok(())
}

fn expired_early(executed: &Executed) -> Result<(), Violation> {
    let evidence = Evidence::ExpiredEarly { node: executed.by, index: executed.index };
    violation(Property::FullLifetimes, evidence)
}

fn wrong_revision(executed: &Executed) -> Result<(), Violation> {
    let evidence = Evidence::WrongRevision { node: executed.by, index: executed.index };
    violation(Property::RisingRevisions, evidence)
}
