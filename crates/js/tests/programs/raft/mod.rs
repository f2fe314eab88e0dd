//! `content/programs/raft.js` in the simulated world, with every judge: it survives random faults,
//! and they expose each mistake that is injected into it.

#![allow(clippy::unwrap_used, reason = "a test that fails says where")]

mod causes;
mod exercises;
mod fillings;
mod floods;
mod incidents;
mod mistakes;
mod mixed;
mod mutants;
mod names;
mod protocols;
mod senders;
mod snapshots;
mod steered;
mod students;
mod styles;

use kvorum_js::JavaScript;
use kvorum_raft::NodeId;
use kvorum_raft::store::Word;
use kvorum_script::examples::Example;
use kvorum_script::{Runner, Verbosity};
use kvorum_search::{BackgroundFaults, Effort, Finding, Report, Search, SteeredSearch, shrink};
use kvorum_sim::check::{Property, Run};
use kvorum_sim::cluster::Action;
use kvorum_sim::program::{Source, install};

use self::mistakes::{Mistake, RAFT};

/// Runs the trial of a seed on a program.
fn storm(program: &str, seed: u64) -> Report {
    storm_on(Vec::new(), program, seed)
}

fn storm_on(nodes: Vec<NodeId>, program: &str, seed: u64) -> Report {
    Search::for_programs()
        .record_after(seed, &[Action::Program { nodes, source: source(program) }])
        .0
}

/// A program's source, with the engine that runs it installed.
fn source(program: &str) -> Source {
    install(&JavaScript);
    Source::new(program)
}

/// The number of trials that `STORMS` asks for, or else the default.
fn storm_count(default: u64) -> u64 {
    std::env::var("STORMS").map_or(default, |count| count.parse().unwrap())
}

/// A steered search that has played about this many events.
fn searched(program: &str, seed: u64, events: u64) -> SteeredSearch {
    let mut search =
        SteeredSearch::new(Search::for_programs(), BackgroundFaults::ALL, source(program), seed);
    search.run_while(|progress| progress.events < events);
    search
}

fn play(script: &str) -> Result<Run, String> {
    install(&JavaScript);
    let mut runner = Runner::new(Verbosity::Summary);
    runner.run_script(script).map_err(|failure| failure.to_string())?;
    Ok(runner.into_run())
}

/// Plays a script with the program on five nodes.
fn play_with(program: &str, script: &str) -> Result<Run, String> {
    play(&format!("cluster 5 seed 1\nprogram {}\n{script}", Word(program)))
}

fn mistake(words: &str) -> Mistake {
    Mistake::all().into_iter().find(|mistake| mistake.name.contains(words)).unwrap()
}

#[test]
fn storms_break_nothing_of_raft_and_no_step_is_forbidden() {
    for seed in 0..6 {
        let report = storm(RAFT, seed);
        assert_eq!((report.finding, report.wrong_step), (None, None), "seed {seed}");
    }
}

#[test]
fn each_mistake_is_found_and_the_right_line_is_named() {
    let mut wrong = Vec::new();
    for mistake in Mistake::all() {
        let report = storm(&mistake.program, mistake.seed);
        if report.finding.is_none() || !mistake.is_named_by(report.wrong_step.as_ref()) {
            wrong.push(format!("{}: {:?}", mistake.name, (report.finding, report.wrong_step)));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn without_one_line_two_nodes_lead_the_same_term() {
    let rule = RAFT.lines().find(|line| line.contains("// one vote a term")).unwrap();
    let script = "timeout n1\ntimeout n2\nwait 1s";
    assert_eq!(play_with(RAFT, script).unwrap().violations(), []);
    let run = play_with(&RAFT.replace(rule, ""), script).unwrap();
    assert!(run.violation_of(Property::ElectionSafety).is_some());
    let step = run.wrong_step().unwrap();
    let report = format!("{step}\n{}\n{:?}", step.handled, &step.knew[..3]);
    expect_test::expect![[r#"
        n2 votes for n1 in term 1, but has already voted for n2 (paper 5.2, Figure 2)
        RequestVote from n1 { term: 1, lastLogIndex: 0, lastLogTerm: 0 }
        [("currentTerm", "1"), ("votedFor", "\"n2\""), ("log", "[]")]"#]]
    .assert_eq(&report);
}

#[test]
fn a_vote_that_is_not_on_disk_shrinks_to_a_short_script() {
    let mistake = mistake("a vote leaves before");
    let first = [Action::Program { nodes: Vec::new(), source: source(&mistake.program) }];
    let (_, recording) = Search::for_programs().record_after(mistake.seed, &first);
    let small = shrink(&recording, Property::OneVote, Effort::FOR_PROGRAMS, |_| ()).unwrap();
    assert!(small.after.actions <= 12, "{:?}", small.after);
    assert!(mistake.is_named_by(small.wrong_step.as_ref()));
    let failure = play(&small.script()).unwrap_err();
    assert!(failure.contains(&small.violation.to_string()), "{failure}");
}

#[test]
fn an_answered_write_that_is_lost_is_seen_without_a_read() {
    let script = "timeout n1\nwait leader\npartition n1\nset color blue via n1
        wait 1s\nset size 1 via n2\nwait 1s";
    assert_eq!(play_with(RAFT, script).unwrap().violations(), []);
    let run = play_with(&mistake("before a majority").program, script).unwrap();
    assert!(run.violation_of(Property::AcknowledgedWrites).is_some());
}

#[test]
fn clients_get_past_a_leader_without_a_majority() {
    let script = "timeout n1\nwait 200ms\npartition n1 n2
        clients 1 keys 1 writes 100% every 500ms\nwait commit 1 for at most 4s";
    play_with(RAFT, script).unwrap();
}

#[test]
fn scripts_check_the_terms_votes_and_logs_of_programs() {
    let script = "timeout n1\nwait leader\nset color blue\nwait commit 1 on all
        expect term 1\nexpect vote n1 on all\nexpect log 1 on n2\nexpect n2 follows";
    for (wrong, expected) in [
        ("term 2 on n1", "n1's term should be 2, not 1"),
        ("no vote on n2", "n2 has voted for n1"),
        ("log 1 1 on n3", "log should be 1 1, not 1"),
        ("commit 2 on n1", "n1's commit index should be 2, not 1"),
        ("n1 follows", "n1 is a leader"),
    ] {
        let failure = play_with(RAFT, &format!("{script}\nexpect {wrong}")).unwrap_err();
        assert!(failure.contains(expected), "{failure}");
    }
    let failure = play_with("({})", "expect no vote on n1").unwrap_err();
    assert!(failure.contains("doesn't have a `votedFor` field"), "{failure}");
}

#[test]
fn scripts_name_examples_and_check_the_memory_of_programs() {
    let script = "cluster 3\nprogram example raft\ntimeout n1\nwait until memory leader n1 on all
        expect memory currentTerm 1 on n2\nexpect memory log [] on n2\nexpect memory missing null on n2";
    play(script).unwrap();
    for (wrong, expected) in [
        (
            &*format!("{script}\nexpect memory state leader on all"),
            "state on n2 should be `leader`, not `follower`",
        ),
        (&format!("{script}\nkill n3\nexpect memory state null on n3"), "n3 is down"),
        ("cluster 3\nexpect memory state null on n1", "n1 isn't running a custom program"),
        ("program example paxso", "did you mean `program example paxos`?"),
    ] {
        let failure = play(wrong).unwrap_err();
        assert!(failure.contains(expected), "{failure}");
    }
}

#[test]
fn a_script_tells_of_programs_without_the_words_of_raft() {
    install(&JavaScript);
    let mut runner = Runner::new(Verbosity::Summary);
    runner.run_script("cluster 3\nprogram example quorum\nset color blue via n2").unwrap();
    let story = runner.take_story().join("\n");
    assert!(story.contains("n2 redirects the client to n1.") && !story.contains("lead"), "{story}");
}

#[test]
fn a_run_still_plays_whose_program_the_editor_refuses() {
    let program = "({ start(node) { let a = 1; let a = 2; this.a = a } })";
    assert!(kvorum_sim::program::Engine::check(&JavaScript, &Source::new(program)).is_err());
    play_with(program, "expect memory a 2 on all").unwrap();
}

fn with_gaps() -> String {
    Example::program("raft-gaps").expect("an example")
}

/// A program's text is part of a run's digest, so the text must stay as links have it.
#[test]
fn a_script_that_names_the_version_with_gaps_gets_the_released_text() {
    assert_eq!(
        kvorum_determinism::digest::Digest::of(with_gaps().as_bytes()).to_string(),
        "517b64111e589a30"
    );
    assert!(kvorum_script::parse_command("program example raft-gaps").is_ok());
}

#[test]
fn the_version_with_gaps_runs_without_an_error_but_fails() {
    let gaps = &with_gaps();
    let run = play_with(gaps, "set color blue\nexpect answer none").unwrap();
    assert_eq!(run.violation_of(Property::Program), None);
    assert!(storm(gaps, 0).finding.is_some());
}

#[test]
fn a_storm_sees_that_no_answer_comes() {
    let Some(Finding::Broken(_, violation)) = storm("({})", 0).finding else { panic!("it passes") };
    assert_eq!(violation.property, Property::Liveness);
}

/// Each comment that begins with `GAP` replaces a few lines of `raft.js`, and nothing else differs.
#[test]
fn with_its_gaps_filled_it_is_raft() {
    let gaps = with_gaps();
    let mut parts = gaps.split("// GAP ");
    let mut rest = RAFT.strip_prefix(parts.next().unwrap()).unwrap();
    for part in parts {
        let lines = part.split_inclusive('\n').skip(1);
        let kept: String = lines.skip_while(|line| line.trim().starts_with("//")).collect();
        let (filling, after) = rest.split_once(&kept).expect(&kept);
        assert!((1..=5).contains(&filling.lines().count()), "{filling}");
        rest = after;
    }
    assert_eq!(rest, "");
    assert_eq!(RAFT.lines().chain(gaps.lines()).find(|line| line.len() > 90), None);
}

#[test]
fn a_single_node_may_lose_what_it_has_not_answered() {
    let script = "wait 1s\ndisk n1 fsync 300ms\nclients 2 keys 2 writes 50% every 200ms
        wait 1s\nkill n1\nrestart n1\nwait 2s\nexpect holds";
    play(&format!("cluster 1 seed 1\nprogram {}\n{script}", Word(RAFT))).unwrap();
}
