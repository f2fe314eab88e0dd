//! Exhaustive exploration of all schedules of a small cluster: the real `raft::Node` under the
//! model checker `stateright`.
//!
//! Messages may arrive in any order, any number of times, or never. At any moment an election timer
//! may expire, a disk may finish its write, a client may propose a command, a leader may send a
//! heartbeat or be asked for a membership change, and a server may crash and restart from its disk.
//! With all rules on no property breaks; with a rule switched a nearest counterexample must be
//! found for the property that [`Rule::TABLE`] names.
//!
//! Time is abstracted away: the rules that depend on it (pre-vote, check-quorum, leader stickiness)
//! serve liveness and leases and are off here, so that every order of events is possible. The
//! bounds of the state space are in [`BoundedModel`]. If a counterexample is far from the initial
//! state, the exploration begins near it, with prepared disks or after an election. Snapshots and
//! reads are left out.

mod machine;
mod model;

use std::collections::BTreeSet;

use kvorum_raft::{Change, Config, DurableState, Entry, Log, NodeId, Payload, Rule, Term};
use stateright::{Checker, HasDiscoveries, Model};
use test_support::sweep;

use machine::entry;
use model::BoundedModel;

/// Asserts that no reachable state violates a property. Returns the number of states, which tests
/// check so that a model that explores too little cannot pass.
fn assert_safe(model: BoundedModel) -> usize {
    assert_safe_within(usize::MAX, model)
}

/// Like `assert_safe`, but searches breadth-first for only about this many steps.
fn assert_safe_within(steps: usize, model: BoundedModel) -> usize {
    let checker = model.checker().target_state_count(steps).spawn_bfs().join();
    for (name, path) in checker.discoveries() {
        println!("{name} is violated after {:#?}", path.into_actions());
    }
    println!("{} states, {} steps deep", checker.unique_state_count(), checker.max_depth());
    assert_eq!(checker.discoveries().into_keys().collect::<Vec<_>>(), [""; 0]);
    checker.unique_state_count()
}

/// Returns whether a bounded breadth-first search finds a state that violates the property.
fn finds_counterexample(property: &'static str, model: BoundedModel) -> bool {
    const MAX_STATES: usize = 2_000_000;
    let wanted = HasDiscoveries::AnyOf(BTreeSet::from([property]));
    let checker = model.checker().finish_when(wanted).target_state_count(MAX_STATES);
    let checker = checker.spawn_bfs().join();
    let found = checker.discovery(property);
    if let Some(path) = &found {
        println!("{property} is violated after {:#?}", path.clone().into_actions());
    }
    println!("{} states", checker.unique_state_count());
    found.is_some()
}

/// Builds a disk whose current term is `term`, and whose entries have the terms in `log`.
fn disk(term: u64, log: &[u64]) -> DurableState {
    let log = Log::new(None, log.iter().copied().map(entry).collect());
    DurableState { current_term: Term(term), log, ..DurableState::default() }
}

/// This is the slowest test, so its name is chosen to sort early and make it start first.
#[test]
fn a_committed_entry_outlives_every_crash_and_the_next_election() {
    let bounds = BoundedModel { elected: true, timeouts: 1, crashes: 1, ..BoundedModel::new(None) };
    let (steps, min_states) = sweep::size((1_500_000, 150_000), (usize::MAX, 1_500_000));

    let states = assert_safe_within(steps, bounds);
    assert!(states > min_states, "{states} states");
}

#[test]
fn two_elections_and_a_crash_are_safe_in_every_order() {
    let states = assert_safe(BoundedModel { proposals: 0, crashes: 1, ..BoundedModel::new(None) });
    assert!(states > 250_000, "{states} states");
}

#[test]
fn a_proposal_and_a_crash_are_safe_in_every_order() {
    let states = assert_safe(BoundedModel { crashes: 1, max_terms: 1, ..BoundedModel::new(None) });
    assert!(states > 40_000, "{states} states");
}

/// Heartbeats tell the followers what is committed, and detect what they have lost.
#[test]
fn a_proposal_a_heartbeat_and_two_crashes_are_safe_in_every_order() {
    let bounds = BoundedModel {
        elected: true,
        timeouts: 0,
        heartbeats: 1,
        crashes: 2,
        ..BoundedModel::new(None)
    };

    let states = assert_safe(bounds);
    assert!(states > 150_000, "{states} states");
}

/// Messages of the first election are repeated while n1, maybe after a crash, and another server
/// start new elections.
#[test]
fn duplicated_votes_from_an_earlier_election_are_safe() {
    let bounds =
        BoundedModel { elected: true, proposals: 0, crashes: 1, ..BoundedModel::new(None) };

    let states = assert_safe(bounds);
    assert!(states > 45_000, "{states} states");
}

/// n2 has an entry that no leader knows, and heartbeats carry a commit index that covers it.
#[test]
fn a_heartbeat_does_not_commit_a_followers_conflicting_entry() {
    let initial_disks = vec![disk(1, &[]), disk(1, &[1]), disk(1, &[])];
    let states = assert_safe(BoundedModel {
        initial_disks,
        timeouts: 1,
        heartbeats: 1,
        ..BoundedModel::new(None)
    });
    assert!(states > 230_000, "{states} states");
}

#[test]
fn repairing_three_divergent_logs_is_safe_in_every_order() {
    let initial_disks = vec![disk(3, &[1, 2]), disk(3, &[1]), disk(3, &[1, 3])];
    let bounds =
        BoundedModel { max_terms: 4, max_log_len: 3, timeouts: 1, ..BoundedModel::new(None) };

    let states = assert_safe(BoundedModel { initial_disks, ..bounds });
    assert!(states > 20_000, "{states} states");
}

#[test]
fn without_majority_quorums_a_term_can_have_two_leaders() {
    let bounds = |off| BoundedModel { proposals: 0, ..BoundedModel::new(off) };

    assert!(finds_counterexample("election-safety", bounds(Some(Rule::MajorityQuorum))));
}

#[test]
fn without_increasing_terms_a_machine_can_vote_twice_and_elect_two_leaders() {
    let bounds = || BoundedModel {
        proposals: 0,
        initial_disks: vec![disk(1, &[]); 3],
        ..BoundedModel::new(Some(Rule::TermGrows))
    };

    assert!(finds_counterexample("one-vote", bounds()));
    assert!(finds_counterexample("election-safety", bounds()));
}

#[test]
fn without_durable_votes_a_machine_can_vote_twice_and_elect_two_leaders() {
    let bounds = || BoundedModel {
        proposals: 0,
        crashes: 1,
        max_terms: 1,
        ..BoundedModel::new(Some(Rule::VoteOnDisk))
    };

    assert!(finds_counterexample("one-vote", bounds()));
    assert!(finds_counterexample("election-safety", bounds()));
}

#[test]
fn without_stepping_down_a_term_can_have_two_leaders() {
    let bounds = BoundedModel { proposals: 0, ..BoundedModel::new(Some(Rule::StepDown)) };

    assert!(finds_counterexample("election-safety", bounds));
}

#[test]
fn without_the_election_restriction_a_leader_can_lack_a_committed_entry() {
    let bounds = BoundedModel::new(Some(Rule::ElectionRestriction));

    assert!(finds_counterexample("leader-completeness", bounds));
}

/// Starts in the middle of the paper's Figure 8, where n1 has an uncommitted entry from term 1 and
/// n3 has a conflicting one from term 2.
#[test]
fn without_the_current_term_rule_figure_8_happens() {
    let initial_disks = vec![disk(2, &[1]), disk(2, &[]), disk(2, &[2])];
    let off = Some(Rule::CurrentTermCommit);
    let bounds =
        BoundedModel { max_terms: 4, proposals: 0, initial_disks, ..BoundedModel::new(off) };

    assert!(finds_counterexample("leader-completeness", bounds));
}

/// A follower acknowledges n1's entry, loses it in a crash, and then votes for a candidate that
/// lacks it. The search starts with n1 elected, because it would otherwise be too deep.
#[test]
fn without_the_log_on_disk_a_crash_loses_what_is_committed() {
    let off = Some(Rule::LogOnDisk);
    let bounds =
        || BoundedModel { elected: true, timeouts: 1, crashes: 1, ..BoundedModel::new(off) };

    assert!(finds_counterexample("leader-completeness", bounds()));
}

/// Only n1 has the first entry. Without the check, the others accept n1's later entries even though
/// they lack that one.
#[test]
fn without_the_consistency_check_logs_differ() {
    let initial_disks = vec![disk(1, &[1]), disk(1, &[]), disk(1, &[])];
    let off = Some(Rule::ConsistencyCheck);
    let bounds = BoundedModel {
        proposals: 2,
        timeouts: 1,
        max_log_len: 3,
        initial_disks,
        ..BoundedModel::new(off)
    };

    assert!(finds_counterexample("log-matching", bounds));
}

/// The others commit n1's entry, n1 loses it in a crash, and becomes leader again.
#[test]
fn a_fixed_leader_can_lack_a_committed_entry_after_a_crash() {
    let bounds = BoundedModel { crashes: 1, ..BoundedModel::new(Some(Rule::FirstNodeLeads)) };

    assert!(finds_counterexample("leader-completeness", bounds));
}

/// n1 is leader and is asked for these changes while another server starts an election.
fn membership_model(switched: Option<Rule>, changes: &[Change]) -> BoundedModel {
    let changes = changes.to_vec();
    let model = BoundedModel { timeouts: 1, proposals: 0, changes, ..BoundedModel::new(switched) };
    BoundedModel { elected: true, no_op: true, ..model }
}

/// Asserts that the model violates leader completeness with `rule` turned off, and is safe in more
/// than `min_states` states with it on. These rules protect quorum overlap, and a leader that lacks
/// a committed entry is the consequence of breaking that.
fn assert_rule_is_needed_for_completeness(
    rule: Rule,
    model: impl Fn(Option<Rule>) -> BoundedModel,
    min_states: usize,
) {
    assert!(finds_counterexample("leader-completeness", model(Some(rule))));

    let states = assert_safe(model(None));
    assert!(states > min_states, "{states} states");
}

#[test]
fn without_joint_consensus_a_change_of_two_machines_splits_the_cluster() {
    let leave_only_n1 = [Change::Members(vec![NodeId(1)])];

    assert_rule_is_needed_for_completeness(
        Rule::JointConsensus,
        |off| membership_model(off, &leave_only_n1),
        250_000,
    );
}

#[test]
fn overlapping_membership_changes_can_split_the_cluster() {
    let leave_only_n1 = [Change::Remove(NodeId(3)), Change::Remove(NodeId(2))];

    assert_rule_is_needed_for_completeness(
        Rule::OneChangeAtATime,
        |off| membership_model(off, &leave_only_n1),
        100_000,
    );
}

/// Ongaro's 2015 correction. n2 removed n4 in an earlier term, but never replicated that entry. n1
/// is elected by n3 and n4 and removes n2, so the two configurations have disjoint majorities. With
/// the rule on, n1 rejects the change because it hasn't committed an entry in its own term.
#[test]
fn changing_membership_before_committing_in_the_current_term_can_split_the_cluster() {
    let config = Payload::Config(Config::new([1, 2, 3].map(NodeId)));
    let removed = Log::new(None, vec![Entry { term: Term(1), payload: config }]);
    let n2_disk = DurableState { current_term: Term(1), log: removed, ..DurableState::default() };
    let initial_disks = vec![disk(1, &[]), n2_disk, disk(1, &[]), disk(1, &[])];
    let bounds = |off| {
        let model = membership_model(off, &[Change::Remove(NodeId(2))]);
        BoundedModel { no_op: false, max_terms: 3, initial_disks: initial_disks.clone(), ..model }
    };

    assert_rule_is_needed_for_completeness(Rule::CommitBeforeChange, bounds, 20_000);
}
