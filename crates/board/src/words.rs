//! Describes nodes and entries with the names and indexes that the user typed.

use std::ops::Range;

use kvorum_determinism::text::lists::and_list_without_serial_comma;
use kvorum_solver::Naming;

/// Lists the nodes' names, as in `S1, S2 and S3`.
pub(crate) fn list_nodes(naming: &Naming, nodes: &[usize]) -> String {
    and_list_without_serial_comma(nodes.iter().map(|node| naming.node(*node)))
}

/// Describes positions in a log as `entry 3`, `entries 3 and 4`, or `entries 3 to 5`.
pub(crate) fn describe_entries(naming: &Naming, positions: Range<usize>) -> String {
    let first = naming.index(positions.start);
    let last = naming.index(positions.end - 1);
    match last - first {
        0 => format!("entry {first}"),
        1 => format!("entries {first} and {last}"),
        _ => format!("entries {first} to {last}"),
    }
}

/// Explains how these names and indexes map to a cluster's. It's empty if they're the same.
pub(crate) fn legend(Naming { names, first_index }: &Naming) -> String {
    let own = and_list_without_serial_comma(names);
    let plain = and_list_without_serial_comma(Naming::default_for(names.len()).names);

    let mut text = String::new();
    if own != plain {
        text += &format!(" In the cluster, the nodes {own} appear as {plain}.");
    }
    if *first_index != 1 {
        text += &format!(" Entry {first_index} on the blackboard is entry 1 in the cluster.");
    }
    text
}
