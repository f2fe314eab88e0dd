//! The facts that report each of an actor's steps, and their sentences in the event log.
//!
//! An actor can have any name, so the sentences have no pronouns for it.

use std::fmt;

use kvorum_raft::Index;
use kvorum_raft::store::{ClientId, Command, Outcome, Revision, Word};

use super::{ActorAction, ActorName, Anomaly, Belief, LockedWrite, Reading, Transfer};
use crate::cluster::{Answer, Operation, Reach, RequestId, Topic};

/// Something that an actor did, or that happened to it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ActorFact {
    pub client: ClientId,
    /// The actor's name at the time. For a renaming, it's the old one.
    pub name: ActorName,
    pub event: ActorEvent,
}

/// What happened in an [`ActorFact`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ActorEvent {
    /// A user or script did this to the actor.
    Did(ActorAction),
    /// The actor sent the first attempt at a request.
    Sent { request: RequestId, operation: Operation },
    /// The first node applied one of the actor's writes. The actor doesn't know yet, and may have
    /// been killed since it sent the write.
    Executed { index: Index, command: Command, outcome: Outcome, anomaly: Option<Anomaly> },
    /// The actor processed a response, or gave up waiting for one. `request` is `None` if it was
    /// sent in an earlier run, and `is_news` says whether the belief has changed.
    Learned { request: Option<RequestId>, response: Response, belief: Belief, is_news: bool },
    /// The routine ended by itself.
    Finished,
}

/// A request of an actor and how it ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Response {
    pub operation: Operation,
    pub answer: Answer,
    pub revision: Option<Revision>,
}

impl ActorFact {
    #[inline(never)]
    pub(in crate::cluster) fn topic(&self) -> Topic {
        use ActorAction::{Kill, Pause, Reach, Restart, Resume};
        match self.event {
            ActorEvent::Did(Pause | Resume | Kill | Restart | Reach(_)) => Topic::Fault,
            _ => Topic::Client,
        }
    }

    #[inline(never)]
    pub(in crate::cluster) fn is_detail(&self) -> bool {
        match &self.event {
            ActorEvent::Did(_) => false,
            ActorEvent::Sent { .. } | ActorEvent::Finished => true,
            ActorEvent::Executed { anomaly, .. } => anomaly.is_none(),
            // A write under a lock matters even though it leaves the belief as it was.
            ActorEvent::Learned { response, is_news, .. } => !is_news && !response.changes_keys(),
        }
    }
}

impl Response {
    /// Whether the request was a write other than a renewal.
    pub(super) fn changes_keys(&self) -> bool {
        self.operation.command().is_some_and(|command| !command.is_renewal())
    }
}

impl fmt::Display for ActorFact {
    #[inline(never)]
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = &self.name;
        match &self.event {
            ActorEvent::Did(action) => write_action(f, name, action),
            ActorEvent::Sent { operation, .. } => write!(f, "{name} sends `{operation}`."),
            ActorEvent::Executed { index, command, outcome, anomaly } => {
                write!(f, "Entry {index}, {name}'s `{command}`, ")?;
                match anomaly {
                    Some(anomaly) => write_anomaly(f, name, anomaly),
                    None if outcome.is_failed_condition() => write!(f, "fails its condition."),
                    None => write!(f, "takes effect."),
                }
            }
            ActorEvent::Learned { belief, is_news: true, .. } => write_belief(f, name, belief),
            ActorEvent::Learned { response: Response { operation, answer, .. }, .. } => {
                write!(f, "Result of {name}'s `{operation}`: {answer}.")
            }
            ActorEvent::Finished => write!(f, "{name}'s routine has ended."),
        }
    }
}

fn write_action(f: &mut fmt::Formatter<'_>, name: &ActorName, action: &ActorAction) -> fmt::Result {
    match action {
        ActorAction::Add => write!(f, "{name} joins as a client."),
        ActorAction::Rename(new_name) => write!(f, "{name} is now called {new_name}."),
        ActorAction::Remove => write!(f, "The client {name} is removed."),
        ActorAction::Pause => write!(f, "{name} is paused, and neither sends nor reads anything."),
        ActorAction::Resume => write!(f, "{name} resumes."),
        ActorAction::Kill => write!(f, "{name} is killed and forgets everything."),
        ActorAction::Restart => write!(f, "{name} restarts without a routine."),
        ActorAction::Reach(Reach::All) => write!(f, "{name} can reach every node."),
        ActorAction::Reach(Reach::Nobody) => write!(f, "{name} is cut off from every node."),
        ActorAction::Reach(Reach::SideOf(node)) => {
            write!(f, "{name} can reach only {node}'s side of the network.")
        }
        ActorAction::Start(routine) => write!(f, "{name} starts the routine `{routine}`."),
        ActorAction::Stop => write!(f, "{name}'s routine is stopped."),
        ActorAction::Write(LockedWrite { key, value, is_fenced }) => {
            let token = if *is_fenced { "with" } else { "without" };
            let value = Word(value.as_str());
            write!(
                f,
                "{name} will write `{key} = {value}`, {token} the lock's token.",
                key = key.shown()
            )
        }
        ActorAction::Unlock => write!(f, "{name} will release the lock."),
        ActorAction::Send { operation, .. } => write!(f, "{name} sends `{operation}`."),
    }
}

/// Completes a sentence whose subject is a log entry.
fn write_anomaly(f: &mut fmt::Formatter<'_>, name: &ActorName, anomaly: &Anomaly) -> fmt::Result {
    match anomaly {
        Anomaly::LostUpdate { overwritten, .. } => {
            write!(f, "overwrites a change that {name} hasn't read ({overwritten}).")
        }
        Anomaly::StaleWrite { lock, .. } => {
            write!(f, "takes effect although {name} has lost the lock ({lock}).")
        }
        Anomaly::Fenced { token, lock } => {
            write!(f, "is rejected because the token {token} is out of date ({lock}).")
        }
        Anomaly::HalfTransfer(Transfer { from, to, amount }) => {
            write!(
                f,
                "takes {amount} from `{}` before `{}` gets it.",
                from.key.shown(),
                to.key.shown()
            )
        }
    }
}

fn write_belief(f: &mut fmt::Formatter<'_>, name: &ActorName, belief: &Belief) -> fmt::Result {
    write!(f, "{name} ")?;
    match belief {
        Belief::Nothing => write!(f, "knows nothing yet."),
        Belief::Counter { key, read, .. } => {
            let next = read.saturating_add(1);
            write!(f, "reads `{} = {read}`, and will write {next}.", key.shown())
        }
        Belief::Incremented { key, read } => {
            write!(f, "has saved `{key} = {}`.", read.saturating_add(1), key = key.shown())
        }
        Belief::Conflict { key } => {
            write!(f, "learns that `{key}` has changed, and will read again.", key = key.shown())
        }
        Belief::Holds { lock, token } => {
            write!(f, "has taken `{lock}`, with the token {token}.", lock = lock.shown())
        }
        Belief::HeldBy { lock, holder, .. } => {
            write!(
                f,
                "finds `{lock} = {}`, and waits for it to change.",
                Word(holder.as_str()),
                lock = lock.shown()
            )
        }
        Belief::Free { lock } => write!(f, "sees that `{lock}` is free.", lock = lock.shown()),
        Belief::LostLock { lock, token } => {
            write!(f, "learns that the token {token} no longer holds `{}`.", lock.shown())
        }
        Belief::Released { lock } => write!(f, "has released `{lock}`.", lock = lock.shown()),
        Belief::Sees(readings) => {
            let readings: Vec<String> = readings.iter().map(ToString::to_string).collect();
            write!(f, "sees {}.", readings.join(" and "))
        }
        Belief::Balances(Transfer { from, to, .. }) => {
            write!(
                f,
                "has read `{} = {}` and `{} = {}`.",
                from.key.shown(),
                from.balance,
                to.key.shown(),
                to.balance
            )
        }
        Belief::Debited(Transfer { from, to, amount }) => {
            write!(
                f,
                "has taken {amount} from `{}`, and will add it to `{}`.",
                from.key.shown(),
                to.key.shown()
            )
        }
        Belief::Transferred(Transfer { from, to, amount }) => {
            write!(f, "has moved {amount} from `{}` to `{}`.", from.key.shown(), to.key.shown())
        }
        Belief::Unsure { key } => {
            write!(f, "can't tell whether the write to `{key}` happened.", key = key.shown())
        }
        Belief::NotANumber { key } => {
            write!(
                f,
                "stops because `{key}` isn't a whole number of at most 18 digits.",
                key = key.shown()
            )
        }
    }
}

/// Formats the reading as `` `lock = Bob` `` or as ``no `lock` ``.
impl fmt::Display for Reading {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.value {
            Some(value) => write!(f, "`{} = {}`", self.key.shown(), Word(value.as_str())),
            None => write!(f, "no `{}`", self.key.shown()),
        }
    }
}
