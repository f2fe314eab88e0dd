//! The tutorial of `kvorum test` shows what its commands print.

use std::fs;

use super::{Folder, RAFT};

const TUTORIAL: &str = include_str!("../../../docs/test-your-system/README.md");

/// Returns the lines of the first fenced code block whose language is `kind`.
fn code_block<'t>(text: &'t str, kind: &str) -> impl Iterator<Item = &'t str> {
    let lines = text.lines().skip_while(move |line| line.strip_prefix("```") != Some(kind));
    let lines: Vec<_> = lines.skip(1).take_while(|line| *line != "```").collect();
    assert!(!lines.is_empty(), "no block of {kind} in:\n{text}");
    lines.into_iter()
}

/// Runs the first command of a section, and checks that it prints the section's lines in order.
fn assert_section_matches(folder: &Folder, title: &str, status: i32) {
    let (_, section) = TUTORIAL.split_once(title).expect(title);
    let command = section.lines().find_map(|line| line.strip_prefix("    kvorum "));
    let output = folder.stdout(command.expect("a command"), status);
    let output = output.replace(env!("CARGO_BIN_EXE_kvorum-tested"), "kvorum");

    let mut printed = output.lines();
    for line in code_block(section, "text").filter(|line| *line != "…") {
        assert!(printed.any(|it| it == line), "no `{line}` at its place in:\n{output}");
    }
}

#[test]
fn the_tutorials_commands_print_the_output_that_it_shows() {
    // The tutorial's diff introduces a bug by replacing one line.
    let [right, wrong] = ['-', '+'].map(|sign| {
        code_block(TUTORIAL, "diff").find_map(|it| it.strip_prefix(sign)).expect("a change")
    });

    let folder = Folder::with_files(&[("raft.js", &RAFT.replace(right, wrong))]);
    assert_section_matches(&folder, "## 2. Test it", 1);

    // Restore the correct program.
    fs::write(folder.0.path().join("raft.js"), RAFT).expect("the folder takes files");
    assert_section_matches(&folder, "## 4. Fix it", 0);
    assert_section_matches(&folder, "## 5. Test again", 0);
}
