//! The names by which a program knows its nodes.
//!
//! Traces, scripts and the page number nodes from 1, and Maelstrom's `--node-count` from 0. Only
//! one node needs another name for that: the last one is the program's `n0`. All other names mean
//! the same everywhere, also inside messages and logs.

/// The flag that gives a program the node `n0`.
const NODE_COUNT_FLAG: &str = "--node-count";

/// Whether a problem is about a message to `n0` in a cluster that has no such node. Problems are
/// recorded as text, so this looks for the flag that [`NodeNames::advice`] recommends.
pub(super) fn is_about_missing_n0(problem: &str) -> bool {
    problem.contains(NODE_COUNT_FLAG)
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct NodeNames {
    pub(super) count: u32,
    pub(super) has_n0: bool,
}

impl NodeNames {
    /// The names `n1` and up.
    pub const fn from_one(count: u32) -> Self {
        Self { count, has_n0: false }
    }

    /// The number in the program's name for a node.
    pub(crate) fn number(self, node: u32) -> u32 {
        if self.has_n0 && node == self.count { 0 } else { node }
    }

    pub fn name(self, node: u32) -> String {
        format!("n{}", self.number(node))
    }

    /// All names, in ascending order.
    pub(super) fn all(self) -> Vec<String> {
        let first = u32::from(!self.has_n0);
        (first..first + self.count).map(|number| format!("n{number}")).collect()
    }

    /// The node that has this number in the program's names.
    pub(super) fn node(self, number: u32) -> Option<u32> {
        (1..=self.count).find(|node| self.number(*node) == number)
    }

    /// Tells the author of a program, which has written to the unknown `name`, which nodes exist.
    pub(super) fn advice(self, name: &str) -> String {
        let (count, first) = (self.count, u32::from(!self.has_n0));
        let nodes = format!("The nodes are n{first} to n{}.", first + count - 1);
        match name {
            "n0" => format!(
                "{nodes} To number them from n0 as Maelstrom does, use {NODE_COUNT_FLAG} {count}."
            ),
            _ => nodes,
        }
    }

    /// Gives the nodes in a text the program's names. A name that is quoted alone is the program's
    /// own word, and stays.
    pub fn rename(self, text: &str) -> String {
        if !self.has_n0 {
            return text.to_owned();
        }
        let last = format!("n{}", self.count);
        let is_boundary = |letter: char| !letter.is_alphanumeric() && letter != '_';
        let mut is_quoted = false;
        let pieces = text.split_inclusive(is_boundary).map(|piece| {
            let end = piece.strip_prefix(&last).filter(|end| end.chars().all(is_boundary));
            let end = end.filter(|end| !(is_quoted && *end == "`"));
            is_quoted = piece.ends_with('`');
            end.map_or_else(|| piece.to_owned(), |end| format!("n0{end}"))
        });
        pieces.collect()
    }

    /// Explains the one name that differs in a recording.
    pub fn note(self) -> Option<String> {
        self.has_n0
            .then(|| format!("In the app and the recording, n0 appears as `n{}`.", self.count))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_last_node_is_renamed() {
        let names = NodeNames { count: 2, has_n0: true };
        assert_eq!(names.all(), ["n0", "n1"]);
        assert_eq!([0, 1, 2].map(|number| names.node(number)), [Some(2), Some(1), None]);
        let text = "n2 votes for n1, n2's `get 1 from n2`; not n21, run2 or `n2`: n2";
        let renamed = "n0 votes for n1, n0's `get 1 from n0`; not n21, run2 or `n2`: n0";
        assert_eq!(names.rename(text), renamed);
        assert_eq!(NodeNames::from_one(2).rename(text), text);
    }
}
