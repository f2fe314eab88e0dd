//! The tutorial of `kvorum test` shows what its commands print.

use std::fs;

use super::{Folder, RAFT};

const TUTORIAL: &str = include_str!("../../../docs/test-your-system/README.md");

/// The lines of the first block of this kind in a text.
fn block<'t>(text: &'t str, kind: &str) -> impl Iterator<Item = &'t str> {
    let lines = text.lines().skip_while(move |line| line.strip_prefix("```") != Some(kind));
    let lines: Vec<_> = lines.skip(1).take_while(|line| *line != "```").collect();
    assert!(!lines.is_empty(), "no block of {kind} in:\n{text}");
    lines.into_iter()
}

/// Runs the first command of a section, and compares its output.
fn follow(folder: &Folder, title: &str, status: i32) {
    let (_, section) = TUTORIAL.split_once(title).expect(title);
    let command = section.lines().find_map(|line| line.strip_prefix("    kvorum "));
    let output = folder.text(command.expect("a command"), status);
    let output = output.replace(env!("CARGO_BIN_EXE_kvorum"), "kvorum");
    let mut printed = output.lines();
    for line in block(section, "text").filter(|line| *line != "…") {
        assert!(printed.any(|it| it == line), "no `{line}` at its place in:\n{output}");
    }
}

#[test]
fn the_tutorial_leads_from_a_mistake_to_ok() {
    let [right, wrong] = ['-', '+'].map(|sign| {
        block(TUTORIAL, "diff").find_map(|it| it.strip_prefix(sign)).expect("a change")
    });
    let folder = Folder::with(&[("raft.js", &RAFT.replace(right, wrong))]);
    follow(&folder, "## 2. Test it", 1);
    fs::write(folder.0.path().join("raft.js"), RAFT).expect("the folder takes files");
    follow(&folder, "## 4. Fix it", 0);
    follow(&folder, "## 5. Test again", 0);
}
