//! The Kvorum server, which serves the browser app and lets HTTP clients, browser tabs, and
//! students in a class share one simulated cluster. In the code, the server is called the *hub*, a
//! tab is a *page*, and the shared simulation is the *live run*.
//!
//! Start with `routes.rs`, which sets up the HTTP server. Then read `live_run/`, where a dedicated
//! thread either runs the cluster itself or hands it over to a tab. The tasks that handle
//! connections talk to that thread through a channel:
//!
//! - `store_api.rs` handles HTTP requests to the key-value store.
//! - `pages.rs` talks to tabs that can run or control the cluster.
//! - `participants.rs` talks to tabs that have joined a class.
//!
//! The messages that the server exchanges with tabs are documented in [`kvorum_hub_protocol`]. The
//! server writes nothing to disk unless you give it a [`DataFolder`].
//!
//! If the `real-clusters` feature is enabled, the server can serve a cluster of real processes,
//! managed by `kvorum_process`, instead of a simulation. See `real_cluster.rs` for details.
// These macros panic if they can't print, which would stop the server. Use `logging::log` instead.
#![cfg_attr(not(test), warn(clippy::print_stdout, clippy::print_stderr))]

mod access;
pub mod addresses;
mod broadcast;
mod class;
mod connection;
mod data;
mod dump;
mod embedded_page;
mod http;
mod lab;
mod listeners;
mod live_run;
mod logging;
mod malformed_requests;
mod open_files;
mod pages;
mod participants;
mod polling;
#[cfg(feature = "real-clusters")]
mod real_cluster;
#[cfg(feature = "real-clusters")]
mod real_store;
mod request_body;
mod routes;
mod site;
mod store_api;
mod store_request;
mod token;

pub use kvorum_hub_protocol::MAX_MODULE_NODES;

pub use crate::data::{DataError, DataFolder, Salvage};
pub use crate::lab::ServedLab;
pub use crate::listeners::{Listeners, Serving, StoreListener, bind};
pub use crate::live_run::{ReplayError, replay};
#[cfg(feature = "real-clusters")]
pub use crate::real_cluster::serve_live;
pub use crate::routes::{Audience, ClassOptions, serve};
pub use crate::site::Site;
pub use crate::token::Token;
