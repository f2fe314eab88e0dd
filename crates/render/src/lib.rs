//! What Kvorum's page and its programs have in common. Other programs use it through the package `kvorum`.
//!
//! Modules are listed bottom layer first; each imports only from those above it. None of them uses a browser, a real
//! clock, real randomness or a hash-ordered map, and no decision depends on a float.
//!
//! | module | what it is |
//! |---|---|
//! | [`time`], [`rng`], [`digest`] | the only clock, the only randomness, one number for a piece of state |
//! | [`counts`], [`sorted`] | numbers with their nouns, small maps |
//! | [`store`] | the replicated key-value state machine |
//! | [`raft`] | one server's consensus: no I/O, no clock, no store |
//! | [`program`] | what a server runs instead of that, if people bring their own protocol |
//! | [`cluster`] | the simulated environment of the servers: network, disks, clocks, clients |
//! | [`check`] | judges of a run, from outside |
//! | [`text`] | texts as people save them, whatever their encoding |
//! | [`examples`] | the programs that come with Kvorum |
//! | [`script`] | one small language for console, scripts, tests and recordings |
//! | [`recording`] | the configuration and the timed actions of a run, from which it can be reproduced |
//! | [`swarm`] | random clusters under random faults, to find runs that the judges reject, and to shrink them |
//! | [`playground`] | everything a user can do with a cluster |
//! | [`observed`] | a cluster that is not ours, a real etcd, in the same types |
//! | [`course`] | lessons, challenges, the counterexample of each rule and the tour, as data |
//! | [`class`] | what pages and the hub, its native server, say to each other |
//! | [`format`], [`geometry`], [`drawing`] | texts, where things lie, and pictures as SVG: for the page and for the terminal |
//!
//! The modules up to [`check`] are a package of their own, [`simulation`], so that they can be compiled for speed and
//! the rest for size.
//!
//! To read it: `simulation/src/raft/mod.rs` maps the paper's Figure 2 to the code; then
//! `simulation/src/cluster/mod.rs`, whose `step` processes one event; then `playground/mod.rs`.

pub mod class;
pub mod course;
pub mod drawing;
pub mod examples;
pub mod format;
pub mod geometry;
pub mod observed;
pub mod playground;
pub mod recording;
pub mod script;
pub mod swarm;
pub mod text;

pub use simulation::{check, cluster, counts, digest, program, raft, rng, sorted, store, time};

/// The names that the page had here before it became a package of its own.
#[deprecated(
    since = "0.3.0",
    note = "`ui::drawing`, `ui::format` and `ui::geometry` are now `drawing`, `format` and `geometry`"
)]
pub mod ui {
    pub use crate::{drawing, format, geometry};
}
