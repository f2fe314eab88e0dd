//! Commands in the documents can be copied as they are.

use super::links::documents;
use super::made::read;

/// The lines of a document that are code: indented ones, and those between fences.
fn code_lines(text: &str) -> impl Iterator<Item = &str> {
    let mut is_fenced = false;
    let is_code = move |line: &&str| {
        is_fenced ^= line.starts_with("```");
        is_fenced || line.starts_with("    ")
    };
    text.lines().filter(is_code).map(str::trim)
}

/// The end-to-end tests run the driver's copies of these commands, and compare the answers.
#[test]
fn the_readmes_curl_commands_are_tested() {
    let readme = read("README.md");
    let driver = read("tests/support/driver/src/serve.rs");
    let curls: Vec<&str> = code_lines(&readme).filter(|line| line.starts_with("curl ")).collect();
    assert!(!curls.is_empty());
    for line in curls {
        let (command, answer) = line.split_once(" # ").unwrap_or((line, ""));
        assert!(driver.contains(command.trim()) && driver.contains(answer), "no test types {line}");
    }
}

/// The first word in capitals of a command, except for variables and the line's comment.
fn placeholder(line: &str) -> Option<&str> {
    let command = line.split("# ").next()?;
    let is_command =
        ["cargo ", "kvorum ", "rustup ", "trunk "].iter().any(|it| command.contains(it));
    let is_capitals =
        |word: &&str| word.len() > 2 && word.bytes().all(|it| it.is_ascii_uppercase());
    command.split(' ').find(is_capitals).filter(|_| is_command)
}

#[test]
fn no_command_contains_a_placeholder() {
    assert_eq!(placeholder("cargo install --git ADDRESS kvorum"), Some("ADDRESS"));
    for document in documents() {
        for line in code_lines(&read(&document)) {
            assert_eq!(placeholder(line), None, "{document}: {line}");
        }
    }
}
