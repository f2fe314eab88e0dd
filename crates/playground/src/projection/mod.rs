//! Projects a cluster's state to the plain data of [`view`](super::view).

pub mod cluster;
pub(crate) mod difference;
pub(crate) mod inspection;
pub(crate) mod motion;
pub(crate) mod program;
pub mod request_trace;
pub mod rules;

pub use difference::DiffBase;
