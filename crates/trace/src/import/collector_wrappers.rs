//! Restores a server's lines from the copy that a user has: the JSON of a log collector, or the
//! screen of a terminal. Every line keeps its number.

use kvorum_determinism::text::counts::counted;
use serde::Deserialize;

use super::formats::Format;
use super::lines::PADDING;
use super::timestamp;

/// The widths that a terminal may have, in characters.
const WIDTHS: std::ops::RangeInclusive<usize> = 60..=300;

/// Fewer lines of the greatest width may be a coincidence.
const MIN_WRAPPED_LINES: u64 = 3;

pub(super) struct Original {
    pub(super) text: String,
    /// The change that restored the lines, as a sentence that follows "In FILE,".
    pub(super) note: Option<String>,
}

/// The original lines, if a text is such a copy of the log of a server.
pub(super) fn original(text: &str) -> Option<Original> {
    let original = unpack(text).or_else(|| drop_cut_words(text)).or_else(|| join_wrapped(text))?;
    Format::of(&original.text)?.is_server().then_some(original)
}

/// A line in the JSON of a log collector.
#[derive(Deserialize)]
#[serde(untagged)]
enum Envelope {
    /// Docker's driver `json-file`.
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

/// The journal writes a message with colors as bytes.
#[derive(Deserialize)]
#[serde(untagged)]
enum Message {
    Text(String),
    Bytes(Vec<u8>),
}

/// The line in an envelope. That of a journal gets the prefix that `journalctl` would print.
fn open(line: &str) -> Option<String> {
    let line = match serde_json::from_str(line.trim_start_matches('\u{feff}')).ok()? {
        Envelope::Docker { log } => log,
        Envelope::Journal { message, micros, host, process } => {
            let message = match message {
                Message::Text(text) => text,
                Message::Bytes(bytes) => String::from_utf8_lossy(&bytes).into_owned(),
            };
            let micros = micros.and_then(|digits| digits.parse::<u64>().ok());
            let date = micros.map(|micros| timestamp::date(micros / 1_000)).unwrap_or_default();
            let (host, process) = (host.unwrap_or_default(), process.unwrap_or_default());
            format!("{date} {host} {process}[0]: {message}")
        }
    };
    Some(line.trim_end().replace('\n', " "))
}

fn unpack(text: &str) -> Option<Original> {
    // The first line may be cut.
    text.lines().take(2).find_map(open)?;
    let lines = text.lines().map(|line| open(line).unwrap_or_else(|| line.to_string()) + "\n");
    Some(Original { text: lines.collect(), note: None })
}

/// The pager of `journalctl` ends a long line with `>`. The word before that may be the beginning
/// of a term or an address.
fn drop_cut_words(text: &str) -> Option<Original> {
    let is_cut = |line: &&str| line.ends_with('>') && !line.contains('<');
    let count = text.lines().filter(is_cut).count() as u64;
    let mut whole = String::new();
    for line in text.lines().filter(|_| count > 0) {
        whole += line.rsplit_once(' ').filter(|_| is_cut(&line)).map_or(line, |(words, _)| words);
        whole.push('\n');
    }
    let lines = counted(count, "line", "lines");
    let note =
        format!("a pager cut off the end of {lines}. Export the log with `journalctl --no-pager`.");
    (count > 0).then_some(Original { text: whole, note: Some(note) })
}

/// Joins the rows into which a terminal has broken long lines. Comments take the place of the
/// further rows.
fn join_wrapped(text: &str) -> Option<Original> {
    let columns = |row: &str| row.chars().count();
    let mut widths = text.lines().map(columns);
    let width =
        widths.try_fold(0, |max, width| (width <= *WIDTHS.end()).then_some(width.max(max)))?;
    let continues = |first: &str, row: &str| {
        if first.starts_with('{') {
            !row.starts_with("{\"")
        } else {
            timestamp::of_line(row).is_none()
        }
    };
    if !WIDTHS.contains(&width) {
        return None;
    }
    let join = |write: &mut dyn FnMut(&str)| {
        let (mut count, mut rows) = (0, text.lines().peekable());
        while let Some(first) = rows.next() {
            let (mut last, mut further) = (first, 0);
            write(first);
            while let Some(row) =
                rows.next_if(|row| columns(last) == width && continues(first, row))
            {
                write(row);
                (last, further) = (row, further + 1);
            }
            write("\n");
            std::iter::repeat_n([PADDING, "\n"], further).flatten().for_each(&mut *write);
            count += u64::from(further > 0);
        }
        count
    };
    // Most logs are not wrapped, and need no copy.
    let count = Some(join(&mut |_| {})).filter(|count| *count >= MIN_WRAPPED_LINES)?;
    let mut joined = String::with_capacity(text.len());
    join(&mut |piece| joined += piece);
    let note =
        format!("{count} lines were wrapped after {width} characters, so Kvorum rejoined them.");
    Some(Original { text: joined, note: Some(note) })
}
