//! Tests that run through the built-in lessons, both forward and backward.
//!
//! Two files share the lessons between them. `crates/js/tests/programs/lessons.rs` tests those that
//! run a program, and `tests/library/lessons.rs`, which has no JavaScript engine, tests the rest.
//! When you add a public function, call it from both files.
#![allow(clippy::unwrap_used, reason = "a panic in a test helper fails the test")]

pub mod choices;
pub mod guessing;
pub mod naming;
pub mod random;
pub mod subjects;
pub mod waiting;

use kvorum_course::{Caption, Entry, Lesson, Player};
use kvorum_determinism::digest::Digest;
use kvorum_determinism::time::{RealTime, Time};
use kvorum_playground::{Input, Playground, Speed};
use kvorum_script::Runner;

/// How much real time one animation frame takes.
const FRAME: RealTime = RealTime::from_millis(16);

/// A step that takes this many frames is assumed to be stuck.
const MAX_FRAMES_PER_STEP: u32 = 100_000;

pub fn needs_engine(lesson: &Entry) -> bool {
    lesson.text.contains("\nprogram ")
}

/// Runs the current step to its end at the current speed, and returns how many frames that took.
fn finish_step(player: &mut Player, playground: &mut Playground) -> u32 {
    for frame in 0..MAX_FRAMES_PER_STEP {
        // If the step asks a question, any answer will do, because it doesn't affect the run.
        player.answer(Some(0), playground);
        if playground.waits_since().is_none() {
            return frame;
        }
        playground.apply(Input::Advance(FRAME)).unwrap();
        player.advance(playground, FRAME);
    }
    panic!("{:?}", player.caption(playground));
}

fn begin_lesson(text: &str, speed: u32) -> (Player, Playground) {
    begin_parsed_lesson(Lesson::parse(text).unwrap(), speed)
}

fn begin_parsed_lesson(lesson: Lesson, speed: u32) -> (Player, Playground) {
    let mut playground = Playground::new(3, 1);
    playground.apply(Input::Speed(Speed::new(speed))).unwrap();
    (Player::begin(lesson, &mut playground), playground)
}

/// Runs a lesson's text as a plain script, and returns the cluster's final digest.
fn script_digest(entry: &Entry) -> Digest {
    let mut runner = Runner::default();
    assert_eq!(runner.run_script(entry.text), Ok(()), "{}", entry.id);
    runner.run().cluster().digest()
}

/// What a student sees at some point in a lesson.
#[derive(Debug, PartialEq)]
struct LessonState {
    caption: Caption,
    digest: Digest,
    time: Time,
}

fn state(player: &Player, playground: &Playground) -> LessonState {
    let caption = player.caption(playground);
    LessonState { caption, digest: playground.digest(), time: playground.now() }
}

pub fn a_lesson_ends_in_the_same_state_as_its_script_at_any_speed(lessons: &[Entry]) {
    for entry in lessons {
        let expected_digest = script_digest(entry);

        for speed in [50, 1_000, Speed::UNBOUNDED.get()] {
            let (mut player, mut playground) = begin_lesson(entry.text, speed);
            loop {
                finish_step(&mut player, &mut playground);
                let caption = player.caption(&playground);
                assert_eq!(caption.trouble, None, "{}: {}", entry.id, caption.sentence);
                assert!(!playground.is_playing(), "it stands still between the steps");
                if caption.is_last() {
                    break;
                }
                player.next(&mut playground);
            }

            assert_eq!(playground.digest(), expected_digest, "{} at {speed}", entry.id);
        }
    }
}

pub fn revisiting_a_step_shows_the_same_state(lessons: &[Entry]) {
    for entry in lessons {
        let (mut player, mut playground) = begin_lesson(entry.text, 1_000);
        finish_step(&mut player, &mut playground);
        let mut states = vec![state(&player, &playground)];

        // Go through the lesson, undoing and repeating each step along the way.
        while !player.caption(&playground).is_last() {
            player.next(&mut playground);
            finish_step(&mut player, &mut playground);
            let first_visit = state(&player, &playground);

            player.back(&mut playground);
            assert_eq!(Some(&state(&player, &playground)), states.last(), "{}", entry.id);

            player.next(&mut playground);
            finish_step(&mut player, &mut playground);
            assert_eq!(state(&player, &playground), first_visit, "{}", entry.id);
            states.push(first_visit);
        }

        // Go all the way back.
        for expected in states.iter().rev().skip(1) {
            player.back(&mut playground);
            assert_eq!(state(&player, &playground), *expected, "{}", entry.id);
        }

        // Go forward again, calling `next` a second time to skip each step's animation.
        for expected in &states[1..] {
            player.next(&mut playground);
            player.answer(Some(0), &mut playground);
            player.next(&mut playground);
            if player.caption(&playground).number != expected.caption.number {
                // The step had nothing to wait for, so the second call began the following step.
                player.back(&mut playground);
            }
            assert_eq!(state(&player, &playground), *expected, "{}", entry.id);
        }

        assert_eq!(playground.view().branches.len(), 1, "repeated actions begin no branch");
    }
}

pub fn skipping_to_a_step_matches_taking_every_step(lessons: &[Entry]) {
    for entry in lessons {
        // One player takes every step in order. For each step, a new one skips straight to it.
        let (mut player, mut playground) = begin_lesson(entry.text, 1_000);
        for number in 1.. {
            let (mut skipper, mut skipper_playground) = begin_lesson(entry.text, 50);
            skipper.skip_to(number, &mut skipper_playground);
            finish_step(&mut player, &mut playground);
            finish_step(&mut skipper, &mut skipper_playground);

            let expected = state(&player, &playground);
            let actual = state(&skipper, &skipper_playground);
            assert_eq!(actual, expected, "{}, step {number}", entry.id);

            if expected.caption.is_last() {
                // Skipping past the end stays on the last step.
                skipper.skip_to(99, &mut skipper_playground);
                assert_eq!(state(&skipper, &skipper_playground), expected, "there are no more");
                break;
            }
            player.next(&mut playground);
        }
    }
}
