//! Runs the tests in `suites::lessons` on the lessons that don't need a JavaScript engine.

use std::fs;

use kvorum_course::{Entry, LESSONS};
use suites::lessons::{self, choices, guessing, naming, random, subjects, waiting};
use test_support::folder::entries;

fn playable_lessons() -> Vec<Entry> {
    LESSONS.iter().copied().filter(|entry| !entry.text.contains("\nprogram ")).collect()
}

#[test]
fn at_any_speed_a_lesson_ends_in_the_state_of_its_script() {
    lessons::at_any_speed_a_lesson_ends_in_the_state_of_its_script(&playable_lessons());
}

#[test]
fn each_step_back_and_forth_again_shows_the_same() {
    lessons::each_step_back_and_forth_again_shows_the_same(&playable_lessons());
}

#[test]
fn a_step_that_is_skipped_to_is_the_one_that_is_reached_by_all_before() {
    lessons::a_step_that_is_skipped_to_is_the_one_that_is_reached_by_all_before(&playable_lessons());
}

#[test]
fn of_each_question_exactly_one_choice_comes_true() {
    choices::of_each_question_exactly_one_choice_comes_true(&playable_lessons());
}

#[test]
fn guessing_by_position_or_length_does_not_pay_in_the_lessons() {
    guessing::guessing_by_position_or_length_does_not_pay_in_the_lessons(&playable_lessons());
}

#[test]
fn guessing_by_position_or_length_does_not_pay_in_the_stories() {
    guessing::guessing_by_position_or_length_does_not_pay_in_the_stories();
}

#[test]
fn guessing_by_wording_does_not_pay_in_the_lessons() {
    guessing::guessing_by_wording_does_not_pay_in_the_lessons(&playable_lessons());
}

#[test]
fn guessing_by_wording_does_not_pay_in_the_stories() {
    guessing::guessing_by_wording_does_not_pay_in_the_stories();
}

#[test]
fn all_choices_of_a_question_give_a_reason_or_none_does() {
    guessing::all_choices_of_a_question_give_a_reason_or_none_does(&playable_lessons());
}

#[test]
fn a_question_that_offers_none_says_if_any() {
    guessing::a_question_that_offers_none_says_if_any(&playable_lessons());
}

#[test]
fn every_wrong_choice_has_feedback_and_no_right_one_does() {
    guessing::every_wrong_choice_has_feedback_and_no_right_one_does(&playable_lessons());
}

#[test]
fn a_named_node_acts_in_its_step_or_is_highlighted() {
    naming::a_named_node_acts_in_its_step_or_is_highlighted(&playable_lessons());
}

#[test]
fn whatever_a_user_does_nothing_breaks_and_the_run_is_that_of_its_recording() {
    random::whatever_a_user_does_nothing_breaks_and_the_run_is_that_of_its_recording(
        &playable_lessons(),
    );
}

#[test]
fn every_step_states_its_subject() {
    subjects::every_step_states_its_subject(&playable_lessons());
}

#[test]
fn the_nodes_entries_and_message_of_each_step_exist() {
    subjects::the_nodes_entries_and_message_of_each_step_exist(&playable_lessons());
}

#[test]
fn at_the_automatic_speed_no_step_of_a_lesson_keeps_anybody_waiting() {
    waiting::at_the_automatic_speed_no_step_of_a_lesson_keeps_anybody_waiting(&playable_lessons());
}

/// The compiler doesn't warn about a public function that nothing calls.
#[test]
fn both_test_programs_run_every_function_of_the_suite() {
    let callers = ["tests/library/lessons.rs", "crates/js/tests/programs/lessons.rs"];
    for caller in callers {
        let calls = fs::read_to_string(format!("{}/{caller}", crate::ROOT)).unwrap();
        for file in entries(format!("{}/tests/support/suites/src/lessons", crate::ROOT)) {
            let source = fs::read_to_string(file).unwrap();
            for function in source.split("\npub fn ").skip(1) {
                let (name, _) = function.split_once('(').unwrap();
                assert!(calls.contains(&format!("::{name}(")), "{caller} doesn't call {name}");
            }
        }
    }
}
