//! The implementation of [`Playground`](super::Playground).
//!
//! These modules each own a piece of its state, and can't access the rest:
//!
//! | Module | State |
//! |---|---|
//! | `context` | The current run, with its job results, comparison, and permission |
//! | `console` | Printed lines, pending requests, and the running script |
//! | `mirror` | The position of the playground being mirrored |
//! | `outside` | Requests from HTTP clients and classes |
//! | `programs` | The effect of editing a program |
//! | `remarks` | Feedback on the user's latest input |
//!
//! These modules handle the inputs, which usually affect several of those pieces:
//!
//! | Module | Handles |
//! |---|---|
//! | `actions` | Acting on the cluster, in the present or the past |
//! | `by_hand` | Acting while all timers and messages are on hold |
//! | `chain` | Discarding old history by starting a new run from a checkpoint |
//! | `commands` | Console lines, scripts, and lesson commands |
//! | `comparing` | Showing the source's comparison or pin in a mirror |
//! | `conductor` | Being led through a run from outside |
//! | `following` | Staying in sync with another playground that has the same run |
//! | `job_control` | Explanations, bisections, and reruns |
//! | `navigation` | Seeking and branching |
//! | `playing` | Advancing as real time passes |
//! | `runs` | Creating, opening, saving, and mirroring runs |
//! | `serving` | Sending external requests |
//! | `stepping` | Advancing by a single event |

mod actions;
pub(super) mod by_hand;
pub(super) mod chain;
mod commands;
mod comparing;
pub(super) mod conductor;
pub(super) mod console;
pub(super) mod context;
pub(super) mod following;
pub(super) mod job_control;
pub(super) mod mirror;
mod navigation;
pub(super) mod outside;
mod playing;
pub(super) mod programs;
pub(super) mod remarks;
pub(super) mod runs;
mod serving;
mod stepping;
