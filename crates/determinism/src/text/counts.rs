//! Formats counts with singular or plural nouns. Use these functions for any sentence that contains
//! a count.

/// Formats a number followed by its noun, such as `1 run` or `12,345 runs`.
pub fn counted(number: u64, singular: &str, plural: &str) -> String {
    format!("{} {}", grouped(number), noun(number, singular, plural))
}

/// Picks the singular or plural noun for `number`. Use this when the number isn't right before the
/// noun, as in `on 1 of 3 disks`.
pub const fn noun<'a>(number: u64, singular: &'a str, plural: &'a str) -> &'a str {
    if number == 1 { singular } else { plural }
}

/// Formats a number with thousands separators, such as `12,345`.
pub fn grouped(number: u64) -> String {
    let digits = number.to_string();
    let mut text = String::new();
    for (i, digit) in digits.chars().enumerate() {
        let digits_left = digits.len() - i;
        if i > 0 && digits_left.is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_count_of_one_uses_the_singular() {
        let entries = |number| counted(number, "entry", "entries");

        assert_eq!(entries(0), "0 entries");
        assert_eq!(entries(1), "1 entry");
        assert_eq!(entries(12_345), "12,345 entries");
    }
}
