//! Helpers for tests that need a running server. Start a [`Server`], and then use a [`Client`] to
//! send it requests, or [`CheckedClients`] to also check that the responses are linearizable.
//!
//! Three types stand in for the app. A [`HostTab`] runs the cluster of a temporary store, a
//! [`FollowerTab`] follows a store, and a [`Participant`] takes part in a class.
#![cfg(any(unix, windows))]

mod checked_clients;
mod client;
mod gateway;
mod page;
mod participant;
mod tab;

use std::io::{BufRead, BufReader};
use std::net::SocketAddr;
use std::process::{Child, Command, Stdio};
use std::thread;
use std::time::Duration;

pub use checked_clients::CheckedClients;
pub use client::{Client, Response, Stream, http_get, http_request, send_in_parallel};
pub use gateway::ReverseProxy;
pub use page::HostTab;
pub use participant::{Participant, join_message};
pub use tab::FollowerTab;

/// How long to wait for a response or a message. It's generous, so that only a hang exceeds it.
pub const RESPONSE_TIMEOUT: Duration = Duration::from_secs(60);

/// A server process that's killed when this value is dropped. Pass `--with-parent` to Kvorum so
/// that it also exits if the test itself is killed.
pub struct Server {
    pub child: Child,
}

impl Server {
    pub fn start(command: &mut Command) -> Self {
        let child = command.stdout(Stdio::piped()).spawn();
        Self { child: child.unwrap_or_else(|error| panic!("{command:?} does not start: {error}")) }
    }

    /// Reads the server's output until `parse` returns a value for a line. You can wait only once
    /// per server, because the rest of the output is discarded.
    #[track_caller]
    pub fn wait_for_line<T>(&mut self, mut parse: impl FnMut(&str) -> Option<T>) -> T {
        let output = self.child.stdout.take().expect("the output is read only once");
        let mut lines = BufReader::new(output).lines().map_while(Result::ok);
        let found = lines.find_map(|line| parse(&line));

        // Keep reading, or the server would block on a full pipe.
        thread::spawn(move || lines.for_each(drop));
        found.expect("the server prints the expected line before it ends")
    }

    #[track_caller]
    pub fn wait_for_first_line(&mut self) -> String {
        self.wait_for_line(|line| Some(line.to_owned()))
    }

    /// Waits for a line that ends with `prefix` followed by an address, and returns the address.
    #[track_caller]
    pub fn wait_for_address_after(&mut self, prefix: &str) -> SocketAddr {
        self.wait_for_line(|line| line.split_once(prefix)?.1.trim().parse().ok())
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        // The server may already have exited.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
