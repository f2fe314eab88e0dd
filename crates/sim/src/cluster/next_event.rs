//! Finds the next event: the first valid one in the queue, or the earliest timer of a node.

use kvorum_determinism::time::Time;

use super::event::{Event, NextEvent};
use super::{Cluster, Server, TouchedNodes};

impl Cluster {
    /// The next event and its time. An action before then may change it.
    pub fn upcoming(&mut self) -> Option<(Time, NextEvent<'_>)> {
        let (at, event) = self.next_event()?;
        let upcoming = match event {
            Event::Timer(node) => NextEvent::Timer(node),
            Event::Mail(slot, id) => NextEvent::Mail(self.network.flight(slot, id)?),
            Event::Fsync(node, _) => NextEvent::Fsync(node),
            Event::Inbox(node, _) => {
                let mail = self.servers.get(&node).and_then(Server::waiting_mail);
                NextEvent::Inbox { node, mail }
            }
            Event::ClientTimer(request, _) => NextEvent::ClientTimer(request),
            Event::Turn(client, _) => NextEvent::Turn(client),
            Event::Chaos(_) => NextEvent::Chaos,
        };
        Some((at, upcoming))
    }

    /// When the next event happens.
    pub fn next_time(&mut self) -> Option<Time> {
        self.next_event().map(|(at, _)| at)
    }

    /// Lets time pass up to `until`, with no event in between.
    pub fn rest_until(&mut self, until: Time) {
        assert!(
            self.next_time().is_none_or(|next| next >= until),
            "time must not pass over an event"
        );
        self.now = self.now.max(until);
    }

    pub(super) fn next_event(&mut self) -> Option<(Time, Event)> {
        if self.next.is_none() {
            self.next = self.look_for_next();
        }
        self.next
    }

    fn look_for_next(&mut self) -> Option<(Time, Event)> {
        let mut queued = self.queue.peek();
        while queued.is_some_and(|(at, event)| self.is_stale(at, event)) {
            self.queue.pop();
            queued = self.queue.peek();
        }
        let timer = self.next_timer();
        match (queued, timer) {
            (Some(queued), Some(timer)) if timer.0 < queued.0 => Some(timer),
            (None, timer) => timer,
            (queued, _) => queued,
        }
    }

    fn next_timer(&mut self) -> Option<(Time, Event)> {
        let all = |cluster: &Self| cluster.servers.values().filter_map(Server::next_timer).min();
        self.first_timer = match (self.touched, self.first_timer) {
            (TouchedNodes::Nobody, first) => first,
            (TouchedNodes::Server(node), Some(first)) => {
                let own = self.servers.get(&node).and_then(Server::next_timer);
                match own {
                    Some(own) if own <= first => Some(own),
                    _ if first.1 != node => Some(first),
                    _ => all(self),
                }
            }
            _ => all(self),
        };
        self.touched = TouchedNodes::Nobody;
        debug_assert_eq!(self.first_timer, all(self), "no other node was touched");
        self.first_timer.map(|(at, id)| (at.max(self.now), Event::Timer(id)))
    }

    /// Whether a scheduled event is stale and must be skipped.
    fn is_stale(&self, at: Time, event: Event) -> bool {
        match event {
            Event::Timer(_) => false,
            Event::Mail(slot, id) => !self.network.is_due(at, slot, id),
            Event::Fsync(node, incarnation) => {
                self.servers.get(&node).is_none_or(|server| server.incarnation != incarnation)
            }
            Event::Inbox(node, incarnation) => self.servers.get(&node).is_none_or(|server| {
                server.incarnation != incarnation || server.paused || server.inbox.is_empty()
            }),
            Event::ClientTimer(request, timer) => {
                self.clients.pending.get(&request).is_none_or(|pending| pending.timer != timer)
            }
            Event::Turn(client, workload) => self.workload.is_none_or(|current| {
                client.0 > current.clients || workload != self.queue.workloads
            }),
            Event::Chaos(setting) => self.chaos.level.is_none() || setting != self.chaos.setting,
        }
    }
}
