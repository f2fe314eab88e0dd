//! Computes where things are drawn: the cards of the cluster view, the paths of messages, the sides
//! of a partition, and the axes of the diagrams. It also defines the shapes of the signs.
//!
//! Nothing here needs a browser, so it can be built and tested natively.

mod arch;
pub mod axis;
pub mod client_row;
pub mod clients;
mod frame;
pub mod layout;
pub mod lesson_clients;
pub mod log_panel;
pub mod message_path;
pub mod operations;
pub mod partition_line;
pub mod plots;
mod ring;
mod route;
pub mod scale;
pub mod sides;
pub mod signs;
pub mod slide;
pub mod spacetime;
pub mod span;
pub mod squeeze;
#[cfg(test)]
mod sweep_tests;
#[cfg(test)]
mod tests;

/// The x and y coordinates of a point. The y axis points down.
pub type Point = (f64, f64);
