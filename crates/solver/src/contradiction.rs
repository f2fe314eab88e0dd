//! Finds the violations of Raft's rules that can be detected without searching for a history.

use kvorum_determinism::text::counts::counted;
use kvorum_determinism::text::lists::and_list_without_serial_comma;

use crate::Naming;
use crate::model::{
    Log, Square, Term, common_length, entries_through_term, format_log, majority, maximal_logs,
    rank, squares,
};

/// Why Raft could never produce the given logs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Contradiction {
    /// The entries that contradict each other.
    pub squares: Vec<Square>,
    pub reason: String,
}

/// The first entry of each term in each log.
fn term_starts(logs: &[Log]) -> impl Iterator<Item = (Square, Term)> {
    squares(logs)
        .filter(|(square, term)| square.index == 0 || logs[square.node][square.index - 1] != *term)
}

/// The first three checks ensure that logs never agree again once they differ, and that each term's
/// entries are consecutive. The last check and the search for a history rely on that.
pub(crate) fn find(logs: &[Log], naming: &Naming) -> Option<Contradiction> {
    find_decreasing_term(logs, naming)
        .or_else(|| find_log_mismatch(logs, naming))
        .or_else(|| find_term_with_two_starts(logs, naming))
        .or_else(|| find_unelectable_leader(logs, naming))
}

fn find_decreasing_term(logs: &[Log], naming: &Naming) -> Option<Contradiction> {
    let decreases = |(square, term): &(Square, Term)| {
        square.index > 0 && logs[square.node][square.index - 1] > *term
    };
    let (square @ Square { node, index }, term) = squares(logs).find(decreases)?;
    let reason = format!(
        "Terms never decrease within a log, but {} has an entry from term {term} after one from \
         term {} (§5.3).",
        naming.node(node),
        logs[node][index - 1]
    );
    Some(Contradiction { squares: vec![Square { node, index: index - 1 }, square], reason })
}

/// Finds two logs that share an entry but differ before it, which violates Log Matching.
fn find_log_mismatch(logs: &[Log], naming: &Naming) -> Option<Contradiction> {
    squares(logs).find_map(|(Square { node, index }, term)| {
        let other = logs
            .iter()
            .position(|log| log.get(index) == Some(&term) && log[..index] != logs[node][..index])?;

        let first_difference = common_length(&logs[node], &logs[other]);
        let reason = format!(
            "{} and {} both have entry {} from term {term}, so Log Matching requires all their \
             earlier entries to be identical. However, they differ at entry {} (§5.3).",
            naming.node(node),
            naming.node(other),
            naming.index(index),
            naming.index(first_difference)
        );

        let squares_at = |index| [Square { node, index }, Square { node: other, index }];
        let squares = [squares_at(first_difference), squares_at(index)].concat();
        Some(Contradiction { squares, reason })
    })
}

/// Finds a term that starts at different indexes in two logs, which would take two leaders.
fn find_term_with_two_starts(logs: &[Log], naming: &Naming) -> Option<Contradiction> {
    term_starts(logs).find_map(|(one, term)| {
        let (other, _) = term_starts(logs)
            .find(|(other, other_term)| *other_term == term && other.index != one.index)?;
        let reason = format!(
            "Each term has at most one leader, so its entries must start at the same index in \
             every log. However, term {term} starts at entry {} on {} and at entry {} on {} \
             (§5.2).",
            naming.index(one.index),
            naming.node(one.node),
            naming.index(other.index),
            naming.node(other.node)
        );
        Some(Contradiction { squares: vec![one, other], reason })
    })
}

/// Finds a leader that couldn't have won its election. Entries from earlier terms already existed
/// then, so each conflicting log that was more up to date than the leader's cost it a vote.
fn find_unelectable_leader(logs: &[Log], naming: &Naming) -> Option<Contradiction> {
    term_starts(logs).find_map(|(first_entry, term)| {
        // The leader's log at its election was everything before its first entry.
        let leader_rank = rank(&logs[first_entry.node][..first_entry.index]);
        let mut deniers = maximal_logs(logs, term);
        deniers.retain(|node| rank(entries_through_term(&logs[*node], term - 1)) > leader_rank);

        let lacks_majority = logs.len() - deniers.len() < majority(logs.len());
        let why = "already existed at the time of the election";
        lacks_majority.then(|| lost_election(logs, naming, first_entry, &deniers, why))
    })
}

/// Explains that the leader that wrote `first_entry` couldn't have won, because `deniers` had more
/// up-to-date logs. `why` completes the sentence "However, entries with the terms `1 2` on n3 …".
pub(crate) fn lost_election(
    logs: &[Log],
    naming: &Naming,
    first_entry: Square,
    deniers: &[usize],
    why: &str,
) -> Contradiction {
    let term = logs[first_entry.node][first_entry.index];
    let before_term = |node: usize| entries_through_term(&logs[node], term - 1);

    let leader_log = match before_term(first_entry.node) {
        [] => "an empty log".to_string(),
        log => format!("a log with the terms `{}`", format_log(log)),
    };
    let describe_log =
        |node: &usize| format!("`{}` on {}", format_log(before_term(*node)), naming.node(*node));
    let votes_left = logs.len() - deniers.len();
    let reason = format!(
        "The leader of term {term} couldn't have been elected. It had {leader_log}, and no node \
         votes for a candidate whose log is less up to date than its own. However, entries with \
         the terms {} {why}. That leaves only {}, and a majority requires {} (§5.4.1).",
        and_list_without_serial_comma(deniers.iter().map(describe_log)),
        counted(votes_left as u64, "vote", "votes"),
        majority(logs.len())
    );

    let mut squares = vec![first_entry];
    squares.extend(deniers.iter().map(|&node| Square { node, index: before_term(node).len() - 1 }));
    Contradiction { squares, reason }
}
