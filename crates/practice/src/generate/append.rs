//! Runs that end with an AppendEntries.
//!
//! Figure 2 doesn't say what the "index of last new entry" is if a message has no new entries. So
//! when such a message's `leaderCommit` points past the part of the log that it covers, the
//! receiver has already committed exactly that part. Its `commitIndex` then stays the same whether
//! a student uses `prevLogIndex` or skips the step.

use kvorum_raft::NodeId;
use kvorum_sim::cluster::MessageId;

use super::run::{Run, Scenario};

pub(super) const SCENARIOS: &[Scenario] = &[
    Scenario::any_size(new_entries),
    Scenario::any_size(stale_term),
    Scenario::any_size(missing_entries),
    Scenario::any_size(previous_term_differs),
    Scenario::any_size(mismatched_heartbeat),
    Scenario::any_size(delayed_message),
    Scenario::any_size(conflicting_entries),
    Scenario::any_size(commit_beyond_the_message),
    Scenario::any_size(heartbeat_commits),
    Scenario::any_size(heartbeat_with_extra_entries),
    // Version 2 adds the rest.
    Scenario::any_size(old_leader_has_unverified_entries),
    Scenario::five_nodes(follower_has_unverified_entries),
    Scenario::any_size(overlapping_entries),
    Scenario::any_size(unverified_entries_after_a_lost_reply),
    Scenario::any_size(unverified_entries_after_two_elections),
    Scenario::five_nodes(candidate_has_unverified_entries),
    Scenario::any_size(duplicate_covers_part_of_the_log),
];

fn new_entries(run: &mut Run) -> Option<MessageId> {
    let [a, b, _] = run.begin()?;
    if run.random.one_in(2) {
        run.write(a, 1)?;
        commit_with(run, a, b)?;
    }
    run.write_some(a, 1, 2)?;
    run.send_entries(a, b)
}

fn stale_term(run: &mut Run) -> Option<MessageId> {
    let [a, b, c] = run.begin()?;
    run.write_some(a, 1, 2)?;
    let request = run.send_entries(a, b)?;
    run.delay(request);
    run.elect(c, b)?;
    run.write_some(c, 0, 1)?;
    run.replicate(c, &[b])?;
    Some(request)
}

fn missing_entries(run: &mut Run) -> Option<MessageId> {
    let [a, b, c] = run.begin()?;
    run.write_some(a, 1, 2)?;
    if run.random.one_in(2) {
        commit_with(run, a, c)?;
    }
    run.write(a, 1)?;
    run.latest(a, b)
}

fn previous_term_differs(run: &mut Run) -> Option<MessageId> {
    let [a, b, c] = run.begin()?;
    let stranded = run.write_some(a, 1, 2)?;
    run.elect(c, b)?;
    run.replicate(c, &[a])?;
    run.write(c, stranded)?;
    if run.random.one_in(2) {
        commit_with(run, c, b)?;
    }
    run.write(c, 1)?;
    run.latest(c, a)
}

fn mismatched_heartbeat(run: &mut Run) -> Option<MessageId> {
    let [a, b, c] = run.begin()?;
    let stranded = run.write_some(a, 1, 3)?;
    run.elect(c, b)?;
    run.replicate(c, &[a])?;
    run.write_some(c, 1, stranded)?;
    commit_with(run, c, b)?;
    if run.random.one_in(2) {
        run.heartbeat(c)?;
        return run.latest(c, a);
    }
    run.replicate(c, &[b])?;
    run.elect(b, c)?;
    run.latest(b, a)
}

fn delayed_message(run: &mut Run) -> Option<MessageId> {
    let [a, b, _] = run.begin()?;
    run.write_some(a, 1, 2)?;
    let request = run.send_entries(a, b)?;
    run.duplicate(request)?;
    run.delay(request);
    run.pass(a, b)?;
    run.pass(b, a)?;
    run.write_some(a, 1, 2)?;
    run.replicate(a, &[b])?;
    Some(request)
}

fn conflicting_entries(run: &mut Run) -> Option<MessageId> {
    let [a, b, c] = run.begin()?;
    let stranded = run.write_some(a, 2, 3)?;
    run.elect(c, b)?;
    run.write_some(c, 1, stranded - 1)?;
    if run.random.one_in(2) {
        commit_with(run, c, b)?;
    }
    run.send_entries(c, a)
}

fn commit_beyond_the_message(run: &mut Run) -> Option<MessageId> {
    let [a, b, c] = run.begin()?;
    let written = run.write_some(a, 2, 4)?;
    commit_with(run, a, c)?;
    let batch = run.random.between(1, 2).min(written - 1);
    run.limit_batch(batch)?;
    run.send_entries(a, b)
}

fn heartbeat_commits(run: &mut Run) -> Option<MessageId> {
    let [a, b, _] = run.begin()?;
    run.write_some(a, 0, 1)?;
    commit_with(run, a, b)?;
    run.write(a, 1)?;
    let reply = run.reply_to(run.latest(a, b)?)?;
    run.delay(reply);
    run.replicate_to_extra_node(a)?;
    if run.random.one_in(2) {
        // The follower gets another entry before its reply arrives, so that one isn't committed.
        run.write(a, 1)?;
        run.pass(a, b)?;
    }
    run.deliver(reply)?;
    run.heartbeat(a)?;
    run.latest(a, b)
}

fn heartbeat_with_extra_entries(run: &mut Run) -> Option<MessageId> {
    let [a, b, c] = run.begin()?;
    run.write_some(a, 1, 3)?;
    let receiver = match run.extra_nodes() {
        Some([_, extra]) => run.replicate(a, &[extra]).map(|()| extra)?,
        None => a,
    };
    run.elect(c, b)?;
    run.latest(c, receiver)
}

fn old_leader_has_unverified_entries(run: &mut Run) -> Option<MessageId> {
    let [old_leader, voter, new_leader] = run.begin()?;
    run.write_some(old_leader, 1, 2)?;

    commit_in_new_term(run, new_leader, voter)?;
    run.latest(new_leader, old_leader)
}

fn follower_has_unverified_entries(run: &mut Run) -> Option<MessageId> {
    let [old_leader, voter, new_leader] = run.begin()?;
    let [_, follower] = run.extra_nodes()?;
    run.write_some(old_leader, 1, 3)?;
    run.replicate(old_leader, &[follower])?;

    commit_in_new_term(run, new_leader, voter)?;
    run.latest(new_leader, follower)
}

/// Elects a leader that commits new entries, and leaves its next heartbeats in flight.
///
/// Nodes that haven't replied yet still get the `prevLogIndex` from the start of the term. If one
/// of them used `min(leaderCommit, log length)`, it would commit the previous leader's leftovers.
fn commit_in_new_term(run: &mut Run, leader: NodeId, voter: NodeId) -> Option<()> {
    run.elect(leader, voter)?;
    run.write_some(leader, 1, 3)?;
    commit_with(run, leader, voter)?;
    run.heartbeat(leader)
}

/// A delayed message arrives just before the leader's retry, which repeats its entry.
fn overlapping_entries(run: &mut Run) -> Option<MessageId> {
    let [leader, follower, _] = run.begin()?;
    run.write(leader, 1)?;
    let delayed = run.delay(run.latest(leader, follower)?);

    run.write_some(leader, 1, 2)?;
    let retry = run.send_entries(leader, follower)?;
    run.deliver(delayed)?;
    Some(retry)
}

/// The old leader has already accepted a heartbeat in the new term, but its reply was lost.
fn unverified_entries_after_a_lost_reply(run: &mut Run) -> Option<MessageId> {
    let [old_leader, voter, new_leader] = run.begin()?;
    run.write_some(old_leader, 1, 3)?;

    commit_in_new_term(run, new_leader, voter)?;
    run.pass(new_leader, old_leader)?;

    // Starting the next heartbeat drops the reply.
    run.heartbeat(new_leader)?;
    run.latest(new_leader, old_leader)
}

fn unverified_entries_after_two_elections(run: &mut Run) -> Option<MessageId> {
    let [old_leader, second_leader, third_leader] = run.begin()?;
    run.write_some(old_leader, 1, 3)?;
    run.elect(second_leader, third_leader)?;

    commit_in_new_term(run, third_leader, second_leader)?;
    run.latest(third_leader, old_leader)
}

fn candidate_has_unverified_entries(run: &mut Run) -> Option<MessageId> {
    let [old_leader, voter, new_leader] = run.begin()?;
    let [_, candidate] = run.extra_nodes()?;
    run.write_some(old_leader, 1, 3)?;
    run.replicate(old_leader, &[candidate])?;

    commit_in_new_term(run, new_leader, voter)?;
    run.time_out(candidate)?;
    run.heartbeat(new_leader)?;
    run.latest(new_leader, candidate)
}

/// A duplicate arrives after the follower has appended another entry. Its `leaderCommit` includes
/// that entry, but the message doesn't, so the follower can't commit it yet.
fn duplicate_covers_part_of_the_log(run: &mut Run) -> Option<MessageId> {
    let [leader, follower, other_follower] = run.begin()?;
    run.write(leader, 2)?;
    let second_entry = run.delay(run.latest(leader, follower)?);
    commit_with(run, leader, other_follower)?;

    run.limit_batch(1)?;
    let first_entry = run.send_entries(leader, follower)?;
    run.duplicate(first_entry)?;
    run.delay(first_entry);
    run.pass(leader, follower)?;

    // This message was sent before the commit, so it doesn't advance the follower's `commitIndex`.
    run.deliver(second_entry)?;
    Some(first_entry)
}

/// Commits the leader's entries. `follower` gets them last, so it doesn't learn that yet.
fn commit_with(run: &mut Run, leader: NodeId, follower: NodeId) -> Option<()> {
    run.replicate_to_extra_node(leader)?;
    run.replicate(leader, &[follower])
}
