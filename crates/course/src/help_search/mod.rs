//! Answers a student's typed question from the common questions, the glossary, the steps of the
//! lessons, and the stories. The index is made from those texts, so new ones need no other list.

pub(crate) mod faq;
mod index;
mod words;

use self::faq::CommonQuestion;
use self::index::Index;
use crate::catalog::{Entry, LESSONS, STORIES};
use crate::course_file::lesson::Lesson;

const MAX_HITS: usize = 8;

/// A hit needs more than this share of the best score.
const MIN_SHARE: f32 = 0.3;

/// There are no hits unless one of this many best passages fits the query.
const MAX_PASSAGES_CHECKED: usize = 3;

/// The weights of the scores. A text that was written as an answer beats one that uses the words.
const ANSWER_WEIGHT: f32 = 1.0;
const STEP_WEIGHT: f32 = 0.85;
const STORY_WEIGHT: f32 = 0.65;

/// A text that the search can find.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Passage {
    pub title: String,
    pub text: String,
    /// The id of the lesson or story that shows it, and the step, if one does.
    pub step: Option<(&'static str, usize)>,
}

pub struct CourseSearch {
    /// Each document of the index, with its weight.
    passages: Vec<(Passage, f32)>,
    /// The common questions come first among the passages.
    question_count: usize,
    index: Index,
}

impl CourseSearch {
    /// `glossary` has words with their meanings.
    #[inline(never)]
    pub fn new(glossary: &[(&str, &str)]) -> Self {
        let mut search = Self { passages: Vec::new(), question_count: 0, index: Index::new() };
        for CommonQuestion { question, answer, step, mut wordings, .. } in CommonQuestion::all() {
            wordings.insert(0, question);
            let passage = Passage { title: question.into(), text: answer.into(), step };
            search.add(passage, &wordings, ANSWER_WEIGHT);
        }
        search.question_count = search.passages.len();
        for &(word, meaning) in glossary {
            let passage = Passage { title: word.into(), text: meaning.into(), step: None };
            search.add(passage, &[word], ANSWER_WEIGHT);
        }
        for entry in LESSONS {
            search.add_steps(entry);
        }
        for entry in STORIES {
            search.add_story(entry);
        }
        search
    }

    fn add(&mut self, passage: Passage, headings: &[&str], weight: f32) {
        self.index.add(headings, &passage.text);
        self.passages.push((passage, weight));
    }

    fn add_steps(&mut self, entry: &Entry) {
        let Ok(lesson) = Lesson::parse(entry.text) else { return };
        let last_step = Some((entry.id, lesson.steps.len()));
        for (number, step) in (1..).zip(lesson.steps) {
            let title = format!("{}, step {number}", entry.title());
            let text = match step.because {
                Some(because) => format!("{} {because}", step.sentence),
                None => step.sentence,
            };
            self.add(Passage { title, text, step: Some((entry.id, number)) }, &[], STEP_WEIGHT);
        }
        for text in lesson.heading.after {
            let title = format!("{}, summary", entry.title());
            self.add(Passage { title, text, step: last_step }, &[], STEP_WEIGHT);
        }
    }

    /// A story is found only as a whole: out of context, its steps would pass a bug off as Raft.
    fn add_story(&mut self, entry: &Entry) {
        let title = format!("What can go wrong: {}", entry.title());
        let passage = Passage { title, text: entry.about().into(), step: Some((entry.id, 1)) };
        self.add(passage, &[entry.title(), entry.id], STORY_WEIGHT);
    }

    /// The best passages first. A step is left out if a better hit leads to it. The result is empty
    /// if the query is about something else.
    #[inline(never)]
    pub fn find(&self, query: &str) -> Vec<&Passage> {
        let query = self.index.query(query);
        let scores = self.index.scores(&query).into_iter().zip(&self.passages).enumerate();
        let mut ranking: Vec<_> =
            scores.map(|(document, (score, (_, weight)))| (score * weight, document)).collect();
        ranking.sort_by(|(a, _), (b, _)| b.total_cmp(a));
        let mut best = ranking.iter().take(MAX_PASSAGES_CHECKED);
        if !best.any(|(_, document)| self.index.fits(*document, &query)) {
            return Vec::new();
        }
        let min_score = ranking.first().map_or(0.0, |(best, _)| best * MIN_SHARE);
        let questions = &self.passages[..self.question_count];
        let mut hits: Vec<&Passage> = Vec::new();
        for (score, document) in ranking {
            let (passage, _) = &self.passages[document];
            let is_new = passage.step.is_none() || hits.iter().all(|hit| hit.step != passage.step);
            let is_question = questions.iter().any(|(question, _)| question == passage);
            if (is_new || is_question) && score > min_score && hits.len() < MAX_HITS {
                hits.push(passage);
            }
        }
        hits
    }
}
