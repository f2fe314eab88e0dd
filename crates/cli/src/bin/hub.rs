//! The `hub` alias of the CLI, which starts the Kvorum server. The development commands use this
//! binary, and you can also run it with `cargo run --bin hub`.

use std::process::ExitCode;

use kvorum_cli::BinaryName;

fn main() -> ExitCode {
    kvorum_cli::main(BinaryName::Hub, &[])
}
