//! How the script runner reports failures and events.

use std::collections::BTreeMap;

use expect_test::expect;
use kvorum_raft::NodeId;
use kvorum_script::{Failure, Runner, Verbosity};
use kvorum_sim::cluster::Machine;
use serde_json::Value;

use crate::binary;
use crate::folder::{assert_contains_all, assert_status};
use crate::scratch::{run_with_status, write_file};

#[test]
fn a_failed_expectation_reports_its_line() {
    let script = "cluster 3 seed 1\nwait leader\n\nexpect no leader\n";

    let failure = Runner::default().run_script(script).expect_err("there is a leader");

    assert!(matches!(failure, Failure::Unmet { line: 4, .. }), "{failure}");
}

#[test]
fn a_syntax_error_prevents_even_the_earlier_lines_from_running() {
    let mut runner = Runner::default();

    let failure = runner.run_script("cluster 3\nkill n1\nkil n2\n").expect_err("`kil` is a typo");

    expect!["line 3, column 1: expected a command (see `help` for a list), found `kil`; did you mean `kill n2`?"].assert_eq(&failure.to_string());
    assert_eq!(runner.run().cluster().events(), 0);
    assert!(runner.take_story().is_empty());
}

#[test]
fn waiting_for_a_leader_without_a_majority_times_out() {
    let script = "cluster 2\nkill n1\nwait leader\n";

    let failure = Runner::default().run_script(script).expect_err("n2 can't win alone");

    assert!(matches!(failure, Failure::WaitTimedOut { line: 3, .. }), "{failure}");
}

/// Runs each script on a new cluster in which n3 is the leader in term 1 and all three nodes have
/// committed index 2. Returns the failures, one per line. The setup takes up lines 1 to 5.
fn failures_with_n3_as_leader(scripts: &[&str]) -> String {
    let setup = "cluster 3 seed 1\ntimeout n3\nwait leader\nset a b\nwait agree\n";
    let failure_line = |script: &&str| {
        let result = Runner::default().run_script(&format!("{setup}{script}\n"));
        format!("{}\n", result.expect_err(script))
    };
    scripts.iter().map(failure_line).collect()
}

#[test]
fn a_timed_out_wait_for_a_role_reports_the_actual_role() {
    let failures = failures_with_n3_as_leader(&[
        "wait until leader n2 for at most 1s",
        "wait until n2 leads for at most 1s",
        "wait until no leader for at most 1s",
        "wait until not leader n3 for at most 1s",
        "kill n1 n3\nwait leader for at most 1s",
        "kill n1\nwait until n1 follows for at most 1s",
        "pause n3\nwait until n3 is down for at most 1s",
        "wait until n9 follows for at most 1s",
        "remove n1\nwait until n1 follows for at most 1s",
    ]);

    expect![[r#"
        line 6: timed out after waiting 1s of cluster time for the expected state: the leader is n3, not n2
        line 6: timed out after waiting 1s of cluster time for the expected state: n2 is a follower
        line 6: timed out after waiting 1s of cluster time for the expected state: n3 is the leader
        line 6: timed out after waiting 1s of cluster time for the expected state: n3 is the leader
        line 7: timed out after waiting 1s of cluster time for a leader: there is no leader
        line 7: timed out after waiting 1s of cluster time for the expected state: n1 is down
        line 7: timed out after waiting 1s of cluster time for the expected state: n3 is a leader and is paused
        line 6: timed out after waiting 1s of cluster time for the expected state: there is no node n9
        line 7: timed out after waiting 1s of cluster time for the expected state: n1 was removed
    "#]].assert_eq(&failures);
}

#[test]
fn a_timed_out_wait_for_progress_reports_what_is_behind() {
    let failures = failures_with_n3_as_leader(&[
        "wait commit 9 for at most 1s",
        "wait until commit at least 9 on n3 for at most 1s",
        "partition n1 | n2 n3\nset c d\nwait agree for at most 1s",
        "partition n1 | n2 | n3\nset c d &\nwait idle for at most 1s",
    ]);

    expect![[r#"
        line 6: timed out after waiting 1s of cluster time for entry 9 to be committed: n1 has only reached index 2 of 9, n2 has only reached index 2 of 9, n3 has only reached index 2 of 9
        line 6: timed out after waiting 1s of cluster time for the expected state: n3 has only reached index 2 of 9
        line 8: timed out after waiting 1s of cluster time for all stores to agree: n1 has only reached index 2 of 3
        line 8: timed out after waiting 1s of cluster time for all requests to finish: a request is still waiting for a response
    "#]].assert_eq(&failures);
}

#[test]
fn a_timed_out_wait_for_members_or_a_term_reports_the_actual_value() {
    let failures = failures_with_n3_as_leader(&[
        "wait until members n1 n2 on n3 for at most 1s",
        "wait until term 5 on n2 for at most 1s",
    ]);

    expect![[r#"
        line 6: timed out after waiting 1s of cluster time for the expected state: the members according to n3 should be n1 n2, not n1 n2 n3
        line 6: timed out after waiting 1s of cluster time for the expected state: n2's term should be 5, not 1
    "#]].assert_eq(&failures);
}

#[test]
fn a_failed_expect_agree_groups_the_nodes_by_their_stores() {
    // Only the leader has applied the write by the time it responds.
    let script = "partition n1 | n2 n3\nset c d\nexpect agree on n1 n2 n3";

    expect![[r#"
        line 8: not as expected: the nodes have 2 different stores: n1 n2 | n3
    "#]]
    .assert_eq(&failures_with_n3_as_leader(&[script]));
}

/// Returns a runner whose last line, `kill n1 n2`, failed because n2 was already down.
fn runner_after_failed_kill() -> (Runner, Failure) {
    let mut runner = Runner::default();
    let failure = runner.run_script("cluster 3\nkill n2\nkill n1 n2\n").expect_err("n2 is down");
    (runner, failure)
}

#[test]
fn a_line_with_several_actions_is_atomic() {
    let (runner, failure) = runner_after_failed_kill();
    expect!["line 3: n2 is down"].assert_eq(&failure.to_string());

    // The line that failed on n2 didn't kill n1 either.
    let is_up = |id| runner.run().cluster().machine(NodeId(id)).and_then(Machine::node).is_some();
    assert_eq!([1, 2, 3].map(is_up), [true, false, true]);
}

#[test]
fn a_selector_that_matches_no_node_is_an_error() {
    let (mut runner, _) = runner_after_failed_kill();

    let failure = runner.run_script("kill leader\n").expect_err("there is no leader yet");
    expect!["line 1: there is no leader right now, so `leader` doesn't refer to any node"]
        .assert_eq(&failure.to_string());

    let failure = runner.run_script("resume all\n").expect_err("no node is paused");
    expect!["line 1: there is no node to resume"].assert_eq(&failure.to_string());
}

fn count_lines_with(output: &[String], phrase: &str) -> usize {
    output.iter().filter(|line| line.contains(phrase)).count()
}

/// Section 7: a follower catches up even if the leader takes snapshots faster than it can send
/// them. In the end, the follower lacks only the entries that are in flight.
#[test]
fn a_follower_catches_up_while_the_leader_takes_new_snapshots() {
    let slow_link = "link n1 -> n3 latency 200ms\nlink n3 -> n1 latency 200ms\nsnapshot every 50";
    let small_chunks = "snapshot every 10 chunk 64";

    for (settings, max_lag) in [(slow_link, 400), (small_chunks, 60)] {
        // While n3 is down, the leader takes many snapshots. With small chunks, n3 needs another one
        // now and then, so the seed and the version fix a run that doesn't end in the middle of one.
        let mut runner = Runner::default();
        let script = format!(
            "cluster 3 seed 135 behavior 3\ntimeout n1\nwait leader\nexpect leader n1\n\
             {settings}\nkill n3\nclients 20 keys 100 writes 100% every 20ms\nwait 3s\n"
        );
        assert_eq!(runner.run_script(&script), Ok(()));
        let output = runner.take_story();
        assert!(count_lines_with(&output, "n1 takes a snapshot") > 10, "{settings}");
        assert_eq!(count_lines_with(&output, "n3 installs n1's snapshot"), 0, "{settings}");

        // n3 restarts under the same load. The leader may still report its absence once.
        assert_eq!(runner.run_script("restart n3\nwait 15s\nexpect leader n1\n"), Ok(()));
        let output = runner.take_story();
        assert!(count_lines_with(&output, "n3 installs n1's snapshot") >= 1, "{settings}");
        assert!(count_lines_with(&output, "n3 isn't responding") <= 1, "{settings}");

        let cluster = runner.run().cluster();
        let applied_count = |id| {
            let node = cluster.machine(NodeId(id)).and_then(Machine::node).expect("the node is up");
            kvorum_raft::count(node.last_applied())
        };
        let lag = applied_count(1) - applied_count(3);
        assert!(lag <= max_lag, "{settings}: n3 is {lag} entries behind");
    }
}

#[test]
fn run_exits_with_0_when_the_expectations_hold() {
    let script = write_file("expects-term-1.kvorum", "cluster 3\nwait leader\nexpect term 1\n");

    run_with_status(&["run", &script], 0);
}

#[test]
fn run_exits_with_1_and_names_the_line_when_an_expectation_fails() {
    let script = write_file("expects-term-99.kvorum", "cluster 3\nwait leader\nexpect term 99\n");

    let (stdout, _) = assert_status(binary::run(&["run", &script]), 1);

    assert_contains_all(
        &stdout,
        &["line 3: not as expected: the highest term should be 99, not 1"],
    );
}

/// Traces an election, a write, and the death of n1. Returns the runner and the trace's JSON lines.
fn trace_write_and_kill() -> (Runner, Vec<Value>) {
    let mut runner = Runner::new(Verbosity::Events);
    let script = "cluster 3 seed 1\nwait leader\nset color blue\nkill n1\nwait leader\n";
    assert_eq!(runner.run_script(script), Ok(()));

    let parse = |line: &String| serde_json::from_str(line).expect("each line is JSON");
    let trace: Vec<Value> = runner.take_story().iter().map(parse).collect();
    (runner, trace)
}

#[test]
fn a_trace_numbers_every_event_and_ends_with_the_final_digest() {
    let (runner, trace) = trace_write_and_kill();
    let cluster = runner.run().cluster();

    let numbers: Vec<u64> = trace.iter().filter_map(|line| line["events"].as_u64()).collect();
    assert_eq!(numbers, (1..=cluster.events()).collect::<Vec<_>>());

    let last_digest = trace.iter().filter_map(|line| line["digest"].as_str()).next_back();
    assert_eq!(last_digest, Some(cluster.digest().to_string().as_str()));
}

#[test]
fn every_message_that_arrives_in_a_trace_matches_one_that_was_sent() {
    let (runner, trace) = trace_write_and_kill();

    let sent_by_id: BTreeMap<u64, &Value> = trace
        .iter()
        .flat_map(|line| line["sends"].as_array().into_iter().flatten())
        .filter_map(|message| Some((message["id"].as_u64()?, message)))
        .collect();
    assert_eq!(sent_by_id.len() as u64, runner.run().cluster().network().sent());

    let received: Vec<&Value> = trace.iter().filter_map(|line| line.get("message")).collect();
    assert!(received.len() > 20, "{} messages", received.len());
    for message in &received {
        assert_eq!(message["id"].as_u64().and_then(|id| sent_by_id.get(&id)), Some(message));
    }
}

#[test]
fn a_traced_message_has_the_field_names_from_the_paper() {
    let (_, trace) = trace_write_and_kill();

    let append_entries = trace
        .iter()
        .map(|line| &line["message"]["fields"])
        .find(|fields| fields["entries"][0] == "2, term 1: set color blue")
        .expect("the write was replicated");

    assert_eq!(append_entries["term"], 1);
    assert_eq!(append_entries["prev_log_index"], 1);
    assert_eq!(append_entries["prev_log_term"], 1);
}

#[test]
fn a_trace_echoes_commands_and_describes_their_effects() {
    let (_, trace) = trace_write_and_kill();

    assert_eq!(trace[0]["command"], "cluster 3 seed 1");

    let description = "n1 is killed and loses everything that wasn't saved to disk.";
    assert_eq!(trace.iter().filter(|line| line["told"][0] == description).count(), 1);
}

#[test]
fn the_fields_of_a_read_show_a_space_at_the_end_of_its_key() {
    let mut runner = Runner::new(Verbosity::Events);
    assert_eq!(runner.run_script("cluster 3 seed 1\nwait leader\nget \"city \"\n"), Ok(()));

    assert_contains_all(&runner.take_story().concat(), &[r#""operation":"get \"city \"""#]);
}
