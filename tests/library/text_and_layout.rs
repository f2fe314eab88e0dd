//! The page's texts, and the layout of the stage.

use kvorum::geometry::partition_outline::{between, corridors, divide};
use kvorum_determinism::time::{Duration, Time};
use kvorum_playground::view::{
    CommittedData, MarkKind, MessageEnd, MessageView, RoleView, Shape, Status,
};
use kvorum_raft::NodeId;
use kvorum_render::drawing::colors::Colors;
use kvorum_render::format::clock::{clock_text, seconds};
use kvorum_render::format::durations::{latency_words, millis, round_span, span};
use kvorum_render::format::glossary::{RAFT_ONLY, all_entries, entry_of, words_in};
use kvorum_render::format::sentences::{Piece, find_matches, pieces, sentence};
use kvorum_render::format::words::{MESSAGES, committed_words};
use kvorum_render::geometry::layout::{Density, Layout, Rect};
use kvorum_render::geometry::message_path::{link, link_at, message_at, pairs, position};
use kvorum_render::geometry::signs::{Color, Sign};
use kvorum_render::geometry::{sides, signs};
use regex::Regex;

/// The stage's size in windows of 1440 × 900, 1280 × 720 and 390 × 844: without and with all rows
/// above and below it, and on a phone whose top line takes another row or two.
const STAGES: [(f64, f64); 8] = [
    (844.0, 760.0),
    (732.0, 580.0),
    (390.0, 564.0),
    (844.0, 718.0),
    (732.0, 538.0),
    (390.0, 379.0),
    (390.0, 344.0),
    (390.0, 316.0),
];

fn nodes(count: u32) -> Vec<NodeId> {
    (1..=count).map(NodeId).collect()
}

#[test]
fn nothing_on_the_stage_overlaps_or_is_cut_off() {
    for (width, height) in STAGES {
        for count in 1..=51 {
            let layout = Layout::new(width, height, &nodes(count));
            assert_eq!(layout.nodes.len(), nodes(count).len());
            let mut things: Vec<(String, Rect)> =
                layout.nodes.iter().map(|(id, rect)| (id.to_string(), *rect)).collect();
            things.extend(layout.buttons().map(|button| ("a button".to_string(), button)));
            things.push(("you".to_string(), layout.you));
            things.push(("clients".to_string(), layout.clients));
            for (position, (name, rect)) in things.iter().enumerate() {
                let case = format!("{count} nodes on {width} × {height}");
                assert!(rect.left() >= 0.0 && rect.top() >= 0.0, "{name} is cut off: {case}");
                assert!(rect.left() + rect.width <= width, "{name} is cut off: {case}");
                assert!(rect.top() + rect.height <= height, "{name} is cut off: {case}");
                for (other, rectangle) in things.iter().skip(position + 1) {
                    assert!(!rect.crowds(rectangle, 0.0), "{name} lies on {other}: {case}");
                }
            }
        }
    }
}

/// Every way to deal a cluster to two or three sides in turn, with sides of any size.
#[test]
fn the_sides_of_a_partition_move_apart_and_cover_nothing() {
    for (width, height) in STAGES {
        for count in [2, 3, 4, 5, 6, 7, 9, 25] {
            let (all, whole) = (nodes(count), Layout::new(width, height, &nodes(count)));
            let mixed: Vec<_> = all.iter().step_by(2).chain(all[1..].iter().step_by(2)).collect();
            let side = |from, to| mixed[from..to].iter().map(|node| **node).collect::<Vec<_>>();
            let two = (1..all.len()).map(|at| vec![side(0, at), side(at, all.len())]);
            let three = (2..all.len()).map(|at| vec![side(0, 1), side(1, at), side(at, all.len())]);
            for parts in two.chain(three) {
                let case = format!("{parts:?} on {width} × {height}");
                let Some(layout) = sides::apart(&whole, &parts) else {
                    assert!(count > 9, "they stay together: {case}");
                    continue;
                };
                let grounds = sides::grounds(&layout, &parts).expect(&case);
                assert_eq!(grounds.cracks.len(), parts.len() - 1, "{case}");
                let [add, cut] = layout.buttons();
                let mut things = vec![add, cut, layout.you, layout.clients];
                for (part, ground) in parts.iter().zip(&grounds.places) {
                    let crowded = grounds.places.iter().filter(|other| ground.crowds(other, 6.0));
                    assert_eq!(crowded.count(), 1, "{case}");
                    for card in part.iter().map(|node| layout.nodes[node]) {
                        assert!(ground.contains(card.left(), card.top()), "{case}");
                        assert!(card.left() >= 0.0 && card.left() + card.width <= width, "{case}");
                        assert!(card.top() >= 0.0 && card.top() + card.height <= height, "{case}");
                        assert!(!things.iter().any(|other| card.crowds(other, 0.0)), "{case}");
                        things.push(card);
                    }
                }
            }
        }
    }
}

/// The stages of a laptop, a projector and a phone.
#[test]
fn five_cards_keep_their_switches_in_a_partition() {
    for (width, height) in [(1440.0, 600.0), (1280.0, 420.0), (390.0, 443.0)] {
        let (all, whole) = (nodes(5), Layout::new(width, height, &nodes(5)));
        for at in 1..5 {
            let layout = sides::apart(&whole, &[all[..at].to_vec(), all[at..].to_vec()]);
            assert!(layout.is_some_and(|it| !it.density.is_small()), "{at} on {width} × {height}");
        }
    }
}

#[test]
fn up_to_nine_nodes_are_full_cards_on_a_desk() {
    for (width, height) in [(844.0, 760.0), (732.0, 580.0)] {
        for count in 3..=9 {
            let density = Layout::new(width, height, &nodes(count)).density;
            assert_ne!(density, Density::Compact, "{count} nodes on {width} × {height}");
        }
    }
}

/// Half a stage in windows of 1280 × 720 and 390 × 844, as in the split view; a phone's stage,
/// whole and below an explaining sentence.
#[test]
fn few_nodes_show_their_logs_wherever_they_are_explained() {
    for (width, height, most) in
        [(366.0, 382.0, 5), (194.0, 303.0, 3), (390.0, 564.0, 7), (390.0, 380.0, 5)]
    {
        for count in 3..=most {
            let layout = Layout::new(width, height, &nodes(count));
            let case = format!("{count} nodes on {width} × {height}");
            assert_ne!(layout.density, Density::Compact, "{case}");
            assert!(!layout.you.crowds(&layout.clients, 0.0), "{case}");
        }
    }
}

fn message(id: u64, from: u32, to: u32, progress: f32) -> MessageView {
    let (from, to, label) =
        (MessageEnd::Node(NodeId(from)), MessageEnd::Node(NodeId(to)), String::new());
    MessageView { id, shape: Shape::Heartbeat, from, to, progress, lost: false, term: 1, label }
}

#[test]
fn the_message_that_is_drawn_nearest_is_the_one_that_is_hit() {
    let layout = Layout::new(844.0, 760.0, &nodes(5));
    let messages = [message(1, 1, 2, 0.3), message(2, 1, 2, 0.5), message(3, 2, 1, 0.5)];
    for drawn in &messages {
        let (x, y) = position(drawn, &layout, false).expect("it is there");
        let hit = |x, y| message_at(&messages, &layout, false, (x, y), 16.0);
        assert_eq!(hit(x, y), Some(drawn.id));
        assert_eq!(hit(x + 2.0, y - 2.0), Some(drawn.id), "near m{} at {x}, {y}", drawn.id);
    }
    let (x, y) = position(&messages[0], &layout, false).expect("it is there");
    assert_eq!(message_at(&messages, &layout, false, (x - 40.0, y - 40.0), 16.0), None);
    // With reduced motion a message is drawn in the middle of its path, and is hit there.
    let (x, y) = position(&messages[0], &layout, true).expect("it is there");
    let on_top = message_at(&messages[..2], &layout, true, (x, y), 16.0);
    assert_eq!(on_top, Some(2), "of two at one place the later one, which is drawn on top");
}

#[test]
fn a_link_is_hit_on_its_line_only() {
    let layout = Layout::new(844.0, 760.0, &nodes(5));
    for (a, b) in pairs(&layout) {
        let (from, to) = link(&layout, a, b).expect("it is there");
        // Not in the middle, where several links cross.
        let at = (from.0 + (to.0 - from.0) * 0.12, from.1 + (to.1 - from.1) * 0.12);
        assert_eq!(link_at(pairs(&layout), &layout, at, 4.0), Some((a, b)), "{a} and {b}");
    }
    assert_eq!(link_at(pairs(&layout), &layout, (2.0, 2.0), 16.0), None);
}

#[test]
fn a_line_divides_the_cards_by_their_middles() {
    let layout = Layout::new(844.0, 760.0, &nodes(5));
    let n1 = layout.nodes[&NodeId(1)];
    let below = n1.y + n1.height;
    let right = divide(&layout, (0.0, below), (844.0, below));
    assert_eq!(right, [vec![1], vec![2, 3, 4, 5]]);
    let left = divide(&layout, (844.0, below), (0.0, below));
    assert_eq!(left, [vec![2, 3, 4, 5], vec![1]], "drawn the other way");
    let beside = divide(&layout, (0.0, 1.0), (844.0, 1.0));
    assert_eq!(beside, [vec![], vec![1, 2, 3, 4, 5]]);
    // A short line extends in both directions.
    assert_eq!(divide(&layout, (10.0, below), (20.0, below)), right);
}

#[test]
fn a_partition_outline_separates_its_sides() {
    let mut walls = 0;
    for (width, height) in STAGES {
        for count in 2..=25 {
            let layout = Layout::new(width, height, &nodes(count));
            let case = format!("{count} nodes on {width} × {height}");
            let [a, b] = divide(&layout, (width * 0.5 + 1.0, 0.0), (width * 0.5 + 1.0, height));
            if a.is_empty() || b.is_empty() {
                continue;
            }
            if let Some((from, to)) = between(&layout, &a, &b) {
                walls += 1;
                let mut parted = divide(&layout, from, to);
                parted.sort();
                let mut sides = [a, b];
                sides.sort();
                assert_eq!(parted, sides, "{case}");
            }
        }
    }
    assert!(walls > STAGES.len(), "{walls} walls");
    let layout = Layout::new(844.0, 760.0, &nodes(5));
    let ids = |side: &[u32]| side.iter().copied().map(NodeId).collect::<Vec<_>>();
    let wall = |a: &[u32], b: &[u32]| between(&layout, &ids(a), &ids(b));
    assert!(wall(&[1], &[2, 3, 4, 5]).is_some());
    assert!(wall(&[1, 2], &[3, 4, 5]).is_some());
    assert_eq!(wall(&[1, 3], &[2, 4, 5]), None, "their lines cross");
}

#[test]
fn corridors_connect_all_of_a_side_and_are_short() {
    let layout = Layout::new(844.0, 760.0, &nodes(9));
    let place = |node: u32| *layout.node(NodeId(node)).expect("it is there");
    let side = [1, 2, 3, 5, 9];
    let ways = corridors(&layout, &side.map(NodeId));
    assert_eq!(ways.len(), side.len() - 1, "{ways:?}");
    let mut reached = vec![place(1)];
    for _ in &side {
        for (a, b) in &ways {
            if reached.contains(a) != reached.contains(b) {
                reached.extend([*a, *b]);
            }
        }
    }
    assert!(side.iter().all(|node| reached.contains(&place(*node))), "{ways:?}");
    let joins = |a, b| ways.contains(&(place(a), place(b))) || ways.contains(&(place(b), place(a)));
    assert!(joins(1, 2) && joins(2, 3) && joins(9, 1) && joins(3, 5), "neighbours: {ways:?}");
    assert_eq!(corridors(&layout, &[NodeId(4)]), [], "one alone needs none");
}

#[test]
fn search_ignores_case() {
    assert_eq!(find_matches("n3 votes for N3.", "n3"), [0..2, 13..15]);
    assert_eq!(find_matches("Ärger mit n3", "n3").first(), Some(&(11..13)), "in bytes");
    assert!(find_matches("n3 votes", "n4").is_empty());
}

#[test]
fn sentences_are_cut_into_names_and_code() {
    let cut = pieces("n2 sent `set n1 x` on to n10.");
    let expected = [
        Piece::Plain(""),
        Piece::Node("n2"),
        Piece::Plain(" sent "),
        Piece::Code("set n1 x"),
        Piece::Plain(" on to "),
        Piece::Node("n10"),
        Piece::Plain("."),
    ];
    assert_eq!(cut, expected);
    assert_eq!(pieces("an9 n9x"), [Piece::Plain("an9 n9x")]);
}

#[test]
fn a_problem_is_a_sentence() {
    assert_eq!(sentence("there is no node n9"), "There is no node n9.");
    assert_eq!(sentence("n1 is down"), "n1 is down.");
    assert_eq!(sentence(""), "");
}

#[test]
fn an_instant_is_written_as_a_clock_shows_it_and_on_an_axis_as_short_as_it_can_be() {
    let clock = |micros| clock_text(Time::from_micros(micros));
    let shown = [0, 2_784_999, 62_784_000, 3_602_784_000].map(clock);
    assert_eq!(shown, ["0.000 s", "2.784 s", "1:02.784", "1:00:02.784"]);
    let axis = |micros| seconds(Time::from_micros(micros));
    let shown = [0, 250_000, 2_505_000, 540_000_000, 600_000_000, 630_000_000].map(axis);
    assert_eq!(shown, ["0 s", "0.25 s", "2.505 s", "540 s", "10 min", "630 s"]);
}

#[test]
fn a_span_is_written_in_the_unit_that_fits_it() {
    let written = |micros| span(Duration::from_micros(micros));
    let shown = [0, 250, 6_299, 120_900, 3_090_000].map(written);
    assert_eq!(shown, ["0 ms", "250 µs", "6.2 ms", "120 ms", "3.0 s"]);
    let of_a_setting = |micros| millis(Duration::from_micros(micros));
    assert_eq!(
        [0, 2_000, 2_599, 3_000_000].map(of_a_setting),
        ["0 ms", "2 ms", "2.5 ms", "3000 ms"]
    );
    let [least, most] = [10, 20].map(Duration::from_millis);
    assert_eq!(latency_words((least, most)), "10–20 ms");
    assert_eq!(latency_words((most, most)), "20 ms");
    let tick = |micros| round_span(Duration::from_micros(micros));
    assert_eq!([10, 100_000, 1_000_000].map(tick), ["10 µs", "100 ms", "1 s"]);
}

#[test]
fn above_what_is_committed_stands_who_lags() {
    let words_of = |lagging: &[u32], differing: &[u32], len| {
        let ids = |nodes: &[u32]| nodes.iter().copied().map(NodeId).collect();
        let (lagging, differing) = (ids(lagging), ids(differing));
        committed_words(Some(&CommittedData { lagging, differing, entries: [].into(), len }))
    };
    let words = |lagging: &[u32], differing: &[u32]| words_of(lagging, differing, 1);
    assert_eq!(words_of(&[3], &[], 0), "Committed data", "there is nothing that it could lack");
    assert_eq!(words_of(&[], &[4], 0), "Committed data · n4 differs");
    assert_eq!(words(&[], &[]), "Committed data");
    assert_eq!(words(&[3], &[]), "Committed data · n3 lags");
    assert_eq!(words(&[3, 5], &[]), "Committed data · n3 n5 lag");
    assert_eq!(words(&[1, 2, 3], &[4]), "Committed data · n4 differs · 3 nodes lag");
    assert_eq!(committed_words(None), "All nodes are down");
}

#[test]
fn words_are_explained_where_they_stand_first_and_in_their_other_forms() {
    let found = |text: &str| -> Vec<(String, &str)> {
        words_in(text).into_iter().map(|(at, entry)| (text[at].to_string(), entry.word)).collect()
    };
    let expected = [("Terms", "term"), ("committed", "commit"), ("leader", "leader")];
    let expected: Vec<_> = expected.map(|(text, word)| (text.to_string(), word)).into();
    assert_eq!(
        found("Terms grow. What is committed stays; the leader of a term has it."),
        expected
    );
    assert_eq!(found("A terminal is no determined blogger."), []);
    assert_eq!(found("Two majorities share a server."), [("majorities".to_string(), "majority")]);
    assert_eq!(found("commit_index"), [("commit_index".to_string(), "commit index")]);
    assert_eq!(found("current_term"), [("term".to_string(), "term")]);
    assert_eq!(found("Ä lease"), [("lease".to_string(), "lease")]);
    for entry in all_entries() {
        assert!(entry.line.ends_with('.') && (20..=200).contains(&entry.line.len()), "{entry:?}");
        for word in entry.forms.iter().chain([&entry.word]) {
            assert_eq!(found(word), [(word.to_string(), entry.word)]);
            assert_eq!(entry_of(word), Some(entry));
        }
    }
}

#[test]
fn a_word_inside_a_longer_term_is_not_explained_separately() {
    let text = "Check-quorum isn't in basic Raft. With check-quorum, a leader needs a quorum.";
    let found: Vec<_> = words_in(text).into_iter().map(|(at, entry)| (at, entry.word)).collect();
    let expected =
        [(0..12, "check-quorum"), (22..32, "basic Raft"), (55..61, "leader"), (70..76, "quorum")];
    assert_eq!(found, expected);
}

#[test]
fn the_glossary_is_alphabetical_and_includes_the_raft_only_terms() {
    let words: Vec<_> = all_entries().map(|entry| entry.word.to_lowercase()).collect();
    assert!(words.is_sorted_by(|a, b| a < b), "{words:?}");
    for word in RAFT_ONLY {
        assert_eq!(entry_of(word).map(|entry| entry.word), Some(word));
    }
}

/// Messages are drawn over the cards, but not over a card's name.
#[test]
fn the_name_on_a_card_is_within_it() {
    for (width, height) in STAGES {
        for count in [1, 3, 5, 7, 25] {
            let layout = Layout::new(width, height, &nodes(count));
            for card in layout.nodes.values() {
                let name = layout.name_on(card);
                assert!(name.left() > card.left() && name.top() > card.top(), "{card:?}: {name:?}");
                assert!(name.left() + name.width < card.left() + card.width, "{card:?}: {name:?}");
                assert!(name.top() + name.height < card.top() + card.height, "{card:?}: {name:?}");
                assert!(name.width > 0.0 && name.height >= 14.0, "{card:?}: {name:?}");
            }
        }
    }
}

/// The horizontal and vertical extent of an SVG path from its start, ignoring the bulge of curves.
/// Only relative commands with all their numbers are allowed: a browser drops the rest of a path
/// after the first error.
fn reach(path: &str) -> (f64, f64) {
    let token = Regex::new(r"[a-z]|-?(?:\d+(?:\.\d+)?|\.\d+)").expect("an expression");
    assert_eq!(token.replace_all(path, "").trim(), "", "{path}");
    assert!(path.starts_with('m'), "{path}");
    let mut tokens = token.find_iter(path).map(|token| token.as_str()).peekable();
    let (mut at, mut start, mut reach) = ((0.0_f64, 0.0_f64), (0.0, 0.0), (0.0_f64, 0.0_f64));
    while let Some(command) = tokens.next() {
        let mut numbers = Vec::new();
        while let Some(number) = tokens.peek().and_then(|token| token.parse::<f64>().ok()) {
            numbers.push(number);
            tokens.next();
        }
        let count = match command {
            "z" => 0,
            "h" | "v" => 1,
            "m" | "l" => 2,
            "q" | "s" => 4,
            "c" => 6,
            "a" => 7,
            _ => panic!("{command} in {path}"),
        };
        let is_whole =
            numbers.len().checked_rem(count).map_or(numbers.is_empty(), |rest| rest == 0);
        assert!(is_whole && (count == 0 || !numbers.is_empty()), "{command} in {path}");
        for step in numbers.chunks(count.max(1)) {
            let (x, y) = match (command, step) {
                ("h", [x]) => (*x, 0.0),
                ("v", [y]) => (0.0, *y),
                (_, [.., x, y]) => (*x, *y),
                _ => unreachable!("they are whole"),
            };
            at = (at.0 + x, at.1 + y);
            reach = (reach.0.max(at.0.abs()), reach.1.max(at.1.abs()));
        }
        match command {
            "m" => start = at,
            "z" => at = start,
            _ => {}
        }
    }
    reach
}

/// How far a sign reaches from its middle, with the width of its lines.
fn extent(sign: Sign, label: &str) -> (f64, f64) {
    assert!(!sign.is_empty());
    let parts = sign.iter().map(|part| {
        let (path, _, line) = part.drawn();
        let (reach, edge) =
            (reach(&signs::path(path, label)), line.map_or(0.0, |(_, it)| it / 2.0));
        (reach.0 + edge, reach.1 + edge)
    });
    parts.fold((0.0, 0.0), |most: (f64, f64), part| (most.0.max(part.0), most.1.max(part.1)))
}

#[test]
fn every_color_of_a_sign_is_one_of_the_styles() {
    let colors = Colors::light();
    for (place, color) in Color::ALL.into_iter().enumerate() {
        assert_eq!(color as usize, place, "{color:?}");
        let name = color.css().strip_prefix("var(--").and_then(|css| css.strip_suffix(')'));
        assert_ne!(colors.get(name.expect("a token")), "#000000", "{color:?}");
    }
    assert_eq!(Color::Own as usize, Color::ALL.len());
}

#[test]
fn every_sign_is_whole_and_has_room() {
    for (place, (shape, _)) in MESSAGES.into_iter().enumerate() {
        assert_eq!(shape as usize, place, "every kind of message is named once");
        for label in ["", "8", "5-8", "132", "1000-1012", "100000-100012"] {
            let ((width, height), room) =
                (extent(signs::message(shape), label), signs::half_size(label));
            assert!(width <= room.0 && height <= room.1, "{shape:?} {label}: {width} {height}");
            // A letter is 6.6 wide.
            let letters = label.len().min(12) as f64 * 3.3;
            let is_labelled = matches!(shape, Shape::Append | Shape::Snapshot | Shape::Message);
            assert!(!is_labelled || width > letters, "{shape:?} has room for {label}");
        }
    }
    use RoleView::{
        Candidate, Follower, Joining, Leader, Learner, OldLeader, PreCandidate, Unknown,
    };
    let roles = [Follower, PreCandidate, Candidate, Leader, OldLeader, Learner, Joining, Unknown];
    let roles = roles.into_iter().flat_map(|role| {
        let status = [Status::Running, Status::Paused, Status::Down];
        status.map(|status| signs::role(status, Some(role)))
    });
    for sign in roles {
        let (width, height) = extent(sign, "");
        assert!(width.hypot(height) < signs::RING * 1.01, "{sign:?}: {width} {height}");
    }
    use MarkKind::{Answer, Commit, Elected, Fault, Repair};
    for mark in [Elected, Commit, Answer, Fault, Repair].map(signs::mark) {
        assert!(extent(mark, "").0 <= 5.0, "{mark:?}");
    }
    let others = [signs::EFFECT, signs::MATCH_INDEX, signs::NEXT_INDEX];
    for sign in [signs::CUT, signs::SLOW, signs::LOSSY].into_iter().chain(others) {
        assert!(extent(sign, "").0 <= 9.1, "{sign:?}");
    }
    extent(signs::mark(MarkKind::Violation), "");
}
