//! Compares names that may be spelled in different ways.
//!
//! Students leave out accents, and platforms reorder, capitalize, or join the words of a name. None
//! of that should cost anyone points. These comparisons never affect which variant of a practice
//! set a name gets.

use std::collections::{BTreeMap, BTreeSet};

use unicode_normalization::UnicodeNormalization;
use unicode_normalization::char::{canonical_combining_class, is_combining_mark};

/// Limits the work that a cell full of text can cause.
const MAX_WORDS: usize = 12;

/// The number of adjacent words that may be written as one, as in "van der Berg".
const MAX_JOINED_WORDS: usize = 3;

/// Shorter fragments occur in unrelated names by chance, like the "li" in "Collins".
const MIN_DISTINCTIVE_CHARS: usize = 4;

/// How many of a name's words another name contains.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NameMatch {
    None,
    Partial,
    Whole,
}

impl NameMatch {
    /// Looks for the words of `name` in `listed_name`, ignoring initials.
    pub fn compare(name: &str, listed_name: &str) -> Self {
        let words = name_words(name);
        let listed_words = name_words(listed_name);
        if is_ascii_remainder(&listed_words, &words) {
            return Self::Whole;
        }

        let mut found = shared_words(&words, &listed_words);
        for joined in joined_spellings(listed_name) {
            found.extend(words_in_joined_name(&words, &joined));
        }

        if found.is_empty() && !is_short_form(&words, &listed_words) {
            Self::None
        } else if words.iter().all(|word| found.contains(word) || is_initial(word)) {
            Self::Whole
        } else {
            Self::Partial
        }
    }
}

/// Whether two names could belong to the same person. An unknown name fits any other.
pub fn could_be_same_person(name: &str, listed_name: &str) -> bool {
    name.is_empty()
        || listed_name.is_empty()
        || fold(name) == fold(listed_name)
        || NameMatch::compare(name, listed_name) != NameMatch::None
        || is_login_of(name, listed_name)
}

/// Whether two spellings have all the same words, so that they count as one student's name.
pub fn same_name(name: &str, other: &str) -> bool {
    let sorted_words = |name: &str| Vec::from_iter(BTreeSet::from_iter(name_words(name))).join(" ");
    let name = sorted_words(name);
    let other = sorted_words(other);

    // Removing the accents can change the order of the words, so sort them again.
    let keys = NameKeys::new([&*name, &*other].into_iter());
    sorted_words(&keys.key(&name)) == sorted_words(&keys.key(&other))
}

/// Like [`same_name`], except that "Li Yang" and "Yang Li" may be two people. Only a comma shows
/// that the family name has moved to the front.
pub fn same_name_in_order(name: &str, other: &str) -> bool {
    let key = |name: &str| match name.split_once(',') {
        Some((family_name, given_name)) => joined_key(&format!("{given_name} {family_name}")),
        None => joined_key(name),
    };
    same_name(name, other) && key(name) == key(other)
}

/// Whether two names differ only by what looks like a typo in one word. Numbers and short words
/// must match, since they're all that tells "Student A" from "Student B", or "Li" from "Lu".
pub fn is_respelling(name: &str, other: &str) -> bool {
    const MIN_WORD_CHARS: usize = 3;

    if same_name(name, other) {
        return true;
    }

    let words = name_words(&fold(name));
    let other_words = name_words(&fold(other));
    let differences: Vec<_> = words.iter().zip(&other_words).filter(|(a, b)| a != b).collect();
    let [(word, other_word)] = differences[..] else { return false };

    words.len() == other_words.len()
        && word.chars().count().max(other_word.chars().count()) >= MIN_WORD_CHARS
        && !word.contains(char::is_numeric)
        && strsim::osa_distance(word, other_word) == 1
}

/// Whether just one of the names is in the Latin alphabet, so it could transliterate the other.
pub fn use_different_scripts(name: &str, other: &str) -> bool {
    let has_letters = |name: &str| name.contains(char::is_alphabetic);
    let is_latin =
        |name: &str| fold(name).contains(|character: char| character.is_ascii_alphabetic());
    has_letters(name) && has_letters(other) && is_latin(name) != is_latin(other)
}

/// Returns a key that is the same for "Lee, Zoë" and "zoe lee".
pub fn unordered_key(name: &str) -> BTreeSet<String> {
    name_words(name).iter().map(|word| fold(word)).collect()
}

/// Returns a key that ignores spaces and punctuation, which platforms remove from file names.
pub fn joined_key(name: &str) -> String {
    fold(&name_words(name).concat())
}

/// Groups the spellings of each name in a class.
///
/// "Jose" is normally the same person as "José". But "Hùng" and "Hưng" are different names, so
/// accents do count for a name that the class has with two different sets of them.
#[derive(Default)]
pub struct NameKeys {
    /// For each name without its accents, the accented spellings that occur in the class.
    accented_spellings: BTreeMap<String, BTreeSet<String>>,
}

impl NameKeys {
    /// Collects the accented spellings among all the names in a class.
    pub fn new<'a>(names: impl Iterator<Item = &'a str>) -> Self {
        let mut keys = Self::default();
        for name in names {
            let spelling = normalize(name);
            let folded = fold(name);
            if spelling != folded {
                keys.accented_spellings.entry(folded).or_default().insert(spelling);
            }
        }
        keys
    }

    /// Returns a key that's equal for all spellings of one student's name.
    pub fn key(&self, name: &str) -> String {
        let folded = fold(name);
        match self.accented_spellings.get(&folded) {
            Some(spellings) if spellings.len() > 1 => normalize(name),
            _ => folded,
        }
    }
}

/// Removes differences in case, spacing, and Unicode encoding, but keeps the accents.
#[inline(never)] // Keeps the Unicode tables out of the app's first download.
pub fn normalize(name: &str) -> String {
    let visible = name.chars().filter(|character| !is_invisible(*character));
    // Going through uppercase also turns "ß" into "ss", "ς" into "σ", and "ı" into "i".
    let lowercase = visible.nfkd().flat_map(char::to_uppercase).flat_map(char::to_lowercase);
    let composed: String = lowercase.nfc().collect();
    composed.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Normalizes a name and removes its accents.
#[inline(never)] // Keeps the Unicode tables out of the app's first download.
fn fold(name: &str) -> String {
    let mut folded = String::new();
    for character in normalize(name).nfd() {
        // Class 0 includes the vowel signs of Indic scripts, which aren't optional.
        if canonical_combining_class(character) != 0 {
            continue;
        }

        // Unicode doesn't decompose ligatures or letters with a stroke.
        match character {
            'đ' | 'ð' => folded.push('d'),
            'ħ' => folded.push('h'),
            'ł' => folded.push('l'),
            'ø' => folded.push('o'),
            'æ' => folded.push_str("ae"),
            'œ' => folded.push_str("oe"),
            'þ' => folded.push_str("th"),
            _ => folded.push(character),
        }
    }

    // Decomposing has also split each Korean syllable into its letters.
    folded.nfc().collect()
}

/// Matches soft hyphens, zero-width characters, and text direction marks.
fn is_invisible(character: char) -> bool {
    matches!(
        character,
        '\u{ad}'
            | '\u{200b}'..='\u{200f}'
            | '\u{202a}'..='\u{202e}'
            | '\u{2060}'..='\u{2069}'
            | '\u{feff}'
    )
}

/// Splits a name into normalized words, dropping its punctuation.
#[inline(never)] // Keeps the Unicode tables out of the app's first download.
fn name_words(name: &str) -> Vec<String> {
    normalize(name)
        .split(|character: char| !character.is_alphanumeric() && !is_combining_mark(character))
        .filter(|word| !word.is_empty())
        .take(MAX_WORDS)
        .map(str::to_string)
        .collect()
}

/// A single character is an initial, except in an East Asian name, where it can be a whole word.
fn is_initial(word: &str) -> bool {
    word.chars().count() == 1 && !is_east_asian(word)
}

/// Whether a word has Chinese, Japanese, or Korean characters. Such names are usually written
/// without spaces.
fn is_east_asian(word: &str) -> bool {
    word.contains(
        |character| matches!(character, '\u{3040}'..='\u{9fff}' | '\u{ac00}'..='\u{d7af}'),
    )
}

/// Whether a fragment is too long to occur in an unrelated name by chance.
fn is_distinctive(fragment: &str) -> bool {
    fragment.chars().count() >= MIN_DISTINCTIVE_CHARS
}

/// Lists the ways to write a word without accents, such as "muller", "mueller", and "mller".
fn spellings(word: &str) -> Vec<String> {
    const DIGRAPHS: [(char, &str); 6] =
        [('ä', "ae"), ('ö', "oe"), ('ü', "ue"), ('å', "aa"), ('ø', "oe"), ('đ', "dj")];

    if word.is_ascii() {
        return vec![word.to_string()];
    }

    let mut with_digraphs = word.to_string();
    for (character, digraph) in DIGRAPHS {
        with_digraphs = with_digraphs.replace(character, digraph);
    }

    let mut spellings = vec![fold(word), fold(&with_digraphs)];
    let remainder = ascii_only(word);
    if is_distinctive(&remainder) {
        spellings.push(remainder);
    }
    spellings
}

fn ascii_only(word: &str) -> String {
    word.chars().filter(char::is_ascii).collect()
}

/// Whether `listed_words` is what remains of `words` without its non-ASCII characters. Canvas's
/// quizzes delete those, which turns "Đức Lê" into "l c".
fn is_ascii_remainder(listed_words: &[String], words: &[String]) -> bool {
    let remainders: BTreeSet<String> =
        words.iter().map(|word| ascii_only(word)).filter(|word| !word.is_empty()).collect();
    !remainders.is_empty() && remainders == listed_words.iter().cloned().collect()
}

/// Lists every word, as well as every group of adjacent words that could be written as one.
fn word_groups(words: &[String]) -> impl Iterator<Item = &[String]> {
    (1..=MAX_JOINED_WORDS).flat_map(|length| words.windows(length))
}

/// Lists the ways to write a group as one word. The family name may have moved to the front.
fn group_spellings(group: &[String]) -> Vec<String> {
    if group.iter().all(|word| is_initial(word)) {
        return Vec::new();
    }

    (0..group.len())
        .flat_map(|split| spellings(&(group[split..].concat() + &group[..split].concat())))
        .collect()
}

/// Finds the words that both names have, even if one writes "Min-jun" and the other "Minjun".
fn shared_words<'a>(words: &'a [String], other_words: &[String]) -> BTreeSet<&'a String> {
    let other_spellings: BTreeSet<String> =
        word_groups(other_words).flat_map(group_spellings).collect();

    let mut shared = BTreeSet::new();
    for group in word_groups(words) {
        if group_spellings(group).iter().any(|spelling| other_spellings.contains(spelling)) {
            shared.extend(group);
        }
    }

    for word in words.iter().filter(|word| is_east_asian(word)) {
        if other_words.iter().any(|other| other.contains(word)) {
            shared.insert(word);
        }
    }
    shared
}

/// Lists a name's spellings if it's a single word without capitals, like Canvas's "okaforada".
fn joined_spellings(name: &str) -> Vec<String> {
    if name.contains(char::is_uppercase) || name.contains(char::is_whitespace) {
        return Vec::new();
    }
    spellings(&name_words(name).concat())
}

/// Recognizes "Alex" for Alexandra Lee. A full name never counts, or Tom Park would match Parker.
fn is_short_form(words: &[String], listed_words: &[String]) -> bool {
    let [word] = words else { return false };
    is_distinctive(word) && listed_words.iter().any(|listed| fold(listed).starts_with(&fold(word)))
}

/// Finds the words that occur in a name written without spaces, such as "okaforada". Short matches
/// in the middle could be chance, so they only count if some word is distinctive or is at either
/// end.
fn words_in_joined_name<'a>(words: &'a [String], joined: &str) -> Vec<&'a String> {
    let mut found = Vec::new();
    let mut is_convincing = false;
    for word in words.iter().filter(|word| !is_initial(word)) {
        for spelling in spellings(word).iter().filter(|spelling| joined.contains(*spelling)) {
            found.push(word);

            let is_at_edge = joined.starts_with(spelling) || joined.ends_with(spelling);
            if is_at_edge || is_distinctive(spelling) {
                is_convincing = true;
            }
        }
    }

    if is_convincing { found } else { Vec::new() }
}

/// Whether `login` is built around a word of the name, as "aokafor2" is for Ada Okafor.
fn is_login_of(login: &str, name: &str) -> bool {
    let logins = joined_spellings(login);
    name_words(name)
        .iter()
        .flat_map(|word| spellings(word))
        .filter(|spelling| is_distinctive(spelling) || is_east_asian(spelling))
        .any(|spelling| logins.iter().any(|login| login.contains(&spelling)))
}
