//! Kvorum: a distributed key-value store that people can see and break.
//!
//! A whole Raft cluster, its network, its disks and its clients run in one thread under one simulated clock: inside a
//! browser page as WebAssembly, or natively for tests, searches and replays.
//!
//! This is the library for other programs. Its modules are those of the package [`toolkit`], which lists them. The
//! packages of this repository use `toolkit` directly, by the name `kvorum`.

pub use toolkit::*;
