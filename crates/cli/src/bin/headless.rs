//! The `headless` alias of the CLI, which provides commands that don't need a browser or a server.
//! You can run it with `cargo run --bin headless`.

use std::process::ExitCode;

use kvorum_cli::BinaryName;

fn main() -> ExitCode {
    kvorum_cli::main(BinaryName::Headless, &[])
}
