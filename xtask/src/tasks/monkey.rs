//! `cargo xtask monkey`: random input to the release page for a long time, or a replay of the steps
//! of a file.

use std::path::{Path, PathBuf};

use anyhow::Result;

use crate::app::build::release_page;
use crate::output::steps::Steps;
use crate::tasks::test::commands::{driven, measurement};
use crate::tools::{prerequisites, run as run_command};

/// The seeds or the file to play.
pub(crate) enum Play {
    Seeds { first: u64, seeds: u64, limit: Limit },
    File(PathBuf),
}

/// How long to play with each seed.
#[derive(Clone, Copy)]
pub(crate) enum Limit {
    /// Continue after a finding.
    Minutes(u64),
    /// Stop at the first finding.
    Steps(u64),
}

pub(crate) fn run(root: &Path, no_build: bool, play: &Play) -> Result<()> {
    let steps = Steps::new(if no_build { 2 } else { 3 });
    let (toolbox, browser) = steps.run("set up tools", || prerequisites::to_drive(root))?;
    if !no_build {
        steps.run("build the app for release in dist/", || release_page(&toolbox))?;
    }
    steps.run("run the monkey test", || {
        let mut command = driven(&toolbox, &browser)?;
        command.args(measurement("monkey"));
        match play {
            Play::Seeds { first, seeds, limit } => {
                command.env("KVORUM_MONKEY_SEED", first.to_string());
                command.env("KVORUM_MONKEY_SEEDS", seeds.to_string());
                match limit {
                    Limit::Minutes(minutes) => {
                        command.env("KVORUM_MONKEY_SECONDS", (minutes * 60).to_string())
                    }
                    Limit::Steps(steps) => command.env("KVORUM_MONKEY_STEPS", steps.to_string()),
                };
            }
            Play::File(file) => {
                command.env("KVORUM_MONKEY_REPLAY", std::path::absolute(file)?);
            }
        }
        run_command(&mut command)
    })?;
    steps.finish();
    Ok(())
}
