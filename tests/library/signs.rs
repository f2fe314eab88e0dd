//! The SVG signs for messages, roles, and marks must be well formed and fit their space.

use kvorum_playground::view::{MarkKind, RoleView, Shape, Status};
use kvorum_render::colors::Colors;
use kvorum_render::format::words::MESSAGES;
use kvorum_render::geometry::signs::{self, Color, Sign};
use regex::Regex;

/// The horizontal and vertical extent of an SVG path from its start, ignoring the bulge of curves.
/// Only relative commands with all their numbers are allowed: a browser drops the rest of a path
/// after the first error.
fn path_extent(path: &str) -> (f64, f64) {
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
fn half_extent(sign: Sign, label: &str) -> (f64, f64) {
    assert!(!sign.is_empty());
    let parts = sign.iter().map(|part| {
        let (path, _, line) = part.drawn();
        let (reach, edge) =
            (path_extent(&signs::path(path, label)), line.map_or(0.0, |(_, it)| it / 2.0));
        (reach.0 + edge, reach.1 + edge)
    });
    parts.fold((0.0, 0.0), |most: (f64, f64), part| (most.0.max(part.0), most.1.max(part.1)))
}

#[test]
fn every_sign_color_is_defined_by_the_theme() {
    let colors = Colors::light();
    for (index, color) in Color::ALL.into_iter().enumerate() {
        assert_eq!(color as usize, index, "{color:?}");

        // A variable that the theme lacks would come out black.
        let name = color.css().strip_prefix("var(--").and_then(|css| css.strip_suffix(')'));
        assert_ne!(colors.get(name.expect("a token")), "#000000", "{color:?}");
    }

    // `Own` comes last, and is the only color that `ALL` leaves out.
    assert_eq!(Color::Own as usize, Color::ALL.len());
}

#[test]
fn every_message_sign_fits_its_bounds_and_has_room_for_its_label() {
    for (index, (shape, _)) in MESSAGES.into_iter().enumerate() {
        assert_eq!(shape as usize, index, "every kind of message is named once");
        for label in ["", "8", "5-8", "132", "1000-1012", "100000-100012"] {
            let ((width, height), room) =
                (half_extent(signs::message(shape), label), signs::half_size(label));
            assert!(width <= room.0 && height <= room.1, "{shape:?} {label}: {width} {height}");

            // A character is 6.6 pixels wide, and `width` is measured from the center.
            let half_label_width = label.len().min(12) as f64 * 3.3;
            let is_labelled = matches!(shape, Shape::Append | Shape::Snapshot | Shape::Message);
            assert!(!is_labelled || width > half_label_width, "{shape:?} has room for {label}");
        }
    }
}

#[test]
fn every_role_sign_fits_inside_the_timer_ring() {
    use RoleView::{
        Candidate, Follower, Joining, Leader, Learner, OldLeader, PreCandidate, Unknown,
    };
    let roles = [Follower, PreCandidate, Candidate, Leader, OldLeader, Learner, Joining, Unknown];
    let roles = roles.into_iter().flat_map(|role| {
        let status = [Status::Running, Status::Paused, Status::Down];
        status.map(|status| signs::role(status, Some(role)))
    });

    for sign in roles {
        let (width, height) = half_extent(sign, "");
        assert!(width.hypot(height) < signs::RING * 1.01, "{sign:?}: {width} {height}");
    }
}

#[test]
fn timeline_marks_are_at_most_10_pixels_wide() {
    use MarkKind::{Answer, Commit, Elected, Fault, Repair};
    for mark in [Elected, Commit, Answer, Fault, Repair].map(signs::mark) {
        assert!(half_extent(mark, "").0 <= 5.0, "{mark:?}");
    }
}

#[test]
fn link_effect_and_index_signs_are_about_18_pixels_wide_at_most() {
    let others = [signs::EFFECT];
    for sign in [signs::CUT, signs::SLOW, signs::LOSSY].into_iter().chain(others) {
        assert!(half_extent(sign, "").0 <= 9.1, "{sign:?}");
    }
}

#[test]
fn the_violation_mark_has_a_valid_path() {
    // Measuring a sign panics if one of its paths is malformed.
    half_extent(signs::mark(MarkKind::Violation), "");
}
