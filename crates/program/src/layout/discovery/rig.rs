//! Three nodes under manual control: no timer fires and no message arrives until an experiment says
//! so.

use std::cell::Cell;
use std::sync::Arc;

use kvorum_determinism::sorted::SortedMap;
use kvorum_determinism::time::Time;
use kvorum_raft::NodeId;
use kvorum_raft::store::{Command, Key, Value};

use crate::{ClientOp, Context, EffectKind, Event, ProgramValue, Source, try_step};

pub(super) const N1: NodeId = NodeId(1);
pub(super) const N2: NodeId = NodeId(2);
pub(super) const N3: NodeId = NodeId(3);
const NODES: [NodeId; 3] = [N1, N2, N3];

/// How many timers may fire before a node sends something: enough for one that ticks every
/// millisecond.
const MAX_SILENT_TIMERS: usize = 400;

/// How many times messages may cause further messages.
const MAX_ROUNDS: usize = 8;

/// A message, with its sender's memory before and after the step that sent it.
#[derive(Clone)]
pub(super) struct Mail {
    pub(super) from: NodeId,
    pub(super) to: NodeId,
    pub(super) message: ProgramValue,
    pub(super) before: ProgramValue,
    pub(super) after: ProgramValue,
}

#[derive(Clone, Default)]
struct RigNode {
    memory: Option<ProgramValue>,
    saved: ProgramValue,
    timers: SortedMap<Arc<str>, Time>,
}

/// A method returns `None` if the program fails, or does not do what the method waits for. A clone
/// continues on its own.
#[derive(Clone)]
pub(super) struct Rig<'a> {
    source: &'a Source,
    /// The steps that this rig and all its clones may still take.
    budget: &'a Cell<u32>,
    nodes: [RigNode; 3],
    now: Time,
    steps: u64,
    /// The messages that are on their way.
    pub(super) mail: Vec<Mail>,
    /// All messages that were sent.
    pub(super) history: Vec<Mail>,
}

impl<'a> Rig<'a> {
    pub(super) fn start(source: &'a Source, budget: &'a Cell<u32>) -> Option<Self> {
        let (nodes, mail, history) = (Default::default(), Vec::new(), Vec::new());
        let mut rig = Self { source, budget, nodes, now: Time::ZERO, steps: 0, mail, history };
        for node in NODES {
            rig.step(node, &Event::Start { saved: None })?;
        }
        Some(rig)
    }

    /// Runs an experiment on a clone whose steps count against another budget.
    pub(super) fn with_budget<T>(&self, budget: &Cell<u32>, work: impl FnOnce(Rig) -> T) -> T {
        work(Rig { budget, ..self.clone() })
    }

    fn node(&mut self, node: NodeId) -> &mut RigNode {
        &mut self.nodes[node.0 as usize - 1]
    }

    pub(super) fn memory(&self, node: NodeId) -> ProgramValue {
        self.nodes[node.0 as usize - 1].memory.clone().unwrap_or_default()
    }

    pub(super) fn saved(&self, node: NodeId) -> ProgramValue {
        self.nodes[node.0 as usize - 1].saved.clone()
    }

    /// A clone without messages on their way, in which a node has another memory.
    pub(super) fn with_memory(&self, node: NodeId, memory: ProgramValue) -> Self {
        let mut rig = self.clone();
        rig.mail.clear();
        rig.node(node).memory = Some(memory);
        rig
    }

    fn step(&mut self, id: NodeId, event: &Event) -> Option<()> {
        self.budget.set(self.budget.get().checked_sub(1)?);
        self.steps += 1;
        let (now, before) = (self.now, self.memory(id));
        let peers = NODES.into_iter().filter(|peer| *peer != id).collect();
        let context = Context { id, peers, now, seed: self.steps };
        let output = try_step(self.source, self.node(id).memory.as_ref(), &context, event)?;
        for effect in output.effects {
            match effect.does {
                EffectKind::Send { to, message } if NODES.contains(&to) => {
                    let (before, after) = (before.clone(), output.memory.clone());
                    let mail = Mail { from: id, to, message, before, after };
                    self.history.push(mail.clone());
                    self.mail.push(mail);
                }
                EffectKind::Save(data) => self.node(id).saved = data,
                EffectKind::SetTimer { name, after } => {
                    self.node(id).timers.insert(name, now + after);
                }
                EffectKind::StopTimer { name } => {
                    self.node(id).timers.remove(&name);
                }
                _ => {}
            }
        }
        self.node(id).memory = Some(output.memory);
        Some(())
    }

    /// Fires a node's timers until it sends something.
    pub(super) fn time_out(&mut self, node: NodeId) -> Option<()> {
        let sent = self.history.len();
        for _ in 0..MAX_SILENT_TIMERS {
            let timers = &mut self.node(node).timers;
            let (at, name) = timers.iter().map(|(name, at)| (*at, Arc::clone(name))).min()?;
            timers.remove(&name);
            self.now = self.now.max(at);
            self.step(node, &Event::Timer { name })?;
            if self.history.len() > sent {
                return Some(());
            }
        }
        None
    }

    /// The memory with which a node would start after a crash.
    pub(super) fn restarted(&self, node: NodeId) -> Option<ProgramValue> {
        let mut rig = self.clone();
        rig.node(node).memory = None;
        rig.step(node, &Event::Start { saved: Some(self.saved(node)) })?;
        Some(rig.memory(node))
    }

    /// Gives a node a client's write.
    pub(super) fn request(&mut self, node: NodeId, id: u64) -> Option<()> {
        let (key, value) = (Key::new("key").ok()?, Value::new(format!("value{id}")).ok()?);
        let wanted = ClientOp::Write(Command::Set { key, value });
        self.step(node, &Event::Request { id, wanted })
    }

    /// Gives a node a client's read.
    pub(super) fn read(&mut self, node: NodeId, id: u64) -> Option<()> {
        self.step(node, &Event::Request { id, wanted: ClientOp::Read(Key::new("key").ok()?) })
    }

    /// The first message that is on its way to a node.
    pub(super) fn mail_to(&self, node: NodeId) -> Option<Mail> {
        self.mail.iter().find(|mail| mail.to == node).cloned()
    }

    /// Delivers one message.
    pub(super) fn deliver(&mut self, mail: &Mail) -> Option<()> {
        self.step(mail.to, &Event::Receive { from: mail.from, message: mail.message.clone() })
    }

    /// Delivers a message to a node in a copy of the rig. In the copy, only the new messages are on
    /// their way.
    pub(super) fn after(&self, mail: &Mail, to: NodeId) -> Option<Self> {
        let mut rig = self.clone();
        rig.mail.clear();
        rig.deliver(&Mail { to, ..mail.clone() })?;
        Some(rig)
    }

    /// Delivers the messages that are on their way, but none that they cause, and loses those to
    /// `deaf`.
    pub(super) fn round(&mut self, deaf: Option<NodeId>) -> Option<()> {
        let all = std::mem::take(&mut self.mail);
        all.iter().filter(|mail| Some(mail.to) != deaf).try_for_each(|mail| self.deliver(mail))
    }

    /// Delivers messages until there are none.
    pub(super) fn settle(&mut self, deaf: Option<NodeId>) -> Option<()> {
        (0..MAX_ROUNDS).try_for_each(|_| self.round(deaf))
    }

    /// Lets a node time out until `asks` sees its requests for votes on their way. A pre-vote may
    /// come first, whose messages are returned.
    pub(super) fn campaign(
        &mut self,
        node: NodeId,
        asks: impl Fn(&Self) -> bool,
    ) -> Option<Vec<Mail>> {
        self.mail.clear();
        self.time_out(node)?;
        let mut pre_vote = Vec::new();
        if !asks(self) {
            for _ in 0..2 {
                pre_vote.extend(self.mail.iter().cloned());
                self.round(None)?;
            }
        }
        asks(self).then_some(pre_vote)
    }

    /// Lets n2 campaign for a higher term. `term` reads the term in a memory.
    pub(super) fn campaign_of_n2<T: PartialOrd>(
        &mut self,
        term: impl Fn(&ProgramValue) -> T,
    ) -> Option<()> {
        let was = term(&self.memory(N2));
        self.campaign(N2, |rig| term(&rig.memory(N2)) > was).map(drop)
    }
}
