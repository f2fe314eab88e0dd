//! Searches the common questions, the glossary, the lessons, and the stories for the answer to a
//! question. The index is built from those texts, so new ones are found automatically.
//!
//! `words.rs` turns text into tokens, and `index.rs` uses the tokens to rank the passages.
//!
//! The search matches words rather than meanings. It doesn't use an embedding model, because every
//! student would have to download it.

pub(crate) mod faq;
mod index;
mod words;

use self::faq::CommonQuestion;
use self::index::Index;
use self::words::Query;
use crate::catalog::{Entry, LESSONS, STORIES};
use crate::course_file::lesson::Lesson;

const MAX_HITS: usize = 8;

/// A hit must score more than this fraction of the best score.
const MIN_RELATIVE_SCORE: f32 = 0.3;

/// The search finds nothing unless one of this many top-ranked passages is relevant.
const MAX_PASSAGES_CHECKED: usize = 3;

// Scores are multiplied by these weights, so that a text that was written as an answer outranks one
// that merely uses the same words.
const ANSWER_WEIGHT: f32 = 1.0;
const STEP_WEIGHT: f32 = 0.85;
const STORY_WEIGHT: f32 = 0.65;

/// A text that the search can find.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Passage {
    pub title: String,
    pub text: String,
    /// The ID of a lesson or story that demonstrates it, and the step number.
    pub step: Option<(&'static str, usize)>,
}

/// The passages that match a query, starting with the best.
#[derive(Debug, Default)]
pub struct SearchResults<'a> {
    pub passages: Vec<&'a Passage>,
    /// Whether one of the first passages is about the query, rather than just sharing its words.
    pub has_good_match: bool,
}

/// A full-text search over the course material.
pub struct CourseSearch {
    /// The passage and score weight for each document in the index.
    passages: Vec<(Passage, f32)>,
    /// How many of the passages are common questions, which come first.
    question_count: usize,
    index: Index,
}

impl CourseSearch {
    /// Indexes the course along with `glossary`, which lists terms and their definitions.
    #[inline(never)]
    pub fn new(glossary: &[(&str, &str)]) -> Self {
        let mut search = Self { passages: Vec::new(), question_count: 0, index: Index::new() };

        for CommonQuestion { question, answer, step, mut wordings, .. } in CommonQuestion::all() {
            wordings.insert(0, question);
            let passage = Passage { title: question.into(), text: answer.into(), step };
            search.add(passage, &wordings, ANSWER_WEIGHT);
        }
        search.question_count = search.passages.len();

        for &(term, definition) in glossary {
            let passage = Passage { title: term.into(), text: definition.into(), step: None };
            search.add(passage, &[term], ANSWER_WEIGHT);
        }

        for entry in LESSONS {
            search.add_lesson(entry);
        }
        for entry in STORIES {
            search.add_story(entry);
        }
        search
    }

    fn add(&mut self, passage: Passage, headings: &[&str], weight: f32) {
        self.index.add_document(headings, &passage.text);
        self.passages.push((passage, weight));
    }

    /// Adds a passage for each of a lesson's steps, and one for each of its takeaways.
    fn add_lesson(&mut self, entry: &Entry) {
        let Ok(lesson) = Lesson::parse(entry.text) else { return };
        let last_step = Some((entry.id, lesson.steps.len()));

        for (number, step) in (1..).zip(lesson.steps) {
            let title = format!("{}, step {number}", entry.title());
            let text = match step.because {
                Some(explanation) => format!("{} {explanation}", step.sentence),
                None => step.sentence,
            };
            self.add(Passage { title, text, step: Some((entry.id, number)) }, &[], STEP_WEIGHT);
        }

        for text in lesson.heading.after {
            let title = format!("{}, summary", entry.title());
            self.add(Passage { title, text, step: last_step }, &[], STEP_WEIGHT);
        }
    }

    /// Adds a story as a single passage. Its steps aren't indexed, because out of context they
    /// would make a bug look like correct Raft behavior.
    fn add_story(&mut self, entry: &Entry) {
        let title = format!("What can go wrong: {}", entry.title());
        let passage = Passage { title, text: entry.about().into(), step: Some((entry.id, 1)) };
        self.add(passage, &[entry.title(), entry.id], STORY_WEIGHT);
    }

    /// Returns the passages that best match `query`. There are none if the query is about something
    /// that the course doesn't cover.
    #[inline(never)]
    pub fn find(&self, query: &str) -> SearchResults<'_> {
        let query = self.index.parse_query(query);
        let ranking = self.rank(&query);

        let best = || ranking.iter().take(MAX_PASSAGES_CHECKED).map(|&(_, document)| document);
        let has_good_match = best().any(|document| self.index.is_good_match(document, &query));
        if !best().any(|document| self.index.is_relevant(document, &query)) {
            return SearchResults::default();
        }

        let min_score = ranking.first().map_or(0.0, |(score, _)| score * MIN_RELATIVE_SCORE);
        let mut hits = Vec::new();
        for (score, document) in ranking {
            let (passage, _) = &self.passages[document];
            if score > min_score && hits.len() < MAX_HITS && !self.is_redundant(passage, &hits) {
                hits.push(passage);
            }
        }
        SearchResults { passages: hits, has_good_match }
    }

    /// Returns every document's weighted score and number, with the highest score first.
    fn rank(&self, query: &Query) -> Vec<(f32, usize)> {
        let scores = self.index.scores(query).into_iter();
        let mut ranking: Vec<_> = scores
            .zip(&self.passages)
            .enumerate()
            .map(|(document, (score, (_, weight)))| (score * weight, document))
            .collect();
        ranking.sort_by(|(a, _), (b, _)| b.total_cmp(a));
        ranking
    }

    /// Whether a better hit already leads to the same step. A common question is never redundant.
    fn is_redundant(&self, passage: &Passage, better_hits: &[&Passage]) -> bool {
        let questions = &self.passages[..self.question_count];
        let is_question = questions.iter().any(|(question, _)| question == passage);
        let repeats_step =
            passage.step.is_some() && better_hits.iter().any(|hit| hit.step == passage.step);
        repeats_step && !is_question
    }
}
