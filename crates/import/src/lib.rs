//! Converts existing logs to a trace. `docs/test-your-system/logs.md` describes the supported
//! formats, such as the logs of etcd and hashicorp/raft.
//!
//! Logs are often incomplete, overlapping, or out of order, so an import has to guess. It takes
//! three steps, starting at [`import_with_omissions`]:
//!
//! 1. `collector_wrappers.rs` undoes what a log collector or a terminal did to the lines.
//! 2. A reader in `formats/` turns each line into statements (`statement.rs`), such as "this node
//!    is the leader of term 3."
//! 3. `merge/` puts the statements of all nodes in one order and turns them into trace events.
//!
//! The files may cover several runs, such as the tests of a suite, but only one is imported.

mod chronology;
mod collector_wrappers;
mod formats;
mod line_notes;
mod lines;
mod merge;
mod statement;
mod timestamp;

use std::fmt;

use kvorum_trace::format::{
    MAX_TRACE_BYTES, System, TraceError, TraceEvent, TraceEventKind, is_native_trace,
};
use kvorum_trace::{Cluster, Dialect, Observation, TimePrecision};

use self::collector_wrappers::Original;
use self::formats::Format;
use self::formats::unlabeled_groups::{Embedder, unchecked_copy};
use self::line_notes::LineNotes;
use self::merge::{MergedTrace, TraceMerger};
use self::statement::{ParsedLogs, Run, SourceLine, Statement};

pub use self::formats::Patterns;
pub use self::timestamp::format_date;

/// How many unrecognized lines are quoted as examples.
const MAX_QUOTED_LINES: usize = 3;

/// The examples are chosen from this many unrecognized lines at the start of each file.
const MAX_SEARCHED_LINES: usize = 500;

/// The advice for JSON that is indented or in an array. It has no final period.
pub const JSON_LAYOUT_HINT: &str = "Kvorum reads JSON with one object per line. Convert an array \
    with `jq -c '.[]'`, or indented objects with `jq -c .`";

pub const WHOLE_SECONDS_NOTE: &str =
    "Most timestamps have only whole seconds, so times and durations may be off by a second.";

/// A log file, with the name that error messages use for it.
#[derive(Clone, Copy, Debug)]
pub struct LogFile<'a> {
    pub name: &'a str,
    pub text: &'a str,
}

impl<'a> LogFile<'a> {
    /// What to call the file in a note. A file that's opened on its own has an empty name.
    fn title(&self) -> &'a str {
        if self.name.is_empty() { "the file" } else { self.name }
    }
}

#[derive(Clone, Debug, Default)]
pub struct Options {
    /// Patterns that describe a custom log format. Without them, the format is detected.
    pub patterns: Option<Patterns>,
    /// The names that a program uses in its Raft messages.
    pub dialect: Dialect,
    /// The run to import, counted from 1, if the files have several. The default is the first that
    /// violates a property, then the first whose test failed, and otherwise the last.
    pub run: Option<usize>,
    /// Whether the lines that don't name their Raft group are known to come from a single one.
    pub is_one_group: bool,
}

/// An imported trace, with details about how it was made.
#[derive(Clone, Debug)]
pub struct Import {
    pub events: Vec<TraceEvent>,
    /// The name of the format, such as `etcd logs`.
    pub format: &'static str,
    /// The number of each node, and its name in the files.
    pub nodes: Vec<(u32, String)>,
    /// For each file, the number of lines that were understood.
    pub understood: Vec<usize>,
    /// Sentences that explain what was chosen, corrected, or skipped.
    pub notes: Vec<String>,
}

impl Import {
    /// Returns the events with the notes in the first one, so that a saved trace keeps them.
    pub fn into_trace(mut self) -> Vec<TraceEvent> {
        if let Some(TraceEvent { what: TraceEventKind::Begun(info), .. }) = self.events.first_mut()
        {
            info.notes = self.notes;
        }
        self.events
    }

    /// Opens the events as a recording that keeps the notes.
    pub fn open(self) -> Result<Observation, TraceError> {
        Observation::of_events(self.into_trace())
    }
}

/// The parts of the files that an [`Import`] does not contain.
#[derive(Clone, Debug)]
pub struct Omissions {
    /// A few unrecognized lines, each with its location. Warnings and errors come first.
    pub lines: Vec<String>,
    /// The number and the title of every other run.
    pub runs: Vec<(usize, String)>,
    /// Whether most timestamps have only whole seconds.
    pub lacks_fractions: bool,
}

/// Why files could not be imported.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ImportError {
    /// No line was understood.
    Unknown,
    /// A line couldn't be read.
    Line { file: String, line: usize, why: String },
    /// The requested run does not exist. Contains the number of runs.
    NoSuchRun(usize),
}

impl fmt::Display for ImportError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unknown => write!(f, "no recognized line shows a node's role, term, or messages"),
            Self::Line { file, line, why } => write!(f, "{file}, line {line}: {why}"),
            Self::NoSuchRun(1) => write!(f, "the files contain only one run"),
            Self::NoSuchRun(runs) => write!(f, "the files contain runs 1 to {runs}"),
        }
    }
}

impl std::error::Error for ImportError {}

/// Whether `text` is a log in a format that can be imported without custom patterns.
pub fn is_log(text: &str) -> bool {
    Format::detect(text).is_some() || collector_wrappers::original(text).is_some()
}

/// Whether `text` looks like a trace, or like a log that can be converted to one.
pub fn is_trace(text: &str) -> bool {
    is_native_trace(text) || is_log(text)
}

/// Opens a trace file, or a log that can be imported, and starts playing from the beginning.
pub fn open(text: &str) -> Result<Observation, TraceError> {
    if is_native_trace(text) {
        Observation::of_file(text)
    } else {
        Observation::read_with(read, text)
    }
}

/// Converts one log to a trace. Fails at the first unreadable line, or if no line is understood.
fn read(text: &str) -> Result<Vec<TraceEvent>, TraceError> {
    if text.len() > MAX_TRACE_BYTES {
        return Err(TraceError::TooLong);
    }
    match import_with_all_notes(&[LogFile { name: "", text }], &Options::default()) {
        Ok(import) => Ok(import.into_trace()),
        Err(ImportError::Line { line, why, .. }) => Err(TraceError::Line(line, why)),
        Err(ImportError::Unknown | ImportError::NoSuchRun(_)) => Err(TraceError::Empty),
    }
}

/// Imports files that were dropped onto the app together, or returns `None` if they aren't logs.
/// A file whose name ends in `.patterns` describes the format of the others. The error is a
/// sentence fragment.
pub fn import_dropped(files: &[LogFile<'_>]) -> Option<Result<Import, String>> {
    let (pattern_files, mut logs): (Vec<LogFile<'_>>, Vec<_>) =
        files.iter().partition(|file| file.name.ends_with(".patterns"));
    // Comparing lengths first puts `node2.log` before `node10.log`.
    logs.sort_by_key(|log| (log.name.len(), log.name));

    let mut options = Options::default();
    if let Some(file) = pattern_files.first() {
        match Patterns::parse(file.text) {
            Ok(patterns) => options.patterns = Some(patterns),
            Err(why) => return Some(Err(format!("{}, {why}", file.name))),
        }
    }

    match import_with_all_notes(&logs, &options) {
        Err(ImportError::Unknown) if pattern_files.is_empty() => None,
        result => Some(result.map_err(|error| error.to_string())),
    }
}

/// Imports files for a caller that doesn't show [`Omissions`], so whole seconds need a note.
fn import_with_all_notes(files: &[LogFile<'_>], options: &Options) -> Result<Import, ImportError> {
    let (mut import, omissions) = import_with_omissions(files, options)?;
    if omissions.lacks_fractions {
        import.notes.push(WHOLE_SECONDS_NOTE.to_string());
    }
    Ok(import)
}

/// Merges a cluster's logs into a trace, and also returns what was left out. All files are read in
/// the first format that's recognized. Fails at the first unreadable line, or if no line is
/// understood.
pub fn import_with_omissions(
    files: &[LogFile<'_>],
    options: &Options,
) -> Result<(Import, Omissions), ImportError> {
    // Custom patterns are written for the lines as they appear in the files.
    if options.patterns.is_some() {
        return import_unwrapped(files, options);
    }

    let originals: Vec<_> =
        files.iter().map(|file| collector_wrappers::original(file.text)).collect();
    let mut files = files.to_vec();
    let mut repair_notes = Vec::new();
    for (file, original) in files.iter_mut().zip(&originals) {
        let Some(Original { text, note }) = original else { continue };
        file.text = text;
        if let Some(note) = note {
            repair_notes.push(format!("In {}, {note}", file.title()));
        }
    }

    let (mut import, omissions) = import_unwrapped(&files, options)?;
    import.notes.extend(repair_notes);
    Ok((import, omissions))
}

/// Builds a trace for each run in the files and returns one of them. Any wrapping by a log
/// collector or a terminal must already have been removed.
fn import_unwrapped(
    files: &[LogFile<'_>],
    options: &Options,
) -> Result<(Import, Omissions), ImportError> {
    let format = match &options.patterns {
        Some(patterns) => Format::Table(patterns.clone()),
        None => {
            files.iter().find_map(|file| Format::detect(file.text)).ok_or(ImportError::Unknown)?
        }
    };
    let mut logs = parse(&format, files, options.is_one_group)?;
    let understood = logs.understood_counts();
    let lines = quote_unrecognized_lines(&logs, files);
    let lacks_fractions = lacks_fractions(&logs);
    let may_mix_groups = matches!(format, Format::Etcd(_)) && !options.is_one_group;
    let embedder = may_mix_groups.then(|| Embedder::detect(files));

    let mut traces = Vec::new();
    for mut run in logs.runs {
        let own_names = run.own_names.take();
        let names = own_names.as_ref().unwrap_or(&logs.names);
        let follows_test = !format.is_server_log() && !traces.is_empty();
        let is_test = run.title.is_some();
        let dialect = &options.dialect;
        let merger = TraceMerger { format: &format, files, names, dialect, is_test, follows_test };
        let unchecked = embedder.and_then(|embedder| unchecked_copy(&run, names, embedder));
        traces.extend(merge_run(&merger, run, unchecked, &mut logs.line_notes));
    }

    let run_count = traces.len();
    let chosen = choose_run(&traces, options.run)?;
    let titles = (1..).zip(&traces).map(|(number, trace)| (number, trace.title.clone()));
    let other_runs = titles.filter(|(number, _)| *number != chosen).collect();
    let mut trace = traces.swap_remove(chosen - 1);

    let mut notes = logs.notes;
    if run_count > 1 {
        trace.extend_engine_name(&format!(", run {chosen} of {run_count}"));
        notes.push(format!(
            "There are {run_count} runs. This is run {chosen}, from {}",
            trace.title
        ));
    }
    if lacks_fractions && format.system() == System::Logs {
        trace.extend_engine_name(TimePrecision::Seconds.engine_suffix());
    }
    notes.append(&mut trace.notes);
    notes.extend(logs.line_notes.sentences(files));

    let MergedTrace { events, nodes, .. } = trace;
    let import = Import { events, format: format.name(), nodes, understood, notes };
    Ok((import, Omissions { lines, lacks_fractions, runs: other_runs }))
}

/// Builds a run's traces. Two leaders in one term are normal if they lead different Raft groups, so
/// if the run may mix groups, a violation only makes us use its `unchecked` copy instead.
fn merge_run<'a>(
    merger: &TraceMerger<'_>,
    run: Run<'a>,
    unchecked: Option<Run<'a>>,
    line_notes: &mut LineNotes<'a>,
) -> Vec<MergedTrace> {
    let traces = merger.merge(run, line_notes);

    let Some(unchecked) = unchecked else { return traces };
    let Some(violation) = traces.iter().find_map(|trace| first_violation(&trace.events)) else {
        return traces;
    };

    let mut traces = merger.merge(unchecked, &mut LineNotes::default());
    for trace in &mut traces {
        // Otherwise, a later run that passes would be imported instead, and hide the conflict.
        trace.has_failed = true;
        trace.notes.push(format!(
            "Nothing was checked, because the lines don't name their Raft group, and they conflict \
             ({violation}). If there's only one group, use `kvorum import --one-group`, or add \
             `group=1` to the end of every line."
        ));
    }
    traces
}

/// Turns the files' lines into statements, or fails at the first unreadable line.
fn parse<'a>(
    format: &Format,
    files: &[LogFile<'a>],
    is_one_group: bool,
) -> Result<ParsedLogs<'a>, ImportError> {
    let error_at = |source_line: SourceLine<'_>, why| ImportError::Line {
        file: files[source_line.file].name.into(),
        line: source_line.line,
        why,
    };

    // A reader would mistake all the objects in a one-line array for a single object.
    for (file, log) in files.iter().enumerate() {
        if let Some(first_line) = lines::lines(file, log.text).next()
            && is_array_of_objects(first_line.text)
        {
            return Err(error_at(first_line, JSON_LAYOUT_HINT.to_string()));
        }
    }

    let mut logs = format.read(files, is_one_group);
    match logs.first_error.take() {
        Some((source_line, why)) => Err(error_at(source_line, why)),
        None => Ok(logs),
    }
}

/// Whether a line looks like a JSON array with more than one object.
fn is_array_of_objects(line: &str) -> bool {
    line.starts_with("[{") && (line.contains("},{") || line.contains("}, {"))
}

/// Returns the number of the run to import, counted from 1. Unless a run was requested, this
/// prefers the first one with a violation, then the first failed test, and then the last run.
fn choose_run(traces: &[MergedTrace], requested: Option<usize>) -> Result<usize, ImportError> {
    let run_count = traces.len();
    if run_count == 0 {
        return Err(ImportError::Unknown);
    }

    match requested {
        Some(run) if (1..=run_count).contains(&run) => Ok(run),
        Some(_) => Err(ImportError::NoSuchRun(run_count)),
        // With only one choice, there's no need to replay the trace.
        None if run_count == 1 => Ok(1),
        None => {
            let violating =
                traces.iter().position(|trace| first_violation(&trace.events).is_some());
            let failing = violating.or_else(|| traces.iter().position(|trace| trace.has_failed));
            Ok(failing.map_or(run_count, |index| index + 1))
        }
    }
}

/// Describes the first violation in a trace, if there is one.
fn first_violation(events: &[TraceEvent]) -> Option<String> {
    let mut cluster = Cluster::default();
    for event in events {
        cluster.apply(event);
    }
    cluster.first_violation()
}

/// Whether most timestamps have only whole seconds. Parsing every line again would be slow, so this
/// checks an evenly spaced sample.
fn lacks_fractions(logs: &ParsedLogs<'_>) -> bool {
    const MAX_SAMPLES: usize = 1_000;

    let timestamped = || logs.statements().filter(|statement| statement.at.is_some());
    // Only the text tells `10:00:00` from `10:00:00.000`.
    let has_whole_seconds = |statement: &Statement<'_>| {
        statement.at.is_some_and(|at| at.is_multiple_of(timestamp::SECOND))
            && !timestamp::has_fraction(statement.source_line.text)
    };

    let samples = timestamped().step_by(timestamped().count() / MAX_SAMPLES + 1);
    let (whole, fractional): (Vec<_>, Vec<_>) =
        samples.partition(|sample| has_whole_seconds(sample));
    whole.len() > fractional.len()
}

/// Quotes a few of the lines that the reader didn't understand, preferring warnings and errors.
fn quote_unrecognized_lines<'a>(logs: &ParsedLogs<'_>, files: &[LogFile<'a>]) -> Vec<String> {
    const PROBLEM_LEVELS: [&str; 6] = ["warn", "WARN", " W | ", "error", "ERR", " E | "];

    let unrecognized_in = |(file, log): (usize, &LogFile<'a>)| {
        let unknown =
            lines::lines(file, log.text).filter(|source_line| !logs.is_understood(*source_line));
        unknown.take(MAX_SEARCHED_LINES)
    };
    let (problems, others): (Vec<_>, Vec<_>) =
        files.iter().enumerate().flat_map(unrecognized_in).partition(|source_line| {
            PROBLEM_LEVELS.iter().any(|level| source_line.text.contains(level))
        });

    let examples = problems.into_iter().chain(others).take(MAX_QUOTED_LINES);
    examples.map(|source_line| lines::quote(source_line, files)).collect()
}

#[cfg(test)]
mod tests;
