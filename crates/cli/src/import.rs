//! `kvorum import`: merges the logs of nodes into one trace, and judges it.

use std::fs;
use std::path::{Path, PathBuf};

use clap::Args;
use kvorum_sim::counts::{counted, grouped};
use kvorum_trace::readers::{
    Import, ImportError, LogFile, ONE_OBJECT_A_LINE, Omissions, Options, Patterns, WHOLE_SECONDS,
};
use kvorum_trace::trace::MAX_TRACE_BYTES;
use kvorum_trace::{Dialect, Observation, readers, trace};

use super::judgments::exit_status;
use super::output::{print, quoted, say};
use super::output_file::OutputOption;
use super::replay::Report;
use super::slips::{FileKind, wrong_files};
use super::{CommandResult, files};

/// The most bytes of all files together. An import needs up to ten times as much memory.
const MAX_BYTES: u64 = 512 << 20;

/// How many other runs are named.
const MAX_LISTED_RUNS: usize = 5;

/// The arguments of `kvorum import`.
#[derive(Args)]
pub(super) struct ImportArgs {
    /// The logs or traces of one cluster: one file for each node, or files in which they are mixed
    #[arg(required = true)]
    files: Vec<PathBuf>,
    /// A table of patterns for your own log lines
    #[arg(long, value_name = "FILE")]
    patterns: Option<PathBuf>,
    /// The names in your program's JSON messages, if they are not the usual ones
    #[arg(long, value_name = "FILE", conflicts_with = "patterns")]
    mapping: Option<PathBuf>,
    /// Which run to take, from 1, if the files contain several; by default the first that fails, or
    /// else the last
    #[arg(long, value_name = "NUMBER")]
    run: Option<usize>,
    /// Where to save the trace, which the page can open
    #[arg(long, value_name = "FILE", default_value = "imported.trace")]
    save: PathBuf,
    /// Print one JSON object, as `replay` does for the trace
    #[arg(long)]
    json: bool,
}

/// Saves the trace and prints a summary. The exit status reflects the judges' verdicts.
pub(super) fn import(args: &ImportArgs) -> CommandResult {
    let inputs = args.files.iter().chain(&args.patterns).chain(&args.mapping);
    OutputOption::Save.check(&args.save, inputs)?;
    let patterns = args.patterns.as_deref().map(|file| files::parse(file, Patterns::parse));
    let dialect = args.mapping.as_deref().map(|file| files::parse(file, Dialect::read));
    let (patterns, dialect) = (patterns.transpose()?, dialect.transpose()?.unwrap_or_default());
    check_size(
        args.files
            .iter()
            .filter_map(|file| fs::metadata(file).ok())
            .map(|metadata| metadata.len())
            .sum(),
    )?;
    let texts = read_logs(&args.files)?;
    let logs: Vec<_> = texts.iter().map(|(name, text)| LogFile { name, text }).collect();
    let import =
        readers::import_with_omissions(&logs, &Options { patterns, dialect, run: args.run });
    let (mut import, omissions) = import.map_err(|why| explain(&why, args, &logs))?;
    if omissions.lacks_fractions {
        import.notes.push(WHOLE_SECONDS.to_string());
    }
    let summary = summary(&import, &omissions, &logs);
    drop(texts);
    let (name, bytes) = (args.save.display(), save(&import, &args.save)?);
    let saved = match bytes {
        ..=MAX_TRACE_BYTES => format!("Saved {name}: drop it on the page."),
        _ => format!(
            "Saved {name}, but it has {} MB. The page and `kvorum replay` open up to {} MB: \
             import a shorter part for them.",
            bytes.div_ceil(1 << 20),
            MAX_TRACE_BYTES >> 20
        ),
    };
    // The JSON has no summary, so its report carries the notes.
    if bytes > MAX_TRACE_BYTES {
        import.notes.push(saved.clone());
    }
    if !args.json {
        import.notes.clear();
    }
    let trace = Observation::of_import(import).map_err(|why| why.to_string())?;
    let report = Report::new(trace.at_end());
    if args.json {
        say!("{}", report.to_json())
    } else {
        print(format_args!("{summary}{saved}\n\n{report}"))
    }
    Ok(exit_status(!report.is_sound(), false))
}

fn check_size(bytes: u64) -> Result<(), String> {
    match bytes {
        ..=MAX_BYTES => Ok(()),
        _ => Err(too_long(&format!("{} MB", grouped(bytes.div_ceil(1 << 20))))),
    }
}

fn too_long(size: &str) -> String {
    format!(
        "The logs have {size}, and Kvorum imports up to {} MB. Cut out the time that matters, \
         for example with `journalctl --since` and `--until`.",
        MAX_BYTES >> 20
    )
}

/// Whether a text is a JSON array of objects, or an object that is spread over lines.
fn is_json_document(text: &str) -> bool {
    let text = text.trim_start_matches(|c: char| c.is_whitespace() || c == '\u{feff}');
    let is_array = text.strip_prefix('[').is_some_and(|rest| rest.trim_start().starts_with('{'));
    is_array || text.lines().next().is_some_and(|line| line.trim_end() == "{")
}

/// The name and the text of each file. A pipe has no size before it is read, so the limit is
/// checked here too.
fn read_logs(files: &[PathBuf]) -> Result<Vec<(String, String)>, String> {
    let mut left = MAX_BYTES;
    let read = |file: &PathBuf| {
        let name = file.display().to_string();
        if file.is_dir() {
            let folder = quoted(name.trim_end_matches(std::path::is_separator));
            return Err(format!(
                "{name} is a folder. Name the logs in it: `kvorum import {folder}/*`"
            ));
        }
        if name == "-" && !file.exists() {
            return Err("`-` is no file. To import from a pipe, write /dev/stdin instead; on \
                Windows, save the log in a file first."
                .to_owned());
        }
        if file
            .extension()
            .is_some_and(|extension| ["gz", "xz", "zst", "zip"].iter().any(|end| extension == *end))
        {
            return Err(format!("{name}: this file is compressed: unpack it first"));
        }
        let text = files::read_up_to(file, left).map_err(|why| format!("{name}: {why}"))?;
        let text = text.ok_or_else(|| too_long(&format!("over {} MB", MAX_BYTES >> 20)))?;
        left = left.saturating_sub(text.len() as u64);
        Ok((name, text))
    };
    files.iter().map(read).collect()
}

fn explain(why: &ImportError, args: &ImportArgs, logs: &[LogFile<'_>]) -> String {
    let own = || logs.iter().find(|log| readers::is_trace(log.text));
    let may_be_log = |file: &PathBuf| matches!(FileKind::of(file), None | Some(FileKind::Log));
    let no_logs =
        || wrong_files(&args.files, FileKind::Log).filter(|_| !args.files.iter().any(may_be_log));
    let document = logs.iter().find(|log| is_json_document(log.text));
    if let Some(log) = document.filter(|_| !matches!(why, ImportError::NoSuchRun(_))) {
        return format!("{}: {ONE_OBJECT_A_LINE}.", log.name);
    }
    match (why, &args.patterns) {
        (ImportError::Unknown, Some(table)) => {
            format!("No pattern of {} fits a line that a node has written.", table.display())
        }
        (ImportError::Unknown, None) => match own() {
            Some(log) if !trace::is_own(log.text) => format!(
                "Nothing was imported: {} has known lines, but Kvorum can tie no event in them to \
                 a node.",
                log.name
            ),
            Some(log) => format!("{} is a trace already: check it with `kvorum replay`.", log.name),
            None => no_logs().unwrap_or_else(|| {
                format!(
                    "Nothing was imported: {why}. Kvorum knows the logs of etcd, of hashicorp/raft \
                     and of MIT's course; for other lines, write a table for --patterns \
                     (docs/test-your-system/logs.md)."
                )
            }),
        },
        (ImportError::NoSuchRun(_), _) => format!("There is no such run: {why}."),
        (ImportError::Line { .. }, _) => why.to_string(),
    }
}

fn summary(import: &Import, omissions: &Omissions, logs: &[LogFile<'_>]) -> String {
    let mut text = format!("Read as {}.\n", import.format);
    for (log, understood) in logs.iter().zip(&import.understood) {
        let lines = counted(log.text.lines().count() as u64, "line", "lines");
        text += &format!("{}: {} of {lines} understood\n", log.name, grouped(*understood as u64));
    }
    for (node, name) in &import.nodes {
        text += &format!("n{node} is {}\n", name.escape_debug());
    }
    text.extend(import.notes.iter().map(|note| format!("{note}\n")));
    let Omissions { lines, runs, .. } = omissions;
    if !runs.is_empty() {
        text += "The report is about this run alone. --run NUMBER chooses another:\n";
        for (run, title) in runs.iter().take(MAX_LISTED_RUNS) {
            text += &format!("  run {run}, from {title}\n");
        }
        if runs.len() > MAX_LISTED_RUNS {
            text += &format!("  and {} more\n", runs.len() - MAX_LISTED_RUNS);
        }
    }
    if !lines.is_empty() {
        text += "Among the lines that gave no event:\n";
        text.extend(lines.iter().map(|line| format!("  {line}\n")));
    }
    text
}

/// Writes the trace, and returns its size in bytes.
fn save(import: &Import, file: &Path) -> Result<usize, String> {
    let mut bytes = 0;
    let lines = import.events.iter().map(trace::write).inspect(|line| bytes += line.len());
    OutputOption::Save.write(file, lines)?;
    Ok(bytes)
}
