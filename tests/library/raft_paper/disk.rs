//! What a server keeps on disk, and what happens when it restarts. See Figure 2 of the paper and
//! sections 3.8 and 10.2.1 of the thesis.

use kvorum_raft::{AppendResult, Effects, Input, Message, Note, Role, Term};

use crate::raft_paper::server::{
    Server, append_result, heartbeat, index, position, request_vote, sent_to, vote_response,
};

/// Sections 5.4.2 and 8: a new leader's no-op entry is committed once a majority has it on disk.
/// That applies to the leader's own copy too (thesis 10.2.1).
#[test]
fn a_leader_counts_its_own_copy_only_once_it_is_on_disk() {
    // The new leader appends its no-op at index 3.
    let mut server = Server::new(1, 3, 1, &[1, 1]);
    let effects = server.win_election();
    assert_eq!(effects.messages.len(), 2, "sent while its own write is in progress");

    // n2's copy is the only one on disk so far.
    server.receive_ack(2, 3);
    assert_eq!(server.node.commit_index(), None);

    // The leader's copy makes a majority, which also commits entries 1 and 2.
    server.sync();
    assert_eq!(server.node.commit_index(), Some(index(3)), "with it, all before it");
}

/// Thesis 10.2.1: the leader sends an entry while it's still writing it, but doesn't count its own
/// copy until the write finishes.
#[test]
fn a_leader_replicates_in_parallel_with_its_own_write() {
    let mut server = Server::established_leader(5);

    // The same step starts the write and sends entry 2.
    let effects = server.propose();
    assert!(effects.write.is_some() && sent_to(&effects, 2).len() == 1);

    // Two followers aren't a majority of five.
    server.receive_ack(2, 2);
    server.receive_ack(3, 2);
    assert_eq!(
        server.node.commit_index(),
        Some(index(1)),
        "two of five, and it is not on its own disk"
    );

    // The leader's copy is the third.
    server.sync();
    assert_eq!(server.node.commit_index(), Some(index(2)));
}

/// Thesis 10.2.1: an entry is committed once a majority has it on disk, even if the leader isn't
/// part of that majority.
#[test]
fn followers_can_commit_an_entry_before_the_leader_saves_it() {
    let mut server = Server::established_leader(5);
    server.propose();

    for follower in [2, 3, 4] {
        server.receive_ack(follower, 2);
    }

    assert_eq!(server.node.commit_index(), Some(index(2)));
    assert_eq!(server.node.durable_index(), Some(index(1)), "its own write is still in progress");
}

/// Figure 2, persistent state: a server remembers its vote, or it could vote twice in one term. A
/// candidate that missed the response can ask again (section 5.5).
#[test]
fn a_vote_survives_a_crash() {
    for initial_term in [1, 2] {
        // n1 votes for n2 in term 2, and then crashes.
        let mut server = Server::new(1, 3, initial_term, &[]);
        server.receive(2, 2, request_vote(None));
        server.sync();
        server.crash();

        // After restarting, it denies n3 but repeats its vote for n2.
        assert_eq!(server.node.current_term(), Term(2));
        assert_eq!(vote_response(&server.receive(3, 2, request_vote(None))), Some(false));
        assert_eq!(vote_response(&server.receive(2, 2, request_vote(None))), Some(true));
    }
}

/// Figure 2, persistent state: an acknowledged entry survives a crash, and so does the term. A
/// leader that missed the acknowledgment can send the entry again (section 5.5).
#[test]
fn an_acknowledged_entry_survives_a_crash() {
    let mut server = Server::new(2, 3, 1, &[1]);
    server.receive_append(1, 2, position(1, 1), &[2]);
    let matched = Some(AppendResult::Matched { match_index: Some(index(2)) });
    assert_eq!(append_result(&server.sync()), matched);

    server.crash();
    assert_eq!((server.node.current_term(), server.log_terms()), (Term(2), vec![1, 2]));

    // The entry is already on disk, so a retry is acknowledged without another write.
    let retry = server.receive_append(1, 2, position(1, 1), &[2]);
    assert_eq!((append_result(&retry), retry.write), (matched, None));
}

/// Section 5.3: when a follower replaces conflicting entries, it removes them from its disk too.
#[test]
fn deleted_entries_do_not_come_back_after_a_crash() {
    let mut server = Server::new(2, 3, 2, &[1, 2, 2]);

    // The leader of term 3 replaces both entries from term 2 with one of its own.
    server.receive_append(1, 3, position(1, 1), &[3]);
    server.sync();

    server.crash();
    assert_eq!(server.log_terms(), [1, 3]);
}

/// Figure 2: persistent state is "updated on stable storage before responding," so nobody can be
/// relying on anything that a crash loses.
#[test]
fn a_crash_loses_only_what_was_never_acknowledged() {
    let mut server = Server::new(1, 3, 1, &[]);

    // The server crashes before saving its vote, but it hasn't sent the vote either.
    assert_eq!(vote_response(&server.receive(2, 2, request_vote(None))), None);
    server.crash();
    assert_eq!((server.node.current_term(), server.node.voted_for()), (Term(1), None));

    // The same goes for a log entry.
    assert_eq!(append_result(&server.receive_append(3, 1, None, &[1])), None);
    server.crash();
    assert!(server.node.log().is_empty());
}

/// Thesis 3.8: the commit index doesn't have to be saved. A restarted server learns it from the
/// leader and applies its log again from the beginning.
#[test]
fn the_commit_index_is_relearned_after_a_crash() {
    let mut server = Server::new(2, 3, 1, &[1, 1]);

    // The server behaves the same way before and after the crash.
    for _ in 0..2 {
        assert_eq!((server.node.commit_index(), server.node.last_applied()), (None, None));

        server.receive(1, 1, heartbeat(position(1, 2), Some(2)));
        assert_eq!(server.apply_committed(), [1, 2]);

        server.crash();
    }
}

/// Section 5.2: every server starts as a follower, even a former leader. If it's elected again, it
/// has to commit an entry from the new term to find out what's committed (section 5.4.2).
#[test]
fn a_crashed_leader_restarts_as_a_follower() {
    let mut server = Server::established_leader(3);

    server.crash();
    assert!(matches!(server.node.role(), Role::Follower { leader: None }));
    assert_eq!((server.term(), server.node.commit_index()), (2, None));

    // It remembers voting for itself in term 2.
    assert_eq!(vote_response(&server.receive(3, 2, request_vote(position(9, 9)))), Some(false));

    // It wins term 3. A majority has entry 1, but that entry is from term 2.
    server.at(500).win_election();
    server.sync();
    server.receive_ack(2, 1);
    assert_eq!((server.term(), server.node.commit_index()), (3, None), "not by counting");

    // The no-op from term 3 commits both entries.
    server.receive_ack(2, 2);
    assert_eq!(server.node.commit_index(), Some(index(2)));
}

/// Figure 2, persistent state: a candidate's vote for itself counts once that vote is on disk. It
/// isn't enough for an earlier write to finish.
#[test]
fn a_candidate_counts_its_own_vote_only_once_it_is_on_disk() {
    // n1 becomes a candidate while it's still writing an entry.
    let mut server = Server::new(1, 3, 1, &[]);
    let entry_write =
        server.receive_append(2, 1, None, &[1]).write.expect("an entry is to be written");
    server.at(500).time_out();
    server.receive(3, 1, Message::PreVoteResponse { vote_granted: true });
    assert_eq!((server.term(), server.node.awaits_disk()), (2, true));

    // Finishing that write leaves it with 0 of the 2 votes it needs.
    server.step(Input::Durable(entry_write.ticket));
    assert_eq!(server.node.tally(), Some((0, 2)));

    // Now its vote is on disk too.
    server.sync();
    assert_eq!((server.node.tally(), server.node.awaits_disk()), (Some((1, 2)), false));
}

/// A server reports `Note::Persisted` when more of its log reaches the disk, and not for other
/// writes.
#[test]
fn only_saved_entries_are_reported_as_persisted() {
    let mut server = Server::new(2, 3, 2, &[]);
    let reports_persisted = |effects: Effects| {
        effects.notes.into_iter().any(|note| matches!(note, Note::Persisted { .. }))
    };

    // Saving an entry is reported.
    server.receive_append(1, 2, None, &[2]);
    assert!(reports_persisted(server.sync()));

    // Saving a vote isn't.
    server.at(500).receive(3, 3, request_vote(position(9, 9)));
    assert!(!reports_persisted(server.sync()), "a vote is no entry");
}

/// An `Effects` value can be reused, so clearing it must keep one step's effects out of the next.
#[test]
fn clearing_effects_leaves_nothing_behind() {
    let mut effects = Server::established_leader(3).propose();
    assert_ne!(effects, Effects::default());

    effects.clear();
    assert_eq!(effects, Effects::default());
}
