//! Groups the nodes' protocol violations by kind, so that a report mentions each kind only once.

use std::collections::BTreeSet;
use std::fmt;

use kvorum_determinism::text::counts::grouped;

/// Once there are this many kinds of problems, new kinds are ignored.
const MAX_KINDS: usize = 10;

/// The problems of a cluster, in the order in which their kinds first appeared.
#[derive(Default)]
pub(crate) struct Problems {
    groups: Vec<ProblemGroup>,
}

/// All problems of one kind.
struct ProblemGroup {
    kind: String,
    first_sentence: String,
    /// The lines that are quoted below the sentence.
    details: Vec<String>,
    nodes: BTreeSet<u32>,
    count: u64,
}

/// Strips the digits and the text in backticks from a problem's description. What remains is the
/// same each time the problem occurs, so it identifies the kind of problem.
pub(crate) fn problem_kind(sentence: &str) -> String {
    let outside_backticks = sentence.split('`').step_by(2).flat_map(str::chars);
    outside_backticks.filter(|character| !character.is_ascii_digit()).collect()
}

impl Problems {
    pub(super) fn add(&mut self, node: u32, sentence: &str) {
        self.add_with_details(node, sentence, Vec::new);
    }

    /// Counts a problem. If it's the first of its kind, `details` supplies lines to quote below it.
    pub(crate) fn add_with_details(
        &mut self,
        node: u32,
        sentence: &str,
        details: impl FnOnce() -> Vec<String>,
    ) {
        let kind = problem_kind(sentence);
        if let Some(group) = self.groups.iter_mut().find(|group| group.kind == kind) {
            group.nodes.insert(node);
            group.count += 1;
        } else if self.groups.len() < MAX_KINDS {
            self.groups.push(ProblemGroup {
                kind,
                first_sentence: sentence.to_string(),
                details: details(),
                nodes: [node].into(),
                count: 1,
            });
        }
    }

    /// Describes each kind of problem, including which nodes had it and how often.
    pub(crate) fn summaries(&self) -> Vec<String> {
        self.groups.iter().map(ProblemGroup::to_string).collect()
    }
}

impl fmt::Display for ProblemGroup {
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
    fn problems_that_differ_only_in_numbers_and_quotations_are_merged() {
        let mut problems = Problems::default();

        problems.add(2, "line 9 is no message: `hello`.");
        problems.add(2, "it floods stderr.");
        problems.add(1, "line 10 is no message: `world`.");

        let lines = ["n1, n2: line 9 is no message: `hello`. (2 times)", "n2: it floods stderr."];
        assert_eq!(problems.summaries(), lines);
    }
}
