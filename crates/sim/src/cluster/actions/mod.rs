//! Actions on a cluster from outside: `action.rs` defines them, `perform.rs` performs them, `members.rs` handles
//! membership changes, and `chaos.rs` draws random faults.

pub(super) mod action;
pub(super) mod chaos;
mod members;
pub(super) mod perform;
