//! Monkey testing: random input to the page, determined by a seed, with a report of what went wrong
//! and how to reproduce it.
//!
//! A finding is a page error, a crashed app, an unresponsive page, a cluster that stalls without
//! explanation, or a lost focus. Steps (`step.rs`, `lines.rs`) are drawn from the seed and from the
//! controls that the page currently offers, by name. The monkey rarely waits in real time, so that
//! a seed visits the same states as far as a browser allows.
//!
//! `cargo xtask monkey` (`tests/bench/monkey`) runs long sessions, and replays them.

pub mod executor;
mod lines;
pub mod play;
pub mod snapshot;
pub mod step;

use std::error::Error;
use std::path::PathBuf;

use crate::chromium::Window;
use crate::files;
use crate::site::Site;
use play::{Report, StepSource};

/// Runs the monkey on a site of its own.
pub async fn run_monkey(script: &StepSource) -> Result<Report, Box<dyn Error + Send + Sync>> {
    let site = Site::open().await;
    let mut played = None;
    Window::LAPTOP
        .visit(&site.url(), async |page| {
            played = Some(play::play(page, script).await?);
            Ok(())
        })
        .await?;
    played.ok_or_else(|| "the browser did not start".into())
}

/// Where steps and pictures are written.
pub fn file(name: &str) -> PathBuf {
    files::output_path(name)
}
