//! Runs that end with a reply to a leader's AppendEntries.

use kvorum_raft::NodeId;
use kvorum_sim::cluster::MessageId;

use super::run::{Run, Scenario};

pub(super) const SCENARIOS: &[Scenario] = &[
    Scenario::any_size(majority_reached),
    Scenario::any_size(follower_is_behind),
    Scenario::any_size(newer_term),
    Scenario::five_nodes(no_majority_yet),
    Scenario::any_size(old_entries_on_a_majority),
    Scenario::any_size(new_entry_commits_old_ones),
    Scenario::five_nodes(two_nodes_are_down),
    Scenario::five_nodes(reply_from_an_old_term),
    Scenario::any_size(overtaken_reply),
    Scenario::any_size(log_has_grown),
    Scenario::any_size(follower_has_conflicts),
    // Version 2 adds the rest.
    Scenario::five_nodes(majority_despite_down_nodes),
];

fn majority_reached(run: &mut Run) -> Option<MessageId> {
    let [a, b, _] = run.begin()?;
    run.write_some(a, 1, 3)?;
    run.replicate_to_extra_node(a)?;
    acknowledge(run, a, b)
}

fn follower_is_behind(run: &mut Run) -> Option<MessageId> {
    let [a, b, c] = run.begin()?;
    run.write_some(a, 1, 3)?;
    run.replicate(a, &[b])?;
    run.elect(b, a)?;
    run.reply_to(run.latest(b, c)?)
}

fn newer_term(run: &mut Run) -> Option<MessageId> {
    let [a, b, c] = run.begin()?;
    run.write_some(a, 0, 2)?;
    if run.random.one_in(2) {
        run.start_election(c)?;
    }
    run.elect(c, b)?;
    run.heartbeat(a)?;
    run.reply_to(run.latest(a, b)?)
}

fn no_majority_yet(run: &mut Run) -> Option<MessageId> {
    let [a, b, c] = run.begin()?;
    if run.random.one_in(2) {
        // The reply then completes a majority for this entry, but not for the later ones.
        run.write(a, 1)?;
        run.replicate(a, &[c])?;
    }
    run.write_some(a, 1, 2)?;
    acknowledge(run, a, b)
}

/// Figure 8 (c).
fn old_entries_on_a_majority(run: &mut Run) -> Option<MessageId> {
    let [a, b, c] = run.begin()?;
    let old_entries = run.write_some(a, 1, 2)?;
    reelect(run, [a, b, c])?;
    run.write_some(a, 0, 1)?;
    run.replicate_to_extra_node(a)?;
    run.limit_batch(old_entries)?;
    acknowledge(run, a, b)
}

/// Figure 8 (e).
fn new_entry_commits_old_ones(run: &mut Run) -> Option<MessageId> {
    let [a, b, c] = run.begin()?;
    run.write_some(a, 1, 2)?;
    reelect(run, [a, b, c])?;
    run.write(a, 1)?;
    run.replicate_to_extra_node(a)?;
    acknowledge(run, a, b)
}

fn two_nodes_are_down(run: &mut Run) -> Option<MessageId> {
    let [a, b, _] = run.begin()?;
    run.drop_messages()?;
    for node in run.extra_nodes()? {
        run.kill(node)?;
    }
    run.write_some(a, 1, 3)?;
    acknowledge(run, a, b)
}

/// The acknowledged entries are overwritten before the reply arrives, so counting it would commit
/// entries that the follower doesn't have.
fn reply_from_an_old_term(run: &mut Run) -> Option<MessageId> {
    let [a, b, c] = run.begin()?;
    let [_, voter] = run.extra_nodes()?;
    let acknowledged = run.write_some(a, 2, 3)?;
    let reply = acknowledge(run, a, b)?;
    run.delay(reply);
    run.elect(c, voter)?;
    run.write(c, 1)?;
    run.replicate(c, &[a])?;
    run.elect(a, voter)?;
    run.write(a, acknowledged - 1)?;
    run.replicate_to_extra_node(a)?;
    Some(reply)
}

fn overtaken_reply(run: &mut Run) -> Option<MessageId> {
    let [a, b, _] = run.begin()?;
    run.write_some(a, 1, 2)?;
    let reply = acknowledge(run, a, b)?;
    run.delay(reply);
    run.write_some(a, 1, 2)?;
    run.replicate(a, &[b])?;
    Some(reply)
}

fn log_has_grown(run: &mut Run) -> Option<MessageId> {
    let [a, b, _] = run.begin()?;
    run.write_some(a, 1, 2)?;
    let reply = acknowledge(run, a, b)?;
    run.delay(reply);
    run.write_some(a, 1, 2)?;
    run.replicate_to_extra_node(a)?;
    Some(reply)
}

fn follower_has_conflicts(run: &mut Run) -> Option<MessageId> {
    let [a, b, c] = run.begin()?;
    let stranded = run.write_some(a, 2, 3)?;
    run.elect(c, b)?;
    run.write_some(c, 1, stranded)?;
    run.replicate(c, &[b])?;
    run.elect(b, c)?;
    run.reply_to(run.latest(b, a)?)
}

fn majority_despite_down_nodes(run: &mut Run) -> Option<MessageId> {
    let [leader, sender, other_follower] = run.begin()?;
    run.drop_messages()?;
    for node in run.extra_nodes()? {
        run.kill(node)?;
    }

    run.write_some(leader, 1, 3)?;
    run.replicate(leader, &[other_follower])?;
    acknowledge(run, leader, sender)
}

/// Sends a follower the entries that it lacks, and returns its reply.
fn acknowledge(run: &mut Run, leader: NodeId, follower: NodeId) -> Option<MessageId> {
    let request = run.send_entries(leader, follower)?;
    run.reply_to(request)
}

/// Lets a rival's failed election depose the leader, which then wins a later term.
fn reelect(run: &mut Run, [leader, voter, rival]: [NodeId; 3]) -> Option<()> {
    run.start_election(rival)?;
    run.pass(rival, leader)?;
    run.elect(leader, voter)
}
