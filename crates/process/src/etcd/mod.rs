//! A real etcd cluster: its processes, and the wire between them.
//!
//! Every member is told addresses of ours for the others, so that all that members say to each other passes through here
//! ([`proxy`]). The messages are decoded ([`frames`], [`raftpb`]), kept on their way for as long as the network says, and
//! written down in the journal (both in [`live`](crate::live)). [`processes`] has the members' processes, [`api`] asks them as
//! any client of etcd does, and [`actions`] does what the script language can say.
//!
//! A cluster that somebody else runs is seen through the API alone ([`Endpoints`]).

mod actions;
mod api;
mod cluster;
mod credentials;
mod endpoints;
mod frames;
mod members;
mod processes;
mod program;
mod proxy;
mod raftpb;
mod requests;
mod watch;

use kvorum_script::Command;
use kvorum_trace::trace::System;

pub use crate::live::run_script;
pub use cluster::{Cluster, Options, Pace};
pub use credentials::Credentials;
pub use endpoints::Endpoints;
pub use frames::{Frame, Frames, Stream};
pub use program::Program;

/// The commands of a script, each with its line.
///
/// # Errors
/// The first line that can't be read, or that etcd can't do.
pub fn read_script(text: &str) -> anyhow::Result<Vec<(usize, Command)>> {
    crate::live::read_script(text, System::Etcd)
}
