//! `kvorum dump`.

use std::path::Path;
use std::process::ExitCode;

use axum::http::Method;
use kvorum_playground::{Playground, RUN_MARK, ServedStore};
use kvorum_script::Listing;
use kvorum_server::{DataFolder, ReplayError, Salvage};

use super::TokenArgs;
use super::client::{StoreClient, block_on};
use crate::isolation::isolate;
use crate::output::{print, say};
use crate::replay::{self, OpenedRun};
use crate::{CommandResult, exit_code, saved_modules};

pub(crate) fn dump(source: &str, token: &TokenArgs) -> CommandResult {
    if StoreClient::is_address(source) && !source.contains(RUN_MARK) && !Path::new(source).exists()
    {
        let lines =
            block_on(StoreClient::new(source, token)?.ask(Method::GET, "/dump", String::new()))?;
        print(format_args!("{}", String::from_utf8_lossy(&lines)));
        return Ok(ExitCode::SUCCESS);
    }
    // A run can contain a program.
    isolate(1, || exit_code(dump_run(source)))
}

fn dump_run(source: &str) -> CommandResult {
    let playground = open(source)?;
    if let Some(warning) = replay::difference(&playground) {
        eprintln!("{warning}");
    }
    let answer = playground.list(&Listing::Dump);
    if answer.status != 200 {
        return Err(format!("{source}: {}.", answer.body));
    }
    if !answer.body.is_empty() {
        say!("{}", answer.body);
    }
    Ok(ExitCode::SUCCESS)
}

/// Prints the intact keys of a folder. The exit status is 1 if anything may be missing.
pub(crate) fn salvage(source: &str) -> CommandResult {
    isolate(1, || exit_code(salvage_folder(source)))
}

fn salvage_folder(source: &str) -> CommandResult {
    let salvage = folder_of(source).map_or(Ok(None), Salvage::read);
    let salvage = salvage.map_err(|why| why.to_string())?.ok_or_else(|| no_cluster(source))?;
    if let Some(run) = salvage.run() {
        saved_modules::load(&run.archive)?;
    }
    let (entries, losses) = salvage.finish();
    if !entries.is_empty() {
        let entries = entries.iter().map(|(key, value)| (key.as_str(), value.as_str()));
        say!("{}", Listing::Dump.of(entries).body);
    }
    for loss in &losses {
        eprintln!("{loss}");
    }
    Ok(if losses.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// The data folder that is named, also by its journal.
fn folder_of(source: &str) -> Option<&Path> {
    let path = Path::new(source);
    if path.ends_with("run.journal") { path.parent() } else { path.is_dir().then_some(path) }
}

fn no_cluster(source: &str) -> String {
    format!("{source} doesn't contain a cluster. Specify a folder created by `kvorum --data`.")
}

/// The cluster at the end of its run.
fn open(source: &str) -> Result<Playground, String> {
    let Some(folder) = folder_of(source) else {
        return match replay::open(source, true)? {
            OpenedRun::Run(playground) => Ok(*playground),
            OpenedRun::Trace(_) => {
                Err("A trace doesn't contain the whole store. Specify a data folder, a saved run, \
                     or a server instead."
                    .into())
            }
        };
    };
    let Some(run) = DataFolder::read(folder).map_err(|why| why.to_string())? else {
        return Err(no_cluster(source));
    };
    saved_modules::load(&run.archive)?;
    kvorum_server::replay(run).map_err(|why| match why {
        ReplayError::MissingProgram => {
            format!("Couldn't find the program used by the cluster in {source}.")
        }
        ReplayError::Rejected(_) => format!("{source}: {why}."),
    })
}
