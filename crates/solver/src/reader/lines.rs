//! Splits pasted text into rows, and removes the markup that came with it.
//!
//! For example, `• **S1** → 1 1 2 // newest` becomes `S1 : 1 1 2`, with the comment `newest`.

use super::vocabulary::{TITLES, counts_from, is_in, is_number, is_usual_name, term_digits, words};
use super::{doubts, latex, lists, plain_character};

/// Notation from Markdown, LaTeX, and slides, with its replacement. These are applied in order.
const MARKUP: [(&str, &str); 8] = [
    ("S_", "S"),
    ("logs =", "logs:"),
    ("no entries", "-"),
    ("empty log", "-"),
    ("**", ""),
    ("->", "→"),
    ("=>", "→"),
    ("\r\n", "\n"),
];

const BULLETS: [&str; 4] = ["- ", "* ", "•", "> "];
const COMMENTS: [&str; 6] = ["//", " # ", " % ", " <- ", " <-- ", " ← "];

/// The text of one row, or of a title or heading.
#[derive(Clone, Default)]
pub(super) struct Line {
    pub(super) text: String,
    pub(super) comment: String,
    /// Whether the text has several lines, and this row has one of them to itself.
    pub(super) stands_alone: bool,
    pub(super) is_table_head: bool,
}

/// Splits `text` into rows. Fails if it seems to contain timestamps, or entries such as `2/1`.
pub(super) fn split(text: &str) -> Result<Vec<Line>, String> {
    let mut lines = plain_lines(text);
    remove_blank_lines(&mut lines);
    name_empty_corner(&mut lines);
    lists::split_nested_list(&mut lines);

    let is_multiline = lines.iter().filter(|line| !is_horizontal_rule(line)).count() > 1;
    let (texts, _comments): (Vec<&str>, Vec<&str>) =
        lines.iter().map(|line| split_comment(without_bullet(line.trim()), is_multiline)).unzip();
    doubts::check_times(&texts)?;
    doubts::check_slashes(&texts)?;

    let mut rows: Vec<Line> = Vec::new();
    for line in &lines {
        if !is_horizontal_rule(line) {
            rows.extend(split_line(line, is_multiline));
        } else if let Some(above) = rows.last_mut() {
            // In Markdown, `|---|---|` goes under the header.
            above.is_table_head = line.contains('|') && line.contains("--");
        }
    }
    Ok(rows)
}

/// Splits `text` into lines, without markup, code fences, or unusual characters.
fn plain_lines(text: &str) -> Vec<String> {
    let mut text = latex::to_plain(text);
    for (markup, plain) in MARKUP {
        text = text.replace(markup, plain);
    }
    // Pasted text may begin with a byte order mark, or with the script's `logs` command.
    let text = text.trim_start_matches([' ', '\n', '\u{feff}']);
    let text = text.strip_prefix("logs ").unwrap_or(text);

    let is_fence = |line: &str| line.starts_with("```") && words(line).len() <= 1;
    text.split(['\n', '\r', '\u{b}', '\u{2028}'])
        .filter(|line| !is_fence(line))
        .map(|line| line.chars().filter_map(normalize).collect::<String>())
        .map(|line| lists::with_square_brackets(&line))
        .collect()
}

fn remove_blank_lines(lines: &mut Vec<String>) {
    // Keep a spreadsheet's empty rows, which have as many tabs as its other rows.
    let tabs = |line: &str| line.matches('\t').count();
    let tabs_per_row =
        lines.iter().filter(|line| line.trim().contains('\t')).map(|line| tabs(line)).max();

    lines.retain(|line| {
        !matches!(line.trim(), "" | "[" | "]" | "{" | "}") || Some(tabs(line)) == tabs_per_row
    });
}

/// Writes `node` in a spreadsheet's empty top left cell if there are indexes beside it and names
/// below it. That lets the reader recognize the row as a header.
fn name_empty_corner(lines: &mut [String]) {
    let mut rows = lines.iter_mut().filter(|line| line.contains('\t') && !line.trim().is_empty());
    let Some(header) = rows.next().filter(|header| header.starts_with('\t')) else { return };
    let has_name_below = rows.next().is_some_and(|row| !row.starts_with('\t'));
    if has_name_below && counts_from(&words(header)).is_some() {
        header.insert_str(0, "node");
    }
}

/// Converts a character to its ASCII equivalent, if it has one. Returns `None` for quotes, `$`, and
/// invisible characters.
fn normalize(character: char) -> Option<char> {
    match character {
        '"' | '\'' | '`' | '“' | '”' | '‘' | '’' | '$' => None,
        '、' => Some(','),
        '⟨' | '〈' | '【' => Some('['),
        '⟩' | '〉' | '】' => Some(']'),
        '&' | '│' | '┃' | '║' => Some('|'),
        '─'..='╿' => Some('='),
        _ => plain_character(character),
    }
}

fn is_horizontal_rule(line: &str) -> bool {
    ["--", "==", ":-", "|-|"].iter().any(|stroke| line.contains(stroke)) && words(line).is_empty()
}

/// Splits one line into its rows. `is_multiline` says whether the whole text has several lines.
fn split_line(line: &str, is_multiline: bool) -> Vec<Line> {
    let (text, comment) = split_comment(without_bullet(line.trim()), is_multiline);
    if text.is_empty() && !comment.is_empty() {
        // A line with only a comment is treated like a Markdown title.
        return vec![Line { text: format!("# {comment}"), stands_alone: true, ..Line::default() }];
    }
    let text = normalize_separators(text, is_multiline);

    // The slash in a title such as `Slide 3/12` doesn't separate logs.
    let is_title = is_multiline && matches!(words(&text)[..], [word, _, _] if is_in(TITLES, word));
    let ends_row = |character| match character {
        '/' | ';' => !is_title,
        // With several lines, a bar separates a table's columns instead.
        '|' => !is_multiline,
        _ => false,
    };
    let parts: Vec<&str> = text.trim_matches(ends_row).split(ends_row).collect();

    let stands_alone = is_multiline && parts.len() == 1;
    let row = |part: &str| Line { text: part.trim().to_string(), stands_alone, ..Line::default() };
    let mut rows: Vec<Line> = parts.into_iter().map(row).collect();
    if let Some(last) = rows.last_mut() {
        last.comment = comment.to_string();
    }
    rows
}

/// Rewrites arrows, semicolons, and the commas between lists as the separators that they stand for.
fn normalize_separators(text: &str, is_multiline: bool) -> String {
    let count_numbers = |part: &str| words(part).into_iter().filter(|word| is_number(word)).count();

    // A single arrow before several terms follows a name. Any other arrow separates terms.
    let follows_name = text.split_once('→').is_some_and(|(before, after)| {
        !before.contains(':') && !after.contains('→') && count_numbers(after) > 1
    });
    let mut text = text.replace('→', if follows_name { ":" } else { " " });

    // In a table, semicolons separate columns rather than rows.
    let fits_one_cell = |part: &str| count_numbers(part) <= 1;
    if is_multiline && text.matches(':').count() <= 1 && text.split(';').all(fits_one_cell) {
        text = text.replace(';', "|");
    }

    // The lists in a line of JSON are logs, but those after a single name are entries.
    if text.matches(':').count() > 1 || text.starts_with('[') {
        text = text.replace("],", "]/");
    }
    text
}

/// Removes a leading bullet. A dash only counts as one before a name, because otherwise it stands
/// for a gap in the log.
fn without_bullet(line: &str) -> &str {
    let is_name = |word: &str| {
        word.starts_with(char::is_alphabetic) && is_usual_name(word) && term_digits(word).is_none()
    };
    let Some(rest) = BULLETS.iter().find_map(|bullet| line.strip_prefix(bullet)) else {
        return line;
    };
    let rest = rest.trim_start();

    let first_row_has_colon = rest.split('/').next().is_some_and(|row| row.contains(':'));
    let starts_with_name = rest.split_once(' ').is_some_and(|(first, _)| is_name(first));
    let is_gap = line.starts_with('-') && !first_row_has_colon && !starts_with_name;
    if is_gap { line } else { rest }
}

fn split_comment(line: &str, is_multiline: bool) -> (&str, &str) {
    let splits = COMMENTS.iter().filter_map(|mark| line.split_once(mark));
    let is_comment = |(before, after): &(&str, &str)| {
        let is_in_brackets =
            before.matches(['(', '[']).count() > before.matches([')', ']']).count();
        // In a single line, `1 // 2` has an empty log in its middle.
        let may_be_rows = !is_multiline && after.contains(['/', ':']);
        after.contains(char::is_alphabetic) && !is_in_brackets && !may_be_rows
    };

    match splits.filter(is_comment).min_by_key(|(before, _)| before.len()) {
        Some((text, comment)) => (text.trim(), comment.trim()),
        None => (line, ""),
    }
}
