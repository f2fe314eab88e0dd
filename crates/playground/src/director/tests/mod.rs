//! Tests the captions and the pace by watching a playground frame by frame, as a user would.
//!
//! A *beat* is one caption. [`Viewer`] asserts that each beat is true when it appears, so every
//! test that uses one checks that too.

mod actions;
mod captions;
mod clients;
mod demonstrations;
mod departures;
mod elections;
mod interruptions;
mod links;
mod off_script;
mod overwrites;
mod pace;
mod path;
mod requests;
mod revisions;
mod timeouts;
mod viewer;

use self::viewer::{FRAME, MAX_CAPTION_CHARS, Viewer};
