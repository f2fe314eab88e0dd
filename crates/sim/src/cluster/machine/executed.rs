//! Reports what a request did to the keys, the first time that any node applies it.
//!
//! The other nodes have to end up with the same store, which the checkers verify by its digest. So
//! one report per entry is enough to check the store's own promises.

use std::sync::Arc;

use kvorum_raft::store::{
    Applied, ClientId, Command, Key, Outcome, Request, Revision, Store, Stored,
};
use kvorum_raft::{Index, NodeId};

use super::apply::Execution;
use crate::cluster::{Answer, CallEvent, Cluster, FactKind, Operation, ServerEvent};

/// A request that a node has just executed, before any other node did.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Executed {
    pub by: NodeId,
    pub index: Index,
    pub request: Arc<Request>,
    pub applied: Applied,
    /// The keys that the command mentions. This is empty for a plain `set`, `delete`, or `cas`.
    pub keys: Vec<KeyHistory>,
    /// The revision that the store now has for the command's first key. A plain `set` reports its
    /// revision without looking, so `applied` doesn't show what was stored.
    pub stored_revision: Revision,
}

/// One key's state before and after a command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyHistory {
    pub key: Key,
    pub before: Option<Stored>,
    pub after: Option<Stored>,
}

/// Looks up the keys of a command that's about to be executed.
pub(super) fn keys_before(command: &Command, store: &Store) -> Vec<KeyHistory> {
    if command.basic().is_some() {
        return Vec::new();
    }
    let look_up = |key: &Key| KeyHistory {
        key: key.clone(),
        before: store.stored(key).cloned(),
        after: None,
    };
    command.keys().map(look_up).collect()
}

impl Cluster {
    /// Whether node `id` is the first to apply the entry at `index`.
    pub(super) fn is_first_to_apply(&self, id: NodeId, index: Index) -> bool {
        let others = self.machines.values().filter(|machine| machine.id != id);
        let mut applied = others
            .filter_map(|machine| machine.node()?.last_applied())
            .chain(self.latest_dead_store.as_ref().map(|(last_applied, _)| *last_applied));
        applied.all(|last_applied| last_applied < index)
    }

    /// Tells the checkers about a request that node `by` was the first to execute. `keys` comes
    /// from [`keys_before`].
    #[inline(never)]
    pub(super) fn report_execution(
        &mut self,
        by: NodeId,
        index: Index,
        Execution { request, applied }: Execution,
        mut keys: Vec<KeyHistory>,
        revision_before: Revision,
    ) {
        let Some(process) = self.process_mut(by) else { return };
        for history in &mut keys {
            history.after = process.store.stored(&history.key).cloned();
        }

        let stored_revision = process.store.revision_of(request.command.key());
        let revision = process.store.revision();
        if revision != revision_before {
            let plain_key = request.command.basic().map(|basic| basic.key);
            let other_keys = keys.iter().filter(|it| it.before != it.after).map(|it| &it.key);
            let changed = plain_key.into_iter().chain(other_keys);
            self.changed_keys.record(revision_before, revision, changed);
        }

        // An expiry's keys are in the same order as its parts.
        let parts = request.command.expiries().iter().zip(&keys);
        let ended = parts.filter(|(_, key)| key.before.is_some() && key.after.is_none());
        if let Some(command) = Command::expire(ended.map(|(expiry, _)| expiry.clone()).collect()) {
            self.report_expiry(command);
        }

        let executed = Executed { by, index, request, applied, keys, stored_revision };
        self.machine_events.push(ServerEvent::Executed(executed));
    }

    /// Adds the keys that have just expired to the clients' history, as a delete that takes no time.
    /// Without it, the history couldn't explain why they're gone.
    fn report_expiry(&mut self, command: Command) {
        let id = self.clients.next_request_id();
        let client = ClientId::TIMER;
        let operation = Operation::Write(command);
        let answer = Answer::Outcome(Outcome::Deleted);

        self.calls.push(CallEvent::Began { id, client, operation: operation.clone() });
        self.calls.push(CallEvent::Ended {
            id,
            answer: answer.clone(),
            revision: None,
            wrote: None,
        });
        if !self.env.is_quiet {
            self.env.report(FactKind::Answered { id, client, actor_name: None, operation, answer });
        }
    }
}
