//! Generates random numbers that, unlike the simulation's, don't depend on a seed.

use crate::browser::clock;

/// Returns a random number, falling back on the clock if the browser can't provide one.
pub(crate) fn number() -> u64 {
    getrandom::u64().unwrap_or_else(|_| clock::now_ms().to_bits())
}

/// Returns a random seed that's short enough to say aloud.
pub(crate) fn seed() -> u64 {
    number() % 1_000_000
}

/// Returns 16 random hexadecimal digits for use as a unique ID.
pub(crate) fn id() -> String {
    format!("{:016x}", number())
}
