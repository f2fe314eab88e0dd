//! The parts of the UI state that need a browser or are derived from the playground.

pub(crate) mod appearance;
pub(crate) mod class_state;
pub(crate) mod focus;
pub(crate) mod narrator;
pub(crate) mod saved_run;
pub(crate) mod snapshot;
pub(crate) mod sounds;
