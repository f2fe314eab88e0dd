//! What the actions and facts of the clients with cards leave on the timeline and the nodes' cards.

use kvorum_sim::cluster::{ActorAction, ActorEvent, ActorFact, Anomaly, Reach, Routine};

use crate::history::recent_keys::RecentKeys;
use crate::view::MarkKind;

/// Puts the keys that a client is about to use on the nodes' cards.
#[inline(never)]
pub(super) fn record_keys(action: &ActorAction, recent_keys: &mut RecentKeys) {
    let keys = match action {
        ActorAction::Start(Routine::Increment { key, .. } | Routine::Lock { key, .. }) => {
            [Some(key), None]
        }
        ActorAction::Start(Routine::Watch { key, other }) => [Some(key), other.as_ref()],
        ActorAction::Start(Routine::Transfer { from, to, .. }) => [Some(from), Some(to)],
        ActorAction::Write(write) => [Some(&write.key), None],
        ActorAction::Send { operation, .. } => [operation.key(), None],
        _ => return,
    };
    for key in keys.into_iter().flatten() {
        recent_keys.record(key);
    }
}

/// The kind of mark that a fact leaves on the timeline, if any.
#[inline(never)]
pub(super) fn mark_kind(fact: &ActorFact) -> Option<MarkKind> {
    match &fact.event {
        ActorEvent::Did(
            ActorAction::Resume | ActorAction::Restart | ActorAction::Reach(Reach::All),
        ) => Some(MarkKind::Repair),
        ActorEvent::Did(ActorAction::Pause | ActorAction::Kill | ActorAction::Reach(_)) => {
            Some(MarkKind::Fault)
        }
        ActorEvent::Learned { is_news: true, .. } => Some(MarkKind::Answer),
        _ => None,
    }
}

/// Returns a label such as `Ada pauses`, or `None` if the fact isn't worth one on the timeline.
#[inline(never)]
pub(super) fn moment_label(fact: &ActorFact) -> Option<String> {
    let verb = match &fact.event {
        ActorEvent::Did(ActorAction::Pause) => "pauses",
        ActorEvent::Did(ActorAction::Resume) => "resumes",
        ActorEvent::Did(ActorAction::Kill) => "dies",
        ActorEvent::Did(ActorAction::Restart) => "restarts",
        ActorEvent::Executed { anomaly: Some(anomaly), .. } => {
            let label = match anomaly {
                Anomaly::LostUpdate { .. } => "lost update",
                Anomaly::StaleWrite { .. } => "late write",
                Anomaly::Fenced { .. } => "write rejected",
                Anomaly::HalfTransfer(_) => "half a transfer",
            };
            return Some(label.to_string());
        }
        _ => return None,
    };
    Some(format!("{} {verb}", fact.name))
}
