//! Tab completion in the console.

use crate::features::details::console::complete_last_word;

#[test]
fn a_single_candidate_is_completed_and_followed_by_a_space() {
    let (line, hints) = complete_last_word("ki", vec!["kill".to_string()]);

    assert_eq!(line, "kill ");
    assert!(hints.is_empty());
}

#[test]
fn several_candidates_are_completed_to_their_common_prefix() {
    let (line, hints) = complete_last_word("set n", vec!["node1".to_string(), "node2".to_string()]);

    assert_eq!(line, "set node");
    assert_eq!(hints.len(), 2);
}

#[test]
fn completion_without_candidates_leaves_the_line_unchanged() {
    let (line, hints) = complete_last_word("nonsense", vec![]);

    assert_eq!(line, "nonsense");
    assert!(hints.is_empty());
}

#[test]
fn completion_keeps_a_multibyte_space_before_the_last_word() {
    let (line, _) = complete_last_word("kill\u{a0}n", vec!["n1".to_string()]);

    assert_eq!(line, "kill\u{a0}n1 ");
}
