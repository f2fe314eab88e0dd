//! Estimates how a slide's text breaks into lines, without a font to measure.

use crate::format::columns;

/// The width of a text in a common sans-serif font. Text between backticks is code, and the
/// backticks themselves aren't shown.
pub fn text_width(text: &str, font_size: f64) -> f64 {
    let mut is_code = false;
    text.chars().map(|letter| advance(letter, &mut is_code)).sum::<f64>() * font_size
}

/// Breaks a text into lines of at most `max_width`. A line ends at its last space, or between two
/// characters if it has no space. Code that spans two lines is closed and reopened.
pub fn wrap(text: &str, font_size: f64, max_width: f64) -> Vec<String> {
    let mut lines = Vec::new();
    let mut line = String::new();
    for letter in text.chars() {
        line.push(letter);
        let may_break = !matches!(letter, ' ' | '`') && line.trim_matches('`').chars().count() > 1;
        if !may_break || text_width(&line, font_size) <= max_width {
            continue;
        }

        let end = line.rfind(' ').unwrap_or(line.len() - letter.len_utf8());
        let mut rest = line.split_off(end).trim_start().to_string();
        let is_in_code = line.matches('`').count() % 2 == 1;
        if is_in_code {
            line.push('`');
            rest.insert(0, '`');
        }
        lines.push(std::mem::replace(&mut line, rest));
    }
    lines.push(line);
    lines
}

/// A character's width as a multiple of the font size. A backtick switches `is_code`.
fn advance(letter: char, is_code: &mut bool) -> f64 {
    match letter {
        '`' => {
            *is_code = !*is_code;
            0.0
        }
        _ if columns::width(letter) > 1 => 1.0,
        _ if *is_code => 0.6,
        'i' | 'j' | 'l' | 'I' | ' ' | '.' | ',' | ':' | ';' | '\'' | '’' => 0.27,
        'f' | 'r' | 't' | '(' | ')' => 0.37,
        'm' | 'w' | 'M' | 'W' => 0.87,
        'A'..='Z' => 0.68,
        _ => 0.585,
    }
}
