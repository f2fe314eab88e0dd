//! References to the Raft paper and the thesis.

/// Adds a section sign to each reference, because "paper 2" would read like a second paper.
pub(crate) fn with_section_signs(text: &str) -> String {
    let mut result = String::new();
    let mut follows_source_name = false;
    for word in text.split_inclusive(' ') {
        if follows_source_name && word.starts_with(|first: char| first.is_ascii_digit()) {
            result.push('§');
        }
        result.push_str(word);
        follows_source_name = matches!(word.trim_start_matches('('), "paper " | "thesis ");
    }
    result
}

#[cfg(test)]
mod tests {
    use super::with_section_signs;

    #[test]
    fn only_section_numbers_get_a_sign() {
        assert_eq!(with_section_signs("paper 5.2, Figure 3"), "paper §5.2, Figure 3");
        assert_eq!(with_section_signs("(paper 6, thesis 4.1)"), "(paper §6, thesis §4.1)");
        assert_eq!(with_section_signs("the paper has 2 parts"), "the paper has 2 parts");
    }
}
