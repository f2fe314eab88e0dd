//! The demonstrations that a lecturer shows with one click, or puts on a slide.
//!
//! A classic demonstration is only a few opening actions, which the playground performs. One with
//! clients follows a *plot*:
//!
//! - `plots.rs` has the steps, and `stage.rs` the questions that they ask about the cluster.
//! - `player.rs` leads through a plot, and `place.rs` continues one when its run is reopened.
//!
//! `steps.rs` divides the classic demonstrations, and any other run, into steps for a slide.

mod place;
mod player;
mod plots;
mod stage;
mod steps;

use kvorum_playground::Playground;
use kvorum_playground::demonstrations::{self as classics, StartError};
use kvorum_playground::director::Demonstration;

pub use self::place::{has_place, place, resume};
pub use self::player::{Move, Page, apply, can_start_plot, destination, page, running};
use self::plots::Plot;
pub use self::steps::{IDS, id, named, rehearse, step_count, steps, stops_of_run};

/// Performs a demonstration's opening actions as a single undo step.
pub fn start(playground: &mut Playground, demonstration: Demonstration) -> Result<(), StartError> {
    let Some(plot) = Plot::of(demonstration) else {
        return classics::start(playground, demonstration);
    };

    playground.apply_steps(|playground| {
        if !can_start_plot(playground) {
            return Err(StartError::Unavailable);
        }
        Ok(player::start(playground, plot)?)
    })
}
