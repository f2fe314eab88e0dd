//! Serving reads without adding entries to the log. See section 8 of the paper and section 6.4 of
//! the thesis. The leader numbers its rounds of heartbeats, and each response says which round it
//! belongs to.

use kvorum_determinism::time::Time;
use kvorum_raft::{
    Change, Effects, Input, Message, NodeId, Note, ReadAnswer, ReadId, ReadMode, Term,
};

use crate::raft_paper::server::{Server, index, position, sent_to, time_at};

/// Returns the heartbeat round of the first AppendEntries request that was sent, if any.
fn sent_round(effects: &Effects) -> Option<u64> {
    effects.messages.iter().find_map(|sent| match &sent.message {
        Message::AppendEntries { round, .. } => Some(*round),
        _ => None,
    })
}

/// Thesis 6.4: before serving a read, a leader has to commit an entry in its own term and get
/// responses to a round of heartbeats that it sent after the read arrived.
#[test]
fn a_read_waits_for_a_commit_and_a_round_of_heartbeats() {
    let mut server = Server::elected(3, 1, &[]);

    // The read arrives before the no-op is committed.
    let id = ReadId(5);
    let effects = server.step(Input::Read(id, ReadMode::ReadIndex));
    assert_eq!((effects.reads.len(), effects.messages.len()), (0, 0), "nothing is committed yet");

    // Committing the no-op isn't enough, but it does start a new round.
    server.sync();
    let effects = server.receive_ack(2, 1);
    assert_eq!(effects.reads, [], "a round must be answered that began after the read");

    // n2's response to that round confirms the read.
    let effects = server.receive_round_ack(2, 1, sent_round(&effects).unwrap());
    let read_index = Some(index(1));
    assert_eq!(effects.reads, [ReadAnswer::Ready { id, read_index }]);
}

/// Thesis 6.4.1: a lease starts when the leader sent the latest round that a majority has
/// acknowledged. It's shorter than the minimum election timeout to allow for clock drift.
#[test]
fn a_lease_starts_when_the_acknowledged_heartbeat_was_sent() {
    // Round 1 goes out at 60 ms and round 2 at 120 ms, but n2 acknowledges only round 1.
    let mut server = Server::established_leader(3);
    server.at(60).step(Input::Tick);
    server.at(120).step(Input::Tick);
    server.at(130).receive_round_ack(2, 1, 1);

    // Clocks can be 10% fast or slow, so 150 ms shrinks to about 122.7 ms, counted from 60 ms.
    let lease_micros = 150_000 * 90 / 110;
    assert_eq!(server.node.lease_end(), Some(Time::from_micros(1_060_000 + lease_micros)));

    // Reads are served immediately until the lease expires.
    let read =
        |server: &mut Server, id| server.step(Input::Read(ReadId(id), ReadMode::Lease)).reads;
    let ready = ReadAnswer::Ready { id: ReadId(1), read_index: Some(index(1)) };
    assert_eq!(read(server.at(182), 1), [ready]);
    assert_eq!(read(server.at(183), 2), [], "it is over: a round is needed");
}

/// Thesis 6.4: a single round of heartbeats confirms every read that's waiting for one.
#[test]
fn one_round_of_heartbeats_confirms_all_waiting_reads() {
    let mut server = Server::elected(3, 1, &[]);
    for id in 1..=3 {
        server.step(Input::Read(ReadId(id), ReadMode::ReadIndex));
    }

    // Committing the no-op starts just one round for the three reads.
    server.sync();
    let effects = server.receive_ack(2, 1);
    assert_eq!(sent_to(&effects, 3).len(), 1);

    let effects = server.receive_round_ack(2, 1, sent_round(&effects).unwrap());
    let read_index = Some(index(1));
    assert_eq!(effects.reads, [1, 2, 3].map(|id| ReadAnswer::Ready { id: ReadId(id), read_index }));
}

/// Thesis 6.4: a read is confirmed only when a majority of the voters has responded to the round.
#[test]
fn a_read_needs_responses_from_a_majority_of_voters() {
    let mut server = Server::established_leader(5);
    server.step(Input::Change(Change::Learn(NodeId(6))));
    let id = ReadId(1);
    let round = sent_round(&server.step(Input::Read(id, ReadMode::ReadIndex))).unwrap();

    // n2 counts only once, and n6 doesn't count because it's a learner.
    for from in [2, 2, 6] {
        assert_eq!(server.receive_round_ack(from, 1, round).reads, []);
    }

    // With n3 and the leader itself, that's three of five.
    let read_index = Some(index(1));
    assert_eq!(server.receive_round_ack(3, 1, round).reads, [ReadAnswer::Ready { id, read_index }]);
}

/// Thesis 6.4: a read has to see everything that was committed when it arrived, but it doesn't have
/// to wait for later commits.
#[test]
fn the_read_index_is_the_commit_index_when_the_read_arrived() {
    let mut server = Server::established_leader(3);
    let id = ReadId(1);
    let round = sent_round(&server.step(Input::Read(id, ReadMode::ReadIndex))).unwrap();

    // Entry 2 is committed while the read is waiting.
    server.propose();
    server.sync();
    assert_eq!(server.receive_ack(2, 2).reads, []);
    assert_eq!(server.node.commit_index(), Some(index(2)));

    // The read index is still 1.
    let read_index = Some(index(1));
    assert_eq!(server.receive_round_ack(3, 1, round).reads, [ReadAnswer::Ready { id, read_index }]);
}

/// Thesis 6.4.1: a new leader has no lease until a majority responds, and it can't use the lease
/// until it has committed an entry in its own term.
#[test]
fn a_new_leader_cannot_serve_lease_reads_right_away() {
    let mut server = Server::elected(3, 1, &[1]);
    assert_eq!(server.node.lease_end(), None);
    assert_eq!(server.step(Input::Read(ReadId(1), ReadMode::Lease)).reads, []);

    // n2's response gives it a lease, but the no-op at index 2 isn't committed yet.
    assert_eq!(server.receive_ack(2, 2).reads, [], "the no-op is not on its own disk");
    assert_eq!(server.node.lease_end(), Some(time_at(1) + server.node.settings().lease()));

    // Saving its own copy commits the no-op and releases the read.
    let ready = ReadAnswer::Ready { id: ReadId(1), read_index: Some(index(2)) };
    assert_eq!(server.sync().reads, [ready]);
}

/// Thesis 6.4 and 6.4.1: only responses to requests from the current term prove that a server is
/// still the leader. The rejection of an older request carries the current term too, so the leader
/// mustn't be fooled by it.
#[test]
fn a_response_to_a_request_from_an_earlier_term_confirms_no_read() {
    // n1, the leader of term 2, is deposed and then wins term 4.
    let mut leader = Server::established_leader(3);
    leader.at(500).receive(3, 3, Message::RequestVoteResponse { vote_granted: false });
    leader.win_election();
    leader.sync();
    leader.receive_ack(3, 2);
    assert_eq!(leader.node.commit_index(), Some(index(2)));

    // A read starts waiting for confirmation.
    let read = |server: &mut Server, mode| server.step(Input::Read(ReadId(1), mode)).reads;
    assert_eq!(read(&mut leader, ReadMode::ReadIndex), []);

    // Round 300 from term 2 finally reaches n2, which is in term 4 and rejects it.
    let mut follower = Server::new(2, 3, 4, &[2]);
    let prev = Some(position(2, 1));
    let entries = Vec::new();
    let delayed_request = Message::AppendEntries { prev, entries, leader_commit: None, round: 300 };
    let rejection = follower.receive(1, 2, delayed_request).messages.remove(0);
    assert_eq!(rejection.term, Term(4), "enough for an old leader to step down");

    // The rejection doesn't confirm any read or extend the lease.
    let original_lease_end = leader.node.lease_end();
    let effects = leader.at(520).receive(2, 4, rejection.message);
    assert_eq!((effects.reads, leader.node.lease_end()), (Vec::new(), original_lease_end));
    assert_eq!(read(&mut leader, ReadMode::ReadIndex), [], "nor a read that comes later");

    // A response to round 1 of this term does confirm a read.
    assert_eq!(leader.receive_round_ack(3, 2, 1).reads.len(), 1, "but this does");
}

/// Thesis 6.4: no correct follower can respond to a round that hasn't started. The leader ignores
/// such a response entirely, so it can't confirm a read, now or later.
#[test]
fn a_response_to_a_future_round_is_ignored() {
    let mut server = Server::established_leader(3);
    let begun = sent_round(&server.at(60).step(Input::Tick)).unwrap();
    let original_lease_end = server.node.lease_end();

    // Both kinds of response claim to belong to round 99.
    let last = position(2, 1);
    let forged = Message::InstallSnapshotResponse { last, received: 0, installed: true, round: 99 };
    let ignored = Note::IgnoredAnswer { from: NodeId(2), round: 99, begun };
    for effects in [server.receive_round_ack(2, 1, 99), server.receive(2, 2, forged)] {
        assert_eq!(effects.notes, std::slice::from_ref(&ignored));
    }
    assert_eq!(server.node.lease_end(), original_lease_end);

    // A later read still has to wait for a real response.
    let id = ReadId(1);
    let read_effects = server.step(Input::Read(id, ReadMode::ReadIndex));
    assert_eq!(read_effects.reads, []);
    let ready = ReadAnswer::Ready { id, read_index: Some(index(1)) };
    assert_eq!(server.receive_round_ack(2, 1, sent_round(&read_effects).unwrap()).reads, [ready]);
}

/// Section 8: with `ReadMode::Leader`, the leader serves a read without checking that it's still
/// the leader. The paper warns that the result may be stale, but clients can choose it.
#[test]
fn an_unconfirmed_leader_read_is_served_immediately() {
    let mut server = Server::established_leader(3);
    let id = ReadId(1);

    let effects = server.step(Input::Read(id, ReadMode::Leader));

    assert_eq!(effects.reads, [ReadAnswer::Ready { id, read_index: Some(index(1)) }]);
    assert_eq!(effects.messages, []);
}

/// Thesis 6.4.1: a follower denies votes for the election timeout that it had when it received the
/// heartbeat, so raising the timeout lengthens only the leases from later rounds.
#[test]
fn a_longer_election_timeout_does_not_stretch_a_lease() {
    let mut server = Server::established_leader(3);
    let short_lease = server.node.settings().lease();
    server.at(60).step(Input::Tick);
    server.at(70).receive_round_ack(2, 1, 1);
    server.at(120).step(Input::Tick);

    for millis in [1_000, 2_000] {
        server.set_election_timeout(millis);
        assert_eq!(server.node.lease_end(), Some(time_at(60) + short_lease));
    }

    // Round 2 was sent before the change, even though it's acknowledged afterward.
    server.at(130).receive_round_ack(2, 1, 2);
    assert_eq!(server.node.lease_end(), Some(time_at(120) + short_lease));

    server.at(180).step(Input::Tick);
    server.at(190).receive_round_ack(2, 1, 3);
    assert_eq!(server.node.lease_end(), Some(time_at(180) + server.node.settings().lease()));
}
