//! Deterministic time, random numbers, and collections for the simulator.
//!
//! A link or a seed can reproduce a run only if the simulation comes out exactly the same every
//! time, both natively and in a browser. Simulated code must therefore never read the system clock,
//! ask the system for random numbers, or iterate over a hash map. Clippy is configured to reject
//! the system clock and hash maps. Use these modules instead:
//!
//! * [`time`] defines simulated instants and durations.
//! * [`rng`] generates random numbers from a seed.
//! * [`sorted`] provides maps and sets that iterate in sorted order.
//! * [`digest`] hashes a state down to a single number so that two runs can be compared.
//! * [`bounded`] limits how much memory a long run uses. The limits are item counts, so every
//!   machine discards the same items.
//!
//! [`text`] formats counts and lists, shortens long text, and corrects typos. It lives here because
//! this is the only crate that all of its users share.

pub mod bounded;
pub mod digest;
pub mod rng;
pub mod sorted;
pub mod text;
pub mod time;
