//! Carries the actors through a checkpoint, which loses every request in flight.
//!
//! An actor simply repeats a read, or a write that no leader has appended. If its write has been
//! executed, it gets the response in the next run. Otherwise, it's left as unsure as it would be
//! after a timeout, because the entry may still be committed. A request that was sent by hand is
//! abandoned, like any other client's.

use std::sync::Arc;

use kvorum_determinism::digest::Digester;
use kvorum_raft::store::{ClientId, Command, Outcome, Revision};
use serde::{Deserialize, Serialize};

use super::{Actor, ActorName, Actors, MAX_ACTORS, Response};
use crate::cluster::{Answer, Cluster, Operation, Reach};

/// The response to a write that an actor sent in an earlier run.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct InheritedResponse {
    command: Command,
    /// `None` if the write hadn't been executed when that run ended.
    pub(super) outcome: Option<Outcome>,
    revision: Option<Revision>,
}

/// What a checkpoint contains, encoded with `postcard`.
#[derive(Serialize, Deserialize)]
struct SavedActors {
    actors: Actors,
    /// Each actor's reach, in the order of the actors.
    reaches: Vec<Reach>,
}

impl InheritedResponse {
    pub(super) fn into_response(self) -> Response {
        Response {
            operation: Operation::Write(self.command),
            answer: self.outcome.map_or(Answer::Unknown, Answer::Outcome),
            revision: self.revision,
        }
    }
}

impl Cluster {
    /// Whether an actor is waiting for a write that's in a log but hasn't been executed. A
    /// checkpoint that's taken now would leave that actor unsure.
    pub fn has_undecided_actor_write(&self) -> bool {
        let mut responses = self.actors().iter().filter_map(|actor| self.owed_response(actor));
        responses.any(|response| response.outcome.is_none())
    }

    /// The response that an actor would get in the next run, or `None` if it can repeat its request.
    fn owed_response(&self, actor: &Actor) -> Option<InheritedResponse> {
        let pending = self.clients.pending.get(actor.requests.first()?)?;
        let command = pending.request_trace.operation.command()?.clone();
        if !pending.is_appended || actor.routine.is_none() {
            return None;
        }

        let execution = self.pending_execution(actor);
        Some(InheritedResponse {
            command,
            outcome: execution.map(|execution| execution.outcome.clone()),
            revision: execution.and_then(|execution| execution.revision),
        })
    }

    /// Encodes the actors for a checkpoint. The result is empty if there have never been any.
    pub(in crate::cluster) fn save_actors(&self) -> Vec<u8> {
        let Some(actors) = &self.actors else { return Vec::new() };

        let mut actors = Actors::clone(actors);
        for actor in &mut actors.list {
            if let Some(response) = self.owed_response(actor) {
                actor.inherited_response = Some(response);
            }
        }
        let reaches = actors.list.iter().map(|actor| self.network().reach(actor.id)).collect();

        // This can't fail, because `postcard` supports every type in the state.
        postcard::to_vec(&SavedActors { actors, reaches }).unwrap_or_default()
    }

    /// Restores what [`Self::save_actors`] encoded. Returns `None` if that isn't what `bytes` is.
    pub(in crate::cluster) fn restore_actors(&mut self, bytes: &[u8]) -> Option<()> {
        if bytes.is_empty() {
            return Some(());
        }
        let SavedActors { actors, reaches } = postcard::from_bytes(bytes).ok()?;
        if !actors.is_valid() || reaches.len() != actors.list.len() {
            return None;
        }

        let ids: Vec<ClientId> = actors.list.iter().map(|actor| actor.id).collect();
        self.actors = Some(Arc::new(actors));
        for (id, reach) in ids.into_iter().zip(reaches) {
            self.env.network.set_reach(id, reach);
            self.schedule_turn(id);
        }
        Some(())
    }

    #[inline(never)]
    pub(in crate::cluster) fn digest_actors(&self, digester: &mut Digester) {
        digester.bytes(&self.save_actors());
    }
}

impl Actors {
    /// Whether these actors, which may come from an untrusted file, are safe to restore.
    fn is_valid(&self) -> bool {
        let is_valid_name = |name: &ActorName| ActorName::new(name.as_str()).is_ok();
        let is_valid_id = |id: ClientId| id.is_actor() && id <= ClientId::of_actor(self.added);

        self.list.len() <= MAX_ACTORS
            && self.list.is_sorted_by(|actor, next| actor.id < next.id)
            && self.list.iter().all(|it| is_valid_id(it.id) && is_valid_name(&it.name))
            && self.list.iter().all(Actor::has_valid_routine)
            && self.former_names.iter().all(|(_, name)| is_valid_name(name))
    }
}

impl Actor {
    fn has_valid_routine(&self) -> bool {
        let Some(routine) = &self.routine else {
            return self.progress.is_none() && self.inherited_response.is_none();
        };
        routine.validate().is_ok()
            && self.progress.as_ref().is_some_and(|progress| progress.belongs_to(routine))
            && self.inherited_response.as_ref().is_none_or(|response| response.command.is_valid())
    }
}
