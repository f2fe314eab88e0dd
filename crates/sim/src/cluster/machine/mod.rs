//! The machines: `server.rs` is one with its process, `clock.rs`, `disk.rs` and `wal.rs` are its parts,
//! `delivery.rs` brings what comes in to the process, and `apply.rs` brings its state machine on. `hosted.rs` runs a
//! program in the place of our Raft, `shown.rs` reads what that shows, and `program_step.rs` is what judges get of it.
//! `translation.rs` lets a program talk to our Raft.

pub(super) mod apply;
pub(super) mod clock;
pub(super) mod delivery;
pub(super) mod disk;
pub(super) mod hosted;
pub(super) mod program_step;
pub(super) mod server;
pub(super) mod shown;
pub(super) mod translation;
pub(super) mod wal;
