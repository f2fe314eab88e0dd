//! The `headless` alias of the CLI, which provides commands that don't need a browser or a server.
//! You can run it with `cargo run --bin headless`.

use std::process::ExitCode;

use kvorum_cli::{BinaryName, main as carry_out};

fn main() -> ExitCode {
    carry_out(BinaryName::Headless, &[])
}
