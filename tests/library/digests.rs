//! A recorded run has the recorded digest after every event, natively; `cargo xtask test wasm` compares the same in Chromium.

#[path = "../recorded/mod.rs"]
mod recorded;

use expect_test::expect_file;
use kvorum_determinism::digest::Digest;
use kvorum_playground::Bookmark;
use kvorum_raft::Behavior;
use kvorum_script::recording::Instant;
use kvorum_search::Search;

#[test]
fn a_recorded_run_has_its_digests() {
    expect_file!["../recorded/digests.txt"].assert_eq(&recorded::digests());
}

#[test]
fn fifty_runs_of_the_swarm_have_their_digests() {
    expect_file!["../recorded/swarm.txt"].assert_eq(&recorded::swarm(recorded::SEEDS));
}

#[test]
fn solutions_of_challenges_are_graded_as_recorded() {
    expect_file!["../recorded/grades.txt"].assert_eq(&recorded::grades());
}

#[test]
fn runs_of_every_behavior_play_as_they_were_recorded() {
    let last = recorded::RUNS.len();
    assert_eq!(last.to_string(), Behavior::NEWEST.to_string(), "each behavior has recorded runs");
    for (number, runs) in (1..).zip(recorded::RUNS) {
        if runs.is_empty() && number == last {
            // A new behavior has no recorded runs yet, so record them.
            let file = format!("{}/tests/recorded/runs-{number}.txt", crate::ROOT);
            expect_file![file].assert_eq(&new_runs());
            continue;
        }
        let now = recorded::replayed(runs);
        for (line, recorded) in now.lines().zip(runs.lines()) {
            assert_eq!(line, recorded, "behavior {number} has changed");
        }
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
    recorded::SEEDS.map(line).collect()
}
