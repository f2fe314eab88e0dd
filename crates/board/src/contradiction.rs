//! The rules that a board can break in plain sight.

use kvorum_determinism::text::lists::and_list_without_serial_comma;

use crate::model::{Log, Term, branch_ends, common_length, majority, rank, through};
use crate::words::{form, terms};
use crate::{Naming, Square};

/// Why Raft can't reach a board.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Contradiction {
    /// The entries that contradict each other.
    pub squares: Vec<Square>,
    pub reason: String,
}

fn squares(logs: &[Log]) -> impl Iterator<Item = (Square, Term)> {
    let of_node = |(node, log): (usize, &Log)| {
        let entries = log.iter().enumerate();
        entries.map(|(index, term)| (Square { node, index }, *term)).collect::<Vec<_>>()
    };
    logs.iter().enumerate().flat_map(of_node)
}

/// The first entry of each term in each log.
fn term_starts(logs: &[Log]) -> impl Iterator<Item = (Square, Term)> {
    squares(logs)
        .filter(|(square, term)| square.index == 0 || logs[square.node][square.index - 1] != *term)
}

/// Checks that the logs form one tree, in which each term is one stretch. The other modules rely on
/// that.
pub(crate) fn of_shape(logs: &[Log], naming: &Naming) -> Option<Contradiction> {
    falling_term(logs, naming)
        .or_else(|| mismatch(logs, naming))
        .or_else(|| two_starts(logs, naming))
}

fn falling_term(logs: &[Log], naming: &Naming) -> Option<Contradiction> {
    let falls = |(square, term): &(Square, Term)| {
        square.index > 0 && logs[square.node][square.index - 1] > *term
    };
    let (square @ Square { node, index }, term) = squares(logs).find(falls)?;
    let reason = format!(
        "Terms never decrease within a log, but {} has an entry from term {term} after one from \
         term {} (§5.3).",
        naming.node(node),
        logs[node][index - 1]
    );
    Some(Contradiction { squares: vec![Square { node, index: index - 1 }, square], reason })
}

fn mismatch(logs: &[Log], naming: &Naming) -> Option<Contradiction> {
    squares(logs).find_map(|(Square { node, index }, term)| {
        let differs = |other: &usize| {
            logs[*other].get(index) == Some(&term) && logs[*other][..index] != logs[node][..index]
        };
        let other = (0..logs.len()).find(differs)?;
        let first = common_length(&logs[node], &logs[other]);
        let reason = format!(
            "{} and {} both have entry {} from term {term}, so Log Matching requires all their \
             earlier entries to be identical. However, they differ at entry {} (§5.3).",
            naming.node(node),
            naming.node(other),
            naming.index(index),
            naming.index(first)
        );
        let both = |index| [node, other].map(|node| Square { node, index });
        Some(Contradiction { squares: [both(first), both(index)].concat(), reason })
    })
}

fn two_starts(logs: &[Log], naming: &Naming) -> Option<Contradiction> {
    term_starts(logs).find_map(|(one, term)| {
        let (other, _) =
            term_starts(logs).find(|(other, its)| *its == term && other.index != one.index)?;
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

/// Looks for a leader that too many nodes must have refused: an entry on the board was on some node
/// ever since its term.
pub(crate) fn of_votes(logs: &[Log], naming: &Naming) -> Option<Contradiction> {
    term_starts(logs).find_map(|(first, term)| {
        let own = rank(&logs[first.node][..first.index]);
        let mut newer = branch_ends(logs, term);
        newer.retain(|node| rank(through(&logs[*node], term - 1)) > own);
        let is_refused = logs.len() - newer.len() < majority(logs.len());
        is_refused.then(|| {
            lost_election(
                logs,
                naming,
                first,
                &newer,
                "already existed at the time of the election",
            )
        })
    })
}

/// The writer of the entry `first` lacks a majority, because the `newer` nodes refuse it. `why`
/// says why they had their entries.
pub(crate) fn lost_election(
    logs: &[Log],
    naming: &Naming,
    first: Square,
    newer: &[usize],
    why: &str,
) -> Contradiction {
    let term = logs[first.node][first.index];
    let earlier = |node: usize| through(&logs[node], term - 1);
    let own = match earlier(first.node) {
        [] => "an empty log".to_string(),
        log => format!("a log with the terms `{}`", terms(log)),
    };
    let held = |node: &usize| format!("`{}` on {}", terms(earlier(*node)), naming.node(*node));
    let left = logs.len() - newer.len();
    let reason = format!(
        "The leader of term {term} couldn't have been elected. It had {own}, and no node votes for \
         a candidate whose log is less up to date than its own. However, entries with the terms {} \
         {why}. That leaves only {left} {}, and a majority requires {} (§5.4.1).",
        and_list_without_serial_comma(newer.iter().map(held)),
        form(left, "vote", "votes"),
        majority(logs.len())
    );
    let ends = newer.iter().map(|node| Square { node: *node, index: earlier(*node).len() - 1 });
    Contradiction { squares: [first].into_iter().chain(ends).collect(), reason }
}
