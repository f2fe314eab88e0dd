//! The parts of [`Playground::apply`](super::Playground::apply), grouped by the subject of the input.
//!
//! | parts | what they do |
//! |---|---|
//! | `navigation`, `automatic_speed`, `remarks` | seek, switch branches, choose the speed, and report the result |
//! | `runs`, `working` | create, open and store runs, and drive the long-running job |
//! | `console`, `script_run`, `following` | execute typed lines, scripts and the commands of a lesson |
//! | `asking`, `comparing` | find causes and differences |
//! | `outside`, `mirror` | take requests from outside, and mirror another playground |

pub(super) mod automatic_speed;
mod comparison;
pub(super) mod console;
mod explanations;
mod job_control;
mod lesson_commands;
pub(super) mod mirror;
mod navigation;
pub(super) mod outside;
pub(super) mod programs;
mod remarks;
pub(super) mod runs;
pub(super) mod script_run;
