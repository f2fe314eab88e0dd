//! Checks that programs written for earlier releases of the public library still compile and work.
//!
//! The `offered_` modules are generated lists of what the library offered on each date. Don't edit
//! them.

#[rustfmt::skip]
#[allow(clippy::all, reason = "a generated list of paths")]
mod offered_2026_12_26;
#[rustfmt::skip]
#[allow(clippy::all, reason = "a generated list of paths")]
mod offered_2026_12_29;
mod sample_program;
