//! Helpers for writing messages: counts with their nouns, English lists, and shortened text.

pub mod counts;
pub mod lists;
pub mod spelling;

/// The first `max_chars` characters of a text, and `…` if it has more.
pub fn shortened(mut text: String, max_chars: usize) -> String {
    if let Some((end, _)) = text.char_indices().nth(max_chars) {
        text.truncate(end);
        text.push('…');
    }
    text
}
