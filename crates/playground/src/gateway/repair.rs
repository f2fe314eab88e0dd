//! `POST /repair`, which ends all of a simulated cluster's faults and experiments without needing
//! the app.

use kvorum_api::{ApiResponse, ResponseBody};
use kvorum_raft::{Rule, Settings};
use kvorum_sim::cluster::{Action, Cluster, Hold, Link, Timing};

use crate::{Input, Playground, Problem};

/// The actions that stop the workload, random faults, and held messages, and reset Raft's rules.
fn actions_to_end_experiments(cluster: &Cluster) -> Vec<Action> {
    let mut actions = Vec::new();
    if cluster.workload().is_some() {
        actions.push(Action::Clients(None));
    }
    if cluster.chaos().is_some() {
        actions.push(Action::Chaos(None));
    }
    if cluster.hold() != Hold::Off {
        actions.push(Action::Hold(Hold::Off));
    }

    for rule in Rule::TABLE.into_iter().map(|about| about.rule) {
        if cluster.settings().rules.on(rule) != rule.on_by_default() {
            actions.push(Action::Rule { rule, on: rule.on_by_default() });
        }
    }
    actions
}

/// The election timeout and heartbeat interval in `settings`.
fn timing_of(settings: &Settings) -> Timing {
    Timing {
        election: Some((settings.election_timeout_min, settings.election_timeout_max)),
        heartbeat: Some(settings.heartbeat_interval),
        ..Timing::default()
    }
}

/// The actions that make the cluster work like a new one. They don't bring back any lost data.
pub fn repair_actions(playground: &Playground) -> Vec<Action> {
    let cluster = playground.cluster();
    let mut actions = actions_to_end_experiments(cluster);
    actions.extend(playground.repairs());

    if *cluster.network().default_link() != Link::default() {
        actions.push(Action::Network(Link::default().into()));
    }

    let default_timing = timing_of(&Settings::of(cluster.simulation_version()));
    if timing_of(cluster.settings()) != default_timing {
        actions.push(Action::Timing(default_timing));
    }
    actions
}

/// Whether an experiment that can change or lose keys is in progress.
pub fn has_experiment(playground: &Playground) -> bool {
    !actions_to_end_experiments(playground.cluster()).is_empty()
}

/// Returns a sentence that suggests `POST /repair` and lists what it would do, or `None` if there's
/// nothing to repair.
pub fn repair_advice(playground: &Playground) -> Option<String> {
    let lines: Vec<String> = repair_actions(playground).iter().map(Action::to_string).collect();
    if lines.is_empty() {
        return None;
    }
    Some(format!("To fix this, send POST /repair, which will run: {}.", lines.join(", ")))
}

/// Repairs the cluster, and responds with the actions that were performed.
pub(super) fn repair(playground: &mut Playground) -> ApiResponse {
    if playground.is_past() {
        return ApiResponse::unavailable(Problem::ShowsPast.to_string());
    }

    let count_before = playground.recording().actions.len();
    if let Err(problem) = playground.apply(Input::Together(repair_actions(playground))) {
        return ApiResponse::unavailable(problem.to_string());
    }

    let performed = playground.recording().actions.iter().skip(count_before);
    ResponseBody::Repaired(performed.map(|timed| timed.action.to_string()).collect()).into()
}
