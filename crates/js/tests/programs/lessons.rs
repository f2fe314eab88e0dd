//! Runs the tests in `suites::lessons` on the lessons that run a program.

use kvorum_course::{Entry, LESSONS};
use suites::lessons::{self, choices, guessing, naming, random, subjects, waiting};
use test_support::sweep;

fn all_lessons() -> Vec<Entry> {
    kvorum_sim::program::install(&kvorum_js::JavaScript);
    LESSONS.to_vec()
}

fn program_lessons() -> Vec<Entry> {
    all_lessons().into_iter().filter(lessons::needs_engine).collect()
}

#[test]
fn a_lesson_ends_in_the_same_state_as_its_script_at_any_speed() {
    lessons::a_lesson_ends_in_the_same_state_as_its_script_at_any_speed(&program_lessons());
}

#[test]
fn revisiting_a_step_shows_the_same_state() {
    lessons::revisiting_a_step_shows_the_same_state(&program_lessons());
}

#[test]
fn skipping_to_a_step_matches_taking_every_step() {
    lessons::skipping_to_a_step_matches_taking_every_step(&program_lessons());
}

#[test]
fn every_question_has_exactly_one_right_choice() {
    choices::every_question_has_exactly_one_right_choice(&program_lessons());
}

/// Guessing is scored across the whole course, because a few questions can't show a pattern.
#[test]
fn guessing_by_position_or_length_does_not_pay_in_the_lessons() {
    guessing::guessing_by_position_or_length_does_not_pay(&all_lessons());
}

#[test]
fn guessing_by_wording_does_not_pay_in_the_lessons() {
    guessing::guessing_by_wording_does_not_pay(&all_lessons());
}

#[test]
fn all_choices_of_a_question_give_a_reason_or_none_does() {
    guessing::all_choices_of_a_question_give_a_reason_or_none_does(&program_lessons());
}

#[test]
fn a_question_with_a_none_choice_includes_the_words_if_any() {
    guessing::a_question_with_a_none_choice_includes_the_words_if_any(&program_lessons());
}

#[test]
fn every_wrong_choice_has_feedback_and_no_right_one_does() {
    guessing::every_wrong_choice_has_feedback_and_no_right_one_does(&program_lessons());
}

#[test]
fn a_named_node_acts_in_its_step_or_is_highlighted() {
    naming::a_named_node_acts_in_its_step_or_is_highlighted(&program_lessons());
}

#[test]
fn whatever_a_user_does_the_run_matches_its_recording() {
    let seeds = 0..sweep::size(3, 16);
    random::whatever_a_user_does_the_run_matches_its_recording(&program_lessons(), seeds);
}

#[test]
fn every_step_has_a_show_line() {
    subjects::every_step_has_a_show_line(&program_lessons());
}

#[test]
fn everything_that_a_step_highlights_exists() {
    subjects::everything_that_a_step_highlights_exists(&program_lessons());
}

#[test]
fn no_step_takes_too_long_at_the_automatic_speed() {
    waiting::no_step_takes_too_long_at_the_automatic_speed(&program_lessons());
}
