//! The program `kvorum`, with the page inside. `hub/src/program` has its commands, `build.rs` decides when there is a page.

use std::process::ExitCode;

use hub::program::{Name, main as carry_out};

fn main() -> ExitCode {
    carry_out(Name::called(), include_bytes!(env!("KVORUM_PAGE")))
}
