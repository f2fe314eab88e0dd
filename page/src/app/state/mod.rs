//! The parts of the UI state that need a browser or are derived from the playground.

pub mod appearance;
pub mod focus;
pub mod in_class;
pub mod kept_run;
pub mod narrator;
pub mod snapshot;
pub mod sounds;
