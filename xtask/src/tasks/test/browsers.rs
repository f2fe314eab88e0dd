//! The steps that test the app in a browser.
//!
//! The `e2e` step runs the main scenarios. The other end-to-end tests are marked `#[ignore]`, and
//! are divided by module into several steps, so that you can run only the ones for your change.

use anyhow::Result;

use super::commands;
use super::job::Job;
use super::sets::Set;
use crate::tasks::serve;
use crate::tools::browser::Browser;

pub(super) const COURSE: &str = "course::";
pub(super) const HOST: &str = "host::";
pub(super) const LOOKS: &str = "looks::";
pub(super) const TRUNK: &str = "trunk::";
const LABS: &str = "lab::";

pub(super) fn test_wasm(job: &mut Job<'_>) -> Result<()> {
    job.log.print(&format!("using {}", Browser::require()?.executable.display()));
    job.test(&mut commands::wasm_bindgen_test(job.toolbox, serve::DEFAULT_PROFILE)?, &[], &[])
}

pub(super) fn test_main_scenarios(job: &mut Job<'_>) -> Result<()> {
    job.test(&mut commands::end_to_end_test(job.toolbox)?, &[], &[])
}

/// Runs every end-to-end test in a module.
pub(super) fn test_module(job: &mut Job<'_>, module: &str) -> Result<()> {
    let mut command = commands::end_to_end_test(job.toolbox)?;
    job.test(&mut command, &["--include-ignored"], &[module])
}

/// Runs the end-to-end tests in the modules that don't have a step of their own.
pub(super) fn test_other_modules(job: &mut Job<'_>) -> Result<()> {
    let mut options = vec!["--include-ignored"];
    options.extend([COURSE, HOST, LABS, LOOKS, TRUNK].iter().flat_map(|name| ["--skip", name]));
    job.test(&mut commands::end_to_end_test(job.toolbox)?, &options, &[])
}

pub(super) fn test_labs(job: &mut Job<'_>) -> Result<()> {
    let mut command = commands::chromium_test(job.toolbox, &Browser::for_many_pages()?, Set::Labs)?;
    job.test(command.args(["--test", "e2e"]), &["--include-ignored"], &[LABS])
}

pub(super) fn test_firefox_and_webkit(job: &mut Job<'_>) -> Result<()> {
    job.test(&mut commands::firefox_and_webkit_test(job.toolbox)?, &[], &[])
}
