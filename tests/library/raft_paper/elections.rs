//! Terms, elections, and election timers. See sections 5.1, 5.2, 5.4.1, and 5.6 of the paper.

use std::collections::BTreeSet;

use kvorum_determinism::rng::Rng;
use kvorum_determinism::time::Time;
use kvorum_raft::{
    AppendResult, Config, Data, DurableState, Input, Message, MessageKind, Node, NodeId, Role,
    Rule, Settings, Snapshot, Term,
};

use crate::raft_paper::server::{
    Server, append_result, config, entries, index, position, request_vote, sent_kinds, time_at,
    vote_response,
};

/// Section 5.1: a leader that sees a higher term adopts it and becomes a follower. It then passes
/// that term on to any outdated leader that contacts it.
#[test]
fn a_leader_steps_down_when_it_sees_a_higher_term() {
    let mut server = Server::elected(3, 1, &[]);

    // A response from term 9 makes it step down and save the new term.
    let effects = server.receive(2, 9, Message::RequestVoteResponse { vote_granted: false });
    assert!(matches!(server.node.role(), Role::Follower { leader: None }));
    assert_eq!(server.node.current_term(), Term(9));
    assert_eq!(
        effects.write.map(|write| (write.current_term, write.voted_for)),
        Some((Term(9), None))
    );

    // It rejects entries from term 2, and its response carries term 9.
    let effects = server.receive_append(3, 2, None, &[2]);
    assert_eq!(append_result(&effects), Some(AppendResult::Outdated), "an old leader");
    assert_eq!(effects.messages[0].term, Term(9));
}

/// Section 5.2: a candidate increments its term, votes for itself, and requests votes from the
/// others. The requests wait until its own vote is on disk.
#[test]
fn a_candidate_saves_its_own_vote_before_requesting_others() {
    let mut server = Server::new(1, 3, 4, &[1, 4]);
    server.time_out();

    // Winning the pre-vote starts term 5. The candidate begins a write, but sends nothing yet.
    let effects = server.receive(2, 4, Message::PreVoteResponse { vote_granted: true });
    assert_eq!(sent_kinds(&effects), []);
    let write = effects.write.unwrap();
    assert_eq!((write.current_term, write.voted_for), (Term(5), Some(NodeId(1))));

    // When the write finishes, the requests go out with the position of its last entry.
    let effects = server.sync();
    let request_kind = MessageKind::RequestVote;
    assert_eq!(sent_kinds(&effects), [(2, request_kind), (3, request_kind)]);
    assert!(effects.messages.iter().all(|sent| sent.message == request_vote(position(4, 2))));
}

/// Section 5.2: a server votes for at most one candidate per term, on a first-come-first-served
/// basis.
#[test]
fn a_server_votes_for_one_candidate_per_term() {
    let mut server = Server::new(1, 3, 1, &[]);

    // n2 asks first, and gets the vote as soon as it's on disk.
    let effects = server.receive(2, 2, request_vote(None));
    assert_eq!(vote_response(&effects), None, "not before it is on disk");
    assert_eq!(vote_response(&server.sync()), Some(true));

    // From then on, only n2 can get a vote in term 2, and nobody can get one in term 1.
    assert_eq!(vote_response(&server.receive(3, 2, request_vote(None))), Some(false));
    assert_eq!(vote_response(&server.receive(2, 2, request_vote(None))), Some(true), "asked again");
    assert_eq!(
        vote_response(&server.receive(3, 1, request_vote(None))),
        Some(false),
        "an old term"
    );
}

/// If the term changes while a vote is waiting for the disk, that vote is never sent.
#[test]
fn an_unsent_vote_is_dropped_when_the_term_changes() {
    let mut server = Server::new(1, 3, 1, &[]);

    // n3 starts term 3 before the vote for n2 in term 2 is on disk.
    server.receive(2, 2, request_vote(None));
    server.receive(3, 3, request_vote(None));
    let effects = server.sync();

    // The only response goes to n3, in term 3.
    let responses: Vec<_> = effects.messages.iter().map(|sent| (sent.to.0, sent.term.0)).collect();
    assert_eq!(responses, [(3, 3)]);
}

/// Section 5.4.1, the election restriction: a server denies its vote to a candidate whose log is
/// less up to date than its own.
#[test]
fn a_candidate_needs_an_up_to_date_log_to_get_a_vote() {
    // The voter's last entry is from term 2, at index 3. `last` is the candidate's last entry.
    let grants_vote_to = |last| {
        let mut server = Server::new(1, 3, 3, &[1, 2, 2]);
        let effects = server.receive(2, 4, Message::RequestVote { last, transfer: false });
        vote_response(&effects).unwrap_or_else(|| vote_response(&server.sync()).unwrap())
    };

    // The terms of the last entries are compared first, and then the lengths of the logs.
    assert!(grants_vote_to(Some(position(2, 3))), "equal");
    assert!(grants_vote_to(Some(position(3, 1))), "a later term wins over a longer log");
    assert!(grants_vote_to(Some(position(2, 4))), "longer");

    assert!(!grants_vote_to(Some(position(2, 2))), "shorter");
    assert!(!grants_vote_to(Some(position(1, 9))), "an older term, however long");
    assert!(!grants_vote_to(None));
}

/// A new server with an empty disk doesn't belong to any configuration yet, so it has no election
/// timer and waits for a leader to contact it.
#[test]
fn a_server_without_a_configuration_never_starts_an_election() {
    let empty_disk = DurableState::default();
    let rng = Rng::new(1, 1);
    let started_at = Time::ZERO;
    let mut node =
        Node::start(NodeId(9), Settings::default(), Config::default(), empty_disk, rng, started_at);

    assert_eq!(node.deadline(), None);
    assert!(!node.expire_election_timer(time_at(1)));
}

/// In a cluster of one, the server is a majority by itself, so it only ever waits for its disk.
#[test]
fn a_single_server_elects_itself_and_commits_alone() {
    let mut server = Server::new(1, 1, 0, &[]);

    // It becomes leader once its vote is on disk.
    server.time_out();
    assert!(!server.node.is_leader());
    server.sync();
    assert!(server.node.is_leader());

    // It commits its no-op once that's on disk.
    server.sync();
    assert_eq!(server.node.commit_index(), Some(index(1)));
}

/// Builds a message of the given kind that would have an effect if its term were current.
fn sample_message(kind: MessageKind) -> Message {
    let snapshot = Snapshot::new(position(9, 9), config(3), Data::new(*b"the whole store"));
    let last = Some(position(9, 9));

    match kind {
        MessageKind::PreVote => Message::PreVote { last },
        MessageKind::PreVoteResponse => Message::PreVoteResponse { vote_granted: true },
        MessageKind::RequestVote => request_vote(last),
        MessageKind::RequestVoteResponse => Message::RequestVoteResponse { vote_granted: true },
        MessageKind::AppendEntries => {
            let leader_commit = Some(index(2));
            Message::AppendEntries {
                prev: None,
                entries: entries(&[4, 4]),
                leader_commit,
                round: 1,
            }
        }
        MessageKind::AppendEntriesResponse => {
            let result = AppendResult::Matched { match_index: Some(index(1)) };
            Message::AppendEntriesResponse { result, round: 0 }
        }
        MessageKind::InstallSnapshot => {
            let Snapshot { about, data: part } = snapshot;
            Message::InstallSnapshot { about, offset: 0, part, done: true, round: 1 }
        }
        MessageKind::InstallSnapshotResponse => {
            let last = position(1, 1);
            Message::InstallSnapshotResponse { last, received: 0, installed: true, round: 0 }
        }
        MessageKind::TimeoutNow => Message::TimeoutNow,
    }
}

/// Section 5.1 and Figure 2, rules for all servers: a server adopts a higher term from any kind of
/// message, and stops being the leader or a candidate of its old term.
#[test]
fn a_higher_term_is_adopted_from_any_message() {
    for kind in MessageKind::ALL {
        let [mut leader, mut candidate] = [(); 2].map(|()| Server::new(1, 3, 1, &[]));
        leader.win_election();
        candidate.start_election();

        for server in [&mut leader, &mut candidate] {
            // By now the leader hasn't heard from a majority for an election timeout, so it no
            // longer ignores candidates.
            let effects = server.at(200).receive(2, 9, sample_message(kind));

            // TimeoutNow also makes the server start an election in the following term.
            let expected_term = if kind == MessageKind::TimeoutNow { 10 } else { 9 };
            assert_eq!(server.term(), expected_term, "{kind}");
            assert!(server.node.tally().is_none() || kind == MessageKind::TimeoutNow, "{kind}");
            assert!(!server.node.is_leader(), "{kind}");
            let saved_term = effects.write.map(|write| write.current_term);
            assert_eq!(saved_term, Some(Term(expected_term)), "{kind}");
        }
    }
}

/// Section 5.1, Figure 2, and step 1 of Figure 13: a server rejects requests from an earlier term
/// and ignores responses from one.
#[test]
fn a_message_from_an_earlier_term_changes_nothing() {
    for kind in MessageKind::ALL {
        let mut server = Server::new(1, 3, 5, &[1, 5]);
        let original_timer = server.node.election_timer();

        // The server is in term 5, and the message is from term 4.
        let effects = server.receive(2, 4, sample_message(kind));

        // Only a request gets a response, which is a rejection that carries the current term.
        let expected_response = match kind {
            MessageKind::PreVote => Some(MessageKind::PreVoteResponse),
            MessageKind::RequestVote => Some(MessageKind::RequestVoteResponse),
            MessageKind::AppendEntries | MessageKind::InstallSnapshot => {
                Some(MessageKind::AppendEntriesResponse)
            }
            _ => None,
        };
        assert_eq!(
            sent_kinds(&effects),
            expected_response.map(|kind| (2, kind)).as_slice(),
            "{kind}"
        );
        for sent in &effects.messages {
            assert_eq!(sent.term, Term(5), "{kind}");
            let granted_votes = [
                Message::PreVoteResponse { vote_granted: true },
                Message::RequestVoteResponse { vote_granted: true },
            ];
            assert!(!granted_votes.contains(&sent.message), "{kind}");
        }
        assert!(!matches!(append_result(&effects), Some(AppendResult::Matched { .. })), "{kind}");

        // The server's own state is untouched.
        assert_eq!((effects.write, effects.restore), (None, None), "{kind}");
        assert_eq!((server.log_terms(), server.node.commit_index()), (vec![1, 5], None), "{kind}");
        assert_eq!(
            (server.node.leader(), server.node.election_timer()),
            (None, original_timer),
            "{kind}"
        );
    }
}

/// Section 5.2: a candidate wins when a majority of the cluster has voted for it in the current
/// term.
#[test]
fn a_candidate_needs_votes_from_a_majority() {
    let mut server = Server::new(1, 5, 1, &[]);
    server.start_election();
    let vote = |vote_granted| Message::RequestVoteResponse { vote_granted };

    // n2's vote counts. A duplicate, a denial, a vote from term 1, and a nonmember's vote don't.
    server.receive(2, 2, vote(true));
    server.receive(2, 2, vote(true));
    server.receive(3, 2, vote(false));
    server.receive(4, 1, vote(true));
    server.receive(9, 2, vote(true));
    assert!(!server.node.is_leader());
    assert_eq!(server.node.tally(), Some((2, 3)), "its own and that of n2");

    // The third vote makes a majority of five.
    server.receive(5, 2, vote(true));
    assert!(server.node.is_leader());
}

/// Section 5.2: a candidate becomes a follower when it hears from a leader of its own term, but not
/// from a leader of an earlier one.
#[test]
fn a_candidate_follows_the_leader_of_its_term() {
    let mut server = Server::new(1, 3, 1, &[]);
    server.start_election();

    // The candidate is in term 2, so it rejects a leader of term 1.
    server.receive_append(3, 1, None, &[]);
    assert!(matches!(server.node.role(), Role::Candidate(_)));

    // It accepts a leader of term 2.
    server.receive_append(3, 2, None, &[]);
    assert!(matches!(server.node.role(), Role::Follower { leader: Some(NodeId(3)) }));

    // The election is over, so another vote makes no difference.
    server.receive(2, 2, Message::RequestVoteResponse { vote_granted: true });
    assert!(!server.node.is_leader(), "a vote that comes too late");
}

/// Section 5.2: after a split vote, a candidate times out and tries again in a new term.
#[test]
fn a_candidate_that_times_out_starts_a_new_election() {
    let mut server = Server::new(1, 3, 1, &[]);
    server.start_election();

    // Nothing happens until its election timer expires.
    assert_eq!(
        (server.term(), sent_kinds(&server.at(100).step(Input::Tick))),
        (2, vec![]),
        "not yet"
    );

    // Then it holds another pre-vote, moves to term 3, and requests votes again.
    server.at(400).step(Input::Tick);
    server.receive(2, 2, Message::PreVoteResponse { vote_granted: true });
    assert_eq!((server.term(), server.node.voted_for()), (3, Some(NodeId(1))));
    let request_kind = MessageKind::RequestVote;
    assert_eq!(sent_kinds(&server.sync()), [(2, request_kind), (3, request_kind)]);
}

/// Section 5.2: a server picks a new random timeout from a fixed range every time it resets its
/// election timer, which makes split votes rare.
#[test]
fn election_timeouts_are_randomized() {
    let settings = Settings::default();
    let allowed_range = settings.election_timeout_min..=settings.election_timeout_max;

    // Reset the timers of five servers 20 times each, using heartbeats from another server.
    let mut distinct_timeouts = BTreeSet::new();
    for id in 1..=5 {
        let mut server = Server::new(id, 5, 1, &[]);
        for _ in 0..20 {
            server.receive_append(id % 5 + 1, 1, None, &[]);
            let (set_at, deadline) = server.node.election_timer().unwrap();
            let timeout = deadline.since(set_at);
            assert!(allowed_range.contains(&timeout), "{timeout}");
            distinct_timeouts.insert(timeout);
        }
    }

    // Nearly all of the 100 timeouts are different.
    assert!(distinct_timeouts.len() > 90, "{} of 100 differ", distinct_timeouts.len());
}

/// Figure 2, rules for followers: the election timer is reset only by hearing from the current
/// leader or by granting a vote.
#[test]
fn only_a_leader_or_a_granted_vote_resets_the_election_timer() {
    let mut server = Server::new(1, 3, 5, &[5]);
    let set_at = |server: &Server| server.node.election_timer().map(|(set_at, _)| set_at);

    // A denied vote, an outdated leader, and a pre-vote all leave the timer alone.
    server.at(10).receive(2, 6, request_vote(None));
    server.at(20).receive_append(2, 5, None, &[]);
    server.at(30).receive(2, 6, Message::PreVote { last: Some(position(5, 1)) });
    assert_eq!(set_at(&server), Some(Time::ZERO), "a refused vote, an old leader, a pre-vote");

    // The current leader resets it, even if the consistency check fails.
    server.at(40).receive_append(3, 6, position(6, 9), &[]);
    assert_eq!(set_at(&server), Some(time_at(40)), "a leader, although its entries do not follow");

    // So does granting a vote.
    server.at(200).receive(2, 7, request_vote(position(5, 1)));
    assert_eq!(set_at(&server), Some(time_at(200)), "a vote");
}

/// Section 5.2: a new leader announces itself immediately, and keeps sending heartbeats often
/// enough to prevent new elections.
#[test]
fn a_leader_sends_heartbeats_before_followers_time_out() {
    let mut server = Server::new(1, 3, 1, &[]);
    let append = MessageKind::AppendEntries;

    // The first AppendEntries requests go out as soon as it wins, at 1 ms.
    assert_eq!(sent_kinds(&server.win_election()), [(2, append), (3, append)]);

    // The next ones are due before any follower's timer can expire.
    let Settings { heartbeat_interval, election_timeout_min, .. } = *server.node.settings();
    assert!(heartbeat_interval < election_timeout_min);
    assert_eq!(server.node.deadline(), Some(time_at(1) + heartbeat_interval));

    // That's 50 ms later.
    assert_eq!(sent_kinds(&server.at(50).step(Input::Tick)), [], "not yet");
    assert_eq!(sent_kinds(&server.at(51).step(Input::Tick)), [(2, append), (3, append)]);
}

/// Section 5.6: as long as heartbeats arrive within the minimum election timeout, a follower never
/// starts an election.
#[test]
fn a_follower_that_gets_timely_heartbeats_starts_no_election() {
    let mut server = Server::new(2, 3, 4, &[4]);

    // A heartbeat arrives every 149 ms, just inside the minimum timeout of 150 ms.
    for interval in 0..100 {
        server.at(interval * 149).receive_append(1, 4, position(4, 1), &[]);
        assert_eq!(sent_kinds(&server.at(interval * 149 + 148).step(Input::Tick)), []);
    }

    assert_eq!((server.term(), server.node.leader()), (4, Some(NodeId(1))));
}

/// Section 5.2: a deposed leader is an ordinary follower, so it waits for a full election timeout
/// before it starts an election.
#[test]
fn a_deposed_leader_waits_a_full_election_timeout() {
    let mut server = Server::established_leader(3);

    server.at(5_000).receive(2, 9, Message::RequestVoteResponse { vote_granted: false });

    // The timer starts when it steps down, rather than when it was last a follower.
    let (set_at, deadline) = server.node.election_timer().unwrap();
    let min_timeout = server.node.settings().election_timeout_min;
    assert!(
        set_at == time_at(5_000) && deadline >= time_at(5_000) + min_timeout,
        "{set_at} to {deadline}"
    );
}

/// Figure 3, Election Safety: a term has at most one leader, so a leader that hears from another
/// one in its own term has found a bug.
#[test]
#[should_panic(expected = "lead the same term")]
fn a_second_leader_in_the_same_term_causes_a_panic() {
    let mut server = Server::established_leader(3);

    // n1 is the leader of term 2, and n2 claims to be as well.
    server.receive_append(2, 2, None, &[]);
}

/// Section 5.2: with `Rule::TermGrows` off, a candidate starts each election in its current term.
/// The exception is term 0, which can't have a leader.
#[test]
fn without_the_term_grows_rule_a_candidate_reuses_its_term() {
    let mut server = Server::new(1, 3, 0, &[]);
    server.without(Rule::TermGrows);

    // The first election moves from term 0 to term 1, and the second stays there.
    for _ in 0..2 {
        server.start_election();
        assert_eq!(server.term(), 1);
    }
}

/// Section 5.1: with `Rule::StepDown` off, a leader adopts a higher term but remains the leader.
#[test]
fn without_the_step_down_rule_a_leader_survives_a_higher_term() {
    let mut leader = Server::established_leader(3);
    leader.without(Rule::StepDown).at(500).receive(3, 7, request_vote(None));
    assert_eq!((leader.node.is_leader(), leader.term()), (true, 7));

    // The rule only applies to leaders, so a candidate still becomes a follower.
    let mut candidate = Server::new(1, 3, 1, &[1]);
    candidate.start_election();
    candidate.without(Rule::StepDown).receive(3, 7, request_vote(None));
    assert!(matches!(candidate.node.role(), Role::Follower { leader: None }));
}

/// Section 5.2, Election Safety: pre-vote only helps with liveness, so a second leader in the same
/// term is still a bug when it's turned off.
#[test]
#[should_panic(expected = "n1 and n2 lead the same term")]
fn election_safety_is_still_asserted_without_pre_vote() {
    let mut server = Server::established_leader(3);
    server.without(Rule::PreVote);

    server.receive_append(2, 2, position(2, 1), &[]);
}

/// Section 5.2, Election Safety: if votes aren't saved to disk, a term really can have two leaders.
/// The server follows the other one instead of panicking.
#[test]
fn election_safety_is_not_asserted_when_votes_are_not_saved() {
    let mut server = Server::established_leader(3);
    server.without(Rule::VoteOnDisk);

    server.receive_append(2, 2, position(2, 1), &[]);
    assert_eq!(server.node.leader(), Some(NodeId(2)));
}
