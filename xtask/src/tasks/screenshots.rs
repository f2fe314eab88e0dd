//! `cargo xtask screenshots` saves screenshots of a release build to `target/screenshots/`, and
//! copies the ones that the manual uses to `docs/`. With `--accept`, it instead updates the
//! reference screenshots in `tests/data/pictures/`, which the end-to-end tests compare against.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result};

use crate::app::build::build_release;
use crate::output::steps::Steps;
use crate::tasks::test::commands::{Set, chromium_test, measurement_arguments};
use crate::tools::{prerequisites, run as run_command};

/// The screenshots that the manual uses, by their names in `target/screenshots/` and in `docs/`.
const DOCS_SCREENSHOTS: [(&str, &str); 14] = [
    ("film.gif", "kvorum.gif"),
    ("first-screen-1440x900-light.png", "kvorum-light.png"),
    ("etcd-1280x720-light.png", "etcd-light.png"),
    ("partition-1280x720-light.png", "learn/partition.png"),
    ("a-famous-run-1280x720-light.png", "learn/counterexample.png"),
    ("a-failed-stage-1280x720-light.png", "learn/build-it.png"),
    ("the-comparison-1280x720-light.png", "learn/protocols.png"),
    ("practice-feedback-1280x720-light.png", "learn/practice.png"),
    ("a-question-1280x720-light.png", "teach/question.png"),
    ("a-challenge-1280x720-light.png", "teach/challenge.png"),
    ("projector-1280x720-light.png", "teach/projector.png"),
    ("the-blackboard-1280x720-light.png", "teach/blackboard.png"),
    ("the-desk-1280x720-light.png", "teach/desk.png"),
    ("tutorial-1280x720-light.png", "test-your-system/failed-run.png"),
];

pub(crate) fn run(root: &Path, no_build: bool, accept: bool) -> Result<()> {
    let steps = Steps::new(if no_build { 2 } else { 3 });
    let (toolbox, browser) =
        steps.run("set up tools", || prerequisites::install_for_browser_automation(root))?;
    if !no_build {
        steps.run("build the app for release in dist/", || build_release(&toolbox))?;
    }

    if accept {
        steps.run("update the reference screenshots in tests/data/pictures/", || {
            let mut command = chromium_test(&toolbox, &browser, Set::Commands)?;
            command.args(["--test", "e2e", "--", "known_states_look"]);
            command.args(["--include-ignored", "--nocapture"]);
            run_command(command.env("KVORUM_ACCEPT", "yes"))
        })?;
    } else {
        let folder = root.join("target/screenshots");
        steps.run("save screenshots to target/screenshots/ and docs/", || {
            let mut command = chromium_test(&toolbox, &browser, Set::Commands)?;
            command.args(measurement_arguments("screenshots")).env("KVORUM_PICTURES", &folder);
            run_command(command.env("ETCD", toolbox.find_executable("etcd")?))?;
            copy_to_docs(&folder, &root.join("docs"))
        })?;
    }
    steps.finish();
    Ok(())
}

fn copy_to_docs(folder: &Path, docs: &Path) -> Result<()> {
    fs::create_dir_all(docs).context("Couldn't create docs/.")?;
    for (from, to) in DOCS_SCREENSHOTS {
        let bytes = fs::copy(folder.join(from), docs.join(to))
            .with_context(|| format!("Couldn't copy {from} to docs/{to}."))?;
        println!("{:>4} kB docs/{to}", bytes / 1_000);
    }
    Ok(())
}
