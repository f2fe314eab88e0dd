//! Tests for how the event index limits the memory that the timeline's marks use.

use expect_test::expect;
use kvorum_determinism::time::Time;

use super::*;
use crate::tests::driver::{real_time_playground, run_for_millis, seek};
use crate::view::Landmark;
use crate::{Input, Problem};

#[test]
fn dropped_marks_are_reported_as_dropped_and_not_as_absent() {
    let mut playground = real_time_playground(3, 7);
    run_for_millis(&mut playground, 1_000);
    assert!(playground.view().summary.leader.is_some());

    // While every mark is kept, the index knows that there was no violation.
    assert_eq!(
        playground.apply(Input::Previous(Landmark::Violation)),
        Err(Problem::NoneBefore(Landmark::Violation)),
    );

    // Add so many marks that the oldest ones are dropped, including the election's.
    let position = RunPosition { instant: playground.instant(), done: 0 };
    let event_index = &mut playground.context.run.branches[0].history.event_index;
    for _ in 0..MAX_MARKS {
        event_index.push_mark(position, MarkKind::Commit);
    }
    run_for_millis(&mut playground, 100);
    let refused = Err(Problem::NotKept(Landmark::Election));
    assert_eq!(playground.apply(Input::Previous(Landmark::Election)), refused);

    // Searching forward from the start runs into the same gap.
    seek(&mut playground, 0);
    assert_eq!(playground.apply(Input::Next(Landmark::Election)), refused);
}

#[test]
fn the_error_for_a_dropped_mark_explains_why_it_is_missing() {
    expect!["no election was found because a long branch keeps only its most recent markers, but you can still jump to any earlier time"].assert_eq(&Problem::NotKept(Landmark::Election).to_string());
}

/// If every fork reserved as much as the longest branch, the app would run out of memory.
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

    // Fork after the first ten marks.
    let fork = event_index.until(position(9));

    let (marks, positions) = (fork.timeline.marks(), &fork.mark_positions);
    assert_eq!((marks.len(), positions.len()), (10, 10));
    assert!(marks.capacity() < 100 && positions.capacity() < 100, "{}", positions.capacity());
    assert_eq!(fork.timeline.count(MarkKind::Commit), 10);
}
