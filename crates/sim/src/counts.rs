//! Formats counts with singular or plural nouns, and limits the length of texts. Every sentence
//! with a count uses these functions.

pub use kvorum_program::shortened;

/// `1 run`, `2 runs`, `12,345 runs`.
pub fn counted(number: u64, one: &str, many: &str) -> String {
    format!("{} {}", grouped(number), noun(number, one, many))
}

/// The noun that fits the number: for sentences that say the number elsewhere, such as
/// `on 1 of 3 disks`.
pub const fn noun<'a>(number: u64, one: &'a str, many: &'a str) -> &'a str {
    if number == 1 { one } else { many }
}

/// `12,345`.
pub fn grouped(number: u64) -> String {
    let digits = number.to_string();
    let mut text = String::new();
    for (place, digit) in digits.chars().enumerate() {
        if place > 0 && (digits.len() - place).is_multiple_of(3) {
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
    fn one_of_something_has_the_other_noun() {
        let entries = |number| counted(number, "entry", "entries");
        assert_eq!(entries(0), "0 entries");
        assert_eq!(entries(1), "1 entry");
        assert_eq!(entries(12_345), "12,345 entries");
    }
}
