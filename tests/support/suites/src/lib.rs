//! Test cases that run in more than one test program, for example both natively and in a browser,
//! or on several Raft implementations. Those programs have the `#[test]` functions that call them.

#[cfg(any(unix, windows))]
pub mod incidents;
#[cfg(any(unix, windows))]
pub mod lessons;
pub mod recorded;
