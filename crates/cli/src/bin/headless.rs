//! The CLI under its alias `headless`, for `cargo run --bin headless`.

use std::process::ExitCode;

use kvorum_cli::{Name, main as carry_out};

fn main() -> ExitCode {
    carry_out(Name::Headless, &[])
}
