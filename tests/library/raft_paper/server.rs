//! A single Raft server for tests, along with helpers for building its inputs and inspecting its
//! effects.
//!
//! There's no network, so each test plays the part of the other servers. Time moves only when the
//! test sets it, and a write reaches the disk only when the test calls `sync`. A crash loses any
//! writes that haven't.

use kvorum_determinism::rng::Rng;
use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::{
    AppendResult, Config, Data, DurableState, Effects, Entry, Envelope, Index, Input, Log, Message,
    MessageKind, Node, NodeId, Payload, Position, Role, Rule, Settings, Term, Write, majority,
};

/// Returns the time that's `millis` milliseconds into a test. Tests begin one second after the
/// server starts, because a server that has just restarted won't vote.
pub(crate) fn time_at(millis: u64) -> Time {
    Time::from_micros(1_000_000 + millis * 1_000)
}

pub(crate) fn index(number: u64) -> Index {
    Index::new(number).expect("an index is 1 or more")
}

/// The position of the entry that has this term and index.
pub(crate) fn position(term: u64, log_index: u64) -> Position {
    Position { term: Term(term), index: index(log_index) }
}

/// Builds one no-op entry for each of these terms.
pub(crate) fn entries(terms: &[u64]) -> Vec<Entry> {
    terms.iter().map(|term| Entry { term: Term(*term), payload: Payload::Noop }).collect()
}

/// The configuration in which servers 1 to `size` are voters.
pub(crate) fn config(size: u32) -> Config {
    Config::new((1..=size).map(NodeId))
}

/// One Raft node, with a clock and a disk that the test controls.
pub(crate) struct Server {
    pub(crate) node: Node,
    now: Time,
    size: u32,
    pending_writes: Vec<Write>,
    disk: DurableState,
}

impl Server {
    /// Starts server `id` in a cluster of servers 1 to `size`. Its disk holds the current term
    /// `term` and a log whose entries have the terms in `log_terms`.
    pub(crate) fn new(id: u32, size: u32, term: u64, log_terms: &[u64]) -> Self {
        let log = Log::new(None, entries(log_terms));
        Self::with_disk(
            id,
            size,
            DurableState { current_term: Term(term), log, ..DurableState::default() },
        )
    }

    /// Starts server `id` in a cluster of servers 1 to `size`, with the given state on its disk.
    pub(crate) fn with_disk(id: u32, size: u32, disk: DurableState) -> Self {
        let node = start_node(id, size, &disk, Time::ZERO);
        Self { node, now: time_at(1), size, pending_writes: Vec::new(), disk }
    }

    /// Starts n1 as [`Server::new`] does, and lets it win the election for the next term.
    pub(crate) fn elected(size: u32, term: u64, log_terms: &[u64]) -> Self {
        let mut server = Self::new(1, size, term, log_terms);
        server.win_election();
        server
    }

    /// Returns n1 as the leader of term 2. Its no-op, entry 1, has been acknowledged by every
    /// follower, committed, and applied.
    pub(crate) fn established_leader(size: u32) -> Self {
        let mut server = Self::elected(size, 1, &[]);
        server.sync();
        for voter in 2..=size {
            server.receive_ack(voter, 1);
        }

        assert_eq!(server.node.commit_index(), Some(index(1)));
        assert_eq!(server.apply_committed(), [1]);
        server
    }

    /// Turns off one of Raft's rules.
    pub(crate) fn without(&mut self, rule: Rule) -> &mut Self {
        let mut settings = *self.node.settings();
        settings.rules.set(rule, false);
        settings.lapses.add_rules(settings.rules);
        self.node.set_settings(settings);
        self
    }

    /// Changes the election timeout to a range from `millis` milliseconds to twice that.
    pub(crate) fn set_election_timeout(&mut self, millis: u64) {
        let mut settings = *self.node.settings();
        settings.election_timeout_min = Duration::from_millis(millis);
        settings.election_timeout_max = Duration::from_millis(2 * millis);
        self.node.set_settings(settings);
    }

    /// Sets the clock to `millis` milliseconds into the test. It starts at 1.
    pub(crate) fn at(&mut self, millis: u64) -> &mut Self {
        self.now = time_at(millis);
        self
    }

    /// Sets the clock to `millis` milliseconds after the server first started, which can be earlier
    /// than the usual beginning of a test.
    pub(crate) fn since_start(&mut self, millis: u64) -> &mut Self {
        self.now = Time::from_micros(millis * 1_000);
        self
    }

    /// Gives the node one input and returns its effects. Any write stays pending until `sync`.
    pub(crate) fn step(&mut self, input: Input) -> Effects {
        let mut effects = Effects::default();
        self.node.step(self.now, input, &mut effects);
        self.pending_writes.extend(effects.write.clone());
        effects
    }

    /// Delivers a message that server `from` sent in `term`.
    pub(crate) fn receive(&mut self, from: u32, term: u64, message: Message) -> Effects {
        let to = self.node.id();
        let envelope = Envelope { from: NodeId(from), to, term: Term(term), message };
        self.step(Input::Receive(envelope))
    }

    /// Delivers an AppendEntries request with one entry for each of `entry_terms`, following the
    /// entry at `prev`. The request doesn't mark anything as committed.
    pub(crate) fn receive_append(
        &mut self,
        from: u32,
        term: u64,
        prev: impl Into<Option<Position>>,
        entry_terms: &[u64],
    ) -> Effects {
        let request = Message::AppendEntries {
            prev: prev.into(),
            entries: entries(entry_terms),
            leader_commit: None,
            round: 1,
        };
        self.receive(from, term, request)
    }

    /// Delivers a response from follower `from` saying that its log matches up to `match_index`.
    pub(crate) fn receive_ack(&mut self, from: u32, match_index: u64) -> Effects {
        self.receive_round_ack(from, match_index, 0)
    }

    /// Delivers a response to heartbeat round `round`, in which follower `from` says that its log
    /// matches up to `match_index`.
    pub(crate) fn receive_round_ack(&mut self, from: u32, match_index: u64, round: u64) -> Effects {
        let result = AppendResult::Matched { match_index: Index::new(match_index) };
        self.receive(from, self.term(), Message::AppendEntriesResponse { result, round })
    }

    /// Proposes an arbitrary command, as a client would.
    pub(crate) fn propose(&mut self) -> Effects {
        self.step(Input::Propose(Data::new(*b"x")))
    }

    /// Finishes all pending disk writes. The effects include any messages that were waiting for
    /// them.
    pub(crate) fn sync(&mut self) -> Effects {
        let ticket = self.pending_writes.last().expect("something is to be written").ticket;
        for write in self.pending_writes.drain(..) {
            self.disk.keep(write);
        }
        self.step(Input::Durable(ticket))
    }

    /// Crashes the server and restarts it from its disk. Pending writes are lost.
    pub(crate) fn crash(&mut self) {
        self.pending_writes.clear();
        self.node = start_node(self.node.id().0, self.size, &self.disk, self.now);
    }

    /// Makes the election timer expire now.
    pub(crate) fn time_out(&mut self) -> Effects {
        assert!(self.node.expire_election_timer(self.now), "it has a timer");
        self.step(Input::Tick)
    }

    /// Makes the server win an election with the smallest possible majority, and returns the
    /// effects of the deciding vote. Its no-op entry isn't on disk yet.
    pub(crate) fn win_election(&mut self) -> Effects {
        self.start_election();

        let mut last_effects = Effects::default();
        for voter in self.voters_needed_for_majority() {
            let vote = Message::RequestVoteResponse { vote_granted: true };
            last_effects = self.receive(voter, self.term(), vote);
        }

        assert!(self.node.is_leader());
        last_effects
    }

    /// Makes the server time out, win the pre-vote, and save its own vote. The returned effects
    /// contain its RequestVote messages.
    pub(crate) fn start_election(&mut self) -> Effects {
        self.time_out();
        for voter in self.voters_needed_for_majority() {
            let term = self.term();
            self.receive(voter, term, Message::PreVoteResponse { vote_granted: true });
        }

        assert!(matches!(self.node.role(), Role::Candidate(_)));
        self.sync()
    }

    /// Returns just enough other voters to form a majority with this one.
    fn voters_needed_for_majority(&self) -> Vec<u32> {
        let voters = self.node.config().voters();
        let others = voters.iter().filter(|id| **id != self.node.id()).map(|id| id.0);
        others.take(majority(voters) - 1).collect()
    }

    /// Applies all committed entries that haven't been applied yet, and returns their indexes.
    pub(crate) fn apply_committed(&mut self) -> Vec<u64> {
        std::iter::from_fn(|| self.node.apply_next().map(|(index, _)| index.get())).collect()
    }

    pub(crate) fn term(&self) -> u64 {
        self.node.current_term().0
    }

    /// The term of each entry in the log, which is how the paper's figures show a log.
    pub(crate) fn log_terms(&self) -> Vec<u64> {
        self.node.log().entries().iter().map(|entry| entry.term.0).collect()
    }
}

/// Starts a node from `disk` with the default settings. The seed is fixed so that tests are
/// repeatable.
fn start_node(id: u32, size: u32, disk: &DurableState, now: Time) -> Node {
    let rng = Rng::new(7, id.into());
    Node::start(NodeId(id), Settings::default(), config(size), disk.clone(), rng, now)
}

/// Returns the recipient and kind of each message that was sent.
pub(crate) fn sent_kinds(effects: &Effects) -> Vec<(u32, MessageKind)> {
    effects.messages.iter().map(|envelope| (envelope.to.0, envelope.message.kind())).collect()
}

/// Returns the messages that were sent to server `to`.
pub(crate) fn sent_to(effects: &Effects, to: u32) -> Vec<&Message> {
    effects.messages.iter().filter(|sent| sent.to == NodeId(to)).map(|sent| &sent.message).collect()
}

/// Returns whether the vote was granted, or `None` if no RequestVote response was sent.
pub(crate) fn vote_response(effects: &Effects) -> Option<bool> {
    effects.messages.iter().find_map(|envelope| match envelope.message {
        Message::RequestVoteResponse { vote_granted } => Some(vote_granted),
        _ => None,
    })
}

/// Returns the result in the AppendEntries response, or `None` if none was sent.
pub(crate) fn append_result(effects: &Effects) -> Option<AppendResult> {
    effects.messages.iter().find_map(|envelope| match envelope.message {
        Message::AppendEntriesResponse { result, .. } => Some(result),
        _ => None,
    })
}

/// Builds a RequestVote request from a candidate whose last log entry is at `last`.
pub(crate) fn request_vote(last: impl Into<Option<Position>>) -> Message {
    Message::RequestVote { last: last.into(), transfer: false }
}

/// Builds an AppendEntries request that has no entries.
pub(crate) fn heartbeat(prev: impl Into<Option<Position>>, commit: Option<u64>) -> Message {
    let leader_commit = commit.map(index);
    Message::AppendEntries { prev: prev.into(), entries: Vec::new(), leader_commit, round: 1 }
}
