//! What a user or script can do to an actor, and the script syntax for it.

use std::fmt;

use kvorum_determinism::time::Duration;
use kvorum_raft::NodeId;
use kvorum_raft::store::{Key, Ttl, Value, Word};
use serde::{Deserialize, Serialize};

use super::{ActorName, MAX_ACTORS};
use crate::cluster::actions::action::write_request;
use crate::cluster::{Operation, Reach};

/// Something that's done to one actor. Its `Display` output is what follows `client NAME` in a
/// script, or `as NAME` for a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ActorAction {
    Add,
    Rename(ActorName),
    Remove,
    /// Freezes the actor. It keeps its memory, but neither sends nor processes anything.
    Pause,
    Resume,
    /// Ends the actor's process, which loses its routine and its belief. A request that it has
    /// already sent may still take effect.
    Kill,
    /// Starts a killed actor again, without a routine.
    Restart,
    /// Changes which nodes the actor can exchange messages with.
    Reach(Reach),
    Start(Routine),
    /// Drops the routine at once. A lock that the actor holds is left to expire.
    Stop,
    /// Makes a write as soon as the actor believes that it holds its lock.
    Write(LockedWrite),
    /// Releases the lock as soon as the actor holds it and has made its write.
    Unlock,
    /// Sends one request to `via`, or to a node of the actor's choice. The actor must be running,
    /// and have no routine.
    Send {
        operation: Operation,
        via: Option<NodeId>,
    },
}

/// A small program that an actor runs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Routine {
    /// Reads a counter and writes the next number, `times` times. With `retries`, the write needs
    /// the revision that was read, and the actor reads again if that has changed.
    Increment { key: Key, times: u32, retries: bool },
    /// Creates a key that expires, or waits until it can. The actor then renews the key until it's
    /// told to unlock, or learns that it has lost the lock.
    Lock { key: Key, ttl: Duration },
    /// Follows the value of a key, or the values that two keys have at the same moment.
    Watch { key: Key, other: Option<Key> },
    /// Reads two balances and moves `amount` between them, in two writes or in one transaction.
    Transfer { from: Key, to: Key, amount: u32, is_atomic: bool },
}

/// A write that's meant to be protected by a lock.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LockedWrite {
    pub key: Key,
    pub value: Value,
    /// Whether the write requires the lock to still have the actor's token as its revision.
    pub is_fenced: bool,
}

/// Why an action on an actor was rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ActorError {
    Unknown,
    NameTaken,
    Full,
    Down,
    Running,
    Paused,
    /// A paused actor can't send a request.
    CannotSend,
    /// `as NAME` wouldn't mean this actor, so its request couldn't be recorded.
    NumberedName,
    /// A request has to be about keys.
    NoKey,
    /// The actor is already running a routine.
    Busy,
    /// A routine can't start until the actor's requests have ended.
    Waiting,
    /// The actor has no routine to stop.
    Idle,
    /// The actor isn't running [`Routine::Lock`].
    NoLock,
    /// The actor's previous write under its lock hasn't ended.
    WriteWaiting,
    Unlocking,
    /// The action needs two different keys.
    SameKey,
    BadTtl,
    /// A count or an amount is out of range.
    BadNumber,
    /// Some nodes run a program.
    NeedsStore,
}

impl Routine {
    pub const DEFAULT_TTL: Duration = Duration::from_secs(2);
    /// With a shorter lifetime, a holder couldn't fit a write between two renewals.
    pub const MIN_TTL: Duration = Duration::from_secs(1);
    /// The limits of a lock's lifetime, in the words of an error message.
    pub const TTL_RANGE: &str = "a time from 1s to 1440m (24 hours), such as 2s";
    /// The highest number of increments, and the highest amount of a transfer.
    pub const MAX_NUMBER: u32 = 1_000_000;
    pub const NUMBER_RANGE: &str = "a whole number from 1 to 1000000";

    pub(super) fn validate(&self) -> Result<(), ActorError> {
        let is_in_range = |number: &u32| (1..=Self::MAX_NUMBER).contains(number);
        match self {
            Self::Increment { times: number, .. } | Self::Transfer { amount: number, .. }
                if !is_in_range(number) =>
            {
                Err(ActorError::BadNumber)
            }
            Self::Lock { ttl, .. } if !(Self::MIN_TTL..=Ttl::MAX).contains(ttl) => {
                Err(ActorError::BadTtl)
            }
            Self::Watch { key, other: Some(other) }
            | Self::Transfer { from: key, to: other, .. }
                if key == other =>
            {
                Err(ActorError::SameKey)
            }
            _ => Ok(()),
        }
    }
}

impl fmt::Display for ActorAction {
    #[inline(never)]
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Add => f.write_str("add"),
            Self::Rename(name) => write!(f, "rename {name}"),
            Self::Remove => f.write_str("remove"),
            Self::Pause => f.write_str("pause"),
            Self::Resume => f.write_str("resume"),
            Self::Kill => f.write_str("kill"),
            Self::Restart => f.write_str("restart"),
            Self::Reach(Reach::All) => f.write_str("mend"),
            Self::Reach(Reach::Nobody) => f.write_str("cut"),
            Self::Reach(Reach::SideOf(node)) => write!(f, "beside {node}"),
            Self::Start(routine) => routine.fmt(f),
            Self::Stop => f.write_str("stop"),
            Self::Write(LockedWrite { key, value, is_fenced }) => {
                write!(f, "write {} {}", Word(key.as_str()), Word(value.as_str()))?;
                write_flag(f, "fenced", *is_fenced)
            }
            Self::Unlock => f.write_str("unlock"),
            Self::Send { operation, via } => write_request(f, operation, *via),
        }
    }
}

/// Formats the routine as in a script, such as `increment counter retry`.
impl fmt::Display for Routine {
    #[inline(never)]
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Increment { key, times, retries } => {
                write!(f, "increment {}", Word(key.as_str()))?;
                if *times != 1 {
                    write!(f, " times {times}")?;
                }
                write_flag(f, "retry", *retries)
            }
            Self::Lock { key, ttl } => {
                write!(f, "lock {}", Word(key.as_str()))?;
                if *ttl != Self::DEFAULT_TTL {
                    write!(f, " ttl {ttl}")?;
                }
                Ok(())
            }
            Self::Watch { key, other } => {
                write!(f, "watch {}", Word(key.as_str()))?;
                other.iter().try_for_each(|other| write!(f, " {}", Word(other.as_str())))
            }
            Self::Transfer { from, to, amount, is_atomic } => {
                write!(f, "transfer {} {} {amount}", Word(from.as_str()), Word(to.as_str()))?;
                write_flag(f, "atomic", *is_atomic)
            }
        }
    }
}

fn write_flag(f: &mut fmt::Formatter<'_>, keyword: &str, is_set: bool) -> fmt::Result {
    if is_set { write!(f, " {keyword}") } else { Ok(()) }
}

impl ActorError {
    /// Explains why the action on the actor with this `name` was rejected.
    #[inline(never)]
    pub(in crate::cluster) fn write(
        self,
        f: &mut fmt::Formatter<'_>,
        name: &ActorName,
    ) -> fmt::Result {
        match self {
            Self::Unknown => {
                write!(f, "there is no client named {name}; add one with `client {name} add`")
            }
            Self::NameTaken => write!(f, "another client already has that name"),
            Self::Full => write!(f, "there are {MAX_ACTORS} clients, which is the maximum"),
            Self::Down => write!(f, "the client {name} is down, so restart it first"),
            Self::Running => write!(f, "the client {name} is already running"),
            Self::Paused => write!(f, "the client {name} is already paused"),
            Self::CannotSend => write!(f, "the client {name} is paused, so resume it first"),
            Self::NumberedName => write!(
                f,
                "a name like {name} can't follow `as`, so rename the client before it sends a request"
            ),
            Self::NoKey => write!(f, "the client {name} can't change the cluster's membership"),
            Self::Busy => {
                write!(f, "the client {name} is still running a routine, so wait for it or stop it")
            }
            Self::Waiting => write!(
                f,
                "the client {name} can't start a routine while it's waiting for a response"
            ),
            Self::Idle => write!(f, "the client {name} isn't running a routine"),
            Self::NoLock => write!(f, "the client {name} isn't running the `lock` routine"),
            Self::WriteWaiting => write!(f, "the client {name} hasn't finished its previous write"),
            Self::Unlocking => write!(f, "the client {name} is already about to release its lock"),
            Self::SameKey => {
                write!(f, "this needs two different keys, and a lock counts as one of them")
            }
            Self::BadTtl => write!(f, "a lock's lifetime must be {}", Routine::TTL_RANGE),
            Self::BadNumber => write!(f, "a count or an amount must be {}", Routine::NUMBER_RANGE),
            Self::NeedsStore => write!(
                f,
                "the nodes run a program, and named clients need the revisions, expiry, and \
                 watches of Kvorum's own store"
            ),
        }
    }
}
