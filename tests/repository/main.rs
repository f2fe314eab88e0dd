//! Checks the repository itself: the manual's links, examples, and generated sections, and the
//! layers of the code.
//!
//! To regenerate the manual's sections, run `UPDATE_EXPECT=1 cargo test --test repository`, and
//! read the diff before you commit it.

// `wasm-pack test` builds every test target for WebAssembly.
#![cfg(any(unix, windows))]

mod examples;
mod formats;
mod gallery;
mod hub;
mod incidents;
mod judges;
mod language;
mod layers;
mod library;
mod links;
mod made;
mod plans;
mod played;
mod protocols;
mod readme;
mod source;
mod words;
