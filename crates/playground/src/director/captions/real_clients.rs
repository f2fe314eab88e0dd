//! Captions for the real programs with cards, which tell the same story as [`super::clients`].
//!
//! A program's code is unknown, so its requests have to show that it's using a lock. Creating a
//! missing key with a lifetime takes the lock, and requiring that key's revision uses its token.
//! Other requests get their ordinary captions. The picture keeps up with the program while a
//! caption is being read, so the captions about responses are in the past tense.

use std::collections::VecDeque;

use kvorum_determinism::bounded::push_bounded;
use kvorum_determinism::time::Duration;
use kvorum_raft::store::{ClientId, Command, Key, Outcome, Request, Revision, Value};
use kvorum_sim::cluster::{Answer, Cluster, Operation};

use super::clients::{beat, describe_fenced_write, describe_loss, describe_taking};
use super::outcomes::{Outcomes, Response};
use super::requests::pair_label;
use crate::director::beat::claim::Claim;
use crate::director::beat::{Beat, BeatKind};
use crate::director::queries::clients::{committed_store, find_entry, revision_of_entry};
use crate::history::{RealClients, committed_request};
use crate::view::labels::{fence, takes_lock};
use crate::view::{code, name_in_sentence};

/// A key with a long lifetime isn't said to be running out until this little of it is left.
const MAX_DRAINING_TIME: Duration = Duration::from_secs(30);

/// How many sightings of a taken lock to remember.
const MAX_SIGHTINGS: usize = 16;

/// The way in which a request uses a lock.
#[derive(Clone, Copy)]
enum LockUse<'a> {
    Take(&'a Key),
    Renew(&'a Key, Revision),
    Release(&'a Key),
    /// Writes another key, provided that the lock still has this token.
    Write(Revision, &'a Key, &'a Value),
}

impl<'a> LockUse<'a> {
    /// `own_lock` is the lock that the command's sender is known to have taken.
    fn of(cluster: &Cluster, command: &'a Command, own_lock: Option<&Key>) -> Option<Self> {
        if let Command::Renew { key, revision } = command {
            return Some(Self::Renew(key, *revision));
        }
        let txn = command.txn()?;
        if takes_lock(txn) {
            return Some(Self::Take(command.key()));
        }

        // The example clients release a lock by its value rather than by its token.
        let [change] = txn.changes() else { return None };
        if change.value.is_none() && own_lock == Some(&change.key) {
            return Some(Self::Release(&change.key));
        }

        let (lock, token) = fence(txn)?;
        if !is_token(cluster, lock, token) {
            return None;
        }
        match (&change.value, change.key == *lock) {
            (None, true) => Some(Self::Release(&change.key)),
            (Some(value), false) => Some(Self::Write(token, &change.key, value)),
            (None, false) | (Some(_), true) => None,
        }
    }
}

/// Whether `key` was a lock when it had this revision.
fn is_token(cluster: &Cluster, key: &Key, revision: Revision) -> bool {
    if let Some(Request { command, .. }) = committed_request(cluster, revision) {
        return command.txn().is_some_and(takes_lock) && command.key() == key;
    }

    // The entry has been compacted, so go by what the key is now.
    let stored = committed_store(cluster).and_then(|store| store.stored(key));
    revision != Revision::MISSING && stored.is_some_and(|it| it.lifetime.is_some())
}

/// Remembers who lost a lock last, so that its next holder can be said to take over.
#[derive(Debug, Default)]
pub(super) struct RealLocks {
    expired: Option<(Key, ClientId, String)>,
    /// The lock that each program took last.
    taken: Vec<(ClientId, Key)>,
    /// The programs that have been said to find a lock taken, each with that lock's revision.
    sightings: VecDeque<(ClientId, Revision)>,
}

impl RealLocks {
    /// The caption for an expiry that has taken a key from a program.
    #[inline(never)]
    pub(super) fn caption_for_expiry(
        &mut self,
        cluster: &Cluster,
        real_clients: RealClients<'_>,
        operation: &Operation,
    ) -> Option<Beat> {
        let store = committed_store(cluster)?;
        // An expiry does nothing if a renewal got ahead of it.
        let mut ended = operation.command()?.expiries().iter().filter(|expiry| {
            store.stored(&expiry.key).is_none_or(|stored| stored.revision > expiry.since)
        });
        let (expiry, (client, name)) =
            ended.find_map(|expiry| Some((expiry, real_clients.writer_of(expiry.since)?)))?;

        let name = name_in_sentence(name);
        let text =
            format!("{name} didn't renew {} in time, so it expired.", code(&expiry.key.shown()));
        self.expired = Some((expiry.key.clone(), client, name));

        let mut beat = beat(BeatKind::LockExpired, client, text);
        if let Some(index) = find_entry(cluster, &|it| it.command.expiries().contains(expiry)) {
            beat.subject.add_committed(index);
        }
        Some(beat)
    }

    /// The caption for a program's response, unless that's routine.
    #[inline(never)]
    pub(super) fn caption_for_response(
        &mut self,
        cluster: &Cluster,
        real_clients: RealClients<'_>,
        outcomes: &Outcomes,
        response: &Response<'_>,
    ) -> Option<Beat> {
        let Response { id, client, operation, answer, .. } = *response;
        let entry = outcomes.applied_entry(id);

        let own_lock = self.taken.iter().find(|(taker, _)| *taker == client).map(|(_, key)| key);
        let lock_use = operation.command().and_then(|it| LockUse::of(cluster, it, own_lock));
        if let Answer::Outcome(outcome) = answer
            && let Some(lock_use) = lock_use
        {
            let revision = revision_of_entry(cluster, entry?.index);
            let (kind, text) = match outcome {
                Outcome::Written | Outcome::Deleted => {
                    self.describe_success(cluster, response, lock_use, revision)?
                }
                Outcome::Unmet(unmet) => {
                    describe_rejection(real_clients, response, lock_use, unmet.revision)?
                }
                Outcome::NotFound
                | Outcome::Mismatch(_)
                | Outcome::Forgotten
                | Outcome::Expired(_) => return None,
            };
            return Some(beat(kind, client, text).with_entry(entry));
        }

        // A program looks at a lock before it takes it or waits for it. If the key is missing, the
        // caption would only delay the one about taking it.
        if let (Operation::Read { key, .. }, Answer::Value(value)) = (operation, answer) {
            let value = value.as_ref()?;
            let stored = committed_store(cluster)?.stored(key);
            if let Some(lock) = stored.filter(|it| it.lifetime.is_some() && it.value == *value)
                && is_token(cluster, key, lock.revision)
            {
                // A waiting program looks again whenever its watch times out, which isn't news.
                if self.sightings.contains(&(client, lock.revision)) {
                    return None;
                }
                push_bounded(&mut self.sightings, (client, lock.revision), MAX_SIGHTINGS);

                let text = describe_holder(real_clients, response, key, lock.revision)?;
                return Some(beat(BeatKind::Lock, client, text));
            }
        }

        let mut beat = outcomes.caption_for_response(cluster, response);
        beat.subject.client = false;
        beat.subject.clients.push(client);
        Some(beat)
    }

    /// `revision` is the one that the request's own entry gave its keys.
    fn describe_success(
        &mut self,
        cluster: &Cluster,
        Response { client, name, .. }: &Response<'_>,
        lock_use: LockUse<'_>,
        revision: Revision,
    ) -> Option<(BeatKind, String)> {
        Some(match lock_use {
            LockUse::Take(lock) => {
                self.taken.retain(|(taker, _)| taker != client);
                self.taken.push((*client, lock.clone()));

                let text = match self.expired.take_if(|(key, ..)| key == lock) {
                    Some((_, loser, loser_name)) if loser != *client => format!(
                        "{name} took over {} from {loser_name}. The new token is #{revision}.",
                        code(&lock.shown())
                    ),
                    _ => format!("{name} {}", describe_taking(cluster, lock, revision)),
                };
                (BeatKind::LockTaken, text)
            }
            LockUse::Renew(..) => return None,
            LockUse::Release(lock) => {
                (BeatKind::Lock, format!("{name} released {}.", code(&lock.shown())))
            }
            LockUse::Write(_, key, value) => {
                let write = pair_label(key, value);
                let text = format!("{name} wrote {write}, and the store accepted the token.");
                (BeatKind::ClientWrote, text)
            }
        })
    }
}

/// `found` is the revision that the lock had instead.
fn describe_rejection(
    real_clients: RealClients<'_>,
    response: &Response<'_>,
    lock_use: LockUse<'_>,
    found: Revision,
) -> Option<(BeatKind, String)> {
    let name = &response.name;
    Some(match lock_use {
        LockUse::Take(lock) => {
            (BeatKind::Lock, describe_holder(real_clients, response, lock, found)?)
        }
        LockUse::Renew(lock, token) => {
            (BeatKind::Lock, format!("{name} {}", describe_loss(lock, token)))
        }
        // A program tries to release a lock even after it has learned that it's lost.
        LockUse::Release(_) => return None,
        LockUse::Write(token, key, _) => {
            (BeatKind::Fenced, describe_fenced_write(name, token, key))
        }
    })
}

/// Says who had the lock with this `revision`, unless it was the program that asked.
fn describe_holder(
    real_clients: RealClients<'_>,
    Response { client, name, .. }: &Response<'_>,
    lock: &Key,
    revision: Revision,
) -> Option<String> {
    let lock = code(&lock.shown());
    match real_clients.writer_of(revision) {
        Some((holder, _)) if holder == *client => None,
        Some((_, holder)) => {
            Some(format!("{name} found {lock} held by {}.", name_in_sentence(holder)))
        }
        None => Some(format!("{name} found that {lock} was taken.")),
    }
}

/// The caption for a program's key that's more than halfway through its lifetime. The example
/// clients renew theirs after a third.
#[inline(never)]
pub(super) fn caption_if_lock_drains(
    cluster: &Cluster,
    real_clients: RealClients<'_>,
) -> Option<Beat> {
    let store = committed_store(cluster)?;
    let mut holds =
        real_clients.shown.iter().flat_map(|it| it.holds.iter().map(move |hold| (it, hold)));

    holds.find_map(|(client, hold)| {
        let lifetime =
            store.stored(&hold.key).filter(|it| it.revision == hold.revision)?.lifetime?;
        let total = lifetime.ttl.duration();
        if hold.time_left(total) > (total / 2).min(MAX_DRAINING_TIME) {
            return None;
        }

        let name = name_in_sentence(real_clients.name(client));
        let text = format!(
            "{name} hasn't renewed {} for a while, so its lifetime is running out.",
            code(&hold.key.shown())
        );
        Some(
            beat(BeatKind::LockDraining, client.id, text).claiming(Claim::Lifetime(lifetime.since)),
        )
    })
}
