//! Monkey testing, which gives the app random input and reports what went wrong and how to
//! reproduce it.
//!
//! `step.rs` draws each step from a seed and from the controls that are currently on the page,
//! `executor.rs` performs it, and `play.rs` checks the result. A finding is a page error, a crash,
//! an unresponsive page, a cluster that stalls without explanation, or a lost keyboard focus. The
//! monkey rarely waits in real time, so that a seed visits the same states as far as possible.
//!
//! `cargo xtask monkey` (`tests/bench/monkey`) runs long sessions and replays them.

pub mod executor;
pub mod play;
mod random_input;
pub mod snapshot;
pub mod step;

use std::error::Error;
use std::path::PathBuf;

use crate::chromium::Window;
use crate::files;
use crate::site::Site;
use play::{MonkeyReport, StepSource};

/// Serves the app on a new site, and runs one monkey session on it in a laptop-sized window.
pub async fn run_monkey(source: &StepSource) -> Result<MonkeyReport, Box<dyn Error + Send + Sync>> {
    let site = Site::start().await;
    let mut report = None;
    Window::LAPTOP
        .open_at(&site.url(), async |page| {
            report = Some(play::run_session(page, source).await?);
            Ok(())
        })
        .await?;
    report.ok_or_else(|| "the browser did not start".into())
}

/// Returns the path to which a list of steps or a screenshot with this file name is written.
pub fn output_path(name: &str) -> PathBuf {
    files::output_path(name)
}
