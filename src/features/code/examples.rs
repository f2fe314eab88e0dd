//! Recognizes the example that a program was made from.

use std::collections::BTreeSet;

use kvorum_course::{Protocol, Weakness};
use kvorum_playground::tidy;
use kvorum_script::examples::{EXAMPLES, Example};

/// The example with exactly this text.
pub(super) fn unchanged(text: &str) -> Option<&'static Example> {
    EXAMPLES.iter().find(|example| example.text == text)
}

/// The example from which a program was made: it still has half of that example's longer lines. A
/// line that the first example has too doesn't count as a sign of another one.
pub(super) fn origin(text: &str) -> Option<&'static Example> {
    let [first, others @ ..] = &EXAMPLES;
    let (own, usual) = (longer_lines(text), longer_lines(first.text));
    let resembles = |example: &&Example| {
        let lines = longer_lines(example.text);
        2 * lines.intersection(&own).count() >= lines.len()
    };
    let has_sign = |example: &&Example| {
        longer_lines(example.text).difference(&usual).any(|line| own.contains(line))
    };
    others.iter().filter(has_sign).chain([first]).find(resembles)
}

/// The classic failure of the protocol that a program was made from.
pub(super) fn weakness(text: &str) -> Option<&'static Weakness> {
    Protocol::named(origin(text)?.name)?.weakness.as_ref()
}

fn longer_lines(text: &str) -> BTreeSet<&str> {
    text.lines().map(str::trim).filter(|line| line.len() > 24).collect()
}

/// A name for the program, such as `raft.js, changed`, or else the comment in its first line.
pub(super) fn name(text: &str) -> String {
    if let Some(name) =
        Example::names().find(|name| Example::program(name).as_deref() == Some(text))
    {
        return format!("{name}.js");
    }
    match origin(text) {
        Some(example) => format!("{}, changed", example.file()),
        None => {
            let comment = text.trim_start().strip_prefix("//").and_then(|rest| rest.lines().next());
            comment.and_then(|comment| tidy(comment, 28)).unwrap_or_else(|| "Program".to_string())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_changed_example_keeps_its_name() {
        for example in &EXAMPLES {
            let (file, text) = (example.file(), example.text);
            assert_eq!(name(text), file);
            let changed = format!("// Author: Ada\n{}", text.replacen("node", "server", 3));
            assert_eq!(name(&changed), format!("{file}, changed"));
        }
        let switched = Example::program("paxos-without-leader").unwrap();
        assert_eq!(name(&switched), "paxos-without-leader.js");
        assert_eq!(weakness(&switched).map(|weakness| weakness.words), Some("a duel"));
        assert_eq!(name("({ start(node) {} })"), "Program");
        assert_eq!(name("// Backup\n({})"), "Backup");
    }
}
