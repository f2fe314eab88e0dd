//! Plays each lesson from start to end, forward and backward.
//!
//! Each public function is a test that runs twice. `tests/library/lessons.rs` has no JavaScript
//! engine, so it leaves out the lessons that run a program. `crates/js/tests/programs/lessons.rs`
//! passes all of the lessons. When you add a function, call it from both files.
#![allow(clippy::unwrap_used, reason = "a helper of tests may panic as a test may")]

pub mod choices;
pub mod guessing;
pub mod naming;
pub mod random;
pub mod subjects;
pub mod waiting;

use kvorum_course::{COUNTEREXAMPLES, Caption, Entry, Lesson, Player};
use kvorum_determinism::digest::Digest;
use kvorum_determinism::time::{RealTime, Time};
use kvorum_playground::{Input, Playground, Speed};
use kvorum_script::Runner;

/// The real time of one frame.
const FRAME: RealTime = RealTime::from_millis(16);

/// The story of each rule's counterexample. Unlike the stories of incidents, these ask questions.
fn counterexample_stories() -> Vec<Entry> {
    COUNTEREXAMPLES.iter().map(|run| *Entry::named(run.rule.about().name).unwrap()).collect()
}

/// Plays the current step to its end, at the current speed. Returns the number of frames.
fn finish(player: &mut Player, playground: &mut Playground) -> u32 {
    for frame in 0..100_000 {
        // The choice does not affect the run.
        player.answer(Some(0), playground);
        if playground.waits_since().is_none() {
            return frame;
        }
        playground.apply(Input::Advance(FRAME)).unwrap();
        player.advance(playground, FRAME);
    }
    panic!("{:?}", player.caption(playground));
}

fn begin(text: &str, speed: u32) -> (Player, Playground) {
    begin_lesson(Lesson::parse(text).unwrap(), speed)
}

fn begin_lesson(lesson: Lesson, speed: u32) -> (Player, Playground) {
    let mut playground = Playground::new(3, 1);
    playground.apply(Input::Speed(Speed::new(speed))).unwrap();
    (Player::begin(lesson, &mut playground), playground)
}

/// The caption and the state of the cluster.
fn state(player: &Player, playground: &Playground) -> (Caption, Digest, Time) {
    (player.caption(playground), playground.digest(), playground.now())
}

pub fn at_any_speed_a_lesson_ends_in_the_state_of_its_script(lessons: &[Entry]) {
    for entry in lessons {
        let mut runner = Runner::default();
        assert_eq!(runner.run_script(entry.text), Ok(()), "{}", entry.id);
        for speed in [50, 1_000, Speed::UNBOUNDED.get()] {
            let (mut player, mut playground) = begin(entry.text, speed);
            loop {
                finish(&mut player, &mut playground);
                let caption = player.caption(&playground);
                assert_eq!(caption.trouble, None, "{}: {}", entry.id, caption.sentence);
                assert!(!playground.is_playing(), "it stands still between the steps");
                if caption.is_last() {
                    break;
                }
                player.next(&mut playground);
            }
            let wanted = runner.run().cluster().digest();
            assert_eq!(playground.digest(), wanted, "{} at {speed}", entry.id);
        }
    }
}

pub fn each_step_back_and_forth_again_shows_the_same(lessons: &[Entry]) {
    for entry in [lessons, &counterexample_stories()].concat() {
        let (mut player, mut playground) = begin(entry.text, 1_000);
        finish(&mut player, &mut playground);
        let mut states = vec![state(&player, &playground)];
        while !player.caption(&playground).is_last() {
            player.next(&mut playground);
            finish(&mut player, &mut playground);
            // One step back, and the same step again.
            let there = state(&player, &playground);
            player.back(&mut playground);
            assert_eq!(Some(&state(&player, &playground)), states.last(), "{}", entry.id);
            player.next(&mut playground);
            finish(&mut player, &mut playground);
            assert_eq!(state(&player, &playground), there, "{}", entry.id);
            states.push(there);
        }
        // All the way back, and then forward without watching.
        for wanted in states.iter().rev().skip(1) {
            player.back(&mut playground);
            assert_eq!(state(&player, &playground), *wanted, "{}", entry.id);
        }
        for wanted in &states[1..] {
            player.next(&mut playground);
            player.answer(Some(0), &mut playground);
            player.next(&mut playground);
            let caption = player.caption(&playground);
            if caption.number != wanted.0.number {
                // The step had nothing to wait for, so the second call began another.
                player.back(&mut playground);
            }
            assert_eq!(state(&player, &playground), *wanted, "{}", entry.id);
        }
        assert_eq!(playground.view().branches.len(), 1, "repeated actions begin no branch");
    }
}

pub fn a_step_that_is_skipped_to_is_the_one_that_is_reached_by_all_before(lessons: &[Entry]) {
    for entry in [lessons, &counterexample_stories()].concat() {
        let (mut walked, mut playground) = begin(entry.text, 1_000);
        for number in 1.. {
            let (mut skipped, mut other) = begin(entry.text, 50);
            skipped.skip_to(number, &mut other);
            finish(&mut walked, &mut playground);
            finish(&mut skipped, &mut other);
            let there = state(&walked, &playground);
            assert_eq!(state(&skipped, &other), there, "{}, step {number}", entry.id);
            if there.0.is_last() {
                skipped.skip_to(99, &mut other);
                assert_eq!(state(&skipped, &other), there, "there are no more");
                break;
            }
            walked.next(&mut playground);
        }
    }
}
