//! Recognizes the lines that show the death of a server written in Go.
//!
//! One panic can leave three of them, from the server's logger, Go's runtime, and systemd:
//!
//! ```text
//! etcd[7]: {"level":"panic","msg":"bad page"}
//! etcd[7]: panic: bad page
//! systemd[1]: etcd.service: Main process exited, code=dumped, status=6/ABRT
//! ```

use kvorum_trace::SymptomKind;
use serde_json::Value;

use crate::{lines, timestamp};

/// Every fatal line contains one of these, which spares nearly all other lines the parsing.
const HINTS: [&str; 6] = ["panic", "fatal", "PANIC", "FATAL", " C | ", "Main process exited"];

/// How text loggers mark a line after which they end the process. etcd 3.3 writes `C` for
/// "critical".
const TEXT_LEVELS: [&str; 6] =
    [" C | ", " PANIC ", " FATAL ", "[FATAL] ", "level=panic ", "level=fatal "];

const RUNTIME_MARKS: [&str; 2] = ["panic: ", "fatal error: "];

/// Other statuses don't prove a crash. For example, Consul exits with 1 after an ordinary SIGTERM.
const SYSTEMD_STATUSES: [&str; 2] = ["code=killed, status=9/", "code=dumped"];

pub(super) struct FatalLine {
    pub(super) quote: String,
    /// The name of the process that died, if the line comes from a journal.
    pub(super) process: Option<String>,
    pub(super) author: Author,
}

pub(super) enum Author {
    /// The server's own logger, whose timestamps match those of the node's other lines.
    Logger,
    /// Go's runtime or systemd. The line has a time only if a log collector put one in its prefix.
    Outside { prefix: String },
}

impl FatalLine {
    pub(super) fn parse(text: &str) -> Option<Self> {
        if !HINTS.iter().any(|hint| text.contains(hint)) {
            return None;
        }

        let mut line = String::new();
        lines::normalize_into(text, &mut line);
        Self::from_runtime(&line)
            .or_else(|| Self::from_systemd(&line))
            .or_else(|| Self::from_logger(&line))
    }

    pub(super) fn symptom(&self) -> SymptomKind {
        // etcd's raft library panics like this if the leader tells it to commit an entry that it
        // once acknowledged but no longer has.
        if self.quote.contains("tocommit(") && self.quote.contains("is out of range") {
            return SymptomKind::LostEntries;
        }
        SymptomKind::Crash
    }

    /// Parses a line such as `panic: bad page`.
    fn from_runtime(line: &str) -> Option<Self> {
        let start = RUNTIME_MARKS.iter().filter_map(|mark| line.find(mark)).min()?;
        let (prefix, quote) = line.split_at(start);
        // After a logger's prefix, the same words describe a panic that the server has survived.
        if !is_collector_prefix(prefix) {
            return None;
        }

        Some(Self {
            quote: quote.to_owned(),
            process: process_name(line).map(str::to_owned),
            author: Author::Outside { prefix: prefix.to_owned() },
        })
    }

    /// Parses a line such as `etcd.service: Main process exited, code=dumped`.
    fn from_systemd(line: &str) -> Option<Self> {
        let (head, status) = line.split_once(".service: Main process exited, ")?;
        if !SYSTEMD_STATUSES.iter().any(|fatal| status.starts_with(fatal)) {
            return None;
        }

        let unit = head.rsplit(' ').next()?;
        let (prefix, quote) = line.split_at(head.len() - unit.len());
        Some(Self {
            quote: quote.to_owned(),
            process: Some(unit.to_owned()),
            author: Author::Outside { prefix: prefix.to_owned() },
        })
    }

    /// Parses a JSON or text line whose log level is fatal.
    fn from_logger(line: &str) -> Option<Self> {
        let in_text = || {
            // What follows a brace is a field's value, in which a level's name means nothing.
            let head = line.split('{').next()?;
            let (before, _) = TEXT_LEVELS.iter().find_map(|level| head.split_once(level))?;
            Some(line[before.len()..].trim_start().trim_start_matches("C | ").to_owned())
        };

        Some(Self {
            quote: fatal_json_message(line).or_else(in_text)?,
            process: process_name(line).map(str::to_owned),
            author: Author::Logger,
        })
    }
}

/// Returns `etcd` for a line such as `Mar 01 10:00:00 birch etcd[7]: ...`.
pub(super) fn process_name(line: &str) -> Option<&str> {
    const MAX_PREFIX_WORDS: usize = 6;

    line.split_whitespace().take(MAX_PREFIX_WORDS).find_map(lines::process_name)
}

/// Whether `prefix` contains only what a log collector adds, so that the process's own output
/// starts right after it.
fn is_collector_prefix(prefix: &str) -> bool {
    let words: Vec<&str> = prefix.split_whitespace().collect();
    match words[..] {
        [] => true,
        // These come from `kubectl logs --timestamps` and from a container runtime's own files.
        [time] | [time, "stderr", "F"] if timestamp::has_time(time) => true,
        // The last word has to be the one that completes a host's prefix.
        [ref earlier @ .., _] => {
            lines::host_in_prefix(prefix).is_some()
                && lines::host_in_prefix(&earlier.join(" ")).is_none()
        }
    }
}

/// Returns the message and the error of a JSON line, if its level is `panic` or `fatal`.
fn fatal_json_message(line: &str) -> Option<String> {
    let fields: Value = serde_json::from_str(&line[line.find("{\"")?..]).ok()?;
    if !matches!(fields["level"].as_str()?, "panic" | "fatal") {
        return None;
    }

    let message = fields["msg"].as_str().or(fields["message"].as_str())?;
    Some(match fields["error"].as_str() {
        Some(error) => format!("{message}, error {error}"),
        None => message.to_owned(),
    })
}
