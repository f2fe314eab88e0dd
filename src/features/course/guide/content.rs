//! The content of the guide's bar, and its links.

use kvorum_course::{
    BestResult, CHALLENGES, Caption, ChallengeView, Entry, LESSONS, Progress, RecordingStatus,
    Slug, Tour,
};
use kvorum_playground::view::Subject;

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum GuideContent {
    Tour(Tour),
    Lesson(Caption, Subject),
    /// A finished lesson, with its takeaways and links onward.
    AfterLesson(Caption, NextLinks),
    Challenge(ChallengeView, Option<BestResult>, NextLinks),
    Recording(RecordingStatus),
}

/// Where to go from the end of a lesson or a challenge.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct NextLinks {
    pub(crate) lesson: Option<&'static Entry>,
    pub(crate) challenge: Option<&'static Entry>,
    /// The comparison of the protocols follows the last lesson.
    pub(crate) compares: bool,
}

/// A lesson or a challenge of the course, as an address names it.
pub(crate) struct CourseAddress {
    /// The name of the query parameter.
    pub(crate) kind: &'static str,
    pub(crate) id: Slug,
    /// The present step of a lesson.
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

    /// The active lesson or challenge, if it is part of the course so that an address can name it.
    pub(crate) fn guided(&self) -> Option<CourseAddress> {
        let guided = match self {
            Self::Tour(_) | Self::Recording(_) => return None,
            Self::Lesson(at, _) | Self::AfterLesson(at, _) => {
                CourseAddress { kind: "lesson", id: at.id.clone(), step: Some(at.number) }
            }
            Self::Challenge(view, ..) => {
                CourseAddress { kind: "challenge", id: view.challenge.id().clone(), step: None }
            }
        };
        Entry::named(guided.id.as_str()).is_some().then_some(guided)
    }
}

/// The next lesson and an unsolved challenge of the same chapter. After a challenge, any unsolved
/// challenge is the fallback.
pub(super) fn onward_from(id: &Slug, progress: &Progress) -> NextLinks {
    let here = Entry::named(id.as_str());
    let place = LESSONS.iter().position(|lesson| lesson.id == id.as_str());
    let is_open = |challenge: &&Entry| {
        let is_solved = progress.challenges.keys().any(|solved| solved.as_str() == challenge.id);
        !is_solved && challenge.id != id.as_str()
    };
    let chapter = here.map(Entry::chapter);
    let of_chapter = |challenge: &&Entry| Some(challenge.chapter()) == chapter;
    let same = CHALLENGES.iter().filter(is_open).find(of_chapter);
    let is_lesson = place.is_some();
    let other = || CHALLENGES.iter().find(is_open).filter(|_| !is_lesson);
    NextLinks {
        lesson: place.and_then(|place| LESSONS.get(place + 1)),
        challenge: same.or_else(other),
        compares: place == Some(LESSONS.len() - 1),
    }
}

/// The number of the tour's step, which the CSS matches to highlight a part of the page.
pub(crate) fn act(shown: Option<&GuideContent>) -> Option<String> {
    match shown {
        // Once the user has chosen something there is nothing to point at.
        Some(GuideContent::Tour(tour)) if tour.is_asking() => Some(tour.act().1.to_string()),
        _ => None,
    }
}

/// The subject of a lesson's current step. Outside of a lesson, it's empty.
pub(crate) fn subject(shown: Option<&GuideContent>) -> Subject {
    let Some(GuideContent::Lesson(_, subject)) = shown else { return Subject::default() };
    subject.clone()
}
