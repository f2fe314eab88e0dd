//! The views that replace the stage: data, logs, space-time, clients, charts, differences.

pub(crate) mod charts;
pub(crate) mod clients;
pub(crate) mod data;
pub(crate) mod difference;
pub(crate) mod spacetime;
