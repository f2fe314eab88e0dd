//! The parts of [`Playground::apply`](super::Playground::apply), by what an input is about.
//!
//! | parts | what they do |
//! |---|---|
//! | `navigation`, `automatic_speed`, `remarks` | go through time and to other branches, and say what came of it |
//! | `runs`, `working` | begin, open and write runs, and go on with the job that takes a while |
//! | `console`, `script_run`, `following` | follow typed lines, scripts and the commands of a lesson |
//! | `asking`, `comparing` | find reasons and differences |
//! | `outside`, `mirror` | take requests from outside, and show what another playground does |

mod asking;
pub(super) mod automatic_speed;
mod comparing;
pub(super) mod console;
mod following;
pub(super) mod mirror;
mod navigation;
pub(super) mod outside;
pub(super) mod programs;
mod remarks;
pub(super) mod runs;
pub(super) mod script_run;
mod working;
