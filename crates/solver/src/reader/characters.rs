//! Cleans up characters that come from pasted text and from input methods.

/// The distance from an ASCII character to its full-width form.
const FULL_WIDTH_OFFSET: u32 = '！' as u32 - '!' as u32;

/// The digit zero in the Arabic, Persian, Devanagari, Bengali, and Thai scripts, and as a
/// subscript. Each is followed by the other nine digits.
const ZEROS: [char; 6] = ['\u{660}', '\u{6f0}', '\u{966}', '\u{9e6}', '\u{e50}', '₀'];

/// Converts digits and full-width characters to ASCII. Returns `None` for an invisible character.
pub fn plain_character(character: char) -> Option<char> {
    if is_invisible(character) {
        return None;
    }

    let code = u32::from(character);
    if ('！'..='～').contains(&character) {
        return char::from_u32(code - FULL_WIDTH_OFFSET);
    }

    let digit_after = |zero: char| char::from_digit(code.checked_sub(zero.into())?, 10);
    ZEROS.into_iter().find_map(digit_after).or(Some(character))
}

fn is_invisible(character: char) -> bool {
    matches!(
        character,
        // The soft hyphen, zero-width spaces and joiners, and invisible operators
        '\u{ad}' | '\u{200b}'..='\u{200d}' | '\u{2060}'..='\u{2064}' | '\u{feff}'
        // Marks that control the direction of text
        | '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}'
        // Variation selectors
        | '\u{fe00}'..='\u{fe0f}'
    )
}
