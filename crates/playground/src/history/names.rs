//! Default names of branches, and the normalization of user-supplied text to one line.

use kvorum_script::recording::LIMITS;

/// `A` for the first branch, `B` for the second, `AA` after `Z`.
pub(crate) fn letters(place: usize) -> String {
    let letter = char::from(b'A' + u8::try_from(place % 26).unwrap_or(0));
    match place / 26 {
        0 => letter.to_string(),
        before => letters(before - 1) + &letter.to_string(),
    }
}

/// A text as one line of at most `max` characters; `None` if that is empty.
pub fn tidy(text: &str, max: usize) -> Option<String> {
    let words = text.split(|c: char| c.is_whitespace() || c.is_control());
    let words: Vec<&str> = words.filter(|word| !word.is_empty()).collect();
    let text: String = words.join(" ").chars().take(max).collect();
    (!text.is_empty()).then(|| text.trim_end().to_string())
}

/// A branch's name, normalized for storing; `None` if it is empty.
pub(crate) fn tidy_name(name: &str) -> Option<String> {
    tidy(name, LIMITS.name)
}
