//! Records the visitor's progress in the active lesson or challenge.

use kvorum_course::{Answer, Caption, Entry, Stopwatch, is_story};

use crate::browser::clock;
use crate::features::course::guide::Guide;
use crate::features::course::guide::content::{GuideContent, NextLinks, onward_from};
use crate::model::guide::activity::ActiveChallenge;
use crate::model::guide::is_lesson_finished;
use crate::model::guide::request::GuideRequest;

impl Guide {
    /// Records the lesson's step if it has changed.
    #[inline(never)]
    pub(super) fn lesson(
        &self,
        caption: Caption,
        shows_summary: bool,
        before: Option<&GuideContent>,
    ) -> GuideContent {
        let place =
            |caption: &Caption| (caption.id.clone(), caption.number, is_lesson_finished(caption));
        let here = place(&caption);
        let (known, known_onward) = match before {
            Some(GuideContent::Lesson(known, _)) => (Some(place(known)), None),
            Some(GuideContent::AfterLesson(known, onward)) => (Some(place(known)), Some(*onward)),
            _ => (None, None),
        };
        let is_known = known.as_ref() == Some(&here);
        let (id, number, is_done) = here;
        if !is_known {
            self.progress.change(|progress| {
                progress.at_step(&id, number, is_done);
            });
        }
        if !shows_summary || !is_done {
            let mut subject = self.subjects.borrow_mut().of_step(&self.session, number);
            // Once a question is answered, the message that it was about has arrived. Spelling out
            // a later message of the same kind would contradict the explanation.
            if caption.question.is_some() && !caption.asks() && !caption.is_waiting {
                subject.message = None;
            }
            return GuideContent::Lesson(caption, subject);
        }
        // A talk leads nowhere in the course.
        let is_talk = Entry::named(id.as_str()).is_none() || is_story(&id);
        let of_talk = is_talk.then(NextLinks::default);
        let onward = of_talk.or(known_onward.filter(|_| is_known));
        GuideContent::AfterLesson(
            caption,
            onward.unwrap_or_else(|| onward_from(&id, &self.progress.get())),
        )
    }

    /// Records the time spent on the challenge, and its solution when it becomes solved.
    #[inline(never)]
    pub(super) fn challenge(
        &self,
        active: &ActiveChallenge,
        before: Option<&GuideContent>,
    ) -> GuideContent {
        let view = active.view.clone();
        let id = view.challenge.id();
        let was_at_work = matches!(
            before,
            Some(GuideContent::Challenge(known, ..))
                if known.challenge.id() == id && known.solved.is_none()
        );
        let mut stopwatch = if was_at_work { self.stopwatch.get() } else { Stopwatch::default() };
        if let Some(seconds) = stopwatch.look(clock::now_ms()) {
            self.progress.change(|progress| progress.work(id, seconds));
        }
        self.stopwatch.set(stopwatch);
        if let Some(GuideContent::Challenge(known, best, onward)) = before
            && known.challenge.id() == id
            && (known.solved, known.has_watched) == (view.solved, view.has_watched)
        {
            return GuideContent::Challenge(view, *best, *onward);
        }
        if view.has_watched {
            self.progress.change(|progress| progress.watch(id));
        } else if self.progress.get().watched.contains(id) {
            self.session.send(GuideRequest::HasWatched);
        }
        if let Some(solved) = view.solved {
            let help = view.hints + usize::from(view.has_watched);
            self.progress.change(|progress| progress.solved(id, solved, help));
            let answer = active.attempt.answer();
            let minutes = Some(self.progress.get().minutes(id));
            let answer = answer.map(|answer| Answer { minutes, ..answer });
            self.solutions.change(|solutions| {
                if let Some(answer) = &answer {
                    solutions.add(answer, solved);
                }
            });
        }
        let progress = self.progress.get();
        let (best, onward) = (progress.challenges.get(id).copied(), onward_from(id, &progress));
        GuideContent::Challenge(view, best, onward)
    }
}
