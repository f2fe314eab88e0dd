//! Validates the rows of a table, and says which entry has a mistake.

use std::fmt;

use crate::model::{Log, Square, Term};
use crate::{MAX_ENTRIES, MAX_NODES, MAX_TERM, Naming, Row, read_table};

/// The state that a run should end in.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Goal {
    pub logs: Vec<Log>,
    /// The rows that are marked `down`.
    pub down: Vec<usize>,
    /// The rows that are marked `leader`.
    pub leaders: Vec<usize>,
    pub naming: Naming,
}

/// Why a text isn't a valid list of logs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mistake {
    pub square: Option<Square>,
    /// The error message, which also says where the mistake is.
    pub sentence: String,
}

impl fmt::Display for Mistake {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.sentence)
    }
}

impl std::error::Error for Mistake {}

impl Goal {
    pub fn parse(text: &str) -> Result<Self, Mistake> {
        let table = read_table(text).map_err(|sentence| Mistake { square: None, sentence })?;
        Self::from_rows(&table.rows, table.first_index)
    }

    pub fn from_rows(rows: &[Row], first_index: usize) -> Result<Self, Mistake> {
        let count = rows.len();
        if count == 0 {
            let sentence = "Enter the terms in each node's log, such as `5 6 7 / 5 8 / 5 8`.";
            return Err(Mistake { square: None, sentence: sentence.to_string() });
        }
        if count > MAX_NODES {
            let sentence = format!(
                "You entered {count} nodes, but the blackboard supports at most {MAX_NODES}."
            );
            return Err(Mistake { square: Some(Square { node: MAX_NODES, index: 0 }), sentence });
        }

        let naming = Naming::new(rows, first_index);
        let logs = rows.iter().enumerate().map(|(node, row)| parse_log(row, node, &naming));
        Ok(Self {
            logs: logs.collect::<Result<_, _>>()?,
            down: (0..count).filter(|node| rows[*node].is_down).collect(),
            leaders: (0..count).filter(|node| rows[*node].is_leader).collect(),
            naming,
        })
    }
}

fn parse_log(row: &Row, node: usize, naming: &Naming) -> Result<Log, Mistake> {
    let parse_cell = |(index, cell): (usize, &String)| {
        parse_term(index, cell).map_err(|problem| Mistake {
            square: Some(Square { node, index }),
            sentence: format!("{}, entry {}: {problem}.", naming.node(node), naming.index(index)),
        })
    };
    row.cells.iter().enumerate().map(parse_cell).collect()
}

fn parse_term(index: usize, cell: &str) -> Result<Term, String> {
    if index == MAX_ENTRIES {
        return Err(format!("the blackboard supports at most {MAX_ENTRIES} entries per log"));
    }
    if cell.is_empty() {
        return Err("logs can't have gaps, so this square needs a term".to_string());
    }

    match cell.parse::<u64>() {
        Ok(0) if index == 0 => {
            Err("terms start at 1, so leave out the term 0 placeholder. Use `-` for an empty log"
                .to_string())
        }
        Ok(0) => Err("terms start at 1. Use `-` for an empty log".to_string()),
        Ok(term) if term <= MAX_TERM.into() => Ok(term as Term),
        Ok(_) => {
            let spaced: Vec<String> = cell.chars().map(String::from).collect();
            Err(format!(
                "the blackboard supports terms up to {MAX_TERM}. If you meant `{}`, put spaces \
                 between the terms",
                spaced.join(" ")
            ))
        }
        Err(_) => Err(format!("`{cell}` is not a term. Enter a number from 1 to {MAX_TERM}")),
    }
}
