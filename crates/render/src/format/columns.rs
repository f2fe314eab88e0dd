//! Estimates the width of text in a monospaced font, and shortens text to fit.

/// Characters from here on, such as Chinese ones and emoji, count as twice as wide as Latin ones.
const FIRST_WIDE: char = '\u{2600}';

const RIGHT_TO_LEFT_MARK: char = '\u{200f}';

/// The number of columns that a character takes up.
pub(crate) fn width(character: char) -> usize {
    if character < FIRST_WIDE { 1 } else { 2 }
}

/// The number of columns that `text` takes up, where a Latin character takes one.
pub fn columns(text: &str) -> usize {
    text.chars().map(width).sum()
}

/// Shortens `text` to at most `max` columns, and ends it with an ellipsis if it was too long. Empty
/// text becomes a pair of quotes, so that it's visible.
pub fn truncate_to_columns(text: &str, max: usize) -> String {
    if text.is_empty() {
        return "\"\"".to_string();
    }
    if columns(text) <= max {
        return text.to_string();
    }

    // The ellipsis needs one column.
    let mut used = 1;
    let fits = |character: &char| {
        used += width(*character);
        used <= max
    };
    with_ellipsis(text.chars().take_while(fits).collect())
}

/// Whether the text contains Hebrew, Arabic, or another script that runs from right to left.
pub fn has_right_to_left(text: &str) -> bool {
    text.chars().any(|character| matches!(character, '\u{590}'..='\u{8ff}'))
}

/// Appends an ellipsis, which appears at the end of the text in either writing direction.
pub fn with_ellipsis(mut text: String) -> String {
    text.push('…');
    // Without this mark, the ellipsis would appear on the right, where such text begins.
    if has_right_to_left(&text) {
        text.push(RIGHT_TO_LEFT_MARK);
    }
    text
}
