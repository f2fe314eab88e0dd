//! `kvorum import` merges the logs of a cluster's nodes into one trace, and checks it.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, anyhow, bail};
use clap::Args;
use kvorum_determinism::text::counts::{counted, grouped};
use kvorum_import::{
    Import, ImportError, JSON_LAYOUT_HINT, LogFile, Omissions, Options, Patterns,
    WHOLE_SECONDS_NOTE,
};
use kvorum_raft::store::Word;
use kvorum_trace::format::{MAX_TRACE_BYTES, TraceError};
use kvorum_trace::{Dialect, Observation, TraceEvent, format};

use crate::files;
use crate::files::hints::{FileKind, import_folder_error, wrong_command_hint};
use crate::files::output::OutputOption;
use crate::output::exit::CommandResult;
use crate::output::{note, print, quoted};
use crate::report::run::Report;

const BYTES_PER_MIB: u64 = 1 << 20;

/// The limit for all files together. An import needs up to ten times as much memory.
const MAX_LOG_MIB: u64 = 512;
const MAX_LOG_BYTES: u64 = MAX_LOG_MIB * BYTES_PER_MIB;

/// The summary lists up to this many of the runs that weren't imported.
const MAX_LISTED_RUNS: usize = 5;

const COMPRESSED_EXTENSIONS: [&str; 4] = ["gz", "xz", "zst", "zip"];

/// The arguments of `kvorum import`.
#[derive(Args)]
pub(crate) struct ImportArgs {
    /// The logs or traces to import, all from the same cluster. Each file can contain the output of
    /// one node or of several
    #[arg(required = true)]
    files: Vec<PathBuf>,
    /// A file of patterns that tell Kvorum how to parse your log format
    #[arg(long, value_name = "FILE")]
    patterns: Option<PathBuf>,
    /// A file that maps the names in your program's JSON messages to the ones Raft uses. You only
    /// need this if your names are nonstandard
    #[arg(long, value_name = "FILE", conflicts_with = "patterns")]
    mapping: Option<PathBuf>,
    /// Which run to import if the files contain more than one, counting from 1. The default is the
    /// first run that fails, or the last run if none fail
    #[arg(long, value_name = "NUMBER")]
    run: Option<usize>,
    /// Check the logs as those of a single Raft group. You need this only for a program that embeds
    /// etcd's raft library, because such a program may run several groups with the same node IDs
    #[arg(long)]
    one_group: bool,
    /// Save the trace to this file, which you can open in the app. The default is a new file named
    /// imported.trace, or imported-2.trace and so on if that name is taken
    #[arg(long, value_name = "FILE")]
    save: Option<PathBuf>,
    /// Print the result as a JSON object, in the same format that `kvorum replay` uses for traces
    #[arg(long)]
    json: bool,
}

/// Saves the trace, prints a summary, and exits with the status of its checks.
pub(crate) fn import(args: &ImportArgs) -> CommandResult {
    if let Some(file) = &args.save {
        let inputs = args.files.iter().chain(&args.patterns).chain(&args.mapping);
        OutputOption::Save.check(file, inputs)?;
    }

    let (import, summary) = import_logs(args)?;
    let events = import.into_trace();
    let saved_file = save_trace(&events, args.save.as_deref())?;
    let saved_message = saved_message(saved_file.as_deref());

    let report = Report::new(Observation::of_events(events)?.at_end());
    if !args.json {
        print(format_args!("{summary}{saved_message}\n\n"));
    } else if saved_file.is_none() || args.save.is_none() {
        note!("{saved_message}");
    }
    let status = report.conclude(args.json);

    // The report is worth having on its own, but a missing file that the user asked for is an error.
    if let (Some(file), None) = (&args.save, saved_file) {
        bail!("{} wasn't saved, because {}.", file.display(), TraceError::TooLong);
    }
    Ok(status)
}

/// Reads and merges the logs. Returns the result, along with a summary of what was understood.
fn import_logs(args: &ImportArgs) -> Result<(Import, String)> {
    let patterns = match &args.patterns {
        Some(file) => Some(files::parse(file, Patterns::parse)?),
        None => None,
    };
    let dialect = match &args.mapping {
        Some(file) => files::parse(file, Dialect::read)?,
        None => Dialect::default(),
    };
    let options = Options { patterns, dialect, run: args.run, is_one_group: args.one_group };

    check_total_size(&args.files)?;
    let texts = read_logs(&args.files)?;
    let logs: Vec<_> = texts.iter().map(|(name, text)| LogFile { name, text }).collect();

    let (mut import, omissions) = kvorum_import::import_with_omissions(&logs, &options)
        .map_err(|error| anyhow!(explain_error(&error, args, &logs)))?;
    if omissions.lacks_fractions {
        import.notes.push(WHOLE_SECONDS_NOTE.to_string());
    }

    let summary = summarize(&import, &omissions, &logs);
    Ok((import, summary))
}

/// Rejects files that are too large, without having to read them.
fn check_total_size(files: &[PathBuf]) -> Result<()> {
    let total_bytes: u64 = files
        .iter()
        .filter_map(|file| fs::metadata(file).ok())
        .map(|metadata| metadata.len())
        .sum();
    if total_bytes > MAX_LOG_BYTES {
        let size = format!("{} MiB", grouped(total_bytes.div_ceil(BYTES_PER_MIB)));
        bail!(too_large_message(&size));
    }
    Ok(())
}

fn too_large_message(size: &str) -> String {
    format!(
        "The logs total {size}, but Kvorum can import at most {MAX_LOG_MIB} MiB. Trim them to the \
         period you're interested in, for example with `journalctl --since` and `--until`."
    )
}

/// Returns the name and text of each file. The size limit is enforced again here, because a pipe's
/// size isn't known until it has been read.
fn read_logs(paths: &[PathBuf]) -> Result<Vec<(String, String)>> {
    let mut logs = Vec::new();
    let mut remaining_bytes = MAX_LOG_BYTES;
    for file in paths {
        let name = file.display().to_string();
        if file.is_dir() {
            bail!(import_folder_error(file, paths));
        }
        if name == "-" && !file.exists() {
            bail!(
                "`-` isn't a file. To import from a pipe, use /dev/stdin instead. On Windows, \
                 save the log to a file first."
            );
        }
        if is_compressed(file) {
            bail!("{name}: this file is compressed, so you need to unpack it first");
        }

        let text = files::read_log(file, remaining_bytes).with_context(|| name.clone())?;
        let text = text.with_context(|| too_large_message(&format!("over {MAX_LOG_MIB} MiB")))?;
        remaining_bytes = remaining_bytes.saturating_sub(text.len() as u64);
        logs.push((name, text));
    }
    Ok(logs)
}

fn is_compressed(file: &Path) -> bool {
    let Some(extension) = file.extension() else { return false };
    COMPRESSED_EXTENSIONS.iter().any(|compressed| extension == *compressed)
}

/// Describes why an import failed and, where possible, what the user can do about it.
fn explain_error(error: &ImportError, args: &ImportArgs, logs: &[LogFile<'_>]) -> String {
    // Kvorum reads JSON line by line, so a JSON document is the likely cause of a parsing error.
    if !matches!(error, ImportError::NoSuchRun(_))
        && let Some(log) = logs.iter().find(|log| is_json_document(log.text))
    {
        return format!("{}: {JSON_LAYOUT_HINT}.", log.name);
    }

    match error {
        ImportError::Unknown => explain_unrecognized_logs(error, args, logs),
        ImportError::NoSuchRun(_) => format!("There is no such run: {error}."),
        ImportError::Line { .. } => error.to_string(),
    }
}

/// Whether `text` starts like a JSON array of objects, or like an object that spans several lines.
fn is_json_document(text: &str) -> bool {
    let text = text.trim_start();
    let is_array = text.strip_prefix('[').is_some_and(|rest| rest.trim_start().starts_with('{'));
    is_array || text.lines().next().is_some_and(|line| line.trim_end() == "{")
}

/// Gives the most specific reason why none of the lines could be imported.
fn explain_unrecognized_logs(
    error: &ImportError,
    args: &ImportArgs,
    logs: &[LogFile<'_>],
) -> String {
    if let Some(patterns_file) = &args.patterns {
        return format!(
            "None of the patterns in {} match a line written by a node. See \
             docs/test-your-system/logs.md for how to write patterns.",
            patterns_file.display()
        );
    }

    if let Some(log) = logs.iter().find(|log| kvorum_import::is_trace(log.text)) {
        if format::is_native_trace(log.text) {
            return format!("{} is already a trace. Use `kvorum replay` to check it.", log.name);
        }
        return format!(
            "Nothing was imported. Kvorum recognized some lines in {}, but couldn't tell which \
             node any of the events came from.",
            log.name
        );
    }

    // The files may be meant for another command.
    let may_be_log = |file: &PathBuf| matches!(FileKind::of(file), None | Some(FileKind::Log));
    if let Some(advice) = wrong_command_hint(&args.files, FileKind::Log)
        && !args.files.iter().any(may_be_log)
    {
        return advice;
    }

    format!(
        "Nothing was imported: {error}. Kvorum can read logs from etcd, hashicorp/raft, and MIT's \
         Raft lab. For other formats, write a patterns file and pass it to --patterns (see \
         docs/test-your-system/logs.md)."
    )
}

/// Describes how the logs were read, and which runs and lines were left out.
fn summarize(import: &Import, omissions: &Omissions, logs: &[LogFile<'_>]) -> String {
    let mut text = format!("Read as {}.\n", import.format);
    for (log, understood) in logs.iter().zip(&import.understood) {
        let lines = counted(log.text.lines().count() as u64, "line", "lines");
        text += &format!("{}: {} of {lines} understood\n", log.name, grouped(*understood as u64));
    }
    for (node, name) in &import.nodes {
        text += &format!("n{node} is {}\n", Word(name));
    }

    let Omissions { lines, runs, .. } = omissions;
    if !runs.is_empty() {
        text += "The report covers only one run. To choose a different one, use --run NUMBER:\n";
        for (run, title) in runs.iter().take(MAX_LISTED_RUNS) {
            text += &format!("  run {run}, from {title}\n");
        }
        if runs.len() > MAX_LISTED_RUNS {
            text += &format!("  and {} more\n", runs.len() - MAX_LISTED_RUNS);
        }
    }

    if !lines.is_empty() {
        text += "Here are some of the lines that didn't produce an event:\n";
        text.extend(lines.iter().map(|line| format!("  {line}\n")));
    }
    text
}

/// Writes the trace to `chosen`, or else to a new file, and returns its path. Returns `None` without
/// writing anything if the trace would be too large to open.
fn save_trace(events: &[TraceEvent], chosen: Option<&Path>) -> Result<Option<PathBuf>> {
    let mut text = String::new();
    for event in events {
        text += &format::write(event);
        if text.len() > MAX_TRACE_BYTES {
            return Ok(None);
        }
    }

    let file = match chosen {
        Some(file) => file.to_path_buf(),
        None => files::reserve_path("imported", "trace")?,
    };
    if let Err(error) = OutputOption::Save.write(&file, [text]) {
        if chosen.is_none() {
            // The reserved file is empty, so it's harmless if it stays.
            let _ = fs::remove_file(&file);
        }
        return Err(error);
    }
    Ok(Some(file))
}

/// Tells the user how to view the saved trace, or why there isn't one.
fn saved_message(file: Option<&Path>) -> String {
    let Some(file) = file else {
        return format!(
            "No trace was saved, because the app and `kvorum replay` can only open traces up to {} \
             MiB. To view one, import a shorter section of the logs.",
            MAX_TRACE_BYTES as u64 / BYTES_PER_MIB
        );
    };

    let name = file.display().to_string();
    format!("Saved {name}. To view it, run `kvorum open {}`.", quoted(&name))
}
