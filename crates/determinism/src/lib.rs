//! The sources of time, chance and order from which every run is made.
//!
//! A run of Kvorum must repeat bit for bit, natively and in a browser, so that a link or a seed can
//! reproduce it. Therefore no simulated code reads the system's clock, asks it for random numbers,
//! or iterates over a hash map; clippy refuses all three. It uses [`time`], [`rng`] and [`sorted`]
//! instead. [`digest`] reduces a state to one number, by which two runs are compared. [`bounded`]
//! limits the memory of a long run by counts, so every machine forgets the same items.

pub mod bounded;
pub mod digest;
pub mod rng;
pub mod sorted;
pub mod time;
