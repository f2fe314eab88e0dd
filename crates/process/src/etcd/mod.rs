//! A real etcd cluster: its processes, and the wire between them.
//!
//! Members advertise the addresses of our `proxy`, so all their traffic passes through this
//! process. Messages are decoded (`frames`, `raftpb`), delayed by the network, and recorded in
//! the journal (both in [`live`](crate::live)). `processes` starts and kills the members, and
//! `actions` performs script actions. `api` speaks to one member, and `client` to the
//! cluster.
//!
//! A cluster that somebody else runs is seen through the API alone ([`Endpoints`]); `diagnosis`
//! explains why an endpoint refuses.

mod actions;
mod api;
mod client;
mod cluster;
mod credentials;
mod diagnosis;
mod endpoints;
mod executable;
mod frames;
mod login;
mod ports;
mod processes;
mod proxy;
mod raftpb;
mod requests;
mod settings;
mod urls;
mod watch;

pub use cluster::{Cluster, Options, Pace};
pub use credentials::Credentials;
pub use endpoints::Endpoints;
pub use executable::EtcdExecutable;
pub use frames::{Frame, Frames, Stream};
