//! Scripts in the console.

use expect_test::expect;
use kvorum_determinism::time::{RealTime, Time};
use kvorum_script::Runner;

use crate::tests::driver::{
    advance, apply_and_wait, real_time_playground, recorded_commands, run_command, try_command,
    visible_state,
};
use crate::view::{ConsoleKind, Speed};
use crate::{Input, Playground, Problem};

/// A script with every kind of command that takes time.
const SCRIPT: &str = "cluster 3 seed 7
# A comment says nothing.
wait leader
set color blue
expect answer ok
repeat 2 { kill leader; wait leader; restart all }
wait 200ms
get color &
kill n1 n2
wait until n1 is down for at most 1s
restart n1 n2
wait agree
curl \"http://localhost:8080/get?key=color\"
at 30s cut n1 -> n2
expect no learners";

/// The console's lines of one kind.
fn printed(playground: &Playground, kind: ConsoleKind) -> Vec<String> {
    let lines = playground.console(0).filter(|line| line.kind == kind);
    lines.map(|line| line.text.clone()).collect()
}

/// Lets time pass until the script has ended.
fn finish_script(playground: &mut Playground) -> Result<(), Problem> {
    while playground.script_progress().is_some() {
        playground.apply(Input::Advance(RealTime::from_millis(16)))?;
    }
    Ok(())
}

fn paused(nodes: u32, seed: u64) -> Playground {
    let mut playground = real_time_playground(nodes, seed);
    playground.apply(Input::Pause).unwrap();
    playground
}

#[test]
fn a_script_gives_the_same_run_as_the_headless_runner_at_every_speed() {
    let mut runner = Runner::default();
    assert_eq!(runner.run_script(SCRIPT), Ok(()));

    for speed in [Speed::new(700), Speed::new(20_000), Speed::UNBOUNDED] {
        let mut playground = paused(5, 1);
        playground.apply(Input::Speed(speed)).unwrap();
        run_command(&mut playground, SCRIPT);
        assert!(playground.is_playing(), "a script starts playback");

        finish_script(&mut playground).unwrap();
        assert_eq!(playground.digest(), runner.run().cluster().digest(), "{speed}");
        assert!(!playground.is_playing(), "it's paused again");

        // The console echoes every command and reports no errors.
        let typed: Vec<&str> = SCRIPT.lines().filter(|line| !line.starts_with('#')).collect();
        assert_eq!(printed(&playground, ConsoleKind::Input), typed);
        assert_eq!(printed(&playground, ConsoleKind::Error), [""; 0]);
        let output = printed(&playground, ConsoleKind::Output);
        assert_eq!(output.last().map(String::as_str), Some("the script has finished"));

        // The recording has all actions, with names such as `leader` resolved to nodes.
        let recorded = playground.recording().to_string();
        assert!(!recorded.contains("leader") && !recorded.contains("all"), "{recorded}");
    }
}

#[test]
fn stepping_through_a_script_records_the_same_actions_as_playing_it() {
    let mut runner = Runner::default();
    assert_eq!(runner.run_script(SCRIPT), Ok(()));

    let mut playground = paused(5, 1);
    run_command(&mut playground, SCRIPT);
    while playground.script_progress().is_some() {
        playground.apply(Input::Step).unwrap();
    }

    // The script ends between two events, so the last step may handle one extra event.
    let events = runner.run().cluster().events();
    assert!(playground.instant().events - events <= 1, "{:?} {events}", playground.instant());

    playground.apply(Input::Seek(Time::from_micros(30_000_000))).unwrap();
    assert_eq!(playground.recording().actions.len(), recorded_by(SCRIPT).len());
    assert_eq!(actions(&playground), recorded_by(SCRIPT));
}

fn actions(playground: &Playground) -> Vec<String> {
    playground.recording().actions.iter().map(ToString::to_string).collect()
}

/// The actions of a script that is played at once.
fn recorded_by(script: &str) -> Vec<String> {
    let mut playground = paused(5, 1);
    run_command(&mut playground, script);
    finish_script(&mut playground).unwrap();
    actions(&playground)
}

#[test]
fn a_wait_ends_at_exactly_the_event_that_satisfies_it() {
    let mut playground = paused(3, 1);

    run_command(&mut playground, "wait leader");
    assert!(playground.is_playing() && playground.script_progress().is_some());
    finish_script(&mut playground).unwrap();

    // The headless runner stops at that event, so the two states must match.
    let mut runner = Runner::default();
    runner.run_script("cluster 3 seed 1\nwait leader").unwrap();
    assert_eq!(playground.digest(), runner.run().cluster().digest());
    let output = printed(&playground, ConsoleKind::Output);
    assert_eq!(output, ["waited 0.223s for a leader"]);
}

#[test]
fn each_command_prints_one_line_with_its_result() {
    let mut playground = paused(3, 1);
    run_command(&mut playground, "timeout n2\nwait leader");
    finish_script(&mut playground).unwrap();

    let mut output_of = |line: &str| {
        let before = playground.console(0).count();
        let _ = try_command(&mut playground, line);
        let lines = playground.console(0).skip(before + 1).map(|line| line.text.clone());
        lines.collect::<Vec<_>>()
    };

    // Actions are confirmed with their nodes resolved.
    assert_eq!(output_of("kill leader"), ["done: kill n2"]);
    assert_eq!(output_of("restart all"), ["done: restart n2"]);
    assert_eq!(output_of("cut n1 <-> n3"), ["done: cut n1 -> n3, cut n3 -> n1"]);

    // Expectations report whether they hold.
    assert_eq!(output_of("expect no leader"), ["as expected"]);
    assert_eq!(output_of("expect leader n1"), ["not as expected: there is no leader"]);
    assert_eq!(output_of("expect n2 leads"), ["not as expected: n2 is a follower"]);

    // Rejected commands give the reason.
    let no_leader = "there is no leader right now, so `leader` doesn't refer to any node";
    assert_eq!(output_of("kill leader"), [no_leader]);
    assert_eq!(output_of("restart all"), ["there is no node to restart"]);
    let suggestion = "line 1, column 1: expected a command (see `help` for a list), found `kil`; \
        did you mean `kill n2`?";
    assert_eq!(output_of("kil n2"), [suggestion]);
}

#[test]
fn a_command_on_several_nodes_is_atomic() {
    let mut playground = paused(5, 1);
    run_command(&mut playground, "kill n3");
    let before = visible_state(&playground);

    // n3 is already down, so n1 and n2 aren't killed either.
    let refused = try_command(&mut playground, "kill n1 n2 n3").unwrap_err();
    assert_eq!(refused.to_string(), "n3 is down");
    assert_eq!(visible_state(&playground), before);

    // A valid command records one action per node, and a single undo reverts them all.
    run_command(&mut playground, "kill n1 n2");
    assert_eq!(recorded_commands(&playground), ["kill n3", "kill n1", "kill n2"]);
    playground.apply(Input::Undo).unwrap();
    assert_eq!(visible_state(&playground), before);
}

#[test]
fn a_script_with_a_syntax_error_is_rejected_before_it_starts() {
    let mut playground = paused(3, 1);
    let before = visible_state(&playground);

    let mistake = try_command(&mut playground, "kill n1\nkil n2").unwrap_err();
    expect!["line 2, column 1: expected a command (see `help` for a list), found `kil`; did you mean `kill n2`?"].assert_eq(&mistake.to_string());
    assert_eq!(visible_state(&playground), before, "nothing is done");
}

#[test]
fn a_script_with_a_late_cluster_command_is_rejected_before_it_starts() {
    let mut playground = paused(3, 1);
    let before = visible_state(&playground);

    let late = try_command(&mut playground, "kill n1\ncluster 5").unwrap_err();
    assert_eq!(late, Problem::LateCluster(2));
    assert_eq!(visible_state(&playground), before, "nothing is done");
}

#[test]
fn a_script_stops_at_the_first_failing_line_and_reports_its_number() {
    let mut playground = paused(3, 1);

    let bad =
        try_command(&mut playground, "curl \"http://localhost:8080/get\"\nkill n1").unwrap_err();
    assert_eq!(bad.to_string(), "line 1: the parameter `key` is missing");

    // The first `kill n1` succeeds, and it's the only action recorded in this test.
    let refused = try_command(&mut playground, "kill n1\nkill n1\nkill n2").unwrap_err();
    assert_eq!(refused.to_string(), "line 2: n1 is down");

    // n1 is down, so the expectation fails. The blank line counts toward the line number.
    run_command(&mut playground, "wait leader\n\nexpect leader n1\nkill n2");
    let unmet = finish_script(&mut playground).unwrap_err().to_string();
    expect!["line 3: not as expected: the leader is n3, not n1"].assert_eq(&unmet);
    assert_eq!(printed(&playground, ConsoleKind::Error).last(), Some(&unmet));
    assert_eq!(playground.recording().actions.len(), 1);
    assert!(!playground.is_playing(), "it's paused again");
}

#[test]
fn a_wait_times_out_at_its_limit_and_reports_the_actual_state() {
    let mut playground = paused(3, 1);

    // One node out of three can't elect a leader.
    run_command(&mut playground, "kill n1 n2\nwait leader for at most 2s\nheal");
    let problem = finish_script(&mut playground).unwrap_err().to_string();

    expect!["line 2: timed out after waiting 2s of cluster time for a leader: there is no leader"]
        .assert_eq(&problem);
    assert_eq!(playground.now(), Time::from_micros(2_000_000));
    assert!(!playground.is_playing(), "it's paused again");
}

#[test]
fn a_running_script_blocks_other_scripts_until_it_is_stopped() {
    let mut playground = paused(3, 1);
    run_command(&mut playground, "kill n1 n2\nwait leader");

    // While it waits, a second script is rejected, but a single action is accepted.
    let second = try_command(&mut playground, "wait 1s").unwrap_err();
    assert_eq!(second, Problem::ScriptRuns);
    run_command(&mut playground, "set color blue");

    playground.apply(Input::GiveUp).unwrap();
    assert!(playground.script_progress().is_none() && !playground.is_playing());
    let output = printed(&playground, ConsoleKind::Output);
    assert_eq!(output.last().map(String::as_str), Some("the script was stopped at line 2"));

    // Seeking, undoing, and restarting also stop a script.
    for input in
        [Input::Seek(Time::from_micros(0)), Input::Undo, Input::Restart { nodes: 3, seed: 1 }]
    {
        run_command(&mut playground, "wait 5s");
        advance(&mut playground, 16);
        apply_and_wait(&mut playground, input).unwrap();
        assert!(playground.script_progress().is_none());
        let output = printed(&playground, ConsoleKind::Output);
        assert_eq!(output.last().map(String::as_str), Some("stopped"));
    }
}

#[test]
fn a_script_is_suspended_while_the_cluster_is_paused() {
    let mut playground = paused(3, 1);
    run_command(&mut playground, "wait 50ms\nkill n1");
    advance(&mut playground, 16);

    playground.apply(Input::Pause).unwrap();
    for _ in 0..10 {
        advance(&mut playground, 16);
    }
    assert_eq!(playground.now(), Time::from_micros(16_000));

    // After resuming, the kill still happens at exactly 50 ms.
    playground.apply(Input::Play).unwrap();
    finish_script(&mut playground).unwrap();
    assert_eq!(actions(&playground), ["at 50ms 0 kill n1"]);
    assert!(!playground.is_playing(), "as before the script");
}

#[test]
fn a_recording_line_with_an_event_count_is_rejected() {
    let mut playground = paused(3, 1);

    let problem = try_command(&mut playground, "at 1s 10 kill n1").unwrap_err();
    assert_eq!(problem, Problem::Recorded);
}

#[test]
fn an_action_scheduled_in_the_past_fails_the_script() {
    let mut playground = paused(3, 1);

    run_command(&mut playground, "at 1s kill n1\nat 500ms kill n2");

    assert_eq!(
        finish_script(&mut playground),
        Err(Problem::InScript(2, Box::new(Problem::IsOver)))
    );
}

#[test]
fn a_heartbeat_slower_than_the_election_timeout_is_accepted_with_a_warning() {
    let mut playground = paused(3, 1);

    run_command(&mut playground, "timing election 30ms..40ms heartbeat 50ms");

    let output = printed(&playground, ConsoleKind::Output);
    expect![[r#"
        [
            "done: timing election 30ms..40ms heartbeat 50ms",
            "Followers will time out between heartbeats. Make the heartbeat interval shorter than the election timeout.",
        ]
    "#]].assert_debug_eq(&output);
}
