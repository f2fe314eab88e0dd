//! Actions on a cluster from outside: `action.rs` lists it, `perform.rs` does it, `members.rs` changes who
//! belongs to it, and `chaos.rs` draws faults by chance.

pub(super) mod action;
pub(super) mod chaos;
mod members;
pub(super) mod perform;
