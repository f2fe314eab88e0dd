//! Splits log files into lines, and handles the prefixes that log collectors add.

use std::collections::BTreeSet;

use super::statement::SourceLine;
use super::{LogFile, timestamp};

/// The longest text that the event log gets from a line, in characters.
const MAX_SHOWN_CHARS: usize = 200;

/// An empty comment, which takes the place of a row so that the lines after it keep their numbers.
pub(super) const PADDING: &str = "#";

/// The lines of a text, except empty ones and comments.
pub(super) fn lines(file: usize, text: &str) -> impl Iterator<Item = SourceLine<'_>> {
    let places = (1..).zip(text.lines()).map(move |(line, text)| SourceLine { file, line, text });
    let trimmed = places.map(|line| SourceLine { text: line.text.trim_matches(is_blank), ..line });
    trimmed.filter(|line| !line.text.is_empty() && !line.text.starts_with('#'))
}

/// Includes the byte order mark, which concatenated files have in the middle.
fn is_blank(letter: char) -> bool {
    letter.is_whitespace() || letter == '\u{feff}'
}

/// The lines of all files, one file after the other: the oldest first, since a log may go on in
/// another file.
pub(super) fn all<'a>(
    files: &[LogFile<'a>],
    newest_first: Vec<bool>,
) -> impl Iterator<Item = SourceLine<'a>> + use<'a> {
    let began = |text: &str| text.lines().take(100).find_map(timestamp::of_line);
    let files = files.iter().enumerate().map(|(file, log)| (began(log.text), file, log.text));
    BTreeSet::from_iter(files).into_iter().flat_map(move |(_, file, text)| {
        let mut forward = lines(file, text);
        let backward: Vec<_> =
            if newest_first[file] { forward.by_ref().collect() } else { Vec::new() };
        forward.chain(backward.into_iter().rev())
    })
}

/// The number of a text's first line, if that has lost its time to a cut: the next line has one.
pub(super) fn cut_first(text: &str) -> Option<usize> {
    let mut all = lines(0, text);
    let (first, second) = (all.next()?, all.next()?);
    let has_time = |line: SourceLine<'_>| timestamp::of_line(line.text).is_some();
    (!has_time(first) && has_time(second)).then_some(first.line)
}

/// The number of a text's last line, if that breaks off within a name or a field: elsewhere, its
/// end is only the beginning of a longer word.
pub(super) fn cut_last(text: &str) -> Option<usize> {
    let text = text.trim_end();
    let mut spaces = text.rmatch_indices(' ').map(|(place, _)| place);
    let last = spaces.next()?;
    // A smaller number and an empty field may well be whole.
    if text[last + 1..].parse::<u64>().is_ok() || text.ends_with('=') {
        return None;
    }
    let is_plain_word = text[last + 1..].chars().all(char::is_alphabetic);
    let (before, end) = text.split_at(if is_plain_word { spaces.next()? } else { last });
    let mut continuations = before.split(end).skip(1).peekable();
    let is_cut = continuations.peek().is_some()
        && continuations.all(|rest| {
            rest.trim_start_matches(['.', ':', '-', '=']).starts_with(char::is_alphanumeric)
        });
    is_cut.then(|| text.lines().count())
}

/// Whether this is the last line of its file, which a kill may have cut off.
pub(super) fn is_last(place: SourceLine<'_>, files: &[LogFile<'_>]) -> bool {
    files[place.file].text.trim_end().ends_with(place.text)
        && lines(place.file, files[place.file].text)
            .last()
            .is_some_and(|line| line.line == place.line)
}

/// The container, pod or host that a line comes from, if the line names it: `web-1 | ...` of docker
/// compose, `[pod/web-1/etcd] ...` of kubectl, `... web-1 etcd[812]: ...` of journalctl and syslog.
pub(super) fn origin(line: &str) -> Option<&str> {
    let mut before: Option<&str> = None;
    let is_syslog =
        line.get(6..16).is_some_and(|time| time.ends_with(' ') && timestamp::has_time(time));
    for (column, word) in line.split_whitespace().take(6).enumerate() {
        if let Some(pod) = word.strip_prefix("[pod/") {
            return pod.split('/').next();
        }
        let is_process = word.strip_suffix("]:").and_then(|rest| rest.rsplit_once('['));
        let is_process = is_process.is_some_and(|(_, id)| id.parse::<u32>().is_ok());
        let follows_host = is_syslog
            && column == 4
            && before
                .is_some_and(|host| host.starts_with(char::is_lowercase) && !host.ends_with(':'));
        if is_process || follows_host && word.ends_with(':') || word == "|" {
            // Older versions of etcd write the level as one letter before a bar.
            return before.filter(|word| word.len() > 1);
        }
        before = Some(word).filter(|word| *word != "\u{1b}[0m").or(before);
    }
    None
}

/// Like [`origin`], but also a name in a column before the line: `web-1 etcd {"level"...` of stern,
/// or `web-1.log:2024-04-05...` of grep.
pub(super) fn source(line: &str) -> Option<&str> {
    let begins_line = |word: &str| match word.as_bytes() {
        [b'{', b'"', ..] => true,
        [b'1' | b'2', _, _, digit, b'-' | b'/', ..] => digit.is_ascii_digit(),
        _ => false,
    };
    if begins_line(line) {
        return origin(line).filter(|_| !line.starts_with('{'));
    }
    let column = || {
        let words = || {
            line.split([' ', '\t', '\u{a0}', ':']).filter(|word| !word.is_empty()).map(uncolored)
        };
        let columns = words().take(4).position(begins_line)?;
        let names = || words().take(columns).filter(|word| word.starts_with(char::is_alphabetic));
        let numbered = names().find(|name| name.contains(|c: char| c.is_ascii_digit()));
        numbered.or_else(|| names().find(|name| name.contains(['-', '.'])))
    };
    origin(line).or_else(column)
}

/// A word without the codes of colors around it.
fn uncolored(word: &str) -> &str {
    let mut pieces = word.split('\u{1b}');
    let first = pieces.next().filter(|first| !first.is_empty());
    let after_color = || {
        pieces.filter_map(|piece| Some(piece.split_once('m')?.1)).find(|piece| !piece.is_empty())
    };
    first.or_else(after_color).unwrap_or_default()
}

/// A line with its place: `etcd.log, line 3: words`.
pub(super) fn quoted(place: SourceLine<'_>, files: &[LogFile<'_>]) -> String {
    let mut text = String::new();
    tidy(place.text, &mut text);
    format!("{}, line {}: {}", files[place.file].title(), place.line, printable(&text))
}

/// The name of a file without its folder and extension.
pub(super) fn stem(file: &str) -> &str {
    let name = file.rsplit(['/', '\\']).next().unwrap_or(file);
    name.split('.').next().filter(|stem| !stem.is_empty()).unwrap_or(name)
}

/// Copies a line without its colors, and with one space between its words.
pub(super) fn tidy(line: &str, tidy: &mut String) {
    tidy.clear();
    for (number, piece) in line.split('\u{1b}').enumerate() {
        let color = piece.find('m').filter(|_| number > 0 && piece.starts_with('['));
        let piece = &piece[color.map_or(0, |end| end + 1)..];
        for (number, word) in piece.split([' ', '\t', '\u{a0}']).enumerate() {
            if number > 0 && !tidy.is_empty() && !tidy.ends_with(' ') {
                tidy.push(' ');
            }
            tidy.push_str(word);
        }
    }
}

/// Truncates a text and removes control characters, for the event log and terminals.
pub(super) fn printable(text: &str) -> String {
    let mut shown = String::with_capacity(text.len().min(MAX_SHOWN_CHARS));
    shown.extend(text.trim().chars().filter(|c| !c.is_control()).take(MAX_SHOWN_CHARS));
    shown
}
