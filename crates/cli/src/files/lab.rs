//! Turns a folder of Go, or a saved module, into a program that the nodes can run.

use std::fs;
use std::io::Read;
use std::path::Path;

use anyhow::{Context, Error, Result, bail, ensure};
use kvorum_go::{MAX_MODULE_BYTES, Module};
use kvorum_lab::{BuiltModule, Lab, Survey};
use kvorum_sim::program::module::{ModuleRef, Part};

use crate::output::{Progress, note};

const NO_HOOKS: &str = "Kvorum can't instrument this code, so failures may be reported without \
    line numbers";

/// A module that is loaded, and what a calm run has shown of it.
pub(crate) struct LoadedLab {
    pub(crate) module: Module,
    pub(crate) survey: Survey,
}

/// The folder of Go or the module that a command's target names; `None` if it is a program to
/// start.
pub(crate) fn target(words: &[String]) -> Option<&Path> {
    let [word] = words else { return None };
    let path = Path::new(word);
    if path.is_file() && path.extension().is_some_and(|extension| extension == "go") {
        let folder =
            path.parent().filter(|parent| *parent != Path::new("")).unwrap_or(Path::new("."));
        return Lab::find(folder).is_ok().then_some(folder);
    }
    // A folder may have the name of the program that is meant.
    let is_lab = (path.is_dir() && word != "etcd")
        || path.extension().is_some_and(|extension| extension == "wasm");
    is_lab.then_some(path)
}

/// Refuses a part for a target that is no lab, and a part without its flag.
pub(crate) fn refuse_part(words: &[String], part: Option<Part>) -> Result<()> {
    match words {
        [word] if part.is_some() && !Path::new(word).exists() => {
            bail!("The folder {word} doesn't exist.")
        }
        [folder, part] if Path::new(folder).is_dir() && read_part(part).is_ok() => {
            bail!("To choose a part of the lab, use --part {part}")
        }
        _ if part.is_some() => bail!("--part only applies to a folder containing a Go lab."),
        _ => Ok(()),
    }
}

/// The surveyed program with the part of `--part` and the nodes of `--node-count`, if these are
/// given.
pub(crate) fn program_of(
    survey: &Survey,
    part: Option<Part>,
    node_count: Option<u32>,
) -> Result<ModuleRef> {
    let program = survey.program;
    ensure!(
        part.is_none() || program.part != Part::LinKv,
        "--part doesn't apply to Maelstrom programs. Run the command without it."
    );
    ensure!(
        node_count.is_none() || program.part == Part::LinKv,
        "--node-count only applies to Maelstrom programs. For a lab, use --nodes."
    );
    ensure!(
        part != Some(Part::Snapshots) || !survey.predates_snapshots,
        "This lab has no part D because its ApplyMsg is missing SnapshotValid, Snapshot, \
         SnapshotTerm, or SnapshotIndex. Use --part C instead."
    );
    let node_count = node_count.or(program.node_count);
    Ok(ModuleRef { part: part.unwrap_or(program.part), node_count, ..program })
}

impl LoadedLab {
    pub(crate) fn open(target: &Path) -> Result<Self> {
        let progress = Progress::begin();
        let module = if target.is_dir() {
            let lab = Lab::find(target)?;
            progress.say(format_args!("building {}", lab.package().display()));
            let BuiltModule { module, has_hooks } = kvorum_lab::build(&lab)?;
            if !has_hooks {
                note!("note: {NO_HOOKS}");
            }
            module
        } else {
            read_module(target)?
        };
        progress.say(format_args!("compiling it for this machine"));
        kvorum_lab::load(&module)?;
        Ok(Self { survey: Survey::of(&module)?, module })
    }
}

fn read_module(file: &Path) -> Result<Module> {
    let mut bytes = Vec::new();
    let read = |file: fs::File| file.take(MAX_MODULE_BYTES as u64 + 1).read_to_end(&mut bytes);
    fs::File::open(file)
        .and_then(read)
        .with_context(|| format!("{} can't be read", file.display()))?;
    Module::read(&bytes).map_err(Error::msg).with_context(|| file.display().to_string())
}

/// Parses `--part`: the lab's letter, with or without the lab's number.
pub(crate) fn read_part(text: &str) -> Result<Part> {
    let letter = text.strip_prefix(['2', '3']).unwrap_or(text);
    let part = Part::OF_LAB.into_iter().find(|part| part.name().eq_ignore_ascii_case(letter));
    part.context(
        "expected A for elections, B for the log, C for persistence, or D for snapshots. You can \
         also include the lab number, as in 3A or 2A",
    )
}
