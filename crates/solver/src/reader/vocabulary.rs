//! The words that have a meaning in pasted logs. Each list is lowercase and space-separated.

pub(super) const DOWN: &str = "down dead crashed offline";
pub(super) const ROLES: &str = "leader follower candidate";

/// Before `leader`, these say that the node no longer is one.
pub(super) const FORMER: &str = "old former previous stale ex was not";

/// The ways to write that there is no entry.
pub(super) const BLANKS: &str = "- -- --- − – — _ ? . ∅ empty none null nil";

/// A number after one of these is part of a name.
pub(super) const NODES: &str = "server node peer replica log servers nodes";

pub(super) const INDEXES: &str = "index indexes indices idx logindex slot position pos entry";

/// The label of a line that has the terms of the node above it.
pub(super) const TERMS: &str = "term terms log entries";

/// A line that starts with one of these is a title rather than a log, even if a number follows.
pub(super) const TITLES: &str = "figure fig table question exercise problem example scenario case \
    slide quiz part task lecture homework step time state logs term terms majority quorum page";

/// The names of a node's other variables.
pub(super) const VARIABLES: &str = "current currentterm commit committed commitindex voted \
    votedfor lastapplied nextindex matchindex";

/// Whether a space-separated `list` contains `word`, ignoring case.
pub(super) fn is_in(list: &str, word: &str) -> bool {
    list.split(' ').any(|known| known.eq_ignore_ascii_case(word))
}

pub(super) fn mentions(text: &str, list: &str) -> bool {
    words(text).iter().any(|word| is_in(list, word))
}

/// Splits `text` into runs of letters and digits.
pub(super) fn words(text: &str) -> Vec<&str> {
    text.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty()).collect()
}

pub(super) fn is_number(word: &str) -> bool {
    !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_digit())
}

/// Returns the digits if `word` is a term, such as `3`, `T3`, or `term3`.
pub(super) fn term_digits(word: &str) -> Option<&str> {
    let digits = word.trim_start_matches(char::is_alphabetic);
    let prefix = &word[..word.len() - digits.len()];
    (is_number(digits) && (prefix.is_empty() || is_in("t term", prefix))).then_some(digits)
}

/// If the words are consecutive numbers, returns the first one.
pub(super) fn counts_from<Word: AsRef<str>>(words: &[Word]) -> Option<usize> {
    let first = words.first()?.as_ref().parse::<u16>().ok()?.into();
    (first..).zip(words).all(|(number, word)| word.as_ref().parse() == Ok(number)).then_some(first)
}

/// Whether a label is one that nodes usually have: `S1`, `(a)`, `Server 2`, `old leader`.
pub(super) fn is_usual_name(label: &str) -> bool {
    let words = words(label);
    let Some(first) = words.first() else { return false };
    let letters = first.trim_end_matches(|c: char| c.is_ascii_digit());

    let is_short = letters.len() <= 1 && !letters.eq_ignore_ascii_case("q");
    is_short || is_in(NODES, letters) || mentions(label, ROLES)
}
