//! The parts of the UI state that need a browser or are derived from the playground.

pub(crate) mod appearance;
pub(crate) mod focus;
pub(crate) mod in_class;
pub(crate) mod kept_run;
pub(crate) mod narrator;
pub(crate) mod snapshot;
pub(crate) mod sounds;
