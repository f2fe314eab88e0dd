//! Manages what a cluster needs from the operating system: child processes, temporary folders, and
//! Ctrl-C.

pub mod interrupt;
pub mod platform;
pub mod scratch;
pub mod supervisor;
