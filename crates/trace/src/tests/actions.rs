//! Which actions the user can take on a live cluster and on a recording.

use expect_test::expect;
use kvorum_determinism::time::Time;
use kvorum_playground::{Input, ViewSource};
use kvorum_raft::NodeId;
use kvorum_script::parse_command;
use kvorum_sim::cluster::Action;

use super::{LEADER_KILLED, observe_live};
use crate::format::System;
use crate::{Observation, ServerCommand};

#[test]
fn a_recording_disables_the_actions_that_a_live_cluster_allows() {
    let recording = Observation::of_file(LEADER_KILLED).unwrap();
    let permission = recording.permission().unwrap();
    let live = observe_live(LEADER_KILLED);

    for line in ["kill n1", "pause n1", "restart n1", "heal", "add n4", "set a 1", "as c2 get a"] {
        assert!(!permission.allows_line(line), "{line}");
        assert!(live.permission().unwrap().allows_line(line), "{line}");
    }
    expect!["this is a recording, so you can't change it"].assert_eq(&permission.to_string());
}

#[test]
fn a_recording_rejects_an_action() {
    let mut recording = Observation::of_file(LEADER_KILLED).unwrap();
    recording.apply(Input::SeekEnd).unwrap();

    let error = recording.apply(Input::Act(Action::Kill(NodeId(1)))).unwrap_err();

    expect!["this is a recording, so you can't change it"].assert_eq(&error);
}

#[test]
fn etcd_rejects_commands_that_need_the_simulator() {
    for line in [
        "rule step-down off",
        "timeout n1",
        "clock n1 rate 2",
        "chaos 30%",
        "expect term 3",
        "at 1s kill n1",
    ] {
        let command = parse_command(line).unwrap().unwrap();
        assert!(System::Etcd.check_command(&command).is_err(), "{line}");
    }
}

#[test]
fn a_live_cluster_forwards_a_supported_action_to_the_server() {
    let mut observation = observe_live(LEADER_KILLED);

    let command = observation.apply(Input::Act(Action::Kill(NodeId(1)))).unwrap();

    assert_eq!(command, Some(ServerCommand::Do(vec!["kill n1".to_string()])));
}

#[test]
fn a_live_cluster_rejects_a_forced_timeout_and_undo() {
    let mut observation = observe_live(LEADER_KILLED);

    assert!(observation.apply(Input::Act(Action::Timeout(NodeId(1)))).is_err());
    assert!(observation.apply(Input::Undo).is_err());
}

#[test]
fn an_action_is_rejected_in_the_past_or_while_disconnected() {
    let mut observation = observe_live(LEADER_KILLED);
    let kill_n1 = || Input::Act(Action::Kill(NodeId(1)));

    observation.apply(Input::Seek(Time::ZERO)).unwrap();
    expect!["you're viewing the past; press n to return to the present, and then try again"]
        .assert_eq(&observation.apply(kill_n1()).unwrap_err());

    // Return to the present, and lose the connection to the server.
    observation.apply(Input::SeekEnd).unwrap();
    observation.set_lost(true);
    expect!["the `kvorum` command that was running the real cluster has exited"]
        .assert_eq(&observation.apply(kill_n1()).unwrap_err());
    assert!(!observation.is_playing());
}
