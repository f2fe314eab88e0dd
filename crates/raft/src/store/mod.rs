//! The key-value store that Kvorum uses as its replicated state machine.
//!
//! [`Store::apply`] is deterministic, so nodes that apply the same requests in the same order get
//! the same results and the same [`Store::digest`]. The store itself knows nothing about logs,
//! terms, or nodes. Reads don't go through the log, so it's up to each node to decide when it can
//! serve one.
//!
//! Each key has a [`Revision`], which is the index of the entry that last wrote it. The leader puts
//! that index in the request's [`Stamp`], so the entry alone decides the revision. Entries from
//! before Kvorum had revisions don't carry one, and their keys get [`Revision::FIRST`] on every
//! node, even on one that applies them long after an upgrade.

mod basic;
mod clients;
mod command;
mod entry;
mod execute;
mod quoted;
mod shared;
mod snapshot;
mod table;
mod text;
mod timer;
mod txn;

use kvorum_determinism::digest::{Digest, Digester};

use clients::Sessions;
use table::Table;

pub use basic::BasicCommand;
pub use clients::{ClientId, Request, Seq, SessionId, Stamp};
pub use command::{Command, Expiry, Outcome};
pub use entry::{Lifetime, Revision, Stored, Ttl, TtlClock};
pub use quoted::{Quoted, ShownKey, Word};
pub use shared::SharedExecutions;
pub use snapshot::{SnapshotError, with_entries};
pub use text::{Key, LimitError, Value};
pub use timer::ExpiryTimer;
pub use txn::{Condition, Expected, KeyChange, Txn, TxnError, Unmet};

/// Keeps the digest of the store's revision distinct from those of keys and requests.
const REVISION_DIGEST_DOMAIN: u64 = 3;

/// One node's copy of the replicated state. Clones share their keys and values, so they're cheap.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Store {
    table: Table,
    sessions: Sessions,
    /// The revision of the latest write or deletion of any key.
    revision: Revision,
}

/// What came of applying a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Applied {
    pub outcome: Outcome,
    /// The revision to report with the outcome. That's the key's revision right after the command
    /// if it [has one key](Command::has_one_key), and otherwise the store's. A retry gets the same
    /// one as the original request. It's `None` if the outcome isn't conclusive.
    pub revision: Option<Revision>,
    /// Whether the command ran this time. A duplicate doesn't.
    pub was_executed: bool,
}

impl Store {
    pub fn new() -> Self {
        Self::default()
    }

    /// Applies a committed request. A retry isn't executed again and gets its original outcome
    /// instead (thesis, section 6.3).
    pub fn apply(&mut self, request: &Request) -> Applied {
        self.apply_with(request, Self::execute)
    }

    /// Like [`Self::apply`], but calls `execute` if the command has to run.
    fn apply_with(
        &mut self,
        request: &Request,
        execute: impl FnOnce(&mut Self, &Command, Revision) -> (Outcome, Revision),
    ) -> Applied {
        let apply_once = |store: &mut Self| {
            let (outcome, revision) = execute(store, &request.command, request.stamp.revision);
            Applied { outcome, revision: Some(revision), was_executed: true }
        };
        if !request.has_session() {
            return apply_once(self);
        }
        self.sessions.update_for(request);

        let suppresses_duplicates = request.stamp.once;
        if let Some(duplicate) = self.sessions.check_duplicate(request)
            && suppresses_duplicates
        {
            return duplicate;
        }

        let applied = apply_once(self);
        self.sessions.record_outcome(request, &applied);
        applied
    }

    /// The number of client sessions.
    pub fn sessions(&self) -> usize {
        self.sessions.len()
    }

    /// Returns this node's value for `key`, which may be stale if the node is behind.
    pub fn get(&self, key: &Key) -> Option<&Value> {
        self.stored(key).map(|stored| &stored.value)
    }

    /// Like [`Self::get`], but includes the key's revision and lifetime.
    pub fn stored(&self, key: &Key) -> Option<&Stored> {
        self.table.get(key)
    }

    /// Returns a key's revision, which is [`Revision::MISSING`] if it doesn't exist.
    pub fn revision_of(&self, key: &Key) -> Revision {
        self.stored(key).map_or(Revision::MISSING, |stored| stored.revision)
    }

    /// Returns the revision of the latest write or deletion of any key.
    pub fn revision(&self) -> Revision {
        self.revision
    }

    /// Returns all keys and their values, sorted by key.
    pub fn entries(&self) -> impl ExactSizeIterator<Item = (&Key, &Value)> {
        self.table.iter().map(|(key, stored)| (key, &stored.value))
    }

    /// Returns the keys from `first` onward with all that's stored for them, sorted by key.
    pub fn stored_from(&self, first: &str) -> impl Iterator<Item = (&Key, &Stored)> + use<'_> {
        self.table.iter_from(first)
    }

    /// The number of keys whose lifetime follows `clock`.
    pub fn expiring_keys(&self, clock: TtlClock) -> usize {
        self.table.lifetimes(clock).size()
    }

    /// The keys whose lifetime follows `clock`, starting with the one that was written or renewed
    /// last.
    pub fn keys_with_lifetimes(&self, clock: TtlClock) -> impl Iterator<Item = &Key> {
        self.table.lifetimes(clock).keys().rev().map(|expiry| &expiry.key)
    }

    /// Returns the lifetimes on `clock` that started after `index`, oldest first.
    fn lifetimes_after(
        &self,
        clock: TtlClock,
        index: Revision,
    ) -> impl Iterator<Item = (&Expiry, &Ttl)> {
        let first = Expiry { since: Revision(index.0.saturating_add(1)), key: Key("".into()) };
        self.table.lifetimes(clock).range(first..)
    }

    /// Whether `expiry` names the lifetime that its key has now, so that it would remove the key.
    pub fn is_current(&self, expiry: &Expiry) -> bool {
        let lifetime = self.stored(&expiry.key).and_then(|stored| stored.lifetime);
        lifetime.is_some_and(|lifetime| lifetime.since == expiry.since)
    }

    /// Returns the total length of all keys and values.
    pub fn bytes(&self) -> usize {
        self.table.text_bytes()
    }

    /// Returns a digest of the entries and sessions. Nodes that have applied the same requests have
    /// the same digest, so comparing digests reveals whether they've diverged.
    pub fn digest(&self) -> Digest {
        let mut digest = self.table.digest() ^ self.sessions.digest();
        if self.revision != Revision::FIRST {
            digest ^= Digester::new(REVISION_DIGEST_DOMAIN).number(self.revision.0).finish().0;
        }
        Digest(digest)
    }
}

#[cfg(test)]
mod revision_tests;
#[cfg(test)]
mod tests;
