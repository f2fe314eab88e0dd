//! Counts the ways in which nodes break the protocol, so that a report names each of them once.

use std::collections::BTreeSet;
use std::fmt;

use kvorum_determinism::text::counts::grouped;

/// How many kinds of problems are counted.
const MAX_KINDS: usize = 10;

/// The problems of a cluster, in the order in which their kinds first appeared.
#[derive(Default)]
pub(crate) struct Problems(Vec<Problem>);

/// All problems of one kind.
struct Problem {
    kind: String,
    first_sentence: String,
    /// The lines that are quoted below the sentence.
    details: Vec<String>,
    nodes: BTreeSet<u32>,
    count: u64,
}

/// The part of a problem's sentence that stays the same when it repeats: all but numbers and
/// quotations.
pub(crate) fn problem_kind(sentence: &str) -> String {
    let unquoted = sentence.split('`').step_by(2).flat_map(str::chars);
    unquoted.filter(|letter| !letter.is_ascii_digit()).collect()
}

impl Problems {
    pub(super) fn add(&mut self, node: u32, sentence: &str) {
        self.add_with_details(node, sentence, Vec::new);
    }

    /// Calls `details` only for the first problem of a kind.
    pub(crate) fn add_with_details(
        &mut self,
        node: u32,
        sentence: &str,
        details: impl FnOnce() -> Vec<String>,
    ) {
        let kind = problem_kind(sentence);
        if let Some(known) = self.0.iter_mut().find(|known| known.kind == kind) {
            known.nodes.insert(node);
            known.count += 1;
        } else if self.0.len() < MAX_KINDS {
            let (first_sentence, details) = (sentence.to_string(), details());
            self.0.push(Problem { kind, first_sentence, details, nodes: [node].into(), count: 1 });
        }
    }

    /// One text for each kind.
    pub(crate) fn lines(&self) -> Vec<String> {
        self.0.iter().map(Problem::to_string).collect()
    }
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let nodes: Vec<_> = self.nodes.iter().map(|node| format!("n{node}")).collect();
        write!(f, "{}: {}", nodes.join(", "), self.first_sentence)?;
        if self.count > 1 {
            write!(f, " ({} times)", grouped(self.count))?;
        }
        self.details.iter().try_for_each(|line| write!(f, "\n    {line}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn problems_that_differ_only_in_numbers_and_quotations_are_one() {
        let mut problems = Problems::default();
        problems.add(2, "line 9 is no message: `hello`.");
        problems.add(2, "it floods stderr.");
        problems.add(1, "line 10 is no message: `world`.");
        let lines = ["n1, n2: line 9 is no message: `hello`. (2 times)", "n2: it floods stderr."];
        assert_eq!(problems.lines(), lines);
    }
}
