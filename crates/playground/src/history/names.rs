//! Generates default branch names, and cleans up the names and titles that users type.

use kvorum_script::recording::LIMITS;

const ALPHABET_LEN: usize = 26;

/// Names the branch at `index` like a spreadsheet column: `A`, `B`, and so on to `Z`, then `AA`.
pub(crate) fn default_branch_name(index: usize) -> String {
    let offset = u8::try_from(index % ALPHABET_LEN).unwrap_or(0);
    let last_letter = char::from(b'A' + offset).to_string();
    if index < ALPHABET_LEN {
        return last_letter;
    }
    default_branch_name(index / ALPHABET_LEN - 1) + &last_letter
}

/// Collapses whitespace and control characters into single spaces, and truncates the result to
/// `max_chars`. Returns `None` if nothing is left.
pub fn tidy(text: &str, max_chars: usize) -> Option<String> {
    let is_separator = |c: char| c.is_whitespace() || c.is_control();
    let words: Vec<&str> = text.split(is_separator).filter(|word| !word.is_empty()).collect();

    let line: String = words.join(" ").chars().take(max_chars).collect();
    if line.is_empty() {
        return None;
    }
    Some(line.trim_end().to_string())
}

/// Turns a branch name into a single line that's short enough to save. Returns `None` if it's
/// blank.
pub(crate) fn normalize_branch_name(name: &str) -> Option<String> {
    tidy(name, LIMITS.name)
}
