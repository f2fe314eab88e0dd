//! Tests the server binary, including its flags, a live class under load, and clusters whose nodes
//! run as real processes.
#![expect(clippy::unwrap_used, reason = "a helper of tests may panic as a test may")]

mod crashes;
mod data_speed;
mod interface;
mod judged_clients;
#[cfg(target_os = "linux")]
mod load;
#[cfg(unix)]
mod nodes;
#[cfg(unix)]
mod open_files;
#[cfg(target_os = "linux")]
mod output;
#[allow(dead_code, reason = "the server's own tests use the rest")]
#[path = "../../../server/tests/hub/participant.rs"]
mod participant;
mod process;
#[allow(dead_code, reason = "the server's own tests use the rest")]
#[path = "../../../server/tests/hub/support.rs"]
mod support;
#[path = "../../../server/tests/hub/tab.rs"]
mod tab;
