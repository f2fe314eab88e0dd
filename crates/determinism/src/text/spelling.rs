//! Suggests the word that the user meant after a typo.

/// Returns the word in `words` that's most similar to `found`, if any is close enough. Up to a
/// third of a word's characters may be wrong, missing, extra, or swapped. Words of one or two
/// characters may differ only in case.
pub fn closest_spelling<'a>(found: &str, words: &[&'a str]) -> Option<&'a str> {
    let lowercase = found.to_lowercase();
    let distance = |word: &str| strsim::osa_distance(&lowercase, &word.to_lowercase());

    words
        .iter()
        .copied()
        // A valid word can be rejected for being repeated, and suggesting it again wouldn't help.
        .filter(|word| *word != found)
        .filter(|word| distance(word) <= word.len() / 3)
        .min_by_key(|word| distance(word))
}
