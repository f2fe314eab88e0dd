//! The exercises of *Build it*: starter code fails, solutions pass, and the mistakes of
//! `content/programs/stages/mistakes.json` are named.
//!
//! `STORMS=10000 cargo test --test programs exercises::solutions` runs more trials.

use kvorum_course::{
    EXERCISES, Exercise, ExerciseFailure, ExerciseProgram, TRIALS_PER_EXERCISE, Verdict,
};
use kvorum_determinism::time::RealTime;
use kvorum_playground::{Input, Playground, Program};
use serde_json::Value;
use test_support::sweep;

use crate::raft::mistakes::RAFT;
use crate::raft::styles::edited;
use crate::raft::{source, storm_count};

const STORE: &str = include_str!("../../../../../content/programs/store.js");

/// The first few trials are enough to expose a failing program, and keep these tests short.
const FEW: u64 = 24;

fn trial(stage: &'static Exercise, program: &str) -> ExerciseProgram {
    ExerciseProgram { stage, source: source(program) }
}

fn play(stage: &'static Exercise, program: &str, storms: u64) -> Verdict {
    trial(stage, program).play(storms, &|_| true)
}

/// Applies an input, and finishes the job that it starts.
fn finish(playground: &mut Playground, input: Input) {
    playground.apply(input).unwrap();
    while playground.progress().is_some() {
        playground.apply(Input::Advance(RealTime::ZERO)).unwrap();
    }
}

/// The failed trial, as the page opens it.
fn opened(failed: &ExerciseFailure) -> Playground {
    let mut playground = Playground::new(1, 0);
    finish(&mut playground, Input::Open(Box::new(failed.storm().unwrap().into())));
    playground
}

#[test]
fn solutions_pass_all_storms() {
    let storms = storm_count(sweep::size(FEW, TRIALS_PER_EXERCISE));
    for stage in &EXERCISES {
        let verdict = play(stage, &stage.solution(), storms);
        assert_eq!(verdict, Verdict { storms, failed: None }, "{}", stage.id);
    }
}

#[test]
fn other_correct_programs_pass_too() {
    for stage in &EXERCISES[2..] {
        assert_eq!(play(stage, RAFT, FEW).failed, None, "{}", stage.id);
    }
    assert_eq!(play(&EXERCISES[0], STORE, FEW).failed, None);
}

#[test]
fn a_vote_may_have_another_name_on_disk() {
    let restore =
        "this.currentTerm = node.saved?.term ?? 0; this.votedFor = node.saved?.vote ?? null;";
    let edits = [
        ("Object.assign(this, node.saved);", restore),
        ("votedFor: this.votedFor", "vote: this.votedFor"),
    ];
    let vote = edited(&EXERCISES[3].solution(), &edits);
    let both = edited(&vote, &[("currentTerm: this.currentTerm", "term: this.currentTerm")]);
    for program in [vote.replace("saved?.term", "saved?.currentTerm"), both] {
        assert_eq!(play(&EXERCISES[3], &program, FEW).failed, None);
    }
}

#[test]
fn gaps_fail_and_so_do_programs_that_do_nothing_or_have_no_second_node() {
    for stage in &EXERCISES {
        assert_eq!(Exercise::of(&stage.slug()), Some(stage));
        assert!(stage.start().contains("// TODO") && !stage.solution().contains("//#"));
        let failed = play(stage, &stage.start(), FEW).failed.expect(stage.id);
        assert!(failed.link.is_some(), "the gaps of {} can run: {failed}", stage.id);
        assert_eq!(play(stage, "({})", 2).storms, 0, "{}", stage.id);
    }
    for stage in &EXERCISES[1..] {
        let alone = play(stage, STORE, 4);
        assert!(alone.failed.is_some(), "{}", stage.id);
    }
}

#[test]
fn a_stage_does_not_give_away_its_own_solution_or_a_later_one() {
    let secrets = [
        (3, "this.votes.includes"),
        (4, "this.votedFor !== from"),
        (5, "this.log.slice"),
        (6, "=== msg.prevLogTerm"),
        (7, "!== this.currentTerm"),
        (7, "lastLogTerm > ownTerm"),
        (8, "this.answers.has"),
    ];
    for (number, secret) in secrets {
        assert!(EXERCISES[number - 1].solution().contains(secret), "{secret}");
        assert!(
            EXERCISES[..number].iter().all(|stage| !stage.start().contains(secret)),
            "{secret}"
        );
    }
}

#[test]
fn typical_mistakes_are_found_and_named() {
    let all = include_str!("../../../../../content/programs/stages/mistakes.json");
    let all: Vec<Value> = serde_json::from_str(all).unwrap();
    let mut wrong = Vec::new();
    for stage in &EXERCISES {
        let own: Vec<&Value> = all.iter().filter(|row| row["stage"] == stage.number).collect();
        assert!(own.len() >= 3, "{}", stage.id);
        for row in sweep::sample(3, own) {
            let text = |field: &str| row[field].as_str().unwrap();
            assert_eq!(stage.solution().matches(text("from")).count(), 1, "{row}");
            let program = stage.solution().replace(text("from"), text("to"));
            let failed = play(stage, &program, FEW).failed.unwrap_or_else(|| panic!("{row}"));
            let line = |number: &u32| program.lines().nth(*number as usize - 1).unwrap().trim();
            let lines: Vec<&str> = failed.lines.iter().take(2).map(line).collect();
            let is_at = lines.iter().any(|line| line.starts_with(text("line")));
            let is_placed = if text("line").is_empty() { lines.is_empty() } else { is_at };
            let clue = failed.clue.as_ref().map_or("", |clue| &clue.words);
            let has_clue = row["clue"].as_str().map_or(clue.is_empty(), |it| clue.contains(it));
            if !(failed.why.contains(text("said")) && is_placed && has_clue) {
                wrong.push(format!("{}: {failed} {lines:?}", row["name"]));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn the_smallest_storm_opens_at_the_mistake() {
    let stage = &EXERCISES[3];
    let rule = "if (this.votedFor && this.votedFor !== from) voteGranted = false;";
    let trial = trial(stage, &stage.solution().replace(rule, ""));
    let whole = trial.play(TRIALS_PER_EXERCISE, &|_| true).failed.unwrap();
    let small = trial.play_and_shrink(&|_| true).failed.unwrap();
    let actions = |failed: &ExerciseFailure| failed.storm().unwrap().recording.actions.len();
    assert!(actions(&small) < actions(&whole), "{small:?}");
    assert_eq!(
        small.mistake,
        "a node votes for a node in term N, but has already voted for a node"
    );
    let step = opened(&small).wrong_step().unwrap();
    assert_eq!(format!("line {}: {} {}", step.lines[0].0, step.node, step.what), small.to_string());
}

/// Without its last crash, this mistake's trial would be a partition, which breaks the solution,
/// too.
#[test]
fn a_shrunk_storm_stays_within_its_stage() {
    let stage = &EXERCISES[1];
    let failed = trial(stage, &stage.start()).play_and_shrink(&|_| true).failed.unwrap();
    assert!(failed.storm().unwrap().recording.to_string().contains("kill n1"));
    let mut playground = opened(&failed);
    assert!(playground.wrong_step().is_some());
    let source = source(&stage.solution());
    finish(&mut playground, Input::Program(Program { nodes: Vec::new(), source }));
    assert_eq!(playground.wrong_step(), None);
}

#[test]
fn a_forbidden_step_is_shown_although_no_property_has_broken() {
    let stage = &EXERCISES[3];
    let program = stage.solution().replace("= msg.term === this.currentTerm", "= !this.votedFor");
    let playground = opened(&play(stage, &program, FEW).failed.unwrap());
    assert_eq!(playground.wrong_step(), None);
    assert!(playground.forbidden_step().unwrap().what.contains("which is over"));
}

#[test]
fn the_solution_of_the_backup_loses_a_write_in_a_partition() {
    let lost = trial(&EXERCISES[1], &EXERCISES[1].solution()).epilogue().unwrap();
    assert_eq!(lost.why, "a write that was acknowledged during the partition is lost");
    let story = lost.storm().unwrap().recording.to_string();
    assert!(story.contains("partition n1") && story.contains("set x v2"), "{story}");
    assert!(opened(&lost).wrong_step().is_some());
    assert_eq!(trial(&EXERCISES[0], &EXERCISES[0].solution()).epilogue(), None);
}

#[test]
fn an_endless_or_slow_program_ends_its_trial() {
    let failure = |program| play(&EXERCISES[0], program, TRIALS_PER_EXERCISE).failed.unwrap();
    let endless = failure("({\n  request() {\n    while (true) {}\n  },\n})");
    assert!(endless.to_string().starts_with("line 3: n1 can't go on"));
    let busy = "({ start(node) { node.setTimer('t', 0.2) }, timer(node) { this.start(node) } })";
    assert!(failure(busy).why.contains("far more"));
    let slow = trial(&EXERCISES[0], &EXERCISES[0].solution())
        .play(TRIALS_PER_EXERCISE, &|storms| storms < 3);
    assert_eq!(slow, Verdict::not_played("the program is too slow to be graded"));
    assert!(failure("({ oops").why.contains("can't run"));
}
