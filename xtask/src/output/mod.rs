//! Prints the progress of a task: its numbered steps, and the output of commands that run in
//! parallel.

pub(crate) mod prefix;
pub(crate) mod steps;
