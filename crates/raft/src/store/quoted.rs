//! Writes a text in quotes, with escapes only for what a reader could not see.

use std::fmt::{self, Write};

/// Like the `Debug` of a string, but accents, vowel signs and the parts of an emoji stay as they
/// were typed.
pub struct Quoted<'a>(pub &'a str);

impl fmt::Display for Quoted<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_char('"')?;
        let mut base = None;
        for letter in self.0.chars() {
            let is_plain = letter == '\''
                || letter.escape_debug().len() == 1
                || base.is_some_and(|base| attaches_to(base, letter));
            if is_plain {
                f.write_char(letter)?;
            } else {
                letter.escape_debug().fmt(f)?;
            }
            base = is_plain.then_some(letter);
        }
        f.write_char('"')
    }
}

fn attaches_to(base: char, letter: char) -> bool {
    match letter {
        // Joiners, and the tags of a flag. They would hide in a Latin word.
        '\u{200c}' | '\u{200d}' | '\u{e0020}'..='\u{e007f}' => !base.is_ascii(),
        // Within a string, the standard library leaves combining marks alone.
        _ => String::from_iter(['a', letter]).escape_debug().count() == 2,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_is_invisible_is_escaped() {
        for typed in ["❤️", "नमस्ते दुनिया", "👩‍👩‍👧", "it's cafe\u{301}", "1️⃣"]
        {
            assert_eq!(Quoted(typed).to_string(), format!("\"{typed}\""));
        }
        for hidden in ["a\u{200d}b", "\u{301}", "é\u{202e}", "a\n\u{301}\"\\\0"] {
            assert_eq!(Quoted(hidden).to_string(), format!("{hidden:?}"));
        }
    }
}
