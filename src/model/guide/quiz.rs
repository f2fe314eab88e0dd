//! Keeps score during a lesson, and lets the student retry the questions they missed.
//!
//! The results are saved in the student's record. Each tab also stores the quiz of its latest lesson,
//! so that a retry survives a reload.

use kvorum_course::{Lesson, Quiz, QuizScore, RecordUpdate};

use crate::model::AppState;
use crate::model::guide::activity::Activity;
use crate::model::guide::is_lesson_finished;
use crate::model::guide::request::GuideRequest;
use crate::model::startup::StorageKey;

impl AppState {
    /// The student's score in the active lesson. When a teacher answers for a whole room, there's
    /// no score.
    pub(crate) fn score(&self) -> Option<QuizScore> {
        let Activity::Lesson(lesson) = &self.activity else { return None };
        if self.has_audience() {
            return None;
        }
        lesson.quiz.score()
    }

    /// During a retry, the number of the current question and the total number of questions.
    pub(crate) fn retry_position(&self, step: usize) -> Option<(usize, usize)> {
        let Activity::Lesson(lesson) = &self.activity else { return None };
        lesson.quiz.retry_position(step)
    }

    /// The quiz results to start a lesson with. Starting over from the first step clears the
    /// earlier results, and a retry that's in progress only survives a reload.
    pub(in crate::model) fn quiz_for(
        &mut self,
        lesson: &Lesson,
        step: usize,
        is_reload: bool,
    ) -> Quiz {
        let keeps_results = is_reload || step > 1;
        if !keeps_results {
            self.update_record(RecordUpdate::RestartedLesson(lesson.heading.id.clone()));
        }

        // What this tab has stored since startup is newer than what it found in storage.
        let stored = self.upcoming.stored_quiz.as_deref().or(self.startup.stored(StorageKey::Quiz));
        let restored = match stored {
            Some(text) if keeps_results => Quiz::restore(lesson, text),
            _ => None,
        };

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
        if text != self.upcoming.stored_quiz {
            let quiz = &lesson.quiz;
            let update = RecordUpdate::AnsweredQuiz(quiz.lesson().clone(), quiz.results());
            self.update_record(update);
            self.upcoming.stored_quiz.clone_from(&text);
            self.store(StorageKey::Quiz, text);
        }
    }

    /// Starts a retry of the missed questions or moves through one. After the last question,
    /// returns to the summary.
    pub(in crate::model) fn steer_retry(&mut self, request: &GuideRequest) {
        let Activity::Lesson(lesson) = &mut self.activity else { return };
        let quiz = &mut lesson.quiz;
        let player = &mut lesson.player;
        match request {
            GuideRequest::RetryQuestions => quiz.start_retry(player, &mut self.playground),
            GuideRequest::Back => quiz.back(player, &mut self.playground),
            _ => quiz.next(player, &mut self.playground),
        }

        if quiz.is_retrying() {
            // Leave the summary so that the question is visible.
            lesson.shows_summary = false;
            self.focus("#guide-next, .answers");
        } else if is_lesson_finished(&player.caption(&self.playground)) {
            self.show_summary();
        }
    }
}
