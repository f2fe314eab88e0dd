//! Ranks documents for a query.
//!
//! A score has two parts. BM25 over the whole document lets rare tokens, and pairs of neighbors,
//! count most. But questions about Raft are made of the same few words, so the one heading that is
//! closest to the query counts too.
//!
//! A score only ranks documents, and even a question about baking has a best match. Whether a
//! document fits at all depends on how much of the query it covers.

use std::collections::{BTreeMap, BTreeSet};
use std::iter;

use super::words::{Query, Token, Tokenizer};

/// BM25's `k1`: how slowly the repetitions of a token stop counting.
const SATURATION: f32 = 3.0;

/// In a document with more headings, each occurrence counts less, or a question with many wordings
/// would outrank a closer one by repeating common words.
const USUAL_HEADINGS: f32 = 8.0;

/// How much an occurrence counts in the first heading and in the body; elsewhere it counts 1.
const TITLE_COUNT: f32 = 2.0;
const BODY_COUNT: f32 = 0.5;

/// The weight of two neighboring tokens, beside their own.
const PAIR_WEIGHT: f32 = 0.3;

/// The weight of the closest heading, beside BM25.
const HEADING_WEIGHT: f32 = 1.5;

/// Added to a heading's whole weight, so that two common words are no perfect match.
const HEADING_PADDING: f32 = 3.0;

/// The weight of a heading with just the query's tokens, so that "what is X" finds X's definition.
const EXACT_WEIGHT: f32 = 3.0;

/// How much of a query's weight is left uncovered by a word that the course never uses, and by one
/// that had to be corrected. For comparison, the rarest known word weighs about 6.
const UNKNOWN_WORD_WEIGHT: f32 = 5.0;
const CORRECTED_WORD_WEIGHT: f32 = 3.0;

/// A query with at most this many tokens, all of them known, is a search for keywords.
const MAX_KEYWORDS: usize = 3;

/// A document fits if it covers this share of the query's weight.
const MIN_COVERAGE: f32 = 0.65;

/// A long question rarely shares many words with a document by accident, so the document also fits
/// if its coverage times the number of shared words reaches this value.
const MIN_EVIDENCE: f32 = 1.2;

/// A token, or two neighbors in either order.
type Feature = (Token, Option<Token>);

pub(super) struct Index {
    tokenizer: Tokenizer,
    /// For each feature, the documents that have it, and how often.
    postings: BTreeMap<Feature, Vec<(usize, f32)>>,
    /// For each document, the tokens of each heading.
    headings: Vec<Vec<Vec<Token>>>,
}

impl Index {
    pub(super) fn new() -> Self {
        Self { tokenizer: Tokenizer::new(), postings: BTreeMap::new(), headings: Vec::new() }
    }

    pub(super) fn add(&mut self, headings: &[&str], body: &str) {
        self.record(body, BODY_COUNT);
        let counts = iter::once(TITLE_COUNT).chain(iter::repeat(1.0));
        let headings = headings.iter().zip(counts).map(|(text, count)| self.record(text, count));
        let headings = headings.collect();
        self.headings.push(headings);
    }

    /// Counts a text toward the document that is being added, and returns its tokens.
    fn record(&mut self, text: &str, count: f32) -> Vec<Token> {
        let tokens = self.tokenizer.learn(text);
        for feature in features(&tokens) {
            let postings = self.postings.entry(feature).or_default();
            match postings.last_mut() {
                Some((document, sum)) if *document == self.headings.len() => *sum += count,
                _ => postings.push((self.headings.len(), count)),
            }
        }
        tokens
    }

    pub(super) fn query(&self, text: &str) -> Query {
        self.tokenizer.query(text)
    }

    /// Whether a document shares enough with the query to be about the same subject.
    pub(super) fn fits(&self, document: usize, query: &Query) -> bool {
        let Query { tokens, corrected_words, unknown_words, mentions_raft } = query;
        let is_spelled_correctly = *corrected_words == 0 || tokens.len() == 1;
        if *unknown_words == 0 && is_spelled_correctly && tokens.len() <= MAX_KEYWORDS {
            return true;
        }
        let mut whole = UNKNOWN_WORD_WEIGHT * *unknown_words as f32
            + CORRECTED_WORD_WEIGHT * *corrected_words as f32;
        // Every document is about Raft.
        let (mut covered, mut shared_words) = (0.0, f32::from(*mentions_raft));
        for token in tokens.iter().collect::<BTreeSet<_>>() {
            let feature = (*token, None);
            whole += self.rarity(feature);
            if self.postings(feature).iter().any(|(other, _)| *other == document) {
                covered += self.rarity(feature);
                shared_words += 1.0;
            }
        }
        let coverage = covered / whole;
        coverage >= MIN_COVERAGE || coverage * shared_words >= MIN_EVIDENCE
    }

    /// The score of each document, in the order in which they were added; 0 without a match.
    pub(super) fn scores(&self, query: &Query) -> Vec<f32> {
        let mut scores = self.bm25(&query.tokens);
        for (score, headings) in scores.iter_mut().zip(&self.headings) {
            let closeness = headings.iter().map(|it| self.closeness(it, &query.tokens));
            *score += HEADING_WEIGHT * closeness.fold(0.0, f32::max);
        }
        scores
    }

    fn bm25(&self, query: &[Token]) -> Vec<f32> {
        let mut features: Vec<_> = features(query).collect();
        features.sort_unstable();
        features.dedup();
        let mut scores = vec![0.0; self.headings.len()];
        for feature in features {
            let weight = self.rarity(feature) * if feature.1.is_some() { PAIR_WEIGHT } else { 1.0 };
            for &(document, count) in self.postings(feature) {
                let length = self.headings[document].len() as f32 / USUAL_HEADINGS;
                let count = count / length.max(1.0).sqrt();
                scores[document] += weight * count * (SATURATION + 1.0) / (count + SATURATION);
            }
        }
        scores
    }

    /// The weight of the heading's tokens that the query has, times their share of the heading.
    fn closeness(&self, heading: &[Token], query: &[Token]) -> f32 {
        if !heading.iter().any(|token| query.contains(token)) {
            return 0.0;
        }
        let (mut shared, mut whole) = (0.0, HEADING_PADDING);
        for (place, token) in heading.iter().enumerate() {
            if !heading[..place].contains(token) {
                let rarity = self.rarity((*token, None));
                whole += rarity;
                shared += if query.contains(token) { rarity } else { 0.0 };
            }
        }
        shared * shared / whole * if heading == query { EXACT_WEIGHT } else { 1.0 }
    }

    fn postings(&self, feature: Feature) -> &[(usize, f32)] {
        self.postings.get(&feature).map_or(&[], Vec::as_slice)
    }

    /// The inverse document frequency.
    fn rarity(&self, feature: Feature) -> f32 {
        (1.0 + self.headings.len() as f32 / (1 + self.postings(feature).len()) as f32).ln()
    }
}

fn features(tokens: &[Token]) -> impl Iterator<Item = Feature> {
    let pairs = tokens.windows(2).map(|pair| (pair[0].min(pair[1]), Some(pair[0].max(pair[1]))));
    tokens.iter().map(|&token| (token, None)).chain(pairs)
}
