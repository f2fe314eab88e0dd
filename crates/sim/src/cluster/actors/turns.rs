//! Runs the actors' routines in the simulation.
//!
//! An actor alternates between waiting for its turn, on which it sends its routine's next request,
//! and waiting for the response. While it's paused, its replies and timeouts pile up, and its turn
//! doesn't come.

use std::mem;
use std::sync::Arc;

use kvorum_determinism::time::Duration;
use kvorum_raft::store::{ClientId, Command};

use super::routines::{Conclusion, Step};
use super::{ActorEvent, ActorFact, Response};
use crate::cluster::event::Event;
use crate::cluster::{
    CLIENT_TIMEOUT, CallEvent, ClientAnswer, Cluster, FactKind, RequestId, Status,
};

/// How long a resumed actor takes to notice what happened while it was paused.
const WAKE_UP_DELAY: Duration = Duration::from_millis(20);

/// Writes that get lost are never executed, so their assumptions would otherwise pile up.
const MAX_ASSUMPTIONS: usize = 8;

impl Cluster {
    pub(super) fn report_actor(&mut self, client: ClientId, event: ActorEvent) {
        let Some(name) = self.actor_name(client).cloned() else { return };
        self.env.report(FactKind::Actor(Arc::new(ActorFact { client, name, event })));
    }

    /// Whether a turn that was scheduled for an actor has been canceled since.
    #[inline(never)]
    pub(in crate::cluster) fn is_actor_turn_stale(&self, id: ClientId, generation: u64) -> bool {
        self.actor(id).is_none_or(|actor| {
            actor.turn_generation != generation
                || actor.status != Status::Running
                || (actor.progress.is_none() && actor.inbox.is_empty())
        })
    }

    /// Schedules an actor's next request, unless it's idle or waiting for a response.
    pub(super) fn schedule_turn(&mut self, id: ClientId) {
        let Some(actor) = self.actor(id) else { return };
        if let Some(progress) = &actor.progress
            && actor.requests.is_empty()
        {
            self.schedule_turn_after(id, progress.delay(self.env.now));
        }
    }

    fn schedule_turn_after(&mut self, id: ClientId, delay: Duration) {
        let Some(actor) = self.actor_mut(id) else { return };
        actor.turn_generation += 1;
        let turn = Event::Turn(id, actor.turn_generation);
        self.env.queue.push(self.env.now + delay, turn);
    }

    /// Lets an actor process the responses that are waiting for it, or else send its next request.
    #[inline(never)]
    pub(in crate::cluster) fn on_actor_turn(&mut self, id: ClientId) {
        let Some(actor) = self.actor_mut(id) else { return };

        if let Some(inherited) = actor.inherited_response.take() {
            return self.learn(id, None, inherited.into_response());
        }
        if !actor.requests.is_empty() {
            for reply in mem::take(&mut actor.inbox) {
                self.deliver_to_client(reply);
            }
            return;
        }

        let Some(progress) = &actor.progress else { return };
        for step in progress.next_steps(&actor.name) {
            self.send_step(id, step);
        }
    }

    fn send_step(&mut self, id: ClientId, Step { operation, assumption }: Step) -> Option<()> {
        let request = self.begin_request(id, operation.clone(), None);
        let write = self.clients.pending.get(&request)?.write_id();

        let actor = self.actor_mut(id)?;
        actor.requests.push(request);
        actor.assumptions.extend(write.zip(assumption));
        if actor.assumptions.len() > MAX_ASSUMPTIONS {
            actor.assumptions.remove(0);
        }

        self.report_actor(id, ActorEvent::Sent { request, operation });
        Some(())
    }

    /// Delivers a node's reply to an actor, or keeps it for later if the actor is paused.
    #[inline(never)]
    pub(in crate::cluster) fn on_actor_reply(&mut self, id: ClientId, reply: ClientAnswer) {
        let Some(actor) = self.actor_mut(id) else { return };
        if actor.status != Status::Paused {
            self.deliver_to_client(reply);
        } else if actor.requests.contains(&reply.id) {
            actor.inbox.push(reply);
        }
    }

    /// If a request belongs to a paused actor, puts off its timer until the actor resumes. Returns
    /// whether it did.
    #[inline(never)]
    pub(in crate::cluster) fn put_off_actor_timer(&mut self, request: RequestId) -> bool {
        let mut actors = self.actors_mut().list.iter_mut();
        let Some(actor) = actors.find(|actor| actor.requests.contains(&request)) else {
            return false;
        };
        if actor.status != Status::Paused {
            return false;
        }

        actor.overdue.push(request);
        true
    }

    pub(super) fn resume_actor(&mut self, id: ClientId) -> Option<()> {
        let actor = self.actor_mut(id)?;
        actor.status = Status::Running;
        let requests = actor.requests.clone();
        let overdue = mem::take(&mut actor.overdue);

        // The inbox goes before the timers, because a reply that's already there ends its request.
        if actor.inbox.is_empty() {
            self.schedule_turn(id);
        } else {
            self.schedule_turn_after(id, WAKE_UP_DELAY);
        }

        for request in requests {
            let pending = self.clients.pending.get_mut(&request)?;
            // The actor didn't notice the time pass, so it hasn't run out of patience.
            pending.give_up_at = self.env.now + CLIENT_TIMEOUT;
            if overdue.contains(&request) {
                pending.set_timer(WAKE_UP_DELAY, &mut self.env);
            }
        }
        Some(())
    }

    /// Passes the result of a request to the actor that sent it.
    pub(in crate::cluster) fn on_actor_response(
        &mut self,
        id: ClientId,
        request: RequestId,
        response: Response,
    ) {
        if let Some(actor) = self.actor_mut(id)
            && actor.routine.is_none()
        {
            return actor.finish_single_request(request, response);
        }

        // A watcher of two keys has no more use for its other watch.
        self.abandon_requests(id);
        self.learn(id, Some(request), response);
    }

    fn learn(&mut self, id: ClientId, request: Option<RequestId>, response: Response) {
        let now = self.env.now;
        let Some(actor) = self.actor_mut(id) else { return };
        let Some(progress) = &mut actor.progress else { return };

        let Conclusion { belief, is_finished } = progress.learn(&response, &actor.name, now);
        let belief = belief.unwrap_or_else(|| actor.belief.clone());
        let is_news = belief != actor.belief;
        actor.belief = belief.clone();

        let is_renewal = response.operation.command().is_some_and(Command::is_renewal);
        if !is_renewal || !response.has_succeeded() {
            actor.last_response = Some(response.clone());
        } else {
            // A renewal that works again is more current than one that didn't.
            actor.last_response.take_if(|last| last.operation == response.operation);
        }

        if is_finished {
            actor.routine = None;
            actor.progress = None;
        }

        self.report_actor(id, ActorEvent::Learned { request, response, belief, is_news });
        if is_finished {
            self.report_actor(id, ActorEvent::Finished);
        }
        self.schedule_turn(id);
    }

    /// Stops waiting for an actor's requests. The checkers treat them like requests that timed out,
    /// because they may still take effect.
    pub(super) fn abandon_requests(&mut self, id: ClientId) {
        let Some(actor) = self.actor_mut(id) else { return };
        actor.inbox.clear();
        actor.overdue.clear();

        for request in mem::take(&mut actor.requests) {
            let Some(pending) = self.clients.pending.get(&request) else { continue };
            let answer = pending.request_trace.operation.timeout_answer();
            let wrote = pending.write_id();

            // A script may be waiting for a request that it sent with `as NAME`.
            if let Some((trace, _)) = self.clients.finish(self.env.now, request, answer.clone())
                && trace.is_by_hand()
                && !self.env.is_quiet
            {
                self.finished.push(trace);
            }
            self.calls.push(CallEvent::Ended { id: request, answer, revision: None, wrote });
        }
    }
}
