//! Runs the example scripts in the manual, and the library's example program.

use std::path::Path;
use std::process::Command;

use kvorum_course::{CourseFile, check_challenge, check_lesson};
use kvorum_script::Runner;

use crate::files::{documents, read};
use crate::markdown::code_blocks;

#[test]
fn every_example_script_in_the_manual_passes() {
    kvorum_sim::program::install(&kvorum_js::JavaScript);

    let mut count = 0;
    for document in documents() {
        let blocks = code_blocks(&document);
        for (_, script) in blocks.iter().filter(|(language, _)| language == "kvorum") {
            if let Err(error) = Runner::default().run_script(script) {
                panic!("Fix this script in {document}: {error}\n{script}");
            }
            if CourseFile::is_meant(script) {
                assert_valid_course_file(&document, script);
            }
            count += 1;
        }
    }

    assert!(count >= 5, "Found only {count} scripts. Check that their blocks are marked `kvorum`.");
}

/// Asserts that a lesson has no mistakes, or that a challenge can be solved.
fn assert_valid_course_file(document: &str, text: &str) {
    match CourseFile::parse(text) {
        Ok(CourseFile::Lesson(_)) => {
            if let Err(mistakes) = check_lesson(text) {
                panic!("Fix this lesson in {document}: {mistakes}\n{text}");
            }
        }
        Ok(CourseFile::Challenge(challenge)) => {
            if let Err(error) = check_challenge(&challenge) {
                panic!("Fix this challenge in {document}: {error}\n{text}");
            }
        }
        Err(error) => panic!("Fix this lesson or challenge in {document}: {error}\n{text}"),
    }
}

#[test]
fn the_library_reference_quotes_the_example_program() {
    let blocks = code_blocks("docs/reference/library.md");
    let (_, quoted) = blocks
        .iter()
        .find(|(language, _)| language == "rust")
        .expect("Add the example program to docs/reference/library.md.");

    assert!(
        read("examples/kill_the_leader.rs").contains(quoted),
        "Copy examples/kill_the_leader.rs into the first Rust block of docs/reference/library.md."
    );
}

/// Runs one of the programs in `examples/`, and returns what it printed.
fn example_output(name: &str) -> String {
    // Cargo puts examples in a folder next to the binaries.
    let example =
        Path::new(env!("CARGO_BIN_EXE_kvorum-tested")).with_file_name("examples").join(name);

    let output = Command::new(example).output().expect("Run `cargo build --examples` first.");

    assert!(output.status.success(), "Fix examples/{name}.rs: {output:?}");
    String::from_utf8_lossy(&output.stdout).into_owned()
}

#[test]
fn the_script_example_reads_its_key_from_the_new_leader() {
    assert_eq!(example_output("kill_the_leader"), "The new leader says that city is Oslo.\n");
}

#[test]
fn the_fault_example_elects_a_second_leader() {
    assert_eq!(example_output("inject_faults"), "n2 took over after n1 was cut off.\n");
}

#[test]
fn the_transfer_example_prints_its_transaction() {
    let expected = "txn if ada revision 2 if bob revision 2 set ada 70 set bob 30\n";

    assert_eq!(example_output("transfer"), expected);
}

#[test]
fn the_playground_example_opens_the_run_that_it_saved() {
    let expected = "Saved, opened, and rewound the run \"3 nodes, seed 42\".\n";

    assert_eq!(example_output("rewind_and_save"), expected);
}

#[test]
fn the_swarm_example_finds_a_violation() {
    let expected = "Without the election restriction, leader-completeness is violated.\n";

    assert_eq!(example_output("find_a_violation"), expected);
}

#[test]
fn the_raft_example_applies_its_proposal() {
    assert_eq!(example_output("drive_one_node"), "Applied entry 2: hello\n");
}
