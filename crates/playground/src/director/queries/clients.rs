//! Finds out what's really true of the clients with cards, whatever they believe.

use kvorum_raft::store::{ClientId, Key, Request, Revision, Store, TtlClock};
use kvorum_raft::{Index, NodeId, Payload};
use kvorum_sim::cluster::{Actor, Anomaly, Belief, Cluster, Routine, Status, Transfer};

use super::requests::log_of;

/// A store can have many keys that expire, so only the most recently renewed ones count as locks.
const MAX_LOCKS: usize = 16;

/// How many of the latest entries [`find_entry`] looks at.
const MAX_SEARCHED_ENTRIES: usize = 64;

/// A statement about a client that a caption depends on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ClientClaim {
    Status(Status),
    HoldsLock,
    /// The client believes that it holds a lock, but it doesn't.
    IsStaleHolder,
    /// Only the first of a transfer's two writes has been applied.
    IsMidTransfer,
}

impl ClientClaim {
    #[inline(never)]
    pub(crate) fn holds(self, cluster: &Cluster, client: ClientId) -> bool {
        let Some(actor) = cluster.actor(client) else { return false };
        match self {
            Self::Status(status) => actor.status == status,
            Self::HoldsLock => held_locks(cluster, actor).next().is_some(),
            Self::IsStaleHolder => stale_lock(cluster, actor).is_some(),
            Self::IsMidTransfer => half_transfer(actor).is_some(),
        }
    }
}

/// The data as of the latest entry that any node has applied.
pub fn committed_store(cluster: &Cluster) -> Option<&Store> {
    cluster.latest_store().map(|(_, store)| store)
}

/// The revision that a recent entry gives its keys. It's higher than the index in a restored store.
pub(crate) fn revision_of_entry(cluster: &Cluster, index: Index) -> Revision {
    Revision(index.get() + cluster.revision_offset())
}

/// The locks that a client holds, with their tokens. A client that was killed has forgotten its
/// lock, but the key still has the client's name.
pub fn held_locks<'a>(
    cluster: &'a Cluster,
    actor: &'a Actor,
) -> impl Iterator<Item = (&'a Key, Revision)> {
    committed_store(cluster).into_iter().flat_map(move |store| {
        let keys = store.keys_with_lifetimes(TtlClock::Simulated).take(MAX_LOCKS);
        keys.filter_map(move |key| {
            let stored = store.stored(key)?;
            let is_held = match &actor.belief {
                Belief::Holds { lock, token } if lock == key => stored.revision == *token,
                _ => stored.value.as_str() == actor.name.as_str(),
            };
            is_held.then_some((key, stored.revision))
        })
    })
}

/// Whether one of the latest keys that expire in real time has had its lifetime `since` this index.
#[inline(never)]
pub(crate) fn has_real_lifetime(cluster: &Cluster, since: Revision) -> bool {
    let Some(store) = committed_store(cluster) else { return false };
    let keys = store.keys_with_lifetimes(TtlClock::Real).take(MAX_LOCKS);
    keys.filter_map(|key| store.stored(key)?.lifetime).any(|lifetime| lifetime.since == since)
}

/// The lock that a client wrongly believes it holds, and its old token.
pub fn stale_lock<'a>(cluster: &Cluster, actor: &'a Actor) -> Option<(&'a Key, Revision)> {
    let Belief::Holds { lock, token } = &actor.belief else { return None };
    cluster.is_outdated(actor).then_some((lock, *token))
}

/// The transfer that a client has left half done, and the index of its first write.
pub fn half_transfer(actor: &Actor) -> Option<(Index, &Transfer)> {
    match &actor.anomaly {
        Some((index, Anomaly::HalfTransfer(transfer))) => Some((*index, transfer)),
        _ => None,
    }
}

/// Whether the viewer is waiting for a client's next step, or for an abandoned lock to expire.
/// Renewing a lock and watching a key can go on forever, so they don't count.
#[inline(never)]
pub(crate) fn is_any_client_busy(cluster: &Cluster) -> bool {
    cluster.actors().iter().any(|actor| {
        // A client that took its lock by hand is waiting for the viewer's next order.
        let has_forgotten_lock =
            actor.routine.is_none() && !matches!(actor.belief, Belief::Holds { .. });
        let is_abandoning_lock = held_locks(cluster, actor).next().is_some()
            && (actor.status != Status::Running || has_forgotten_lock);
        let is_steady = match (&actor.routine, &actor.belief) {
            (None, _) | (Some(Routine::Watch { .. }), Belief::Sees(_)) => true,
            (_, Belief::Holds { .. }) => {
                let has_task = actor.waiting_write().is_some() || actor.is_unlocking();
                !has_task && cluster.machines().all(|it| can_reach(cluster, actor, it.id()))
            }
            (_, Belief::HeldBy { .. }) => !cluster.is_outdated(actor),
            _ => false,
        };
        is_abandoning_lock || (actor.status == Status::Running && !is_steady)
    })
}

fn can_reach(cluster: &Cluster, actor: &Actor, node: NodeId) -> bool {
    !cluster.network().is_client_cut(actor.id, node)
}

/// The index of the latest applied entry whose request passes `is_match`.
pub fn find_entry(cluster: &Cluster, is_match: &dyn Fn(&Request) -> bool) -> Option<u64> {
    let (last_applied, _) = cluster.latest_store()?;
    // The most up-to-date log has every committed entry.
    let log = cluster.machines().map(log_of).max_by_key(|log| log.last())?;

    let newest_first = std::iter::successors(Some(last_applied), |index| index.previous());
    let found = newest_first.take(MAX_SEARCHED_ENTRIES).find(|index| {
        let Some(Payload::Command(data)) = log.get(*index).map(|entry| &entry.payload) else {
            return false;
        };
        Request::decode(data.as_bytes()).is_some_and(|request| is_match(&request))
    });
    found.map(Index::get)
}
