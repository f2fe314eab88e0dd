//! The hub: a small native server that shares one live run with terminals, pages and a class.
//!
//! [`routes`] is the HTTP server. A separate thread plays the run, or hands it to a page
//! ([`live_run`]). The server's tasks reach this thread through a channel: [`store_api`] answers
//! HTTP requests, [`pages`] talks to pages that can play the run, and [`participants`] to those
//! that follow it. [`kvorum_hub_protocol`] defines and explains the messages. Only a [`DataFolder`]
//! is written to disk.
//!
//! With the feature `real-clusters`, the hub can serve a cluster of `kvorum_process` instead of the
//! live run (`real_cluster.rs`).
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
