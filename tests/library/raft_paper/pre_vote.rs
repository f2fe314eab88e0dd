//! How pre-vote and leader stickiness keep a disruptive server from deposing a working leader. See
//! the end of section 6 of the paper and sections 4.2.3 and 9.6 of the thesis. Many of these tests
//! compare 149 ms with 150 ms, which is the minimum election timeout.

use kvorum_raft::{Effects, Input, Message, MessageKind, NodeId, Role, Rule, Term};

use crate::raft_paper::server::{Server, heartbeat, position, request_vote, sent_kinds};

/// Section 6 and thesis 4.2.3: a server that has heard from a leader within the minimum election
/// timeout neither votes for a candidate nor adopts its term.
#[test]
fn a_follower_with_a_working_leader_ignores_candidates() {
    let mut server = Server::new(1, 3, 4, &[4]);
    server.at(0).receive(2, 4, heartbeat(None, None));

    // Just before the timeout, the request is ignored.
    assert!(server.at(149).receive(3, 7, request_vote(position(9, 9))).messages.is_empty());
    assert_eq!(server.node.current_term(), Term(4));

    // A millisecond later, it's granted.
    server.at(150).receive(3, 7, request_vote(position(9, 9)));
    assert_eq!(server.node.voted_for(), Some(NodeId(3)), "after the shortest election timeout");
}

/// Thesis 4.2.3 and 6.4.1: a server that recently heard from a leader denies its vote even if it
/// has since learned of a later term, because that leader may still be relying on its lease.
#[test]
fn a_recent_leader_is_still_protected_after_the_term_changes() {
    // n1 hears from the leader of term 4, and then learns of term 5 from n3.
    let mut server = Server::new(1, 3, 4, &[4]);
    server.at(0).receive(2, 4, heartbeat(None, None));
    server.at(10).receive(3, 5, Message::PreVoteResponse { vote_granted: false });
    assert_eq!(server.node.current_term(), Term(5));

    // It denies its vote until the timeout has passed.
    let effects = server.at(149).receive(3, 5, request_vote(position(9, 9)));
    assert_eq!(sent_kinds(&effects), [(3, MessageKind::RequestVoteResponse)]);
    assert_eq!(server.node.voted_for(), None);
    server.at(150).receive(3, 5, request_vote(position(9, 9)));
    assert_eq!(server.node.voted_for(), Some(NodeId(3)), "after the shortest election timeout");

    // The exception is a leadership transfer, where the leader itself asked for the election.
    let mut server = Server::new(1, 3, 4, &[4]);
    server.at(0).receive(2, 4, heartbeat(None, None));
    let last = Some(position(9, 9));
    server.at(10).receive(3, 5, Message::PreVoteResponse { vote_granted: false });
    server.at(20).receive(3, 5, Message::RequestVote { last, transfer: true });
    assert_eq!(
        server.node.voted_for(),
        Some(NodeId(3)),
        "a candidate that the leader has asked to start"
    );
}

/// Thesis 6.4.1: a restarted server may have heard from a leader just before it crashed, so it
/// waits for the minimum election timeout before voting.
#[test]
fn a_server_does_not_vote_right_after_restarting() {
    let mut server = Server::new(1, 3, 4, &[4]);
    server.since_start(149).receive(3, 7, request_vote(position(9, 9)));
    assert_eq!(server.node.voted_for(), None);

    // A server that's still in term 0 has never had a leader, so it can vote right away.
    let mut new_server = Server::new(1, 3, 0, &[]);
    new_server.since_start(1).receive(3, 7, request_vote(position(9, 9)));
    assert_eq!(new_server.node.voted_for(), Some(NodeId(3)), "one that never lived before may");
}

/// Thesis 9.6: a pre-vote only asks whether an election could succeed, so it doesn't change the
/// term or vote of either side.
#[test]
fn a_pre_vote_changes_no_terms_or_votes() {
    // When its timer expires, n1 asks for pre-votes without starting a term or writing to disk.
    let mut server = Server::new(1, 3, 4, &[4]);
    let effects = server.time_out();
    assert_eq!(sent_kinds(&effects), [(2, MessageKind::PreVote), (3, MessageKind::PreVote)]);
    assert_eq!((server.node.current_term(), effects.write), (Term(4), None));

    // It stays in term 4 as long as it lacks a majority.
    server.receive(2, 4, Message::PreVoteResponse { vote_granted: false });
    assert_eq!(server.node.current_term(), Term(4), "not without a majority");

    // Granting a pre-vote neither records a vote nor resets the election timer.
    let mut voter = Server::new(2, 3, 4, &[4]);
    let original_timer = voter.node.election_timer();
    let effects = voter.receive(1, 4, Message::PreVote { last: Some(position(4, 1)) });
    assert_eq!(effects.messages[0].message, Message::PreVoteResponse { vote_granted: true });
    assert_eq!((voter.node.voted_for(), voter.node.election_timer()), (None, original_timer));
}

/// Thesis 9.6: a server denies a pre-vote if its own log is more up to date, or if it has recently
/// heard from a leader.
#[test]
fn a_pre_vote_is_denied_for_an_outdated_log_or_a_working_leader() {
    let mut server = Server::new(1, 3, 4, &[4]);
    let pre_vote = |term, last_index| Message::PreVote { last: Some(position(term, last_index)) };
    let response = |effects: Effects| effects.messages[0].message.clone();
    let denied = Message::PreVoteResponse { vote_granted: false };

    // n3's log is longer, but it ends in an earlier term.
    assert_eq!(response(server.receive(3, 4, pre_vote(3, 9))), denied);

    // This time n3's log is up to date, but n1 has just heard from the leader.
    server.receive_append(2, 4, position(4, 1), &[]);
    assert_eq!(response(server.receive(3, 4, pre_vote(4, 1))), denied);
}

/// Thesis 4.2.3: as long as a leader hears from a majority, a candidate with a higher term can't
/// depose it.
#[test]
fn a_leader_in_contact_with_a_majority_ignores_candidates() {
    let mut server = Server::established_leader(3);

    // The followers last responded at 1 ms, which is recent enough.
    assert_eq!(sent_kinds(&server.at(100).receive(3, 7, request_vote(position(9, 9)))), []);
    assert_eq!((server.node.is_leader(), server.term()), (true, 2));

    // Now they've been silent for longer than the minimum election timeout.
    server.at(200).receive(3, 7, request_vote(position(9, 9)));
    assert_eq!((server.node.is_leader(), server.term()), (false, 7), "nobody has answered since");
}

/// Thesis 9.6: a server starts a new term only when a majority says that it would vote for it.
#[test]
fn a_new_term_starts_only_after_a_majority_of_pre_votes() {
    let mut server = Server::new(1, 5, 1, &[]);
    server.time_out();
    let pre_vote_response = |vote_granted| Message::PreVoteResponse { vote_granted };

    // The duplicate and the denial don't count, so it has 2 of the 3 pre-votes it needs.
    server.receive(2, 1, pre_vote_response(true));
    server.receive(2, 1, pre_vote_response(true));
    server.receive(3, 1, pre_vote_response(false));
    assert_eq!(server.node.tally(), Some((2, 3)));
    assert_eq!((server.term(), server.node.voted_for()), (1, None));

    // The third one starts the real election.
    server.receive(4, 1, pre_vote_response(true));
    assert_eq!((server.term(), server.node.voted_for()), (2, Some(NodeId(1))));
}

/// Thesis 9.6: a partitioned server can't win a pre-vote, so its term doesn't grow and it doesn't
/// disrupt the leader when it returns.
#[test]
fn a_partitioned_server_rejoins_in_its_old_term() {
    let mut server = Server::new(3, 3, 4, &[4]);

    // It times out 20 times, and nobody responds.
    for attempt in 1..=20 {
        let effects = server.at(attempt * 400).step(Input::Tick);
        assert_eq!(sent_kinds(&effects), [(1, MessageKind::PreVote), (2, MessageKind::PreVote)]);
        assert_eq!(sent_kinds(&server.step(Input::Tick)), [], "a new timeout has begun");
    }

    // When the partition heals, it simply follows the leader again.
    server.receive_append(1, 4, position(4, 1), &[]);
    assert_eq!((server.term(), server.node.leader()), (4, Some(NodeId(1))));
}

/// Thesis 4.2.3 and 9.6: a pre-vote can't depose a working leader, no matter how high its term is.
/// A server can send one like this if it was partitioned just after starting an election and was
/// then removed from the cluster.
#[test]
fn a_pre_vote_from_a_later_term_does_not_depose_the_leader() {
    let pre_vote = Message::PreVote { last: Some(position(9, 9)) };
    let denied = Message::PreVoteResponse { vote_granted: false };

    // The leader denies it and stays in term 2.
    let mut leader = Server::established_leader(3);
    let effects = leader.at(100).receive(3, 7, pre_vote.clone());
    assert_eq!((leader.node.is_leader(), leader.term()), (true, 2));
    assert_eq!(effects.messages[0].message, denied);

    // So does a follower that has recently heard from the leader.
    let mut follower = Server::new(2, 3, 2, &[2]);
    follower.at(0).receive_append(1, 2, position(2, 1), &[]);
    let effects = follower.at(100).receive(3, 7, pre_vote.clone());
    assert_eq!((follower.node.leader(), follower.term()), (Some(NodeId(1)), 2));
    assert_eq!(effects.messages[0].message, denied);

    // The follower adopts the term only after the leader has been silent for a timeout.
    follower.at(150).receive(3, 7, pre_vote);
    assert_eq!(
        (follower.node.leader(), follower.term()),
        (None, 7),
        "no leader was heard for long"
    );
}

/// Thesis 4.2.3 and 9.6: a server treats its own pre-vote like anyone else's, so it withholds it if
/// it has recently heard from a leader.
#[test]
fn a_server_with_a_working_leader_denies_its_own_pre_vote() {
    for (elapsed, own_votes) in [(149, 0), (150, 1)] {
        let mut server = Server::new(1, 3, 4, &[4]);
        server.at(0).receive(2, 4, heartbeat(None, None));

        server.at(elapsed).time_out();
        assert_eq!(server.node.tally(), Some((own_votes, 2)), "after {elapsed} ms");
    }
}

/// Thesis 4.2.3 and 9.6: a candidate doesn't count its own vote if it has recently heard from a
/// leader when that vote reaches the disk.
#[test]
fn a_candidate_with_a_working_leader_does_not_count_its_own_vote() {
    let tally_after_sync = |sync_at, disabled_rule: Option<Rule>| {
        let mut server = Server::new(1, 3, 4, &[4]);
        if let Some(rule) = disabled_rule {
            server.without(rule);
        }

        // n1 hears from the leader at 0 ms, but the others grant its pre-vote anyway.
        server.at(0).receive(2, 4, heartbeat(None, None));
        server.at(10).time_out();
        for voter in [2, 3] {
            server.receive(voter, 4, Message::PreVoteResponse { vote_granted: true });
        }
        assert_eq!((server.term(), server.node.tally()), (5, Some((0, 2))));

        server.at(sync_at).sync();
        server.node.tally()
    };

    // Its vote counts only if the timeout has passed or leader stickiness is off.
    assert_eq!(tally_after_sync(149, None), Some((0, 2)));
    assert_eq!(tally_after_sync(150, None), Some((1, 2)));
    assert_eq!(tally_after_sync(149, Some(Rule::LeaderStickiness)), Some((1, 2)));

    // It also counts if the leader asked for the election.
    let mut transfer_target = Server::new(1, 3, 4, &[4]);
    transfer_target.at(0).receive(2, 4, heartbeat(None, None));
    transfer_target.at(10).receive(2, 4, Message::TimeoutNow);
    transfer_target.sync();
    assert_eq!(transfer_target.node.tally(), Some((1, 2)));
}

/// Thesis 9.6: a server doesn't write a vote during a pre-vote, so it mustn't mistake another write
/// for its own vote reaching the disk.
#[test]
fn finishing_a_write_during_a_pre_vote_adds_no_vote() {
    for elapsed in [149, 150] {
        // n1 starts a pre-vote while it's still writing an entry from the leader.
        let mut server = Server::new(1, 3, 4, &[4]);
        server.at(0).receive_append(2, 4, position(4, 1), &[4]);
        server.at(10).time_out();

        server.at(elapsed).sync();
        assert_eq!((server.term(), server.node.tally()), (4, Some((0, 2))), "after {elapsed} ms");
    }
}

/// Thesis 4.2.3 and 9.6: a server starts granting pre-votes exactly one minimum election timeout
/// after it last heard from the leader.
#[test]
fn a_pre_vote_is_granted_once_the_leader_has_been_silent() {
    for (elapsed, vote_granted) in [(149, false), (150, true)] {
        let mut server = Server::new(1, 3, 4, &[4]);
        server.at(0).receive(2, 4, heartbeat(None, None));

        let effects =
            server.at(elapsed).receive(3, 4, Message::PreVote { last: Some(position(4, 1)) });
        assert_eq!(effects.messages[0].message, Message::PreVoteResponse { vote_granted });
    }
}

/// Thesis 9.6: a server whose timer expires holds a pre-vote first, and becomes a real candidate
/// only after winning it.
#[test]
fn an_election_begins_with_a_pre_vote() {
    let mut server = Server::new(1, 3, 4, &[4]);
    let is_in_pre_vote = |server: &Server| match server.node.role() {
        Role::Candidate(candidate) => Some(candidate.is_pre_vote()),
        _ => None,
    };

    server.time_out();
    assert_eq!(is_in_pre_vote(&server), Some(true));

    server.receive(2, 4, Message::PreVoteResponse { vote_granted: true });
    assert_eq!(is_in_pre_vote(&server), Some(false));
}

/// Thesis 9.6: a server with a working leader denies pre-votes even if leader stickiness (thesis
/// 4.2.3) is turned off.
#[test]
fn pre_vote_protects_a_working_leader_without_leader_stickiness() {
    let mut server = Server::new(1, 3, 4, &[4]);
    server.without(Rule::LeaderStickiness);
    server.at(0).receive(2, 4, heartbeat(None, None));

    for (elapsed, vote_granted) in [(149, false), (150, true)] {
        let effects =
            server.at(elapsed).receive(3, 4, Message::PreVote { last: Some(position(4, 1)) });
        assert_eq!(effects.messages[0].message, Message::PreVoteResponse { vote_granted });
    }
}
