//! Converts existing logs to a trace: logs of etcd, of hashicorp/raft and of MIT's course, the
//! trace of etcd's raft library, and a simple format that any program can write with a few lines of
//! code. `docs/test-your-system/logs.md` describes them.
//!
//! A reader in `formats/` turns lines into statements (`statement.rs`). `merge/` merges the
//! statements of all nodes into one order, and turns them into trace events.

mod chronology;
mod collector_wrappers;
mod formats;
mod line_notes;
mod lines;
mod merge;
mod statement;
mod timestamp;

use std::fmt;

use self::collector_wrappers::Original;
use self::formats::Format;
use self::merge::{MergedTrace, TraceMerger};
use self::statement::{ParsedLogs, SourceLine, Statement};
use super::cluster::Cluster;
use super::dialect::Dialect;
use super::format::time_precision::Resolution;
use super::format::{MAX_TRACE_BYTES, System, TraceError, TraceEvent, TraceEventKind};

pub use self::formats::Patterns;
pub use self::timestamp::date;

/// How many lines that were not understood are quoted, and among how many of each file they are
/// chosen.
const MAX_QUOTED_LINES: usize = 3;
const MAX_SEARCHED_LINES: usize = 500;

/// Why JSON in another layout is not read, as a part of a sentence.
pub const ONE_OBJECT_A_LINE: &str = "Kvorum reads JSON with one object per line. Convert an array \
    with `jq -c '.[]'`, or indented objects with `jq -c .`";

/// The note for [`Omissions::lacks_fractions`].
pub const WHOLE_SECONDS: &str =
    "Most timestamps have only whole seconds, so times and durations may be off by a second.";

/// The note on a violation among nodes whose ids another Raft group may have too.
const SHARED_IDS: &str = "Several Raft groups may share these IDs, and each group has its own \
    terms. If the lines come from more than one group, ignore this violation and import each group \
    separately.";

/// A log file, with the name that error messages use for it.
#[derive(Clone, Copy, Debug)]
pub struct LogFile<'a> {
    pub name: &'a str,
    pub text: &'a str,
}

impl<'a> LogFile<'a> {
    /// Its name in a note. A file that is opened alone has no name.
    fn title(&self) -> &'a str {
        if self.name.is_empty() { "the file" } else { self.name }
    }
}

/// How files are read.
#[derive(Clone, Debug, Default)]
pub struct Options {
    /// A table for lines that no reader knows. Without it, the format is recognized.
    pub patterns: Option<Patterns>,
    /// The names in a program's messages.
    pub dialect: Dialect,
    /// The run to import, counted from 1, if the files have several. The default is the first that
    /// violates a property, else the first whose test failed, else the last.
    pub run: Option<usize>,
}

/// The trace that files contain, and how it was made.
#[derive(Clone, Debug)]
pub struct Import {
    pub events: Vec<TraceEvent>,
    /// The name of the format: `logs of etcd`.
    pub format: &'static str,
    /// The number of each node, and its name in the files.
    pub nodes: Vec<(u32, String)>,
    /// For each file, the number of lines that were understood.
    pub understood: Vec<usize>,
    /// Sentences about what was chosen, corrected or left out.
    pub notes: Vec<String>,
}

/// The parts of the files that an [`Import`] does not contain.
#[derive(Clone, Debug)]
pub struct Omissions {
    /// Some of the lines that were not understood, each with its place; warnings and errors first.
    pub lines: Vec<String>,
    /// The number and the title of every other run.
    pub runs: Vec<(usize, String)>,
    /// Whether most times lack the fractions of their seconds.
    pub lacks_fractions: bool,
}

/// Why files could not be imported.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ImportError {
    /// No line was understood.
    Unknown,
    Line {
        file: String,
        line: usize,
        why: String,
    },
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

/// Whether a text has a format that [`read`] and [`import`] know.
pub fn is_log(text: &str) -> bool {
    Format::of(text).is_some() || collector_wrappers::original(text).is_some()
}

/// Reads one file. Fails at the first unreadable line, or if no line is understood.
pub fn read(text: &str) -> Result<Vec<TraceEvent>, TraceError> {
    read_with_notes(text).map(|import| import.events)
}

/// Like [`read`], and also returns the notes.
pub(crate) fn read_with_notes(text: &str) -> Result<Import, TraceError> {
    if text.len() > MAX_TRACE_BYTES {
        return Err(TraceError::TooLong);
    }
    match import_with_all_notes(&[LogFile { name: "", text }], &Options::default()) {
        Ok(import) => Ok(import),
        Err(ImportError::Line { line, why, .. }) => Err(TraceError::Line(line, why)),
        Err(ImportError::Unknown | ImportError::NoSuchRun(_)) => Err(TraceError::Empty),
    }
}

/// Merges the files of one cluster, all in the first format that is recognized. Fails at the first
/// unreadable line, or if no line is understood.
pub fn import(files: &[LogFile<'_>], options: &Options) -> Result<Import, ImportError> {
    import_with_omissions(files, options).map(|(import, _)| import)
}

/// Like [`import`], for callers that show the notes and no [`Omissions`].
fn import_with_all_notes(files: &[LogFile<'_>], options: &Options) -> Result<Import, ImportError> {
    let (mut import, omissions) = import_with_omissions(files, options)?;
    if omissions.lacks_fractions {
        import.notes.push(WHOLE_SECONDS.to_string());
    }
    Ok(import)
}

/// Like [`import`], and also returns what it has left out.
pub fn import_with_omissions(
    files: &[LogFile<'_>],
    options: &Options,
) -> Result<(Import, Omissions), ImportError> {
    // A table is written for the lines as they are.
    let original = |file: &LogFile<'_>| {
        options.patterns.is_none().then(|| collector_wrappers::original(file.text))?
    };
    let originals: Vec<_> = files.iter().map(original).collect();
    let (mut files, mut notes) = (files.to_vec(), Vec::new());
    for (file, original) in files.iter_mut().zip(&originals) {
        let Some(Original { text, note }) = original else { continue };
        file.text = text;
        notes.extend(note.as_ref().map(|note| format!("In {}, {note}", file.title())));
    }
    let (mut import, omissions) = import_originals(&files, options)?;
    import.notes.extend(notes);
    Ok((import, omissions))
}

fn import_originals(
    files: &[LogFile<'_>],
    options: &Options,
) -> Result<(Import, Omissions), ImportError> {
    let format = options.patterns.clone().map(Format::Table);
    let format = format.or_else(|| files.iter().find_map(|file| Format::of(file.text)));
    let format = format.ok_or(ImportError::Unknown)?;
    // A reader would take the objects of such an array for one.
    let is_array =
        |text: &str| text.starts_with("[{") && (text.contains("},{") || text.contains("}, {"));
    let error_at = |place: SourceLine<'_>, why| ImportError::Line {
        file: files[place.file].name.into(),
        line: place.line,
        why,
    };
    let mut firsts =
        files.iter().enumerate().filter_map(|(file, log)| lines::lines(file, log.text).next());
    if let Some(first) = firsts.find(|line| is_array(line.text)) {
        return Err(error_at(first, ONE_OBJECT_A_LINE.to_string()));
    }
    let mut logs = format.read(files);
    if let Some((place, why)) = logs.mistake {
        return Err(error_at(place, why));
    }
    let (understood, lines) = (logs.counts(), unknown_lines(&logs, files));
    let lacks_fractions = lacks_fractions(&logs);
    let traces = logs.runs.into_iter().flat_map(|mut run| {
        let own_names = run.own_names.take();
        let names = own_names.as_ref().unwrap_or(&logs.names);
        let merger = TraceMerger { format: &format, files, names, dialect: &options.dialect };
        merger.merge(run, &mut logs.line_notes)
    });
    let mut traces: Vec<_> = traces.collect();
    let (runs, mut notes) = (traces.len(), logs.notes);
    let chosen = match options.run {
        _ if runs == 0 => return Err(ImportError::Unknown),
        Some(run) if (1..=runs).contains(&run) => run - 1,
        Some(_) => return Err(ImportError::NoSuchRun(runs)),
        None if runs == 1 => 0,
        None => default_run(&traces),
    };
    let titles = (1..).zip(&traces).map(|(run, trace)| (run, trace.title.clone()));
    let others = titles.filter(|(run, _)| *run != chosen + 1).collect();
    let omissions = Omissions { lines, lacks_fractions, runs: others };
    let MergedTrace { title, mut events, nodes, notes: own_notes, .. } = traces.swap_remove(chosen);
    if let Some(TraceEventKind::Begun(about)) =
        events.first_mut().map(|event| &mut event.what).filter(|_| runs > 1)
    {
        let run = chosen + 1;
        about.engine += &format!(", run {run} of {runs}");
        notes.push(format!("There are {runs} runs. This is run {run}, from {title}"));
    }
    if let Some(TraceEventKind::Begun(about)) = events.first_mut().map(|event| &mut event.what)
        && lacks_fractions
        && about.system == System::Logs
    {
        about.engine += Resolution::Seconds.suffix();
    }
    notes.extend(own_notes);
    notes.extend(logs.line_notes.sentences(files));
    let has_small_ids = nodes.iter().all(|(_, name)| name.parse::<u8>().is_ok());
    if matches!(format, Format::Etcd(_)) && has_small_ids && is_broken(&events) {
        notes.push(SHARED_IDS.to_string());
    }
    Ok((Import { events, format: format.names().0, nodes, understood, notes }, omissions))
}

/// Whether most times are written in whole seconds.
fn lacks_fractions(logs: &ParsedLogs<'_>) -> bool {
    /// To read every line's time again would take long.
    const SAMPLES: usize = 1_000;
    let timed = || {
        logs.runs.iter().flat_map(|run| &run.statements).filter(|statement| statement.at.is_some())
    };
    let is_whole = |statement: &Statement<'_>| {
        statement.at.is_some_and(|at| at.is_multiple_of(timestamp::SECOND))
            && !timestamp::has_fraction(statement.place.text)
    };
    let samples = timed().step_by(timed().count() / SAMPLES + 1);
    samples.map(|statement| if is_whole(statement) { 1 } else { -1 }).sum::<i64>() > 0
}

fn unknown_lines<'a>(logs: &ParsedLogs<'_>, files: &[LogFile<'a>]) -> Vec<String> {
    const LEVELS: [&str; 6] = ["warn", "WARN", " W | ", "error", "ERR", " E | "];
    let of_file = |(file, log): (usize, &LogFile<'a>)| {
        let unknown = lines::lines(file, log.text).filter(|place| !logs.is_understood(*place));
        unknown.take(MAX_SEARCHED_LINES)
    };
    let (warnings, others): (Vec<_>, Vec<_>) = files
        .iter()
        .enumerate()
        .flat_map(of_file)
        .partition(|place| LEVELS.iter().any(|level| place.text.contains(level)));
    let chosen = warnings.into_iter().chain(others).take(MAX_QUOTED_LINES);
    chosen.map(|place| lines::quoted(place, files)).collect()
}

/// Merges files that were chosen together, in the order of their names; `None` if they are no logs.
/// One whose name ends with `.patterns` is the table for the others. The error is a part of a
/// sentence.
pub fn import_dropped(files: &[LogFile<'_>]) -> Option<Result<Import, String>> {
    let (tables, mut logs): (Vec<LogFile<'_>>, Vec<_>) =
        files.iter().partition(|file| file.name.ends_with(".patterns"));
    logs.sort_by_key(|log| (log.name.len(), log.name));
    let parse = |file: &LogFile<'_>| {
        Patterns::parse(file.text).map_err(|why| format!("{}, {why}", file.name))
    };
    let patterns = match tables.first().map(parse).transpose() {
        Ok(patterns) => patterns,
        Err(why) => return Some(Err(why)),
    };
    match import_with_all_notes(&logs, &Options { patterns, ..Options::default() }) {
        Err(ImportError::Unknown) if tables.is_empty() => None,
        imported => Some(imported.map_err(|why| why.to_string())),
    }
}

fn is_broken(events: &[TraceEvent]) -> bool {
    let mut cluster = Cluster::default();
    for event in events {
        cluster.apply(event);
    }
    !cluster.broken().is_empty()
}

fn default_run(traces: &[MergedTrace]) -> usize {
    let failed = || traces.iter().position(|trace| trace.has_failed);
    traces
        .iter()
        .position(|trace| is_broken(&trace.events))
        .or_else(failed)
        .unwrap_or(traces.len() - 1)
}

/// Whether a file looks like a trace, or like a log of which one can be made.
pub fn is_trace(text: &str) -> bool {
    super::format::is_own(text) || is_log(text)
}
