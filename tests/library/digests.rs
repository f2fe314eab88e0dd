//! Replays stored runs and checks that the state after every event still has the recorded digest.
//!
//! These tests catch accidental changes to the simulation. They run natively, and
//! `cargo xtask test wasm` makes the same comparison in Chromium.

use std::collections::BTreeMap;

use expect_test::expect_file;
use kvorum_determinism::digest::Digest;
use kvorum_determinism::time::RealTime;
use kvorum_playground::{Archive, Bookmark, Input, Playground};
use kvorum_raft::SimulationVersion;
use kvorum_script::Runner;
use kvorum_script::recording::Instant;
use kvorum_search::Search;
use suites::recorded;
use test_support::sweep;

#[test]
fn a_scripted_run_matches_its_recorded_digests() {
    expect_file!["../recorded/digests.txt"].assert_eq(&recorded::scripted_run_digests());
}

#[test]
fn the_run_after_a_base_matches_its_recording() {
    expect_file!["../recorded/base-next.kvorum"].assert_eq(&recorded::run_after_base());
}

#[test]
fn runs_with_clients_match_their_recorded_links() {
    let link_line = |(name, script)| {
        let mut runner = Runner::default();
        runner.run_script(script).unwrap_or_else(|failure| panic!("{name}: {failure}"));
        format!("{name} {}\n", Bookmark::of(&runner).to_fragment())
    };
    let links = recorded::CLIENT_SCRIPTS.map(link_line).concat();

    expect_file!["../recorded/clients.txt"].assert_eq(&links);
    assert_eq!(recorded::open_links(&links), links);
}

#[test]
fn the_run_after_a_base_with_clients_matches_its_recording() {
    expect_file!["../recorded/clients-base-next.kvorum"]
        .assert_eq(&recorded::run_after_base_with_clients());
}

#[test]
fn swarm_runs_match_their_recorded_digests() {
    expect_file!["../recorded/swarm.txt"]
        .assert_eq(&recorded::swarm_digests(recorded::SWARM_SEEDS));
}

#[test]
fn solutions_of_challenges_are_graded_as_recorded() {
    expect_file!["../recorded/grades.txt"].assert_eq(&recorded::solution_grades());
}

#[test]
fn runs_of_every_simulation_version_replay_as_recorded() {
    let last = recorded::RUNS.len();
    assert_eq!(
        last.to_string(),
        SimulationVersion::NEWEST.to_string(),
        "each behavior has recorded runs"
    );

    for (number, runs) in (1..).zip(recorded::RUNS) {
        if runs.is_empty() && number == last {
            // A new behavior has no recorded runs yet, so record them.
            let file = format!("{}/tests/recorded/runs-{number}.txt", crate::ROOT);
            expect_file![file].assert_eq(&new_runs());
            continue;
        }

        let replayed = if sweep::is_full() {
            recorded::open_links(runs)
        } else {
            recorded::replay_links(runs)
        };
        for (line, recorded) in replayed.lines().zip(runs.lines()) {
            assert_eq!(line, recorded, "behavior {number} has changed");
        }
    }
}

#[test]
fn runs_saved_by_a_prerelease_of_0_3_0_open_with_their_digests() {
    let read = |name: &str| {
        std::fs::read_to_string(format!("{}/tests/recorded/0.3.0-pre/{name}", crate::ROOT))
            .expect("a recorded file")
    };
    let runs: BTreeMap<String, (String, u64)> =
        serde_json::from_str(&read("runs.json")).expect("digests and numbers of events");
    assert_eq!(runs.len(), 33);

    for (name, expected) in runs {
        let archive = Archive::parse(&read(&format!("runs/{name}"))).expect("a saved run");
        let mut playground = Playground::new(1, 0);
        playground.apply(Input::open(archive)).expect("it opens");
        while playground.progress().is_some() {
            playground.apply(Input::Advance(RealTime::ZERO)).expect("it plays");
        }

        let digest = playground.bookmark().digest.expect("a digest").to_string();
        assert_eq!((digest, playground.view().clock.events), expected, "{name}");
    }
}

/// Links to runs of the swarm with the newest behavior.
fn new_runs() -> String {
    let line = |seed| {
        let (report, recording) = Search::default().record(seed);
        let at = kvorum_determinism::time::Time::ZERO + report.lasted;
        let shown = Instant { events: report.events, at };
        let digest: Option<Digest> = Some(report.digest);
        let bookmark = Bookmark { digest, ..Bookmark::new(recording, shown) };
        format!("swarm-{seed} {}\n", bookmark.to_fragment())
    };
    recorded::SWARM_SEEDS.map(line).collect()
}
