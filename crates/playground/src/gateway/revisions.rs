//! Prepares a cluster for the API's revisions, lifetimes, and watches.

use kvorum_api::{ApiResponse, served_store};
use kvorum_determinism::time::Duration;
use kvorum_raft::store::{Command, Key, TtlClock};
use kvorum_script::recording::TimedAction;
use kvorum_sim::cluster::{ActionError, Cluster, Operation};

use crate::history::Base;
use crate::{Input, Playground, Ticket};

/// No real request has this ticket, so the gateway discards the response.
const UNUSED_TICKET: Ticket = Ticket(u64::MAX);

/// The response when a cluster that runs a user's program is asked for more than it has.
pub fn unsupported_by_programs() -> ApiResponse {
    ApiResponse::error(501, ActionError::NeedsStore.to_string())
}

/// Makes sure that every write from now on gets a revision.
///
/// A run from an older simulation version has to replay as it always did, so its writes get none
/// until it contains a request that needs them. This adds the most harmless such request, a watch
/// that doesn't wait.
pub fn enable_revisions(playground: &mut Playground) {
    if playground.cluster().has_revisions() || playground.has_programs() {
        return;
    }
    let Ok(key) = Key::new("revisions") else { return };

    let operation = Operation::Watch { key, seen: None, wait: Duration::ZERO };
    // If the cluster rejects this, as it does while it's paused, it rejects writes too.
    let _ = playground.apply(Input::Outside {
        ticket: UNUSED_TICKET,
        operation,
        via: None,
        client: None,
    });
}

/// Rejects the renewal of a permanent key, which the store itself would report as a success.
///
/// We can check in advance, because a key can't get a lifetime without getting a new revision.
pub(super) fn check_renewal(cluster: &Cluster, operation: &Operation) -> Result<(), ApiResponse> {
    if let Some((key, revision)) = operation.command().and_then(Command::renewal)
        && let Some(stored) = served_store(cluster).and_then(|(_, store)| store.stored(key))
        && stored.revision == revision
        && stored.ttl().is_none()
    {
        return Err(ApiResponse::cannot_renew_permanent(key, revision));
    }
    Ok(())
}

/// Whether a run's base or any of these actions has a key that expires in real time.
pub fn has_real_lifetimes(base: Option<&Base>, actions: &[TimedAction]) -> bool {
    let base_store = base.and_then(|base| base.run.cluster().latest_store());
    if base_store.is_some_and(|(_, store)| store.expiring_keys(TtlClock::Real) > 0) {
        return true;
    }

    let mut commands = actions.iter().filter_map(|timed| timed.action.operation()?.command());
    commands.any(|command| command.ttls().any(|ttl| ttl.clock() == TtlClock::Real))
}
