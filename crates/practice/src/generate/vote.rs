//! Runs that end with a RequestVote. Half of them end with the vote being granted.

use kvorum_raft::NodeId;
use kvorum_sim::cluster::MessageId;

use super::run::{Run, Scenario};

pub(super) const SCENARIOS: &[Scenario] = &[
    Scenario::any_size(new_term),
    Scenario::any_size(stale_term),
    Scenario::any_size(already_voted),
    Scenario::any_size(longer_but_older_log),
    Scenario::any_size(shorter_but_newer_log),
    Scenario::any_size(shorter_log),
    Scenario::any_size(repeated_request),
    Scenario::any_size(after_a_split_vote),
    Scenario::any_size(same_term_without_a_vote),
    Scenario::any_size(leader_is_challenged),
    // Version 2 adds the rest.
    Scenario::any_size(newer_log_of_equal_length),
    Scenario::any_size(older_log_of_equal_length),
    Scenario::any_size(leader_grants_its_vote),
    Scenario::five_nodes(same_term_but_shorter_log),
];

fn new_term(run: &mut Run) -> Option<MessageId> {
    let [a, b, c] = run.begin()?;
    run.write_some(a, 0, 2)?;
    run.replicate(a, &[b, c])?;
    run.start_election(c)?;
    run.latest(c, b)
}

fn stale_term(run: &mut Run) -> Option<MessageId> {
    let [a, b, c] = run.begin()?;
    run.write_some(a, 0, 2)?;
    run.replicate(a, &[b, c])?;
    run.start_election(c)?;
    let request = run.delay(run.latest(c, b)?);
    if run.random.one_in(2) {
        run.start_election(b)?;
    } else {
        run.elect(a, c)?;
        run.replicate(a, &[b])?;
    }
    Some(request)
}

fn already_voted(run: &mut Run) -> Option<MessageId> {
    let [a, b, c] = run.begin()?;
    run.write_some(a, 0, 2)?;
    run.replicate(a, &[b, c])?;
    run.time_out(b)?;
    run.pass(b, a)?;
    run.time_out(c)?;
    let receiver = run.random.pick(&[a, a, b]);
    run.latest(c, receiver)
}

fn longer_but_older_log(run: &mut Run) -> Option<MessageId> {
    let [a, b, c] = run.begin()?;
    let stranded = run.write_some(a, 2, 3)?;
    run.elect(c, b)?;
    run.write_some(c, 1, stranded - 1)?;
    run.replicate(c, &[b])?;
    run.start_election(a)?;
    run.latest(a, b)
}

fn shorter_but_newer_log(run: &mut Run) -> Option<MessageId> {
    let [a, b, c] = run.begin()?;
    let stranded = run.write_some(a, 2, 3)?;
    run.elect(c, b)?;
    if !run.random.one_in(3) {
        // The heartbeat makes the old leader a follower, but leaves its log alone.
        run.pass(c, a)?;
    }
    run.write_some(c, 1, stranded - 1)?;
    run.replicate(c, &[b])?;
    run.start_election(b)?;
    run.latest(b, a)
}

fn shorter_log(run: &mut Run) -> Option<MessageId> {
    let [a, b, c] = run.begin()?;
    run.write_some(a, 0, 1)?;
    run.replicate(a, &[b, c])?;
    run.write_some(a, 1, 2)?;
    run.replicate(a, &[b])?;
    run.start_election(c)?;
    run.latest(c, b)
}

fn repeated_request(run: &mut Run) -> Option<MessageId> {
    let [a, b, c] = run.begin()?;
    run.write_some(a, 0, 2)?;
    run.replicate(a, &[b, c])?;
    run.start_election(c)?;
    let request = run.latest(c, b)?;
    run.duplicate(request)?;
    run.deliver(request)?;
    run.latest(c, b)
}

fn after_a_split_vote(run: &mut Run) -> Option<MessageId> {
    let [a, b, c] = run.begin()?;
    run.write_some(a, 0, 2)?;
    run.replicate(a, &[c])?;
    run.time_out(b)?;
    run.time_out(c)?;
    run.time_out(c)?;
    run.latest(c, b)
}

fn same_term_without_a_vote(run: &mut Run) -> Option<MessageId> {
    let [a, b, c] = run.begin()?;
    run.write_some(a, 1, 2)?;
    run.replicate(a, &[b])?;
    run.write_some(a, 0, 1)?;
    // The first candidate's log is behind, so it raises the term without getting the vote.
    run.time_out(c)?;
    run.pass(c, b)?;
    run.time_out(a)?;
    run.latest(a, b)
}

fn leader_is_challenged(run: &mut Run) -> Option<MessageId> {
    let [a, b, c] = run.begin()?;
    let leader = if run.random.one_in(2) { a } else { run.elect(b, a).map(|()| b)? };
    run.write_some(leader, 1, 3)?;
    run.start_election(c)?;
    run.latest(c, leader)
}

fn newer_log_of_equal_length(run: &mut Run) -> Option<MessageId> {
    let [older, newer] = diverge_at_equal_length(run)?;
    run.start_election(newer)?;
    run.latest(newer, older)
}

fn older_log_of_equal_length(run: &mut Run) -> Option<MessageId> {
    let [older, newer] = diverge_at_equal_length(run)?;
    run.start_election(older)?;
    run.latest(older, newer)
}

/// Returns two followers whose logs are equally long. The second log ends in a later term.
fn diverge_at_equal_length(run: &mut Run) -> Option<[NodeId; 2]> {
    let [old_leader, follower, new_leader] = run.begin()?;
    let stranded = run.write_some(old_leader, 1, 3)?;

    run.elect(new_leader, follower)?;
    run.pass(new_leader, old_leader)?;
    run.write(new_leader, stranded)?;
    run.replicate(new_leader, &[follower])?;
    Some([old_leader, follower])
}

fn leader_grants_its_vote(run: &mut Run) -> Option<MessageId> {
    let [leader, _, candidate] = run.begin()?;
    run.write_some(leader, 0, 2)?;
    run.replicate(leader, &[candidate])?;

    run.start_election(candidate)?;
    run.latest(candidate, leader)
}

fn same_term_but_shorter_log(run: &mut Run) -> Option<MessageId> {
    let [leader, voter, first_candidate] = run.begin()?;
    let [second_candidate, _] = run.extra_nodes()?;
    run.write_some(leader, 1, 2)?;
    run.replicate(leader, &[voter])?;

    // The voter denies the first request, so it enters the new term with its vote unused.
    run.time_out(first_candidate)?;
    run.pass(first_candidate, voter)?;

    run.time_out(second_candidate)?;
    run.latest(second_candidate, voter)
}
