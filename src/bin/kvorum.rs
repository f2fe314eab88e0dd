//! The program `kvorum`, with the page inside. `crates/cli/src` has its commands, `build.rs`
//! decides when there is a page.

// `wasm-pack test` builds every binary for WebAssembly, where this one is empty.
#![cfg_attr(target_arch = "wasm32", no_main)]
#![cfg(any(unix, windows))]

use std::process::ExitCode;

use kvorum_cli::{BinaryName, main as carry_out};

fn main() -> ExitCode {
    carry_out(BinaryName::called(), include_bytes!(env!("KVORUM_PAGE")))
}
