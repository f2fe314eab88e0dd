//! Test cases that run in more than one test program, for example both natively and in a browser,
//! or on several Raft implementations. The `#[test]` functions that call them are in those programs.

#[cfg(any(unix, windows))]
pub mod incidents;
#[cfg(any(unix, windows))]
pub mod lessons;
pub mod recorded;
