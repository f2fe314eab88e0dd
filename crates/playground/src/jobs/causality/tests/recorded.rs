//! Golden answers to many questions in long runs, recorded with full replays from the beginning.
//! Partial replays must give the same answers.

use std::fmt::Write as _;

use expect_test::expect_file;
use kvorum_determinism::digest::Digest;
use kvorum_determinism::time::{Duration, RealTime, Time};
use kvorum_script::Question;
use test_support::sweep;

use super::{REPLAY_WORK_PER_PIECE, ask, listing};
use crate::tests::driver::{advance, apply_and_wait};
use crate::view::Speed;
use crate::{Input, Playground};

/// A run: its name, its number of nodes, its seed, and its commands, each with its second.
type Run = (&'static str, u32, u64, &'static [(u64, &'static str)]);

const SECONDS: u64 = 60;

/// After how many seconds the questions are asked.
const ASKED_AT: [u64; 2] = [23, 60];

const RUNS: [Run; 5] = [
    (
        "quiet",
        5,
        1,
        &[
            (2, "set color blue"),
            (3, "set color red"),
            (3, "clients 5 keys 3 writes 50% every 20ms"),
            (30, "set shape round"),
        ],
    ),
    (
        "faults",
        5,
        2,
        &[
            (1, "clients 4 keys 4 writes 60% every 20ms"),
            (2, "snapshot every 40"),
            (5, "set color blue"),
            (8, "kill leader"),
            (10, "restart all"),
            (12, "partition n1 n2 | n3 n4 n5"),
            (15, "heal"),
            (17, "cas color blue green"),
            (20, "transfer n2"),
            (21, "pause n3"),
            (25, "resume n3"),
            (27, "disk n4 full"),
            (30, "disk n4 ok"),
            (31, "restart n4"),
            (33, "delete color"),
            (35, "timeout n1"),
            (38, "kill n5 torn"),
            (41, "wipe n1"),
            (44, "restart all"),
            (50, "kill n2"),
        ],
    ),
    (
        "members",
        3,
        3,
        &[
            (1, "clients 3 keys 3 writes 70% every 30ms"),
            (4, "add n4"),
            (8, "add n5 learner"),
            (14, "remove n1"),
            (20, "set a b"),
            (24, "members n2 n3 n5"),
            (32, "cpu n2 2ms"),
            (39, "transfer n3"),
            (45, "network latency 5ms..15ms loss 10% duplicate 5%"),
        ],
    ),
    (
        "chaos",
        5,
        4,
        &[(1, "clients 5 keys 5 writes 50% every 20ms"), (3, "chaos 20%"), (30, "chaos off")],
    ),
    (
        "rules",
        5,
        5,
        &[
            (1, "clients 5 keys 2 writes 50% every 20ms"),
            (5, "rule vote-on-disk off"),
            (6, "rule log-on-disk off"),
            (9, "set color blue"),
            (10, "kill all"),
            (11, "restart all"),
            (20, "rule election-restriction off"),
            (22, "kill n1"),
            (25, "restart n1"),
            (25, "timeout n1"),
            (28, "timeout n1"),
        ],
    ),
];

/// Plays one second of cluster time, resuming whenever a violation pauses the run.
fn play_one_second(playground: &mut Playground) {
    let end = playground.now() + Duration::from_secs(1);
    while playground.now() < end {
        playground.apply(Input::Play).unwrap();
        advance(playground, 1);
    }
    playground.apply(Input::Pause).unwrap();
}

/// Plays a run to its end, and enters each command at its second.
fn play_run(run: Run) -> Playground {
    let (_, nodes, seed, actions) = run;
    let mut playground = Playground::new(nodes, seed);
    playground.apply(Input::Speed(Speed::new(200_000))).unwrap();
    for now in 0..SECONDS {
        for (_, line) in actions.iter().filter(|(at, _)| *at == now) {
            // Some commands are refused at their instant, deterministically.
            let _ = playground.apply(Input::Console((*line).to_string()));
        }
        play_one_second(&mut playground);
    }
    playground
}

/// Asks about the state of a sample of the nodes. Returns a line for each node, with the length and
/// digest of each answer.
fn digest_answers(playground: &mut Playground) -> String {
    let mut text = String::new();
    for node in sweep::sample(3, playground.view().nodes) {
        let id = node.id.0;
        let entries = [node.log.first(), node.log.last()].into_iter().flatten();
        let entries = entries.map(|entry| Question::Entry(id, entry.index));
        let keys = node.store.iter().map(|(key, _)| key.clone());
        let keys = keys.chain(["never".to_string(), "color".to_string()]);
        let keys = keys.map(|key| Question::Key(id, key));
        let others =
            [Question::Commit(id), Question::Term(id), Question::Vote(id), Question::Role(id)];

        write!(text, "  n{id}").unwrap();
        for question in others.into_iter().chain(entries).chain(keys) {
            let explanation = ask(playground, question);
            let steps = explanation.answer.as_ref().map_or(0, Vec::len);
            let spots =
                explanation.answer.iter().flatten().map(|step| format!("{:?}", step.spot.position));
            let answer = listing(&explanation) + &spots.collect::<String>();
            write!(text, " {steps}:{:08x}", Digest::of(answer.as_bytes()).0 as u32).unwrap();
        }
        text.push('\n');
    }
    text
}

/// A run's section of `why.txt`.
fn golden_section(run: Run) -> String {
    let mut text = String::new();
    let mut playground = play_run(run);
    writeln!(text, "{} {}", run.0, playground.instant().events).unwrap();

    // Go backward first, so that hardly any question can reuse the previous replay.
    for at in ASKED_AT.into_iter().rev() {
        apply_and_wait(&mut playground, Input::Seek(Time::ZERO + Duration::from_secs(at))).unwrap();
        writeln!(text, " {at} s").unwrap();
        text += &digest_answers(&mut playground);

        let broken = playground.run().violations().iter();
        let broken: Vec<_> = broken.map(|(_, broken)| broken.property.name()).collect();
        for property in broken {
            let explanation = ask(&mut playground, Question::Broken(property));
            let answer = Digest::of(listing(&explanation).as_bytes());
            writeln!(text, "  {property} {:08x}", answer.0 as u32).unwrap();
        }

        let contradictions = format!("{:?}", playground.contradictions());
        writeln!(text, "  {:08x}", Digest::of(contradictions.as_bytes()).0 as u32).unwrap();
    }
    text
}

/// Only the full sweep can update the file.
#[test]
fn answers_in_long_runs_match_the_golden_file() {
    let recorded = expect_file!["../../../../../../tests/recorded/why.txt"];

    if sweep::is_full() {
        recorded.assert_eq(&RUNS.map(golden_section).concat());
    } else {
        // The quick sweep covers two runs and only some nodes, so its lines must appear in the file
        // in order, but with gaps.
        let [_, with_faults, .., with_violations] = RUNS;
        for text in [with_faults, with_violations].map(golden_section) {
            let all = recorded.data();
            let mut lines = all.lines();
            let is_recorded = text.lines().all(|line| lines.any(|recorded| recorded == line));
            assert!(is_recorded, "why.txt has other answers than:\n{text}");
        }
    }
}

/// Work is counted in pieces, one of which runs in each frame.
#[test]
fn answering_in_a_long_run_takes_less_than_half_the_work_of_a_full_replay() {
    let mut playground = play_run(RUNS[0]);
    // Make the run long compared with the distance between keyframes.
    (0..SECONDS).for_each(|_| play_one_second(&mut playground));
    let full_replay_pieces = playground.instant().events / REPLAY_WORK_PER_PIECE;

    let leader = playground.view().summary.leader.unwrap().0;
    let follower = leader % 5 + 1;
    let questions = [
        Question::Commit(follower),
        Question::Role(leader),
        Question::Term(follower),
        Question::Vote(follower),
        Question::Entry(leader, playground.view().nodes[0].log[0].index),
        Question::Key(follower, "color".to_string()),
        Question::Key(follower, "k1".to_string()),
    ];

    for question in questions {
        playground.apply(Input::Why(question.clone())).unwrap();
        let mut pieces = 1;
        while playground.progress().is_some() {
            playground.apply(Input::Advance(RealTime::ZERO)).unwrap();
            pieces += 1;
        }

        assert!(playground.explanation().unwrap().answer.is_ok(), "{question}");
        assert!(pieces * 2 < full_replay_pieces, "{question}: {pieces} of {full_replay_pieces}");
    }
}
