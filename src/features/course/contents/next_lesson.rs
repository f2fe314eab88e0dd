//! The *Start* or *Continue* button at the top of the lesson list.

use kvorum_course::{Entry, LESSONS, LessonProgress, Progress};
use yew::{Callback, Html, html};

use crate::model::guide::request::GuideRequest;
use crate::ui::widgets::text::citation::with_section_signs;

#[derive(Debug, PartialEq, Eq)]
struct NextLesson {
    /// The position in [`LESSONS`].
    index: usize,
    step: usize,
}

/// Renders the suggested lesson with a button that opens it, or returns `None` once every lesson
/// is finished.
pub(super) fn banner(progress: &Progress, on_request: &Callback<GuideRequest>) -> Option<Html> {
    let NextLesson { index, step } = next_lesson(progress)?;
    let lesson = &LESSONS[index];
    let number = index + 1;

    let (label, request) = if step > 1 {
        (format!("Continue lesson {number}"), GuideRequest::BeginAtStep(lesson.id, step))
    } else {
        (format!("Start lesson {number}"), GuideRequest::Begin(lesson.id))
    };
    let onclick = on_request.reform(move |_| request.clone());

    Some(html! {
        <div class="next-lesson message-box">
            <p id="next-lesson">
                <b>{ lesson.title() }</b>
                { " " }
                <span>{ with_section_signs(lesson.about()) }</span>
            </p>
            <button type="button" class="button primary" aria-describedby="next-lesson" {onclick}>
                { label }
            </button>
        </div>
    })
}

/// Finds the first unfinished lesson, starting at the furthest one that the student has worked on,
/// because a class may skip some. After the last lesson, it wraps around to the skipped ones.
fn next_lesson(progress: &Progress) -> Option<NextLesson> {
    let is_started =
        |lesson| progress_in(lesson, progress).is_some_and(|saved| saved.done || saved.step > 1);
    let furthest = LESSONS.iter().rposition(is_started).unwrap_or(0);

    for index in (furthest..LESSONS.len()).chain(0..furthest) {
        match progress_in(&LESSONS[index], progress) {
            Some(LessonProgress { done: true, .. }) => {}
            Some(LessonProgress { step, .. }) => return Some(NextLesson { index, step }),
            None => return Some(NextLesson { index, step: 1 }),
        }
    }
    None
}

/// Returns the student's saved progress in `lesson`, if they've ever opened it.
pub(super) fn progress_in(lesson: &Entry, progress: &Progress) -> Option<LessonProgress> {
    let (_, found) = progress.lessons.iter().find(|(id, _)| id.as_str() == lesson.id)?;
    Some(*found)
}

#[cfg(test)]
mod tests {
    use kvorum_course::Slug;

    use super::*;

    #[test]
    fn the_next_lesson_follows_the_students_progress() {
        let mut progress = Progress::default();
        assert_eq!(next_lesson(&progress), Some(NextLesson { index: 0, step: 1 }));

        let mut next_after_progress = |index: usize, step, is_done| {
            progress.at_step(&Slug::new(LESSONS[index].id).unwrap(), step, is_done);
            next_lesson(&progress)
        };

        // The student skips ahead to the fourth lesson, and then finishes it.
        assert_eq!(next_after_progress(3, 4, false), Some(NextLesson { index: 3, step: 4 }));
        assert_eq!(next_after_progress(3, 9, true), Some(NextLesson { index: 4, step: 1 }));

        // Once the last lesson is done, the suggestion wraps around to the skipped first one.
        for index in (1..LESSONS.len()).rev() {
            assert_eq!(next_after_progress(index, 9, true), Some(NextLesson { index: 0, step: 1 }));
        }

        assert_eq!(next_after_progress(0, 9, true), None);
    }
}
