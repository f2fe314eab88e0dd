//! Implements Raft as described in Figure 2 of the paper.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher, RandomState};
use std::time::Duration;

use maelstrom::Result;
use serde_json::{Value, json};
use tokio::time::Instant;

use crate::disk::Disk;
use crate::messages::{AppendRequest, AppendResponse, Body, Command, Entry, Requester};

const HEARTBEAT_INTERVAL: Duration = Duration::from_millis(150);
const MIN_ELECTION_TIMEOUT_MS: u64 = 700;
const MAX_ENTRIES_PER_MESSAGE: usize = 64;

// These error codes are defined by Maelstrom's protocol.
const TEMPORARILY_UNAVAILABLE: u32 = 11;
const KEY_DOES_NOT_EXIST: u32 = 20;
const PRECONDITION_FAILED: u32 = 22;

enum Role {
    Follower { leader: Option<String> },
    Candidate { votes: BTreeSet<String> },
    Leader { peers: BTreeMap<String, Progress> },
}

/// What the leader knows about a follower's log.
struct Progress {
    next_index: usize,
    match_index: usize,
}

pub(crate) struct Raft {
    id: String,
    peers: Vec<String>,
    disk: Disk,
    role: Role,
    /// When a leader sends its next heartbeat, or when any other node starts an election.
    deadline: Instant,
    /// The index of the last entry that has been committed and applied.
    commit_index: usize,
    /// The state machine, which maps each key's JSON text to its value.
    store: BTreeMap<String, Value>,
    /// For each log index that a client is waiting on, the term of its entry and who requested it.
    pending_requests: BTreeMap<usize, (u64, Requester)>,
    /// The messages to send, each with its destination.
    pub(crate) outbox: Vec<(String, Value)>,
}

/// Picks a random deadline between one and two minimum election timeouts from now.
fn random_election_deadline() -> Instant {
    // Each `RandomState` has a different key, so hashing anything gives a random number.
    let jitter_ms = RandomState::new().hash_one(()) % MIN_ELECTION_TIMEOUT_MS;
    Instant::now() + Duration::from_millis(MIN_ELECTION_TIMEOUT_MS + jitter_ms)
}

fn error_response(code: u32, text: &str) -> Value {
    json!({ "type": "error", "code": code, "text": text })
}

impl Raft {
    /// Starts as a follower, with whatever state was saved before the last crash.
    pub(crate) fn start(id: &str, peers: Vec<String>) -> Result<Self> {
        Ok(Self {
            id: id.to_string(),
            peers,
            disk: Disk::load()?,
            role: Role::Follower { leader: None },
            deadline: random_election_deadline(),
            commit_index: 0,
            store: BTreeMap::new(),
            pending_requests: BTreeMap::new(),
            outbox: Vec::new(),
        })
    }

    /// Sends heartbeats or starts an election if the deadline has passed.
    pub(crate) fn tick(&mut self) -> Result<()> {
        if Instant::now() < self.deadline {
            return Ok(());
        }
        match self.role {
            Role::Leader { .. } => self.replicate_to_all(),
            _ => self.start_election()?,
        }
        Ok(())
    }

    /// Handles a message from another node, after adopting its term if that's newer than ours.
    pub(crate) fn on_peer_message(&mut self, from: &str, body: Body) -> Result<()> {
        if let Some(term) = body.term()
            && term > self.disk.term
        {
            self.step_down(term)?;
        }

        let is_current_term = body.term() == Some(self.disk.term);
        match body {
            Body::RequestVote { last_log_index, last_log_term, .. } => {
                let vote_granted =
                    is_current_term && self.can_vote_for(from, last_log_term, last_log_index);
                if vote_granted {
                    self.disk.save_term_and_vote(self.disk.term, Some(from))?;
                    self.deadline = random_election_deadline();
                }
                self.send(from, &Body::RequestVoteRes { term: self.disk.term, vote_granted });
            }
            Body::RequestVoteRes { vote_granted: true, .. } if is_current_term => {
                self.count_vote(from)?;
            }
            Body::AppendEntries(request) => {
                let response = self.on_append_request(from, &request)?;
                self.send(from, &Body::AppendEntriesRes(response));
            }
            Body::AppendEntriesRes(response) if is_current_term => {
                self.on_append_response(from, &response);
            }
            Body::RequestVoteRes { .. } | Body::AppendEntriesRes(_) => {}
            Body::Forward { asker, command } => self.on_client_request(asker, command)?,
            Body::Relay { asker, result } => self.respond(asker, result),
        }
        Ok(())
    }

    /// Proposes a client's command if we're the leader, and otherwise forwards or rejects it.
    pub(crate) fn on_client_request(
        &mut self,
        requester: Requester,
        command: Command,
    ) -> Result<()> {
        let was_forwarded = requester.via != self.id;
        match &self.role {
            Role::Leader { .. } => {
                let index = self.disk.last_index() + 1;
                self.pending_requests.insert(index, (self.disk.term, requester));
                self.propose(Some(command))?;
            }
            Role::Follower { leader: Some(leader) } if !was_forwarded => {
                self.send(&leader.clone(), &Body::Forward { asker: requester, command });
            }
            _ => {
                let error = error_response(TEMPORARILY_UNAVAILABLE, "no leader is known");
                self.respond(requester, error);
            }
        }
        Ok(())
    }

    fn send(&mut self, to: &str, body: &Body) {
        self.outbox.push((to.to_string(), json!(body)));
    }

    fn majority(&self) -> usize {
        let nodes = self.peers.len() + 1;
        nodes / 2 + 1
    }

    /// Becomes a follower in a newer term (section 5.1).
    fn step_down(&mut self, term: u64) -> Result<()> {
        self.disk.save_term_and_vote(term, None)?;

        // A leader's deadline is for its next heartbeat, which is too soon for an election.
        if matches!(self.role, Role::Leader { .. }) {
            self.deadline = random_election_deadline();
        }
        self.role = Role::Follower { leader: None };
        Ok(())
    }

    /// We vote for only one candidate per term, and only if its log is at least as up to date as
    /// ours (sections 5.2 and 5.4.1).
    fn can_vote_for(&self, candidate: &str, last_log_term: u64, last_log_index: usize) -> bool {
        let voted_for_other = self.disk.voted_for.as_deref().is_some_and(|id| id != candidate);
        let is_up_to_date =
            (last_log_term, last_log_index) >= (self.disk.last_term(), self.disk.last_index());
        !voted_for_other && is_up_to_date
    }

    /// Becomes a candidate in a new term, votes for ourselves, and requests the other votes.
    fn start_election(&mut self) -> Result<()> {
        let term = self.disk.term + 1;
        self.disk.save_term_and_vote(term, Some(&self.id))?;
        self.role = Role::Candidate { votes: BTreeSet::new() };
        self.deadline = random_election_deadline();

        let request = Body::RequestVote {
            term,
            last_log_index: self.disk.last_index(),
            last_log_term: self.disk.last_term(),
        };
        for peer in self.peers.clone() {
            self.send(&peer, &request);
        }
        self.count_vote(&self.id.clone())
    }

    /// Counts a granted vote, and becomes the leader once a majority has voted for us.
    fn count_vote(&mut self, voter: &str) -> Result<()> {
        let Role::Candidate { votes } = &mut self.role else { return Ok(()) };
        votes.insert(voter.to_string());
        if votes.len() < self.majority() {
            return Ok(());
        }

        eprintln!("leader of term {}", self.disk.term);
        let initial_progress = || Progress { next_index: self.disk.log.len(), match_index: 0 };
        let peers = self.peers.iter().map(|peer| (peer.clone(), initial_progress())).collect();
        self.role = Role::Leader { peers };

        // Committing a no-op entry also commits the entries from earlier terms.
        self.propose(None)
    }

    /// Appends an entry to the leader's log and starts replicating it.
    fn propose(&mut self, command: Option<Command>) -> Result<()> {
        let entry = Entry { term: self.disk.term, command };
        self.disk.save_entries(self.disk.log.len(), &[entry])?;
        self.replicate_to_all();

        // In a one-node cluster, the entry is already on a majority.
        self.advance_commit_index();
        Ok(())
    }

    /// Sends AppendEntries to every follower, which also counts as a heartbeat.
    fn replicate_to_all(&mut self) {
        self.deadline = Instant::now() + HEARTBEAT_INTERVAL;
        for peer in self.peers.clone() {
            self.replicate_to(&peer);
        }
    }

    /// Returns a follower's progress, or `None` if we aren't the leader.
    fn progress_mut(&mut self, peer: &str) -> Option<&mut Progress> {
        let Role::Leader { peers } = &mut self.role else { return None };
        peers.get_mut(peer)
    }

    /// Sends a follower its next batch of entries, which is empty if it has been sent them all.
    fn replicate_to(&mut self, peer: &str) {
        let log_len = self.disk.log.len();
        let Some(progress) = self.progress_mut(peer) else { return };
        let start = progress.next_index;
        let end = log_len.min(start + MAX_ENTRIES_PER_MESSAGE);

        // Assume that these entries arrive. If they don't, the follower rejects the next message.
        progress.next_index = end;

        let request = AppendRequest {
            term: self.disk.term,
            prev_log_index: start - 1,
            prev_log_term: self.disk.log[start - 1].term,
            entries: self.disk.log[start..end].to_vec(),
            leader_commit: self.commit_index,
        };
        self.send(peer, &Body::AppendEntries(request));
    }

    /// Adds the leader's entries to our log if the logs match up to that point (Figure 2,
    /// AppendEntries RPC).
    fn on_append_request(
        &mut self,
        leader: &str,
        request: &AppendRequest,
    ) -> Result<AppendResponse> {
        let term = self.disk.term;
        let rejection = AppendResponse { term, ..AppendResponse::default() };
        if request.term < term {
            return Ok(rejection);
        }

        self.role = Role::Follower { leader: Some(leader.to_string()) };
        self.deadline = random_election_deadline();

        let own_prev_term = self.disk.term_at(request.prev_log_index);
        if own_prev_term != Some(request.prev_log_term) {
            // Let the leader skip back over the whole conflicting term, or to the end of our log.
            let conflict_index = match own_prev_term {
                Some(own_term) => self.disk.log.partition_point(|entry| entry.term < own_term),
                None => self.disk.log.len(),
            };
            return Ok(AppendResponse { conflict_index: Some(conflict_index), ..rejection });
        }

        // Skip the entries that we already have, or a delayed message could shorten our log.
        let first_index = request.prev_log_index + 1;
        let first_new_offset = (first_index..)
            .zip(&request.entries)
            .position(|(index, entry)| self.disk.term_at(index) != Some(entry.term));
        if let Some(offset) = first_new_offset {
            self.disk.save_entries(first_index + offset, &request.entries[offset..])?;
        }

        let match_index = request.prev_log_index + request.entries.len();
        self.commit_through(request.leader_commit.min(match_index));
        Ok(AppendResponse { term, success: true, match_index, conflict_index: None })
    }

    /// Records how much of a follower's log matches ours, and sends it any entries it still needs.
    fn on_append_response(&mut self, peer: &str, response: &AppendResponse) {
        let log_len = self.disk.log.len();
        let Some(progress) = self.progress_mut(peer) else { return };

        progress.match_index = progress.match_index.max(response.match_index);
        if let Some(conflict_index) = response.conflict_index {
            progress.next_index = progress.next_index.min(conflict_index);
        }

        if progress.next_index < log_len {
            self.replicate_to(peer);
        }
        self.advance_commit_index();
    }

    /// Commits the entries that a majority of the nodes have, if we're the leader.
    fn advance_commit_index(&mut self) {
        let Role::Leader { peers } = &self.role else { return };
        let mut match_indexes: Vec<usize> = peers.values().map(|peer| peer.match_index).collect();
        match_indexes.push(self.disk.last_index());
        match_indexes.sort_unstable();
        let majority_index = match_indexes[match_indexes.len() - self.majority()];

        // A future leader can overwrite an entry from an earlier term even if a majority has it
        // (section 5.4.2).
        if self.disk.term_at(majority_index) == Some(self.disk.term) {
            self.commit_through(majority_index);
        }
    }

    /// Commits and applies the entries up to `index`, and responds to the clients waiting for them.
    fn commit_through(&mut self, index: usize) {
        while self.commit_index < index {
            self.commit_index += 1;
            let entry = self.disk.log[self.commit_index].clone();
            let result = entry.command.map(|command| self.apply(command));

            // If the terms differ, another leader replaced the client's entry with its own.
            if let Some((term, requester)) = self.pending_requests.remove(&self.commit_index)
                && term == entry.term
                && let Some(result) = result
            {
                self.respond(requester, result);
            }
        }
    }

    /// Applies a command to the store, and returns the body of the response.
    fn apply(&mut self, command: Command) -> Value {
        match command {
            Command::Write { key, value } => {
                self.store.insert(key.to_string(), value);
                json!({ "type": "write_ok" })
            }
            Command::Read { key } => match self.store.get(&key.to_string()) {
                Some(value) => json!({ "type": "read_ok", "value": value }),
                None => error_response(KEY_DOES_NOT_EXIST, "no such key"),
            },
            Command::Cas { key, from, to } => match self.store.get_mut(&key.to_string()) {
                Some(value) if *value == from => {
                    *value = to;
                    json!({ "type": "cas_ok" })
                }
                Some(_) => error_response(PRECONDITION_FAILED, "another value"),
                None => error_response(KEY_DOES_NOT_EXIST, "no such key"),
            },
        }
    }

    /// Sends a response to a client, by way of the node that received its request.
    fn respond(&mut self, requester: Requester, mut result: Value) {
        if requester.via == self.id {
            result["in_reply_to"] = requester.id.into();
            self.outbox.push((requester.client, result));
        } else {
            self.send(&requester.via.clone(), &Body::Relay { asker: requester, result });
        }
    }
}
