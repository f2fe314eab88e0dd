//! Joins items into an English list, such as "n1, n2, and n3".

use std::fmt::Display;

/// Formats a list as `a`, `a and b`, or `a, b, and c`.
pub fn and_list(items: impl IntoIterator<Item = impl Display>) -> String {
    join(&to_strings(items), " and ", ", and ")
}

/// Formats a list as `a`, `a and b`, or `a, b and c`.
pub fn and_list_without_serial_comma(items: impl IntoIterator<Item = impl Display>) -> String {
    join(&to_strings(items), " and ", " and ")
}

/// Formats a list as `a`, `a or b`, or `a, b, or c`.
pub fn or_list(items: impl IntoIterator<Item = impl Display>) -> String {
    join(&to_strings(items), " or ", ", or ")
}

fn to_strings(items: impl IntoIterator<Item = impl Display>) -> Vec<String> {
    items.into_iter().map(|item| item.to_string()).collect()
}

/// Puts `between_pair` between exactly two items, and `before_last` before the last of three or
/// more.
fn join(items: &[String], between_pair: &str, before_last: &str) -> String {
    match items {
        [] => String::new(),
        [only] => only.clone(),
        [first, second] => format!("{first}{between_pair}{second}"),
        [others @ .., last] => format!("{}{before_last}{last}", others.join(", ")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_three_or_more_items_get_commas() {
        let lists = [0, 1, 2, 3].map(|count| and_list(1..=count));
        assert_eq!(lists, ["", "1", "1 and 2", "1, 2, and 3"]);

        assert_eq!(and_list_without_serial_comma(1..=3), "1, 2 and 3");
        assert_eq!(or_list(1..=2), "1 or 2");
        assert_eq!(or_list(1..=3), "1, 2, or 3");
    }
}
