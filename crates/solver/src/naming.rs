//! The node names and entry indexes that the user typed, which may differ from a cluster's.

use crate::table::{Row, default_node_name};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Naming {
    pub names: Vec<String>,
    /// The index of the first entry shown. All logs are assumed to match before it.
    pub first_index: usize,
}

impl Naming {
    /// Uses each row's label as its name. A row whose label is missing or duplicated gets its
    /// default name, such as `n2`. If that causes a clash, all rows get their default names.
    pub fn new(rows: &[Row], first_index: usize) -> Self {
        let name_of = |(node, Row { label, .. }): (usize, &Row)| {
            let is_unique = rows.iter().filter(|other| other.label == *label).count() == 1;
            if is_unique && !label.is_empty() { label.clone() } else { default_node_name(node) }
        };
        let names: Vec<String> = rows.iter().enumerate().map(name_of).collect();

        let has_clash = (0..names.len()).any(|node| names[..node].contains(&names[node]));
        if has_clash {
            return Self { first_index, ..Self::default_for(rows.len()) };
        }
        Self { names, first_index }
    }

    /// The naming that a cluster uses: `n1`, `n2`, and so on, with indexes starting at 1.
    pub fn default_for(nodes: usize) -> Self {
        Self { names: (0..nodes).map(default_node_name).collect(), first_index: 1 }
    }

    pub fn node(&self, node: usize) -> &str {
        &self.names[node]
    }

    /// Converts a zero-based position in a log to the index that the user sees.
    pub fn index(&self, position: usize) -> usize {
        self.first_index + position
    }
}
