//! Rejects texts that could be read as logs, but probably mean something else.
//!
//! For example, `S1: 1/1 2/1` would be three logs, but its author meant two entries of one log.

use super::lines::Line;
use super::row::{Item, ParsedRow};
use super::vocabulary::{
    INDEXES, NODES, ROLES, VARIABLES, is_in, is_number, is_usual_name, term_digits, words,
};

const TRANSPOSED: &str =
    "This table has a column for each node. Use one row per node instead, such as `S1: 1 1 2`.";
const OTHER_COLUMNS: &str =
    "This table has extra columns. Keep only the node names and each entry's term.";

/// Rejects timestamped program output, because its lines may show different moments. A single date
/// among several lines is assumed to be part of a title.
pub(super) fn check_times(lines: &[&str]) -> Result<(), String> {
    let times: Vec<&str> = lines.iter().filter_map(|line| leading_time(line)).collect();
    match times.first() {
        Some(time) if times.len() > 1 || lines.len() == 1 => Err(format!(
            "`{time}` looks like a timestamp from a program's output. Keep only the node names and \
             terms, such as `S1: 1 1 2`."
        )),
        _ => Ok(()),
    }
}

/// Finds a date or a time among the first words of a line.
fn leading_time(line: &str) -> Option<&str> {
    const SHAPES: [&str; 5] = ["0000/00/00", "0000-00-00", "00/00/0000", "00:00:00", "0:00:00"];
    let shape_of = |word: &str| word.replace(|c: char| c.is_ascii_digit(), "0");

    // `10:15` is only a time if a word follows. Otherwise, it could be a name and the first term.
    if let Some((first, rest)) = line.split_once(' ')
        && shape_of(first) == "00:00"
        && rest.starts_with(char::is_alphabetic)
    {
        return Some(first);
    }

    let before_remark = line.split('(').next()?;
    before_remark.split_whitespace().take(3).find_map(|word| {
        let shape = shape_of(word);
        SHAPES.iter().find_map(|time| shape.find(time).map(|at| &word[at..at + time.len()]))
    })
}

/// Rejects entries that are written as pairs, such as `2/1`, which would be split into two rows. It
/// takes one pair in a named line of a multiline text, or several pairs and several rows.
pub(super) fn check_slashes(lines: &[&str]) -> Result<(), String> {
    let is_multiline = lines.len() > 1;
    let rows = parse_with_slashes(lines);

    // Ignore the `2/1` in `1 1 2/1 1`, an unnamed row with plain terms, because that is two logs.
    let mut pairs = Vec::new();
    let mut has_pair_in_named_line = false;
    for row in &rows {
        let cells = row.cells();
        let is_named_line = is_multiline && is_usual_name(&row.label);
        if is_named_line && cells.iter().any(|cell| is_pair(cell)) {
            has_pair_in_named_line = true;
        }
        if is_named_line || !cells.iter().any(|cell| is_number(cell)) {
            pairs.extend(cells.into_iter().filter(|cell| is_pair(cell)));
        }
    }

    let has_several_pairs_and_rows = pairs.len() > 1 && rows.len() > 1;
    match pairs.first() {
        Some(pair) if has_pair_in_named_line || has_several_pairs_and_rows => Err(format!(
            "`{pair}` looks like one entry with two values, but `/` separates nodes. Enter only \
             each entry's term, such as `S1: 1 1 2`."
        )),
        _ => Ok(()),
    }
}

/// Parses `lines` into rows, leaving any slash that has no spaces around it inside its cell.
fn parse_with_slashes(lines: &[&str]) -> Vec<ParsedRow> {
    let ends_row = |c| lines.len() == 1 && matches!(c, ';' | '|');
    let texts = lines.iter().flat_map(|line| line.split(" / ")).flat_map(|row| row.split(ends_row));
    texts.map(|text| ParsedRow::parse(Line { text: text.into(), ..Line::default() })).collect()
}

/// Whether a cell combines a term with an index or a command, as in `2/1`, `2/T1`, or `1/x`.
fn is_pair(cell: &str) -> bool {
    let Some((left, right)) = cell.split_once('/') else { return false };
    let is_value = |side: &str| term_digits(side).is_some() || side.starts_with(char::is_lowercase);
    let has_term = term_digits(left).or(term_digits(right)).is_some();
    has_term && is_value(left) && is_value(right) && !right.contains(':')
}

/// Rejects a table if the `names` in its header show that its rows aren't just logs.
pub(super) fn check_columns(names: &[&str], has_columns: bool) -> Result<(), &'static str> {
    let has_column = |list: &str| names.iter().any(|word| is_in(list, word));

    // As in `S1 S2 S3` or `index A B`. Without `index`, single letters could be commands.
    let node_count =
        names.iter().filter(|word| is_node_id(word) && term_digits(word).is_none()).count();
    let lists_only_nodes = if has_column(INDEXES) {
        node_count + 1 == names.len()
    } else {
        node_count == names.len() && names.iter().all(|name| name.len() > 1)
    };
    if node_count > 1 && lists_only_nodes {
        return Err(TRANSPOSED);
    }

    // As in `Server | currentTerm | Log`.
    let has_variable = has_column(VARIABLES) || (has_column("term") && has_column("log index"));
    if has_columns && has_variable && names.first().is_some_and(|first| is_in(NODES, first)) {
        return Err(OTHER_COLUMNS);
    }
    Ok(())
}

/// Rejects rows that have an extra column, or that name several nodes.
pub(super) fn check_rows(rows: &[ParsedRow]) -> Result<(), String> {
    // As in `S1 T2 [1 1 2]`.
    let has_extra_column =
        |row: &ParsedRow| matches!(row.items[..], [Item::Cell(_), Item::List(_)]);
    if rows.len() > 1 && rows.iter().all(has_extra_column) {
        return Err(OTHER_COLUMNS.to_string());
    }
    match rows.iter().position(names_several_nodes) {
        Some(position) => {
            Err(format!("Row {} lists several nodes. Give each node its own row.", position + 1))
        }
        None => Ok(()),
    }
}

/// Rejects a repeated name, which may belong to a later moment, and an unnamed row among named
/// ones, which may be a wrapped line.
pub(super) fn check_names(rows: &[ParsedRow]) -> Result<(), String> {
    for (position, row) in rows.iter().enumerate() {
        let above = &rows[..position];
        let below = &rows[position + 1..];

        // Several rows may be called `follower`, but only one can be `S1` or `(a)`.
        let label = &row.label;
        let is_id = label.ends_with(|c: char| c.is_ascii_digit() || c == ')');
        if is_id && below.iter().any(|other| other.label == *label) {
            return Err(format!(
                "{label} has two rows. The blackboard shows a single moment, so list each node \
                 only once."
            ));
        }

        if is_stray(row, above, below) {
            return Err(format!(
                "Row {} has no name, but other rows do. Give it a name, merge it with the line \
                 above, or remove it.",
                position + 1
            ));
        }
    }
    Ok(())
}

/// Whether `row` is an unnamed line between named rows, or a page number after them.
fn is_stray(row: &ParsedRow, above: &[ParsedRow], below: &[ParsedRow]) -> bool {
    let is_named = |row: &ParsedRow| !row.label.is_empty() && !is_in(ROLES, &row.label);
    // An unknown LaTeX command may be hiding the name, and it's reported separately.
    let lacks_name = row.label.is_empty() && !row.line.text.starts_with('\\');
    if !lacks_name || !row.line.stands_alone || !above.iter().any(is_named) {
        return false;
    }

    // A page number is a lone number on the last line that's greater than every term.
    let terms = above.iter().flat_map(ParsedRow::cells).filter_map(|cell| cell.parse::<u64>().ok());
    let lone_number = row.line.text.parse::<u64>().ok();
    let is_page_number = below.is_empty() && lone_number > terms.max();
    is_page_number || below.iter().any(is_named)
}

/// Whether a word identifies one node, as `S1` and `A` do, but `server` and `leader` don't.
fn is_node_id(word: &str) -> bool {
    is_usual_name(word) && !is_in(NODES, word) && !is_in(ROLES, word)
}

/// Whether a row is labeled with several nodes, as in `S1, S2:`, `A and B:`, or `Servers 3-5:`.
fn names_several_nodes(row: &ParsedRow) -> bool {
    let name = row.line.text.split([':', '=', '(', '[']).next().unwrap_or_default();
    let ids: Vec<&str> = words(name).into_iter().filter(|word| is_node_id(word)).collect();
    let has_digits = |id: &str| id.contains(|c: char| c.is_ascii_digit());
    let is_joined =
        [",", "-", "–", "|", "+", "..", " and ", " to "].iter().any(|sign| name.contains(sign));
    row.has_colon && is_joined && ids.len() > 1 && has_digits(ids[0]) == has_digits(ids[1])
}
