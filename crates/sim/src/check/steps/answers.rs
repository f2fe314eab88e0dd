//! Tracks which step of a program gave each answer, and checks that acknowledged writes stay in the
//! log.

use std::sync::Arc;

use kvorum_determinism::sorted::SortedMap;
use kvorum_determinism::time::Time;
use kvorum_program::EffectKind;
use kvorum_raft::store::{Seq, SessionId};
use kvorum_raft::{Index, Term, count};

use super::super::property::{Evidence, Property, Violation, broken};
use super::entries::term_at;
use crate::cluster::{ProgramStep, RequestId};

/// The maximum number of open requests, and of acknowledged writes, to remember.
const MAX_REMEMBERED: usize = 1_024;

#[derive(Clone, Debug, Default)]
pub(super) struct Answers {
    /// The requests that have not ended, each with the last answer to it.
    open: SortedMap<RequestId, Option<AnswerOrigin>>,
    /// The entries of the writes whose clients have an answer.
    acknowledged: SortedMap<Index, (Term, SessionId, Seq)>,
}

#[derive(Clone, Debug)]
pub(super) struct AnswerOrigin {
    pub(super) when: (Time, u64),
    pub(super) step: Arc<ProgramStep>,
    /// The answer's index in the step's effects.
    pub(super) place: usize,
}

impl Answers {
    /// A program gets a request for the first time.
    pub(super) fn open(&mut self, id: RequestId) {
        self.open.insert(id, None);
        if self.open.len() > MAX_REMEMBERED {
            self.open.pop_first();
        }
    }

    pub(super) fn of(&self, id: RequestId) -> Option<&AnswerOrigin> {
        self.open.get(&id)?.as_ref()
    }

    /// Records a step's answers, and checks that it commits no other entry at the index of an
    /// acknowledged write.
    pub(super) fn observe(
        &mut self,
        when: (Time, u64),
        step: &ProgramStep,
    ) -> Result<(), Violation> {
        let mut shared = None;
        for (place, effect) in step.effects.iter().enumerate() {
            if let EffectKind::Reply { id, .. } = effect.does
                && let Some(answer) = self.open.get_mut(&RequestId(id))
            {
                let step = Arc::clone(shared.get_or_insert_with(|| Arc::new(step.clone())));
                *answer = Some(AnswerOrigin { when, step, place });
            }
        }
        let lost = (self.acknowledged.range(Index::after(step.before.commit_index)..))
            .take_while(|(index, _)| Some(**index) <= step.after.commit_index)
            .find(|(index, (term, ..))| term_at(&step.after.log, index.get()) != Some(*term));
        lost.map_or(Ok(()), |(&index, &(_, SessionId { client, .. }, seq))| {
            let evidence = Evidence::LostWrite { node: step.node(), client, seq, index };
            broken(Property::AcknowledgedWrites, evidence)
        })
    }

    /// Records the end of a request. `wrote` is set for an acknowledged write.
    pub(super) fn ended(&mut self, id: RequestId, wrote: Option<(SessionId, Seq)>) {
        if let Some((answered, (session, seq))) = self.open.remove(&id).flatten().zip(wrote)
            && let Some((index, term)) = entry_of(id, &answered.step)
        {
            self.acknowledged.or_insert_with(index, || (term, session, seq));
            if self.acknowledged.len() > MAX_REMEMBERED {
                self.acknowledged.pop_first();
            }
        }
    }
}

/// The entry with the `id` of a request; a committed one, if the log has the request twice.
fn entry_of(id: RequestId, step: &ProgramStep) -> Option<(Index, Term)> {
    if step.after.reported.is_stale {
        return None;
    }
    let items = step.after.log_items();
    let committed = usize::try_from(count(step.after.commit_index)).unwrap_or(usize::MAX);
    let committed = committed.min(items.len());
    let mut places = (0..committed).rev().chain(committed..items.len());
    let layout = &step.layout().memory;
    let place = places.find(|place| layout.request_of(&items[*place]) == Some(id.0))?;
    Some((Index::new(place as u64 + 1)?, step.after.log.get(place)?.term))
}
