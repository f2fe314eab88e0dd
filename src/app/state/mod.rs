//! The states of the page that need a browser, or that are made again from the playground.

pub mod appearance;
pub mod focus;
pub mod in_class;
pub mod kept_run;
pub mod narrator;
pub mod snapshot;
pub mod sounds;
