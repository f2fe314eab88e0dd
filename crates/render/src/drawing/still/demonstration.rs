//! Chooses a demonstration's stills, by running it on a new cluster as an embedded slide does.

use kvorum_playground::demonstrations::{self, StartError};
use kvorum_playground::director::{Demonstration, seed_with_one_candidate};
use kvorum_playground::view::StoryMove;
use kvorum_playground::{Input, Playground};

use super::{Step, Still};

/// An embedded demonstration has a cluster of this size too.
const NODE_COUNT: u32 = 5;

/// Runs a demonstration, and returns a still of each step.
pub fn demonstration_stills(demonstration: Demonstration) -> Result<Vec<Still>, StartError> {
    let mut playground = Playground::new(NODE_COUNT, seed_with_one_candidate(NODE_COUNT, 1));
    let moments = if Demonstration::OF_CLIENTS.contains(&demonstration) {
        story_moments(demonstration, &mut playground)?
    } else {
        classic_moments(demonstration, &mut playground)?
    };

    let count = moments.len();
    let to_step =
        |(number, moment)| Still { step: Some(Step { number, count }), has_logs: true, ..moment };
    Ok((1..).zip(moments).map(to_step).collect())
}

fn story_moments(
    demonstration: Demonstration,
    playground: &mut Playground,
) -> Result<Vec<Still>, StartError> {
    demonstrations::start(playground, demonstration)?;
    let step_count = playground.view().story.ok_or(StartError::Unavailable)?.count;

    let mut moments = vec![Still::of_moment(playground)];
    while moments.len() < step_count {
        playground.apply(Input::Story(StoryMove::Next))?;
        // The step is paused at once if its moment has already come. Otherwise, skip to it.
        if playground.is_playing() {
            playground.apply(Input::Story(StoryMove::Next))?;
        }
        moments.push(Still::of_moment(playground));
    }
    Ok(moments)
}

fn classic_moments(
    demonstration: Demonstration,
    playground: &mut Playground,
) -> Result<Vec<Still>, StartError> {
    let stops = demonstrations::rehearse(playground, demonstration)?;

    let mut moments = Vec::new();
    for [start, end] in stops.array_windows() {
        playground.apply_and_finish(Input::Return(*start))?;
        playground.play_to(*end);
        playground.skip_to_stop();
        moments.push(Still::of_moment(playground));
    }
    Ok(moments)
}
