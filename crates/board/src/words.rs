//! Nodes, entries and logs in sentences and in scripts.

use crate::model::Term;

pub(crate) fn name(node: usize) -> String {
    format!("n{}", node + 1)
}

/// `n1`, `n1 and n2`, `n1, n2 and n3`.
pub(crate) fn names(nodes: &[usize]) -> String {
    list(&nodes.iter().copied().map(name).collect::<Vec<_>>())
}

pub(crate) fn list(items: &[String]) -> String {
    match items {
        [] => String::new(),
        [only] => only.clone(),
        [first @ .., last] => format!("{} and {last}", first.join(", ")),
    }
}

/// `1 1 2`, or `-` for an empty log.
pub(crate) fn terms(log: &[Term]) -> String {
    match log {
        [] => "-".to_string(),
        _ => log.iter().map(Term::to_string).collect::<Vec<_>>().join(" "),
    }
}

/// `entry 3`, `entries 3 and 4`, `entries 3 to 5`, counted from 1.
pub(crate) fn entries(first: usize, last: usize) -> String {
    match last - first {
        0 => format!("entry {first}"),
        1 => format!("entries {first} and {last}"),
        _ => format!("entries {first} to {last}"),
    }
}

/// The singular or the plural, for this many things.
pub(crate) const fn form(count: usize, one: &'static str, many: &'static str) -> &'static str {
    if count == 1 { one } else { many }
}
