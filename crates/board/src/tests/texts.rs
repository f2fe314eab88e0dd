use kvorum_determinism::rng::Rng;

use super::pick;
use crate::{Board, Draft, Square};

#[test]
fn logs_are_read_as_people_write_them() {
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
        assert_eq!(
            Board::parse(text).map(|it| it.to_string()).as_deref(),
            Ok("1 2 / 1 / -"),
            "{text:?}"
        );
    }
    for text in ["1 down / 2", "S1 (down): 1\nS2: 2", "down 1 / 2", "S1: 1 (crashed) / S2: 2"] {
        assert_eq!(Board::parse(text).unwrap().to_string(), "1 down / 2", "{text:?}");
    }
}

#[test]
fn a_mistake_gets_a_sentence_at_its_square() {
    let (ten_nodes, long_log) = ("1 /".repeat(10), "1 ".repeat(21));
    for (text, node, index, sentence) in [
        ("1 2 / 1 x 2", 1, 1, "n2, entry 2: `x` is not a term"),
        ("abc", 0, 0, "`abc` is not a term"),
        ("1 -2", 0, 1, "`-2` is not a term"),
        ("0 1 / 1", 0, 0, "terms start at 1"),
        ("1 - 2", 0, 1, "can't have gaps"),
        ("1 / 1,,2", 1, 1, "can't have gaps"),
        ("S1\t1\t\t2\nS2\t1", 0, 1, "can't have gaps"),
        ("567 / 58", 0, 0, "If you meant `5 6 7`"),
        (&ten_nodes, 9, 0, "You entered 10 nodes"),
        (&long_log, 0, 20, "at most 20 entries"),
    ] {
        let mistake = Board::parse(text).unwrap_err();
        assert_eq!(mistake.square, Some(Square { node, index }), "{text}");
        assert!(mistake.sentence.contains(sentence), "{text}: {mistake}");
    }
    assert!(Board::parse(" \n").unwrap_err().sentence.contains("such as"));
    assert!(Board::parse(&"1 ".repeat(100_000)).unwrap_err().sentence.contains("too long"));
}

#[test]
fn an_edited_square_changes_nothing_else() {
    let mut rng = Rng::new(2, 0);
    for text in ["1 2 / - / 3 down", "S1: 1 2\n(b) -\n3 (down)"] {
        let mut draft = Draft::parse(text);
        for _ in 0..2_000 {
            let square = Square { node: pick(&mut rng, 3), index: pick(&mut rng, 4) };
            draft.set(square, ["", "", "1", "20", "0", "x", "/", "é"][pick(&mut rng, 8)]);
            let rows = |it: &Draft| {
                it.rows.iter().map(|it| (it.cells.clone(), it.is_down)).collect::<Vec<_>>()
            };
            assert_eq!(rows(&Draft::parse(&draft.to_string())), rows(&draft), "{draft}");
        }
    }
}

#[test]
fn any_text_is_a_board_or_a_mistake() {
    let pieces: Vec<&str> =
        "1~2~3~20~ ~ ~/~\n~,~\t~|~[~]~(~)~:~-~S1~down~é~node~.".split('~').collect();
    let mut rng = Rng::new(3, 0);
    let mut boards = 0;
    for _ in 0..5_000 {
        let text: String =
            (0..pick(&mut rng, 14)).map(|_| pieces[pick(&mut rng, pieces.len())]).collect();
        if let Ok(board) = Board::parse(&text) {
            assert_eq!(Board::parse(&board.to_string()).unwrap().logs, board.logs, "{text:?}");
            assert_eq!(Board::parse(&board.to_text()), Ok(board), "{text:?}");
            boards += 1;
        }
    }
    assert!(boards > 500, "{boards}");
}

#[test]
fn broken_markup_is_a_board_or_a_mistake() {
    let pieces: Vec<&str> =
        "1~0~ ~\n~/~&~\\~\\textbf~\\begin~\\multirow~_~{~}~[~]~–~-~S1~é~10:15:02"
            .split('~')
            .collect();
    let mut rng = Rng::new(4, 0);
    for _ in 0..5_000 {
        let text: String =
            (0..pick(&mut rng, 14)).map(|_| pieces[pick(&mut rng, pieces.len())]).collect();
        if let Ok(board) = Board::parse(&crate::migrate(&text)) {
            assert_eq!(Board::parse(&board.to_text()).unwrap().logs, board.logs, "{text:?}");
        }
    }
}

#[test]
fn entries_with_a_dot_are_read_if_only_one_meaning_fits() {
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
    assert_eq!(Board::parse("10.2 11.6 / 10.2").unwrap().naming().index(0), 10);
}
