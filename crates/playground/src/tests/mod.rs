//! Tests the playground as a whole, by applying inputs and checking the view that the app draws.

mod cluster_view;
mod console_commands;
pub(crate) mod driver;
mod network_faults;
mod playback;

use kvorum_determinism::time::Duration;
use kvorum_raft::NodeId;
use kvorum_sim::cluster::{Action, MessageAction, MessageId, MessageRef};

use super::*;
use crate::tests::driver::{advance, run_command, try_command};
use crate::view::{
    AnswerKind, ConsoleKind, RaftDeviation, RoleView, Safety, Shape, Status, ViolationSummary,
};

/// Plays `millis` of cluster time in real time, and leaves the playground playing.
fn play_for_millis(playground: &mut Playground, millis: u64) {
    playground.apply(Input::Play).unwrap();
    playground.apply(Input::Speed(Speed::new(1_000))).unwrap();
    for _ in 0..millis {
        advance(playground, 1);
    }
}
