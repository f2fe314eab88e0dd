//! Chooses a run's stills, by playing its steps as an embedded slide does.

use std::ops::RangeInclusive;

use kvorum_course::demonstrations;
use kvorum_playground::{Input, Playground, Problem, Spot};
use kvorum_render::format::words::NO_CAPTION;

use super::{Step, Still, Text};

/// Returns a still of each of these steps of the current branch. The first step is the run's start,
/// and each other one is an action with its consequences. Too high a number means the last step.
pub fn run_stills(
    playground: &mut Playground,
    steps: &RangeInclusive<usize>,
) -> Result<Vec<Still>, Problem> {
    let stops = demonstrations::stops_of_run(playground)?;
    stills_at_stops(playground, &stops, steps)
}

/// Plays these steps and returns a still of the end of each. Step number `n` plays from
/// `stops[n - 1]` to `stops[n]`.
pub(super) fn stills_at_stops(
    playground: &mut Playground,
    stops: &[Spot],
    steps: &RangeInclusive<usize>,
) -> Result<Vec<Still>, Problem> {
    let count = stops.len() - 1;
    let [first, last] = [*steps.start(), *steps.end()].map(|number| number.clamp(1, count));

    let mut stills = Vec::new();
    for number in first..=last {
        // A jump makes the captions start afresh, and replays the run from a keyframe.
        let start = stops[number - 1];
        if playground.spot() != start {
            playground.apply_and_finish(Input::Return(start))?;
        }
        playground.play_to(stops[number]);
        playground.skip_to_stop();

        let mut still =
            Still { step: Some(Step { number, count }), ..Still::of_moment(playground) };
        if let Text::Caption(caption) = &mut still.text
            && caption.is_empty()
        {
            caption.push_str(NO_CAPTION);
        }
        stills.push(still);
    }
    Ok(stills)
}
