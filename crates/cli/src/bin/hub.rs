//! The CLI under its alias `hub`, for the development commands and `cargo run --bin hub`.

use std::process::ExitCode;

use kvorum_cli::{BinaryName, main as carry_out};

fn main() -> ExitCode {
    carry_out(BinaryName::Hub, &[])
}
