//! Logs as they were typed or pasted. Any text is a draft, so that a mistake can be shown on its square.

use std::fmt;
use std::ops::Range;

use crate::model::{Log, Term};
use crate::words::name;
use crate::{Board, MAX_ENTRIES, MAX_NODES, MAX_TERM, Square};

/// Ten times the largest board, written with names and commas.
const MAX_TEXT_BYTES: usize = 8_000;

/// The longest name or wrong word that is repeated, in characters.
const MAX_WORD_CHARS: usize = 12;

const DOWN_WORDS: [&str; 3] = ["down", "dead", "crashed"];

/// The ways to write that there is no entry.
const BLANKS: [&str; 9] = ["-", "–", "—", "_", "?", ".", "∅", "empty", "none"];

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Draft {
    pub rows: Vec<Row>,
    has_lines: bool,
    is_too_long: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Row {
    /// The name that was typed, such as `S1`, or nothing. The node is named after its row in any case.
    pub label: String,
    pub is_down: bool,
    /// The text of each square. A hole is empty.
    pub cells: Vec<String>,
}

/// Why a draft is no board.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mistake {
    pub square: Option<Square>,
    /// It names the square.
    pub sentence: String,
}

impl fmt::Display for Mistake {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.sentence)
    }
}

impl std::error::Error for Mistake {}

impl Draft {
    pub fn parse(text: &str) -> Self {
        if text.len() > MAX_TEXT_BYTES {
            return Self { is_too_long: true, ..Self::default() };
        }
        let text = text.replace(['"', '\'', '`', '“', '”', '\u{feff}'], "").replace("],", "]/");
        let text = text.trim_start().strip_prefix("logs ").unwrap_or(&text);
        let lines: Vec<&str> =
            text.split(['\n', '\r']).filter(|line| !is_decoration(line)).collect();
        let has_lines = lines.len() > 1;
        // In a table, a bar separates columns.
        let ends_row = |c| matches!(c, '/' | ';') || c == '|' && !has_lines;
        let parts =
            lines.iter().flat_map(|line| line.trim().trim_matches(ends_row).split(ends_row));
        let is_heading = |row: &Row| row.label.to_lowercase().ends_with("index");
        let rows = parts.map(Row::parse).filter(|row| !is_heading(row)).collect();
        Self { rows, has_lines, is_too_long: false }
    }

    /// Changes a square, which may lie after the end of its log.
    pub fn set(&mut self, Square { node, index }: Square, text: &str) {
        let Some(Row { cells, .. }) = self.rows.get_mut(node) else { return };
        cells.resize(cells.len().max(index + 1), String::new());
        cells[index] = text.chars().filter(|c| c.is_alphanumeric()).collect();
        while cells.pop_if(|cell| cell.is_empty()).is_some() {}
    }

    pub fn board(&self) -> Result<Board, Mistake> {
        let fail = |square, sentence| Err(Mistake { square, sentence });
        match self.rows.len() {
            _ if self.is_too_long => fail(
                None,
                format!(
                    "This text is too long: a board has up to {MAX_NODES} logs of {MAX_ENTRIES} entries."
                ),
            ),
            0 => {
                fail(None, "Write the terms of each log, such as `5 6 7 / 5 8 / 5 8`.".to_string())
            }
            count if count > MAX_NODES => fail(
                Some(Square { node: MAX_NODES, index: 0 }),
                format!("These are {count} nodes, and a board has at most {MAX_NODES}."),
            ),
            _ => {
                let logs = self.rows.iter().enumerate().map(|(node, row)| row.log(node));
                let down = self.rows.iter().map(|row| row.is_down).collect();
                Ok(Board { logs: logs.collect::<Result<_, _>>()?, down })
            }
        }
    }
}

/// Whether a line is blank, an outer bracket, or the rule of a table.
fn is_decoration(line: &str) -> bool {
    let is_rule = line.contains("---") && !line.contains(char::is_alphanumeric);
    is_rule || matches!(line.trim(), "" | "[" | "]")
}

fn bare(word: &str) -> &str {
    word.trim_matches(['(', ')', '{', '}'])
}

fn shortened(word: &str) -> String {
    word.trim().chars().take(MAX_WORD_CHARS).collect()
}

/// The words of a row. Where commas, tabs or bars separate single words, nothing between two of them is an empty word.
fn words(text: &str) -> Vec<&str> {
    let separators: &[char] = if text.contains(',') { &[','] } else { &['\t', '|'] };
    let is_space = |c: char| c.is_whitespace() || matches!(c, '[' | ']' | '|');
    let columns = text.trim_start_matches(is_space).split(separators);
    let columns: Vec<Vec<&str>> = columns
        .map(|it| it.split(is_space).filter(|word| !bare(word).is_empty()).collect())
        .collect();
    if columns.iter().all(|column| column.len() <= 1) {
        return columns.iter().map(|column| column.first().copied().unwrap_or("")).collect();
    }
    columns.concat()
}

/// The words at the start of a row without a colon that are its name: `S1`, `(a)`, `2)`, `Server 1`.
fn label_words(words: &[&str]) -> Range<usize> {
    let first = words.first().copied().unwrap_or_default();
    let lowercase = bare(first).to_lowercase();
    let is_word = lowercase.starts_with(char::is_alphabetic) && !BLANKS.contains(&&*lowercase);
    let is_marked = first.ends_with(|c: char| c.is_ascii_digit() || c == ')');
    let is_item = words.len() > 1 && first.ends_with([')', '.']) && !first.starts_with('(');
    match words.len() {
        2.. if ["server", "node", "log"].contains(&&*lowercase) => 0..2,
        count => 0..usize::from(is_item || is_word && (count > 1 || is_marked)),
    }
}

impl Row {
    fn parse(text: &str) -> Self {
        let (head, tail) = text.split_once([':', '=']).unwrap_or(("", text));
        let (mut label, mut cells) = (words(head), words(tail));
        let count = label.len() + cells.len();
        let is_kept = |word: &&str| !DOWN_WORDS.contains(&&*bare(word).to_lowercase());
        label.retain(is_kept);
        cells.retain(is_kept);
        let is_down = label.len() + cells.len() < count;
        if head.is_empty() {
            label = cells.drain(label_words(&cells)).collect();
        }
        let cell = |word| {
            if BLANKS.contains(&&*bare(word).to_lowercase()) {
                String::new()
            } else {
                shortened(bare(word))
            }
        };
        let mut cells: Vec<String> = cells.into_iter().map(cell).collect();
        while cells.pop_if(|cell| cell.is_empty()).is_some() {}
        Self { label: shortened(&label.join(" ")), is_down, cells }
    }

    fn log(&self, node: usize) -> Result<Log, Mistake> {
        let term = |(index, cell): (usize, &String)| {
            read_term(index, cell).map_err(|problem| Mistake {
                square: Some(Square { node, index }),
                sentence: format!("{}, entry {}: {problem}.", name(node), index + 1),
            })
        };
        self.cells.iter().enumerate().map(term).collect()
    }
}

fn read_term(index: usize, cell: &str) -> Result<Term, String> {
    match cell.parse::<u64>() {
        _ if index == MAX_ENTRIES => {
            Err(format!("a board has at most {MAX_ENTRIES} entries in a log"))
        }
        _ if cell.is_empty() => Err("a log has no holes, so this square needs a term".to_string()),
        Ok(0) => Err("terms begin at 1, and `-` is an empty log".to_string()),
        Ok(term) if term <= MAX_TERM.into() => Ok(term as Term),
        Ok(_) => {
            let spaced: Vec<String> = cell.chars().map(String::from).collect();
            Err(format!(
                "the highest term on a board is {MAX_TERM}. If you mean `{}`, put spaces between the terms",
                spaced.join(" ")
            ))
        }
        Err(_) => Err(format!("`{cell}` is not a term. Write a number from 1 to {MAX_TERM}")),
    }
}

/// A text that [`Draft::parse`] reads as the same squares.
impl fmt::Display for Draft {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (node, Row { label, is_down, cells }) in self.rows.iter().enumerate() {
            if node > 0 {
                f.write_str(if self.has_lines { "\n" } else { " / " })?;
            }
            if !label.is_empty() {
                write!(f, "{label}: ")?;
            } else if cells.first().is_some_and(|first| first.starts_with(char::is_alphabetic)) {
                // Otherwise that word would be read as a name.
                write!(f, "{}: ", name(node))?;
            }
            let cells: Vec<&str> =
                cells.iter().map(|it| if it.is_empty() { "_" } else { it }).collect();
            f.write_str(&if cells.is_empty() { "-".to_string() } else { cells.join(" ") })?;
            f.write_str(if *is_down { " down" } else { "" })?;
        }
        Ok(())
    }
}
