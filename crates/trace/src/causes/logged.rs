//! The lines of logs as causes. `leadership/` chooses them.

use std::rc::Rc;

use kvorum_playground::jobs::causality::graph::{CausalDetail, CausalEvent, CauseRef, number};
use kvorum_playground::view::CauseKind;
use kvorum_script::recording::{Instant, RunPosition};

use super::unseen;
use crate::format::symptom::SymptomKind;
use crate::leadership::LeaderChange;
use crate::leadership::clue::Clue;

pub(super) fn cause(clue: &Clue) -> CauseRef {
    let position = RunPosition { instant: Instant { events: clue.event, at: clue.at }, done: 0 };
    let kind = match clue.symptom.kind {
        SymptomKind::SlowDisk | SymptomKind::DiskError => CauseKind::Disk,
        SymptomKind::Timeout => CauseKind::Timer,
        _ => CauseKind::Server,
    };
    let (number, detail) = (number(position, 0), CausalDetail::Told(clue.fact.clone()));
    Rc::new(CausalEvent { number, position, detail, kind, causes: Vec::new() })
}

/// Why a node leads: its `election`, and the lines that explain the change, even those that were
/// written after it.
pub(super) fn takeover(change: &LeaderChange, election: CauseRef) -> CauseRef {
    let clues = change.causes.iter().map(cause).chain(change.unknown().map(unseen));
    let causes: Vec<CauseRef> = clues.chain([Rc::clone(&election)]).collect();
    let position = causes.iter().max_by_key(|why| why.number).unwrap_or(&election).position;
    let detail = CausalDetail::Observed { node: change.to, words: change.to_string() };
    CausalEvent::last(position, detail, CauseKind::Server, causes)
}
