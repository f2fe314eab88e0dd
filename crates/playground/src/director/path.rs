//! The suggested path: write a key, kill the leader, read the key, bring the node back, see a
//! minority lose its write, add a node, and go on to the lessons.
//!
//! A suggestion appears only once it will have the intended result, so the path teaches the same
//! however fast it is clicked. The network is healed only after the minority's client has given up:
//! its retry would otherwise win.

use std::rc::Rc;

use kvorum_raft::store::{ClientId, Command, Key, Value};
use kvorum_raft::{NodeId, Note, StepDown};
use kvorum_sim::cluster::{Action, Consistency, FactKind, Fault, Hop, MAX_NODES, Operation, YOU};

use super::beat::names;
use super::cut::{is_voter, partition};
use crate::view::{Membership, NodeView, Status, View};

/// The key that the suggested requests use.
const CITY_KEY: &str = "city";

/// The values of the suggested writes, in their order.
const CITIES: [&str; 6] = ["Oslo", "Rome", "Lima", "Cairo", "Tokyo", "Quito"];

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Suggestion {
    /// Actions that are done together, and their label.
    Act(String, Vec<Action>),
    AddNode,
    /// The end of the path.
    Lessons,
}

/// The steps of the path that the run has had, whether they were suggested or not.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Progress {
    next_city: usize,
    has_killed: bool,
    has_healed: bool,
    has_read: bool,
    has_added: bool,
    has_written_since_kill: bool,
    pub(super) has_written: bool,
    pub(super) is_last_write_from_demo: bool,
    /// Whether a demonstration has written the key, and nobody has read the result yet.
    pub(super) has_unread_demo_write: bool,
    /// Present while the latest fault is a partition.
    pub(super) split: Option<Split>,
}

/// The departures from the textbook that have occurred during a partition.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Split {
    pub(super) has_deposed_leader: bool,
    pub(super) has_retry: bool,
}

impl Progress {
    pub(super) fn note(&mut self, fact: &FactKind) {
        self.note_split(fact);
        match fact {
            FactKind::Request {
                client,
                operation: Operation::Write(Command::Set { key, value }),
                hop: Hop::Sent { attempt: 1, .. },
                ..
            } => {
                if let Some(city) = CITIES.iter().position(|city| *city == value.as_str()) {
                    self.next_city = city + 1;
                }
                self.has_written_since_kill = true;
                self.has_written = true;
                self.is_last_write_from_demo =
                    *client == ClientId::ONCE && key.as_str() == CITY_KEY;
                if self.is_last_write_from_demo {
                    self.has_unread_demo_write = true;
                }
            }
            FactKind::Fault(Fault::Killed { .. }) => {
                self.has_killed = true;
                self.has_written_since_kill = false;
            }
            FactKind::Request { operation: Operation::Read { .. }, .. } => {
                self.has_read = true;
                self.has_unread_demo_write = false;
            }
            // An earlier read didn't show the final result.
            FactKind::Server(_, Note::Truncated { .. }) if self.is_last_write_from_demo => {
                self.has_unread_demo_write = true;
            }
            FactKind::Started(_) => self.has_added = true,
            FactKind::Fault(Fault::Healed) => self.has_healed = true,
            _ => {}
        }
    }

    fn note_split(&mut self, fact: &FactKind) {
        match (fact, &mut self.split) {
            (FactKind::Fault(Fault::Partitioned(_)), split) => *split = Some(Split::default()),
            (FactKind::Fault(_), split) => *split = None,
            (
                FactKind::Server(_, Note::SteppedDown { why: StepDown::NoQuorum, .. }),
                Some(split),
            ) => {
                split.has_deposed_leader = true;
            }
            (FactKind::Request { hop: Hop::TimedOut { .. }, .. }, Some(split)) => {
                split.has_retry = true
            }
            _ => {}
        }
    }

    pub(super) fn next_unused_city(self, is_used: impl Fn(&str) -> bool) -> &'static str {
        let mut cities = CITIES.into_iter().cycle().skip(self.next_city).take(CITIES.len());
        cities.find(|city| !is_used(city)).unwrap_or(CITIES[0])
    }
}

/// A cluster on its way along the path.
pub(super) struct Path<'a> {
    pub(super) view: &'a View,
    pub(super) nodes: &'a [Rc<NodeView>],
    pub(super) progress: Progress,
    /// Whether the nodes accept keys and values like ours.
    pub(super) accepts_writes: bool,
    /// Whether the leader needs a write before it can handle reads and membership changes.
    pub(super) leader_awaits_write: bool,
}

impl Path<'_> {
    /// `None` while the cluster must be watched. `is_telling` says that a story is still being
    /// told.
    pub(super) fn next(&self, is_telling: bool) -> Option<Suggestion> {
        let summary = &self.view.summary;
        let stopped = self.nodes.iter().find(|node| node.status != Status::Running);
        if summary.running < summary.quorum {
            return stopped.map(|node| bring_back(node.id, node.status));
        }
        let is_cut = !self.view.cuts.is_empty();
        let has_keys = self.nodes.iter().any(|node| node.store_len > 0);
        // The first write waits for the first leader, unless its click is what starts the clock.
        if self.accepts_writes
            && (summary.leader.is_some() || !self.view.clock.playing)
            && !has_keys
            && self.progress.next_city == 0
            && !is_cut
            && !self.is_waiting()
        {
            return self.write(None);
        }
        if is_telling {
            return None;
        }
        if is_cut {
            return self.during_partition();
        }
        if self.leader_awaits_write && self.accepts_writes {
            return self.write(None);
        }
        if self.is_waiting() {
            return None;
        }
        let leader = summary.leader?;
        if let Some(node) = self.not_joined() {
            return act(format!("Add {node} again"), Action::Add(node));
        }
        match stopped {
            Some(_)
                if self.accepts_writes
                    && self.progress.next_city > 0
                    && !self.progress.has_read =>
            {
                read(None)
            }
            Some(_) if self.accepts_writes && !self.progress.has_written_since_kill => {
                self.write(None)
            }
            Some(node) => Some(bring_back(node.id, node.status)),
            None if self.is_catching_up() => None,
            None if !self.progress.has_killed => {
                act("Kill the leader".into(), Action::Kill(leader))
            }
            None if self.progress.has_healed || summary.members < 3 => Some(self.ending()),
            None => self.cut_off(leader),
        }
    }

    fn not_joined(&self) -> Option<NodeId> {
        let nodes: Vec<&NodeView> = self.nodes.iter().map(Rc::as_ref).collect();
        let membership = |node| Membership::of(node, &nodes, &self.view.request_traces);
        nodes.iter().find(|node| membership(node) == Membership::NotJoined).map(|node| node.id)
    }

    fn ending(&self) -> Suggestion {
        let summary = &self.view.summary;
        let can_grow = !summary.has_programs && self.nodes.len() < MAX_NODES;
        if can_grow && !self.progress.has_added { Suggestion::AddNode } else { Suggestion::Lessons }
    }

    /// The write comes with the cut, since a leader without a majority soon steps down.
    fn cut_off(&self, leader: NodeId) -> Option<Suggestion> {
        let sides = partition(self.nodes, Some(leader));
        let minority = names(sides.first()?);
        let cut = Action::Partition(sides);
        if !self.accepts_writes {
            return act("Split the network".into(), cut);
        }
        let label = format!("Split off {minority}, then set city = {}", self.city());
        Some(Suggestion::Act(label, vec![cut, self.request(Some(leader))?]))
    }

    fn during_partition(&self) -> Option<Suggestion> {
        let heal = || act("Heal the network".into(), Action::Heal);
        let running = || self.nodes.iter().filter(|node| node.status == Status::Running);
        let votes = |side: &[NodeId]| {
            running().filter(|node| is_voter(node) && side.contains(&node.id)).count()
        };
        let majority = self.view.sides.iter().find(|side| votes(side) >= self.view.summary.quorum);
        let Some(majority) = majority else { return heal() };
        let leader = running().find(|node| {
            Some(node.id) == self.view.summary.leader && majority.contains(&node.id)
        })?;
        let mut minority = running().filter(|node| !majority.contains(&node.id)).peekable();
        let agrees = minority.peek().is_some() && minority.all(|node| node.store == leader.store);
        let is_writing = leader.commit_index < leader.log_len;
        if self.accepts_writes && agrees {
            return if is_writing { None } else { self.write(Some(leader.id)) };
        }
        if self.is_waiting() { None } else { heal() }
    }

    fn is_waiting(&self) -> bool {
        self.view.request_traces.iter().any(|request| request.answer.is_none())
    }

    /// Under a workload, some node always lags.
    fn is_catching_up(&self) -> bool {
        self.view.network.workload_clients == 0
            && self.view.committed.as_ref().is_some_and(|data| !data.lagging.is_empty())
    }

    /// The next value that no node has.
    fn city(&self) -> &'static str {
        self.progress.next_unused_city(|city| {
            self.nodes.iter().any(|node| node.store.iter().any(|(_, value)| value == city))
        })
    }

    fn request(&self, via: Option<NodeId>) -> Option<Action> {
        set_city(self.city(), YOU, via)
    }

    fn write(&self, via: Option<NodeId>) -> Option<Suggestion> {
        let place = via.map_or(String::new(), |via| format!(" on {via}"));
        act(format!("Set city = {}{place}", self.city()), self.request(via)?)
    }
}

fn act(label: String, action: Action) -> Option<Suggestion> {
    Some(Suggestion::Act(label, vec![action]))
}

pub(super) fn city_key() -> Option<Key> {
    Key::new(CITY_KEY).ok()
}

pub(super) fn set_city(city: &str, client: ClientId, via: Option<NodeId>) -> Option<Action> {
    let command = Command::Set { key: city_key()?, value: Value::new(city).ok()? };
    Some(Action::Request { client, operation: Operation::Write(command), via })
}

pub(super) fn read(via: Option<NodeId>) -> Option<Suggestion> {
    let operation = Operation::Read { key: city_key()?, consistency: Consistency::default() };
    act("Get city".into(), Action::Request { client: YOU, operation, via })
}

pub(super) fn bring_back(node: NodeId, status: Status) -> Suggestion {
    let action = match status {
        Status::Paused => Action::Resume(node),
        Status::Down | Status::Running => Action::Restart(node),
    };
    // The card already has a button named "Restart n2", and screen readers need distinct names.
    Suggestion::Act(format!("Bring {node} back"), vec![action])
}
