//! The protocol, as in the paper's Figure 2.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher, RandomState};
use std::time::Duration;

use maelstrom::Result;
use serde_json::{Value, json};
use tokio::time::Instant;

use crate::disk::Disk;
use crate::messages::{Append, Appended, Body, Command, Entry, Requester};

const HEARTBEAT: Duration = Duration::from_millis(150);
/// The shortest election timeout. The longest is twice as long.
const ELECTION_MS: u64 = 700;
const BATCH: usize = 64;

enum Role {
    Follower { leader: Option<String> },
    Candidate { votes: BTreeSet<String> },
    Leader { peers: BTreeMap<String, Progress> },
}

struct Progress {
    next_index: usize,
    match_index: usize,
}

pub(crate) struct Raft {
    me: String,
    peers: Vec<String>,
    disk: Disk,
    role: Role,
    /// When a leader sends heartbeats, and any other node starts an election.
    timer: Instant,
    /// The last entry that is committed and applied.
    commit_index: usize,
    /// The values, by the JSON text of their keys.
    store: BTreeMap<String, Value>,
    /// The clients that wait, by the index and the term of their entries.
    waiting: BTreeMap<usize, (u64, Requester)>,
    /// The messages to send, each with its destination.
    pub(crate) outbox: Vec<(String, Value)>,
}

fn election_timer() -> Instant {
    let chance = RandomState::new().hash_one(()) % ELECTION_MS;
    Instant::now() + Duration::from_millis(ELECTION_MS + chance)
}

fn error(code: u32, text: &str) -> Value {
    json!({ "type": "error", "code": code, "text": text })
}

impl Raft {
    pub(crate) fn start(me: &str, peers: Vec<String>) -> Result<Self> {
        Ok(Self {
            me: me.to_string(),
            peers,
            disk: Disk::load()?,
            role: Role::Follower { leader: None },
            timer: election_timer(),
            commit_index: 0,
            store: BTreeMap::new(),
            waiting: BTreeMap::new(),
            outbox: Vec::new(),
        })
    }

    pub(crate) fn tick(&mut self) -> Result<()> {
        match self.role {
            _ if Instant::now() < self.timer => {}
            Role::Leader { .. } => self.replicate_to_all(),
            _ => self.start_election()?,
        }
        Ok(())
    }

    pub(crate) fn receive(&mut self, from: &str, body: Body) -> Result<()> {
        if let Some(term) = body.term().filter(|term| *term > self.disk.term) {
            self.disk.set_vote(term, None)?;
            if matches!(self.role, Role::Leader { .. }) {
                self.timer = election_timer();
            }
            self.role = Role::Follower { leader: None };
        }
        let is_current = body.term() == Some(self.disk.term);
        match body {
            Body::RequestVote { last_log_index, last_log_term, .. } => {
                let is_free = self.disk.voted_for.as_deref().is_none_or(|other| other == from);
                let is_up_to_date = (last_log_term, last_log_index) >= self.disk.last();
                let vote_granted = is_current && is_free && is_up_to_date;
                if vote_granted {
                    self.disk.set_vote(self.disk.term, Some(from))?;
                    self.timer = election_timer();
                }
                self.send(from, &Body::RequestVoteRes { term: self.disk.term, vote_granted });
            }
            Body::RequestVoteRes { vote_granted: true, .. } if is_current => {
                self.count_vote(from)?
            }
            Body::AppendEntries(append) => {
                let appended = self.append(from, &append)?;
                self.send(from, &Body::AppendEntriesRes(appended));
            }
            Body::AppendEntriesRes(appended) if is_current => self.track(from, &appended),
            Body::RequestVoteRes { .. } | Body::AppendEntriesRes(_) => {}
            Body::Forward { asker, command } => self.request(asker, command)?,
            Body::Relay { asker, result } => self.answer(asker, result),
        }
        Ok(())
    }

    pub(crate) fn request(&mut self, asker: Requester, command: Command) -> Result<()> {
        match &self.role {
            Role::Leader { .. } => {
                self.waiting.insert(self.disk.log.len(), (self.disk.term, asker));
                self.propose(Some(command))?;
            }
            Role::Follower { leader: Some(leader) } if asker.via == self.me => {
                self.send(&leader.clone(), &Body::Forward { asker, command });
            }
            _ => self.answer(asker, error(11, "no leader is known")),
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

    fn start_election(&mut self) -> Result<()> {
        let (term, (last_log_term, last_log_index)) = (self.disk.term + 1, self.disk.last());
        self.disk.set_vote(term, Some(&self.me))?;
        (self.role, self.timer) = (Role::Candidate { votes: BTreeSet::new() }, election_timer());
        for peer in self.peers.clone() {
            self.send(&peer, &Body::RequestVote { term, last_log_index, last_log_term });
        }
        self.count_vote(&self.me.clone())
    }

    fn count_vote(&mut self, voter: &str) -> Result<()> {
        let Role::Candidate { votes } = &mut self.role else { return Ok(()) };
        votes.insert(voter.to_string());
        if votes.len() < self.majority() {
            return Ok(());
        }
        eprintln!("leader of term {}", self.disk.term);
        let progress = || Progress { next_index: self.disk.log.len(), match_index: 0 };
        let peers = self.peers.iter().map(|peer| (peer.clone(), progress())).collect();
        self.role = Role::Leader { peers };
        // A no-op entry commits the entries of earlier terms.
        self.propose(None)
    }

    fn propose(&mut self, command: Option<Command>) -> Result<()> {
        self.disk.replace_from(self.disk.log.len(), &[Entry { term: self.disk.term, command }])?;
        self.replicate_to_all();
        self.advance_commit_index();
        Ok(())
    }

    fn replicate_to_all(&mut self) {
        self.timer = Instant::now() + HEARTBEAT;
        self.peers.clone().iter().for_each(|peer| self.replicate(peer));
    }

    fn progress(&mut self, peer: &str) -> Option<&mut Progress> {
        let Role::Leader { peers } = &mut self.role else { return None };
        peers.get_mut(peer)
    }

    fn replicate(&mut self, peer: &str) {
        let len = self.disk.log.len();
        let Some(progress) = self.progress(peer) else { return };
        let (first, end) = (progress.next_index, len.min(progress.next_index + BATCH));
        // If these entries are lost, the peer refuses the next message.
        progress.next_index = end;
        let append = Append {
            term: self.disk.term,
            prev_log_index: first - 1,
            prev_log_term: self.disk.log[first - 1].term,
            entries: self.disk.log[first..end].to_vec(),
            leader_commit: self.commit_index,
        };
        self.send(peer, &Body::AppendEntries(append));
    }

    fn append(&mut self, leader: &str, append: &Append) -> Result<Appended> {
        let refusal = Appended { term: self.disk.term, ..Appended::default() };
        if append.term < self.disk.term {
            return Ok(refusal);
        }
        self.role = Role::Follower { leader: Some(leader.to_string()) };
        self.timer = election_timer();
        let (disk, first) = (&mut self.disk, append.prev_log_index + 1);
        let found = disk.term_at(append.prev_log_index);
        if found != Some(append.prev_log_term) {
            // The leader can skip all entries of the conflicting term.
            let index = disk.log.partition_point(|it| found.is_none_or(|term| it.term < term));
            return Ok(Appended { conflict_index: Some(index), ..refusal });
        }
        // Only a conflict removes entries: a late message must not shorten the log.
        let mut entries = (first..).zip(&append.entries);
        if let Some(known) = entries.position(|(index, it)| disk.term_at(index) != Some(it.term)) {
            disk.replace_from(first + known, &append.entries[known..])?;
        }
        let match_index = append.prev_log_index + append.entries.len();
        self.commit(append.leader_commit.min(match_index));
        Ok(Appended { success: true, match_index, ..refusal })
    }

    /// Notes how far a peer's log matches, and sends what it lacks.
    fn track(&mut self, peer: &str, appended: &Appended) {
        let len = self.disk.log.len();
        let Some(progress) = self.progress(peer) else { return };
        progress.match_index = progress.match_index.max(appended.match_index);
        progress.next_index = progress.next_index.min(appended.conflict_index.unwrap_or(len));
        if progress.next_index < len {
            self.replicate(peer);
        }
        self.advance_commit_index();
    }

    fn advance_commit_index(&mut self) {
        let Role::Leader { peers } = &self.role else { return };
        let mut matched: Vec<usize> = peers.values().map(|it| it.match_index).collect();
        matched.push(self.disk.last().1);
        matched.sort_unstable();
        let index = matched[matched.len() - self.majority()];
        // Section 5.4.2: only entries of the leader's own term are committed by counting.
        if self.disk.term_at(index) == Some(self.disk.term) {
            self.commit(index);
        }
    }

    fn commit(&mut self, index: usize) {
        while self.commit_index < index {
            self.commit_index += 1;
            let Entry { term, command } = self.disk.log[self.commit_index].clone();
            let result = command.map(|command| self.execute(command));
            let asker = self.waiting.remove(&self.commit_index).filter(|(of, _)| *of == term);
            if let (Some((_, asker)), Some(result)) = (asker, result) {
                self.answer(asker, result);
            }
        }
    }

    fn execute(&mut self, command: Command) -> Value {
        match command {
            Command::Write { key, value } => {
                self.store.insert(key.to_string(), value);
                json!({ "type": "write_ok" })
            }
            Command::Read { key } => match self.store.get(&key.to_string()) {
                Some(value) => json!({ "type": "read_ok", "value": value }),
                None => error(20, "no such key"),
            },
            Command::Cas { key, from, to } => match self.store.get_mut(&key.to_string()) {
                Some(value) if *value == from => {
                    *value = to;
                    json!({ "type": "cas_ok" })
                }
                Some(_) => error(22, "another value"),
                None => error(20, "no such key"),
            },
        }
    }

    fn answer(&mut self, asker: Requester, mut result: Value) {
        if asker.via == self.me {
            result["in_reply_to"] = asker.id.into();
            self.outbox.push((asker.client, result));
        } else {
            self.send(&asker.via.clone(), &Body::Relay { asker, result });
        }
    }
}
