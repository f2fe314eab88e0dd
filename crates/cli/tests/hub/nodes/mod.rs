//! Processes that speak Maelstrom's protocol, with the hub between them.

mod bad_input;
mod incidents;
#[cfg(target_os = "linux")]
mod lifetime;
mod requests_and_faults;
mod storms;
mod support;
mod ticks;
