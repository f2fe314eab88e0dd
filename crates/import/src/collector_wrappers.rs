//! Recovers a server's original log lines from an altered copy. The lines may be wrapped in a log
//! collector's JSON, truncated by a pager, or broken into rows by a terminal.
//!
//! Every line keeps its number, so that notes and errors still point into the user's file.

use kvorum_determinism::text::counts::counted;
use serde::Deserialize;

use super::formats::Format;
use super::lines::PLACEHOLDER_LINE;
use super::timestamp;

const TERMINAL_WIDTHS: std::ops::RangeInclusive<usize> = 60..=300;

/// If fewer lines than this look wrapped, they may have the same width by coincidence.
const MIN_WRAPPED_LINES: u64 = 3;

/// A log as the server wrote it, as far as it could be recovered.
pub(super) struct Original {
    pub(super) text: String,
    /// What had happened to the lines, as the rest of a sentence that starts with "In FILE,".
    pub(super) note: Option<String>,
}

/// Recovers the original log, or returns `None` if `text` isn't an altered copy of a server's log.
pub(super) fn original(text: &str) -> Option<Original> {
    let original = unwrap_json_lines(text)
        .or_else(|| drop_truncated_words(text))
        .or_else(|| join_wrapped_lines(text))?;
    Format::detect(&original.text)?.is_server_log().then_some(original)
}

/// The JSON object in which a log collector wraps a line.
#[derive(Deserialize)]
#[serde(untagged)]
enum Envelope {
    /// Docker's `json-file` logging driver.
    Docker { log: String },
    /// `journalctl -o json`.
    Journal {
        #[serde(rename = "MESSAGE")]
        message: Message,
        #[serde(rename = "__REALTIME_TIMESTAMP")]
        micros: Option<String>,
        #[serde(rename = "_HOSTNAME")]
        host: Option<String>,
        #[serde(rename = "SYSLOG_IDENTIFIER")]
        process: Option<String>,
    },
}

/// A journal entry's message. The journal writes it as bytes if it contains color codes.
#[derive(Deserialize)]
#[serde(untagged)]
enum Message {
    Text(String),
    Bytes(Vec<u8>),
}

/// Extracts the log line from a collector's JSON. A journal entry gets the prefix that `journalctl`
/// would print, so that its time and host aren't lost.
fn unwrap_json_line(line: &str) -> Option<String> {
    // In concatenated files, any line can start with a byte order mark.
    let line = match serde_json::from_str(line.trim_start_matches('\u{feff}')).ok()? {
        Envelope::Docker { log } => log,
        Envelope::Journal { message, micros, host, process } => {
            let message = match message {
                Message::Text(text) => text,
                Message::Bytes(bytes) => String::from_utf8_lossy(&bytes).into_owned(),
            };
            let micros = micros.and_then(|digits| digits.parse::<u64>().ok());
            let date =
                micros.map(|micros| timestamp::format_date(micros / 1_000)).unwrap_or_default();
            let host = host.unwrap_or_default();
            let process = process.unwrap_or_default();
            format!("{date} {host} {process}[0]: {message}")
        }
    };

    // A line break within the message would change the numbers of all later lines.
    Some(line.trim_end().replace('\n', " "))
}

/// Unwraps every line of a log collector's JSON, or returns `None` if `text` is something else.
fn unwrap_json_lines(text: &str) -> Option<Original> {
    // Check the second line too, because the first may be cut off.
    text.lines().take(2).find_map(unwrap_json_line)?;

    let unwrap_or_keep = |line: &str| unwrap_json_line(line).unwrap_or_else(|| line.to_string());
    let lines = text.lines().map(|line| unwrap_or_keep(line) + "\n");
    Some(Original { text: lines.collect(), note: None })
}

/// Removes the last word of each line that journalctl's pager has truncated and marked with `>`.
/// That word could be just the start of a term or an address, and would then be misread. Returns
/// `None` if there are no such lines.
fn drop_truncated_words(text: &str) -> Option<Original> {
    let is_truncated = |line: &str| line.ends_with('>') && !line.contains('<');
    let truncated_count = text.lines().filter(|line| is_truncated(line)).count() as u64;
    if truncated_count == 0 {
        return None;
    }

    let mut repaired = String::new();
    for line in text.lines() {
        repaired += match line.rsplit_once(' ') {
            Some((complete_words, _)) if is_truncated(line) => complete_words,
            _ => line,
        };
        repaired.push('\n');
    }

    let lines = counted(truncated_count, "line", "lines");
    let note =
        format!("a pager cut off the end of {lines}. Export the log with `journalctl --no-pager`.");
    Some(Original { text: repaired, note: Some(note) })
}

/// Rejoins the lines that a terminal has broken into rows, assuming that the longest row shows the
/// terminal's width. Returns `None` if the text doesn't look wrapped.
fn join_wrapped_lines(text: &str) -> Option<Original> {
    let mut width = 0;
    for row in text.lines() {
        width = row.chars().count().max(width);
        if width > *TERMINAL_WIDTHS.end() {
            return None;
        }
    }
    if width < *TERMINAL_WIDTHS.start() {
        return None;
    }

    // Most logs aren't wrapped, so do a dry run before copying anything.
    let count = join_rows(text, width, &mut |_| {});
    if count < MIN_WRAPPED_LINES {
        return None;
    }

    let mut joined = String::with_capacity(text.len());
    join_rows(text, width, &mut |piece| joined += piece);
    let note =
        format!("{count} lines were wrapped after {width} characters, so Kvorum rejoined them.");
    Some(Original { text: joined, note: Some(note) })
}

/// Passes `text` to `write` in pieces, joining each row that fills the terminal's `width` to its
/// continuation. Returns the number of lines that had been wrapped.
fn join_rows(text: &str, width: usize, write: &mut dyn FnMut(&str)) -> u64 {
    let mut wrapped_count = 0;
    let mut rows = text.lines().peekable();
    while let Some(first_row) = rows.next() {
        write(first_row);
        let mut last_row = first_row;
        let mut extra_rows = 0;
        while last_row.chars().count() == width
            && let Some(row) = rows.next_if(|row| is_continuation(first_row, row))
        {
            write(row);
            last_row = row;
            extra_rows += 1;
        }
        write("\n");

        // Replace the joined rows with comments, so that later lines keep their numbers.
        for _ in 0..extra_rows {
            write(PLACEHOLDER_LINE);
            write("\n");
        }
        if extra_rows > 0 {
            wrapped_count += 1;
        }
    }
    wrapped_count
}

/// Whether `row` continues the line that starts with `first_row`. A new line would start another
/// JSON object or have its own timestamp.
fn is_continuation(first_row: &str, row: &str) -> bool {
    if first_row.starts_with('{') {
        !row.starts_with("{\"")
    } else {
        timestamp::from_line(row).is_none()
    }
}
