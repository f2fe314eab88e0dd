//! Marks a key, a value, or a command as code in a sentence.

use std::fmt;

/// Puts `text` in backticks. If it has backticks of its own, it gets a longer fence and a space at
/// each end, as in Markdown, so that none of them is taken for the end of the code.
#[inline(never)]
pub fn code(text: &dyn fmt::Display) -> String {
    let text = text.to_string();
    let longest_run = text.split(|character| character != '`').map(str::len).max().unwrap_or(0);
    let fence = "`".repeat(longest_run + 1);

    let padding = if fence.len() > 1 { " " } else { "" };
    format!("{fence}{padding}{text}{padding}{fence}")
}

/// A client's name for use in a sentence, where a backtick in it would be taken for markup.
pub(crate) fn name_in_sentence(name: String) -> String {
    if name.contains('`') { code(&name) } else { name }
}
