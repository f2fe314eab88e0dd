//! One event or action of a replay. It creates and numbers the causal events that are its
//! consequences.

use std::cell::Cell;
use std::rc::Rc;

use kvorum_raft::NodeId;
use kvorum_script::recording::RunPosition;
use kvorum_sim::cluster::{Body, Endpoint, FactKind, MessageId};

use super::graph::{CausalDetail, CausalEvent, CauseRef, number};
use super::node_causes::SentMessageCauses;

/// The trigger of an event.
#[derive(Debug, Default)]
pub(crate) enum Trigger {
    /// A message arrives or is lost; `waits` if its receiver is busy or paused and queues it.
    Mail {
        id: MessageId,
        to: Endpoint,
        body: Body,
        waits: bool,
    },
    Fsync(NodeId),
    Chance,
    /// An action, and the message it is about, if any.
    Action {
        why: CauseRef,
        message: Option<MessageId>,
    },
    /// A timer, a client's turn, or queued work without a message.
    #[default]
    Other,
}

/// An event while its consequences are collected.
#[derive(Debug, Default)]
pub(crate) struct Event {
    pub(crate) trigger: Trigger,
    /// The position just after it. No other event or action has the same.
    pub(crate) position: RunPosition,
    /// The causes of the message that has arrived.
    pub(crate) sent_message: Option<SentMessageCauses>,
    /// The fsync of entries in this event.
    pub(crate) persisted: Option<CauseRef>,
    /// The last fact of this event.
    pub(crate) last: Option<CauseRef>,
    /// The number of its node events that were handled.
    pub(crate) server_events: usize,
    /// The executions of commands in this event.
    pub(crate) executed: Vec<CauseRef>,
    /// The number of causal events that it has created.
    pub(crate) records: Cell<u64>,
}

impl Event {
    /// The default causes of its consequences: the message, or the action.
    pub(crate) fn causes(&self) -> Vec<CauseRef> {
        match &self.trigger {
            Trigger::Action { why, .. } => vec![Rc::clone(why)],
            _ => self.carried(|sent| &sent.main),
        }
    }

    /// The cause of one part of the message that has arrived, if it is known.
    pub(crate) fn carried(
        &self,
        part: fn(&SentMessageCauses) -> &Option<CauseRef>,
    ) -> Vec<CauseRef> {
        self.sent_message.iter().flat_map(part).cloned().collect()
    }

    /// Creates the next causal event at this position.
    pub(crate) fn record(&self, detail: CausalDetail, causes: Vec<CauseRef>) -> CauseRef {
        let kind = detail.kind(matches!(self.trigger, Trigger::Chance), causes.is_empty());
        self.records.set(self.records.get() + 1);
        let number = number(self.position, self.records.get());
        Rc::new(CausalEvent { number, position: self.position, detail, kind, causes })
    }

    pub(crate) fn record_fact(&self, fact: FactKind, causes: Vec<CauseRef>) -> CauseRef {
        self.record(CausalDetail::Told(fact), causes)
    }
}
