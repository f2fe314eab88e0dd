//! `kvorum dump`, which prints every key and value in a store, as one JSON object per line.

use std::path::Path;
use std::process::ExitCode;

use anyhow::{Context, Result, anyhow, bail, ensure};
use axum::http::Method;
use kvorum_api::{ListedEntry, Listing};
use kvorum_playground::{Playground, RUN_MARK};
use kvorum_server::{DataFolder, ReplayError, Salvage};

use super::client::{StoreClient, block_on};
use super::{ClientArgs, backup};
use crate::files::data_folder::{JOURNAL, is_data_folder};
use crate::files::output::OutputOption;
use crate::files::output_flag::OutputArgs;
use crate::files::saved_run::OpenedRun;
use crate::files::{saved_modules, saved_run};
use crate::output::exit::{CommandResult, exit_code};
use crate::output::{note, say};
use crate::system::isolation::isolate;

/// Dumps the store in `source`, which is a server's address, a data folder, or a saved run.
pub(crate) fn dump(source: &str, connection: &ClientArgs, output: &OutputArgs) -> CommandResult {
    // A link to a run looks like an address too, and so can a file's name.
    let is_server = StoreClient::is_address(source)
        && !source.contains(RUN_MARK)
        && !Path::new(source).exists();
    if is_server {
        let client = StoreClient::new(source, connection)?;
        return redirect(client.address(), output, || dump_server(&client, output));
    }

    // A run can contain a custom program, so replay it in a worker process.
    isolate(1, || exit_code(redirect(&canonical(source), output, || dump_run(source, output))))
}

/// Saves what `command` prints as a backup of `source`, if there's a file for it.
fn redirect(
    source: &str,
    output: &OutputArgs,
    command: impl FnOnce() -> CommandResult,
) -> CommandResult {
    output.redirect_to(command, |file, dump| backup::save(file, dump, source, output))
}

/// Spells a folder or a file the same way from any working directory. A link stays as it is.
fn canonical(source: &str) -> String {
    let path = Path::new(source).canonicalize();
    let path = path.map_or(source.into(), |path| path.to_string_lossy().into_owned());
    data_folder_of(&path).map_or(path.clone(), |folder| folder.to_string_lossy().into_owned())
}

fn dump_server(client: &StoreClient, output: &OutputArgs) -> CommandResult {
    let url = client.address();
    let lines = block_on(client.send(Method::GET, "/dump", String::new()))?;
    let lines =
        str::from_utf8(&lines).with_context(|| format!("{url} didn't send a valid dump"))?;
    print_lines(lines, output);
    Ok(ExitCode::SUCCESS)
}

/// Prints a dump with exactly one final newline, or nothing at all if it's empty.
fn print_lines(lines: &str, output: &OutputArgs) {
    let lines = lines.trim_end();
    if lines.is_empty() {
        return;
    }

    // Windows PowerShell can garble non-ASCII text on its way through standard output.
    if cfg!(windows) && output.file().is_none() {
        say!("{}", escape_non_ascii(lines));
    } else {
        say!("{lines}");
    }
}

/// Rewrites JSON with `\u` escapes, which every code page leaves intact. There's no need to parse
/// it, because JSON only allows non-ASCII characters inside strings.
fn escape_non_ascii(json: &str) -> String {
    let mut escaped = String::with_capacity(json.len());
    for unit in json.encode_utf16() {
        match u8::try_from(unit) {
            Ok(byte) if byte.is_ascii() => escaped.push(byte.into()),
            _ => escaped += &format!("\\u{unit:04x}"),
        }
    }
    escaped
}

/// Dumps the store as it was at the end of a saved run, or of the run in a data folder.
fn dump_run(source: &str, output: &OutputArgs) -> CommandResult {
    let Some(playground) = replay_to_end(source)? else {
        note!("warning: {source} has no {JOURNAL} and no record of a write, so the dump is empty.");
        return Ok(ExitCode::SUCCESS);
    };
    if let Some(warning) = saved_run::divergence_warning(&playground) {
        note!("{warning}");
    }

    let response = playground.list(&Listing::Dump);
    ensure!(response.is_success(), "{source}: {}.", response.into_text());
    print_lines(&response.into_text(), output);
    Ok(ExitCode::SUCCESS)
}

/// Dumps the keys that can still be recovered from a damaged data folder (`--salvage`). The exit
/// status is 1 if anything may be missing.
pub(crate) fn salvage(source: &str, output: &OutputArgs) -> CommandResult {
    isolate(1, || {
        exit_code(redirect(&canonical(source), output, || salvage_folder(source, output)))
    })
}

fn salvage_folder(source: &str, output: &OutputArgs) -> CommandResult {
    let folder = data_folder_of(source).with_context(|| no_cluster_message(source))?;
    let salvage = Salvage::read(folder)?.with_context(|| no_cluster_message(source))?;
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

    let entries = entries.iter().map(ListedEntry::of);
    print_lines(&entries.map(ListedEntry::to_dump_line).collect::<String>(), output);
    for loss in &losses {
        note!("{loss}");
    }
    Ok(if losses.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Returns the folder that `source` refers to, either directly or by naming the journal inside it.
fn data_folder_of(source: &str) -> Option<&Path> {
    let path = Path::new(source);
    if path.ends_with(JOURNAL) { path.parent() } else { path.is_dir().then_some(path) }
}

fn no_cluster_message(source: &str) -> String {
    format!("{source} doesn't contain a cluster. Specify a folder created by `kvorum --data`.")
}

/// Replays the whole run in a data folder, a file, or a link. Returns `None` for a data folder
/// that has never been written to.
fn replay_to_end(source: &str) -> Result<Option<Playground>> {
    if let Some(folder) = data_folder_of(source) {
        return replay_data_folder(folder, source);
    }

    let to_end = true;
    match saved_run::open(source, to_end)? {
        OpenedRun::Run(playground) => Ok(Some(*playground)),
        OpenedRun::Trace(_) => bail!(
            "A trace doesn't contain the whole store. Specify a data folder, a saved run, or a \
             server instead."
        ),
    }
}

/// Replays the journal in `folder`. Errors refer to the folder as `source`, as the user typed it.
fn replay_data_folder(folder: &Path, source: &str) -> Result<Option<Playground>> {
    let Some(run) = DataFolder::read(folder)? else {
        ensure!(is_data_folder(Path::new(source)), no_cluster_message(source));
        return Ok(None);
    };

    saved_modules::load(&run.archive)?;
    kvorum_server::replay(run).map(Some).map_err(|error| match error {
        ReplayError::MissingProgram => {
            anyhow!("Couldn't find the program used by the cluster in {source}.")
        }
        ReplayError::Rejected(_) => anyhow!("{source}: {error}."),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn escaped_json_is_ascii_and_means_the_same() {
        assert_eq!(escape_non_ascii(r#"{"key":"Zü😀"}"#), r#"{"key":"Z\u00fc\ud83d\ude00"}"#);
    }
}
