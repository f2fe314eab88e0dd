//! A brute-force search over whole terms, which shares no code with the solver.

use std::collections::{BTreeSet, VecDeque};

use test_support::sweep;

use super::{assert_witnesses_are_valid, board_of};
use crate::{Explanation, Fate, Square};

/// The logs of a cluster, sorted: the order of the nodes does not count.
type State = Vec<Vec<u8>>;

fn wins(state: &State, node: usize) -> bool {
    let rank = |log: &Vec<u8>| (log.last().copied(), log.len());
    2 * state.iter().filter(|log| rank(log) <= rank(&state[node])).count() > state.len()
}

/// Every state after one more term, in which no log grows past `max_entries`.
fn successors(state: &State, term: u8, max_entries: usize) -> Vec<State> {
    // Leaders with the same log lead to the same states.
    let is_first_with_its_log = |node: &usize| !state[..*node].contains(&state[*node]);

    let mut leaders = Vec::new();
    for leader in (0..state.len()).filter(is_first_with_its_log).filter(|node| wins(state, *node)) {
        let old_length = state[leader].len();
        for length in old_length..=max_entries.max(old_length) {
            let mut leader_log = state[leader].clone();
            leader_log.resize(length, term);
            leaders.push((leader, leader_log));
        }
    }

    let mut all = vec![state.iter().map(Vec::as_slice).collect()];
    all.extend(leaders.iter().flat_map(|(leader, log)| replications(state, *leader, log)));
    all.sort_unstable();
    all.dedup();
    all.iter().map(|logs| logs.iter().map(|log| log.to_vec()).collect()).collect()
}

/// Every state in which `leader` has `leader_log`, and each follower has either kept its log or
/// replaced it with a prefix of the leader's that it didn't have. The logs are borrowed, because
/// copying them would take most of the search's time.
fn replications<'a>(state: &'a State, leader: usize, leader_log: &'a [u8]) -> Vec<Vec<&'a [u8]>> {
    // Keeping the logs sorted merges the states that only differ in the order of the nodes.
    let with_log = |partial: &[&'a [u8]], log: &'a [u8]| {
        let (before, after) = partial.split_at(partial.partition_point(|other| *other < log));
        [before, &[log], after].concat()
    };

    let mut partials = vec![vec![leader_log]];
    for follower in (0..state.len()).filter(|node| *node != leader) {
        let old_log = &state[follower][..];
        let prefixes = (1..=leader_log.len()).map(|end| &leader_log[..end]);
        let choices: Vec<&[u8]> =
            prefixes.filter(|prefix| !old_log.starts_with(prefix)).chain([old_log]).collect();
        partials = partials
            .iter()
            .flat_map(|partial| choices.iter().map(|log| with_log(partial, log)))
            .collect();
        partials.sort_unstable();
        partials.dedup();
    }
    partials
}

/// Renumbers the terms after `last_term` without gaps. Only their order matters, so this keeps the
/// number of states finite.
fn compact(mut state: State, last_term: u8) -> State {
    let later: BTreeSet<u8> =
        state.iter().flatten().copied().filter(|term| *term > last_term).collect();
    for term in state.iter_mut().flatten().filter(|term| **term > last_term) {
        *term = last_term + 1 + later.range(..*term).count() as u8;
    }
    state
}

/// Every state after one more term that's later than `last_term`.
fn later_states(state: &State, last_term: u8, max_entries: usize) -> impl Iterator<Item = State> {
    successors(state, u8::MAX, max_entries).into_iter().map(move |next| compact(next, last_term))
}

/// Every state after any number of terms that are later than `last_term`.
fn reachable_states(
    mut known: BTreeSet<State>,
    last_term: u8,
    max_entries: usize,
) -> BTreeSet<State> {
    let mut open: Vec<State> = known.iter().cloned().collect();
    while let Some(state) = open.pop() {
        let next = later_states(&state, last_term, max_entries);
        open.extend(next.filter(|next| known.insert(next.clone())));
    }
    known
}

/// All sets of logs whose terms never fall.
fn all_states(nodes: usize, terms: u8, max_entries: usize) -> Vec<State> {
    // Build every log by appending any number of entries from each term in turn.
    let mut logs = vec![Vec::new()];
    for term in 1..=terms {
        let extensions = |log: &Vec<u8>| -> Vec<Vec<u8>> {
            let room = max_entries - log.len();
            (0..=room).map(|count| [log.clone(), vec![term; count]].concat()).collect()
        };
        logs = logs.iter().flat_map(extensions).collect();
    }

    // Add one node at a time. The order of the nodes doesn't matter, so keep their logs sorted.
    let mut states = vec![State::new()];
    for _ in 0..nodes {
        let extensions = |state: &State| -> Vec<State> {
            let later = logs.iter().filter(|log| state.last().is_none_or(|last| last <= *log));
            later.map(|log| [state.clone(), vec![log.clone()]].concat()).collect()
        };
        states = states.iter().flat_map(extensions).collect();
    }
    states
}

/// Whether a continuation removes every copy of the last of these entries.
fn can_lose(state: &State, entries: &[u8], last_term: u8, max_entries: usize) -> bool {
    let copies = |state: &State| state.iter().filter(|log| log.starts_with(entries)).count();

    let mut seen = BTreeSet::from([state.clone()]);
    let mut stack = vec![state.clone()];
    while let Some(state) = stack.pop() {
        if copies(&state) == 0 {
            return true;
        }

        let next = later_states(&state, last_term, max_entries);
        let mut unseen: Vec<State> = next.filter(|next| seen.insert(next.clone())).collect();

        // Put the state with the fewest copies on top, because it's the closest to a loss.
        unseen.sort_by_key(|successor| std::cmp::Reverse(copies(successor)));
        stack.extend(unseen);
    }
    false
}

/// Whether a continuation elects a leader that has these entries. That leader can commit them by
/// replicating a new entry after them, and nobody else can.
fn can_commit(state: &State, entries: &[u8], last_term: u8, max_entries: usize) -> bool {
    let mut known = BTreeSet::from([state.clone()]);
    let mut open = VecDeque::from([state.clone()]);
    while let Some(state) = open.pop_front() {
        if (0..state.len()).any(|node| state[node].starts_with(entries) && wins(&state, node)) {
            return true;
        }

        let has_copy = |next: &State| next.iter().any(|log| log.starts_with(entries));
        let next = later_states(&state, last_term, max_entries);
        open.extend(next.filter(|next| has_copy(next) && known.insert(next.clone())));
    }
    false
}

/// Checks whether each unsafe entry can still be committed in a term after `last_term`.
fn assert_fates_match_brute_force(explanation: &Explanation, last_term: u8, max_entries: usize) {
    let state = &explanation.board.goal.logs;
    for entry in explanation.unsafe_entries() {
        let entries = &state[entry.square.node][..=entry.square.index];
        let is_committable = can_commit(state, entries, last_term, max_entries);
        let expected = if is_committable { Fate::Committable } else { Fate::Doomed };
        assert_eq!(entry.fate, expected, "{state:?}: {}", entry.label);
    }
}

#[test]
fn fates_that_depend_on_several_elections_match_brute_force() {
    let last_term = 7;
    let max_entries = 3;

    for text in ["2 6 / 2 2 / 2 7 / 2 7 7 / 2", "2 4 / 2 4 / 2 2 5 / 3 / -"] {
        assert_fates_match_brute_force(&super::explain(text), last_term, max_entries);
    }
}

#[derive(Debug, PartialEq)]
struct BoardCounts {
    all: usize,
    possible: usize,
}

/// Compares all three answers on a sweep over the sets of logs within the bounds. Returns the
/// number of boards within the bounds, and how many of them Raft can produce.
fn compare_with_brute_force(nodes: usize, terms: u8, max_entries: usize) -> BoardCounts {
    let mut reached = BTreeSet::from([vec![Vec::new(); nodes]]);
    for term in 1..=terms {
        reached = reached.iter().flat_map(|state| successors(state, term, max_entries)).collect();
    }
    let reached = reachable_states(reached, terms, max_entries);

    let states = all_states(nodes, terms, max_entries);
    for state in sweep::sample(states.len().div_ceil(400), &states) {
        let explanation = board_of(state.clone()).explain();
        assert_eq!(explanation.is_possible(), Some(reached.contains(state)), "{state:?}");

        let winners: Vec<bool> = explanation.ballots().iter().map(|ballot| ballot.wins).collect();
        let expected_winners: Vec<bool> = (0..nodes).map(|node| wins(state, node)).collect();
        assert_eq!(winners, expected_winners, "{state:?}");

        if reached.contains(state) {
            assert_witnesses_are_valid(&explanation);
            assert_fates_match_brute_force(&explanation, terms, max_entries);
            assert_safety_matches_brute_force(&explanation, terms, max_entries);
        }
    }

    let possible = states.iter().filter(|state| reached.contains(*state)).count();
    BoardCounts { all: states.len(), possible }
}

fn assert_safety_matches_brute_force(explanation: &Explanation, terms: u8, max_entries: usize) {
    let state = &explanation.board.goal.logs;
    for (node, log) in state.iter().enumerate() {
        let is_already_checked = state[..node].contains(log);
        if is_already_checked {
            continue;
        }
        for index in 0..log.len() {
            let is_safe = !can_lose(state, &log[..=index], terms, max_entries);
            let square = Square { node, index };
            assert_eq!(explanation.is_safe(square), is_safe, "{state:?}: {square:?}");
        }
    }
}

#[test]
fn the_solver_matches_brute_force_for_three_nodes_with_three_terms() {
    let max_entries = 3;

    let counts = compare_with_brute_force(3, 3, max_entries);

    assert_eq!(counts, BoardCounts { all: 1_540, possible: 589 });
}

#[test]
fn the_solver_matches_brute_force_for_three_nodes_with_four_terms() {
    let max_entries = 3;

    let counts = compare_with_brute_force(3, 4, max_entries);

    assert_eq!(counts, BoardCounts { all: 7_770, possible: 1_983 });
}

#[test]
fn the_solver_matches_brute_force_for_five_nodes_with_three_terms() {
    let max_entries = 2;

    let counts = compare_with_brute_force(5, 3, max_entries);

    assert_eq!(counts, BoardCounts { all: 2_002, possible: 875 });
}

#[test]
fn the_solver_matches_brute_force_for_other_cluster_sizes() {
    for (nodes, terms, max_entries) in [(1, 3, 3), (2, 3, 3), (4, 4, 2), (6, 4, 1)] {
        let BoardCounts { all, possible } = compare_with_brute_force(nodes, terms, max_entries);

        // Some boards are possible and some are not, except that a lone node can have any log.
        assert!(possible > 0 && (possible < all || nodes == 1));
    }
}
