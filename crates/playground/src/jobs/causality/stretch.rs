//! Which stretches of a branch are replayed for an answer.
//!
//! Most causes are recent, and others are one election long ago. So an answer is looked for from a
//! keyframe just before it. Where it goes back to something from before that keyframe, another,
//! earlier stretch is replayed up to the instant at which that was established; or, if that instant
//! is not known, the same stretch from an earlier keyframe on. The last resort is the beginning of
//! the branch.

use std::rc::Rc;

use kvorum_script::Question;
use kvorum_script::recording::RunPosition;

use crate::history::branch::BranchHistory;
use crate::history::playback::Playback;
use crate::jobs::causality::happening::{Detail, Earlier, Slot, Why};
use crate::jobs::causality::replay::CausalReplay;
use crate::jobs::causality::settled::settled_fact;

/// The least number of events from a keyframe to an answer that is looked for from there: what was
/// in flight at the keyframe has arrived by then.
const RUN_UP: u64 = 2_000;

/// By how many times as many keyframes a stretch begins earlier, if it was too short.
const EARLIER: usize = 4;

/// A stretch of a branch that is replayed.
#[derive(Debug)]
pub(crate) struct Stretch {
    pub(crate) replay: Box<CausalReplay>,
    pub(crate) until: RunPosition,
    /// What stands for the event that is looked for; `None` where it is the answer.
    pub(crate) missing: Option<Why>,
    /// How many keyframes it begins before the last that is possible.
    back: usize,
    /// The number of events at which the replay began for this question.
    began: u64,
}

impl Stretch {
    /// The shortest stretch in which something may be found that is so at `until`.
    pub(crate) fn new(history: &BranchHistory, until: RunPosition) -> Self {
        Self::from(history, until, 0)
    }

    /// A stretch that begins with the branch.
    pub(crate) fn whole(history: &BranchHistory, until: RunPosition) -> Self {
        Self::of(CausalReplay::new(&history.recording, history.behavior()), until, 0)
    }

    fn of(replay: impl Into<Box<CausalReplay>>, until: RunPosition, back: usize) -> Self {
        let replay = replay.into();
        let began = replay.position().instant.events;
        Self { replay, until, missing: None, back, began }
    }

    fn from(history: &BranchHistory, until: RunPosition, back: usize) -> Self {
        match start(history, until, back) {
            Some(kept) => {
                Self::of(CausalReplay::midway(kept, &history.event_index.changes), until, back)
            }
            None => Self::whole(history, until),
        }
    }

    /// The same stretch, but starting from an earlier keyframe.
    pub(crate) fn longer(&self, history: &BranchHistory) -> Self {
        let missing = self.missing.clone();
        Self { missing, ..Self::from(history, self.until, (self.back * EARLIER).max(1)) }
    }

    /// The same replay for another question, as of `until`, if that is no detour. `is_whole` if it
    /// has to have begun with the branch.
    pub(crate) fn go_on_to(
        self,
        history: &BranchHistory,
        until: RunPosition,
        is_whole: bool,
    ) -> Option<Self> {
        let at = self.replay.position();
        let is_before = at.instant <= until.instant && at.done <= until.done;
        let fits = if is_whole {
            self.replay.is_whole()
        } else {
            let kept = start(history, until, 0).map(Playback::position);
            kept.is_none_or(|kept| kept.instant.events <= at.instant.events)
        };
        (is_before && fits).then(|| Self::of(self.replay, until, self.back))
    }

    /// The event that is looked for, once the replay has arrived.
    ///
    /// # Errors
    /// A sentence that says what holds instead, if there is no such event.
    pub(crate) fn found(&self, question: &Question) -> Result<Why, String> {
        match &self.missing {
            Some(missing) => Ok(self.replay.established(missing)),
            None => self.replay.answer(question),
        }
    }

    /// The progress, in percent.
    pub(crate) fn percent(&self) -> u64 {
        let gone = self.replay.position().instant.events.saturating_sub(self.began);
        let all = self.until.instant.events.saturating_sub(self.began).max(1);
        (gone * 100 / all).min(99)
    }
}

/// The keyframe from which a stretch begins; `None` for the beginning of the branch.
fn start(history: &BranchHistory, until: RunPosition, back: usize) -> Option<&Playback> {
    let is_early =
        |kept: &&Playback| kept.position().instant.events + RUN_UP <= until.instant.events;
    let kept = history.keyframes_until(until).rev().filter(is_early).nth(back)?;
    (kept.position() != RunPosition::default()).then_some(kept)
}

/// The stretch in which something from before a replay was established, if it can be found by
/// itself.
pub(crate) fn stretch_of(history: &BranchHistory, missing: &Why) -> Option<Stretch> {
    let Detail::Earlier(earlier) = &missing.detail else { return None };
    let fact = earlier.fact?;
    let here = history.keyframes_until(missing.position).next_back()?;
    let here = (here.position() == missing.position).then(|| here.run.cluster())?;
    let until = settled_fact(history, fact, (missing.position, here))?;
    Some(Stretch { missing: Some(Rc::clone(missing)), ..Stretch::new(history, until) })
}

impl CausalReplay {
    /// Whether it began with the branch.
    fn is_whole(&self) -> bool {
        self.earlier.is_none()
    }

    /// The event that has established what `missing` stands for.
    fn established(&self, missing: &Why) -> Why {
        let why = match &missing.detail {
            Detail::Earlier(Earlier { fact: Some((node, slot)), .. }) => {
                self.servers.get(node).and_then(|notes| match slot {
                    Slot::Term => Some(&notes.term.1),
                    Slot::Vote => notes.vote.as_ref().map(|(_, why)| why),
                    Slot::Role => Some(&notes.role),
                })
            }
            _ => None,
        };
        Rc::clone(why.unwrap_or(&self.beginning))
    }
}
