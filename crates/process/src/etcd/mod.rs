//! Starts a real etcd cluster, or watches one that's already running.
//!
//! A [`Cluster`] runs its members as child `processes`. Each member advertises the address of our
//! `proxy`, so all traffic between members passes through Kvorum. The messages are decoded by
//! `frames` and `raftpb`, and then delayed and recorded by [`live`](crate::live). Faults and
//! membership changes are in `actions`, and `web_pages` keeps other sites away from the members.
//!
//! [`Endpoints`] connects to a cluster that Kvorum didn't start, so it sees only what etcd's API
//! reports. If an endpoint doesn't work, `diagnosis` explains why.
//!
//! Both use `api` to call a single member, and `client` to call whichever member is available.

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
mod web_pages;

pub use cluster::{Cluster, Options, Pace};
pub use credentials::Credentials;
pub use endpoints::Endpoints;
pub use executable::EtcdExecutable;
pub use frames::{Frame, FrameDecoder, StreamKind};
pub use urls::is_loopback;
