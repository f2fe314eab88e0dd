//! Translates between Kvorum's node numbers and the names that a program uses.
//!
//! Traces, scripts, and the app number nodes from 1, but with `--node-count`, the program numbers
//! them from 0, as in Maelstrom. To bridge the gap, Kvorum's last node is the program's `n0`. That
//! way, all other names mean the same thing everywhere, even inside messages and logs.

/// Tells the user how to give a program the node `n0`. The number of nodes follows it.
const N0_ADVICE: &str = "To number them from n0 as Maelstrom does, use --node-count";

/// Whether a problem is about a message to `n0` in a cluster that has no such node. Problems are
/// recorded as text, so this looks for the advice from [`NodeNames::hint_for_unknown_name`]. The
/// flag alone wouldn't be enough, because a problem can quote a program's own usage text.
pub(super) fn is_about_missing_n0(problem: &str) -> bool {
    problem.contains(N0_ADVICE)
}

/// The program's names for the nodes of a cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct NodeNames {
    pub(super) count: u32,
    pub(super) has_n0: bool,
}

impl NodeNames {
    /// Names the nodes `n1`, `n2`, and so on, just as Kvorum does.
    pub const fn starting_at_n1(count: u32) -> Self {
        Self { count, has_n0: false }
    }

    /// Converts Kvorum's number for a node to the program's.
    pub(crate) fn program_number(self, node: u32) -> u32 {
        if self.has_n0 && node == self.count { 0 } else { node }
    }

    /// The program's name for a node.
    pub fn name(self, node: u32) -> String {
        format!("n{}", self.program_number(node))
    }

    fn first_number(self) -> u32 {
        if self.has_n0 { 0 } else { 1 }
    }

    /// All of the program's node names, in ascending order.
    pub(super) fn all(self) -> Vec<String> {
        let first = self.first_number();
        (first..first + self.count).map(|number| format!("n{number}")).collect()
    }

    /// Converts the program's number for a node to Kvorum's, if there is such a node.
    pub(super) fn node_with_number(self, number: u32) -> Option<u32> {
        (1..=self.count).find(|node| self.program_number(*node) == number)
    }

    /// Explains which nodes exist, for a program that has sent a message to the unknown `name`.
    pub(super) fn hint_for_unknown_name(self, name: &str) -> String {
        let count = self.count;
        let first = self.first_number();
        let nodes = format!("The nodes are n{first} to n{}.", first + count - 1);

        match name {
            "n0" => format!("{nodes} {N0_ADVICE} {count}."),
            _ => nodes,
        }
    }

    /// Rewrites `text` to use the program's node names, by replacing the last node's name with
    /// `n0`. A name that stands alone in backticks is quoted from the program, so it's left as is.
    pub fn translate_text(self, text: &str) -> String {
        if !self.has_n0 {
            return text.to_owned();
        }

        let last_node = format!("n{}", self.count);
        let is_separator = |character: char| !character.is_alphanumeric() && character != '_';
        let mut renamed = String::new();

        // Each piece is a word followed by at most one separator.
        for piece in text.split_inclusive(is_separator) {
            match piece.strip_prefix(last_node.as_str()) {
                Some("`") if renamed.ends_with('`') => renamed.push_str(piece),
                Some(rest) if rest.chars().all(is_separator) => {
                    renamed.push_str("n0");
                    renamed.push_str(rest);
                }
                _ => renamed.push_str(piece),
            }
        }
        renamed
    }

    /// If the program has an `n0`, returns a note that tells the user what the app calls it.
    pub fn n0_note(self) -> Option<String> {
        self.has_n0
            .then(|| format!("In the app and the recording, n0 appears as `n{}`.", self.count))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn with_zero_based_names_only_the_last_node_is_renamed_to_n0() {
        let names = NodeNames { count: 2, has_n0: true };
        assert_eq!(names.all(), ["n0", "n1"]);
        assert_eq!(
            [0, 1, 2].map(|number| names.node_with_number(number)),
            [Some(2), Some(1), None]
        );

        // Longer words and a name that is quoted on its own stay unchanged.
        let text = "n2 votes for n1, n2's `get 1 from n2`; not n21, run2 or `n2`: n2";
        let renamed = "n0 votes for n1, n0's `get 1 from n0`; not n21, run2 or `n2`: n0";
        assert_eq!(names.translate_text(text), renamed);
        assert_eq!(NodeNames::starting_at_n1(2).translate_text(text), text);
    }

    #[test]
    fn a_problem_that_quotes_the_node_count_flag_is_not_about_n0() {
        let hint = NodeNames::starting_at_n1(3).hint_for_unknown_name("n0");
        let message_to_n0 = format!("line 1 of its output is a message to `n0`. {hint}");
        let usage = "line 1 of its output is not a message: `usage: raft --node-count N`.";

        assert!(is_about_missing_n0(&message_to_n0));
        assert!(!is_about_missing_n0(usage));
    }
}
