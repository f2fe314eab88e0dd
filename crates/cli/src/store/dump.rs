//! `kvorum dump`.

use std::io::ErrorKind;
use std::path::Path;
use std::process::ExitCode;

use axum::http::Method;
use kvorum_playground::{Playground, RUN_MARK, ServedStore};
use kvorum_script::Listing;
use kvorum_server::{DataFolder, ReplayError, Salvage};

use super::TokenArgs;
use super::client::{StoreClient, block_on};
use super::code_pages::escape_non_ascii;
use crate::isolation::isolate;
use crate::output::{note, say};
use crate::output_file::OutputOption;
use crate::redirect::OutputArgs;
use crate::replay::{self, OpenedRun};
use crate::{CommandResult, exit_code, saved_modules};

const JOURNAL: &str = "run.journal";
const LOCK: &str = "lock";

pub(crate) fn dump(source: &str, token: &TokenArgs, output: &OutputArgs) -> CommandResult {
    if StoreClient::is_address(source) && !source.contains(RUN_MARK) && !Path::new(source).exists()
    {
        return output.redirect(|| dump_server(source, token, output));
    }

    // A run can contain a program.
    isolate(1, || exit_code(output.redirect(|| dump_run(source, output))))
}

fn dump_server(url: &str, token: &TokenArgs, output: &OutputArgs) -> CommandResult {
    let client = StoreClient::new(url, token)?;
    let lines = block_on(client.ask(Method::GET, "/dump", String::new()))?;
    print_lines(&String::from_utf8_lossy(&lines), output);
    Ok(ExitCode::SUCCESS)
}

fn print_lines(lines: &str, output: &OutputArgs) {
    let lines = lines.trim_end();
    if lines.is_empty() {
        return;
    }

    if cfg!(windows) && output.file().is_none() {
        say!("{}", escape_non_ascii(lines));
    } else {
        say!("{lines}");
    }
}

fn dump_run(source: &str, output: &OutputArgs) -> CommandResult {
    if has_lock_but_no_journal(Path::new(source)) {
        note!(
            "warning: {source} has no {JOURNAL}, so the dump is empty. That's normal if the store \
             hasn't had any requests yet. Otherwise, its journal has been moved or deleted."
        );
        return Ok(ExitCode::SUCCESS);
    }

    let playground = open(source)?;
    if let Some(warning) = replay::difference(&playground) {
        note!("{warning}");
    }
    let answer = playground.list(&Listing::Dump);
    if answer.status != 200 {
        return Err(format!("{source}: {}.", answer.body));
    }
    print_lines(&answer.body, output);
    Ok(ExitCode::SUCCESS)
}

/// Prints the intact keys of a folder. The exit status is 1 if anything may be missing.
pub(crate) fn salvage(source: &str, output: &OutputArgs) -> CommandResult {
    isolate(1, || exit_code(output.redirect(|| salvage_folder(source, output))))
}

fn salvage_folder(source: &str, output: &OutputArgs) -> CommandResult {
    let salvage = folder_of(source).map_or(Ok(None), Salvage::read);
    let salvage = salvage.map_err(|why| why.to_string())?.ok_or_else(|| no_cluster(source))?;
    if let Some(run) = salvage.run() {
        saved_modules::load(&run.archive)?;
    }
    let (entries, losses) = salvage.finish();

    // Adding `--salvage` to a backup command that has failed mustn't destroy the last good backup.
    if !losses.is_empty()
        && let Some(file) = output.file()
    {
        OutputOption::Output
            .check_contents(file, |_| Err("it may contain keys that couldn't be salvaged"))?;
    }

    let entries = entries.iter().map(|(key, value)| (key.as_str(), value.as_str()));
    print_lines(&Listing::Dump.of(entries).body, output);
    for loss in &losses {
        note!("{loss}");
    }
    Ok(if losses.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

pub(crate) fn is_data_folder(folder: &Path) -> bool {
    folder.join(JOURNAL).is_file() || has_lock_but_no_journal(folder)
}

pub(crate) fn is_journal_or_lock(file: &Path) -> bool {
    let has_reserved_name = file.ends_with(JOURNAL) || file.ends_with(LOCK);
    has_reserved_name && file.parent().is_some_and(is_data_folder)
}

/// A server creates its lock when it starts, but doesn't write a journal until its first request.
/// A new store therefore looks the same as one whose journal was deleted.
fn has_lock_but_no_journal(folder: &Path) -> bool {
    // If the journal is a dangling link, the data is missing rather than empty.
    let journal = folder.join(JOURNAL).symlink_metadata();
    folder.join(LOCK).is_file() && journal.is_err_and(|error| error.kind() == ErrorKind::NotFound)
}

/// The data folder that is named, also by its journal.
fn folder_of(source: &str) -> Option<&Path> {
    let path = Path::new(source);
    if path.ends_with(JOURNAL) { path.parent() } else { path.is_dir().then_some(path) }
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
