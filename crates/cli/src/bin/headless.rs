//! The CLI under its alias `headless`, for `cargo run --bin headless`.

use std::process::ExitCode;

use kvorum_cli::{BinaryName, main as carry_out};

fn main() -> ExitCode {
    carry_out(BinaryName::Headless, &[])
}
