//! The questions that a demonstration's steps ask about their two clients and the store.

use kvorum_playground::director::{committed_store, find_entry, held_locks};
use kvorum_playground::view::Subject;
use kvorum_raft::store::{Key, Request, Store, Stored};
use kvorum_sim::cluster::{Actor, Belief, Cluster, Status};

/// A step's text, and what it's about.
pub(super) struct Telling {
    pub(super) text: String,
    pub(super) subject: Subject,
    /// Whether the picture illustrates the text right now. A step waits for that before it pauses.
    pub(super) is_pictured: bool,
}

impl Telling {
    pub(super) fn new(text: impl Into<String>, clients: &[&Actor]) -> Self {
        let clients = clients.iter().map(|actor| actor.id).collect();
        let subject = Subject { clients, ..Subject::default() };
        Self { text: text.into(), subject, is_pictured: true }
    }

    /// Highlights the entry that decides the step.
    pub(super) fn at_entry(mut self, index: u64) -> Self {
        self.subject.add_committed(index);
        self
    }
}

pub(super) struct Stage<'a> {
    pub(super) cluster: &'a Cluster,
    store: &'a Store,
    pub(super) ada: &'a Actor,
    pub(super) bob: &'a Actor,
}

impl<'a> Stage<'a> {
    /// Returns `None` if one of the clients has been removed or renamed.
    pub(super) fn new(cluster: &'a Cluster) -> Option<Self> {
        let actor = |name| cluster.actors().iter().find(|actor| actor.name.as_str() == name);
        Some(Self {
            cluster,
            store: committed_store(cluster)?,
            ada: actor("Ada")?,
            bob: actor("Bob")?,
        })
    }

    pub(super) fn both(&self) -> [&'a Actor; 2] {
        [self.ada, self.bob]
    }

    /// The two clients in both orders, for a race that either one can win.
    pub(super) fn either_way(&self) -> [(&'a Actor, &'a Actor); 2] {
        [(self.ada, self.bob), (self.bob, self.ada)]
    }

    pub(super) fn stored(&self, key: &str) -> Option<&'a Stored> {
        self.store.stored(&Key::new(key).ok()?)
    }

    /// The revision of `key`, provided that it has this value.
    pub(super) fn revision_if(&self, key: &str, value: &str) -> Option<u64> {
        let stored = self.stored(key)?;
        (stored.value.as_str() == value).then_some(stored.revision.0)
    }

    /// The token of the lock that a client holds and knows that it holds.
    pub(super) fn token(&self, actor: &Actor) -> Option<u64> {
        let Belief::Holds { token, .. } = actor.belief else { return None };
        held_locks(self.cluster, actor).any(|(_, held)| held == token).then_some(token.0)
    }

    /// Whether a client's belief about the present is still true.
    pub(super) fn is_right(&self, actor: &Actor) -> bool {
        !self.cluster.is_outdated(actor)
    }

    /// Whether a client is running and has no request to send or to wait for.
    pub(super) fn is_idle(&self, actor: &Actor) -> bool {
        actor.status == Status::Running && actor.routine.is_none()
    }

    /// Whether a client has had the response to its write under the lock.
    pub(super) fn has_finished_writing(&self, actor: &Actor) -> bool {
        actor.waiting_write().is_none() && self.cluster.actor_requests(actor.id).next().is_none()
    }

    /// The index of the entry that has this revision. The two differ in a restored store.
    pub(super) fn index_of(&self, revision: u64) -> u64 {
        revision.saturating_sub(self.cluster.revision_offset())
    }

    /// The index of a client's latest applied entry.
    pub(super) fn last_entry_of(&self, actor: &Actor) -> Option<u64> {
        find_entry(self.cluster, &|request: &Request| request.session.client == actor.id)
    }
}

/// Lets a step give up with `?` unless something is true.
pub(super) fn require(is_true: bool) -> Option<()> {
    is_true.then_some(())
}
