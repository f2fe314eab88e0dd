//! The `--program` option of `kvorum open` and `kvorum replay`. It replays a saved run's actions
//! against a newer version of the program, so that the user can check a fix.

use std::path::Path;

use anyhow::{Context, Result, bail, ensure};
use kvorum_playground::{Input, Program};
use kvorum_sim::program::Source;
use kvorum_sim::program::module::{ModuleRef, Part};

use crate::files;
use crate::files::lab::{self, LoadedLab};
use crate::files::saved_run::OpenedRun;

/// Replays the run up to the same time with the program in `target`, which must be written in the
/// same language as the run's own program. Without a target, the run is returned unchanged.
pub(crate) fn apply(run: OpenedRun, target: Option<&str>) -> Result<OpenedRun> {
    let Some(target) = target else { return Ok(run) };
    let OpenedRun::Run(mut playground) = run else {
        bail!("--program can't be used with a trace, because it needs a run's actions to replay.");
    };
    let old_program = playground
        .program()
        .context("--program only works with runs that use a custom program.")?;

    let source = match (lab::lab_path(&[target.to_owned()]), old_program.source.module()) {
        (Some(folder), Some(old_module)) => rebuild_lab(folder, old_module)?,
        (None, None) => files::read_program(Path::new(target))?,
        (None, Some(_)) => {
            bail!("This run uses Go, but {target} isn't a folder containing Go code.");
        }
        (Some(_), None) => {
            bail!("This run uses JavaScript, but {target} isn't a JavaScript file.");
        }
    };

    playground.apply_and_finish(Input::Program(Program { source, ..old_program }))?;
    Ok(OpenedRun::Run(playground))
}

/// Builds the lab's current code, and sets it up to run with the same options as `old`.
fn rebuild_lab(folder: &Path, old: ModuleRef) -> Result<Source> {
    let LoadedLab { module, survey } = LoadedLab::open(folder)?;
    let new = survey.program;
    ensure!(
        (old.part == Part::LinKv) == (new.part == Part::LinKv),
        "This run can't be replayed against {}, because one uses the Maelstrom protocol and the \
         other is a Raft lab.",
        folder.display()
    );

    // Changed code may number its log entries differently, but a run that was checked without its
    // log stays that way.
    let keeps_numbering = old.digest == new.digest || old.numbering.has_no_log;
    let numbering = if keeps_numbering { old.numbering } else { new.numbering };

    kvorum_lab::cache_module(&module, new);
    Ok(ModuleRef { digest: new.digest, numbering, ..old }.source())
}
