//! Parsing and editing logs that were typed by hand.

use expect_test::expect;
use kvorum_determinism::rng::Rng;

use super::random_below;
use crate::{Board, Draft, Square};

#[test]
fn the_same_logs_are_parsed_from_many_notations() {
    for text in [
        "1 2 / 1 / -",
        "1 2/1/-/",
        "\u{202a}1 ２\u{202c} / \u{661} / -",
        "logs 1 2 | 1 | –",
        "\"1,2; 1; empty\"",
        "S1: 1 2\r\nS2: 1\r\n\r\nS3:\r\n",
        "(a) 1 2\n(b) 1\n(c)",
        "a) 1, 2\nb) 1\nc) -",
        "1. 1 2\n2. 1\n3. -",
        "Server 1: [1, 2]\nServer 2: [1]\nServer 3: []",
        "Server 1 1 2\nServer 2 1\nServer 3",
        "n1 = (1, 2) / n2 = (1) / n3 = ()",
        "[[1,2],[1],[]]",
        "[\n  [1, 2],\n  [1],\n  []\n]",
        "S1: [1][2]\nS2: [1]\nS3: -",
        "index\t1\t2\nS1\t1\t2\nS2\t1\t\nS3\t\t",
        "| log index | 1 | 2 |\n|---|---|---|\n| S1 | 1 | 2 |\n| S2 | 1 | |\n| S3 | | |",
        "\u{feff}leader\t\t1\u{a0}2\nS2 1 - -\nS3 - - -",
    ] {
        assert_eq!(Board::parse(text).expect(text).to_string(), "1 2 / 1 / -", "{text:?}");
    }
}

#[test]
fn a_node_can_be_marked_as_down_in_several_ways() {
    for text in ["1 down / 2", "S1 (down): 1\nS2: 2", "down 1 / 2", "S1: 1 (crashed) / S2: 2"] {
        assert_eq!(Board::parse(text).unwrap().to_string(), "1 down / 2", "{text:?}");
    }
}

#[test]
fn a_parse_error_reports_its_square_and_cause() {
    let ten_nodes = "1 /".repeat(10);
    let long_log = "1 ".repeat(21);
    let mut sentences = Vec::new();

    // Squares count from 0, and the messages below are in the same order as these texts.
    for (text, square) in [
        ("1 2 / 1 x 2", Square { node: 1, index: 1 }),
        ("abc", Square { node: 0, index: 0 }),
        ("1 -2", Square { node: 0, index: 1 }),
        ("0 1 / 1", Square { node: 0, index: 0 }),
        ("1 - 2", Square { node: 0, index: 1 }),
        ("1 / 1,,2", Square { node: 1, index: 1 }),
        ("S1\t1\t\t2\nS2\t1", Square { node: 0, index: 1 }),
        ("567 / 58", Square { node: 0, index: 0 }),
        (&ten_nodes, Square { node: 9, index: 0 }),
        (&long_log, Square { node: 0, index: 20 }),
    ] {
        let mistake = Board::parse(text).unwrap_err();
        assert_eq!(mistake.square, Some(square), "{text}");
        sentences.push(mistake.sentence);
    }

    expect![[r#"
        n2, entry 2: `x` is not a term. Enter a number from 1 to 20.
        n1, entry 1: `abc` is not a term. Enter a number from 1 to 20.
        n1, entry 2: `-2` is not a term. Enter a number from 1 to 20.
        n1, entry 1: terms start at 1, so leave out the term 0 placeholder. Use `-` for an empty log.
        n1, entry 2: logs can't have gaps, so this square needs a term.
        n2, entry 2: logs can't have gaps, so this square needs a term.
        S1, entry 2: logs can't have gaps, so this square needs a term.
        n1, entry 1: the blackboard supports terms up to 20. If you meant `5 6 7`, put spaces between the terms.
        You entered 10 nodes, but the blackboard supports at most 9.
        n1, entry 21: the blackboard supports at most 20 entries per log."#]].assert_eq(&sentences.join("\n"));
}

#[test]
fn blank_input_is_rejected_with_an_example() {
    let mistake = Board::parse(" \n").unwrap_err();

    expect!["Enter the terms in each node's log, such as `5 6 7 / 5 8 / 5 8`."]
        .assert_eq(&mistake.sentence);
}

#[test]
fn oversized_input_is_rejected() {
    let mistake = Board::parse(&"1 ".repeat(100_000)).unwrap_err();

    expect!["This text is too long. The blackboard supports up to 9 logs with 20 entries each."]
        .assert_eq(&mistake.sentence);
}

#[test]
fn a_randomly_edited_draft_round_trips_through_its_text() {
    let inputs = ["", "", "1", "20", "0", "x", "/", "é"];
    let cells_and_marks = |draft: &Draft| -> Vec<_> {
        draft.rows.iter().map(|row| (row.cells.clone(), row.is_down)).collect()
    };
    let mut rng = Rng::new(2, 0);

    for text in ["1 2 / - / 3 down", "S1: 1 2\n(b) -\n3 (down)"] {
        let mut draft = Draft::parse(text);
        for _ in 0..2_000 {
            let square =
                Square { node: random_below(&mut rng, 3), index: random_below(&mut rng, 4) };
            draft.set(square, inputs[random_below(&mut rng, inputs.len())]);

            let reparsed = Draft::parse(&draft.to_string());
            assert_eq!(cells_and_marks(&reparsed), cells_and_marks(&draft), "{draft}");
        }
    }
}

/// Joins up to 13 randomly chosen fragments.
fn random_text(rng: &mut Rng, fragments: &[&str]) -> String {
    (0..random_below(rng, 14)).map(|_| fragments[random_below(rng, fragments.len())]).collect()
}

#[test]
fn random_text_either_fails_to_parse_or_round_trips() {
    let fragments = [
        "1", "2", "3", "20", " ", " ", "/", "\n", ",", "\t", "|", "[", "]", "(", ")", ":", "-",
        "S1", "down", "é", "node", ".",
    ];
    let mut rng = Rng::new(3, 0);
    let mut parsed_count = 0;

    for _ in 0..5_000 {
        let text = random_text(&mut rng, &fragments);
        if let Ok(board) = Board::parse(&text) {
            assert_eq!(Board::parse(&board.to_string()).unwrap().logs(), board.logs(), "{text:?}");
            assert_eq!(Board::parse(&board.to_text()), Ok(board), "{text:?}");
            parsed_count += 1;
        }
    }

    // Enough texts must parse for the round trips to mean something.
    assert!(parsed_count > 500, "{parsed_count}");
}

#[test]
fn random_markup_either_fails_to_parse_or_round_trips() {
    let values = ["1", "0", "–", "-", "S1", "é", "10:15:02"];
    let punctuation = [" ", "\n", "/", "&", "_", "{", "}", "[", "]"];
    let commands = ["\\", "\\textbf", "\\begin", "\\multirow"];
    let fragments = [&values[..], &punctuation, &commands].concat();
    let mut rng = Rng::new(4, 0);

    for _ in 0..5_000 {
        let text = random_text(&mut rng, &fragments);
        if let Ok(board) = Board::parse(&crate::migrate(&text)) {
            assert_eq!(Board::parse(&board.to_text()).unwrap().logs(), board.logs(), "{text:?}");
        }
    }
}

#[test]
fn dotted_entries_are_parsed_if_only_one_interpretation_fits() {
    // Either number could be the term, and the other could be an index or a counter.
    for text in [
        "A: 2.1 6.1\nB: 2.1 2.2\nC: -",
        "A 2.1 6.1\nB 2.1 2.2\nC -",
        "A: [2.1, 6.1]\nB: [2.1, 2.2]\nC: []",
        "Figure 3.7\n2.1 6.1\n2.1 2.2\n-",
        "2.1 6.1 / 2.1 2.2 / -",
        "2.1 6.2 / 2.1 2.2 / -",
        "1.2 2.6 / 1.2 2.2 / -",
    ] {
        let logs = Board::parse(text).map(|board| board.to_string());
        assert_eq!(logs.as_deref(), Ok("2 6 / 2 2 / -"), "{text:?}");
    }
}

#[test]
fn dotted_entries_can_set_the_first_index() {
    assert_eq!(Board::parse("10.2 11.6 / 10.2").unwrap().naming().index(0), 10);
}
