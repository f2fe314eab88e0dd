//! Checks the repository itself: the manual's links, examples, and generated sections, and the
//! layers of the code.
//!
//! To regenerate the manual's sections, run `UPDATE_EXPECT=1 cargo test --test repository`, and
//! read the diff before you commit it.

mod examples;
mod files;
mod generated;
mod incidents;
mod layers;
mod links;
mod markdown;
mod playground;
mod protocol_version;
mod shell_commands;
mod source;
mod unreached_tests;
