//! Cluster membership changes. See section 6 of the paper and sections 4.1 to 4.3 of the thesis.

use kvorum_raft::{
    AppendResult, Change, ChangeProgress, Config, DurableState, Entry, Input, Log, Message,
    MessageKind, NodeId, Note, Payload, Position, Refusal, Term,
};

use crate::raft_paper::server::{
    Server, append_result, config, entries, heartbeat, index, position, request_vote, sent_kinds,
    sent_to, time_at, vote_response,
};

/// Asks the leader to add a server, which joins as a learner and becomes a voter once it catches
/// up.
fn add(id: u32) -> Input {
    Input::Change(Change::Add(NodeId(id)))
}

fn remove(id: u32) -> Input {
    Input::Change(Change::Remove(NodeId(id)))
}

/// Asks the leader to turn a voter into a learner.
fn demote(id: u32) -> Input {
    Input::Change(Change::Demote(NodeId(id)))
}

/// Asks the leader to make exactly these servers the voters.
fn set_voters(ids: &[u32]) -> Input {
    Input::Change(Change::Members(ids.iter().copied().map(NodeId).collect()))
}

/// The result of an accepted change whose next step was appended with this term and index.
fn proposed_at(term: u64, log_index: u64) -> Option<Result<ChangeProgress, Refusal>> {
    Some(Ok(ChangeProgress::Proposed(position(term, log_index))))
}

/// Asks the leader to add a server as a learner, without promoting it later.
fn add_learner(id: u32) -> Input {
    Input::Change(Change::Learn(NodeId(id)))
}

/// Builds an AppendEntries request that carries `config` in an uncommitted entry from term 2.
fn append_config(config: Config, prev: Option<Position>) -> Message {
    let entries = vec![Entry { term: Term(2), payload: Payload::Config(config) }];
    Message::AppendEntries { prev, entries, leader_commit: None, round: 1 }
}

/// Returns a leader that's changing the voters from n1, n2, and n3 to n1, n4, and n5. The two new
/// servers have caught up, and the joint configuration is entry 4, which isn't on any disk yet.
fn leader_in_joint_consensus() -> Server {
    let mut server = Server::established_leader(3);

    // Entries 2 and 3 add n4 and n5 as learners.
    for (id, entry_index) in [(4, 2), (5, 3)] {
        server.step(add_learner(id));
        server.sync();
        server.receive_ack(2, entry_index);
    }
    for id in [3, 4, 5] {
        server.receive_ack(id, 3);
    }

    server.step(set_voters(&[1, 4, 5]));
    let config = server.node.config().clone();
    assert!(config.is_joint(), "{config}");
    server
}

/// Section 6: a configuration takes effect as soon as it's in the log. A joint configuration needs
/// majorities of both the old and new voters, and once it's committed, the leader moves on to the
/// new one.
#[test]
fn a_joint_configuration_needs_both_majorities() {
    // The old voters are n1, n2, and n3. The new ones are n1, n4, and n5.
    let mut server = leader_in_joint_consensus();
    server.sync();

    // n1 and n4 are a majority of only the new voters.
    server.receive_ack(4, 4);
    assert_eq!(server.node.commit_index(), Some(index(3)), "two of the new three, one of the old");

    // n2 completes the old majority, so the leader appends the new configuration as entry 5.
    server.receive_ack(2, 4);
    assert_eq!(server.node.commit_index(), Some(index(4)));
    assert!(!server.node.config().is_joint(), "on to the new one");
    assert_eq!(server.node.config().voters(), [1, 4, 5].map(NodeId));

    // From here on, only the new voters count.
    server.sync();
    server.receive_ack(3, 5);
    assert_eq!(server.node.commit_index(), Some(index(4)), "removed servers are not counted");
    server.receive_ack(5, 5);
    assert_eq!(server.node.commit_index(), Some(index(5)));
    assert_eq!(server.node.goals(), [], "it is done");
}

/// Thesis 4.2.1: a learner never starts an election.
#[test]
fn a_learner_has_no_election_timer() {
    let mut server = Server::new(4, 3, 2, &[]);

    server.receive(1, 2, append_config(config(3).with_learners([NodeId(4)]), None));

    assert_eq!(server.node.deadline(), None);
    assert!(!server.node.expire_election_timer(time_at(1)));
}

/// Thesis 4.1, with the 2015 correction: a leader makes one change at a time, and none until it has
/// committed an entry in its own term.
#[test]
fn membership_changes_happen_one_at_a_time() {
    let mut server = Server::elected(3, 1, &[]);

    // The leader's no-op isn't committed yet.
    let too_early = server.step(add(4));
    assert_eq!(too_early.change, Some(Err(Refusal::ChangeInProgress)));

    // Once it is, n4 joins as a learner in entry 2.
    server.sync();
    server.receive_ack(2, 1);
    assert!(matches!(server.step(add(4)).change, Some(Ok(_))));
    assert!(server.node.config().is_learner(NodeId(4)), "first it learns, in force at once");

    // No other change can start until that entry is committed.
    for id in [4, 5] {
        let effects = server.step(add(id));
        assert_eq!(effects.change, Some(Err(Refusal::ChangeInProgress)));
    }

    // Committing it doesn't need n4, which remains a learner for now.
    server.sync();
    server.receive_ack(2, 2);
    assert_eq!(server.node.commit_index(), Some(index(2)), "two of three: learners do not count");
    assert!(server.node.config().is_learner(NodeId(4)), "it has not caught up");

    // When n4 catches up, entry 3 makes it a voter.
    server.receive_ack(4, 2);
    assert_eq!(server.node.config().voters().len(), 4, "it has");

    // That entry already needs a majority of the four voters.
    server.sync();
    server.receive_ack(2, 3);
    assert_eq!(server.node.commit_index(), Some(index(2)), "three of four are needed now");

    // With n4's copy, the change is complete.
    server.receive_ack(4, 3);
    assert_eq!(server.step(add(4)).change, Some(Err(Refusal::NoChange)));
}

/// A demoted voter stays in the cluster as a learner. Only one voter changes, so there's no need
/// for a joint configuration (thesis 4.1), and its copies stop counting as soon as the change is in
/// the log (section 6).
#[test]
fn a_demoted_voter_becomes_a_learner_and_stops_counting() {
    let mut server = Server::established_leader(3);

    assert_eq!(server.step(demote(3)).change, proposed_at(2, 2));
    let new_config = server.node.config().clone();
    assert_eq!(
        (new_config.voters(), new_config.learners()),
        (&[NodeId(1), NodeId(2)][..], &[NodeId(3)][..])
    );
    assert!(!new_config.is_joint());

    // Committing the change takes n2's copy, because n3's no longer counts.
    server.sync();
    server.receive_ack(3, 2);
    assert_ne!(server.node.commit_index(), Some(index(2)), "a learner's copy");
    server.receive_ack(2, 2);
    assert_eq!(server.node.commit_index(), Some(index(2)), "both voters have it");

    // Neither a learner nor a nonmember can be demoted.
    assert_eq!(server.step(demote(3)).change, Some(Err(Refusal::NoChange)));
    let not_a_voter = Some(Err(Refusal::NotVoter(NodeId(9))));
    assert_eq!(server.step(demote(9)).change, not_a_voter);

    // Nor can the last voter.
    server.step(demote(2));
    server.sync();
    server.receive_ack(2, 3);
    assert_eq!(server.node.config().voters(), [NodeId(1)]);
    assert_eq!(server.step(demote(1)).change, Some(Err(Refusal::LastServer)));
    assert_eq!(server.node.config().voters(), [NodeId(1)], "what is refused changes nothing");
}

/// Thesis 4.2.2: like a leader that removes itself, a leader that demotes itself stays in charge
/// until the change is committed. It then remains in the cluster as a learner.
#[test]
fn a_leader_that_demotes_itself_steps_down_after_the_commit() {
    let mut server = Server::established_leader(3);
    assert!(matches!(server.step(demote(1)).change, Some(Ok(_))));

    // The change needs both of the remaining voters.
    server.sync();
    server.receive_ack(2, 2);
    assert!(server.node.is_leader(), "its own copy does not count");

    server.receive_ack(3, 2);
    assert!(!server.node.is_leader());
    assert!(server.node.config().is_learner(NodeId(1)));
    assert_eq!(server.node.deadline(), None, "a learner stands for no election");
}

/// Thesis 4.2.2: a leader that removes itself stays in charge until the change is committed, but
/// doesn't count its own copy.
#[test]
fn a_leader_that_removes_itself_steps_down_after_the_commit() {
    let mut server = Server::elected(3, 1, &[]);
    server.sync();
    server.receive_ack(2, 1);

    let removal = server.step(remove(1));
    assert!(matches!(removal.change, Some(Ok(_))));

    // The change needs both of the remaining voters.
    server.sync();
    server.receive_ack(2, 2);
    assert!(server.node.is_leader(), "its own copy does not count");

    server.receive_ack(3, 2);
    assert!(!server.node.is_leader());
    assert_eq!(server.node.commit_index(), Some(index(2)));
}

/// Thesis 4.1: if a configuration entry is deleted from the log, the server falls back to the
/// previous configuration.
#[test]
fn truncating_a_configuration_restores_the_previous_one() {
    let mut server = Server::new(1, 3, 1, &[1]);
    let prev = position(1, 1);

    // The leader of term 2 adds a fourth voter.
    server.receive(2, 2, append_config(config(4), Some(prev)));
    assert_eq!(server.node.config().voters().len(), 4);

    // The leader of term 3 overwrites that entry.
    server.receive_append(3, 3, prev, &[3]);
    assert_eq!(server.node.config().voters().len(), 3);
}

/// Section 6 and thesis 4.3: in a joint configuration, winning an election also takes majorities of
/// both the old and new voters.
#[test]
fn a_candidate_in_a_joint_configuration_needs_both_majorities() {
    // The old voters are n1, n2, and n3. The new ones are n1, n4, and n5.
    let mut server = Server::new(1, 3, 2, &[]);
    server.receive(2, 2, append_config(config(3).joint_with([1, 4, 5].map(NodeId)), None));
    server.sync();

    // The pre-vote succeeds only when n2 completes the old majority.
    server.at(500).time_out();
    let pre_vote = Message::PreVoteResponse { vote_granted: true };
    server.receive(4, 2, pre_vote.clone());
    assert_eq!(server.term(), 2, "it could not win the old majority");
    server.receive(2, 2, pre_vote);
    assert_eq!(server.term(), 3);
    assert_eq!(sent_kinds(&server.sync()), [4, 5, 2, 3].map(|id| (id, MessageKind::RequestVote)));

    // The same goes for the real election.
    let vote = Message::RequestVoteResponse { vote_granted: true };
    server.receive(4, 3, vote.clone());
    server.receive(5, 3, vote.clone());
    assert!(!server.node.is_leader(), "all of the new, one of the old");
    server.receive(2, 3, vote);
    assert!(server.node.is_leader());
}

/// Section 6: during joint consensus, any server from either configuration can become leader.
#[test]
fn old_and_new_voters_can_both_start_elections() {
    // n1 is in both configurations, n2 is only in the old one, and n5 is only in the new one.
    for id in [1, 2, 5] {
        let mut server = Server::new(id, 3, 2, &[]);
        server.receive(9, 2, append_config(config(3).joint_with([1, 4, 5].map(NodeId)), None));
        assert!(server.node.election_timer().is_some(), "n{id}");

        // Committing the joint configuration doesn't change that.
        server.receive(9, 2, heartbeat(position(2, 1), Some(1)));
        assert!(server.node.election_timer().is_some(), "n{id}, and it is committed");
    }
}

/// Section 6 and thesis 4.2.4: the cluster keeps serving clients during a change, and entries are
/// replicated to the servers in both configurations.
#[test]
fn clients_are_served_during_a_membership_change() {
    let mut server = leader_in_joint_consensus();

    let effects = server.propose();
    assert_eq!(effects.proposed, Some(Ok(position(2, 5))));
    for id in 2..=5 {
        assert_eq!(sent_to(&effects, id).len(), 1, "n{id}");
    }

    // Together with the leader, n2 makes an old majority and n4 makes a new one.
    server.sync();
    server.receive_ack(2, 5);
    server.receive_ack(4, 5);
    assert_eq!(server.node.commit_index(), Some(index(5)));
}

/// Thesis 4.1: a server accepts leaders and candidates that aren't in its configuration, because
/// that configuration may be out of date.
#[test]
fn a_server_accepts_requests_from_outside_its_configuration() {
    // It accepts entries from n9.
    let mut server = Server::new(1, 3, 2, &[2]);
    server.receive_append(9, 2, position(2, 1), &[2]);
    let matched = AppendResult::Matched { match_index: Some(index(2)) };
    assert_eq!(
        (server.node.leader(), append_result(&server.sync())),
        (Some(NodeId(9)), Some(matched))
    );

    // It also votes for n9.
    let mut server = Server::new(1, 3, 2, &[2]);
    server.receive(9, 3, request_vote(position(2, 1)));
    assert_eq!(vote_response(&server.sync()), Some(true));
}

/// Thesis 4.2.1: a candidate doesn't ask learners for votes, and doesn't count a vote if one sends
/// it anyway.
#[test]
fn a_learner_has_no_vote() {
    let mut server = Server::new(1, 3, 2, &[]);
    server.receive(2, 2, append_config(config(3).with_learners([NodeId(4)]), None));
    server.sync();

    let request_kind = MessageKind::RequestVote;
    assert_eq!(
        sent_kinds(&server.at(500).start_election()),
        [(2, request_kind), (3, request_kind)]
    );

    server.receive(4, 3, Message::RequestVoteResponse { vote_granted: true });
    assert_eq!((server.node.is_leader(), server.node.tally()), (false, Some((1, 2))));
}

/// Thesis 4.2.1: a new server doesn't become a voter until it catches up, so one that never
/// responds can't hold up the cluster.
#[test]
fn a_new_server_that_never_catches_up_blocks_nothing() {
    let mut server = Server::established_leader(3);
    server.step(add(4));

    // n4 stays silent, but entries are still committed.
    server.propose();
    server.sync();
    server.receive_ack(2, 3);
    assert_eq!(server.node.commit_index(), Some(index(3)));
    assert!(server.node.config().is_learner(NodeId(4)));

    // Other changes can go ahead too.
    assert_eq!(server.step(add(5)).change, proposed_at(2, 4));
    server.sync();
    server.receive_ack(2, 4);

    // That includes removing n4 again.
    let removal = server.step(remove(4));
    assert_eq!(removal.change, proposed_at(2, 5));
    assert!(!server.node.config().contains(NodeId(4)));
}

/// Thesis 4.2.2: a server that's being removed can start elections until the removal is committed,
/// because it may have the most up-to-date log. Its own vote doesn't count.
#[test]
fn a_departing_server_can_campaign_until_its_removal_is_committed() {
    // n3 has an uncommitted configuration in which only n1 and n2 are voters.
    let mut server = Server::new(3, 3, 2, &[2]);
    server.receive(1, 2, append_config(config(2), Some(position(2, 1))));
    server.sync();

    // It needs both of their pre-votes.
    server.at(500).time_out();
    server.receive(1, 2, Message::PreVoteResponse { vote_granted: true });
    assert_eq!(server.term(), 2, "one of two");
    server.receive(2, 2, Message::PreVoteResponse { vote_granted: true });
    assert_eq!(server.term(), 3);

    // It needs both of their real votes as well.
    server.sync();
    server.receive(1, 3, Message::RequestVoteResponse { vote_granted: true });
    assert_eq!((server.node.is_leader(), server.node.tally()), (false, Some((1, 2))));

    // Once it learns that its removal is committed, it stops starting elections.
    server.receive(1, 3, heartbeat(position(2, 2), Some(2)));
    assert_eq!(server.node.election_timer(), None, "it is gone");
}

/// A change that's in progress can't be started again, even if it's only waiting for a learner to
/// catch up.
#[test]
fn repeating_a_change_in_progress_is_rejected() {
    let mut server = Server::established_leader(3);
    server.step(add(4));
    server.sync();
    server.receive_ack(2, 2);
    assert_eq!(server.node.commit_index(), Some(index(2)), "it waits for 4 to catch up");

    assert_eq!(server.step(add(4)).change, Some(Err(Refusal::ChangeInProgress)));
}

/// A change is no longer in progress once its last step is in the log. Requesting it again reports
/// that there's nothing to do, even during a leadership transfer, when the leader doesn't work on
/// changes.
#[test]
fn repeating_a_finished_change_reports_no_change() {
    // Adding a learner takes only one step.
    let mut server = Server::established_leader(3);
    assert_eq!(server.step(add_learner(4)).change, proposed_at(2, 2));
    assert_eq!(server.node.goals(), []);

    // That step is committed during a transfer.
    server.step(Input::Transfer(NodeId(3)));
    server.sync();
    server.receive_ack(2, 2);
    assert_eq!(server.node.commit_index(), Some(index(2)));

    assert_eq!(server.step(add_learner(4)).change, Some(Err(Refusal::NoChange)));
}

/// A cluster has to keep at least one voter, or it could never decide anything again.
#[test]
fn the_last_voter_cannot_be_removed() {
    let mut server = Server::elected(1, 1, &[]);
    server.sync();

    assert_eq!(server.step(remove(1)).change, Some(Err(Refusal::LastServer)));

    // Learners can still come and go.
    assert_eq!(server.step(add_learner(2)).change, proposed_at(2, 2));
    server.sync();
    assert_eq!(server.step(remove(2)).change, proposed_at(2, 3), "a learner may go");
}

/// Returns the leader of three voters after it has accepted a request to add n4. So far, n4 is a
/// learner that hasn't responded.
fn leader_with_a_learner() -> Server {
    let mut server = Server::established_leader(3);
    assert_eq!(server.step(add(4)).change, proposed_at(2, 2));
    server.sync();
    server.receive_ack(2, 2);
    assert_eq!(server.node.commit_index(), Some(index(2)));
    server
}

/// Thesis 3.10 and chapter 4: a change that's rejected during a leadership transfer is forgotten,
/// rather than carried out when the transfer ends.
#[test]
fn a_change_rejected_during_a_transfer_is_not_applied_later() {
    for is_learner in [false, true] {
        let mut server = Server::established_leader(3);
        if is_learner {
            server.step(add_learner(4));
            server.sync();
            server.receive_ack(2, 2);
        }
        let original_config = server.node.config().clone();

        // The leader won't add n4 while it's transferring leadership.
        server.at(10).step(Input::Transfer(NodeId(3)));
        let rejected = Some(Err(Refusal::Transferring { to: NodeId(3) }));
        assert_eq!(server.step(add(4)).change, rejected);

        // The transfer times out. n2's response keeps the leader from stepping down.
        server.at(200).receive_ack(2, 1);
        server.at(310).step(Input::Tick);
        assert!(server.node.is_leader() && server.node.transfer().is_none(), "it is given up");

        // No matter what n2 and n4 acknowledge now, n4 isn't added.
        for (follower, match_index) in [(2, 2), (4, 2), (2, 3), (4, 3)] {
            server.receive_ack(follower, match_index);
        }
        assert_eq!(
            server.node.config(),
            &original_config,
            "the learner is there already: {is_learner}"
        );
    }
}

/// Thesis 4.2.1: an accepted change is completed even if other changes are rejected in the
/// meantime.
#[test]
fn a_rejected_change_does_not_cancel_an_accepted_one() {
    // Each case says whether a transfer is in progress, what to request, and why it's rejected.
    let cases: [(bool, Input, Refusal); 4] = [
        (true, remove(2), Refusal::Transferring { to: NodeId(3) }),
        (true, add_learner(5), Refusal::Transferring { to: NodeId(3) }),
        (false, remove(9), Refusal::NoChange),
        (false, add(3), Refusal::NoChange),
    ];

    for (during_transfer, change, refusal) in cases {
        let mut server = leader_with_a_learner();
        if during_transfer {
            server.at(10).step(Input::Transfer(NodeId(3)));
        }
        assert_eq!(server.step(change.clone()).change, Some(Err(refusal)), "{change:?}");

        // After any transfer has timed out, n4 catches up and becomes a voter as planned.
        server.at(200).receive_ack(2, 2);
        server.at(310).step(Input::Tick);
        server.receive_ack(4, 2);
        assert_eq!(server.node.config(), &config(4), "{change:?}");
    }
}

/// Thesis 4.2.1: a request to promote a learner that's behind is accepted, and is carried out
/// automatically when the learner catches up.
#[test]
fn a_promotion_waits_for_the_learner_to_catch_up() {
    let mut server = Server::established_leader(3);
    server.step(add_learner(4));
    server.sync();
    server.receive_ack(2, 2);

    let progress = server.step(add(4)).change;
    assert_eq!(progress, Some(Ok(ChangeProgress::CatchingUp(NodeId(4)))));

    server.receive_ack(4, 2);
    assert_eq!(server.node.config(), &config(4));
}

/// A new change doesn't cancel an earlier one that it's compatible with. Here, both n4 and n5 end
/// up as voters.
#[test]
fn compatible_changes_all_complete() {
    let mut server = leader_with_a_learner();
    let mut last_index = 2;

    // Commits the next entry, using the leader's copy and those of `followers`.
    let mut commit_next = |server: &mut Server, followers: &[u32]| {
        last_index += 1;
        server.sync();
        for follower in followers {
            server.receive_ack(*follower, last_index);
        }
        assert_eq!(server.node.commit_index(), Some(index(last_index)));
    };

    // n5 joins as a learner while n4 is still catching up.
    assert_eq!(server.step(add(5)).change, proposed_at(2, 3));
    commit_next(&mut server, &[2, 3]);
    assert_eq!(server.node.config(), &config(3).with_learners([4, 5].map(NodeId)));

    // n5 catches up first, so it's promoted first.
    server.receive_ack(5, 3);
    assert!(server.node.config().is_voter(NodeId(5)), "4 no longer blocks it");
    commit_next(&mut server, &[2, 5]);

    // Then n4 catches up too.
    server.receive_ack(4, 4);
    assert_eq!(server.node.config(), &config(5));
    commit_next(&mut server, &[2, 5]);
    assert_eq!(server.step(add(4)).change, Some(Err(Refusal::NoChange)), "all is done");
}

/// When two changes conflict, the leader carries out the later one and reports that it has
/// abandoned the earlier one.
#[test]
fn a_conflicting_change_cancels_the_earlier_one() {
    for by in [Change::Remove(NodeId(4)), Change::Members([1, 2].map(NodeId).to_vec())] {
        let mut server = leader_with_a_learner();

        // n4 is waiting to become a voter, but the new change leaves it out.
        let effects = server.step(Input::Change(by.clone()));
        assert_eq!(effects.change, proposed_at(2, 3));
        let ended = Note::ChangeEnded { ended: Change::Add(NodeId(4)), by };
        assert!(effects.notes.contains(&ended), "{:?}", effects.notes);

        // Catching up no longer gets it promoted.
        server.sync();
        server.receive_ack(2, 3);
        server.receive_ack(3, 3);
        server.receive_ack(4, 3);
        assert!(!server.node.config().is_voter(NodeId(4)), "{}", server.node.config());
    }
}

/// A client takes `NoChange` as a confirmation of the membership that it asked for, so an earlier
/// change must not undo that membership.
#[test]
fn a_request_for_the_current_membership_cancels_a_conflicting_change() {
    for by in [Change::Demote(NodeId(4)), Change::Members([1, 2, 3].map(NodeId).to_vec())] {
        let mut server = leader_with_a_learner();

        let effects = server.step(Input::Change(by.clone()));
        assert_eq!(effects.change, Some(Err(Refusal::NoChange)));
        assert_eq!(effects.notes, [Note::ChangeEnded { ended: Change::Add(NodeId(4)), by }]);

        // Catching up no longer gets n4 promoted.
        server.receive_ack(4, 2);
        assert!(server.node.config().is_learner(NodeId(4)), "{}", server.node.config());
    }
}

/// Section 6 and thesis 3.10: a leader appends nothing during a transfer. If the transfer times
/// out, it automatically moves on from the joint configuration to the new one.
#[test]
fn a_joint_change_resumes_when_a_transfer_times_out() {
    let mut server = leader_in_joint_consensus();
    server.step(Input::Transfer(NodeId(5)));

    // The joint configuration is committed, but the transfer holds up the next step.
    server.sync();
    for (follower, match_index) in [(2, 4), (4, 4)] {
        server.at(200).receive_ack(follower, match_index);
    }
    assert_eq!(server.node.commit_index(), Some(index(4)));
    assert!(server.node.config().is_joint(), "it hands over");

    // The transfer times out.
    server.at(310).step(Input::Tick);
    assert_eq!(server.node.transfer(), None);
    assert_eq!(server.node.config().voters(), [1, 4, 5].map(NodeId));
    assert!(!server.node.config().is_joint());
}

/// Thesis 4.1: overwriting a configuration entry undoes that configuration, even if the server
/// loaded it from disk at startup.
#[test]
fn truncating_a_configuration_loaded_from_disk_restores_the_previous_one() {
    // Entry 2 on the disk adds a fourth voter.
    let mut log = Log::new(None, entries(&[1]));
    log.append(Entry { term: Term(1), payload: Payload::Config(config(4)) });
    let disk = DurableState { current_term: Term(1), log, ..DurableState::default() };
    let mut server = Server::with_disk(2, 3, disk);
    assert_eq!(*server.node.config(), config(4));

    // The leader of term 2 overwrites it.
    server.receive_append(1, 2, position(1, 1), &[2]);
    assert_eq!(*server.node.config(), config(3));
}
