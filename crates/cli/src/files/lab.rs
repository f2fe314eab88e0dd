//! Turns a folder of Go code, or a saved module, into a program that the nodes can run.

use std::fs::File;
use std::io::Read;
use std::path::Path;

use anyhow::{Context, Error, Result, bail, ensure};
use kvorum_go::{MAX_MODULE_BYTES, Module};
use kvorum_lab::{BuiltModule, Lab, Survey};
use kvorum_sim::program::module::{ModuleRef, Part};

use crate::output::{Progress, note};

const NO_HOOKS_NOTE: &str = "Kvorum can't instrument this code, so failures may be reported \
    without line numbers";

/// A Go module that's ready to run, along with what its survey found out, such as how many parts of
/// the lab it implements.
pub(crate) struct LoadedLab {
    pub(crate) module: Module,
    pub(crate) survey: Survey,
}

/// Returns the Go folder or `.wasm` module that a command's arguments name, or `None` if they're a
/// program to start instead. A `.go` file stands for the lab that it's in.
pub(crate) fn lab_path(words: &[String]) -> Option<&Path> {
    let [word] = words else { return None };
    let path = Path::new(word);
    let has_extension = |wanted: &str| path.extension().is_some_and(|actual| actual == wanted);

    if path.is_file() && has_extension("go") {
        let folder =
            path.parent().filter(|parent| *parent != Path::new("")).unwrap_or(Path::new("."));
        return Lab::find(folder).is_ok().then_some(folder);
    }

    // `etcd` always means the program, even if there's a folder with that name.
    let is_lab = (path.is_dir() && word != "etcd") || has_extension("wasm");
    is_lab.then_some(path)
}

/// Rejects attempts to choose a part of a lab when `words` don't name a lab. That covers `--part`
/// itself, and a part given without its flag, as in `kvorum test raft 3A`.
pub(crate) fn reject_stray_part(words: &[String], part: Option<Part>) -> Result<()> {
    match words {
        [folder] if part.is_some() && !Path::new(folder).exists() => {
            bail!("The folder {folder} doesn't exist.")
        }
        [folder, part_name] if Path::new(folder).is_dir() && parse_part(part_name).is_ok() => {
            bail!("To choose a part of the lab, use --part {part_name}")
        }
        _ if part.is_some() => bail!("--part only applies to a folder containing a Go lab."),
        _ => Ok(()),
    }
}

/// Applies `--part` and `--node-count` to the surveyed program. Fails if either option doesn't make
/// sense for that program.
pub(crate) fn apply_options(
    survey: &Survey,
    part: Option<Part>,
    node_count: Option<u32>,
) -> Result<ModuleRef> {
    let program = survey.program;
    let is_maelstrom = program.part == Part::LinKv;
    ensure!(
        part.is_none() || !is_maelstrom,
        "--part doesn't apply to Maelstrom programs. Run the command without it."
    );
    ensure!(
        node_count.is_none() || is_maelstrom,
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
    /// Builds a folder of Go code or reads a saved module, and then loads and surveys the result.
    pub(crate) fn open(target: &Path) -> Result<Self> {
        let progress = Progress::begin();
        let module = if target.is_dir() {
            let lab = Lab::find(target)?;
            progress.say(format_args!("building {}", lab.package().display()));
            let BuiltModule { module, has_hooks } = kvorum_lab::build(&lab)?;
            if !has_hooks {
                note!("note: {NO_HOOKS_NOTE}");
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

/// Reads a saved module. It stops one byte past the size limit, which is enough for
/// [`Module::read`] to reject the file.
fn read_module(file: &Path) -> Result<Module> {
    let mut bytes = Vec::new();
    File::open(file)
        .and_then(|reader| reader.take(MAX_MODULE_BYTES as u64 + 1).read_to_end(&mut bytes))
        .with_context(|| format!("{} can't be read", file.display()))?;
    Module::read(&bytes).map_err(Error::msg).with_context(|| file.display().to_string())
}

/// Parses the value of `--part`, which is a letter with an optional lab number, as in `A` or `3A`.
pub(crate) fn parse_part(text: &str) -> Result<Part> {
    let letter = text.strip_prefix(['2', '3']).unwrap_or(text);
    let part = Part::OF_LAB.into_iter().find(|part| part.name().eq_ignore_ascii_case(letter));
    part.context(
        "expected A for elections, B for the log, C for persistence, or D for snapshots. You can \
         also include the lab number, as in 3A or 2A",
    )
}
