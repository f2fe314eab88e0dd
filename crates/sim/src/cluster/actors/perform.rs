//! Applies actions to actors. An invalid action is rejected and leaves the cluster unchanged.

use kvorum_raft::store::ClientId;

use super::routines::{Locker, Progress};
use super::{
    Actor, ActorAction, ActorError, ActorEvent, ActorName, Belief, LockedWrite, MAX_ACTORS,
    MAX_FORMER_NAMES, Routine,
};
use crate::cluster::{ActionError, Cluster, Reach, RequestId, Status};

impl Cluster {
    /// If the action sends a request, returns its ID.
    #[inline(never)]
    pub(in crate::cluster) fn apply_to_actor(
        &mut self,
        name: &ActorName,
        action: &ActorAction,
    ) -> Result<Option<RequestId>, ActionError> {
        if self.has_programs() {
            return Err(ActionError::Actor(name.clone(), ActorError::NeedsStore));
        }
        if let ActorAction::Reach(Reach::SideOf(node)) = action
            && self.machine(*node).is_none()
        {
            return Err(ActionError::Unknown(*node));
        }

        let id = match action {
            ActorAction::Send { operation, via } => {
                return self.send_as_actor(name, operation, *via).map(Some);
            }
            ActorAction::Add => self.add_actor(name),
            _ => self.check_actor_action(name, action),
        };
        let id = id.map_err(|error| ActionError::Actor(name.clone(), error))?;

        // Report first, while the actor still exists and has its old name.
        self.report_actor(id, ActorEvent::Did(action.clone()));
        self.change_actor(id, action);
        Ok(None)
    }

    fn add_actor(&mut self, name: &ActorName) -> Result<ClientId, ActorError> {
        if self.actor_named(name).is_some() {
            return Err(ActorError::NameTaken);
        }
        if self.actors().len() >= MAX_ACTORS {
            return Err(ActorError::Full);
        }

        // Routines compare revisions, which a run from an older version doesn't have at first.
        self.has_revisions = true;

        let actors = self.actors_mut();
        actors.added = actors.added.saturating_add(1);
        let id = ClientId::of_actor(actors.added);
        actors.list.push(Actor::new(id, name.clone()));
        Ok(id)
    }

    /// Returns the ID of the actor with this name if it can do what `action` asks.
    fn check_actor_action(
        &self,
        name: &ActorName,
        action: &ActorAction,
    ) -> Result<ClientId, ActorError> {
        let actor = self.actor_named(name).ok_or(ActorError::Unknown)?;

        match (action, actor.status) {
            (ActorAction::Rename(new_name), _) => match self.actor_named(new_name) {
                Some(other) if other.id != actor.id => Err(ActorError::NameTaken),
                _ => Ok(()),
            },
            (ActorAction::Add, _) => Err(ActorError::NameTaken),
            (ActorAction::Remove | ActorAction::Reach(_) | ActorAction::Send { .. }, _) => Ok(()),

            (ActorAction::Restart, Status::Down) => Ok(()),
            (_, Status::Down) => Err(ActorError::Down),
            (ActorAction::Pause | ActorAction::Restart, Status::Paused) => Err(ActorError::Paused),
            (ActorAction::Resume | ActorAction::Restart, Status::Running) => {
                Err(ActorError::Running)
            }
            (ActorAction::Pause | ActorAction::Resume | ActorAction::Kill, _) => Ok(()),

            (ActorAction::Start(_), _) if actor.routine.is_some() => Err(ActorError::Busy),
            (ActorAction::Start(_), _) if !actor.requests.is_empty() => Err(ActorError::Waiting),
            (ActorAction::Start(routine), _) => routine.validate(),
            (ActorAction::Stop, _) if actor.routine.is_none() => Err(ActorError::Idle),
            (ActorAction::Stop, _) => Ok(()),
            (ActorAction::Write(write), _) => actor.usable_locker()?.check_write(write),
            (ActorAction::Unlock, _) => actor.usable_locker().map(drop),
        }?;
        Ok(actor.id)
    }

    /// Carries out an action that has been checked.
    fn change_actor(&mut self, id: ClientId, action: &ActorAction) -> Option<()> {
        let actor = self.actor_mut(id)?;
        match action {
            ActorAction::Add | ActorAction::Send { .. } => {}
            ActorAction::Rename(name) => actor.name = name.clone(),
            ActorAction::Remove => self.remove_actor(id),
            ActorAction::Pause => actor.status = Status::Paused,
            ActorAction::Resume => self.resume_actor(id)?,
            ActorAction::Kill => {
                actor.status = Status::Down;
                self.drop_routine(id);
                self.clients.forget_leader(id);
            }
            ActorAction::Restart => actor.status = Status::Running,
            ActorAction::Reach(reach) => self.env.network.set_reach(id, *reach),
            ActorAction::Start(routine) => {
                actor.start(routine);
                self.schedule_turn(id);
            }
            ActorAction::Stop => self.drop_routine(id),
            ActorAction::Write(write) => {
                actor.order_write(write);
                self.schedule_turn(id);
            }
            ActorAction::Unlock => {
                actor.progress.as_mut()?.locker_mut()?.is_unlocking = true;
                self.schedule_turn(id);
            }
        }
        Some(())
    }

    fn remove_actor(&mut self, id: ClientId) {
        self.abandon_requests(id);
        self.env.network.set_reach(id, Reach::All);
        self.clients.forget(id);

        let actors = self.actors_mut();
        let removed = actors.list.extract_if(.., |actor| actor.id == id);
        actors.former_names.extend(removed.map(|actor| (id, actor.name)));
        if actors.former_names.len() > MAX_FORMER_NAMES {
            actors.former_names.remove(0);
        }
    }

    /// Makes an actor forget its routine and everything that the routine has told it.
    fn drop_routine(&mut self, id: ClientId) {
        self.abandon_requests(id);

        let Some(actor) = self.actor_mut(id) else { return };
        actor.routine = None;
        actor.progress = None;
        actor.belief = Belief::Nothing;
        actor.forget_last_response();
        actor.inherited_response = None;
    }
}

impl Actor {
    fn new(id: ClientId, name: ActorName) -> Self {
        Self {
            id,
            name,
            status: Status::Running,
            routine: None,
            belief: Belief::Nothing,
            last_response: None,
            last_request: None,
            anomaly: None,
            progress: None,
            assumptions: Vec::new(),
            inherited_response: None,
            requests: Vec::new(),
            last_execution: None,
            inbox: Vec::new(),
            overdue: Vec::new(),
            turn_generation: 0,
        }
    }

    fn start(&mut self, routine: &Routine) {
        self.routine = Some(routine.clone());
        self.progress = Some(Progress::new(routine));
        self.belief = Belief::Nothing;
        self.forget_last_response();
        self.anomaly = None;
    }

    /// The actor's lock routine, provided that it can still take orders.
    fn usable_locker(&self) -> Result<&Locker, ActorError> {
        let locker = self.progress.as_ref().and_then(Progress::locker).ok_or(ActorError::NoLock)?;
        if locker.is_unlocking { Err(ActorError::Unlocking) } else { Ok(locker) }
    }

    fn order_write(&mut self, write: &LockedWrite) {
        let Some(locker) = self.progress.as_mut().and_then(Progress::locker_mut) else { return };
        locker.write = Some(write.clone());

        // This stands for a process that froze just before its write, so nothing may come first.
        if self.status == Status::Paused {
            locker.must_renew_first = false;
        }
    }
}
