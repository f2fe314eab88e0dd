//! Tests the key-value store that the `kvorum` command serves.
//!
//! The tests cover three backends: the built-in cluster, an etcd cluster that Kvorum starts, and
//! one that's already running. Set the `ETCD` and `ETCDCTL` environment variables to the paths of
//! the etcd executables.
#![cfg(unix)]
#![expect(clippy::disallowed_methods, reason = "real processes run in real time")]

mod api;
mod browsers;
mod clients;
mod credentials;
mod hosts;
mod https;
mod kills;
mod leases_and_watches;
mod lifetimes;
#[cfg(target_os = "linux")]
mod load;
mod network;
mod rejections;
mod restore;
mod revisions;
mod servers;
mod signals;
mod tls;
mod watchers;
