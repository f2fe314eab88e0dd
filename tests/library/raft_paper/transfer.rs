//! Leadership transfer. See section 3.10 of the thesis.

use kvorum_raft::{
    Change, ChangeProgress, Data, Effects, Input, Message, NodeId, Note, Refusal, Term, TransferEnd,
};

use crate::raft_paper::server::{Server, heartbeat, position, sent_to, vote_response};

/// Thesis 3.10: a follower normally ignores candidates while it has a working leader, but not a
/// candidate that the leader asked to take over.
#[test]
fn a_follower_votes_for_a_transfer_target_despite_having_a_leader() {
    let mut server = Server::new(2, 3, 2, &[2]);
    server.at(0).receive(1, 2, heartbeat(None, None));

    let request = Message::RequestVote { last: Some(position(9, 9)), transfer: true };
    server.at(1).receive(3, 3, request);
    assert_eq!(server.node.voted_for(), Some(NodeId(3)));
}

/// Thesis 3.10: the leader brings the target's log up to date before telling it to start an
/// election, and accepts no proposals in the meantime.
#[test]
fn a_leader_sends_timeout_now_once_the_target_is_up_to_date() {
    let mut server = Server::established_leader(3);
    server.propose();

    // n3 hasn't acknowledged entry 2 yet.
    let effects = server.step(Input::Transfer(NodeId(3)));
    assert_eq!(effects.transfer, Some(Ok(())));
    assert!(!sent_to(&effects, 3).contains(&&Message::TimeoutNow), "it lacks entry 2");

    let rejected = Some(Err(Refusal::Transferring { to: NodeId(3) }));
    assert_eq!(server.propose().proposed, rejected);

    // As soon as it does, it gets TimeoutNow.
    assert!(sent_to(&server.receive_ack(3, 2), 3).contains(&&Message::TimeoutNow));
}

/// Thesis 3.10 and section 7 of the paper: a snapshot alone can bring the target up to date.
#[test]
fn a_transfer_target_can_catch_up_from_a_snapshot() {
    // The leader compacts its whole log before n3 has acknowledged anything.
    let mut server = Server::elected(3, 1, &[]);
    server.sync();
    server.receive_ack(2, 1);
    server.apply_committed();
    server.step(Input::Snapshot { data: Data::new(*b"the whole store"), keep: 0 });

    let effects = server.step(transfer_to(3));
    assert!(matches!(sent_to(&effects, 3)[..], [Message::InstallSnapshot { done: true, .. }]));

    // Receiving all 15 bytes isn't enough. n3 has to install the snapshot too.
    let last = position(2, 1);
    let response =
        |installed| Message::InstallSnapshotResponse { last, received: 15, installed, round: 0 };
    assert!(!sent_to(&server.receive(3, 2, response(false)), 3).contains(&&Message::TimeoutNow));
    assert!(sent_to(&server.receive(3, 2, response(true)), 3).contains(&&Message::TimeoutNow));
}

/// Thesis 3.10: if the target doesn't take over within an election timeout, the leader resumes
/// accepting proposals.
#[test]
fn a_transfer_that_takes_too_long_is_aborted() {
    let mut server = Server::established_leader(3);
    server.at(3).step(Input::Transfer(NodeId(3)));

    // n2's response keeps the leader in office until the transfer times out after 300 ms.
    server.at(200).receive_ack(2, 1);
    server.at(303).step(Input::Tick);
    assert_eq!(server.node.transfer(), None);
    assert!(matches!(server.at(304).propose().proposed, Some(Ok(_))));

    // The target could still act on a delayed TimeoutNow, so a lease wouldn't be safe.
    assert_eq!(server.node.lease_end(), None, "but the target may be elected at any time");
}

/// Thesis 3.10: a server that receives TimeoutNow skips the pre-vote and immediately starts an
/// election in a new term.
#[test]
fn timeout_now_starts_an_election_immediately() {
    let mut server = Server::new(2, 3, 2, &[2]);
    server.receive(1, 2, Message::TimeoutNow);
    assert_eq!((server.node.current_term(), server.node.voted_for()), (Term(3), Some(NodeId(2))));

    // A TimeoutNow from an earlier term has no effect.
    let stale_effects = Server::new(2, 3, 2, &[2]).receive(1, 1, Message::TimeoutNow);
    assert!(stale_effects.write.is_none(), "an old one is ignored");
}

/// Thesis 3.10: the old leader steps down as soon as the target requests its vote, even though it's
/// still in contact with a majority.
#[test]
fn the_old_leader_steps_down_and_votes_for_the_target() {
    let mut server = Server::established_leader(3);
    server.step(Input::Transfer(NodeId(3)));

    let request = Message::RequestVote { last: Some(position(2, 1)), transfer: true };
    server.receive(3, 3, request);

    assert!(!server.node.is_leader());
    assert_eq!(vote_response(&server.sync()), Some(true));
}

/// Thesis 3.10: only a voter can take over as leader.
#[test]
fn leadership_cannot_be_transferred_to_a_learner() {
    // The leader won't start a transfer to a learner.
    let mut server = Server::established_leader(3);
    server.step(Input::Change(Change::Learn(NodeId(4))));
    let rejected = server.step(Input::Transfer(NodeId(4))).transfer;
    assert_eq!(rejected, Some(Err(Refusal::NotVoter(NodeId(4)))));

    // A server that isn't a voter ignores TimeoutNow.
    let mut learner = Server::new(4, 3, 2, &[2]);
    learner.receive(1, 2, Message::TimeoutNow);
    assert_eq!(learner.term(), 2);
}

fn transfer_to(id: u32) -> Input {
    Input::Transfer(NodeId(id))
}

/// Returns the target of the transfer that ended in this step, if any, and the reason it ended.
fn ended_transfer(effects: &Effects) -> Option<(NodeId, TransferEnd)> {
    effects.notes.iter().find_map(|note| match note {
        Note::TransferEnded { to, why } => Some((*to, *why)),
        _ => None,
    })
}

/// Thesis 3.10: a transfer times out after one election timeout, no matter how often it's requested
/// again. A transfer to a different server replaces it and gets its own timeout.
#[test]
fn repeating_a_transfer_does_not_extend_its_timeout() {
    let mut server = Server::established_leader(3);
    server.at(3).step(transfer_to(3));

    // The second request is accepted, but the transfer still ends 300 ms after the first.
    let repeated = server.at(200).step(transfer_to(3));
    assert_eq!((repeated.transfer, ended_transfer(&repeated)), (Some(Ok(())), None));
    server.receive_ack(2, 1);
    let effects = server.at(303).step(Input::Tick);
    assert_eq!(ended_transfer(&effects), Some((NodeId(3), TransferEnd::TooLate)));
    assert!(matches!(server.propose().proposed, Some(Ok(_))));

    // Choosing a different target ends the transfer in progress.
    server.at(400).step(transfer_to(3));
    let effects = server.at(450).step(transfer_to(2));
    assert_eq!(
        ended_transfer(&effects),
        Some((NodeId(3), TransferEnd::Replaced { by: NodeId(2) }))
    );
    assert_eq!(server.node.transfer().map(|transfer| transfer.to), Some(NodeId(2)));
}

/// Thesis 3.10: a transfer to the leader itself cancels the transfer in progress. If there isn't
/// one, there's nothing to do.
#[test]
fn a_transfer_to_the_leader_itself_cancels_the_current_transfer() {
    let mut server = Server::established_leader(3);
    assert_eq!(server.step(transfer_to(1)).transfer, Some(Err(Refusal::NoChange)));

    // Canceling a transfer to n3 lets the leader accept proposals again.
    server.step(transfer_to(3));
    let effects = server.step(transfer_to(1));
    let canceled = Some((NodeId(3), TransferEnd::Recalled));
    assert_eq!((effects.transfer, ended_transfer(&effects)), (Some(Ok(())), canceled));
    assert!(matches!(server.propose().proposed, Some(Ok(_))));

    // n3 has already been sent TimeoutNow, so a lease wouldn't be safe.
    assert_eq!(server.node.lease_end(), None, "3 was asked to stand already, and may do it");
}

/// Thesis 3.10: a membership change that was held up by a transfer continues if the leader stays in
/// office.
#[test]
fn a_membership_change_resumes_when_a_transfer_is_canceled() {
    let mut server = Server::established_leader(3);
    server.step(Input::Change(Change::Add(NodeId(4))));
    server.sync();
    server.receive_ack(2, 2);

    // n4 catches up during a transfer, so its promotion has to wait.
    server.step(transfer_to(3));
    server.receive_ack(4, 2);
    assert!(!server.node.config().is_voter(NodeId(4)), "it waits");

    // Canceling the transfer lets it go ahead.
    server.step(transfer_to(1));
    assert!(server.node.config().is_voter(NodeId(4)));
}

/// Thesis 3.10 and chapter 4: a change that takes away the target's vote ends the transfer instead
/// of waiting for it.
#[test]
fn a_transfer_ends_when_its_target_stops_being_a_voter() {
    let members_without_n3 = Change::Members([1, 2].map(NodeId).to_vec());
    for change in [Change::Remove(NodeId(3)), Change::Demote(NodeId(3)), members_without_n3] {
        let mut server = Server::established_leader(3);
        server.step(transfer_to(3));

        let effects = server.step(Input::Change(change.clone()));
        assert_eq!(effects.change, Some(Ok(ChangeProgress::Proposed(position(2, 2)))), "{change}");
        assert_eq!(ended_transfer(&effects), Some((NodeId(3), TransferEnd::LosesVote)), "{change}");
        assert_eq!(server.node.transfer(), None, "{change}");
    }

    // A change that's rejected leaves the transfer alone.
    let mut server = Server::established_leader(3);
    server.step(transfer_to(3));
    let effects = server.step(Input::Change(Change::Remove(NodeId(9))));
    assert_eq!(effects.change, Some(Err(Refusal::NoChange)), "what is refused ends nothing");
    assert_eq!(server.node.transfer().map(|transfer| transfer.to), Some(NodeId(3)));
}

/// Section 6 of the paper and thesis 3.10: in a joint configuration, leadership can't be
/// transferred to a server that's only one of the old voters.
#[test]
fn leadership_cannot_be_transferred_to_a_departing_voter() {
    // n4 and n5 join as learners and catch up.
    let mut server = Server::established_leader(3);
    for (id, match_index) in [(4, 2), (5, 3)] {
        server.step(Input::Change(Change::Learn(NodeId(id))));
        server.sync();
        for follower in [2, 3, id] {
            server.receive_ack(follower, match_index);
        }
    }
    server.receive_ack(4, 3);

    // The leader starts replacing n2 and n3 with them.
    server.step(Input::Change(Change::Members([1, 4, 5].map(NodeId).to_vec())));
    assert!(server.node.config().is_joint());

    assert_eq!(server.step(transfer_to(3)).transfer, Some(Err(Refusal::NotVoter(NodeId(3)))));
    assert_eq!(server.step(transfer_to(4)).transfer, Some(Ok(())));
}
