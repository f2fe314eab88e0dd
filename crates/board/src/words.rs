//! Nodes, entries and logs in sentences and in scripts.

use crate::model::Term;

/// The name of a node in a cluster.
pub(crate) fn name(node: usize) -> String {
    format!("n{}", node + 1)
}

/// `1 1 2`, or `-` for an empty log.
pub(crate) fn terms(log: &[Term]) -> String {
    match log {
        [] => "-".to_string(),
        _ => log.iter().map(Term::to_string).collect::<Vec<_>>().join(" "),
    }
}

/// The singular or the plural, for this many things.
pub(crate) const fn form(count: usize, one: &'static str, many: &'static str) -> &'static str {
    if count == 1 { one } else { many }
}
