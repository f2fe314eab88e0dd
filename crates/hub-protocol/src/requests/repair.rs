//! `POST /repair`, which ends all faults and experiments of a simulated cluster without a page.

use kvorum_playground::{Input, Playground, Problem, ServedStore};
use kvorum_raft::{Rule, Settings};
use kvorum_script::CurlAnswer;
use kvorum_sim::cluster::{Action, Cluster, Hold, Link, Timing};
use serde_json::json;

/// The actions that end a workload, random faults, a hold, and switched rules.
fn ends_of_experiments(cluster: &Cluster) -> Vec<Action> {
    let ends = [
        cluster.workload().map(|_| Action::Clients(None)),
        cluster.chaos().map(|_| Action::Chaos(None)),
        (cluster.hold() != Hold::Off).then(|| Hold::Off.action()),
    ];
    let rules = Rule::TABLE.into_iter().map(|about| about.rule);
    let switched = rules.filter(|rule| cluster.settings().rules.on(*rule) != rule.on_by_default());
    let resets = switched.map(|rule| Action::Rule { rule, on: rule.on_by_default() });
    ends.into_iter().flatten().chain(resets).collect()
}

fn timing(settings: &Settings) -> Timing {
    Timing {
        election: Some((settings.election_timeout_min, settings.election_timeout_max)),
        heartbeat: Some(settings.heartbeat_interval),
        ..Timing::default()
    }
}

/// The actions after which the cluster works like a new one. No lost data comes back.
pub(crate) fn repairs(playground: &Playground) -> Vec<Action> {
    let cluster = playground.cluster();
    let mut actions = ends_of_experiments(cluster);
    actions.extend(playground.repairs());
    if *cluster.network().default_link() != Link::default() {
        actions.push(Action::Network(Link::default().into()));
    }
    let usual = timing(&Settings::of(cluster.behavior()));
    if timing(cluster.settings()) != usual {
        actions.push(Action::Timing(usual));
    }
    actions
}

/// Whether an experiment goes on that can change or lose keys.
pub fn has_experiment(playground: &Playground) -> bool {
    !ends_of_experiments(playground.cluster()).is_empty()
}

/// A sentence that names the request and its effect; `None` if there is nothing to repair.
pub fn repair_advice(playground: &Playground) -> Option<String> {
    let lines: Vec<String> = repairs(playground).iter().map(Action::to_string).collect();
    (!lines.is_empty())
        .then(|| format!("To fix this, send POST /repair, which will run: {}.", lines.join(", ")))
}

pub(crate) fn repair(playground: &mut Playground) -> CurlAnswer {
    if playground.is_past() {
        return CurlAnswer::unavailable(Problem::ShowsPast.to_string());
    }
    let before = playground.recording().actions.len();
    if let Err(problem) = playground.apply(Input::Together(repairs(playground))) {
        return CurlAnswer::unavailable(problem.to_string());
    }
    let done = playground.recording().actions.iter().skip(before);
    let done: Vec<String> = done.map(|timed| timed.action.to_string()).collect();
    CurlAnswer { status: 200, body: json!({ "status": "success", "done": done }).to_string() }
}
