//! `kvorum import`: merges the logs of nodes into one trace, and judges it.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, anyhow, bail};
use clap::Args;
use kvorum_determinism::text::counts::{counted, grouped};
use kvorum_trace::format::MAX_TRACE_BYTES;
use kvorum_trace::import::{
    Import, ImportError, LogFile, ONE_OBJECT_A_LINE, Omissions, Options, Patterns, WHOLE_SECONDS,
};
use kvorum_trace::{Dialect, Observation, format, import};

use crate::files;
use crate::files::hints::{FileKind, imported_folder, wrong_files};
use crate::files::output::OutputOption;
use crate::output::exit::CommandResult;
use crate::output::{print, quoted, say};
use crate::report::checks::exit_status;
use crate::report::run::Report;

/// The most bytes of all files together. An import needs up to ten times as much memory.
const MAX_BYTES: u64 = 512 << 20;

/// How many other runs are named.
const MAX_LISTED_RUNS: usize = 5;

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
    /// Save the trace to this file, which you can open in the app
    #[arg(long, value_name = "FILE", default_value = "imported.trace")]
    save: PathBuf,
    /// Print the result as a JSON object, in the same format that `kvorum replay` uses for traces
    #[arg(long)]
    json: bool,
}

/// Saves the trace and prints a summary. The exit status reflects the judges' verdicts.
pub(crate) fn import(args: &ImportArgs) -> CommandResult {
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
        import::import_with_omissions(&logs, &Options { patterns, dialect, run: args.run });
    let (mut import, omissions) = import.map_err(|why| anyhow!(explain(&why, args, &logs)))?;
    if omissions.lacks_fractions {
        import.notes.push(WHOLE_SECONDS.to_string());
    }
    let summary = summary(&import, &omissions, &logs);
    drop(texts);
    let (name, bytes) = (args.save.display(), save(&import, &args.save)?);
    let saved = match bytes {
        ..=MAX_TRACE_BYTES => {
            format!("Saved {name}. To view it, run `kvorum open {}`.", quoted(&name.to_string()))
        }
        _ => format!(
            "Saved {name}, but it's {} MB, and the app and `kvorum replay` can only open traces \
             up to {} MB. To view it, import a shorter section of the logs.",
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
    let trace = Observation::of_import(import)?;
    let report = Report::new(trace.at_end());
    if args.json {
        say!("{}", report.to_json())
    } else {
        print(format_args!("{summary}{saved}\n\n{report}"))
    }
    Ok(exit_status(!report.is_sound(), false))
}

fn check_size(bytes: u64) -> Result<()> {
    match bytes {
        ..=MAX_BYTES => Ok(()),
        _ => bail!(too_long(&format!("{} MB", grouped(bytes.div_ceil(1 << 20))))),
    }
}

fn too_long(size: &str) -> String {
    format!(
        "The logs total {size}, but Kvorum can import at most {} MB. Trim them to the period \
         you're interested in, for example with `journalctl --since` and `--until`.",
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
fn read_logs(files: &[PathBuf]) -> Result<Vec<(String, String)>> {
    let mut left = MAX_BYTES;
    let read = |file: &PathBuf| {
        let name = file.display().to_string();
        if file.is_dir() {
            bail!(imported_folder(file, files));
        }
        if name == "-" && !file.exists() {
            bail!(
                "`-` isn't a file. To import from a pipe, use /dev/stdin instead. On Windows, \
                 save the log to a file first."
            );
        }
        if file
            .extension()
            .is_some_and(|extension| ["gz", "xz", "zst", "zip"].iter().any(|end| extension == *end))
        {
            bail!("{name}: this file is compressed, so you need to unpack it first");
        }
        let text = files::read_up_to(file, left).with_context(|| name.clone())?;
        let text = text.with_context(|| too_long(&format!("over {} MB", MAX_BYTES >> 20)))?;
        left = left.saturating_sub(text.len() as u64);
        Ok((name, text))
    };
    files.iter().map(read).collect()
}

fn explain(why: &ImportError, args: &ImportArgs, logs: &[LogFile<'_>]) -> String {
    let own = || logs.iter().find(|log| import::is_trace(log.text));
    let may_be_log = |file: &PathBuf| matches!(FileKind::of(file), None | Some(FileKind::Log));
    let no_logs =
        || wrong_files(&args.files, FileKind::Log).filter(|_| !args.files.iter().any(may_be_log));
    let document = logs.iter().find(|log| is_json_document(log.text));
    if let Some(log) = document.filter(|_| !matches!(why, ImportError::NoSuchRun(_))) {
        return format!("{}: {ONE_OBJECT_A_LINE}.", log.name);
    }
    match (why, &args.patterns) {
        (ImportError::Unknown, Some(table)) => {
            format!(
                "None of the patterns in {} match a line written by a node. See \
                 docs/test-your-system/logs.md for how to write patterns.",
                table.display()
            )
        }
        (ImportError::Unknown, None) => match own() {
            Some(log) if !format::is_own(log.text) => format!(
                "Nothing was imported. Kvorum recognized some lines in {}, but couldn't tell \
                 which node any of the events came from.",
                log.name
            ),
            Some(log) => {
                format!("{} is already a trace. Use `kvorum replay` to check it.", log.name)
            }
            None => no_logs().unwrap_or_else(|| {
                format!(
                    "Nothing was imported: {why}. Kvorum can read logs from etcd, hashicorp/raft, \
                     and MIT's Raft lab. For other formats, write a patterns file and pass it to \
                     --patterns (see docs/test-your-system/logs.md)."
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
        text += "The report covers only this run. To choose a different one, use --run NUMBER:\n";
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

/// Writes the trace, and returns its size in bytes.
fn save(import: &Import, file: &Path) -> Result<usize> {
    let mut bytes = 0;
    let lines = import.events.iter().map(format::write).inspect(|line| bytes += line.len());
    OutputOption::Save.write(file, lines)?;
    Ok(bytes)
}
