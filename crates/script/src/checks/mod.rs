//! Checks the conditions of `expect` and `wait` commands against a simulated run.

pub(crate) mod claim;
pub(crate) mod expect;
pub(crate) mod wait;
