//! Deduces the state of members from their messages: the sender's when a message is sent, the
//! receiver's when it arrives.
//!
//! A message reveals its sender's state: a node that asks for votes is a candidate, and one that
//! sends entries is a leader. A receiver's reaction is known from its answer. A member has several
//! connections, so its messages can be observed out of order; messages of an earlier term are
//! ignored.
//!
//! For etcd, the reason for each change is known. For other systems, the event log gives a reason
//! only if it was observed, and otherwise just reports the change.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kvorum_raft::{
    Agreement, Index, NodeId, Note, Position, QuorumCount, RefusedVote, StepDown, Term, majority,
};
use kvorum_sim::cluster::{RaftChange, RoleKind, Status};

use super::event_facts::Journal;
use super::member::{Log, Member};
use super::requests::Requests;
use crate::format::message::{Entry, Kind, RaftMessage};
use crate::format::{Role, System, SystemInfo};

/// The parts of a cluster that a message between members can change, and the parts needed to
/// interpret it.
pub(crate) struct Deduction<'a> {
    pub(crate) about: &'a SystemInfo,
    pub(crate) voters: &'a [NodeId],
    pub(crate) knows_voters: bool,
    pub(crate) members: &'a mut BTreeMap<NodeId, Member>,
    pub(crate) requests: &'a mut Requests,
    pub(crate) journal: &'a mut Journal,
}

impl Deduction<'_> {
    /// Updates the sender of a message.
    pub(crate) fn on_send(&mut self, from: NodeId, to: NodeId, message: &RaftMessage) {
        let now = self.journal.now;
        let member = self.members.entry(from).or_insert_with(|| Member::new(now));
        if !self.about.system.is_etcd() && !reveals_sender(member, from == to, message) {
            return;
        }
        if !self.enters_term(from, message) {
            return;
        }
        match message.kind {
            Kind::PreVote => self.asks_for_pre_votes(from, message),
            Kind::Vote => self.starts_election(from, message),
            Kind::VoteResp | Kind::PreVoteResp => self.answers_candidate(from, to, message),
            // A node in a later term also answers a stale leader; that does not make it this
            // leader's follower.
            Kind::AppResp | Kind::HeartbeatResp
                if self
                    .members
                    .get(&to)
                    .is_some_and(|member| !self.is_answered(member, message)) => {}
            Kind::AppResp | Kind::HeartbeatResp => {
                self.follows(from, to);
                if message.kind == Kind::AppResp {
                    self.answers_append(from, to, message);
                }
            }
            kind if kind.is_leaders() => {
                self.leads(from);
                self.sends_as_leader(from, to, message);
            }
            _ => {}
        }
        // Any other sender is a follower, unless logs have left out its own messages.
        if self.about.system != System::Logs
            && let Some(member) = self.members.get_mut(&from)
        {
            member.role = member.role.or(Some(Role::Follower));
        }
    }

    /// Whether `answer` can be addressed to this member as the leader of the answer's term.
    fn is_answered(&self, leader: &Member, answer: &RaftMessage) -> bool {
        if self.about.system.is_etcd() {
            leader.term >= answer.term
        } else {
            leader.term == answer.term && (leader.is_leader() || !answer.reject)
        }
    }

    /// Moves the sender to its message's term. Returns false if the message is stale.
    fn enters_term(&mut self, node: NodeId, message: &RaftMessage) -> bool {
        let Some(term) = message.term_of_sender() else { return true };
        let Some(member) = self.members.get_mut(&node) else { return false };
        if term <= member.term {
            return term == member.term;
        }
        let was = member.role.take();
        let heard = member.heard_of.filter(|(heard, _)| *heard >= term);
        (member.term, member.voted_for, member.leader) = (term, None, None);
        member.votes.clear();
        let led = was == Some(Role::Leader);
        let other =
            self.members.iter().find(|(other, member)| **other != node && member.term >= term);
        let from = heard.map(|(_, from)| from).or(other.map(|(other, _)| *other));
        if led || (message.kind != Kind::Vote && was == Some(Role::Candidate) && from.is_some()) {
            let why = from.map_or(StepDown::NewTerm, |from| StepDown::HigherTerm { from });
            self.journal.note(node, Note::SteppedDown { led, term: Term(term), why });
        }
        true
    }

    fn asks_for_pre_votes(&mut self, node: NodeId, message: &RaftMessage) {
        let now = self.journal.now;
        let Some(member) = self.members.get_mut(&node) else { return };
        if member.role == Some(Role::PreCandidate) && !member.votes.is_empty() {
            return;
        }
        let waited = now.since(member.heard_at);
        member.role = Some(Role::PreCandidate);
        member.votes = BTreeSet::from([node]);
        member.stands_with = (message.log_term, message.index);
        (member.asked_for, member.leader) = (message.term, None);
        self.journal.note(node, Note::AskedForPreVotes { term: Term(message.term), waited });
    }

    fn starts_election(&mut self, node: NodeId, message: &RaftMessage) {
        let (now, shortest) = (self.journal.now, self.about.election_timeout);
        let Some(member) = self.members.get_mut(&node) else { return };
        member.stands_with = (message.log_term, message.index);
        if matches!(member.role, Some(Role::Candidate | Role::Leader)) {
            return;
        }
        // Without a pre-vote, its election timer has just run out.
        let asked = member.asked_for == message.term;
        // The timer runs for at least the election timeout, also between two elections.
        let waited = now.since(member.heard_at).max(shortest);
        let waited = Some(waited).filter(|_| !asked && !message.transfer);
        member.heard_at = now;
        member.role = Some(Role::Candidate);
        member.votes = BTreeSet::from([node]);
        member.voted_for = Some(node);
        let (term, transfer) = (Term(message.term), message.transfer);
        if self.about.system.is_etcd() {
            self.journal.note(node, Note::StoodForElection { term, waited, transfer })
        } else {
            self.journal.shift(node, RaftChange::Became { stance: RoleKind::Candidate, term })
        }
    }

    /// Handles a granted or refused vote or pre-vote.
    fn answers_candidate(&mut self, node: NodeId, candidate: NodeId, message: &RaftMessage) {
        let Some(&Member { stands_with, term: asked_for, .. }) = self.members.get(&candidate)
        else {
            return;
        };
        let Some(member) = self.members.get_mut(&node) else { return };
        let last = position(stands_with);
        let own = member.log.last_term().map(|term| (term, member.log.last()));
        let is_pre = message.kind == Kind::PreVoteResp;
        let is_compared = last.is_some() && own.is_some_and(|own| own <= stands_with);
        let refused = message.reject.then(|| {
            let current_term = Term(member.term);
            match member.voted_for {
                _ if message.term > asked_for + u64::from(is_pre) => {
                    Some(RefusedVote::OldTerm { current_term })
                }
                Some(other) if !is_pre && other != candidate => Some(RefusedVote::VotedFor(other)),
                _ => {
                    let own = own.filter(|own| *own > stands_with).and_then(position);
                    own.map(|own| RefusedVote::LogIsNewer { own, candidates: last })
                }
            }
        });
        let term = Term(message.term);
        let note = match (is_pre, refused) {
            (true, _) if message.term == 0 => return,
            // The reason for the refusal is unknown.
            (_, Some(None)) => return,
            (true, refused) => {
                Note::AnsweredPreVote { candidate, term, refused: refused.flatten() }
            }
            (false, Some(Some(why))) => Note::RefusedVote { candidate, term, why },
            // The answer to a duplicate request.
            (false, None) if member.voted_for == Some(candidate) => return,
            (false, None) => {
                member.voted_for = Some(candidate);
                member.role = Some(Role::Follower);
                if is_compared {
                    Note::Voted { candidate, term, last, newer: None }
                } else {
                    Note::GaveVote { candidate, term }
                }
            }
        };
        self.journal.note(node, note);
    }

    /// Marks the node as leader, after it sent a message that only leaders send.
    fn leads(&mut self, node: NodeId) {
        let now = self.journal.now;
        let Some(member) = self.members.get_mut(&node) else { return };
        if member.is_leader() {
            return;
        }
        let votes = std::mem::take(&mut member.votes).len();
        let was_candidate = member.role == Some(Role::Candidate);
        (member.role, member.leads_since) = (Some(Role::Leader), now);
        member.leader = Some(node);
        member.matched = BTreeMap::new();
        let term = Term(member.term);
        let votes = agreement(self.voters, votes);
        if was_candidate && votes.decides() {
            self.journal.note(node, Note::BecameLeader { term, votes });
        } else if !self.about.system.is_etcd() {
            self.journal.shift(node, RaftChange::Became { stance: RoleKind::Leader, term });
        }
    }

    fn sends_as_leader(&mut self, leader: NodeId, to: NodeId, message: &RaftMessage) {
        for entry in &message.entries {
            self.record_leader_entry(leader, &Arc::new(entry.clone()));
        }
        let (now, is_etcd) = (self.journal.now, self.about.system.is_etcd());
        let Some(member) = self.members.get_mut(&leader) else { return };
        member.heard_at = now;
        match message.kind {
            Kind::Snap => {
                member.log.reaches(message.index);
                if let Some(last) = position((message.log_term, message.index)) {
                    self.journal.note(leader, Note::SendsSnapshot { follower: to, last });
                }
            }
            Kind::TimeoutNow => self.journal.note(leader, Note::AskedToStand { to }),
            _ => {
                if message.kind == Kind::App {
                    member.log.reaches(message.index);
                }
                if message.commit <= member.commit_index {
                    return;
                }
                // Assume that it applies committed entries at once.
                (member.commit_index, member.last_applied) = (message.commit, message.commit);
                let has_it = |voter: &&NodeId| {
                    **voter == leader || member.matched.get(voter) >= Some(&message.commit)
                };
                let copies = agreement(self.voters, self.voters.iter().filter(has_it).count());
                let of_term = member.log.get(message.commit).map(|entry| entry.term);
                let own_term = of_term.map_or(is_etcd, |term| term == member.term);
                // An observer that joined late has missed the acknowledgments.
                let is_explained = copies.decides() && (is_etcd || own_term);
                if let Some(last) = Index::new(message.commit).filter(|_| is_explained) {
                    self.journal
                        .note(leader, Note::Committed { last, copies, own_term, on_disk: is_etcd });
                } else if !is_etcd {
                    self.journal
                        .shift(leader, RaftChange::Committed { last: message.commit, leads: true });
                }
                self.requests.mark_committed(leader, message.commit, self.journal);
            }
        }
    }

    /// Records an entry in the leader's log.
    fn record_leader_entry(&mut self, leader: NodeId, entry: &Arc<Entry>) {
        let Some(member) = self.members.get_mut(&leader) else { return };
        let is_new = entry.index > member.log.last() && entry.term == member.term;
        member.log.put(entry);
        let Some(position) = position((entry.term, entry.index)).filter(|_| is_new) else { return };
        self.journal.note(leader, Note::Proposed { position, noop: entry.is_noop() });
        self.requests.mark_appended(leader, position, &entry.what, self.journal);
    }

    /// Marks the node as a follower, after it answered a leader.
    fn follows(&mut self, node: NodeId, leader: NodeId) {
        let Some(member) = self.members.get_mut(&node) else { return };
        let (was_candidate, term) = (member.role == Some(Role::Candidate), Term(member.term));
        member.leader = Some(leader);
        if !member.is_leader() {
            member.role = Some(Role::Follower);
        }
        if was_candidate {
            let why = StepDown::LeaderExists(leader);
            self.journal.note(node, Note::SteppedDown { led: false, term, why });
        }
    }

    /// Handles a node's refusal of the entries after `index`.
    fn refuses_append(&mut self, node: NodeId, leader: NodeId, index: u64) {
        let entry = self.members.get(&leader).and_then(|member| member.log.get(index));
        let Some(prev) = entry.and_then(|entry| position((entry.term, entry.index))) else {
            return;
        };
        let is_etcd = self.about.system.is_etcd();
        let Some(member) = self.members.get_mut(&node) else { return };
        let found = member.log.get(index).map(|entry| Term(entry.term));
        if found != Some(prev.term) {
            self.journal.note(node, Note::Conflicted { leader, prev, found });
        } else if !is_etcd {
            // It had the entry, and has lost it: its program saves no log.
            member.log.cut_from(index);
            member.commit_index = member.commit_index.min(index - 1);
        }
    }

    fn answers_append(&mut self, node: NodeId, leader: NodeId, message: &RaftMessage) {
        if message.reject {
            return self.refuses_append(node, leader, message.index);
        }
        let leaders = self.members.get(&leader).map(|member| &member.log);
        let own = self.members.get(&node).map(|member| &member.log);
        let is_new = |entry: &&Arc<Entry>| {
            let known = own.and_then(|log| log.get(entry.index));
            entry.index <= message.index && known.is_none_or(|known| known.term != entry.term)
        };
        let entries = leaders.into_iter().flat_map(Log::entries);
        let new: Vec<_> = entries.filter(is_new).cloned().collect();
        let Some(member) = self.members.get_mut(&node) else { return };
        let before = member.log.last();
        let mut gone = None;
        for entry in &new {
            gone = gone.or(member.log.put(entry));
        }
        let has_snapshot = member.snapshot > before && member.snapshot <= message.index;
        member.log.reaches(message.index);
        let snapshot = member.snapshot;
        if let Some((first, last)) = gone
            && let (Some(first), Some(last)) = (Index::new(first), Index::new(last))
        {
            self.journal.note(node, Note::Truncated { first, last });
        }
        let first = gone.map_or(before + 1, |(first, _)| first);
        if has_snapshot && let Some(last) = position((message.term, snapshot)) {
            self.journal.note(node, Note::InstalledSnapshot { from: leader, last, kept: 0 });
        } else if let (Some(first), Some(last)) = (Index::new(first), Index::new(message.index))
            && first <= last
        {
            self.journal.note(node, Note::Appended { from: leader, first, last });
        }
    }

    /// Updates the receiver of a message. For a paused member, the message only counts as waiting.
    pub(crate) fn on_arrival(&mut self, from: NodeId, to: NodeId, message: &RaftMessage) {
        let (now, is_etcd) = (self.journal.now, self.about.system.is_etcd());
        let Some(member) = self.members.get_mut(&to) else { return };
        if member.status == Status::Paused {
            member.waiting += 1;
            return;
        }
        if let Some(term) = message.term_of_sender().filter(|term| *term > member.term) {
            member.heard_of = Some((term, from));
        }
        match message.kind {
            Kind::VoteResp | Kind::AppResp if message.term != member.term => {}
            Kind::VoteResp if !message.reject && member.role == Some(Role::Candidate) => {
                if !member.votes.insert(from) {
                    return;
                }
                let votes = member.votes.len();
                if self.knows_voters {
                    let votes = agreement(self.voters, votes);
                    self.journal.note(to, Note::CountedVote { from, votes });
                }
            }
            Kind::AppResp if !message.reject && member.is_leader() && from != to => {
                let matched = member.matched.entry(from).or_default();
                *matched = message.index.max(*matched);
            }
            Kind::AppResp if member.is_leader() && is_etcd => {
                let hint = message.reject_hint.min(message.index.saturating_sub(1));
                if let Some(next_index) = Index::new(hint + 1) {
                    self.journal.note(to, Note::SteppedBack { follower: from, next_index });
                }
            }
            kind if kind.is_leaders() && message.term >= member.term => {
                member.heard_at = now;
                if kind == Kind::Snap {
                    member.snapshot = message.index;
                }
                let last = message.index + message.entries.len() as u64;
                // The leader's commit index only applies to entries that the follower is known to
                // share.
                let known = if kind == Kind::App { last } else { member.log.last() };
                let commit = message.commit.min(known);
                if commit > member.commit_index && (is_etcd || shares_log(member, message)) {
                    (member.commit_index, member.last_applied) = (commit, commit);
                    if let Some(last) = Index::new(commit) {
                        self.journal.note(to, Note::LearnedCommit { last });
                    }
                }
            }
            _ => {}
        }
    }
}

/// Whether a program's message reveals its sender's state. If the first message after a start has a
/// lower term, the sender has lost its saved state, and is reset here.
fn reveals_sender(sender: &mut Member, is_to_itself: bool, message: &RaftMessage) -> bool {
    if message.kind == Kind::Other || sender.status == Status::Down || is_to_itself {
        return false;
    }
    let is_pre_vote = matches!(message.kind, Kind::PreVote | Kind::PreVoteResp);
    if !is_pre_vote && std::mem::take(&mut sender.is_fresh) && message.term < sender.term {
        sender.forgets();
    }
    is_pre_vote || message.term > 0 || sender.term == 0
}

/// Whether a follower is known to accept a leader's message.
fn shares_log(follower: &Member, message: &RaftMessage) -> bool {
    match (message.kind, follower.log.get(message.index)) {
        (Kind::App, Some(entry)) => entry.term == message.log_term,
        (Kind::App, None) => message.log_term == 0 || follower.log.last() >= message.index,
        _ => follower.log.last_term() == Some(message.term),
    }
}

/// Compares `agree` voters with the majority that is needed.
pub(crate) fn agreement(voters: &[NodeId], agree: usize) -> Agreement {
    Agreement { new: QuorumCount { agree, needed: majority(voters), of: voters.len() }, old: None }
}

fn position((term, index): (u64, u64)) -> Option<Position> {
    Some(Position { term: Term(term), index: Index::new(index)? })
}
