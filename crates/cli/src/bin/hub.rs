//! The program by its earlier name, for the development commands and `cargo run --package hub`.

use std::process::ExitCode;

use kvorum_cli::{Name, main as carry_out};

fn main() -> ExitCode {
    carry_out(Name::Hub, &[])
}
