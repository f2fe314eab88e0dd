//! The parts of the model that only a feature needs. Add, kill, set, and get work without them.
//!
//! A feature with a `state` module knows nothing about the rest of the app there. Its `update`
//! function returns requests, which the feature's `mod.rs` carries out.

pub(crate) mod blackboard;
pub(crate) mod class;
pub(crate) mod editor;
pub(crate) mod homework;
pub(crate) mod observed;
pub(crate) mod practice;
pub(crate) mod programs;
pub(crate) mod second_window;
pub(crate) mod slide;
pub(crate) mod student;
