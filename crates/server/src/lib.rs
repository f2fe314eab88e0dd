//! The Kvorum server, which serves the browser app and lets HTTP clients, browser tabs, and
//! students in a class share one simulated cluster. In the code, a
//! tab is a *page*, and the shared simulation is the *live run*.
//!
//! Start with `routes.rs`, which sets up the HTTP server. Then read `live_run/`, where a dedicated
//! thread either runs the cluster itself or hands it over to a tab. The tasks that handle
//! connections talk to that thread through a channel. The other folders are:
//!
//! - `api/` handles HTTP requests to the key-value store.
//! - `tabs/` talks to tabs that run the cluster, follow it, or have joined a class.
//! - `site/` serves the app's files and Go modules.
//! - `http/` accepts connections and decides which requests are allowed.
//! - `class/` keeps the state of a class and shares the host's run with it.
//! - `simulation/` creates and restores the server's own cluster.
//! - `data/` saves the store in its data folder.
//!
//! The messages that the server exchanges with tabs are documented in [`kvorum_server_protocol`]. The
//! server writes nothing to disk unless you give it a [`DataFolder`].
//!
//! If the `real-clusters` feature is enabled, the server can serve a cluster of real processes,
//! managed by `kvorum_process`, instead of a simulation. See `real_cluster/mod.rs` for details.
// These macros panic if they can't print, which would stop the server. Use `logging::log` instead.
#![cfg_attr(not(test), warn(clippy::print_stdout, clippy::print_stderr))]

mod api;
pub mod class;
mod data;
mod http;
mod live_run;
mod logging;
#[cfg(feature = "real-clusters")]
mod real_cluster;
mod routes;
mod simulation;
mod site;
mod tabs;
mod token;

pub use kvorum_server_protocol::MAX_MODULE_NODES;

pub use crate::data::{DataError, DataFolder, Salvage};
pub use crate::http::listeners::{Listeners, Serving, StoreListener, bind};
pub use crate::live_run::load_into_folder;
#[cfg(feature = "real-clusters")]
pub use crate::real_cluster::serve_live;
pub use crate::routes::{Audience, ClassOptions, serve};
pub use crate::simulation::restore::{ReplayError, replay};
pub use crate::site::Site;
pub use crate::site::lab::ServedLab;
pub use crate::token::Token;
