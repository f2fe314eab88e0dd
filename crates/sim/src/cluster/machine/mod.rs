//! The simulated machines. `server.rs` is a machine with its process; `clock.rs`, `disk.rs` and
//! `wal.rs` are its parts. `builtin.rs` runs the built-in Raft on it, `apply.rs` executes committed
//! requests on its store, and `responder.rs` answers the clients that wait for them.
//!
//! For programs: `hosted.rs` runs one in place of the built-in Raft, `raft_fields.rs` reads the
//! Raft fields of its memory, `compacted.rs` restores the entries in its snapshots,
//! `program_step.rs` records its steps for the judges, and `translation.rs` lets it talk to the
//! built-in Raft.

pub(super) mod apply;
pub(super) mod builtin;
pub(super) mod clock;
pub(super) mod compacted;
pub(super) mod disk;
pub(super) mod hosted;
mod lost_calls;
pub(super) mod program_step;
pub(super) mod raft_fields;
mod responder;
pub(super) mod server;
pub(super) mod translation;
pub(super) mod wal;
