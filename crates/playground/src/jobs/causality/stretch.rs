//! Chooses the stretches of a branch that are replayed for an answer.
//!
//! Most causes are recent; the rest are usually one election long ago. So the replay starts at a
//! keyframe shortly before the answer. If the answer depends on state from before that keyframe, an
//! earlier stretch is replayed up to the instant that established it. If that instant is unknown,
//! the same stretch is replayed from an earlier keyframe. The last resort is the beginning of the
//! branch.

use std::rc::Rc;

use kvorum_script::Question;
use kvorum_script::recording::RunPosition;

use crate::history::branch::BranchHistory;
use crate::history::playback::Playback;
use crate::jobs::causality::graph::{CausalDetail, CauseRef};
use crate::jobs::causality::replay::CausalReplay;
use crate::jobs::causality::stable_since::settled_fact;
use crate::jobs::percent;

/// The minimum number of events between a stretch's keyframe and its end. The messages in flight at
/// the keyframe have arrived by then.
const MIN_WARMUP_EVENTS: u64 = 2_000;

/// The factor by which `back` grows when a stretch was too short.
const LOOKBACK_FACTOR: usize = 4;

/// A stretch of a branch that is replayed.
#[derive(Debug)]
pub(crate) struct Stretch {
    pub(crate) replay: Box<CausalReplay>,
    pub(crate) until: RunPosition,
    /// The placeholder that this stretch resolves; `None` if it searches for the answer itself.
    pub(crate) missing: Option<CauseRef>,
    /// How many keyframes before the latest usable one it starts.
    back: usize,
    /// The number of events at which the replay began for this question.
    began: u64,
}

impl Stretch {
    /// The shortest stretch that may contain the cause of a state at `until`.
    pub(crate) fn new(history: &BranchHistory, until: RunPosition) -> Self {
        Self::from(history, until, 0)
    }

    /// A stretch that begins with the branch.
    pub(crate) fn whole(history: &BranchHistory, until: RunPosition) -> Self {
        let replay = match &history.beginning.base {
            Some(base) => CausalReplay::inheriting(base.first_instant()),
            None => CausalReplay::new(&history.recording, history.beginning.behavior),
        };
        Self::of(replay, until, 0)
    }

    fn of(replay: impl Into<Box<CausalReplay>>, until: RunPosition, back: usize) -> Self {
        let replay = replay.into();
        let began = replay.position().instant.events;
        Self { replay, until, missing: None, back, began }
    }

    fn from(history: &BranchHistory, until: RunPosition, back: usize) -> Self {
        match start(history, until, back) {
            Some(keyframe) => {
                Self::of(CausalReplay::midway(keyframe, &history.event_index.changes), until, back)
            }
            None => Self::whole(history, until),
        }
    }

    /// The same stretch, but starting from an earlier keyframe.
    pub(crate) fn longer(&self, history: &BranchHistory) -> Self {
        let missing = self.missing.clone();
        Self { missing, ..Self::from(history, self.until, (self.back * LOOKBACK_FACTOR).max(1)) }
    }

    /// Reuses this replay for another question at `until`, unless starting from a keyframe is
    /// cheaper. `is_whole` requires a replay from the beginning of the branch.
    pub(crate) fn go_on_to(
        self,
        history: &BranchHistory,
        until: RunPosition,
        is_whole: bool,
    ) -> Option<Self> {
        let at = self.replay.position();
        let is_before = at.instant <= until.instant && at.done <= until.done;
        let fits = if is_whole {
            self.replay.earlier.is_none()
        } else {
            let keyframe = start(history, until, 0).map(Playback::position);
            keyframe.is_none_or(|keyframe| keyframe.instant.events <= at.instant.events)
        };
        (is_before && fits).then(|| Self::of(self.replay, until, self.back))
    }

    /// The event that was searched for, once the replay has arrived. If there is none, fails with a
    /// sentence about the actual state.
    pub(crate) fn find_cause(&self, question: &Question) -> Result<CauseRef, String> {
        match &self.missing {
            Some(missing) => Ok(self.replay.established(missing)),
            None => self.replay.answer(question),
        }
    }

    /// The progress, in percent.
    pub(crate) fn percent(&self) -> u64 {
        let since = |position: RunPosition| position.instant.events.saturating_sub(self.began);
        percent(since(self.replay.position()), since(self.until))
    }
}

/// The keyframe from which a stretch begins; `None` for the beginning of the branch.
fn start(history: &BranchHistory, until: RunPosition, back: usize) -> Option<&Playback> {
    let is_early = |keyframe: &&Playback| {
        keyframe.position().instant.events + MIN_WARMUP_EVENTS <= until.instant.events
    };
    let keyframe = history.keyframes_until(until).rev().filter(is_early).nth(back)?;
    (keyframe.position() != RunPosition::default()).then_some(keyframe)
}

/// The stretch that contains the real event behind a placeholder, if that can be located
/// separately.
pub(crate) fn stretch_of(history: &BranchHistory, missing: &CauseRef) -> Option<Stretch> {
    let CausalDetail::Earlier(earlier) = &missing.detail else { return None };
    let fact = earlier.fact?;
    let here = history.keyframes_until(missing.position).next_back()?;
    let here = (here.position() == missing.position).then(|| here.run.cluster())?;
    let until = settled_fact(history, fact, (missing.position, here))?;
    Some(Stretch { missing: Some(Rc::clone(missing)), ..Stretch::new(history, until) })
}
