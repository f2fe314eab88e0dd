//! Interaction with clients: finding the leader and executing each request exactly once. See
//! section 8 of the paper and sections 6.2 and 6.3 of the thesis.

use kvorum_raft::store::{
    ClientId, Command, Key, Outcome, Request, Seq, SessionId, Stamp, Store, Value,
};
use kvorum_raft::{Data, Input, NodeId, ReadAnswer, ReadId, ReadMode, Refusal, Settings};

use crate::raft_paper::server::{Server, position, request_vote};

/// Thesis 6.2: a leader that doesn't hear from a majority steps down and rejects its pending reads,
/// so that clients can look for the new leader.
#[test]
fn a_leader_that_cannot_reach_a_majority_steps_down() {
    let mut server = Server::elected(3, 1, &[]);
    server.at(5).step(Input::Read(ReadId(1), ReadMode::ReadIndex));

    // Nobody responds, but the leader waits for a full election timeout.
    let timeout_ms = Settings::default().election_timeout_max.as_micros() / 1_000;
    server.at(timeout_ms).step(Input::Tick);
    assert!(server.node.is_leader());

    // At a heartbeat after that, it gives up.
    let effects = server.at(timeout_ms + 100).step(Input::Tick);
    assert!(!server.node.is_leader());
    assert_eq!(effects.reads, [ReadAnswer::NotLeader { id: ReadId(1), leader: None }]);
}

/// Thesis 6.2: a follower redirects both reads and writes to the leader, and a deposed leader
/// rejects its pending reads.
#[test]
fn only_the_leader_serves_clients() {
    let mut server = Server::new(1, 3, 1, &[]);
    server.receive_append(2, 1, None, &[1]);

    // n1 follows n2, so that's where it sends a read...
    let id = ReadId(1);
    let effects = server.step(Input::Read(id, ReadMode::ReadIndex));
    assert_eq!(effects.reads, [ReadAnswer::NotLeader { id, leader: Some(NodeId(2)) }]);

    // ...and a write.
    let effects = server.step(Input::Propose(Data::new(*b"x")));
    let refusal = Refusal::NotLeader { leader: Some(NodeId(2)) };
    assert_eq!(effects.proposed, Some(Err(refusal)));

    // This time n1 is the leader, and has a read waiting for confirmation.
    let mut server = Server::elected(3, 1, &[]);
    server.step(Input::Read(id, ReadMode::ReadIndex));

    // A message from term 9 deposes it.
    let effects = server.receive_append(3, 9, None, &[9]);
    assert_eq!(effects.reads, [ReadAnswer::NotLeader { id, leader: None }]);
}

/// Thesis 6.2: a follower forgets a leader that may be gone. Otherwise, clients could be redirected
/// in circles.
#[test]
fn clients_are_not_redirected_to_a_former_leader() {
    let no_known_leader = Some(Err(Refusal::NotLeader { leader: None }));

    // n1 follows n2 until its election timer expires.
    let mut server = Server::new(1, 3, 1, &[]);
    server.receive_append(2, 1, None, &[1]);
    server.at(500).step(Input::Tick);
    assert_eq!(server.propose().proposed, no_known_leader, "its timeout has passed");

    // n1 follows n2 until n3 starts a new term.
    let mut server = Server::new(1, 3, 1, &[]);
    server.receive_append(2, 1, None, &[1]);
    server.at(500).receive(3, 2, request_vote(position(1, 1)));
    assert_eq!(server.propose().proposed, no_known_leader, "another term has begun");
}

/// Builds the request with sequence number `seq` in `client`'s session.
fn request(client: u32, seq: u64, command: &Command) -> Request {
    Request {
        session: SessionId { client: ClientId(client), opened: 0 },
        seq: Seq(seq),
        known_below: Seq(0),
        stamp: Stamp::default(),
        command: command.clone(),
    }
}

/// The only key that these tests use.
fn key() -> Key {
    Key::new("k").expect("a key")
}

fn value(text: &str) -> Value {
    Value::new(text).expect("a value")
}

/// Builds a compare-and-swap command that changes the value from `old` to `new`.
fn cas(old: &str, new: &str) -> Command {
    Command::Cas { key: key(), old: value(old), new: value(new) }
}

fn set(new: &str) -> Command {
    Command::Set { key: key(), value: value(new) }
}

/// Section 8 and thesis 6.3: a retried request isn't executed again. It gets its original result,
/// no matter what has happened since. `Store::apply` returns the result and whether it executed the
/// request.
#[test]
fn a_retried_request_gets_its_original_result() {
    // Client 1 changes the value from "a" to "b".
    let mut store = Store::new();
    store.apply(&request(1, 1, &set("a")));
    let applied = store.apply(&request(1, 2, &cas("a", "b")));
    assert_eq!((applied.outcome, applied.was_executed), (Outcome::Written, true));

    // Client 2 changes it back, so the compare-and-swap would succeed if it ran again.
    store.apply(&request(2, 1, &set("a")));

    // Client 1 retries, and the value stays "a".
    let applied = store.apply(&request(1, 2, &cas("a", "b")));
    assert_eq!((applied.outcome, applied.was_executed), (Outcome::Written, false));
    assert_eq!(store.get(&key()), Some(&value("a")));
}

/// Thesis 6.3: a client can have several requests pending, and they can arrive in any order. Each
/// client has its own sequence numbers.
#[test]
fn requests_in_a_session_can_arrive_in_any_order() {
    let mut store = Store::new();

    // Each request is executed the first time it arrives, but not the second.
    for (client, seq) in [(1, 2), (1, 1), (2, 1)] {
        assert!(store.apply(&request(client, seq, &set("a"))).was_executed, "c{client} {seq}");
        assert!(
            !store.apply(&request(client, seq, &set("a"))).was_executed,
            "c{client} {seq} again"
        );
    }
}

/// Thesis 6.3: sessions are part of the replicated state, so a server that starts from a snapshot
/// handles retries just like one that applied the whole log.
#[test]
fn sessions_survive_a_snapshot() {
    // The third and fifth requests are retries.
    let log = [
        request(1, 1, &set("a")),
        request(2, 1, &cas("a", "b")),
        request(1, 1, &set("a")),
        request(2, 2, &cas("a", "c")),
        request(2, 1, &cas("a", "b")),
    ];

    let mut reference = Store::new();
    let expected_results = log.each_ref().map(|request| reference.apply(request));

    // Try taking the snapshot at every point in the log.
    for snapshot_len in 0..log.len() {
        let mut replica = Store::new();
        for request in &log[..snapshot_len] {
            replica.apply(request);
        }
        let mut replica = Store::restore(&replica.snapshot(true)).unwrap();

        let results: Vec<_> =
            log[snapshot_len..].iter().map(|request| replica.apply(request)).collect();
        assert_eq!(results, expected_results[snapshot_len..], "after a snapshot of {snapshot_len}");
        assert_eq!(replica.digest(), reference.digest(), "after a snapshot of {snapshot_len}");
    }
}
