//! Records what a program does during a step: which lines run, which expressions they evaluate, and
//! what they change.

pub(crate) mod evaluations;
pub(crate) mod line_counts;
pub(crate) mod steps;
