//! `kvorum dump`.

use std::path::Path;
use std::process::ExitCode;

use anyhow::{Context, Result, anyhow, bail, ensure};
use axum::http::Method;
use kvorum_playground::{Playground, RUN_MARK, ServedStore};
use kvorum_script::Listing;
use kvorum_server::{DataFolder, ReplayError, Salvage};

use super::TokenArgs;
use super::client::{StoreClient, block_on};
use super::code_pages::escape_non_ascii;
use crate::files::data_folder::{JOURNAL, has_lock_but_no_journal};
use crate::files::output::OutputOption;
use crate::files::output_flag::OutputArgs;
use crate::files::saved_run::OpenedRun;
use crate::files::{saved_modules, saved_run};
use crate::output::exit::{CommandResult, exit_code};
use crate::output::{note, say};
use crate::system::isolation::isolate;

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
    if let Some(warning) = saved_run::difference(&playground) {
        note!("{warning}");
    }
    let answer = playground.list(&Listing::Dump);
    ensure!(answer.status == 200, "{source}: {}.", answer.body);
    print_lines(&answer.body, output);
    Ok(ExitCode::SUCCESS)
}

/// Prints the intact keys of a folder. The exit status is 1 if anything may be missing.
pub(crate) fn salvage(source: &str, output: &OutputArgs) -> CommandResult {
    isolate(1, || exit_code(output.redirect(|| salvage_folder(source, output))))
}

fn salvage_folder(source: &str, output: &OutputArgs) -> CommandResult {
    let salvage = folder_of(source).map_or(Ok(None), Salvage::read)?;
    let salvage = salvage.with_context(|| no_cluster(source))?;
    if let Some(run) = salvage.run() {
        saved_modules::load(&run.archive)?;
    }
    let (entries, losses) = salvage.finish();

    // Adding `--salvage` to a backup command that has failed mustn't destroy the last good backup.
    if !losses.is_empty()
        && let Some(file) = output.file()
    {
        OutputOption::Output
            .check_contents(file, |_| bail!("it may contain keys that couldn't be salvaged"))?;
    }

    let entries = entries.iter().map(|(key, value)| (key.as_str(), value.as_str()));
    print_lines(&Listing::Dump.of(entries).body, output);
    for loss in &losses {
        note!("{loss}");
    }
    Ok(if losses.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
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
fn open(source: &str) -> Result<Playground> {
    let Some(folder) = folder_of(source) else {
        return match saved_run::open(source, true)? {
            OpenedRun::Run(playground) => Ok(*playground),
            OpenedRun::Trace(_) => {
                bail!(
                    "A trace doesn't contain the whole store. Specify a data folder, a saved run, \
                     or a server instead."
                )
            }
        };
    };
    let run = DataFolder::read(folder)?.with_context(|| no_cluster(source))?;
    saved_modules::load(&run.archive)?;
    kvorum_server::replay(run).map_err(|why| match why {
        ReplayError::MissingProgram => {
            anyhow!("Couldn't find the program used by the cluster in {source}.")
        }
        ReplayError::Rejected(_) => anyhow!("{source}: {why}."),
    })
}
