//! `kvorum dump` and `kvorum load`: the data of a store, as one JSON object a line.

mod client;
mod dump;
mod lines;
mod load;

pub(super) use dump::dump;
pub(super) use load::load;
