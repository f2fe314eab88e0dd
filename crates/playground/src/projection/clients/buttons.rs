//! Chooses what a client's card offers. The routines all use the same few keys, so that two clients
//! race with each other after one click on each.

use kvorum_raft::store::{Key, Value};
use kvorum_sim::cluster::{Action, Actor, ActorAction, Belief, LockedWrite, Routine, Status};

use crate::view::ClientButton;

const COUNTER: &str = "counter";
pub(super) const LOCK: &str = "lock";
const REPORT: &str = "report";
const CHECKING: &str = "checking";
const SAVINGS: &str = "savings";

/// What each transfer moves.
const AMOUNT: u32 = 50;

/// A command for a client, with the example keys filled in.
#[derive(Clone, Copy, Debug)]
enum Task<'a> {
    Increment { retries: bool },
    Lock,
    Write { value: &'a str, is_fenced: bool },
    WatchCounter,
    WatchAccounts,
    Transfer { is_atomic: bool },
    Unlock,
    Stop,
}

impl Task<'_> {
    fn action(self) -> Option<ActorAction> {
        let key = |name: &str| Key::new(name).ok();
        Some(ActorAction::Start(match self {
            Self::Increment { retries } => {
                Routine::Increment { key: key(COUNTER)?, times: 1, retries }
            }
            Self::Lock => Routine::Lock { key: key(LOCK)?, ttl: Routine::DEFAULT_TTL },
            Self::WatchCounter => Routine::Watch { key: key(COUNTER)?, other: None },
            Self::WatchAccounts => Routine::Watch { key: key(CHECKING)?, other: key(SAVINGS) },
            Self::Transfer { is_atomic } => Routine::Transfer {
                from: key(CHECKING)?,
                to: key(SAVINGS)?,
                amount: AMOUNT,
                is_atomic,
            },
            Self::Write { value, is_fenced } => {
                let value = Value::new(value).ok()?;
                return Some(ActorAction::Write(LockedWrite {
                    key: key(REPORT)?,
                    value,
                    is_fenced,
                }));
            }
            Self::Unlock => return Some(ActorAction::Unlock),
            Self::Stop => return Some(ActorAction::Stop),
        }))
    }
}

/// The buttons at the bottom of the card.
pub(super) fn next_steps(actor: &Actor) -> Vec<ClientButton> {
    let write = ("Write", Task::Write { value: actor.name.as_str(), is_fenced: false });
    let unlock = ("Unlock", Task::Unlock);

    let tasks: &[_] = match (&actor.routine, &actor.belief) {
        _ if actor.status == Status::Down => &[],
        (None, _) => &[("Add 1", Task::Increment { retries: false }), ("Lock", Task::Lock)],
        (Some(Routine::Lock { .. }), Belief::Holds { .. }) if can_write(actor) => &[write, unlock],
        (Some(Routine::Lock { .. }), Belief::Holds { .. }) if !actor.is_unlocking() => &[unlock],
        (Some(Routine::Lock { .. }), Belief::HeldBy { .. }) => &[("Stop waiting", Task::Stop)],
        (Some(_), _) => &[("Stop", Task::Stop)],
    };
    to_buttons(actor, tasks)
}

/// The items in the card's menu.
pub(super) fn routines(actor: &Actor) -> Vec<ClientButton> {
    let fenced_write = Task::Write { value: actor.name.as_str(), is_fenced: true };

    let tasks: &[_] = match &actor.routine {
        _ if actor.status == Status::Down => &[],
        None => &[
            ("Add 1 with retries", Task::Increment { retries: true }),
            ("Watch the counter", Task::WatchCounter),
            ("Transfer in two writes", Task::Transfer { is_atomic: false }),
            ("Transfer in one transaction", Task::Transfer { is_atomic: true }),
            ("Watch the accounts", Task::WatchAccounts),
        ],
        Some(Routine::Lock { .. }) if can_write(actor) => &[("Write with the token", fenced_write)],
        Some(_) => &[],
    };
    to_buttons(actor, tasks)
}

fn can_write(actor: &Actor) -> bool {
    actor.waiting_write().is_none() && !actor.is_unlocking()
}

fn to_buttons(actor: &Actor, tasks: &[(&str, Task<'_>)]) -> Vec<ClientButton> {
    let to_button = |(label, task): &(&str, Task<'_>)| {
        let action = Action::Actor { name: actor.name.clone(), action: task.action()? };
        Some(ClientButton { label: label.to_string(), action })
    };
    tasks.iter().filter_map(to_button).collect()
}
