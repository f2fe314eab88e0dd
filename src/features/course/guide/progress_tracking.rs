//! Builds the panel's content for the active lesson or challenge, and saves the student's progress.
//!
//! The guide is refreshed often, so it compares with its previous content to find out what's new.

use kvorum_course::{Caption, ChallengeView, Entry, RecordUpdate, Slug, Stopwatch, is_story};
use kvorum_playground::view::Subject;

use crate::browser::clock;
use crate::features::course::guide::Guide;
use crate::features::course::guide::content::{GuideContent, NextLinks, links_after};
use crate::features::shared::student;
use crate::model::guide::is_lesson_finished;

impl Guide {
    /// Returns the content for a lesson's step or summary. If the student has moved to another step
    /// or finished the lesson, this also saves their progress.
    #[inline(never)]
    pub(super) fn refresh_lesson(
        &self,
        caption: Caption,
        shows_summary: bool,
        previous: Option<&GuideContent>,
    ) -> GuideContent {
        let is_finished = is_lesson_finished(&caption);
        let is_unchanged = match previous {
            Some(GuideContent::Lesson(old, _) | GuideContent::AfterLesson(old, _)) => {
                old.id == caption.id
                    && old.number == caption.number
                    && is_lesson_finished(old) == is_finished
            }
            _ => false,
        };
        if !is_unchanged {
            let step = caption.number;
            let update =
                RecordUpdate::ReachedStep { lesson: caption.id.clone(), step, is_finished };
            student::update(&self.session, update);
        }

        if !shows_summary || !is_finished {
            let subject = self.current_subject(&caption);
            return GuideContent::Lesson(caption, subject);
        }

        // Walkthroughs and stories aren't part of the course, so no lesson follows them.
        let is_in_course = Entry::named(caption.id.as_str()).is_some() && !is_story(&caption.id);
        let links = match previous {
            _ if !is_in_course => NextLinks::default(),
            Some(GuideContent::AfterLesson(_, links)) if is_unchanged => *links,
            _ => links_after(&caption.id, &student::record(&self.session).progress),
        };
        GuideContent::AfterLesson(caption, links)
    }

    /// Returns the parts of the cluster that a lesson's current step is about.
    fn current_subject(&self, caption: &Caption) -> Subject {
        let mut subject = self.subjects.borrow_mut().of_step(&self.session, caption.number);

        // Once a question is answered, the message that it was about has arrived. Spelling out a
        // later message of the same kind would contradict the explanation.
        let is_answered = caption.question.is_some() && !caption.asks() && !caption.is_waiting;
        if is_answered {
            subject.message = None;
        }
        subject
    }

    /// Returns the content for a challenge. This also saves the time that the student has spent.
    #[inline(never)]
    pub(super) fn refresh_challenge(
        &self,
        view: ChallengeView,
        previous: Option<&GuideContent>,
    ) -> GuideContent {
        let id = view.challenge.id();
        self.save_time_spent(id, previous);

        // The best result and the next steps change only when the student solves the challenge.
        if let Some(GuideContent::Challenge(old, best, links)) = previous
            && old.challenge.id() == id
            && old.solved == view.solved
        {
            return GuideContent::Challenge(view, *best, *links);
        }

        let record = student::record(&self.session);
        let best = record.progress.challenges.get(id).copied();
        let links = links_after(id, &record.progress);
        GuideContent::Challenge(view, best, links)
    }

    /// Adds to the time spent on the challenge `id`. The stopwatch starts over unless the student
    /// was already working on this challenge at the previous refresh.
    fn save_time_spent(&self, id: &Slug, previous: Option<&GuideContent>) {
        let was_working = matches!(
            previous,
            Some(GuideContent::Challenge(old, ..))
                if old.challenge.id() == id && old.solved.is_none()
        );
        let mut stopwatch = if was_working { self.stopwatch.get() } else { Stopwatch::default() };

        if let Some(seconds) = stopwatch.look(clock::now_ms()) {
            student::update(&self.session, RecordUpdate::SpentSeconds(id.clone(), seconds));
        }
        self.stopwatch.set(stopwatch);
    }
}
