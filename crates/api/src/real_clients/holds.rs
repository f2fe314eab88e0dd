//! Works out which keys a program holds.
//!
//! A program *holds* a key from the response that says it was written with a lifetime, or renewed.
//! When the key expires or someone else changes it, the hold is *lost*. It stays on the card until
//! a response tells the program so.

use std::time::{Duration, Instant};

use kvorum_raft::store::{Command, Key, Revision};
use kvorum_sim::cluster::{Consistency, Operation};

use crate::{ApiResponse, KeyHold, Route, Watch, WatchTarget};

/// How many of a program's keys are followed. Each needs a watch.
const MAX_HOLDS: usize = 4;

/// A hold isn't watched until it's this old, so a stream of writes with lifetimes starts few watches.
const WATCH_DELAY: Duration = Duration::from_millis(300);

/// How long to show a lost hold if the program never asks about its key again.
const LOST_HOLD_TIMEOUT: Duration = Duration::from_secs(60);

/// One program's holds, with the one that it wrote or renewed last at the end.
#[derive(Default)]
pub(super) struct Holds(Vec<Hold>);

struct Hold {
    key: Key,
    revision: Revision,
    /// The number of the last request that had begun when the hold did. The responses up to that
    /// one may describe the key as it was before.
    last_earlier_request: u64,
    taken_at: Instant,
    renewed_at: Instant,
    lost_at: Option<Instant>,
}

impl Holds {
    /// Records that a response has given the program `key`, or has confirmed that it still has it.
    pub(super) fn take(&mut self, key: &Key, revision: Revision, last_request: u64, now: Instant) {
        let previous = self.0.extract_if(.., |hold| hold.key == *key).next();
        let hold = match previous {
            Some(hold) if hold.revision == revision => {
                Hold { renewed_at: now, lost_at: None, ..hold }
            }
            _ => Hold {
                key: key.clone(),
                revision,
                last_earlier_request: last_request,
                taken_at: now,
                renewed_at: now,
                lost_at: None,
            },
        };

        if self.0.len() == MAX_HOLDS {
            self.0.remove(0);
        }
        self.0.push(hold);
    }

    /// Drops the holds that the program knows to be over, given its response to this request.
    pub(super) fn drop_ended(&mut self, request: u64, route: &Route, response: &ApiResponse) {
        let is_ended = |hold: &Hold| {
            let has_overwritten = response.is_success()
                && route.write().is_some_and(|write| write.change_to(&hold.key).is_some());
            let has_seen_change = key_of_fresh_response(route) == Some(&hold.key)
                && response.revision.is_some_and(|revision| revision != hold.revision);
            has_overwritten || has_seen_change
        };
        self.0.retain(|hold| request <= hold.last_earlier_request || !is_ended(hold));
    }

    /// Marks the hold on `key` as lost if its revision is one that `is_outdated`.
    pub(super) fn mark_lost(
        &mut self,
        key: &Key,
        is_outdated: impl Fn(Revision) -> bool,
        now: Instant,
    ) {
        for hold in &mut self.0 {
            if hold.key == *key && is_outdated(hold.revision) {
                hold.lost_at.get_or_insert(now);
            }
        }
    }

    pub(super) fn restart_lifetimes(&mut self, now: Instant) {
        for hold in self.0.iter_mut().filter(|hold| hold.lost_at.is_none()) {
            hold.renewed_at = now;
        }
    }

    pub(super) fn drop_long_lost(&mut self, now: Instant) {
        self.0.retain(|hold| hold.lost_at.is_none_or(|lost_at| now - lost_at < LOST_HOLD_TIMEOUT));
    }

    /// Whether any hold is intact, or was lost less than `duration` ago.
    pub(super) fn has_any_within(&self, duration: Duration, now: Instant) -> bool {
        self.0.iter().any(|hold| hold.lost_at.is_none_or(|lost_at| now - lost_at < duration))
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn keys_to_watch(&self, now: Instant) -> impl Iterator<Item = (Key, Revision)> {
        let needs_watch =
            move |hold: &&Hold| hold.lost_at.is_none() && now - hold.taken_at >= WATCH_DELAY;
        self.0.iter().filter(needs_watch).map(|hold| (hold.key.clone(), hold.revision))
    }

    pub(super) fn report(&self, now: Instant) -> Vec<KeyHold> {
        let to_report = |hold: &Hold| KeyHold {
            key: hold.key.clone(),
            revision: hold.revision,
            age_ms: rounded_age_ms(hold.lost_at.unwrap_or(now) - hold.renewed_at),
            is_lost: hold.lost_at.is_some(),
        };
        self.0.iter().map(to_report).collect()
    }
}

/// Rounds an age down, because every change to it sends a report to each tab.
fn rounded_age_ms(age: Duration) -> u64 {
    let step_ms = if age < Duration::from_secs(10) { 200 } else { 1_000 };
    let age_ms = u64::try_from(age.as_millis()).unwrap_or(u64::MAX);
    age_ms - age_ms % step_ms
}

/// The key that the response to `route` is about, unless that response may be out of date.
fn key_of_fresh_response(route: &Route) -> Option<&Key> {
    match route {
        Route::Request(Operation::Read { consistency: Consistency::Stale, .. }, _) => None,
        Route::Request(operation, _) => operation.key(),
        Route::Watch(Watch { target: WatchTarget::Key(key), .. }) => Some(key),
        _ => None,
    }
}

/// The keys that a program holds once `write` has succeeded.
pub(super) fn keys_held_after(write: &Command) -> impl Iterator<Item = &Key> {
    let changes = write.txn().into_iter().flat_map(|txn| txn.changes());
    let expiring = changes.filter(|change| change.ttl.is_some()).map(|change| &change.key);
    expiring.chain(write.is_renewal().then(|| write.key()))
}
