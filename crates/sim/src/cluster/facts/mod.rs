//! Everything that a cluster reports about itself, and the wording of those reports.
//!
//! - `accessors.rs` has the methods for inspecting a cluster.
//! - `fact.rs` defines the facts that a cluster records as it runs, and `programs.rs` adds the ones
//!   about nodes that run a program.
//! - `sentences.rs` describes the decisions of nodes, and `requests.rs` describes client requests.
//!   `simple_sentences.rs` has simpler wording for newcomers.
//! - `blocked.rs` lists the reasons why a node can be blocked, and `diagnosis.rs` finds the one
//!   that applies.
//! - `fields.rs` lists the fields of a message for display.

pub(super) mod accessors;
pub(super) mod blocked;
mod diagnosis;
pub(super) mod fact;
pub(super) mod fields;
pub(super) mod programs;
pub(super) mod requests;
pub(super) mod sentences;
pub(super) mod simple_sentences;
