//! The caption for a request whose client has stopped waiting.
//!
//! The client can't tell what became of its write, but the viewer can see every log. The caption
//! therefore goes by the logs alone, whether or not there's a leader.

use kvorum_raft::{Node, NodeId, Position};
use kvorum_sim::cluster::{Body, Cluster, Operation};

use super::{RequestRecord, Response, noun_phrase};
use crate::director::beat::claim::Claim;
use crate::director::beat::{Beat, BeatKind};
use crate::director::queries::fate::{self, Fate};
use crate::director::queries::quorum;

/// The caption for a request that has timed out. It's a key moment only if the client is the user's
/// own.
pub(super) fn caption(
    cluster: &Cluster,
    response: &Response<'_>,
    record: Option<&RequestRecord>,
) -> Beat {
    let Response { client, operation, .. } = *response;
    let kind = if client.is_own() { BeatKind::GaveUp } else { BeatKind::Event };
    let beat = |ending: &str, entry| {
        let text = format!("{} timed out{ending}", noun_phrase(response));
        Beat::new(kind, None, text).with_entry(entry)
    };
    let latest_entry = record.and_then(|record| record.entry_to_highlight(cluster, kind));

    // Without a no-op entry, a new leader postpones reads and membership changes.
    let is_write = matches!(operation, Operation::Write(_));
    let is_appended = record.is_some_and(|record| !record.entries.is_empty());
    if !is_write && !is_appended && quorum::working_leader(cluster).is_some_and(Node::awaits_write)
    {
        return beat(" because the leader has yet to commit a write in its term.", None);
    }
    if matches!(operation, Operation::Read { .. } | Operation::Watch { .. }) {
        return beat(", so the client gave up.", None);
    }

    match record.and_then(|record| best_attempt(cluster, record)) {
        // A membership change can take several entries, so one of them doesn't settle it.
        Some((Fate::Committed, entry)) if is_write => {
            beat(". It was committed, but the client can't tell.", Some(entry))
        }
        Some((Fate::Open, entry)) if !is_about_to_be_lost(cluster, entry) => {
            beat(", but it may still be committed later.", Some(entry))
                .claiming(Claim::MayCommit(entry))
        }
        Some((Fate::Lost, _)) if record.is_some_and(|it| !may_still_arrive(cluster, it)) => {
            beat(". It can never be committed, but the client can't tell.", latest_entry)
        }
        _ => beat(". The client can't tell whether it took effect.", latest_entry),
    }
}

/// The request's entry that has the best prospects, with its fate. Each retry can add an entry.
fn best_attempt(cluster: &Cluster, record: &RequestRecord) -> Option<(Fate, Position)> {
    if let Some(applied) = record.applied {
        return Some((Fate::Committed, applied));
    }

    let attempts = record.entries.iter().map(|entry| (fate::of(cluster, *entry), *entry));
    attempts.max_by_key(|(fate, _)| match fate {
        Fate::Lost => 0,
        Fate::Unknown => 1,
        Fate::Open => 2,
        Fate::Committed => 3,
    })
}

/// Whether a leader without the entry is already replicating one of its own. A caption saying
/// "may still be committed" would then become false and be dropped before anyone had read it.
fn is_about_to_be_lost(cluster: &Cluster, entry: Position) -> bool {
    quorum::working_leader(cluster).is_some_and(|leader| {
        let log = leader.log();
        !log.contains(Some(entry))
            && log.last().is_some_and(|last| last.term == leader.current_term())
    })
}

/// Whether a leader could still append the request. An attempt may be in flight, or be held by a
/// node that's paused, busy, or not ready for it.
fn may_still_arrive(cluster: &Cluster, record: &RequestRecord) -> bool {
    let may_hold_attempt = |node: &NodeId| {
        cluster.machine(*node).is_some_and(|it| it.waiting() > 0 || it.leads().is_some())
    };
    let mut flights = cluster.network().flights();
    record.unsettled.iter().any(may_hold_attempt)
        || flights.any(|flight| matches!(&flight.body, Body::Request(sent) if sent.id == record.id))
}
