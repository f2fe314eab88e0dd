//! What the guide's panel shows, and which lesson or challenge it suggests next.

use kvorum_course::{
    BestResult, CHALLENGES, Caption, ChallengeView, Entry, LESSONS, Progress, RecordingStatus,
    Slug, Tour,
};
use kvorum_playground::view::Subject;

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum GuideContent {
    Tour(Tour),
    /// A step of a lesson, and the parts of the cluster that it's about.
    Lesson(Caption, Subject),
    /// A finished lesson, with its takeaways and suggestions for what to do next.
    AfterLesson(Caption, NextLinks),
    /// A challenge, with the student's best result so far.
    Challenge(ChallengeView, Option<BestResult>, NextLinks),
    Recording(RecordingStatus),
}

/// Where to go from the end of a lesson or a challenge.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct NextLinks {
    pub(crate) lesson: Option<&'static Entry>,
    pub(crate) challenge: Option<&'static Entry>,
    /// Whether to offer the comparison of protocols, which follows the last lesson.
    pub(crate) offers_comparison: bool,
}

/// A lesson or a challenge of the course, as it appears in a URL.
pub(crate) struct CourseAddress {
    /// The name of the query parameter.
    pub(crate) kind: &'static str,
    pub(crate) id: Slug,
    /// The current step of a lesson.
    pub(crate) step: Option<usize>,
}

impl GuideContent {
    /// The value of `data-kind`, which the CSS matches.
    pub(crate) fn kind(&self) -> &'static str {
        match self {
            Self::Tour(_) => "tour",
            Self::Lesson(..) => "lesson",
            Self::AfterLesson(..) => "after",
            Self::Challenge(..) => "challenge",
            Self::Recording(_) => "recording",
        }
    }

    /// Identifies the active lesson or challenge for a URL. Returns `None` if it isn't built in,
    /// because a URL can't refer to it by ID then.
    pub(crate) fn course_address(&self) -> Option<CourseAddress> {
        let address = match self {
            Self::Tour(_) | Self::Recording(_) => return None,
            Self::Lesson(caption, _) | Self::AfterLesson(caption, _) => {
                CourseAddress { kind: "lesson", id: caption.id.clone(), step: Some(caption.number) }
            }
            Self::Challenge(view, ..) => {
                CourseAddress { kind: "challenge", id: view.challenge.id().clone(), step: None }
            }
        };

        let is_built_in = Entry::named(address.id.as_str()).is_some();
        if is_built_in { Some(address) } else { None }
    }
}

/// Suggests what to do after the lesson or challenge `id`: the next lesson, and an unsolved
/// challenge from the same chapter that doesn't need a later lesson. After a challenge, one from
/// another chapter will do as well.
pub(super) fn links_after(id: &Slug, progress: &Progress) -> NextLinks {
    let chapter = Entry::named(id.as_str()).map(Entry::chapter);
    let lesson_index = LESSONS.iter().position(|lesson| lesson.id == id.as_str());
    let later_lessons = lesson_index.map_or(&[][..], |index| &LESSONS[index + 1..]);

    let is_candidate = |challenge: &&Entry| {
        let is_solved = progress.challenges.keys().any(|solved| solved.as_str() == challenge.id);
        !is_solved && challenge.id != id.as_str() && !challenge.needs_any_of(later_lessons)
    };
    let is_in_chapter = |challenge: &&Entry| Some(challenge.chapter()) == chapter;

    let mut challenge = CHALLENGES.iter().filter(is_candidate).find(is_in_chapter);
    if challenge.is_none() && lesson_index.is_none() {
        challenge = CHALLENGES.iter().find(is_candidate);
    }

    NextLinks {
        lesson: later_lessons.first(),
        challenge,
        offers_comparison: lesson_index == Some(LESSONS.len() - 1),
    }
}

/// The number of the tour's current step, which the CSS matches to highlight a part of the app.
/// Once the user has done what the step asks, there's nothing left to highlight.
pub(crate) fn highlighted_tour_step(content: Option<&GuideContent>) -> Option<String> {
    match content {
        Some(GuideContent::Tour(tour)) if tour.is_asking() => {
            let (_, number) = tour.act();
            Some(number.to_string())
        }
        _ => None,
    }
}

/// The subject of a lesson's current step. Outside of a lesson, it's empty.
pub(crate) fn step_subject(content: Option<&GuideContent>) -> Subject {
    let Some(GuideContent::Lesson(_, subject)) = content else { return Subject::default() };
    subject.clone()
}

#[cfg(test)]
mod tests {
    use kvorum_course::SolutionPoint;
    use kvorum_determinism::digest::Digest;
    use kvorum_determinism::time::Duration;
    use kvorum_script::recording::RunPosition;

    use super::*;

    fn challenge_after(lesson: &str, solved: &[&str]) -> Option<&'static str> {
        let solution = SolutionPoint {
            position: RunPosition::default(),
            actions: 1,
            time: Duration::default(),
            digest: Digest::default(),
        };
        let mut progress = Progress::default();
        for challenge in solved {
            progress.solved(&Slug::new(challenge).unwrap(), solution, 0);
        }

        let links = links_after(&Slug::new(lesson).unwrap(), &progress);
        links.challenge.map(|challenge| challenge.id)
    }

    #[test]
    fn a_challenge_is_not_suggested_before_the_lesson_that_it_needs() {
        assert_eq!(challenge_after("lost-update", &[]), None);
        assert_eq!(challenge_after("lost-response", &[]), None);
        assert_eq!(challenge_after("locks", &[]), Some("two-holders"));
        assert_eq!(challenge_after("watches", &[]), Some("two-holders"));

        let about_locks = ["two-holders", "lingering-lock"];
        assert_eq!(challenge_after("watches", &about_locks), None);
        assert_eq!(challenge_after("transactions", &about_locks), Some("missing-money"));
    }
}
