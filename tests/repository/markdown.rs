//! Writes and parses the Markdown in the manual.

use crate::files::read;

/// A Markdown table. Escapes each `|` in a cell, also inside code.
pub(crate) fn table(head: &[&str], rows: impl IntoIterator<Item = Vec<String>>) -> String {
    let line = |cells: &[String]| {
        let cells: Vec<String> = cells.iter().map(|cell| cell.replace('|', "\\|")).collect();
        format!("| {} |\n", cells.join(" | "))
    };
    let head: Vec<String> = head.iter().map(ToString::to_string).collect();
    let mut table = line(&head) + "|" + &"---|".repeat(head.len()) + "\n";
    for row in rows {
        assert_eq!(row.len(), head.len(), "Give this row one cell per column: {row:?}");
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
pub(crate) fn code_blocks(document: &str) -> Vec<(String, String)> {
    let mut blocks = Vec::new();
    let mut open: Option<(String, String)> = None;
    for line in read(document).lines() {
        match (&mut open, line.strip_prefix("```")) {
            (None, Some(language)) => open = Some((language.to_string(), String::new())),
            (Some(_), Some(_)) => blocks.extend(open.take()),
            (Some((_, text)), None) => *text += &format!("{line}\n"),
            (None, None) => {}
        }
    }

    assert!(open.is_none(), "Close the last code block in {document}.");
    blocks
}

/// Turns `no vote` into `No vote.`
pub(crate) fn sentence(text: &str) -> String {
    let mut characters = text.chars();
    let first = characters.next().map(|first| first.to_uppercase().to_string()).unwrap_or_default();
    format!("{first}{}.", characters.as_str())
}
