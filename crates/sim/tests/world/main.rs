//! The simulated world from outside: every schedule of a small cluster, and nodes that run a
//! program.

mod exploration;
mod programs;
