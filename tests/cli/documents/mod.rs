//! The documents say what the program does. What stands in tables of the code is made from them, examples are run,
//! links are opened.
//!
//! `UPDATE_EXPECT=1 cargo test --test cli documents` writes the made parts again; read the difference before you commit it.

mod examples;
mod formats;
mod gallery;
mod hub;
mod incidents;
mod judges;
mod language;
mod links;
mod made;
mod played;
mod protocols;
mod readme;
#[path = "../../incidents/mod.rs"]
mod scripts;
mod source;
mod words;
