//! Starts a simulated twin of a real cluster, with the same size, speed, leader, and data. Both
//! clusters then receive the same commands, and each reacts on its own.

use kvorum_determinism::time::{Duration, RealTime};
use kvorum_playground::view::View;
use kvorum_playground::{Input, Playground, Speed};
use kvorum_raft::NodeId;
use kvorum_raft::store::{ClientId, Command, Key, Value};
use kvorum_sim::cluster::{Action, LinkChange, Operation, Status, Timing};

/// The simulated time that the twin gets to elect its leader and commit its data.
const SETUP_TIME: Duration = Duration::from_secs(2);

/// The simulated time that the twin's followers get to pick up a new election timeout.
const TIMER_RESET_TIME: Duration = Duration::from_secs(1);

/// Restarts `playground` as a twin of the real cluster, based on what's known about its state.
pub fn begin_twin(playground: &mut Playground, real: &View) {
    let highest_id = real.nodes.iter().map(|node| node.id.0).max().unwrap_or(3);
    apply_or_skip(playground, Input::Restart { nodes: highest_id, seed: 1 });
    apply_or_skip(playground, Input::Play);

    // The node that times out first wins the election.
    if let Some(leader) = real.summary.leader {
        act(playground, Action::Timeout(leader));
    }
    copy_membership(playground, real, highest_id);
    copy_data(playground, real);
    fast_forward(playground, SETUP_TIME);

    // Raise the election timeout before the heartbeat interval, or followers would start elections.
    let election = Timing { election: Some(real.network.election_timeout), ..Timing::default() };
    act(playground, Action::Timing(election));
    fast_forward(playground, TIMER_RESET_TIME);

    copy_faults(playground, real);

    let heartbeat = Timing { heartbeat: Some(real.network.heartbeat), ..Timing::default() };
    act(playground, Action::Timing(heartbeat));
    let latency = LinkChange { latency: Some(real.network.latency), ..LinkChange::default() };
    act(playground, Action::Network(latency));
    apply_or_skip(playground, Input::Speed(Speed::new(1_000)));
}

/// The twin starts with every node up to `highest_id` as a voter. This removes the ones that the
/// real cluster doesn't have, and demotes the ones that are learners there.
fn copy_membership(playground: &mut Playground, real: &View, highest_id: u32) {
    let is_member = |id: &NodeId| real.nodes.iter().any(|node| node.id == *id);
    if !(1..=highest_id).map(NodeId).all(|id| is_member(&id)) {
        let members = (1..=highest_id).map(NodeId).filter(is_member).collect();
        act(playground, Action::Members(members));
    }

    for learner in real.nodes.iter().filter(|node| node.is_learner) {
        act(playground, Action::Demote(learner.id));
    }
}

/// Writes the real cluster's data to the twin, skipping keys and values that Kvorum can't store.
fn copy_data(playground: &mut Playground, real: &View) {
    for (key, value) in real.committed.iter().flat_map(|store| store.entries.iter()) {
        if let (Ok(key), Ok(value)) = (Key::new(key.as_str()), Value::new(value.as_str())) {
            let operation = Operation::Write(Command::Set { key, value });
            act(playground, Action::Request { client: ClientId::YOU, operation, via: None });
        }
    }
}

/// Pauses and kills the same nodes as in the real cluster, and cuts the same links.
fn copy_faults(playground: &mut Playground, real: &View) {
    for node in &real.nodes {
        match node.status {
            Status::Running => {}
            Status::Paused => act(playground, Action::Pause(node.id)),
            Status::Down => act(playground, Action::Kill(node.id)),
        }
    }

    for (from, to) in real.cuts.iter().copied() {
        act(playground, Action::Cut { from, to });
    }
}

/// Runs the playground at high speed until `span` of simulated time has passed.
fn fast_forward(playground: &mut Playground, span: Duration) {
    let until = playground.now() + span;
    apply_or_skip(playground, Input::Speed(Speed::new(10_000)));
    while playground.now() < until {
        if playground.apply(Input::Advance(RealTime::from_millis(10))).is_err() {
            break;
        }
    }
}

fn act(playground: &mut Playground, action: Action) {
    apply_or_skip(playground, Input::Act(action));
}

/// Applies an input to the twin. If it's rejected, the setup continues without it.
fn apply_or_skip(playground: &mut Playground, input: Input) {
    let _ = playground.apply(input);
}
