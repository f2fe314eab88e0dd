//! Checks the documents against the code: generates their tables, runs their examples and follows
//! their links.
//!
//! `UPDATE_EXPECT=1 cargo test --test cli docs` rewrites the generated parts; read the diff
//! before you commit it.

mod examples;
mod formats;
mod gallery;
mod hub;
mod incidents;
mod judges;
mod language;
mod library;
mod links;
mod made;
mod plans;
mod played;
mod protocols;
mod readme;
mod source;
mod words;
