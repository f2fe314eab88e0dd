//! Runs the tests in `suites::lessons` on the lessons that don't need a JavaScript engine, and on
//! the stories.

use std::fs;

use kvorum_course::{COUNTEREXAMPLES, Entry, LESSONS};
use suites::lessons::{self, choices, guessing, naming, random, subjects, waiting};
use test_support::folder::list_entries;
use test_support::sweep;

fn playable_lessons() -> Vec<Entry> {
    LESSONS.iter().copied().filter(|entry| !lessons::needs_engine(entry)).collect()
}

/// The story of each rule's counterexample. Unlike the stories of incidents, these have questions.
fn counterexample_stories() -> Vec<Entry> {
    let story = |name| *Entry::named(name).expect("every counterexample has a story");
    COUNTEREXAMPLES.iter().map(|run| story(run.rule.about().name)).collect()
}

fn lessons_and_stories() -> Vec<Entry> {
    [playable_lessons(), counterexample_stories()].concat()
}

#[test]
fn a_lesson_ends_in_the_same_state_as_its_script_at_any_speed() {
    lessons::a_lesson_ends_in_the_same_state_as_its_script_at_any_speed(&playable_lessons());
}

#[test]
fn revisiting_a_step_shows_the_same_state() {
    lessons::revisiting_a_step_shows_the_same_state(&lessons_and_stories());
}

#[test]
fn skipping_to_a_step_matches_taking_every_step() {
    lessons::skipping_to_a_step_matches_taking_every_step(&lessons_and_stories());
}

#[test]
fn every_question_has_exactly_one_right_choice() {
    choices::every_question_has_exactly_one_right_choice(&lessons_and_stories());
}

/// The stories are scored separately, because the many lessons could hide a pattern in them.
#[test]
fn guessing_by_position_or_length_does_not_pay_in_the_stories() {
    guessing::guessing_by_position_or_length_does_not_pay(&counterexample_stories());
}

#[test]
fn guessing_by_wording_does_not_pay_in_the_stories() {
    guessing::guessing_by_wording_does_not_pay(&counterexample_stories());
}

#[test]
fn all_choices_of_a_question_give_a_reason_or_none_does() {
    guessing::all_choices_of_a_question_give_a_reason_or_none_does(&lessons_and_stories());
}

#[test]
fn a_question_with_a_none_choice_includes_the_words_if_any() {
    guessing::a_question_with_a_none_choice_includes_the_words_if_any(&lessons_and_stories());
}

#[test]
fn every_wrong_choice_has_feedback_and_no_right_one_does() {
    guessing::every_wrong_choice_has_feedback_and_no_right_one_does(&lessons_and_stories());
}

#[test]
fn a_named_node_acts_in_its_step_or_is_highlighted() {
    naming::a_named_node_acts_in_its_step_or_is_highlighted(&playable_lessons());
}

#[test]
fn whatever_a_user_does_the_run_matches_its_recording() {
    let seeds = random::REGRESSION_SEEDS.into_iter().chain(0..sweep::size(8, 64));
    random::whatever_a_user_does_the_run_matches_its_recording(&playable_lessons(), seeds);
}

#[test]
fn every_step_has_a_show_line() {
    subjects::every_step_has_a_show_line(&playable_lessons());
}

#[test]
fn everything_that_a_step_highlights_exists() {
    subjects::everything_that_a_step_highlights_exists(&playable_lessons());
}

#[test]
fn no_step_takes_too_long_at_the_automatic_speed() {
    waiting::no_step_takes_too_long_at_the_automatic_speed(&playable_lessons());
}

/// The compiler doesn't warn about a public function that nothing calls.
#[test]
fn both_test_binaries_call_every_function_of_the_lesson_suite() {
    let callers = ["tests/library/lessons.rs", "crates/js/tests/programs/lessons.rs"];
    for caller in callers {
        let calls = fs::read_to_string(format!("{}/{caller}", crate::ROOT)).unwrap();
        for file in list_entries(format!("{}/tests/support/suites/src/lessons", crate::ROOT)) {
            let source = fs::read_to_string(file).unwrap();
            for function in source.split("\npub fn ").skip(1) {
                let (name, _) = function.split_once('(').unwrap();
                let is_used =
                    ['(', ')'].iter().any(|end| calls.contains(&format!("::{name}{end}")));
                assert!(is_used, "{caller} doesn't call {name}");
            }
        }
    }
}
