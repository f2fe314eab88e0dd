//! Logs that have been split into rows, with one cell per entry. A cell may still hold any text.

pub struct Table {
    pub rows: Vec<Row>,
    /// The titles and comments that were ignored.
    pub skipped: Vec<String>,
    /// The index of each log's first entry.
    pub first_index: usize,
    /// Whether the rows are on separate lines, rather than separated by slashes.
    pub has_lines: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Row {
    /// The name that was typed, such as `S1`. It's empty if the row has none.
    pub label: String,
    pub is_down: bool,
    pub is_leader: bool,
    /// The text of each entry, which should be its term. A gap in the log is an empty string.
    pub cells: Vec<String>,
}

impl Row {
    /// The `leader` and `down` marks that follow the row's terms, each with a leading space.
    pub fn marks(&self) -> String {
        let is_named_leader = self.label.eq_ignore_ascii_case("leader");
        let leader = if self.is_leader && !is_named_leader { " leader" } else { "" };
        format!("{leader}{}", if self.is_down { " down" } else { "" })
    }
}

/// The name that a cluster gives to the node in this row, such as `n1` for row 0.
pub fn default_node_name(node: usize) -> String {
    format!("n{}", node + 1)
}

/// Writes `rows` as text, such as `n1: 1 _ 2 down`, that [`crate::read_table`] can read back.
pub fn format_rows(rows: &[Row], first_index: usize, separator: &str) -> String {
    // If one row needs a name, name them all. Otherwise, parsing could take the `x` in `x 1` for a
    // name, or an unnamed `1 2 3` among named rows for the indexes.
    let needs_name = |row: &Row| {
        !row.label.is_empty() || row.cells.iter().any(|cell| cell.contains(char::is_alphabetic))
    };
    let has_names = rows.iter().any(needs_name);

    let mut lines = Vec::new();
    if first_index != 1 {
        lines.push(format!("index: {first_index}"));
    }
    for (node, row) in rows.iter().enumerate() {
        let label = if row.label.is_empty() { default_node_name(node) } else { row.label.clone() };
        let name_prefix = if has_names { format!("{label}: ") } else { String::new() };
        let cells: Vec<&str> =
            row.cells.iter().map(|cell| if cell.is_empty() { "_" } else { cell }).collect();
        let terms = if cells.is_empty() { "-".to_string() } else { cells.join(" ") };
        lines.push(format!("{name_prefix}{terms}{}", row.marks()));
    }
    lines.join(separator)
}
