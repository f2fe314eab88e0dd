//! Checks that readers can copy and paste the manual's shell commands.

use crate::files::{documents, read};

/// The lines of a document that are code: indented ones, and those between fences.
fn code_lines(text: &str) -> impl Iterator<Item = &str> {
    let mut is_fenced = false;
    let is_code = move |line: &&str| {
        is_fenced ^= line.starts_with("```");
        is_fenced || line.starts_with("    ")
    };
    text.lines().filter(is_code).map(str::trim)
}

/// The end-to-end tests run the driver's copies of these commands, and compare the responses.
#[test]
fn the_readmes_curl_commands_are_tested() {
    let readme = read("README.md");
    let driver_file = "tests/support/driver/src/serve.rs";
    let driver = read(driver_file);

    let curls: Vec<&str> = code_lines(&readme).filter(|line| line.starts_with("curl ")).collect();
    assert!(!curls.is_empty(), "README.md has no curl commands. Restore them or delete this test.");

    for line in curls {
        // A comment after the command shows its response.
        let (command, response) = line.split_once(" # ").unwrap_or((line, ""));
        assert!(
            driver.contains(command.trim()) && driver.contains(response),
            "Add this command and its response to {driver_file}, and run it in a test: {line}"
        );
    }
}

/// The first word in capitals in a command, ignoring variables and the line's comment.
fn find_placeholder(line: &str) -> Option<&str> {
    let command = line.split("# ").next()?;
    let programs = ["cargo ", "kvorum ", "rustup ", "trunk "];
    if !programs.iter().any(|program| command.contains(program)) {
        return None;
    }

    command
        .split(' ')
        .find(|word| word.len() > 2 && word.bytes().all(|byte| byte.is_ascii_uppercase()))
}

#[test]
fn a_word_in_capitals_counts_as_a_placeholder() {
    assert_eq!(find_placeholder("cargo install --git ADDRESS kvorum"), Some("ADDRESS"));
}

#[test]
fn no_command_contains_a_placeholder() {
    for document in documents() {
        for line in code_lines(&read(&document)) {
            if let Some(placeholder) = find_placeholder(line) {
                panic!("Replace {placeholder} with a real value in {document}: {line}");
            }
        }
    }
}
