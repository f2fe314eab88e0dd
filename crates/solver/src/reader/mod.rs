//! Reads logs that were pasted from slides, exams, spreadsheets, or source code.
//!
//! ```text
//! Figure 8                a title, which is skipped
//! Server  1  2  3         a heading, which gives the indexes
//! S1:     1  1  2         a row, with a label and three items
//! ```
//!
//! `lines.rs` splits the text into rows, and `row.rs` parses each row. This file makes the
//! decisions that depend on several rows, such as which rows are titles or indexes, and what a pair
//! of numbers means. The user is told about any text that's ignored, and ambiguous text is rejected
//! (`doubts.rs`).

mod characters;
mod dotted;
mod doubts;
mod latex;
mod lines;
mod lists;
mod row;
mod vocabulary;

pub use self::characters::plain_character;
use self::dotted::common_first_index;
pub(crate) use self::row::MAX_WORD_CHARS;
use self::row::{Cells, Item, ParsedRow};
use self::vocabulary::{
    INDEXES, NODES, TERMS, TITLES, VARIABLES, counts_from, is_in, is_number, is_usual_name,
    mentions, words,
};
use crate::model::Term;
use crate::{MAX_ENTRIES, MAX_NODES, MAX_TERM, Row, Table};

/// Ten times the largest valid input, written with names and commas.
const MAX_TEXT_BYTES: usize = 8_000;

/// How many skipped texts are listed, and how much of each.
const MAX_SKIPPED: usize = 6;
const MAX_SKIPPED_CHARS: usize = 40;

const DIFFERENT_INDEXES: &str =
    "These logs start at different indexes. Start them all at the same index.";
const UNCLEAR_LISTS: &str = "One row contains several lists, so it's unclear which numbers are the \
    terms. Enter only the terms, with `/` between nodes, such as `1 1 2 / 1 1`.";

/// Splits `text` into logs and entries. Returns an error if the text as a whole can't be read.
pub fn read_table(text: &str) -> Result<Table, String> {
    let reader = read(text)?;
    doubts::check_names(&reader.rows)?;
    Ok(reader.finish())
}

/// Like [`read_table`], but allows two rows with the same name, or an unnamed row among named ones.
pub(crate) fn read_with_unclear_names(text: &str) -> Result<Table, String> {
    read(text).map(Reader::finish)
}

fn read(text: &str) -> Result<Reader, String> {
    if text.len() > MAX_TEXT_BYTES {
        return Err(format!(
            "This text is too long. The blackboard supports up to {MAX_NODES} logs with \
             {MAX_ENTRIES} entries each."
        ));
    }

    let rows: Vec<ParsedRow> = lines::split(text)?.into_iter().map(ParsedRow::parse).collect();
    let has_lines = rows.iter().any(|row| row.line.stands_alone);
    let mut reader = Reader { rows, has_lines, ..Reader::default() };

    reader.take_headings()?;
    reader.join_names_with_terms();
    reader.skip_titles();
    reader.take_unnamed_indexes();
    reader.treat_dashes_as_colons();
    reader.number_duplicate_names();

    reader.skip_placeholders();
    reader.resolve_pairs()?;
    doubts::check_rows(&reader.rows)?;
    reader.resolve_dotted_entries()?;
    Ok(reader)
}

#[derive(Default)]
struct Reader {
    rows: Vec<ParsedRow>,
    has_lines: bool,
    skipped: Vec<String>,
    /// The first index, if the text says what it is.
    first_index: Option<usize>,
    /// Whether each log began with an entry of term 0, which fixes the indexes.
    has_placeholders: bool,
}

impl Reader {
    /// Adds `text` to the list that tells the user what was ignored.
    fn skip(&mut self, text: &str) {
        let mut short: String = text.chars().take(MAX_SKIPPED_CHARS).collect();
        if short.len() < text.len() {
            short.push('…');
        }

        let skipped = &mut self.skipped;
        if skipped.len() < MAX_SKIPPED && !words(text).is_empty() && !skipped.contains(&short) {
            skipped.push(short);
        }
    }

    /// Removes table headers and rows that are labeled as indexes, and records the first index.
    fn take_headings(&mut self) -> Result<(), &'static str> {
        let only_one_row_says_node =
            self.rows.iter().filter(|row| mentions(&row.label, NODES)).count() == 1;
        let mut has_column_of_names = false;

        for mut row in std::mem::take(&mut self.rows) {
            let heading = Heading::new(&row);
            let is_above_logs = row.line.stands_alone && !self.rows.iter().any(is_log);
            if is_above_logs && !row.has_colon {
                doubts::check_columns(&heading.words, heading.has_columns())?;
            }

            let has_name_heading = heading.starts_with_name_heading(only_one_row_says_node);
            let is_table_header = is_above_logs && (has_name_heading || heading.is_marked_up());
            if is_table_header || heading.is_labeled_as_indexes() {
                // The first column has names under `Server | 1 | 2`, but not under `Log | 1 | 2`.
                if has_name_heading && heading.has_columns() && !is_in("log", heading.words[0]) {
                    has_column_of_names = true;
                }
                self.take_indexes(&row.line.text, &heading.numbers)?;
                continue;
            }

            // In a column of names, or in `2 [1 1 3]`, the first number identifies the node.
            let is_numbered_list = row.line.text.contains('[')
                && matches!(row.items[..], [Item::Cell(_), Item::List(_)]);
            if (has_column_of_names || is_numbered_list) && row.label.is_empty() {
                move_number_to_label(&mut row, "node");
            }
            self.rows.push(row);
        }
        Ok(())
    }

    /// Records the first index if a heading's `numbers` count up, and skips the heading otherwise.
    fn take_indexes(&mut self, text: &str, numbers: &[&str]) -> Result<(), &'static str> {
        match (counts_from(numbers), self.first_index) {
            (Some(first), Some(known)) if first != known => return Err(DIFFERENT_INDEXES),
            (Some(first), _) => self.first_index = Some(first),
            (None, _) => self.skip(text),
        }
        Ok(())
    }

    /// Joins a name such as `S1:` with the terms on the next line, if every name is on its own
    /// line.
    fn join_names_with_terms(&mut self) {
        let is_terms = |row: &ParsedRow| row.label.is_empty() || is_in(TERMS, &row.label);
        let is_name = |row: &ParsedRow| is_usual_name(&row.label) && !is_terms(row);
        // The longest names have three words, as in `Server 1 (leader)`.
        let has_only_name = |row: &ParsedRow| {
            row.line.stands_alone && words(&row.line.text).len() <= 3 && row.items.is_empty()
        };

        let names: Vec<&ParsedRow> = self.rows.iter().filter(|row| is_name(row)).collect();
        if names.len() < 2 || !names.into_iter().all(has_only_name) {
            return;
        }

        for row in std::mem::take(&mut self.rows) {
            match self.rows.last_mut() {
                Some(above) if is_name(above) && has_only_name(above) && is_terms(&row) => {
                    above.items = row.items;
                    above.line.text += &format!(" {}", row.line.text);
                }
                _ => self.rows.push(row),
            }
        }
    }

    /// Removes titles, and any lines before the first log or after the last. Other odd lines
    /// between logs are kept, because they're more likely to be mistakes that should be reported.
    fn skip_titles(&mut self) {
        let is_node = self.which_rows_are_logs();
        let Some(first) = is_node.iter().position(|is_node| *is_node) else { return };
        let last = is_node.iter().rposition(|is_node| *is_node).unwrap_or(first);

        let has_names = self.rows[first..=last].iter().any(|row| !row.label.is_empty());
        for (position, row) in std::mem::take(&mut self.rows).into_iter().enumerate() {
            let is_blank = row.line.text.trim_matches([',', '|', ' ']).is_empty();
            // Without names, a blank row is how a node with an empty log is written.
            let is_spacer = is_blank && has_names;
            let is_extra = row.line.stands_alone && (is_spacer || is_title(&row));
            let is_outside_logs = position < first || position > last;
            if is_extra || is_outside_logs {
                self.skip(&row.line.text);
            } else {
                self.rows.push(row);
            }
        }
    }

    /// `Aufgabe 3` and `Gegeben:` could be logs, but they count as titles if they have their own
    /// line and don't resemble the other rows.
    fn which_rows_are_logs(&self) -> Vec<bool> {
        let is_usual = |row: &ParsedRow| row.label.is_empty() || is_usual_name(&row.label);
        let logs = || self.rows.iter().filter(|row| is_log(row));
        let others_have_usual_names = logs().filter(|row| is_usual(row)).count() > 1;
        let others_have_colons = logs().filter(|row| row.has_colon).count() > 1;

        let looks_like_title = |row: &ParsedRow| {
            if is_usual(row) || !row.line.stands_alone {
                return false;
            }
            if row.has_colon {
                // `Gegeben:` is a title, but `Oslo: -` is a node with an empty log.
                let shows_empty_log = row.line.text.contains(['-', '[']);
                row.cells().is_empty() && !shows_empty_log && others_have_usual_names
            } else {
                // `Aufgabe 3` would be a log with a single entry.
                row.cells().len() <= 1 && (others_have_usual_names || others_have_colons)
            }
        };
        self.rows.iter().map(|row| is_log(row) && !looks_like_title(row)).collect()
    }

    /// Treats the first or last row as the indexes if it counts up and is the only unnamed row.
    fn take_unnamed_indexes(&mut self) {
        let Some(position) = self.only_unnamed_row() else { return };
        let row = &self.rows[position];
        if row.is_leader() || row.is_down() || !row.line.stands_alone {
            return;
        }

        // It takes two numbers to count up, and two other rows to show that names are the norm.
        let numbers = row.cells();
        if numbers.len() < 2 || self.rows.len() < 3 {
            return;
        }

        // Indexes below the logs have to cover all of them.
        let is_longest = self.rows.iter().all(|other| other.items.len() <= numbers.len());
        let is_header = position == 0;
        let is_footer = position + 1 == self.rows.len() && is_longest;
        if (is_header || is_footer)
            && self.first_index.is_none()
            && let Some(first) = counts_from(&numbers)
        {
            self.first_index = Some(first);
            let heading = self.rows.remove(position);
            self.skip(&heading.label);
        }
    }

    /// The position of the row that lacks a name, if there's exactly one. Above rows named `A` and
    /// `B`, a row such as `LSN 1 2 3` also counts as unnamed.
    fn only_unnamed_row(&self) -> Option<usize> {
        let has_usual_names = self.rows.iter().skip(1).all(|row| is_usual_name(&row.label));
        let lacks_name = |row: &ParsedRow| {
            row.label.is_empty() || (has_usual_names && !is_usual_name(&row.label))
        };
        if self.rows.iter().filter(|row| lacks_name(row)).count() > 1 {
            return None;
        }
        self.rows.iter().position(lacks_name)
    }

    /// Reads `S1 - 1 2` as `S1: 1 2` if every row with terms is written that way. A dash after only
    /// some of the names is a gap in the log.
    fn treat_dashes_as_colons(&mut self) {
        let with_colon: Vec<_> = self.rows.iter().map(ParsedRow::with_colon_for_dash).collect();
        let has_terms = with_colon.iter().flatten().any(|row| !row.items.is_empty());
        let all_have_dashes = self
            .rows
            .iter()
            .zip(&with_colon)
            .all(|(row, with_colon)| with_colon.is_some() || row.items.is_empty());

        if has_terms && all_have_dashes {
            let rows = std::mem::take(&mut self.rows).into_iter().zip(with_colon);
            self.rows = rows.map(|(row, with_colon)| with_colon.unwrap_or(row)).collect();
        }
    }

    /// Removes the term 0 entry if every log starts with one. Many programs add this placeholder so
    /// that the first real entry has index 1.
    fn skip_placeholders(&mut self) {
        let logs: Option<Vec<_>> = self.rows.iter().map(ParsedRow::after_placeholder).collect();
        let Some(logs) = logs.filter(|logs| !logs.is_empty()) else { return };
        for (row, items) in self.rows.iter_mut().zip(logs) {
            row.items = items;
        }
        self.has_placeholders = true;
        self.first_index = self.first_index.map(|first| first + 1);
        self.skip("term 0 at the start of each log");
    }

    /// Makes the first number part of the name in rows such as `Follower 1 …` and `Follower 2 …`.
    fn number_duplicate_names(&mut self) {
        for position in 0..self.rows.len().min(MAX_NODES) {
            let label = self.rows[position].label.clone();
            let namesakes: Vec<_> = self.rows.iter_mut().filter(|row| row.label == label).collect();
            if label.is_empty() || namesakes.len() == 1 {
                continue;
            }

            let first_cell =
                |row: &&mut ParsedRow| row.cells().into_iter().next().unwrap_or_default();
            let numbers: Vec<String> = namesakes.iter().map(first_cell).collect();
            if !namesakes[0].has_colon && counts_from(&numbers).is_some() {
                for row in namesakes {
                    move_number_to_label(row, &label);
                }
            }
        }
    }

    /// Replaces entries such as `(1,1) (2,1) (3,2)` with their terms.
    fn resolve_pairs(&mut self) -> Result<(), &'static str> {
        let is_list = |item: &&Item| matches!(item, Item::List(cells) if cells.len() > 1);
        let has_several_lists = |row: &ParsedRow| row.items.iter().filter(is_list).count() > 1;
        if !self.rows.iter().any(has_several_lists) {
            return Ok(());
        }
        // In a single row, the lists could just as well be several logs.
        if self.rows.len() == 1 {
            return Err(UNCLEAR_LISTS);
        }

        let (first_index, logs) = self.terms_of_pairs().ok_or(UNCLEAR_LISTS)?;
        if !self.has_placeholders {
            self.first_index = Some(first_index);
        }
        self.replace_entries(logs);
        Ok(())
    }

    /// Decides which half of each pair is the term. Returns the first index and each row's terms.
    fn terms_of_pairs(&self) -> Option<(usize, Vec<Cells>)> {
        let (left, right) = self.split_pairs()?;

        // In `[{0 <nil>} {1 101}]`, the right halves can't be terms, so they're commands.
        let is_term = |cell: &String| cell.parse().is_ok_and(|term: Term| term <= MAX_TERM);
        if self.has_placeholders && !right.iter().flatten().any(is_term) {
            return Some((1, left));
        }

        // Otherwise, the half that counts up in every row isn't the term.
        match (common_first_index(&left), common_first_index(&right)) {
            // As in `(index, term)`.
            (Some(first_index), None) => Some((first_index, right)),
            // Go prints `{term command}`, and a test's commands count up too.
            (None, Some(_)) => Some((1, left)),
            (Some(first_index), Some(_)) if left == right => Some((first_index, left)),
            _ => None,
        }
    }

    /// Splits `(1,5) (2,6)` into `1 2` and `5 6` for each row, or returns `None` for a non-pair.
    fn split_pairs(&self) -> Option<(Vec<Cells>, Vec<Cells>)> {
        let halves = |item: &Item| match item {
            Item::List(pair) if pair.len() == 2 => Some((pair[0].clone(), pair[1].clone())),
            _ => None,
        };
        let split_row = |row: &ParsedRow| -> Option<(Cells, Cells)> {
            row.items.iter().filter(|item| **item != Item::List(Vec::new())).map(halves).collect()
        };
        self.rows.iter().map(split_row).collect()
    }

    /// Replaces entries such as `2.1` with their terms.
    fn resolve_dotted_entries(&mut self) -> Result<(), &'static str> {
        let logs: Vec<_> = self.rows.iter().map(ParsedRow::cells).collect();
        if let Some(reading) = dotted::read(&logs, self.first_index)? {
            self.first_index = Some(reading.first_index);
            self.replace_entries(reading.logs);
        }
        Ok(())
    }

    fn replace_entries(&mut self, logs: Vec<Cells>) {
        for (row, terms) in self.rows.iter_mut().zip(logs) {
            row.items = vec![Item::List(terms)];
        }
    }

    /// Builds the table, dropping empty cells at the end of a row and listing remarks as skipped.
    fn finish(mut self) -> Table {
        let mut rows = Vec::new();
        for row in std::mem::take(&mut self.rows) {
            for note in &row.notes {
                self.skip(note);
            }
            let mut cells = row.cells();
            while cells.pop_if(|cell| cell.is_empty()).is_some() {}
            let is_down = row.is_down();
            let is_leader = row.is_leader();
            rows.push(Row { label: row.label, is_down, is_leader, cells });
        }
        let first_index = self.first_index.unwrap_or(1);
        Table { rows, skipped: self.skipped, first_index, has_lines: self.has_lines }
    }
}

/// A row that may be a table's header.
struct Heading<'r> {
    row: &'r ParsedRow,
    numbers: Vec<&'r str>,
    /// The words other than numbers.
    words: Vec<&'r str>,
}

impl<'r> Heading<'r> {
    const COLUMN_SEPARATORS: [char; 3] = ['|', '\t', ','];

    fn new(row: &'r ParsedRow) -> Self {
        let (numbers, words) = words(&row.line.text).into_iter().partition(|word| is_number(word));
        Self { row, numbers, words }
    }

    fn has_columns(&self) -> bool {
        let is_sentence = self.row.line.text.ends_with(['.', ':', '?']);
        self.row.line.text.contains(Self::COLUMN_SEPARATORS) && !is_sentence
    }

    /// Whether the first word, such as `Server`, heads the column of names. In `Server 1 2 3`, it
    /// could also start the name `Server 1`, so it counts only if no other row has such a word.
    fn starts_with_name_heading(&self, only_one_row_says_node: bool) -> bool {
        if self.row.has_colon || !self.words.first().is_some_and(|word| is_name_heading(word)) {
            return false;
        }
        let mut columns = self.row.line.text.trim_start_matches('|').split(Self::COLUMN_SEPARATORS);
        let has_own_column = words(columns.next().unwrap_or_default()).len() == 1;
        has_own_column || (only_one_row_says_node && counts_from(&self.numbers).is_some())
    }

    /// As in `log index: 1 2 3`.
    fn is_labeled_as_indexes(&self) -> bool {
        self.words.iter().any(|word| is_in(INDEXES, word))
            && self.words.iter().all(|word| is_in(INDEXES, word) || is_name_heading(word))
    }

    /// Whether this is the header of a Markdown table, or has the form `# 1 2 3`.
    fn is_marked_up(&self) -> bool {
        let ParsedRow { line, label, .. } = self.row;
        (line.is_table_head && !is_usual_name(label))
            || (self.words.is_empty() && line.text.starts_with('#'))
    }
}

fn is_name_heading(word: &str) -> bool {
    is_in(NODES, word) || is_in("name", word)
}

/// If the row's first entry is a number, removes it and names the row `word` plus that number.
fn move_number_to_label(row: &mut ParsedRow, word: &str) {
    if let Some(Item::Cell(number)) = row.items.first()
        && is_number(number)
    {
        row.label = format!("{word} {number}");
        row.items.remove(0);
    }
}

fn is_title(row: &ParsedRow) -> bool {
    let is_title_word = |word: &&str| is_in(TITLES, word) || is_in(VARIABLES, word);
    row.line.text.starts_with("# ")
        || row.line.text.starts_with("##")
        || words(&row.line.text).first().is_some_and(is_title_word)
}

/// Whether a row is meant as a log, even one with a mistake, rather than a title or a sentence.
fn is_log(row: &ParsedRow) -> bool {
    if !row.line.stands_alone {
        return true;
    }

    let cells = row.cells();
    let is_word = |cell: &&String| cell.len() > 1 && cell.starts_with(char::is_alphabetic);
    let word_count = cells.iter().filter(is_word).count();
    let number_count = cells.iter().filter(|cell| is_number(cell)).count();
    let is_named = row.has_colon && is_usual_name(&row.label);
    let is_sentence = word_count > 0 && word_count >= number_count && !is_named;
    !is_title(row) && !is_sentence
}
