//! Processes that speak Maelstrom's protocol, with the hub between them. The tests need `python3` and `node`.

mod bad_input;
mod incidents;
mod lifetime;
mod requests_and_faults;
#[path = "../../../../../tests/incidents/mod.rs"]
mod scripts;
mod storms;
mod support;
mod ticks;
