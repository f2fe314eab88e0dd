//! The search finds the property that each typical student bug violates.

use kvorum_search::Finding;
use kvorum_sim::check::Property;

use super::steered_search;
use super::students::{EVENTS, FUNCTIONS, GO_LAB, PIPELINE, SENTINEL, SMALL_BATCHES, TICKS};
use super::styles::edited;

/// Plants a bug, and asserts that the search finds a violation of `property`.
#[track_caller]
fn assert_bug_violates(program: &str, edits: &[(&str, &str)], property: Property) {
    assert_bug_violates_within(EVENTS, program, edits, property);
}

#[track_caller]
fn assert_bug_violates_within(
    events: u64,
    program: &str,
    edits: &[(&str, &str)],
    property: Property,
) {
    let search = steered_search(&edited(program, edits), 0, events);
    let finding = search.finding().and_then(|it| it.report.finding);
    assert!(
        matches!(finding, Some(Finding::Broken(_, it)) if it.property == property),
        "{finding:?}"
    );
}

#[test]
fn keeping_entries_after_a_conflicting_snapshot_violates_log_matching() {
    let right = "this.termAt(m.index) === m.lastTerm ? p.entries.slice(m.index - p.snapIndex) : []";
    let edit = (right, "p.entries.slice(m.index - p.snapIndex)");

    assert_bug_violates(SMALL_BATCHES, &[edit], Property::LogMatching);
}

#[test]
fn an_unsaved_vote_violates_the_one_vote_rule() {
    let edit = ("d.vote = from;\n    io.dirty = true;", "d.vote = from;");

    assert_bug_violates(FUNCTIONS, &[edit], Property::OneVote);
}

#[test]
fn a_read_that_joins_a_started_heartbeat_round_violates_linearizability() {
    let edit = ("this.round++;", "if (this.reads.length === 0) this.round++;");

    assert_bug_violates(TICKS, &[edit], Property::Linearizability);
}

#[test]
fn keeping_pending_reads_across_terms_violates_linearizability() {
    let counts_refusals = (
        "if (m.prev !== pr.next - 1) return;",
        "pr.round = Math.max(pr.round, m.round); if (m.prev !== pr.next - 1) return;",
    );

    assert_bug_violates(
        FUNCTIONS,
        &[counts_refusals, ("  s.queries = [];\n", "")],
        Property::Linearizability,
    );
}

#[test]
fn executing_a_failed_cas_again_violates_linearizability() {
    let edit = (
        "this.done[id] = before;",
        "if (op.type !== \"cas\" || before === op.from) this.done[id] = before;",
    );

    assert_bug_violates(TICKS, &[edit], Property::Linearizability);
}

#[test]
fn rejecting_entries_before_the_snapshot_violates_liveness() {
    let edit = ("args, true, this.base());", "args, false, this.base() + 1);");

    assert_bug_violates(GO_LAB, &[edit], Property::Liveness);
}

#[test]
fn installing_an_outdated_snapshot_violates_monotonicity() {
    let edit = ("args.index <= this.commitIndex", "args.index <= this.base()");

    assert_bug_violates(GO_LAB, &[edit], Property::Monotonic);
}

#[test]
fn denying_votes_to_shorter_but_newer_logs_violates_liveness() {
    let edit = ("(m.topTerm === myTerm && m.top < top(d))", "m.top < top(d)");

    assert_bug_violates(FUNCTIONS, &[edit], Property::Liveness);
}

#[test]
fn committing_beyond_the_matched_entries_loses_acknowledged_writes() {
    let edit = ("Math.min(m.commit, match)", "Math.min(m.commit, top(d))");

    assert_bug_violates(FUNCTIONS, &[edit], Property::AcknowledgedWrites);
}

#[test]
fn discarding_entries_after_a_matching_snapshot_violates_leader_completeness() {
    let edit = ("agrees ? this.log.slice(index - this.base() + 1) : []", "[]");

    assert_bug_violates(SENTINEL, &[edit], Property::LeaderCompleteness);
}

#[test]
fn not_saving_an_installed_snapshot_violates_liveness() {
    let edit = ("copyMachine(m.image);\n      r.dirty = true;", "copyMachine(m.image);");

    assert_bug_violates(PIPELINE, &[edit], Property::Liveness);
}

#[test]
fn replying_to_a_retry_with_the_current_value_violates_linearizability() {
    let edit = ("return machine.done.get(id);", "return lookup(machine, op.key);");

    assert_bug_violates_within(30_000, PIPELINE, &[edit], Property::Linearizability);
}
