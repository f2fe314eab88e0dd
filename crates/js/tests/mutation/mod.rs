//! Mechanical mutations of programs, for the tests of mutants and for `cargo xtask mutations`.
//!
//! `mutator.rs` makes the mutants from the tokens (`tokens.rs`) and statements (`statements.rs`) of
//! a program. `subjects.rs` has the programs that are mutated, and `survivors.txt` the reason for
//! each mutant that passes.

pub(crate) mod grading;
pub(crate) mod mutator;
mod statements;
pub(crate) mod subjects;
pub(crate) mod survivors;
mod tokens;
