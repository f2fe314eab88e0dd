//! `--program` of `kvorum open` and `kvorum replay`: the actions of a saved run, on the code as it
//! is after a fix.

use std::path::Path;

use anyhow::{Context, Result, bail, ensure};
use kvorum_playground::{Input, Program};
use kvorum_sim::program::Source;
use kvorum_sim::program::module::{ModuleRef, Part};

use crate::files;
use crate::files::lab::{self, LoadedLab};
use crate::files::saved_run::OpenedRun;

/// Plays the run again, up to the same time, with the program that `target` names.
pub(crate) fn apply(run: OpenedRun, target: Option<&str>) -> Result<OpenedRun> {
    let Some(target) = target else { return Ok(run) };
    let OpenedRun::Run(mut playground) = run else {
        bail!("--program can't be used with a trace, because it needs a run's actions to replay.");
    };
    let own = playground
        .program()
        .context("--program only works with runs that use a custom program.")?;
    let source = match (lab::target(&[target.to_owned()]), own.source.module()) {
        (Some(folder), Some(module)) => built(folder, module)?,
        (None, None) => files::program(Path::new(target))?,
        (None, Some(_)) => {
            bail!("This run uses Go, but {target} isn't a folder containing Go code.");
        }
        (Some(_), None) => {
            bail!("This run uses JavaScript, but {target} isn't a JavaScript file.");
        }
    };
    let input = Input::Program(Program { source, ..own });
    playground.apply_and_finish(input)?;
    Ok(OpenedRun::Run(playground))
}

/// The lab as it is now, run in the same way as `own`.
fn built(folder: &Path, own: ModuleRef) -> Result<Source> {
    let LoadedLab { module, survey } = LoadedLab::open(folder)?;
    let new = survey.program;
    ensure!(
        (own.part == Part::LinKv) == (new.part == Part::LinKv),
        "This run can't be replayed against {}, because one uses the Maelstrom protocol and the \
         other is a Raft lab.",
        folder.display()
    );
    let is_same = own.digest == new.digest || own.numbering.has_no_log;
    let numbering = if is_same { own.numbering } else { new.numbering };
    kvorum_lab::keep_module(&module, new);
    Ok(ModuleRef { digest: new.digest, numbering, ..own }.source())
}
