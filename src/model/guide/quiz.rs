//! Keeps the score of the active lesson, and steers the retry of its missed questions.
//!
//! The tab stores the results of its latest lesson, so that they survive a reload or a break.

use kvorum_course::{Lesson, Quiz, QuizScore};

use crate::model::AppState;
use crate::model::guide::activity::Activity;
use crate::model::guide::is_over;
use crate::model::guide::request::GuideRequest;
use crate::model::startup::StorageKey;

impl AppState {
    /// The student's score in the active lesson. When a teacher answers for a whole room, there's
    /// no score.
    pub(crate) fn score(&self) -> Option<QuizScore> {
        let Activity::Lesson(lesson) = &self.activity else { return None };
        lesson.quiz.score().filter(|_| !self.has_audience() && !self.windows.is_open())
    }

    /// During a retry, the number of the current question and the total number of questions.
    pub(crate) fn retry_position(&self, step: usize) -> Option<(usize, usize)> {
        let Activity::Lesson(lesson) = &self.activity else { return None };
        lesson.quiz.retry_position(step)
    }

    /// The results with which a lesson begins. Starting at the first step clears them, and only a
    /// reload continues a retry.
    pub(in crate::model) fn quiz_for(&self, lesson: &Lesson, step: usize, is_reload: bool) -> Quiz {
        let stored = self.upcoming.quiz.as_deref().or(self.visit.stored(StorageKey::Quiz));
        let stored = stored.filter(|_| is_reload || step > 1);
        let restored = stored.and_then(|text| Quiz::restore(lesson, text));
        let mut quiz = restored.unwrap_or_else(|| Quiz::new(lesson));
        if !is_reload {
            quiz.cancel_retry();
        }
        quiz
    }

    /// Records the answer to the current question, and stores the results if they've changed.
    pub(in crate::model) fn record_answer(&mut self) {
        let Activity::Lesson(lesson) = &mut self.activity else { return };
        lesson.quiz.record(&lesson.player.caption(&self.playground));
        let text = Some(lesson.quiz.to_text());
        if text != self.upcoming.quiz {
            self.upcoming.quiz.clone_from(&text);
            self.store(StorageKey::Quiz, text);
        }
    }

    /// Handles a request that starts a retry or moves within one.
    pub(in crate::model) fn steer_retry(&mut self, request: &GuideRequest) {
        let Activity::Lesson(lesson) = &mut self.activity else { return };
        let (quiz, player) = (&mut lesson.quiz, &mut lesson.player);
        match request {
            GuideRequest::RetryQuestions => quiz.start_retry(player, &mut self.playground),
            GuideRequest::Back => quiz.back(player, &mut self.playground),
            _ => quiz.next(player, &mut self.playground),
        }
        if quiz.is_retrying() {
            lesson.is_after = false;
            self.focus("#guide-next, .answers");
        } else if is_over(&player.caption(&self.playground)) {
            self.show_summary();
        }
    }
}
