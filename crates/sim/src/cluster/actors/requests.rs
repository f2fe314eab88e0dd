//! The single requests that a user or script tells an actor to send.
//!
//! They're traced and reported like those of `you` and `c1`, under the actor's name. An actor has
//! no routine while it sends them, so all that it concludes is whether it holds a key that expires.

use kvorum_raft::NodeId;
use kvorum_raft::store::{ClientId, Command, Key, Outcome, Revision};

use super::{Actor, ActorError, ActorName, Belief, Response};
use crate::cluster::{ActionError, Answer, Cluster, Consistency, Operation, RequestId, Status};

impl Cluster {
    pub(super) fn send_as_actor(
        &mut self,
        name: &ActorName,
        operation: &Operation,
        via: Option<NodeId>,
    ) -> Result<RequestId, ActionError> {
        let reject = |error| ActionError::Actor(name.clone(), error);
        let actor = self.actor_named(name).ok_or_else(|| reject(ActorError::Unknown))?;
        check_sender(actor, name, operation).map_err(reject)?;
        let id = actor.id;
        self.check_request(operation, via)?;

        let request = self.begin_request(id, operation.clone(), via);
        if let Some(actor) = self.actor_mut(id) {
            actor.requests.push(request);
            actor.forget_last_response();
            // A belief left over from a routine would look like this request's result.
            if !matches!(actor.belief, Belief::Holds { .. }) {
                actor.belief = Belief::Nothing;
            }
        }
        Ok(request)
    }

    /// The name that an actor's next request carries. A routine's requests have none, because the
    /// routine reports its own steps.
    #[inline(never)]
    pub(in crate::cluster) fn name_unless_in_routine(&self, id: ClientId) -> Option<ActorName> {
        let actor = self.actor(id)?;
        actor.routine.is_none().then(|| actor.name.clone())
    }
}

fn check_sender(actor: &Actor, name: &ActorName, operation: &Operation) -> Result<(), ActorError> {
    match actor.status {
        Status::Down => Err(ActorError::Down),
        Status::Paused => Err(ActorError::CannotSend),
        Status::Running if actor.routine.is_some() => Err(ActorError::Busy),
        Status::Running if name.is_numbered() => Err(ActorError::NumberedName),
        Status::Running if operation.key().is_none() => Err(ActorError::NoKey),
        Status::Running => Ok(()),
    }
}

impl Actor {
    /// Processes the response to a single request. The actor's other requests keep waiting.
    pub(super) fn finish_single_request(&mut self, request: RequestId, response: Response) {
        self.requests.retain(|pending| *pending != request);
        if let Some(belief) = belief_after(&self.belief, &response) {
            self.belief = belief;
        }
        self.last_response = Some(response);
        self.last_request = Some(request);
    }

    pub(super) fn forget_last_response(&mut self) {
        self.last_response = None;
        self.last_request = None;
    }
}

/// Returns an actor's new belief, or `None` if `response` says nothing about holding a key.
fn belief_after(belief: &Belief, response: &Response) -> Option<Belief> {
    let has_succeeded =
        matches!(response.answer, Answer::Outcome(Outcome::Written | Outcome::Deleted));
    let write = response.operation.command().filter(|_| has_succeeded);
    if let Some(key) = write.and_then(expiring_key) {
        return Some(Belief::Holds { lock: key.clone(), token: response.revision? });
    }

    let Belief::Holds { lock, token } = belief else { return None };
    if let Some((_, value)) = write.and_then(|it| it.changes().find(|(key, _)| *key == lock)) {
        let released = Belief::Released { lock: lock.clone() };
        return Some(if value.is_none() { released } else { Belief::Nothing });
    }

    // A response that was overtaken can have an earlier revision, which proves nothing.
    let seen = revision_seen(response, lock)?;
    let is_lost = seen == Revision::MISSING || seen > *token;
    is_lost.then(|| Belief::LostLock { lock: lock.clone(), token: *token })
}

/// The first key to which a write gives a lifetime.
fn expiring_key(write: &Command) -> Option<&Key> {
    let mut changes = write.txn()?.changes().iter();
    changes.find(|change| change.ttl.is_some()).map(|change| &change.key)
}

/// The revision that a read or a failed condition has found `key` to have.
fn revision_seen(response: &Response, key: &Key) -> Option<Revision> {
    match (&response.operation, &response.answer) {
        (Operation::Read { consistency: Consistency::Stale, .. }, _) => None,
        (_, Answer::Outcome(Outcome::Unmet(unmet))) => {
            (unmet.condition.key == *key).then_some(unmet.revision)
        }
        (
            operation,
            Answer::Value(_) | Answer::Outcome(Outcome::NotFound | Outcome::Mismatch(_)),
        ) if operation.key() == Some(key) => response.revision,
        _ => None,
    }
}
