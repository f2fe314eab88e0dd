//! Numbers as the platforms and spreadsheets write them.
//!
//! The last point or comma starts the fraction. Any earlier one groups thousands, as in "1,000.00".

use crate::submissions::score::Points;

const SEPARATORS: [char; 2] = ['.', ','];

pub(super) fn is_number(text: &str) -> bool {
    text.starts_with(|letter: char| letter.is_ascii_digit())
        && text.chars().all(|letter| letter.is_ascii_digit() || SEPARATORS.contains(&letter))
}

/// Returns the point or comma before the fraction, or `None` for a whole number.
pub(super) fn decimal_separator(number: &str) -> Option<char> {
    number.chars().rfind(|letter| SEPARATORS.contains(letter))
}

/// Whether a maximum grade such as "1,000" could be meant either way. Nobody would mean 100,000 by
/// "100.000", and Moodle writes that if it's set to show three decimals.
pub(super) fn is_ambiguous(number: &str) -> bool {
    let Some((whole, fraction)) = number.split_once(SEPARATORS) else { return false };
    is_number(number) && whole.len() <= 2 && fraction.len() == 3
}

/// Turns "1.000,50" into "1000.50".
pub(super) fn with_decimal_point(number: &str) -> String {
    match number.rsplit_once(SEPARATORS) {
        Some((whole, fraction)) => format!("{}.{fraction}", whole.replace(SEPARATORS, "")),
        None => number.to_string(),
    }
}

/// Parses a grade such as "2.00000". Trailing zeros are dropped first, because [`Points`] allows
/// only two decimal places.
pub(super) fn parse_points(number: &str) -> Option<Points> {
    let number = with_decimal_point(number);
    if number.contains('.') {
        number.trim_end_matches('0').parse().ok()
    } else {
        number.parse().ok()
    }
}

/// Turns "11.0" back into "11". Three zeros are left alone, because "1.000" may mean 1000.
pub(super) fn without_zero_fraction(id: &str) -> &str {
    match id.split_once(SEPARATORS) {
        Some((whole, "0" | "00")) if is_number(whole) => whole,
        _ => id,
    }
}
