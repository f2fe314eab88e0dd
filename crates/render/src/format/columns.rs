//! The width of a text in a monospaced font, without measuring it.

/// Letters from here on, such as Chinese ones and emoji, are about twice as wide as Latin ones.
const FIRST_WIDE: char = '\u{2600}';

const RIGHT_TO_LEFT_MARK: char = '\u{200f}';

pub(crate) fn width(letter: char) -> usize {
    if letter < FIRST_WIDE { 1 } else { 2 }
}

/// The width of a text, in Latin letters.
pub fn columns(text: &str) -> usize {
    text.chars().map(width).sum()
}

/// The beginning of a text that fits into `max` columns, with an ellipsis if something is left out.
/// The empty text is `""`, so that it can be seen.
pub fn fitted(text: &str, max: usize) -> String {
    if text.is_empty() {
        return "\"\"".to_string();
    }
    if columns(text) <= max {
        return text.to_string();
    }
    let mut used = 1;
    let fits = |letter: &char| {
        used += width(*letter);
        used <= max
    };
    with_ellipsis(text.chars().take_while(fits).collect())
}

/// Whether the text contains Hebrew, Arabic, or another script that runs from right to left.
pub fn has_right_to_left(text: &str) -> bool {
    text.chars().any(|letter| matches!(letter, '\u{590}'..='\u{8ff}'))
}

pub(crate) fn with_ellipsis(mut text: String) -> String {
    text.push('…');
    // Without this mark, the ellipsis would appear on the right, where such a text begins.
    if has_right_to_left(&text) {
        text.push(RIGHT_TO_LEFT_MARK);
    }
    text
}
