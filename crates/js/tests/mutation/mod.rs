//! Support for mutation testing, shared by the tests and `cargo xtask mutations`. A *mutant* is a
//! correct program with one small change, which Kvorum should detect unless it's harmless.
//!
//! Start at `mutator.rs`, which generates the mutants from a program's tokens (`tokens.rs`) and
//! statements (`statements.rs`). `subjects.rs` lists the programs to mutate, `grading.rs` runs an
//! exercise's trials on a mutant, and `survivors.txt` explains each mutant that goes undetected.

pub(crate) mod grading;
pub(crate) mod mutator;
mod statements;
pub(crate) mod subjects;
pub(crate) mod survivors;
mod tokens;
