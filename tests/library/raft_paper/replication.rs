//! Log replication and the commit rule. See sections 5.3, 5.4.2, and 5.5 of the paper.

use kvorum_raft::{
    AppendResult, Data, Effects, Envelope, Input, Message, NodeId, Note, Progress, Refusal, Role,
    Rule, Settings, Term,
};

use crate::raft_paper::server::{Server, append_result, heartbeat, index, position, sent_to};

/// Section 5.3: a follower rejects entries unless it has the entry that precedes them. Its response
/// includes a hint that lets the leader skip back over a whole term.
#[test]
fn a_follower_rejects_entries_that_fail_the_consistency_check() {
    let mut server = Server::new(1, 3, 6, &[1, 4, 4, 4]);

    // Returns the rejected index, the follower's term at that index, and where to retry from.
    let conflict_hint = |effects: Effects| match append_result(&effects) {
        Some(AppendResult::Conflict { rejected, conflict_term, first }) => {
            (rejected.get(), conflict_term.map(|term| term.0), first.get())
        }
        other => panic!("{other:?}"),
    };

    // The follower has no entry 7, so the leader should retry from index 5.
    assert_eq!(conflict_hint(server.receive_append(2, 6, position(5, 7), &[6])), (7, None, 5));

    // Its entry 4 is from term 4 rather than 5, and that term starts at index 2.
    assert_eq!(conflict_hint(server.receive_append(2, 6, position(5, 4), &[6])), (4, Some(4), 2));

    assert_eq!(server.node.log().len(), 4, "nothing changed");
}

/// Section 5.3: a follower keeps the entries that match the leader's and replaces those that
/// conflict. It responds once the change is on disk.
#[test]
fn a_follower_replaces_only_conflicting_entries() {
    let mut server = Server::new(1, 3, 3, &[1, 2, 2]);

    // Entry 2 matches and entry 3 conflicts, so only entry 3 is written.
    let effects = server.receive_append(2, 3, position(1, 1), &[2, 3]);
    assert_eq!(append_result(&effects), None, "not before it is on disk");
    assert_eq!(
        effects.write.as_ref().map(|write| (write.first.get(), write.entries.len())),
        Some((3, 1))
    );

    let matched = Some(AppendResult::Matched { match_index: Some(index(3)) });
    assert_eq!(append_result(&server.sync()), matched);
    assert_eq!(server.log_terms(), [1, 2, 3]);
}

/// Section 5.5: a delayed AppendEntries request mustn't shorten the log, because the follower may
/// have acknowledged the later entries already.
#[test]
fn a_delayed_append_entries_does_not_truncate_the_log() {
    let mut server = Server::new(1, 3, 2, &[1, 2, 2, 2]);

    // The request ends at entry 2, but the follower already has four entries.
    let effects = server.receive_append(2, 2, position(1, 1), &[2]);

    assert_eq!(server.node.log().len(), 4);
    assert_eq!(
        append_result(&effects),
        Some(AppendResult::Matched { match_index: Some(index(2)) })
    );
    assert_eq!(effects.write, None);
}

/// Figure 2: "set commitIndex = min(leaderCommit, index of last new entry)." Any entries after that
/// point could have come from a different leader.
#[test]
fn a_follower_commits_only_entries_known_to_match_the_leader() {
    let mut server = Server::new(1, 3, 2, &[1, 1, 1]);

    // The leader has committed entry 3, but this heartbeat only proves that entry 1 matches.
    server.receive(2, 2, heartbeat(position(1, 1), Some(3)));
    assert_eq!(server.node.commit_index(), Some(index(1)));
}

/// Section 5.4.2 and Figure 8: a leader never commits an entry from an earlier term by counting its
/// replicas, because a future leader could still overwrite it.
#[test]
fn entries_from_earlier_terms_are_not_committed_by_counting_replicas() {
    // n1 wins term 3 and appends its no-op at index 3.
    let mut server = Server::elected(5, 2, &[1, 2]);
    server.sync();

    // A majority has entry 2, but it's from term 2.
    server.receive_ack(2, 2);
    server.receive_ack(3, 2);
    assert_eq!(server.node.commit_index(), None, "entry 2 is on three of five");

    // Once a majority has the no-op, it's committed along with everything before it.
    server.receive_ack(2, 3);
    server.receive_ack(3, 3);
    assert_eq!(server.node.commit_index(), Some(index(3)));
}

/// Section 5.3: after a rejection, the leader uses the follower's hint to move nextIndex back by a
/// whole term.
#[test]
fn a_leader_skips_back_over_a_conflicting_term() {
    let mut server = Server::elected(3, 6, &[1, 1, 4, 4, 5, 6]);

    // n2 has a conflicting entry from term 2 at index 6, and that term starts at index 3.
    let result = AppendResult::Conflict {
        rejected: index(6),
        conflict_term: Some(Term(2)),
        first: index(3),
    };
    let term = server.term();
    let effects = server.receive(2, term, Message::AppendEntriesResponse { result, round: 0 });

    // The leader retries with entries 3 to 7, the last of which is its no-op.
    let Message::AppendEntries { prev, entries, .. } = &effects.messages[0].message else {
        panic!()
    };
    assert_eq!((*prev, entries.len()), (Some(position(1, 2)), 5));
}

/// Thesis 10.2.1: the leader limits how many unacknowledged entries it sends to a follower.
#[test]
fn the_number_of_entries_in_flight_is_limited() {
    let mut server = Server::elected(3, 1, &[]);
    server.sync();
    server.receive_ack(2, 1);

    // n2 doesn't acknowledge any of these proposals.
    let mut sent_count = 0;
    for _ in 0..1_000 {
        sent_count += sent_to(&server.propose(), 2).len();
    }

    assert_eq!(sent_count as u64, Settings::default().max_in_flight);
}

/// Thesis 10.2.2: commands that arrive together are written to disk together and sent together.
#[test]
fn batched_commands_share_writes_and_messages() {
    let mut server = Server::elected(3, 1, &[]);
    server.sync();
    for follower in [2, 3] {
        server.receive_ack(follower, 1);
    }
    let batch = |size: u8| Input::ProposeAll((0..size).map(|byte| Data::new([byte])).collect());

    // Five commands take one write, and one message to each follower.
    let effects = server.step(batch(5));
    assert_eq!(effects.proposed, Some(Ok(position(2, 6))), "the last of them");
    assert_eq!(effects.write.map(|write| (write.first, write.entries.len())), Some((index(2), 5)));
    let message_sizes: Vec<usize> = effects.messages.iter().map(entry_count).collect();
    assert_eq!(message_sizes, [5, 5]);

    // A message holds at most 64 entries, so 70 commands take two messages per follower.
    let effects = server.step(batch(70));
    let message_sizes: Vec<usize> = effects.messages.iter().map(entry_count).collect();
    assert_eq!(message_sizes, [64, 64, 6, 6], "no message is larger than may be");

    // An empty batch proposes nothing.
    assert_eq!(server.step(batch(0)).proposed, None);

    // A follower rejects a batch without writing anything.
    let mut follower = Server::new(2, 3, 1, &[]);
    let rejected = follower.step(batch(2));
    assert_eq!(
        (rejected.proposed, rejected.write),
        (Some(Err(Refusal::NotLeader { leader: None })), None)
    );
}

/// Returns the number of log entries that a message carries.
fn entry_count(envelope: &Envelope) -> usize {
    match &envelope.message {
        Message::AppendEntries { entries, .. } => entries.len(),
        _ => 0,
    }
}

/// Figure 2, volatile state on leaders: nextIndex starts just after the leader's last entry, and
/// matchIndex starts at 0, which is `None` here.
#[test]
fn a_new_leader_assumes_that_its_followers_are_up_to_date() {
    let mut server = Server::new(1, 3, 2, &[1, 2]);

    let effects = server.win_election();

    for follower in [2, 3] {
        let [Message::AppendEntries { prev, entries, .. }] = sent_to(&effects, follower)[..] else {
            panic!("{effects:?}")
        };
        assert_eq!((*prev, entries.len()), (Some(position(2, 2)), 1), "only its no-op");

        let progress = follower_progress(&server, follower);
        assert_eq!((progress.next_index, progress.match_index), (index(3), None));
    }
}

/// Returns the leader's replication state for `follower`, including its nextIndex and matchIndex.
fn follower_progress(server: &Server, follower: u32) -> Progress {
    let Role::Leader(leader) = server.node.role() else { panic!("it does not lead") };
    leader.followers()[&NodeId(follower)].clone()
}

/// Figure 3, Leader Append-Only: no message can make a leader delete or overwrite its entries.
#[test]
fn a_leader_never_overwrites_its_own_entries() {
    let mut server = Server::established_leader(3);
    server.propose();
    server.propose();
    let log = server.node.log().clone();

    // Neither an outdated leader's entries nor a follower's rejection changes the log.
    server.receive_append(3, 1, None, &[1, 1, 1, 1]);
    let result =
        AppendResult::Conflict { rejected: index(3), conflict_term: None, first: index(1) };
    server.receive(3, 2, Message::AppendEntriesResponse { result, round: 0 });
    assert_eq!(*server.node.log(), log);

    // A new proposal leaves the first three entries as they were.
    server.propose();
    assert_eq!(server.node.log().entries()[..3], *log.entries());
}

/// Section 5.3 and Figure 7: the leader backs up until it finds where the logs match. Whether a
/// follower has missing entries, extra entries, or both, it ends up with the leader's log.
#[test]
fn the_leader_repairs_every_log_in_figure_7() {
    const LEADER: &[u64] = &[1, 1, 1, 4, 4, 5, 5, 6, 6, 6];
    const FOLLOWERS: [&[u64]; 6] = [
        &[1, 1, 1, 4, 4, 5, 5, 6, 6],
        &[1, 1, 1, 4],
        &[1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6],
        &[1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7],
        &[1, 1, 1, 4, 4, 4, 4],
        &[1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3],
    ];

    for (name, log) in ["a", "b", "c", "d", "e", "f"].iter().zip(FOLLOWERS) {
        let mut leader = Server::new(1, 7, 7, LEADER);
        let mut follower = Server::new(2, 7, 7, log);

        // Elect the leader for term 8, and deliver messages between these two until none are left.
        let mut in_flight = leader.win_election().messages;
        for _ in 0..100 {
            let Some(envelope) = in_flight.pop() else { break };
            let server = match envelope.to {
                NodeId(1) => &mut leader,
                NodeId(2) => &mut follower,
                _ => continue,
            };

            let effects = server.step(Input::Receive(envelope));
            in_flight.extend(effects.messages);
            if effects.write.is_some() {
                in_flight.extend(server.sync().messages);
            }
        }

        // Both now have the leader's original log, followed by its no-op.
        assert_eq!(follower.node.log(), leader.node.log(), "({name})");
        assert_eq!(leader.log_terms(), [LEADER, &[8]].concat(), "({name})");
        assert_eq!(follower_progress(&leader, 2).match_index, Some(index(11)), "({name})");
    }
}

/// Sections 5.3 and 5.5: the leader keeps retrying until every follower has an entry, even after
/// that entry is committed.
#[test]
fn a_leader_resends_lost_entries() {
    // Entry 2 never reaches n3, but n2's copy is enough to commit it.
    let mut server = Server::established_leader(3);
    assert_eq!(sent_to(&server.propose(), 3).len(), 1, "it gets lost");
    server.sync();
    server.receive_ack(2, 2);
    assert_eq!(server.node.commit_index(), Some(index(2)));

    // The next three heartbeats get no response from n3 either.
    for interval in 1..=3 {
        let effects = server.at(interval * 60).step(Input::Tick);
        assert_eq!(sent_to(&effects, 3).len(), 1, "this too");
    }

    // Finally, n3 reports that it's missing entry 2, and the leader sends it again.
    let result =
        AppendResult::Conflict { rejected: index(2), conflict_term: None, first: index(2) };
    let effects = server.receive(3, 2, Message::AppendEntriesResponse { result, round: 3 });
    let [Message::AppendEntries { prev, entries, .. }] = sent_to(&effects, 3)[..] else {
        panic!("{effects:?}")
    };
    assert_eq!((*prev, entries.len()), (Some(position(2, 1)), 1));
}

/// Section 5.3: an entry is committed once a majority has it. A duplicate response counts only
/// once, a delayed one doesn't undo progress, and one from an earlier term is ignored.
#[test]
fn duplicate_and_delayed_responses_are_harmless() {
    let mut server = Server::established_leader(5);
    for _ in 0..3 {
        server.propose();
    }
    server.sync();

    // n3's acknowledgment is from term 1, so it doesn't count.
    let result = AppendResult::Matched { match_index: Some(index(3)) };
    server.receive(3, 1, Message::AppendEntriesResponse { result, round: 0 });

    // n2 acknowledges entry 3 twice. Then an older acknowledgment and an old rejection arrive.
    for match_index in [3, 3, 2] {
        server.receive_ack(2, match_index);
    }
    let result =
        AppendResult::Conflict { rejected: index(3), conflict_term: None, first: index(2) };
    server.receive(2, 2, Message::AppendEntriesResponse { result, round: 0 });

    // The leader still knows that n2 has entry 3, and counts it once.
    let n2_progress = follower_progress(&server, 2);
    assert_eq!((n2_progress.match_index, n2_progress.next_index), (Some(index(3)), index(5)));
    assert_eq!(server.node.commit_index(), Some(index(1)), "on two of five");

    // n4's copy makes three of five.
    server.receive_ack(4, 3);
    assert_eq!(server.node.commit_index(), Some(index(3)));
}

/// Section 5.3: followers find out what's committed from the leader's next AppendEntries request.
#[test]
fn heartbeats_carry_the_commit_index() {
    // The leader commits entry 2.
    let mut server = Server::established_leader(3);
    server.propose();
    server.sync();
    server.receive_ack(2, 2);

    // Its next heartbeat tells both followers.
    let effects = server.at(60).step(Input::Tick);
    for follower in [2, 3] {
        assert!(matches!(
            sent_to(&effects, follower)[..],
            [Message::AppendEntries { leader_commit: Some(last), .. }] if *last == index(2)
        ));
    }
}

/// Section 5.3: the majority rule works the same way in a larger cluster.
#[test]
fn a_cluster_of_nine_commits_with_five_copies() {
    let mut server = Server::established_leader(9);
    server.propose();
    server.sync();

    // Counting the leader's own copy, the fourth follower makes a majority.
    for (follower, expected_commit) in [(2, 1), (5, 1), (7, 1), (9, 2)] {
        server.receive_ack(follower, 2);
        assert_eq!(server.node.commit_index(), Some(index(expected_commit)), "with {follower}");
    }
}

/// Section 5.3: heartbeats repeat the commit index, but a follower reports it only when it
/// advances.
#[test]
fn a_follower_reports_each_commit_once() {
    let mut server = Server::new(2, 3, 2, &[2, 2]);
    let mut notes_after_heartbeat = |leader_commit| -> Vec<Note> {
        let effects = server.receive(1, 2, heartbeat(position(2, 2), Some(leader_commit)));
        let notes = effects.notes.into_iter();
        notes.filter(|note| matches!(note, Note::LearnedCommit { .. })).collect()
    };

    assert_eq!(notes_after_heartbeat(1), [Note::LearnedCommit { last: index(1) }]);
    assert_eq!(notes_after_heartbeat(1), []);
    assert_eq!(notes_after_heartbeat(2), [Note::LearnedCommit { last: index(2) }]);
}

/// Section 5.3 and Figure 2, rules for all servers: committed entries are applied in log order,
/// exactly once each, and the commit index never decreases.
#[test]
fn committed_entries_are_applied_once_and_in_order() {
    let mut server = Server::new(2, 3, 2, &[1, 1, 2]);
    assert!(server.apply_committed().is_empty());

    // Entries are applied as the commit index advances.
    server.receive(1, 2, heartbeat(position(2, 3), Some(2)));
    assert_eq!(server.apply_committed(), [1, 2]);
    server.receive(1, 2, heartbeat(position(2, 3), Some(3)));
    assert_eq!(server.apply_committed(), [3]);

    // Delayed heartbeats with a lower commit index change nothing.
    server.receive(1, 2, heartbeat(position(2, 3), Some(2)));
    server.receive(1, 2, heartbeat(position(1, 1), Some(1)));
    assert_eq!(server.node.commit_index(), Some(index(3)));
    assert!(server.apply_committed().is_empty());
}

/// Section 5.5: a duplicate AppendEntries request changes nothing and gets the same response.
#[test]
fn append_entries_is_idempotent() {
    let mut server = Server::new(2, 3, 1, &[1]);
    server.receive_append(1, 2, position(1, 1), &[2, 2]);
    let first_result = append_result(&server.sync());
    assert_eq!(first_result, Some(AppendResult::Matched { match_index: Some(index(3)) }));

    let duplicate = server.receive_append(1, 2, position(1, 1), &[2, 2]);
    assert_eq!((append_result(&duplicate), duplicate.write), (first_result, None));
    assert_eq!(server.log_terms(), [1, 2, 2]);
}

/// Section 5.4, Leader Completeness: committed entries are never deleted. That doesn't depend on
/// the rules for reads or liveness, so a violation is still a bug when they're turned off.
#[test]
#[should_panic(expected = "n2: entry 1 is committed and must not be deleted")]
fn leader_completeness_is_still_asserted_without_the_read_rules() {
    let mut server = Server::new(2, 3, 2, &[2]);
    server.without(Rule::ReadConfirmation).without(Rule::NoOp);

    // Entry 1 is committed, and then the leader of term 3 tries to replace it.
    server.receive(1, 2, heartbeat(position(2, 1), Some(1)));
    server.receive_append(3, 3, None, &[3]);
}

/// Section 5.3: terms never decrease along a log. The server asserts this even if an election rule
/// is off, as long as it isn't allowed to append entries after a gap.
#[test]
#[should_panic(expected = "n2: terms never decrease along a log")]
fn term_order_is_still_asserted_when_votes_are_not_saved() {
    let mut server = Server::new(2, 3, 2, &[]);
    server.without(Rule::VoteOnDisk);

    // The entry from term 2 comes after one from term 3.
    server.receive_append(1, 3, None, &[3, 2]);
}
