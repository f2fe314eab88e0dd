//! Divides runs and classic demonstrations into steps, so that a slide can go through them.
//!
//! The steps are given as *stops*: the first step plays from the first stop to the second, and so
//! on. A step begins with the actions of one instant, and ends just before the next ones.

use kvorum_determinism::time::{RealTime, Time};
use kvorum_playground::demonstrations::{StartError, is_settled, next_step, start};
use kvorum_playground::director::{Demonstration, Guidance, Suggestion};
use kvorum_playground::{Input, Playground, Problem, Speed, Spot};
use kvorum_script::recording::{Recording, RunPosition};
use kvorum_sim::cluster::Action;

use super::plots::Plot;

/// The demonstrations that can start on a new cluster, by their names in URLs.
pub const IDS: [(&str, Demonstration); 6] = [
    ("two-leaders", Demonstration::TwoLeaders),
    ("lost-write", Demonstration::LostWrite),
    ("rising-terms", Demonstration::RisingTerms),
    ("lost-update", Demonstration::LostUpdate),
    ("frozen-holder", Demonstration::FrozenHolder),
    ("half-transfer", Demonstration::HalfTransfer),
];

/// A rehearsal looks at the cluster after each of these, and gives up on a step after ten minutes.
const GLANCE: RealTime = RealTime::from_millis(100);
const MAX_GLANCES: u32 = 6_000;

/// More than any classic demonstration has.
const MAX_SUGGESTIONS: usize = 8;

/// The demonstration's name in URLs. A variation has the name of the classic that it varies.
pub fn id(demonstration: Demonstration) -> &'static str {
    let entry = IDS.iter().find(|(_, known)| *known == demonstration.classic());
    entry.map_or("", |(id, _)| id)
}

pub fn named(id: &str) -> Option<Demonstration> {
    IDS.iter().find(|(known, _)| *known == id).map(|(_, demonstration)| *demonstration)
}

/// How many steps the demonstration has on a slide.
pub fn steps(demonstration: Demonstration) -> usize {
    match demonstration {
        Demonstration::TwoLeaders | Demonstration::ReplaySplit => 6,
        Demonstration::LostWrite => 5,
        Demonstration::RisingTerms | Demonstration::WithoutPreVote => 3,
        _ => Plot::of(demonstration).map_or(0, |plot| plot.steps.len()),
    }
}

/// The position before each instant's actions. Those at time zero only set up the cluster.
fn positions_before_actions(recording: &Recording) -> Vec<RunPosition> {
    let mut positions = Vec::new();
    let mut previous_time = Time::ZERO;
    for (done, action) in recording.actions.iter().enumerate() {
        if action.when.at > previous_time {
            positions.push(RunPosition { instant: action.when, done });
        }
        previous_time = action.when.at;
    }
    positions
}

/// How many steps [`stops_of_run`] divides this recording into.
pub fn step_count(recording: &Recording) -> usize {
    positions_before_actions(recording).len() + 1
}

/// Returns the stops of the current branch, and leaves the playground at the last one.
pub fn stops_of_run(playground: &mut Playground) -> Result<Vec<Spot>, Problem> {
    playground.apply_and_finish(Input::Seek(Time::ZERO))?;
    let first = playground.spot();
    playground.apply_and_finish(Input::SeekEnd)?;

    let positions = positions_before_actions(playground.recording());
    let mut stops = vec![first];
    stops.extend(positions.into_iter().map(|position| Spot { position, ..first }));
    stops.push(playground.spot());
    Ok(stops)
}

/// Gives one of [`Demonstration::CLASSICS`] on a new cluster, as a lecturer would who follows *Try
/// next*, and returns its stops. The first step just shows the healthy cluster.
pub fn rehearse(
    playground: &mut Playground,
    demonstration: Demonstration,
) -> Result<Vec<Spot>, StartError> {
    playground.apply(Input::Speed(Speed::Automatic))?;
    play_until_settled(playground)?;
    playground.apply(Input::Console("set city Oslo".into()))?;
    play_until_settled(playground)?;

    let mut stops = vec![playground.spot(); 2];
    start(playground, demonstration)?;
    for _ in 0..MAX_SUGGESTIONS {
        play_until_settled(playground)?;
        stops.push(playground.spot());

        let Some(Guidance::Suggest(Suggestion::Act(_, actions))) = next_step(playground) else {
            break;
        };
        // The last suggestion only turns an extension back on, for whatever comes next.
        if matches!(actions[..], [Action::Rule { .. }]) {
            break;
        }
        playground.apply(Input::Together(actions))?;
    }
    Ok(stops)
}

fn play_until_settled(playground: &mut Playground) -> Result<(), StartError> {
    playground.apply(Input::Play)?;
    for _ in 0..MAX_GLANCES {
        playground.apply(Input::Advance(GLANCE))?;
        if is_settled(playground) {
            return Ok(());
        }
    }
    Err(StartError::Unavailable)
}
