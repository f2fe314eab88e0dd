//! The README's first screen gets a newcomer running, and commands in the documents can be copied
//! as they are.

use super::links::documents;
use super::made::read;

/// The lines that fit a laptop's screen.
const FIRST_SCREEN: usize = 30;

/// The lines of a document that are code: indented ones, and those between fences.
fn code_lines(text: &str) -> impl Iterator<Item = &str> {
    let mut is_fenced = false;
    let is_code = move |line: &&str| {
        is_fenced ^= line.starts_with("```");
        is_fenced || line.starts_with("    ")
    };
    text.lines().filter(is_code).map(str::trim)
}

#[test]
fn the_first_screen_begins_with_the_two_commands() {
    let readme = read("README.md");
    let screen = readme.lines().take(FIRST_SCREEN).collect::<Vec<_>>().join("\n");
    let commands: Vec<_> = code_lines(&screen)
        .map(|line| line.split_once(" # ").unwrap_or((line, "")))
        .map(|(command, comment)| (command.trim(), comment))
        .collect();
    assert_eq!([commands[0].0, commands[1].0], ["cargo xtask serve", "cargo xtask test"]);
    assert!(screen.contains("`trunk serve`"));
    let driver = read("tests/driver/src/serve.rs");
    let curls: Vec<_> =
        commands.iter().filter(|(command, _)| command.starts_with("curl ")).collect();
    assert_eq!(curls.len(), 2);
    for (command, answer) in curls {
        assert!(driver.contains(command) && driver.contains(answer), "no test types {command}");
    }
    let in_chrome = commands.iter().find(|(command, _)| *command == "cargo xtask test wasm");
    assert!(in_chrome.is_some_and(|(_, comment)| comment.contains("wasm-bindgen-test")));
    assert!(!screen.contains("cargo install") && readme.contains("cargo install"));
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
