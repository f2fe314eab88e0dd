//! Checks the example program in `docs/reference/library.md`.

use std::path::Path;
use std::process::Command;

use super::made::{blocks, read};

#[test]
fn the_manual_shows_the_example_program() {
    let blocks = blocks("docs/reference/library.md");
    let (_, shown) = blocks.iter().find(|(language, _)| language == "rust").unwrap();

    assert!(read("examples/kill_the_leader.rs").contains(shown), "copy it into the manual");
}

#[test]
fn the_example_program_reads_its_key_from_the_new_leader() {
    // Cargo puts examples in a folder next to the binaries.
    let example =
        Path::new(env!("CARGO_BIN_EXE_kvorum")).with_file_name("examples/kill_the_leader");

    let output = Command::new(example).output().expect("run `cargo build --examples` first");

    assert!(output.status.success(), "{output:?}");
    assert_eq!(String::from_utf8_lossy(&output.stdout), "The new leader says that city is Oslo.\n");
}
