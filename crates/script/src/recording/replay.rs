//! Advances a run during a replay. This is the only place that decides whether an event or a
//! recorded action comes next.
//!
//! Each function makes at most one move, and leaves the loop to its caller. That lets the caller
//! inspect the run after every move, stop early, or replay a little at a time.

use kvorum_determinism::time::Time;
use kvorum_sim::check::Run;

use super::Instant;

/// What happens next in a replay: a recorded action, or one of the cluster's own events.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Move {
    Action,
    Event,
}

/// Whether an event is due at `until` or earlier.
#[inline]
pub fn has_event_by(run: &mut Run, until: Time) -> bool {
    run.cluster_mut().next_time().is_some_and(|next| next <= until)
}

/// Whether an action recorded at `when` comes before the next event. If their times are equal, the
/// event count breaks the tie.
#[inline]
pub fn is_action_next(run: &mut Run, when: Instant) -> bool {
    next_event_instant(run).is_none_or(|event| when <= event)
}

/// The instant just before the next event.
#[inline]
fn next_event_instant(run: &mut Run) -> Option<Instant> {
    let events = run.cluster().events();
    run.cluster_mut().next_time().map(|at| Instant { events, at })
}

/// Advances the clock to `until` without processing any events. If an event is due earlier, the
/// clock stops at that event's time.
pub fn rest(run: &mut Run, until: Time) {
    let cluster = run.cluster_mut();
    let until = cluster.next_time().map_or(until, |next| next.min(until));
    cluster.rest_until(until);
}

/// Chooses between the next event and the next recorded action, which happens at `next_action`.
/// Returns `None` if neither is due by `until`.
///
/// The caller makes the move. For an action, this has already advanced the clock to its time.
#[inline]
pub fn next_move(run: &mut Run, next_action: Option<Instant>, until: Time) -> Option<Move> {
    let next_event = next_event_instant(run);

    if let Some(action) = next_action
        && next_event.is_none_or(|event| action <= event)
    {
        if action.at > until {
            return None;
        }
        rest(run, action.at);
        return Some(Move::Action);
    }

    match next_event {
        Some(event) if event.at <= until => Some(Move::Event),
        _ => None,
    }
}

/// Processes the next event if it's due by `until`. Otherwise, advances the clock to `until` and
/// returns `false`.
#[inline]
pub fn step_to_time(run: &mut Run, until: Time) -> bool {
    let has_stepped = has_event_by(run, until) && run.step().is_some();
    if !has_stepped {
        rest(run, until);
    }
    has_stepped
}

/// Processes the next event if it comes before a recorded instant. Otherwise, advances the clock
/// toward that instant and returns `false`.
///
/// Only the event count decides, because a nondeterministic program's events can happen at
/// different times in a replay.
pub fn step_to_instant(run: &mut Run, when: Instant) -> bool {
    let has_stepped = run.cluster().events() < when.events && run.step().is_some();
    if !has_stepped {
        rest(run, when.at);
    }
    has_stepped
}

#[cfg(test)]
mod tests {
    use kvorum_sim::cluster::ClusterConfig;

    use super::*;

    #[test]
    fn the_event_count_orders_an_action_and_an_event_at_the_same_time() {
        let mut run = Run::new(ClusterConfig { nodes: 3, seed: 1 });
        let event_time = run.cluster_mut().next_time().unwrap();
        let action_after_events = |events| Some(Instant { events, at: event_time });

        // Neither is due at time zero.
        assert_eq!(next_move(&mut run, action_after_events(0), Time::ZERO), None);

        // An action that was recorded after one event waits for that event.
        assert_eq!(next_move(&mut run, action_after_events(1), event_time), Some(Move::Event));
        assert_eq!(run.cluster().now(), Time::ZERO);

        // An action that was recorded before any event goes first, and the clock advances to it.
        assert_eq!(next_move(&mut run, action_after_events(0), event_time), Some(Move::Action));
        assert_eq!(run.cluster().events(), 0);
        assert_eq!(run.cluster().now(), event_time);
    }
}
