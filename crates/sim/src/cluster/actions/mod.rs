//! Actions on a cluster from outside: `action.rs` defines them, `perform.rs` performs them, and
//! `random_faults.rs` draws random faults.

pub(super) mod action;
pub(super) mod perform;
pub(super) mod random_faults;
