//! Suggests the word that the user meant after a typo.

/// The word most similar to `found`, if any is close: up to a third of its letters (at least one)
/// may be wrong, missing, extra or swapped. Words of one or two letters may differ only in case.
pub fn nearest(found: &str, words: &[&'static str]) -> Option<&'static str> {
    let lowercase = found.to_lowercase();
    let distance = |word: &str| strsim::osa_distance(&lowercase, &word.to_lowercase());
    let is_near = |word: &&str| match word.len() {
        // Don't suggest the word itself, which was refused because it is repeated.
        _ if *word == found => false,
        0..=2 => distance(word) == 0,
        length => distance(word) <= (length / 3).max(1),
    };
    words.iter().copied().filter(is_near).min_by_key(|word| distance(word))
}
