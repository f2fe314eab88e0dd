//! The clients that have a name and a card, and that run routines such as taking a lock.
//!
//! Scripts and the screen call them clients. The code calls them *actors*, to tell them from the
//! clients without a card (`you`, `c1`) and from the background workload.
//!
//! An actor is a process, so it can be paused, killed, and cut off. It knows only what responses
//! have told it, and it sends its requests through `clients`, as everyone else does. It draws no
//! random numbers, and a cluster that has never had an actor holds no state for them.
//!
//! * `name.rs` and `action.rs` define what you can do to an actor, and `perform.rs` does it.
//! * `routines` has the state machines, and `turns.rs` connects them to the simulation.
//! * `requests.rs` sends the single requests of `as NAME`, which an actor takes between routines.
//! * `belief.rs` is what an actor thinks, and `anomaly.rs` is what its writes really did.
//! * `fact.rs` reports each step, and `saved.rs` carries the actors through a checkpoint.

mod action;
mod anomaly;
mod belief;
mod fact;
mod name;
mod perform;
mod requests;
mod routines;
mod saved;
mod turns;

use std::sync::Arc;

pub use action::{ActorAction, ActorError, LockedWrite, Routine};
pub use anomaly::Anomaly;
pub use belief::{Account, Belief, Reading, Transfer};
pub use fact::{ActorEvent, ActorFact, Response};
use kvorum_determinism::time::Duration;
use kvorum_raft::store::{ClientId, Outcome, Revision, Seq, SessionId};
use kvorum_raft::{Index, NodeId};
pub use name::{ActorName, BadActorName};
use serde::{Deserialize, Serialize};

use self::anomaly::Assumption;
use self::routines::Progress;
use self::saved::InheritedResponse;
use super::{ClientAnswer, Cluster, Operation, RequestId, RequestTrace, Status};

/// The maximum number of actors in a cluster at one time.
pub const MAX_ACTORS: usize = 8;

/// How long an actor waits before each request, so that there's time to interrupt it.
pub const ACTOR_STEP: Duration = Duration::from_millis(200);

/// How many removed actors keep their names, for the log entries that they've left behind.
const MAX_FORMER_NAMES: usize = 16;

type WriteId = (SessionId, Seq);

/// A client that has a name and can run a routine.
///
/// Checkpoints contain this type encoded with `postcard`, so don't add, remove, or reorder saved
/// fields in it or in the types that it contains. Add new variants at the end.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Actor {
    pub id: ClientId,
    pub name: ActorName,
    pub status: Status,
    /// The routine that's running, or `None` if the actor is idle.
    pub routine: Option<Routine>,
    pub belief: Belief,
    /// The last response that the actor processed, apart from renewals that succeeded.
    #[serde(skip)]
    pub last_response: Option<Response>,
    /// The request that `last_response` ended, if it was sent by hand.
    #[serde(skip)]
    pub last_request: Option<RequestId>,
    /// What went wrong with one of the latest routine's writes, and in which log entry. The actor
    /// itself doesn't know.
    pub anomaly: Option<(Index, Anomaly)>,

    /// This is `Some` exactly when `routine` is.
    progress: Option<Progress>,
    /// What the actor took for granted in each write that may still be executed, oldest first.
    assumptions: Vec<(WriteId, Assumption)>,
    inherited_response: Option<InheritedResponse>,

    /// The requests that are waiting for a response, oldest first. They belong to the routine if
    /// there is one, and were sent by hand otherwise.
    #[serde(skip)]
    requests: Vec<RequestId>,
    #[serde(skip)]
    last_execution: Option<Execution>,
    /// The replies that arrived while the actor was paused.
    #[serde(skip)]
    inbox: Vec<ClientAnswer>,
    /// The requests whose timers fired while the actor was paused.
    #[serde(skip)]
    overdue: Vec<RequestId>,
    /// Incremented whenever a turn is scheduled, which cancels the previous one.
    #[serde(skip)]
    turn_generation: u64,
}

/// What the store did with one of an actor's writes.
#[derive(Clone, Debug)]
struct Execution {
    write: WriteId,
    outcome: Outcome,
    revision: Option<Revision>,
}

/// One of an actor's requests that's waiting for a response.
#[derive(Clone, Copy, Debug)]
pub struct ActorRequest<'a> {
    pub trace: &'a RequestTrace,
    /// The node that gets the current or next attempt.
    pub target: NodeId,
    /// Whether this is a watch that a leader has accepted, and will respond to when the key changes.
    pub is_parked: bool,
}

/// All of a cluster's actors.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Actors {
    /// In the order in which they were added.
    list: Vec<Actor>,
    /// How many actors have ever been added. IDs aren't reused, because they outlive their actors
    /// in the log.
    added: u32,
    former_names: Vec<(ClientId, ActorName)>,
}

impl Actor {
    /// The request that the actor will send next, or `None` if it's idle or waiting for a response.
    pub fn next_operation(&self) -> Option<Operation> {
        if !self.requests.is_empty() || self.inherited_response.is_some() {
            return None;
        }
        let steps = self.progress.as_ref()?.next_steps(&self.name);
        steps.into_iter().next().map(|step| step.operation)
    }

    /// The write that the actor was told to make under its lock, until that write has ended.
    pub fn waiting_write(&self) -> Option<&LockedWrite> {
        self.progress.as_ref()?.locker()?.write.as_ref()
    }

    /// Whether the actor was told to release its lock, and hasn't done so yet.
    pub fn is_unlocking(&self) -> bool {
        self.progress.as_ref().and_then(Progress::locker).is_some_and(|locker| locker.is_unlocking)
    }
}

impl Cluster {
    /// The actors, in the order in which they were added.
    pub fn actors(&self) -> &[Actor] {
        self.actors.as_ref().map_or(&[], |actors| &actors.list)
    }

    pub fn actor(&self, id: ClientId) -> Option<&Actor> {
        self.actors().iter().find(|actor| actor.id == id)
    }

    pub fn actor_named(&self, name: &ActorName) -> Option<&Actor> {
        self.actors().iter().find(|actor| actor.name.matches(name.as_str()))
    }

    /// The name of an actor, even if it was removed recently.
    pub fn actor_name(&self, id: ClientId) -> Option<&ActorName> {
        if let Some(actor) = self.actor(id) {
            return Some(&actor.name);
        }
        let former_names = &self.actors.as_ref()?.former_names;
        former_names.iter().find(|(former, _)| *former == id).map(|(_, name)| name)
    }

    /// A name for a new actor, or `None` if there's no room for one.
    pub fn next_actor_name(&self) -> Option<ActorName> {
        self.next_actor_name_except(&[])
    }

    /// Like [`Self::next_actor_name`], but also avoids the names that are `taken` by others.
    pub fn next_actor_name_except(&self, taken: &[&str]) -> Option<ActorName> {
        if self.actors().len() >= MAX_ACTORS {
            return None;
        }
        let names = || self.actors().iter().map(|it| it.name.as_str()).chain(taken.iter().copied());
        ActorName::first_unused(|name| names().any(|used| used.eq_ignore_ascii_case(name)))
    }

    /// The requests for which an actor is waiting.
    pub fn actor_requests(&self, id: ClientId) -> impl Iterator<Item = ActorRequest<'_>> {
        let requests = self.actor(id).map_or(&[][..], |actor| &actor.requests);
        requests.iter().filter_map(|request| self.clients.pending.get(request)).map(|pending| {
            ActorRequest {
                trace: &pending.request_trace,
                target: pending.target,
                is_parked: pending.is_parked,
            }
        })
    }

    /// Whether an actor believes something that's no longer true. An actor isn't wrong about a key
    /// just because its own write to that key hasn't been acknowledged yet.
    #[inline(never)]
    pub fn is_outdated(&self, actor: &Actor) -> bool {
        let pending_outcome = match &actor.inherited_response {
            Some(response) => response.outcome.as_ref(),
            None => self.pending_execution(actor).map(|execution| &execution.outcome),
        };
        let has_written = pending_outcome == Some(&Outcome::Written);
        // A holder's writes are to other keys, so they say nothing about the lock.
        if has_written && !matches!(actor.belief, Belief::Holds { .. }) {
            return false;
        }
        self.latest_store().is_some_and(|(_, store)| actor.belief.is_outdated(store))
    }

    /// What the store did with the write that an actor is waiting for, if it's been executed.
    fn pending_execution<'a>(&self, actor: &'a Actor) -> Option<&'a Execution> {
        let write = self.clients.pending.get(actor.requests.first()?)?.write_id()?;
        actor.last_execution.as_ref().filter(|execution| execution.write == write)
    }

    /// Copies of a cluster share their actors until one of them changes.
    fn actors_mut(&mut self) -> &mut Actors {
        Arc::make_mut(self.actors.get_or_insert_default())
    }

    fn actor_mut(&mut self, id: ClientId) -> Option<&mut Actor> {
        self.actors_mut().list.iter_mut().find(|actor| actor.id == id)
    }
}
