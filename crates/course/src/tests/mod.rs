//! Tests of the course, and the helpers that they share.
//!
//! More tests of the built-in lessons are in `tests/support/suites/src/lessons`. A few helpers are
//! copied from there, because that package is compiled against a separate copy of this crate.

mod builder;
mod challenges;
mod check;
mod counterexamples;
mod demonstrations;
mod feedback;
mod help_search;
mod lesson_files;
mod paper;
mod player;
mod predictions;
mod quiz;
mod resting_pictures;
mod setup;
mod store_chapter;
mod stories;
mod subjects;
mod untrusted_files;
mod walkthroughs;

use kvorum_determinism::digest::Digest;
use kvorum_determinism::time::{RealTime, Time};
use kvorum_playground::{Input, Playground, Speed};

use super::*;

/// The first four lines of a lesson or challenge: its title, summary, ID, and chapter.
const HEAD: &str = "# T\n# x\n#id t\n#chapter t\n";

/// The lessons that need no JavaScript engine.
fn playable_lessons() -> Vec<Entry> {
    LESSONS.iter().copied().filter(|entry| !entry.text.contains("\nprogram ")).collect()
}

/// The real time of one frame.
const FRAME: RealTime = RealTime::from_millis(16);

/// The story of each rule's counterexample. Unlike the stories of incidents, these ask questions.
fn counterexample_stories() -> Vec<Entry> {
    COUNTEREXAMPLES.iter().map(|run| *Entry::named(run.rule.about().name).unwrap()).collect()
}

/// Plays the current step to its end, at the current speed. Returns the number of frames.
fn finish_step(player: &mut Player, playground: &mut Playground) -> u32 {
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

/// Parses a lesson and starts it in real time.
fn begin_lesson_text(text: &str) -> (Player, Playground) {
    begin_lesson(Lesson::parse(text).unwrap())
}

/// Starts a lesson in real time.
fn begin_lesson(lesson: Lesson) -> (Player, Playground) {
    let mut playground = in_real_time(3, 1);
    (Player::begin(lesson, &mut playground), playground)
}

/// The caption and the state of the cluster.
fn state(player: &Player, playground: &Playground) -> (Caption, Digest, Time) {
    (player.caption(playground), playground.digest(), playground.now())
}

/// A playground that plays in real time.
pub(crate) fn in_real_time(nodes: u32, seed: u64) -> Playground {
    let mut playground = Playground::new(nodes, seed);
    playground.apply(Input::Speed(Speed::new(1_000))).unwrap();
    playground
}

pub(crate) fn type_line(playground: &mut Playground, line: &str) {
    playground.apply(Input::Console(line.to_string())).unwrap();
}

fn finish_job(playground: &mut Playground) {
    while playground.progress().is_some() {
        playground.apply(Input::Advance(FRAME)).unwrap();
    }
}

/// Plays `frames` frames of a lesson, and returns the caption that is then shown.
fn play_frames(player: &mut Player, playground: &mut Playground, frames: u32) -> Caption {
    for _ in 0..frames {
        playground.apply(Input::Advance(FRAME)).unwrap();
        player.advance(playground, FRAME);
    }
    player.caption(playground)
}

/// Finishes the playground's running job, and lets the lesson react.
fn settle(player: &mut Player, playground: &mut Playground) {
    finish_job(playground);
    player.advance(playground, FRAME);
}
