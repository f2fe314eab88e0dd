//! `oracle.rs` compares the answers with a brute-force search. `tests/library/boards.rs` plays the
//! stories on the real Raft.

mod oracle;
mod pastes;
mod texts;

use expect_test::expect;
use kvorum_determinism::rng::Rng;
use kvorum_solver::model::{Log, Reign, Term, can_win, receive};
use kvorum_solver::{Goal, Naming};

use crate::{Board, Ending, Explanation, FIGURES, Fate, Square};

// The figures of the Raft paper.
const FIGURE_6: &str = FIGURES[0].text;
const FIGURE_7: &str = FIGURES[1].text;
const FIGURE_8: &str = FIGURES[2].text;

/// A board with the default names and no marks.
fn board_of(logs: Vec<Log>) -> Board {
    let naming = Naming::default_for(logs.len());
    Board { goal: Goal { logs, down: Vec::new(), leaders: Vec::new(), naming } }
}

fn random_below(rng: &mut Rng, count: usize) -> usize {
    rng.range(0..=count as u64 - 1) as usize
}

/// Simulates `terms` terms. In each, a random electable node appends up to two entries, and then
/// sends some of its log to some of the nodes.
fn random_logs(rng: &mut Rng, nodes: usize, terms: Term, max_entries: usize) -> Vec<Log> {
    let mut logs = vec![Log::new(); nodes];
    for term in 1..=terms {
        let winners: Vec<usize> = (0..nodes).filter(|node| can_win(&logs, *node)).collect();
        let leader = winners[random_below(rng, winners.len())];
        let length = (logs[leader].len() + random_below(rng, 3)).min(max_entries);
        logs[leader].resize(length, term);

        let leader_log = logs[leader].clone();
        for log in &mut logs {
            let is_reached = random_below(rng, 5) < 2;
            if is_reached {
                receive(log, &leader_log[..random_below(rng, length + 2).min(length)]);
            }
        }
    }
    logs
}

fn explain(text: &str) -> Explanation {
    Board::parse(text).unwrap().explain()
}

/// The squares that make the board impossible, as in `n1 entry 3, n2 entry 3`.
fn contradicting_squares(text: &str) -> String {
    let squares = explain(text).contradiction().expect(text).squares.clone();
    let describe = |square: &Square| format!("n{} entry {}", square.node + 1, square.index + 1);
    squares.iter().map(describe).collect::<Vec<_>>().join(", ")
}

/// Checks that each reign is a term of the model, and returns the last logs.
fn replay(mut logs: Vec<Log>, mut term: u8, reigns: &[Reign]) -> Vec<Log> {
    for reign in reigns {
        let is_elected = reign.term > term && can_win(&logs, reign.leader);
        assert!(reign.term == term || is_elected, "{reigns:?}");

        let leader_log = &reign.logs[reign.leader];
        let appended =
            leader_log.strip_prefix(&logs[reign.leader][..]).expect("a leader only appends");
        assert!(appended.iter().all(|term| *term == reign.term), "{reigns:?}");

        for (old, new) in logs.iter().zip(&reign.logs) {
            let got_prefix = leader_log.starts_with(new) && !old.starts_with(new);
            assert!(old == new || got_prefix, "{reigns:?}");
        }
        logs.clone_from(&reign.logs);
        term = reign.term;
    }
    logs
}

/// Checks the history of a possible board, and both continuations of each entry that is not safe.
fn assert_witnesses_are_valid(explanation: &Explanation) {
    let board = &explanation.board;
    let history = explanation.history().unwrap();
    let empty_logs = vec![Log::new(); board.logs().len()];
    assert_eq!(replay(empty_logs, 0, history), board.logs(), "{board}");

    for entry in explanation.unsafe_entries() {
        let Square { node, index } = entry.square;
        let prefix = &board.logs()[node][..=index];
        let last_term = history.last().unwrap().term;
        let logs_after = |ending| {
            let future = explanation.future(ending, entry.square)?;
            Some(replay(board.logs().to_vec(), last_term, &future))
        };

        let logs_after_loss = logs_after(Ending::Lost).unwrap();
        assert!(logs_after_loss.iter().all(|log| !log.starts_with(prefix)), "{board}: {entry:?}");

        let logs_after_commit = logs_after(Ending::Committed);
        assert_eq!(
            logs_after_commit.is_some(),
            entry.fate == Fate::Committable,
            "{board}: {entry:?}"
        );
        if let Some(logs) = logs_after_commit {
            assert!(crate::safety::safe_entries(&logs).starts_with(prefix), "{board}: {entry:?}");
        }
    }
}

#[test]
fn an_impossible_board_reports_the_broken_rule_and_the_squares_involved() {
    // A board lists the terms in each node's log, with `/` between the nodes n1, n2, and so on.
    for (text, rule, squares) in [
        ("1 1 3 2 2 / 1 1 / 1 1", "Terms never decrease", "n1 entry 3, n1 entry 4"),
        (
            "1 1 3 3 3 5 / 1 1 2 2 3 / 1 1",
            "both have entry 5",
            "n1 entry 3, n2 entry 3, n1 entry 5, n2 entry 5",
        ),
        ("1 2 / 2 / 1", "at most one leader", "n1 entry 2, n2 entry 1"),
        (
            "1 1 / 1 2 2 / 1 3",
            "term 3 couldn't have been elected",
            "n3 entry 2, n1 entry 2, n2 entry 3",
        ),
        ("1 / 2", "term 2 couldn't have been elected", "n2 entry 1, n1 entry 1"),
        (
            "1 / 1 / 2 / 3 4 / 3 5",
            "later leaders couldn't",
            "n4 entry 1, n1 entry 1, n2 entry 1, n3 entry 1",
        ),
    ] {
        let reason = explain(text).reason();

        assert!(reason.contains(rule), "{text}: {reason}");
        assert_eq!(contradicting_squares(text), squares, "{text}");
    }
}

#[test]
fn a_history_has_only_as_many_leaders_without_entries_as_it_needs() {
    let count_idle_leaders = |text: &str| {
        let writes_nothing = |reign: &&Reign| !reign.logs[reign.leader].contains(&reign.term);
        explain(text).history().expect(text).iter().filter(writes_nothing).count()
    };

    assert_eq!(count_idle_leaders(FIGURE_8), 0);
    assert_eq!(count_idle_leaders("1 / 1 / 2"), 1);
    assert_eq!(count_idle_leaders("1 / 1 / 2 / 2 / 3"), 2);
}

#[test]
fn electable_nodes_and_safe_entries_match_textbook_examples() {
    let figure_7_without_leader = FIGURE_7.replacen(" /", " down /", 1);

    // A board lists the terms in each node's log, with `/` between the nodes n1, n2, and so on.
    // It's followed by the nodes that could win, and the index of the last safe entry.
    for (text, electable, safe_index) in [
        ("5 6 7 / 5 8 / 5 8", "n2 n3", 2),
        ("1 1 2 2 2 2 4 / 1 1 1 3 / 1 1 2 2 2 / 1 / 1 1 2 2 2 2", "n1 n2 n5", 2),
        (FIGURE_6, "n1 n3 n5", 7),
        (&figure_7_without_leader, "n2 n4 n5", 9),
        (FIGURE_8, "n1 n2 n3 n5", 1),
        ("1 2 4 / 1 2 4 / 1 2 4 / 1 / 1 3", "n1 n2 n3", 3),
        // Only nodes with entry 2 can win now, but n3 can make the log of n1 older than that of n4.
        ("1 2 4 / 1 2 4 / 1 2 2 5 / 1 3 / 1", "n1 n2 n3", 1),
        ("1 down / 1 down / 1", "", 1),
    ] {
        let explanation = explain(text);

        assert_eq!(explanation.electable().join(" "), electable, "{text}");
        assert_eq!(explanation.safe_index(), Some(safe_index), "{text}");
        assert_witnesses_are_valid(&explanation);
    }
}

#[test]
fn figure_8_has_the_history_and_both_endings_of_the_paper() {
    let explanation = explain(FIGURE_8);
    let logs_after_each_term = |reigns: &[Reign]| -> Vec<String> {
        reigns.iter().map(|reign| board_of(reign.logs.clone()).to_string()).collect()
    };

    // After term 1, the history passes through parts (a), (b), and (c) of the figure.
    assert_eq!(
        logs_after_each_term(explanation.history().unwrap())[1..],
        ["1 2 / 1 2 / 1 / 1 / 1", "1 2 / 1 2 / 1 / 1 / 1 3", "1 2 4 / 1 2 / 1 2 / 1 / 1 3"]
    );

    // Entry 2 is on a majority, but it isn't safe.
    let entry = &explanation.unsafe_entries()[0];
    assert_eq!(entry.label, "entry 2 of term 2");
    assert_eq!(
        entry.reason,
        "It's stored on 3 of 5 nodes (a majority), but S5 could win without it. It can still be \
         committed, because S1 could win with it."
    );

    // It is overwritten in part (d), and committed in part (e).
    let ending = |ending| logs_after_each_term(&explanation.future(ending, entry.square).unwrap());
    assert_eq!(ending(Ending::Lost), ["1 3 / 1 3 / 1 3 / 1 3 / 1 3"]);
    assert_eq!(ending(Ending::Committed), ["1 2 4 / 1 2 4 / 1 2 4 / 1 / 1 3"]);
}

#[test]
fn logs_that_the_model_reaches_are_never_impossible() {
    let mut rng = Rng::new(1, 0);
    let mut undecided = 0;

    for _ in 0..3_000 {
        let nodes = 1 + random_below(&mut rng, 9);
        let terms = 1 + random_below(&mut rng, 20) as u8;
        let max_entries = 8;
        let logs = random_logs(&mut rng, nodes, terms, max_entries);

        let explanation = board_of(logs).explain();
        match explanation.is_possible() {
            Some(true) => assert_witnesses_are_valid(&explanation),
            Some(false) => panic!("{}: {}", explanation.board, explanation.reason()),
            None => undecided += 1,
        }
    }

    // The solver may give up, but only rarely.
    assert!(undecided <= 3, "{undecided}");
}

#[test]
fn an_explanation_uses_the_boards_own_node_names_and_indexes() {
    // The first line numbers the entries from 10.
    let explanation = explain("10 11 12\n(a) 3\n(b) 3 3 4\n(c) 3 3 5");

    assert_eq!(explanation.winners(), "(b) and (c).");
    let (safe_entries, _reason) = explanation.safety();
    assert_eq!(safe_entries, "Entries 10 and 11.");
    assert_eq!(explanation.unsafe_entries()[0].label, "entry 12 of term 4");
    let story = explanation.story().unwrap().text;
    assert!(story.contains("(c) is elected by (a) and (c). It writes entry 12."), "{story}");

    // The machine-readable results keep the default names and indexes.
    assert_eq!(explanation.electable(), ["n2", "n3"]);
    assert_eq!(explanation.safe_index(), Some(2));
}

#[test]
fn a_contradiction_uses_the_boards_own_node_names_and_indexes() {
    let reason = explain("index 7 8\nS1: 1 3\nS2: 2 3").reason();

    expect!["S1 and S2 both have entry 8 from term 3, so Log Matching requires all their earlier entries to be identical. However, they differ at entry 7 (§5.3)."].assert_eq(&reason);
}

#[test]
fn a_parse_error_uses_the_boards_own_node_names_and_indexes() {
    let mistake = Board::parse("index 7 8\nS1: 1 x\nS2: 1").unwrap_err();

    expect!["S1, entry 8: `x` is not a term. Enter a number from 1 to 20."]
        .assert_eq(&mistake.sentence);
}

#[test]
fn an_impossible_board_suggests_a_larger_cluster_only_if_that_would_help() {
    assert!(explain("1 1 / 1 2").reason().contains("If these are only 2 of 3"));
    assert!(explain("1 1 / 1 2 2 / 1 3").reason().contains("If these are only 3 of 5"));

    // These logs violate Log Matching, which more nodes can't fix.
    assert!(!explain("1 3 / 2 3").reason().contains("larger cluster"));
}

#[test]
fn an_impossible_board_suggests_that_its_first_row_may_be_indexes() {
    let reason = explain("1 2 3\n1 1 2\n1 1\n1").reason();

    expect!["Each term has at most one leader, so its entries must start at the same index in every log. However, term 2 starts at entry 2 on n1 and at entry 3 on n2 (§5.2). If the first row lists the indexes, start it with `index:`."].assert_eq(&reason);
}

/// The fate of an unsafe entry. Both `node` and `index` count from 0.
fn fate_at(text: &str, node: usize, index: usize) -> Fate {
    let entries = explain(text).unsafe_entries();
    entries.iter().find(|entry| entry.square == Square { node, index }).expect(text).fate
}

#[test]
fn an_unsafe_entry_is_committable_only_if_a_node_that_has_it_can_become_leader() {
    // n1 can win with its second entry, but n2's log is too far behind.
    let logs = "2 6 / 2 2 / 2 7 / 2 7 7 / 2";
    assert_eq!(fate_at(logs, 0, 1), Fate::Committable);
    assert_eq!(fate_at(logs, 1, 1), Fate::Doomed);

    // n4 can't win now, but it can once n3 has replaced n1's last entry with an older one.
    assert_eq!(fate_at("1 2 4 / 1 2 4 / 1 2 2 5 / 1 3 / 1", 3, 1), Fate::Committable);
}

#[test]
fn entries_are_not_called_committable_if_the_history_is_undecided() {
    // The solver can't tell whether Raft could produce these logs.
    let logs = "2 / 3 / 5 7 / 5 6 / 2 / -";
    assert_eq!(explain(logs).is_possible(), None);

    // n3's last entry stays undecided, but n1's entry is doomed either way.
    assert_eq!(fate_at(logs, 2, 1), Fate::Undecided);
    assert_eq!(fate_at(logs, 0, 0), Fate::Doomed);
}
