//! The app's optional features, with one folder for each.
//!
//! You don't need any of them to add and kill nodes or to set and get keys. That code is in
//! [`crate::cluster`].

pub(crate) mod blackboard;
pub(crate) mod class;
pub(crate) mod code;
pub(crate) mod course;
pub(crate) mod details;
pub(crate) mod diagrams;
pub(crate) mod explore;
pub(crate) mod observed;
pub(crate) mod practice;
pub(crate) mod programs;
pub(crate) mod runs;
pub(crate) mod search;
pub(crate) mod shared;
pub(crate) mod timeline;
