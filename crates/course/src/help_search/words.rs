//! Reduces English text to *tokens*, so that "the server died" and "a node crashes" are equal.

use std::collections::BTreeMap;

const SYNONYMS: &str = include_str!("../../../../content/synonyms.txt");

/// The rest of a longer query is ignored.
const MAX_QUERY_CHARS: usize = 1_000;

/// A shorter word is too close to many others to be corrected.
const MIN_TYPO_LETTERS: usize = 4;
const MIN_LETTERS_FOR_TWO_TYPOS: usize = 9;

/// The number of a stem.
pub(super) type Token = usize;

/// Everything here is about Raft, so that word counts only alone.
const RAFT: Token = 0;

#[derive(Default)]
pub(super) struct Query {
    /// The tokens of the words that the course uses, including misspelled and unfinished ones.
    pub(super) tokens: Vec<Token>,
    pub(super) corrected_words: usize,
    pub(super) unknown_words: usize,
    pub(super) mentions_raft: bool,
}

struct Synonym {
    phrase: Vec<Token>,
    /// Empty for filler.
    replacement: Vec<Token>,
}

#[derive(Default)]
pub(super) struct Tokenizer {
    stems: BTreeMap<String, Token>,
    /// Each word's token, and how often the word is written.
    vocabulary: BTreeMap<String, (Token, usize)>,
    /// By the first token of their phrase.
    synonyms: BTreeMap<Token, Vec<Synonym>>,
}

impl Tokenizer {
    pub(super) fn new() -> Self {
        let mut tokenizer = Self::default();
        tokenizer.stems.insert("raft".into(), RAFT);
        for line in SYNONYMS.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
            let (usual, others) = line.split_once(": ").expect("a test reads all synonyms");
            let replacement = tokenizer.learn_words(usual);
            for other in others.split(", ") {
                let phrase = tokenizer.learn_words(other);
                let synonyms = tokenizer.synonyms.entry(phrase[0]).or_default();
                synonyms.push(Synonym { phrase, replacement: replacement.clone() });
            }
        }
        tokenizer
    }

    /// The tokens of a text, whose words are known from now on.
    pub(super) fn learn(&mut self, text: &str) -> Vec<Token> {
        let tokens = self.learn_words(text);
        self.normalize(&tokens)
    }

    pub(super) fn query(&self, text: &str) -> Query {
        let text: String = text.chars().take(MAX_QUERY_CHARS).collect();
        let words = words(&text);
        let mut query = Query::default();
        for word in &words {
            if let Some(token) = self.stems.get(stem(word)) {
                query.tokens.push(*token);
            } else if let Some(token) = self.correct(word, words.last() == Some(word)) {
                query.tokens.push(token);
                query.corrected_words += 1;
            } else {
                query.unknown_words += 1;
            }
        }
        query.mentions_raft = query.tokens.contains(&RAFT);
        query.tokens = self.normalize(&query.tokens);
        query
    }

    fn learn_words(&mut self, text: &str) -> Vec<Token> {
        let token = |word| {
            let (token, count) = self.vocabulary.entry(word).or_insert_with_key(|word| {
                let next = self.stems.len();
                (*self.stems.entry(stem(word).into()).or_insert(next), 0)
            });
            *count += 1;
            *token
        };
        words(text).into_iter().map(token).collect()
    }

    /// Replaces synonyms, the longest first, and drops filler.
    fn normalize(&self, mut rest: &[Token]) -> Vec<Token> {
        let mut tokens = Vec::new();
        while let Some(first) = rest.first() {
            let synonyms = self.synonyms.get(first).into_iter().flatten();
            let fitting = synonyms.filter(|it| rest.starts_with(&it.phrase));
            let (length, replacement) = match fitting.max_by_key(|it| it.phrase.len()) {
                Some(synonym) => (synonym.phrase.len(), &synonym.replacement[..]),
                None => (1, &rest[..1]),
            };
            tokens.extend(replacement);
            rest = &rest[length..];
        }
        tokens.dedup();
        if tokens.len() > 1 {
            tokens.retain(|&token| token != RAFT);
        }
        tokens
    }

    /// The most frequent word that this one misspells or, if it is still being typed, begins.
    fn correct(&self, word: &str, is_last: bool) -> Option<Token> {
        if word.len() < MIN_TYPO_LETTERS || word.bytes().all(|it| it.is_ascii_digit()) {
            return None;
        }
        let typos = if word.len() < MIN_LETTERS_FOR_TWO_TYPOS { 1 } else { 2 };
        let is_near = |known: &str| {
            is_last && known.starts_with(word)
                || known[..1] == word[..1]
                    && known.len().abs_diff(word.len()) <= typos
                    && strsim::osa_distance(known, word) <= typos
        };
        let near = self.vocabulary.iter().filter(|(known, _)| is_near(known));
        near.max_by_key(|(_, (_, count))| count).map(|(_, (token, _))| *token)
    }
}

/// The words of a text in lowercase. `nextIndex` and `next_index` are two words each, and the
/// number of section 5.4.2 is one.
fn words(text: &str) -> Vec<String> {
    let (mut spaced, mut previous) = (String::new(), ' ');
    for letter in text.chars() {
        if previous.is_ascii_digit() && letter == '.' {
            continue;
        }
        if previous.is_ascii_lowercase() && letter.is_ascii_uppercase() {
            spaced.push(' ');
        }
        spaced.push(if letter.is_ascii_alphanumeric() { letter.to_ascii_lowercase() } else { ' ' });
        previous = letter;
    }
    spaced.split_whitespace().map(String::from).collect()
}

/// Removes the endings of plurals and verbs, and then those of derived words.
fn stem(word: &str) -> &str {
    /// Each group with the number of letters that must remain.
    const ENDINGS: [(&[&str], usize); 3] = [
        (&["ly"], 4),
        (&["s", "ing", "ed", "e", "i", "y"], 3),
        (&["ion", "at", "ment", "enc", "ent", "iz", "al"], 5),
    ];
    // "thesis" is no plural of "these".
    if word.ends_with("sis") {
        return word;
    }
    let mut stem = word;
    for (endings, min_letters) in ENDINGS {
        for ending in endings {
            stem = stem.strip_suffix(ending).filter(|it| it.len() >= min_letters).unwrap_or(stem);
        }
    }
    match stem.as_bytes() {
        // "committed", "lagging"
        [_, _, .., before, last] if before == last => &stem[..stem.len() - 1],
        _ => stem,
    }
}
