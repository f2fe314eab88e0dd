//! This tab's position in a lesson, a challenge or a recording, so that a reload, *Back* and *Forward* return to it.

use crate::browser::page;
use crate::course::guide::GuideContent;

const STORAGE_KEY: &str = "kvorum-guide";

/// Precedes the id of a talk that is being recorded. No id has a colon.
pub(super) const RECORDING: &str = "recording:";

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct GuidePosition {
    pub(super) id: String,
    /// The step of a lesson, the number of hints taken in a challenge, or the steps that a recording keeps.
    pub(super) number: usize,
}

impl GuidePosition {
    pub(super) fn of(shown: Option<&GuideContent>) -> Option<Self> {
        let (id, number) = match shown? {
            GuideContent::Tour(_) => return None,
            GuideContent::Recording(it) => {
                return Some(Self { id: [RECORDING, it.id.as_str()].concat(), number: it.kept });
            }
            GuideContent::Lesson(at) | GuideContent::AfterLesson(at, _) => (&at.id, at.number),
            GuideContent::Challenge(view, ..) => (view.challenge.id(), view.hints),
        };
        Some(Self { id: id.to_string(), number })
    }

    /// This tab's position before the reload. `None` if the address's query has changed since.
    pub(super) fn recall() -> Option<Self> {
        let stored = page::session_get(STORAGE_KEY)?;
        let mut words = stored.splitn(3, ' ');
        let (id, number, query) = (words.next()?, words.next()?, words.next()?);
        (query == page::query())
            .then_some(Self { id: id.to_string(), number: number.parse().ok()? })
    }

    /// Saves the position in session storage, or clears it.
    pub(super) fn remember(place: Option<&Self>) {
        match place {
            Some(Self { id, number }) => {
                page::session_set(STORAGE_KEY, &format!("{id} {number} {}", page::query()));
            }
            None => page::session_remove(STORAGE_KEY),
        }
    }
}
