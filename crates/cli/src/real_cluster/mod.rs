//! Real processes from the command line: those of [`etcd`] and of any program ([`nodes`]). This
//! file runs scripts on both, in real time.

pub(super) mod etcd;
pub(crate) mod fault_injection;
pub(super) mod nodes;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;

use anyhow::{Context, Result};
use kvorum_process::live::{Live, read_script, run_script};
use kvorum_process::system::interrupt;
use kvorum_process::system::scratch::Scratch;
use kvorum_script::Command;
use kvorum_trace::format::System;

use super::files;
use super::files::output::OutputOption;
use super::output::{bad, good, report_error, say};
use super::report::scripts::{ScriptOutcome, ScriptTally};

/// Where the recordings of scripts go.
#[derive(Clone, Copy)]
pub(crate) enum SaveTarget<'a> {
    Nowhere,
    File(&'a Path),
    /// One file per script, named after it.
    Folder(&'a Path),
}

/// Runs each script on a new cluster, and reports failures. `start` gets a fresh data folder below
/// `folder`, and the number of nodes if the script specifies it.
pub(super) async fn run_scripts<L: Live>(
    files: &[PathBuf],
    save: SaveTarget<'_>,
    system: System,
    folder: &Path,
    start: impl AsyncFn(PathBuf, Option<u32>) -> Result<Arc<L>>,
) -> Result<ExitCode> {
    let mut tally = ScriptTally::default();
    for file in files {
        let text = match files::script(file) {
            Ok(text) => text,
            Err(why) => {
                report_error(format_args!("{}: {why:#}", file.display()));
                tally.add(ScriptOutcome::Unreadable);
                continue;
            }
        };

        say!("{}", file.display());
        let done = match read_script(&text, system) {
            Err(why) => Err(why),
            Ok(script) => {
                let nodes = match script.commands().front() {
                    Some((_, Command::Cluster(config, _))) => Some(config.nodes),
                    _ => None,
                };
                let data = Scratch::below(folder)?;
                let starting = start(data.path().join("data"), nodes);
                let Some(cluster) = unless_interrupted(starting).await.transpose()? else { break };

                let running = run_script(Arc::clone(&cluster), &text, |line| say!("  {line}"));
                let done = unless_interrupted(running).await;
                cluster.end().await;
                if let Some(into) = save.file_for(file) {
                    OutputOption::Save.write(&into, [cluster.journal().trace()])?;
                }

                let Some(done) = done else { break };
                done
            }
        };
        tally.add(if done.is_ok() { ScriptOutcome::Passed } else { ScriptOutcome::Failed });
        match done {
            Ok(()) => say!("  {}\n", good("ok")),
            Err(error) => say!("  {}: {}: {error:#}\n", bad("FAILED"), file.display()),
        }
    }
    say!("{}", tally.summary(files));
    Ok(tally.exit_status(files))
}

/// Returns the result of `work`, or `None` after Ctrl-C.
async fn unless_interrupted<T>(work: impl Future<Output = T>) -> Option<T> {
    let result = tokio::select! {
        result = work => result,
        () = interrupt::requested() => return None,
    };
    // Ctrl-C also kills a node that's too new to have left the terminal's process group, and the
    // script isn't to blame for that.
    if interrupt::is_requested() { None } else { Some(result) }
}

impl<'a> SaveTarget<'a> {
    /// Creates the folder, and checks the file that each script gets in it.
    pub(crate) fn in_folder(folder: &'a Path, scripts: &[PathBuf]) -> Result<Self> {
        fs::create_dir_all(folder)
            .with_context(|| format!("Couldn't create the folder {}", folder.display()))?;
        let target = Self::Folder(folder);
        for file in scripts.iter().filter_map(|script| target.file_for(script)) {
            OutputOption::Save.check(&file, scripts)?;
        }
        Ok(target)
    }

    fn file_for(self, script: &Path) -> Option<PathBuf> {
        match self {
            Self::Nowhere => None,
            Self::File(file) => Some(file.to_path_buf()),
            Self::Folder(folder) => {
                let name = script.file_stem().unwrap_or_default().to_string_lossy();
                Some(folder.join(format!("{name}.trace")))
            }
        }
    }
}
