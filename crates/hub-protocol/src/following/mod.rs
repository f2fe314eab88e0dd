//! Pages that follow a store: the server plays the cluster ([`Feed`]), and each page plays the same
//! actions by a clock of its own ([`Follower`]).
//!
//! A page asks for each update, so a frozen one costs the server nothing. Between two actions a run
//! is determined, so a page plays on without asking, and reports how far it may get. The server
//! passes that instant before another client acts. A page that has overshot it rewinds.
//!
//! The user's own action goes to the server first, and the page performs it once it is synced.
//! Whatever else changes the page's run makes that run a copy, of which the server never learns.

mod feed;
mod follower;
mod majority;
mod messages;

use kvorum_playground::Playground;
use kvorum_sim::cluster::{Action, Hold};

use crate::repair::repairs;

pub use feed::{Feed, WholeRun};
pub use follower::Follower;
pub use messages::{Cursor, FromFollower, Replacement, Seen, ToFollower};

/// Whether an action may only happen on a copy. A store takes requests, changes of its members,
/// repairs, and the single faults that Raft is made to survive.
fn is_experiment(action: &Action, playground: &Playground) -> bool {
    use Action::{
        Add, Cut, Demote, Heal, Kill, KillTorn, Learn, Mail, Members, Mend, Partition, Pause,
        Remove, Request, Restart, Resume, Snapshot, Timeout, Transfer,
    };
    match action {
        Request { .. } | Add(_) | Learn(_) | Members(_) | Remove(_) | Demote(_) => false,
        Kill(_) | KillTorn(_) | Restart(_) | Pause(_) | Resume(_) => false,
        Partition(_) | Heal | Cut { .. } | Mend { .. } => false,
        Transfer(_) | Snapshot(_) | Timeout(_) => false,
        Mail { .. } if Hold::of(action).is_none() => false,
        _ => !repairs(playground).contains(action),
    }
}
