//! Chooses a demonstration's stills, by running it on a new cluster as an embedded slide does.

use kvorum_playground::demonstrations::{self, StartError};
use kvorum_playground::director::{Demonstration, seed_with_one_candidate};
use kvorum_playground::view::StoryMove;
use kvorum_playground::{Input, Playground};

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
    let count = playground.view().story.ok_or(StartError::Unavailable)?.count;
    let still = |number, playground: &Playground| Still {
        step: Some(Step { number, count }),
        ..Still::of_moment(playground)
    };

    let mut stills = vec![still(1, playground)];
    for number in 2..=count {
        playground.apply(Input::Story(StoryMove::Next))?;
        // The step is paused at once if its moment has already come. Otherwise, skip to it.
        if playground.is_playing() {
            playground.apply(Input::Story(StoryMove::Next))?;
        }
        stills.push(still(number, playground));
    }
    Ok(stills)
}
