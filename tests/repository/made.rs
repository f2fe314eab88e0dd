//! The generated parts of documents. Each is enclosed by two comments, such as
//! `<!-- made: limits -->` and `<!-- end -->`.

use std::fs;
use std::path::{Path, PathBuf};

use expect_test::expect_file;

const END: &str = "<!-- end -->\n";

/// A generated part's name and its text.
pub(crate) type Part = (&'static str, String);

/// The path of a file of the repository.
pub(crate) fn path(file: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(file)
}

pub(crate) fn read(file: &str) -> String {
    fs::read_to_string(path(file)).unwrap_or_else(|why| panic!("{file}: {why}"))
}

/// Asserts that the generated parts of a document are these, in this order; with `UPDATE_EXPECT=1`
/// writes them.
pub(crate) fn assert_made(document: &str, parts: &[Part]) {
    let text = read(document);
    let (mut rest, mut made) = (text.as_str(), String::new());
    for (name, part) in parts {
        let begin = format!("<!-- made: {name} -->\n");
        let (before, after) = rest.split_once(&begin).unwrap_or_else(|| {
            panic!("{document} has no place for `{name}` after the part before")
        });
        let (_, after) = after.split_once(END).expect("a made part has an end");
        made += &format!("{before}{begin}\n{}\n\n{END}", part.trim_end());
        rest = after;
    }
    assert!(!rest.contains("<!-- made:"), "{document}: nobody makes its last part");
    made += rest;
    expect_file![path(document)].assert_eq(&made);
}

/// A Markdown table. Escapes each `|` in a cell, also inside code.
pub(crate) fn table(head: &[&str], rows: impl IntoIterator<Item = Vec<String>>) -> String {
    let line = |cells: &[String]| {
        let cells: Vec<String> = cells.iter().map(|cell| cell.replace('|', "\\|")).collect();
        format!("| {} |\n", cells.join(" | "))
    };
    let head: Vec<String> = head.iter().map(ToString::to_string).collect();
    let mut table = line(&head) + "|" + &"---|".repeat(head.len()) + "\n";
    for row in rows {
        assert_eq!(row.len(), head.len(), "a row has all cells: {row:?}");
        table += &line(&row);
    }
    table
}

/// A block of code. `language` may be empty.
pub(crate) fn block(language: &str, text: &str) -> String {
    format!("```{language}\n{}\n```\n", text.trim_end())
}

/// Formats a text as inline code.
pub(crate) fn code(text: &str) -> String {
    if text.contains('`') { format!("`` {text} ``") } else { format!("`{text}`") }
}

/// A document's fenced code blocks, each as its language and its text.
pub(crate) fn blocks(document: &str) -> Vec<(String, String)> {
    let (mut blocks, mut open) = (Vec::new(), None::<(String, String)>);
    for line in read(document).lines() {
        match (&mut open, line.strip_prefix("```")) {
            (None, Some(language)) => open = Some((language.to_string(), String::new())),
            (Some(_), Some(_)) => blocks.extend(open.take()),
            (Some((_, text)), None) => *text += &format!("{line}\n"),
            (None, None) => {}
        }
    }
    assert!(open.is_none(), "{document} has a block without an end");
    blocks
}
