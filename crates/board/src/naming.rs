//! The teacher's names of the nodes, and numbers of the entries.

use kvorum_determinism::text::lists::and_list_without_serial_comma;

use crate::words::name;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Naming {
    /// One for each node. No two are equal.
    pub names: Vec<String>,
    /// The number of the first entry that is shown. All nodes are taken to agree before it.
    pub first_index: usize,
}

impl Naming {
    /// A row without a label of its own gets the name of its node in a cluster.
    pub(crate) fn new(labels: &[&str], first_index: usize) -> Self {
        let name_of = |(node, label): (usize, &&str)| {
            let is_unique = labels.iter().filter(|other| *other == label).count() == 1;
            if is_unique && !label.is_empty() { label.to_string() } else { name(node) }
        };
        let names: Vec<String> = labels.iter().enumerate().map(name_of).collect();
        if (0..names.len()).any(|node| names[..node].contains(&names[node])) {
            return Self { first_index, ..Self::plain(labels.len()) };
        }
        Self { names, first_index }
    }

    /// The names and numbers of a cluster.
    pub(crate) fn plain(nodes: usize) -> Self {
        Self { names: (0..nodes).map(name).collect(), first_index: 1 }
    }

    pub(crate) fn node(&self, node: usize) -> &str {
        &self.names[node]
    }

    /// `S1`, `S1 and S2`, `S1, S2 and S3`.
    pub(crate) fn nodes(&self, nodes: &[usize]) -> String {
        and_list_without_serial_comma(nodes.iter().map(|node| &self.names[*node]))
    }

    /// The number of the entry at a position, which counts from 0.
    pub fn index(&self, position: usize) -> usize {
        self.first_index + position
    }

    /// `entry 3`, `entries 3 and 4` or `entries 3 to 5`, for the positions from `start` to before
    /// `end`.
    pub(crate) fn entries(&self, start: usize, end: usize) -> String {
        let (first, last) = (self.index(start), self.index(end - 1));
        match last - first {
            0 => format!("entry {first}"),
            1 => format!("entries {first} and {last}"),
            _ => format!("entries {first} to {last}"),
        }
    }

    /// Sentences that say what a cluster calls things, where that differs.
    pub(crate) fn legend(&self) -> String {
        let nodes: Vec<usize> = (0..self.names.len()).collect();
        let (own, plain) = (self.nodes(&nodes), Self::plain(nodes.len()).nodes(&nodes));
        let mut text = String::new();
        if own != plain {
            text += &format!(" In the cluster, the nodes {own} appear as {plain}.");
        }
        if self.first_index != 1 {
            text += &format!(
                " Entry {} on the blackboard is entry 1 in the cluster.",
                self.first_index
            );
        }
        text
    }
}
