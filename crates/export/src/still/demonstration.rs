//! Chooses a demonstration's stills, by running it on a new cluster as an embedded slide does.

use kvorum_course::demonstrations::{self, Move, Page};
use kvorum_playground::Playground;
use kvorum_playground::demonstrations::StartError;
use kvorum_playground::director::{Demonstration, seed_with_one_candidate};

use super::run::stills_at_stops;
use super::{Step, Still};

/// An embedded demonstration has a cluster of this size too.
const NODE_COUNT: u32 = 5;

/// Runs a demonstration, and returns a still of each step.
pub fn demonstration_stills(demonstration: Demonstration) -> Result<Vec<Still>, StartError> {
    let mut playground = Playground::new(NODE_COUNT, seed_with_one_candidate(NODE_COUNT, 1));
    let mut stills = if Demonstration::OF_CLIENTS.contains(&demonstration) {
        story_stills(demonstration, &mut playground)?
    } else {
        let stops = demonstrations::rehearse(&mut playground, demonstration)?;
        stills_at_stops(&mut playground, &stops, &(1..=usize::MAX))?
    };

    for still in &mut stills {
        still.has_logs = true;
    }
    Ok(stills)
}

fn story_stills(
    demonstration: Demonstration,
    playground: &mut Playground,
) -> Result<Vec<Still>, StartError> {
    demonstrations::start(playground, demonstration)?;

    let mut stills = Vec::new();
    while let Some(Page { number, count, .. }) = demonstrations::page(playground) {
        // A step pauses at its moment. Until then, *Next* skips to that moment.
        if !playground.is_playing() {
            let step = Some(Step { number, count });
            stills.push(Still { step, ..Still::of_moment(playground) });
        }
        demonstrations::apply(playground, Move::Next)?;
    }
    Ok(stills)
}
