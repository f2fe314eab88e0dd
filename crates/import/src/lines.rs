//! Splits log files into lines, detects truncated lines, and reads the prefixes that log collectors
//! add. This module also cleans up lines for display.

use super::statement::SourceLine;
use super::{LogFile, timestamp};

/// The event log shows at most this many characters of a line.
const MAX_SHOWN_CHARS: usize = 200;

/// An empty comment. It replaces a line that was removed, so that later lines keep their numbers.
pub(super) const PLACEHOLDER_LINE: &str = "#";

/// The character that starts a terminal's color code, as in `ESC[31m`.
const ESCAPE: char = '\u{1b}';
const RESET_COLOR: &str = "\u{1b}[0m";
const NO_BREAK_SPACE: char = '\u{a0}';

/// Returns the trimmed lines of a file, skipping empty lines and comments.
pub(super) fn lines(file: usize, text: &str) -> impl Iterator<Item = SourceLine<'_>> {
    (1..)
        .zip(text.lines())
        .map(move |(line, text)| SourceLine { file, line, text: text.trim_matches(is_blank) })
        .filter(|line| !line.text.is_empty() && !line.text.starts_with('#'))
}

/// Whether a character is whitespace or a byte order mark, which can appear on any line of
/// concatenated files.
fn is_blank(character: char) -> bool {
    character.is_whitespace() || character == '\u{feff}'
}

/// Returns the lines of all files, one file at a time. A log may continue in another file, so the
/// files are sorted by their first timestamp. Those marked in `newest_first` are read backward.
pub(super) fn oldest_first<'a>(
    files: &[LogFile<'a>],
    newest_first: Vec<bool>,
) -> impl Iterator<Item = SourceLine<'a>> + use<'a> {
    const MAX_LINES_TO_SEARCH: usize = 100;
    let mut files: Vec<(usize, &str)> = files.iter().map(|file| file.text).enumerate().collect();
    files.sort_by_cached_key(|(_, text)| {
        text.lines().take(MAX_LINES_TO_SEARCH).find_map(timestamp::from_line)
    });

    files.into_iter().flat_map(
        move |(file, text)| -> Box<dyn Iterator<Item = SourceLine<'a>> + 'a> {
            if newest_first[file] {
                Box::new(lines(file, text).collect::<Vec<_>>().into_iter().rev())
            } else {
                Box::new(lines(file, text))
            }
        },
    )
}

/// The numbers of a file's first and last lines, if they seem to be cut off.
#[derive(Clone, Copy, Default)]
pub(super) struct TruncatedEnds {
    first: Option<usize>,
    last: Option<usize>,
}

impl TruncatedEnds {
    /// This scans the whole file, so call it once per file rather than once per Raft group.
    pub(super) fn of(file: &LogFile<'_>) -> Self {
        Self { first: truncated_first_line(file.text), last: truncated_last_line(file.text) }
    }

    pub(super) fn contains(self, line: usize) -> bool {
        self.first == Some(line) || self.last == Some(line)
    }
}

/// Returns the number of the first line if its beginning seems to be cut off, because it has no
/// timestamp although the next line has one.
fn truncated_first_line(text: &str) -> Option<usize> {
    let mut remaining = lines(0, text);
    let first = remaining.next()?;
    let second = remaining.next()?;

    let has_time = |line: SourceLine<'_>| timestamp::from_line(line.text).is_some();
    (!has_time(first) && has_time(second)).then_some(first.line)
}

/// Returns the number of the last line if it seems to be cut off in the middle of a name or field.
pub(super) fn truncated_last_line(text: &str) -> Option<usize> {
    let (earlier_text, last_word) = text.trim_end().rsplit_once(' ')?;

    // A number or an empty field can be complete even if other lines have longer ones.
    if last_word.parse::<u64>().is_ok() || last_word.ends_with('=') {
        return None;
    }

    let is_cut = match last_word.strip_prefix("term=") {
        // Earlier lines may well have the same short term, so only the most recent one is evidence.
        Some(digits) => is_start_of_term(digits, last_term_field(earlier_text)?),
        None => ends_in_partial_word(text),
    };
    is_cut.then(|| text.trim_end().lines().count())
}

fn last_term_field(text: &str) -> Option<u64> {
    let (_, rest) = text.rsplit_once(" term=")?;
    rest.split_whitespace().next()?.parse().ok()
}

/// Whether the text's ending appears earlier in it, but only as the start of something longer. For
/// example, the text ends in `peer=10.0`, and other lines have `peer=10.0.0.2`.
fn ends_in_partial_word(text: &str) -> bool {
    let Some((earlier_text, ending)) = split_off_ending(text.trim_end()) else { return false };

    // A final line break doesn't prove that the line is whole, because editors add one to an
    // excerpt. It does settle that `10.0.0.1` is a host of its own rather than the start of
    // `10.0.0.12`. That doesn't go for a port, where a shorter number is unlikely.
    let before_number = ending.trim_end_matches(|c: char| c.is_ascii_digit());
    let ends_in_host_number = before_number != ending && !before_number.ends_with(':');
    let ignores_more_digits = text.ends_with('\n') && ends_in_host_number;

    let continues_word = |rest: &str| {
        let rest = rest.trim_start_matches(|c: char| ignores_more_digits && c.is_ascii_digit());
        rest.trim_start_matches(['.', ':', '-', '=']).starts_with(char::is_alphanumeric)
    };
    earlier_text.contains(ending) && earlier_text.split(ending).skip(1).all(continues_word)
}

/// Splits `text` before its last word, or before its last two if the last one has only letters.
fn split_off_ending(text: &str) -> Option<(&str, &str)> {
    let last_space = text.rfind(' ')?;
    let is_plain_word = text[last_space + 1..].chars().all(char::is_alphabetic);
    Some(text.split_at(if is_plain_word { text[..last_space].rfind(' ')? } else { last_space }))
}

/// Whether `digits` could be what a cut has left of `term` or of the term after it.
pub(super) fn is_start_of_term(digits: &str, term: u64) -> bool {
    let current = term.to_string();
    let next = term.saturating_add(1).to_string();
    digits.len() < current.len() && (current.starts_with(digits) || next.starts_with(digits))
}

/// Whether this is the last line of its file, which may be incomplete if the process was killed.
pub(super) fn is_last(source_line: SourceLine<'_>, files: &[LogFile<'_>]) -> bool {
    let text = files[source_line.file].text;
    // The first check is cheap, and usually avoids scanning the whole file.
    text.trim_end().ends_with(source_line.text)
        && lines(source_line.file, text).last().is_some_and(|last| last.line == source_line.line)
}

/// Returns the container, pod, or host in a line's prefix. It's `web-1` in each of these examples:
///
/// * Docker Compose: `web-1 | ...`
/// * kubectl: `[pod/web-1/etcd] ...`
/// * journalctl and syslog: `Apr  5 17:08:49 web-1 etcd[812]: ...`, with or without the process ID
pub(super) fn host_in_prefix(line: &str) -> Option<&str> {
    const MAX_PREFIX_WORDS: usize = 6;
    // In syslog, the process follows the month, day, time, and host.
    const SYSLOG_TIME_COLUMN: usize = 2;
    const SYSLOG_PROCESS_COLUMN: usize = 4;

    let is_syslog =
        line.split_whitespace().nth(SYSLOG_TIME_COLUMN).is_some_and(timestamp::has_time);
    let is_host = |word: &str| word.starts_with(char::is_lowercase) && !word.ends_with(':');

    // Except for kubectl's, the name is the word before the process or the bar.
    let mut previous_word: Option<&str> = None;
    for (column, word) in line.split_whitespace().take(MAX_PREFIX_WORDS).enumerate() {
        if let Some(pod_path) = word.strip_prefix("[pod/") {
            return pod_path.split('/').next();
        }

        let is_syslog_process = is_syslog
            && column == SYSLOG_PROCESS_COLUMN
            && previous_word.is_some_and(is_host)
            && word.ends_with(':');
        if process_name(word).is_some() || is_syslog_process || word == "|" {
            // A single character is a log level, which older versions of etcd write before a bar.
            return previous_word.filter(|name| name.len() > 1);
        }

        if word != RESET_COLOR {
            previous_word = Some(word);
        }
    }
    None
}

/// Returns `etcd` for the word `etcd[812]:`.
pub(super) fn process_name(word: &str) -> Option<&str> {
    let (name, process_id) = word.strip_suffix("]:")?.rsplit_once('[')?;
    process_id.parse::<u32>().is_ok().then_some(name)
}

/// Like [`host_in_prefix`], but also accepts a bare name before the log record, as stern and grep
/// print it.
pub(super) fn source_in_prefix(line: &str) -> Option<&str> {
    // A JSON record has no prefix, so anything in it that looks like one is part of its content.
    if line.starts_with("{\"") {
        return None;
    }
    if starts_record(line) {
        return host_in_prefix(line);
    }
    host_in_prefix(line).or_else(|| name_before_record(line))
}

/// Finds the name in a prefix such as stern's `web-1 etcd {"level"...` or grep's
/// `web-1.log:2024-04-05...`. It prefers a word with a digit, and then one with a dash or a dot.
fn name_before_record(line: &str) -> Option<&str> {
    const MAX_PREFIX_WORDS: usize = 3;

    let words = || {
        let words = line.split([' ', '\t', NO_BREAK_SPACE, ':']).filter(|word| !word.is_empty());
        words.map(without_colors)
    };
    let prefix_len = words().take(MAX_PREFIX_WORDS + 1).position(starts_record)?;

    let names = || words().take(prefix_len).filter(|word| word.starts_with(char::is_alphabetic));
    let numbered_name = names().find(|name| name.contains(|c: char| c.is_ascii_digit()));
    numbered_name.or_else(|| names().find(|name| name.contains(['-', '.'])))
}

/// Whether `text` starts like a log record, with JSON or with a year such as `2024-` or `2024/`.
fn starts_record(text: &str) -> bool {
    match text.as_bytes() {
        [b'{', b'"', ..] => true,
        [b'1' | b'2', _, _, digit, b'-' | b'/', ..] => digit.is_ascii_digit(),
        _ => false,
    }
}

/// Strips the color codes around a word, so that `ESC[31mweb-1ESC[0m` becomes `web-1`.
fn without_colors(word: &str) -> &str {
    let mut pieces = word.split(ESCAPE);
    let before_first_code = pieces.next().unwrap_or_default();
    if !before_first_code.is_empty() {
        return before_first_code;
    }

    // Every other piece starts with the rest of a color code, which ends in `m`.
    let mut texts = pieces.filter_map(|piece| Some(piece.split_once('m')?.1));
    texts.find(|text| !text.is_empty()).unwrap_or_default()
}

/// Quotes a line with its location, as in `etcd.log, line 3: some text`.
pub(super) fn quote(source_line: SourceLine<'_>, files: &[LogFile<'_>]) -> String {
    let mut text = String::new();
    normalize_into(source_line.text, &mut text);
    format!("{}, line {}: {}", files[source_line.file].title(), source_line.line, printable(&text))
}

pub(super) fn file_name(path: &str) -> &str {
    path.rsplit(['/', '\\']).next().unwrap_or(path)
}

/// Returns a file's name without its folder or extensions. A name that starts with a dot is kept.
pub(super) fn file_stem(path: &str) -> &str {
    let name = file_name(path);
    name.split('.').next().filter(|stem| !stem.is_empty()).unwrap_or(name)
}

/// Overwrites `output` with a copy of `line` that has no color codes and one space between words.
pub(super) fn normalize_into(line: &str, output: &mut String) {
    output.clear();
    for (piece_index, piece) in line.split(ESCAPE).enumerate() {
        let starts_with_code = piece_index > 0 && piece.starts_with('[');
        let text = match piece.split_once('m') {
            Some((_, after_code)) if starts_with_code => after_code,
            _ => piece,
        };

        for (word_index, word) in text.split([' ', '\t', NO_BREAK_SPACE]).enumerate() {
            if word_index > 0 && !output.is_empty() && !output.ends_with(' ') {
                output.push(' ');
            }
            output.push_str(word);
        }
    }
}

/// Truncates `text` and removes its control characters, so that it's safe to show in the event log
/// or a terminal.
pub(super) fn printable(text: &str) -> String {
    let mut shown = String::with_capacity(text.len().min(MAX_SHOWN_CHARS));
    shown.extend(text.trim().chars().filter(|c| !c.is_control()).take(MAX_SHOWN_CHARS));
    shown
}
