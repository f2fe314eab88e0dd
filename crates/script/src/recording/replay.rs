//! Moves a run through time: the one place that decides whether an event or a recorded action comes
//! next.
//!
//! Each function makes at most one move and returns, so the caller's `while` is the loop. The
//! caller can look at the run after every move, stop early, or play in pieces.

use kvorum_determinism::time::Time;
use kvorum_sim::check::Run;

use super::Instant;

/// The thing that happens next in a replay.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Move {
    /// The next recorded action.
    Action,
    /// The cluster's next event.
    Event,
}

/// Whether an event is due at `until` or earlier.
#[inline]
pub fn has_event_by(run: &mut Run, until: Time) -> bool {
    run.cluster_mut().next_time().is_some_and(|next| next <= until)
}

/// Whether an action recorded for `when` comes before the next event. If both have the same time,
/// the number of events decides.
#[inline]
pub fn is_action_next(run: &mut Run, when: Instant) -> bool {
    next_event(run).is_none_or(|event| when <= event)
}

/// The instant just before the next event.
#[inline]
fn next_event(run: &mut Run) -> Option<Instant> {
    let events = run.cluster().events();
    run.cluster_mut().next_time().map(|at| Instant { events, at })
}

/// Lets time pass without events: up to `until`, or to the next event if that is earlier.
pub fn rest(run: &mut Run, until: Time) {
    let cluster = run.cluster_mut();
    let until = cluster.next_time().map_or(until, |next| next.min(until));
    cluster.rest_until(until);
}

/// Chooses between the next event and the action recorded for `action`; `None` if neither is due by
/// `until`. The caller makes the move. For an action, the run has already rested up to its time.
#[inline]
pub fn next_move(run: &mut Run, action: Option<Instant>, until: Time) -> Option<Move> {
    let event = next_event(run);
    match action.filter(|when| event.is_none_or(|event| *when <= event)) {
        Some(when) if when.at > until => None,
        Some(when) => {
            rest(run, when.at);
            Some(Move::Action)
        }
        None => event.is_some_and(|event| event.at <= until).then_some(Move::Event),
    }
}

/// Handles the next event up to `until`. If there is none, rests until then and returns `false`.
#[inline]
pub fn step_to_time(run: &mut Run, until: Time) -> bool {
    let has_stepped = has_event_by(run, until) && run.step().is_some();
    if !has_stepped {
        rest(run, until);
    }
    has_stepped
}

/// Handles the next event before a recorded instant. If there is none, rests until then and returns
/// `false`. Only the number of events counts, since a nondeterministic program can replay with
/// other times.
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
    fn at_the_time_of_an_event_the_count_decides_whether_an_action_is_first() {
        let mut run = Run::new(ClusterConfig { nodes: 3, seed: 1 });
        let at = run.cluster_mut().next_time().unwrap();
        let after = |events| Some(Instant { events, at });
        assert_eq!(next_move(&mut run, after(0), Time::ZERO), None);
        assert_eq!(next_move(&mut run, after(1), at), Some(Move::Event));
        assert_eq!(run.cluster().now(), Time::ZERO);
        assert_eq!(next_move(&mut run, after(0), at), Some(Move::Action));
        assert_eq!((run.cluster().events(), run.cluster().now()), (0, at));
    }
}
