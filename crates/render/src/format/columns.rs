//! The width of a text in a monospaced font, without measuring it.

/// Letters from here on, such as Chinese ones and emoji, are about twice as wide as Latin ones.
const FIRST_WIDE: char = '\u{2600}';

fn width(letter: char) -> usize {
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
    text.chars().take_while(fits).chain(['…']).collect()
}
