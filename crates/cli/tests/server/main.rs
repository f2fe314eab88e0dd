//! Tests the server binary, including its flags, a live class under load, and clusters whose nodes
//! run as real processes.
#![expect(clippy::unwrap_used, reason = "a helper of tests may panic as a test may")]

#[cfg(target_os = "linux")]
mod browser;
mod crashes;
mod data_folder;
#[cfg(target_os = "linux")]
mod load;
#[cfg(unix)]
mod nodes;
#[cfg(unix)]
mod open_files;
#[cfg(target_os = "linux")]
mod output;
mod process;
mod routes;
