//! A brute-force search over whole terms, which shares no code with the solver.

use std::collections::{BTreeSet, VecDeque};

use test_support::sweep;

use super::check_witnesses;
use crate::{Board, Explanation, Fate, Square};

/// The logs of a cluster, sorted: the order of the nodes does not count.
type State = Vec<Vec<u8>>;

fn wins(state: &State, node: usize) -> bool {
    let newness = |log: &Vec<u8>| (log.last().copied(), log.len());
    2 * state.iter().filter(|log| newness(log) <= newness(&state[node])).count() > state.len()
}

/// Every state after one more term, in which no log grows past `longest`.
fn successors(state: &State, term: u8, longest: usize) -> BTreeSet<State> {
    let mut all = BTreeSet::from([state.clone()]);
    for leader in (0..state.len()).filter(|node| wins(state, *node)) {
        for length in state[leader].len()..=longest.max(state[leader].len()) {
            let mut own = state[leader].clone();
            own.resize(length, term);
            let mut partial = BTreeSet::from([vec![own.clone()]]);
            for (_, log) in state.iter().enumerate().filter(|(node, _)| *node != leader) {
                let prefixes =
                    (1..=length).map(|end| &own[..end]).filter(|it| !log.starts_with(it));
                let choices: Vec<&[u8]> = prefixes.chain([&log[..]]).collect();
                let with = |known: &State, log: &[u8]| {
                    let mut state = known.clone();
                    state.insert(known.partition_point(|it| &it[..] < log), log.to_vec());
                    state
                };
                partial =
                    partial.iter().flat_map(|it| choices.iter().map(|log| with(it, log))).collect();
            }
            all.extend(partial);
        }
    }
    all
}

/// Renumbers the terms after `last` without gaps. Only their order matters, so this keeps the
/// number of states finite.
fn compact(mut state: State, last: u8) -> State {
    let later: BTreeSet<u8> = state.iter().flatten().copied().filter(|term| *term > last).collect();
    for term in state.iter_mut().flatten().filter(|term| **term > last) {
        *term = last + 1 + later.range(..*term).count() as u8;
    }
    state
}

/// Every state after any number of terms that are later than `last`.
fn closure(mut known: BTreeSet<State>, last: u8, longest: usize) -> BTreeSet<State> {
    let mut open: Vec<State> = known.iter().cloned().collect();
    while let Some(state) = open.pop() {
        let next = successors(&state, u8::MAX, longest).into_iter().map(|it| compact(it, last));
        open.extend(next.filter(|next| known.insert(next.clone())));
    }
    known
}

/// All sets of logs whose terms never fall.
fn all_states(nodes: usize, terms: u8, longest: usize) -> Vec<State> {
    let mut logs = vec![Vec::new()];
    for term in 1..=terms {
        let grow = |log: &Vec<u8>| -> State {
            (0..=longest - log.len()).map(|more| [log.clone(), vec![term; more]].concat()).collect()
        };
        logs = logs.iter().flat_map(grow).collect();
    }
    (0..nodes).fold(vec![State::new()], |states, _| {
        let extend = |state: &State| -> Vec<State> {
            let later = logs.iter().filter(|log| state.last().is_none_or(|last| last <= *log));
            later.map(|log| [state.clone(), vec![log.clone()]].concat()).collect()
        };
        states.iter().flat_map(extend).collect()
    })
}

/// Whether a continuation removes every copy of the last of these entries.
fn can_lose(state: &State, entries: &[u8], last: u8, longest: usize) -> bool {
    let mut known = BTreeSet::from([state.clone()]);
    let mut open = vec![state.clone()];
    while let Some(state) = open.pop() {
        if state.iter().all(|log| !log.starts_with(entries)) {
            return true;
        }
        // One of the next states has the entry on fewest nodes; try it first.
        let next = successors(&state, u8::MAX, longest).into_iter().map(|it| compact(it, last));
        let mut next: Vec<State> = next.filter(|next| known.insert(next.clone())).collect();
        next.sort_by_key(|it| it.iter().filter(|log| !log.starts_with(entries)).count());
        open.extend(next);
    }
    false
}

/// Whether a continuation elects a leader that has these entries. That leader can commit them by
/// replicating a new entry after them, and nobody else can.
fn can_commit(state: &State, entries: &[u8], last: u8, longest: usize) -> bool {
    let mut known = BTreeSet::from([state.clone()]);
    let mut open = VecDeque::from([state.clone()]);
    while let Some(state) = open.pop_front() {
        if (0..state.len()).any(|node| state[node].starts_with(entries) && wins(&state, node)) {
            return true;
        }

        for next in successors(&state, u8::MAX, longest) {
            let next = compact(next, last);
            let has_copy = next.iter().any(|log| log.starts_with(entries));
            if has_copy && known.insert(next.clone()) {
                open.push_back(next);
            }
        }
    }
    false
}

fn check_fates(explanation: &Explanation, last: u8, longest: usize) {
    let state = &explanation.board.logs;
    for entry in explanation.unsafe_entries() {
        let entries = &state[entry.square.node][..=entry.square.index];
        let is_committable = can_commit(state, entries, last, longest);
        let expected = if is_committable { Fate::Committable } else { Fate::Doomed };
        assert_eq!(entry.fate, expected, "{state:?}: {}", entry.label);
    }
}

#[test]
fn fates_that_depend_on_several_elections() {
    for text in ["2 6 / 2 2 / 2 7 / 2 7 7 / 2", "2 4 / 2 4 / 2 2 5 / 3 / -"] {
        check_fates(&Board::parse(text).unwrap().explain(), 7, 3);
    }
}

/// Compares all three answers on a sweep over the sets of logs within the bounds. Returns the
/// numbers of all sets and of possible ones.
fn compare(nodes: usize, terms: u8, longest: usize) -> (usize, usize) {
    let mut reached = BTreeSet::from([vec![Vec::new(); nodes]]);
    for term in 1..=terms {
        reached = reached.iter().flat_map(|state| successors(state, term, longest)).collect();
    }
    let reached = closure(reached, terms, longest);
    let states = all_states(nodes, terms, longest);
    for state in sweep::sample(states.len().div_ceil(400), &states) {
        let explanation = Board::from_logs(state.clone()).explain();
        assert_eq!(explanation.is_possible(), Some(reached.contains(state)), "{state:?}");
        let ballots: Vec<bool> = explanation.ballots().iter().map(|ballot| ballot.wins).collect();
        assert_eq!(
            ballots,
            (0..nodes).map(|node| wins(state, node)).collect::<Vec<_>>(),
            "{state:?}"
        );
        if !reached.contains(state) {
            continue;
        }
        check_witnesses(&explanation);
        check_fates(&explanation, terms, longest);
        for (node, log) in
            state.iter().enumerate().filter(|(node, log)| !state[..*node].contains(log))
        {
            for index in 0..log.len() {
                let is_safe = !can_lose(state, &log[..=index], terms, longest);
                assert_eq!(
                    explanation.is_safe(Square { node, index }),
                    is_safe,
                    "{state:?}: {node}, {index}"
                );
            }
        }
    }
    (states.len(), states.iter().filter(|state| reached.contains(*state)).count())
}

#[test]
fn three_nodes_with_three_terms() {
    assert_eq!(compare(3, 3, 3), (1_540, 589));
}

#[test]
fn three_nodes_with_four_terms() {
    assert_eq!(compare(3, 4, 3), (7_770, 1_983));
}

#[test]
fn five_nodes_with_three_terms() {
    assert_eq!(compare(5, 3, 2), (2_002, 875));
}

#[test]
fn even_and_larger_clusters() {
    for (nodes, terms, longest) in [(1, 3, 3), (2, 3, 3), (4, 4, 2), (6, 4, 1)] {
        let (all, possible) = compare(nodes, terms, longest);
        assert!(possible > 0 && (possible < all || nodes == 1));
    }
}
