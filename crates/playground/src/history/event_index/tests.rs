//! Marks that were dropped.

use kvorum_determinism::time::Time;

use super::*;
use crate::tests::driver::{pass, playing, seek};
use crate::view::Landmark;
use crate::{Input, Problem};

/// There are so many marks that the first are dropped, among them that of the election.
#[test]
fn dropped_marks_are_reported_as_dropped_and_not_as_absent() {
    let mut playground = playing(3, 7);
    pass(&mut playground, 1_000);
    assert!(playground.view().summary.leader.is_some());
    assert_eq!(
        playground.apply(Input::Previous(Landmark::Violation)),
        Err(Problem::NoneBefore(Landmark::Violation)),
        "all is kept, and there was none"
    );
    let position = RunPosition { instant: playground.instant(), done: 0 };
    let event_index = &mut playground.context.run.branches[0].history.event_index;
    for _ in 0..MAX_MARKS {
        event_index.push_mark(position, MarkKind::Commit);
    }
    pass(&mut playground, 100);
    let refused = Err(Problem::NotKept(Landmark::Election));
    assert_eq!(playground.apply(Input::Previous(Landmark::Election)), refused);
    // Only later marks are kept: which one came first is unknown.
    seek(&mut playground, 0);
    assert_eq!(playground.apply(Input::Next(Landmark::Election)), refused);
    let told = Problem::NotKept(Landmark::Election).to_string();
    assert!(
        told.starts_with("no election was found because a long branch keeps only its most recent"),
        "{told}"
    );
}

/// Each branch allocates only for its own marks. Reserving the capacity of the longest would
/// exhaust a page's memory.
#[test]
fn an_early_fork_reserves_no_capacity_for_later_marks() {
    let position = |at: u64| RunPosition {
        instant: Instant { events: at, at: Time::from_micros(at) },
        done: 0,
    };
    let mut event_index = EventIndex::default();
    for at in 0..10_000 {
        event_index.push_mark(position(at), MarkKind::Commit);
    }
    let left = event_index.until(position(9));
    let (marks, kept) = (left.timeline.marks(), &left.mark_positions);
    assert_eq!((marks.len(), kept.len()), (10, 10));
    assert!(marks.capacity() < 100 && kept.capacity() < 100, "{}", kept.capacity());
    assert_eq!(left.timeline.count(MarkKind::Commit), 10);
}
