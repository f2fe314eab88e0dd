//! Ranks documents by how well they match a query, and decides whether they're relevant at all.
//!
//! A document consists of a body and any number of headings. For example, a common question's
//! headings are the ways of asking it, and its body is the answer.
//!
//! A document's score has two parts. The first is BM25 over the whole document, which favors rare
//! tokens and also counts pairs of adjacent tokens. That isn't enough, because questions about Raft
//! all use the same few words, so the second part rewards the heading that's closest to the query.
//! The sum shrinks if the document lacks some of the query's words, and grows if its title asks the
//! same kind of question, since "why" and "when" call for different answers.
//!
//! Scores are only good for ranking, since even a question about baking has a best match. A
//! document's relevance depends instead on how much of the query it covers. The thresholds for that
//! were tuned on the questions in this crate's `src/tests/help_search/`. A relevant document that
//! misses the stricter thresholds for a good match is still shown, with a note. The weights for
//! ranking were tuned on the app's `src/tests/markup/questions/tuning.txt`, and by searching for the
//! wordings in `content/questions.txt` while leaving them out of the index.

use std::collections::{BTreeMap, BTreeSet};

use super::words::{Query, QuestionKind, Token, Tokenizer};

/// The higher this is, the longer repetitions of a token keep raising the score.
const BM25_K1: f32 = 3.0;

/// Occurrences count for less in a document with more headings than this. Otherwise, a question
/// with many wordings would outrank a closer match just by repeating common words.
const TYPICAL_HEADING_COUNT: f32 = 16.0;

// How much one occurrence counts in the first heading, in any other heading, and in the body.
const TITLE_OCCURRENCE: f32 = 2.0;
const HEADING_OCCURRENCE: f32 = 1.0;
const BODY_OCCURRENCE: f32 = 1.0;

/// The weight of a pair of adjacent tokens, relative to a single token.
const PAIR_WEIGHT: f32 = 0.3;

/// The weight of the closest heading, relative to the BM25 score.
const HEADING_WEIGHT: f32 = 1.25;

/// This is added to a heading's total rarity, so that two common words can't be a perfect match.
const HEADING_PADDING: f32 = 6.0;

/// Boosts a heading whose tokens equal the query's, so that "what is X" finds the definition of X.
const EXACT_HEADING_BOOST: f32 = 3.0;

/// Boosts a document whose title is the query, above those that have it as one wording among many.
const EXACT_TITLE_BOOST: f32 = 1.2;

/// Boosts a document whose title starts with the same question word as the query.
const SAME_KIND_BOOST: f32 = 1.15;

// How much uncovered weight a query gains from a word that the course never uses, and from one that
// had to be corrected. For comparison, the rarest known word weighs about 6.
const UNKNOWN_WORD_WEIGHT: f32 = 5.0;
const CORRECTED_WORD_WEIGHT: f32 = 3.0;

/// A query with at most this many tokens, all of them known, is treated as a keyword search.
const MAX_KEYWORDS: usize = 3;

/// A document is relevant if it covers this fraction of the query's weight.
const MIN_COVERAGE: f32 = 0.65;

/// A long question rarely shares many words with a document by accident, so a document is also
/// relevant if its coverage times the number of shared words reaches this value.
const MIN_EVIDENCE: f32 = 1.2;

/// The stricter values of the two constants above for a good match.
const MIN_GOOD_COVERAGE: f32 = 0.7;
const MIN_GOOD_EVIDENCE: f32 = 1.8;

/// The fraction of its weight that a word adds to a good match if it's only in the body.
const BODY_CREDIT: f32 = 0.6;

/// How much of a query a document contains.
struct Coverage {
    /// The covered fraction of the query's weight.
    fraction: f32,
    shared_words: f32,
}

impl Coverage {
    fn evidence(&self) -> f32 {
        self.fraction * self.shared_words
    }
}

/// Either a single token, or two adjacent tokens with the smaller one first.
type Feature = (Token, Option<Token>);

/// An inverted index. Documents are numbered in the order in which they were added.
pub(super) struct Index {
    tokenizer: Tokenizer,
    /// For each feature, the documents that contain it and its weighted count in each one.
    postings: BTreeMap<Feature, Vec<(usize, f32)>>,
    /// For each document, the tokens of each heading.
    headings: Vec<Vec<Vec<Token>>>,
    /// For each document, the kind of question that its title asks, if any.
    kinds: Vec<Option<QuestionKind>>,
}

impl Index {
    pub(super) fn new() -> Self {
        Self {
            tokenizer: Tokenizer::new(),
            postings: BTreeMap::new(),
            headings: Vec::new(),
            kinds: Vec::new(),
        }
    }

    /// Adds a document. Its first heading is its title, which counts more than the others.
    pub(super) fn add_document(&mut self, headings: &[&str], body: &str) {
        let document = self.document_count();
        self.index_text(document, body, BODY_OCCURRENCE);

        let mut heading_tokens = Vec::with_capacity(headings.len());
        for (position, heading) in headings.iter().enumerate() {
            let weight = if position == 0 { TITLE_OCCURRENCE } else { HEADING_OCCURRENCE };
            heading_tokens.push(self.index_text(document, heading, weight));
        }
        self.headings.push(heading_tokens);
        self.kinds.push(headings.first().and_then(|title| QuestionKind::of(title)));
    }

    /// Adds `weight` to the count of each feature in `text`, and returns the text's tokens.
    /// `document` must be the newest one, because only the last posting is checked.
    fn index_text(&mut self, document: usize, text: &str, weight: f32) -> Vec<Token> {
        let tokens = self.tokenizer.learn(text);
        for feature in features(&tokens) {
            let postings = self.postings.entry(feature).or_default();
            match postings.last_mut() {
                Some((last_document, count)) if *last_document == document => *count += weight,
                _ => postings.push((document, weight)),
            }
        }
        tokens
    }

    pub(super) fn parse_query(&self, text: &str) -> Query {
        self.tokenizer.parse_query(text)
    }

    /// Whether a document covers enough of the query to be about the same subject.
    pub(super) fn is_relevant(&self, document: usize, query: &Query) -> bool {
        let coverage = self.coverage(document, query, 1.0);
        is_keyword_search(query)
            || coverage.fraction >= MIN_COVERAGE
            || coverage.evidence() >= MIN_EVIDENCE
    }

    /// Whether a document is likely to answer the query. A long answer mentions many things in
    /// passing, so this gives more credit for the words of its headings.
    pub(super) fn is_good_match(&self, document: usize, query: &Query) -> bool {
        // A lesson's step has no heading, but it's only a sentence or two.
        let has_headings = !self.headings[document].is_empty();
        let coverage = self.coverage(document, query, if has_headings { BODY_CREDIT } else { 1.0 });
        coverage.fraction >= MIN_GOOD_COVERAGE || coverage.evidence() >= MIN_GOOD_EVIDENCE
    }

    /// Measures how much of the query a document contains. Rare words count the most, and unknown
    /// or misspelled words count against every document. A word that's in none of the headings
    /// earns only `body_credit` of its weight.
    fn coverage(&self, document: usize, query: &Query, body_credit: f32) -> Coverage {
        let mut total_weight = UNKNOWN_WORD_WEIGHT * query.unknown_words as f32
            + CORRECTED_WORD_WEIGHT * query.corrected_words as f32;
        let mut covered_weight = 0.0;
        // Every document is about Raft, so that word is always shared.
        let mut shared_words: f32 = if query.mentions_raft { 1.0 } else { 0.0 };

        let distinct_tokens: BTreeSet<_> = query.tokens.iter().collect();
        for &token in distinct_tokens {
            let feature = (token, None);
            let rarity = self.rarity(feature);
            total_weight += rarity;

            let is_in_document = self.postings(feature).iter().any(|(id, _)| *id == document);
            if is_in_document {
                let is_in_heading = self.headings[document].iter().any(|it| it.contains(&token));
                covered_weight += if is_in_heading { rarity } else { body_credit * rarity };
                shared_words += 1.0;
            }
        }

        Coverage { fraction: covered_weight / total_weight, shared_words }
    }

    /// Scores every document. One that shares no tokens with the query gets 0.
    pub(super) fn scores(&self, query: &Query) -> Vec<f32> {
        let mut scores = self.bm25_scores(&query.tokens);
        let covered_rarities = self.covered_rarities(&query.tokens);
        for (document, score) in scores.iter_mut().enumerate() {
            let best_similarity = self.headings[document]
                .iter()
                .map(|heading| self.heading_similarity(heading, &query.tokens))
                .fold(0.0, f32::max);
            *score += HEADING_WEIGHT * best_similarity;

            // Otherwise, repeating two of the query's words would beat having all three.
            *score *= covered_rarities[document].sqrt();

            if self.headings[document].first() == Some(&query.tokens) {
                *score *= EXACT_TITLE_BOOST;
            }
            if query.kind.is_some() && query.kind == self.kinds[document] {
                *score *= SAME_KIND_BOOST;
            }
        }
        scores
    }

    /// For each document, adds up the rarity of the query's tokens that it contains.
    fn covered_rarities(&self, query: &[Token]) -> Vec<f32> {
        let mut sums = vec![0.0; self.document_count()];
        for &token in query.iter().collect::<BTreeSet<_>>() {
            let feature = (token, None);
            for &(document, _) in self.postings(feature) {
                sums[document] += self.rarity(feature);
            }
        }
        sums
    }

    /// Computes every document's BM25 score. Each feature that it shares with the query adds to the
    /// score according to the feature's rarity, with diminishing returns for repetitions.
    fn bm25_scores(&self, query: &[Token]) -> Vec<f32> {
        let mut features: Vec<_> = features(query).collect();
        features.sort_unstable();
        features.dedup();

        let mut scores = vec![0.0; self.document_count()];
        for feature in features {
            let is_pair = matches!(feature, (_, Some(_)));
            let weight = self.rarity(feature) * if is_pair { PAIR_WEIGHT } else { 1.0 };

            for &(document, raw_count) in self.postings(feature) {
                // Don't let a document win just because it has many headings.
                let relative_length = self.headings[document].len() as f32 / TYPICAL_HEADING_COUNT;
                let count = raw_count / relative_length.max(1.0).sqrt();
                scores[document] += weight * count * (BM25_K1 + 1.0) / (count + BM25_K1);
            }
        }
        scores
    }

    /// Measures how close a heading is to the query. The result is high if the two share rare
    /// tokens and the heading contains little else.
    fn heading_similarity(&self, heading: &[Token], query: &[Token]) -> f32 {
        if !heading.iter().any(|token| query.contains(token)) {
            return 0.0;
        }

        let mut shared_rarity = 0.0;
        let mut total_rarity = HEADING_PADDING;
        for (position, token) in heading.iter().enumerate() {
            let is_repeat = heading[..position].contains(token);
            if is_repeat {
                continue;
            }

            let rarity = self.rarity((*token, None));
            total_rarity += rarity;
            if query.contains(token) {
                shared_rarity += rarity;
            }
        }

        // Scale the shared rarity by the fraction of the heading that it makes up.
        let similarity = shared_rarity * shared_rarity / total_rarity;
        if heading == query { similarity * EXACT_HEADING_BOOST } else { similarity }
    }

    fn document_count(&self) -> usize {
        self.headings.len()
    }

    /// Returns each document that contains a feature, along with the feature's weighted count.
    fn postings(&self, feature: Feature) -> &[(usize, f32)] {
        self.postings.get(&feature).map_or(&[], Vec::as_slice)
    }

    /// Returns a feature's inverse document frequency, which is higher if fewer documents have it.
    fn rarity(&self, feature: Feature) -> f32 {
        let matching_documents = self.postings(feature).len();
        (1.0 + self.document_count() as f32 / (1 + matching_documents) as f32).ln()
    }
}

/// Whether a query is just a few words from the course. Typos are allowed only if it's one token.
fn is_keyword_search(query: &Query) -> bool {
    let is_spelling_acceptable = query.corrected_words == 0 || query.tokens.len() == 1;
    query.unknown_words == 0 && is_spelling_acceptable && query.tokens.len() <= MAX_KEYWORDS
}

/// Lists each token and then each adjacent pair. Pairs are sorted so that they match in any order.
fn features(tokens: &[Token]) -> impl Iterator<Item = Feature> {
    let single_tokens = tokens.iter().map(|&token| (token, None));
    let pairs = tokens.windows(2).map(|pair| (pair[0].min(pair[1]), Some(pair[0].max(pair[1]))));
    single_tokens.chain(pairs)
}
