//! The causes of terms, votes and roles.

use std::collections::BTreeMap;

use kvorum_determinism::bounded::keep_last;
use kvorum_playground::jobs::causality::graph::{CausalDetail, CauseRef};
use kvorum_playground::view::CauseKind;
use kvorum_raft::{NodeId, Note, StepDown, Term};
use kvorum_sim::cluster::{FactKind, RaftChange, Status};

use super::faults::Faults;
use super::{Arrival, Event, logged, note_detail, unseen};
use crate::cluster::member::Member;
use crate::format::Role;
use crate::format::message::Kind;
use crate::leadership::Leadership;
use crate::leadership::clue::Clue;

/// How many candidacies of a node are remembered.
const MAX_CANDIDACIES: usize = 32;

/// The notes of all nodes.
#[derive(Clone, Debug, Default)]
pub(super) struct Elections {
    nodes: BTreeMap<NodeId, Notes>,
}

/// The known election state of a node, each part with its cause.
#[derive(Clone, Debug, Default)]
struct Notes {
    term: Option<(u64, CauseRef)>,
    role: Option<(Role, CauseRef)>,
    /// Its last vote, with the term and the candidate.
    vote: Option<(u64, NodeId, CauseRef)>,
    /// Its latest votes for itself, by term: a request can be answered after the candidate has
    /// moved on.
    candidacies: BTreeMap<u64, CauseRef>,
    /// The votes or pre-votes received in the current role.
    grants: BTreeMap<NodeId, CauseRef>,
    /// The highest term in a received message: the term, the sender, and why the sender is in that
    /// term.
    heard: Option<(u64, NodeId, CauseRef)>,
    /// The last leader heard from, and the number of the event in which that leader sent the
    /// message.
    leader: Option<(NodeId, u64)>,
    /// A leader's request to start an election.
    urged: Option<CauseRef>,
}

/// Updates the notes of one node, with access to everything that may explain the change.
struct Update<'a> {
    id: NodeId,
    member: &'a Member,
    notes: Notes,
    event: &'a Event<'a>,
    others: &'a Elections,
    faults: &'a Faults,
    leadership: &'a Leadership,
}

impl Elections {
    pub(super) fn take(
        &mut self,
        event: &Event<'_>,
        arrival: Option<&Arrival<'_>>,
        faults: &Faults,
        leadership: &Leadership,
    ) {
        if let Some(arrival) = arrival {
            self.nodes.entry(arrival.to).or_default().receive(event, arrival);
        }
        for (&id, member) in &event.cluster.members {
            let notes = self.nodes.entry(id).or_default();
            // A status names a leader without a message.
            if let Some(leader) = member.leader
                && notes.leader.is_none_or(|(known, _)| known != leader)
            {
                notes.leader = Some((leader, event.position.instant.events));
            }
            if notes.is_current(member) && event.notes(id).next().is_none() {
                continue;
            }
            let notes = std::mem::take(notes);
            let mut notes =
                Update { id, member, notes, event, others: self, faults, leadership }.finish();
            if let Some((term, _, why)) = notes.vote.as_ref().filter(|vote| vote.1 == id) {
                notes.candidacies.insert(*term, why.clone());
                keep_last(&mut notes.candidacies, MAX_CANDIDACIES);
            }
            self.nodes.insert(id, notes);
        }
    }

    pub(super) fn term(&self, node: NodeId) -> Option<CauseRef> {
        Some(self.nodes.get(&node)?.term.as_ref()?.1.clone())
    }

    pub(super) fn role(&self, node: NodeId) -> Option<CauseRef> {
        Some(self.nodes.get(&node)?.role.as_ref()?.1.clone())
    }

    /// The vote of a node, if its last one was in this term.
    pub(super) fn vote_in(&self, node: NodeId, term: u64) -> Option<CauseRef> {
        let (voted_in, _, why) = self.nodes.get(&node)?.vote.as_ref()?;
        (*voted_in == term).then(|| why.clone())
    }

    /// Like `vote_in`, but only if the vote was for this candidate.
    fn vote_for(&self, node: NodeId, candidate: NodeId, term: u64) -> Option<CauseRef> {
        if node == candidate {
            return self.nodes.get(&node)?.candidacies.get(&term).cloned();
        }
        self.vote_in(node, term).filter(|_| self.nodes[&node].has_voted(term, candidate))
    }

    /// Why a node is the leader, if it leads this term.
    pub(super) fn leadership(&self, node: NodeId, term: u64) -> Option<CauseRef> {
        let notes = self.nodes.get(&node).filter(|notes| notes.term() == Some(term))?;
        notes.role_as(Role::Leader)
    }

    /// The answer to a request for pre-votes that a node sends with this event.
    pub(super) fn pre_vote(
        &self,
        event: &Event<'_>,
        node: NodeId,
        candidate: NodeId,
    ) -> Option<CauseRef> {
        let note = event.notes(node).find(|note| matches!(note, Note::AnsweredPreVote { .. }))?;
        let asked = self.nodes.get(&candidate).and_then(|notes| notes.role_as(Role::PreCandidate));
        Some(event.add(note_detail(node, note), asked))
    }

    /// The request to start an election that a leader sends with this event.
    pub(super) fn handover(&self, event: &Event<'_>, node: NodeId) -> Option<CauseRef> {
        let note = event.notes(node).find(|note| matches!(note, Note::AskedToStand { .. }))?;
        Some(event.add(note_detail(node, note), self.role(node)))
    }
}

impl Notes {
    fn term(&self) -> Option<u64> {
        self.term.as_ref().map(|(term, _)| *term)
    }

    fn role(&self) -> Option<Role> {
        self.role.as_ref().map(|(role, _)| *role)
    }

    fn role_as(&self, wanted: Role) -> Option<CauseRef> {
        self.role.as_ref().filter(|(role, _)| *role == wanted).map(|(_, why)| why.clone())
    }

    fn has_voted(&self, term: u64, candidate: NodeId) -> bool {
        self.vote.as_ref().is_some_and(|vote| (vote.0, vote.1) == (term, candidate))
    }

    fn is_current(&self, member: &Member) -> bool {
        (self.term(), self.role()) == (Some(member.term), member.role)
            && member.voted_for.is_none_or(|candidate| self.has_voted(member.term, candidate))
    }

    fn receive(&mut self, event: &Event<'_>, arrival: &Arrival<'_>) {
        let Arrival { from, to, message, carried } = arrival;
        if let (Some(term), Some(why)) = (message.term_of_sender(), &carried.term)
            && self.heard.as_ref().is_none_or(|(known, ..)| *known < term)
        {
            self.heard = Some((term, *from, why.clone()));
        }
        if message.kind.is_leaders() && Some(message.term) >= self.term() {
            self.leader = Some((*from, carried.sent));
        }
        let counted = event.notes(*to).find(|note| matches!(note, Note::CountedVote { .. }));
        let grant = match (message.kind, counted) {
            (_, Some(note)) => Some(event.add(note_detail(*to, note), carried.main.clone())),
            (Kind::PreVoteResp, _)
                if !message.reject && self.role() == Some(Role::PreCandidate) =>
            {
                carried.main.clone()
            }
            (Kind::TimeoutNow, _) => return self.urged.clone_from(&carried.main),
            _ => None,
        };
        self.grants.extend(grant.map(|why| (*from, why)));
    }
}

impl Update<'_> {
    /// Records the event log's facts about the node, then explains the remaining changes.
    fn finish(mut self) -> Notes {
        let (id, member, event) = (self.id, self.member, self.event);
        for note in event.notes(id) {
            match note {
                Note::SteppedDown { why, .. } => self.steps_down(note, *why),
                Note::StoodForElection { .. } | Note::AskedForPreVotes { .. } => {
                    self.start_election(note)
                }
                _ => {}
            }
        }
        // A follower's role is not new just because its term is.
        let is_new_term = self.notes.term() != Some(member.term);
        let is_new = |role: &Role| {
            Some(*role) != self.notes.role() || is_new_term && *role != Role::Follower
        };
        let role = member.role.filter(is_new);
        if role == Some(Role::Candidate) {
            self.start_election_without_timeout();
        }
        if is_new_term {
            // An election of an earlier term explains nothing.
            self.notes.grants.clear();
            if role == Some(Role::Leader) {
                self.notes.role = None;
            }
            self.enters_term();
        }
        let is_new = |candidate: &NodeId| !self.notes.has_voted(member.term, *candidate);
        if let Some(candidate) = member.voted_for.filter(is_new) {
            self.votes(candidate);
        }
        match role {
            Some(Role::Leader) => self.leads(),
            Some(Role::Follower) => self.follows(),
            Some(Role::PreCandidate) => {
                let why = event.add_state(id, "asks for pre-votes", self.silence());
                self.takes(Role::PreCandidate, why);
            }
            None if member.role.is_none() => self.notes.role = None,
            Some(Role::Candidate) | None => {}
        }
        self.notes
    }

    fn takes(&mut self, role: Role, why: CauseRef) {
        self.notes.role = Some((role, why));
        self.notes.grants.clear();
    }

    /// The node from which this one learned of the term, and why that node is in the term.
    fn term_source(&self, term: u64) -> Option<(NodeId, CauseRef)> {
        let heard = self.notes.heard.as_ref().filter(|(heard, ..)| *heard == term);
        heard.map(|(_, from, why)| (*from, why.clone()))
    }

    /// The cause from `term_source`, or else the election that began the term, if only one was
    /// seen.
    fn how_it_learned(&self, term: u64) -> Vec<CauseRef> {
        if let Some((_, why)) = self.term_source(term) {
            return vec![why];
        }
        let nodes = self.event.cluster.members.keys();
        let mut causes: Vec<CauseRef> =
            nodes.filter_map(|node| self.others.vote_for(*node, *node, term)).collect();
        if causes.len() > 1 {
            causes.clear();
        }
        causes.push(unseen(format!("how {} learned of term {term}", self.id)));
        causes
    }

    fn enters_term(&mut self) {
        let (node, term, event) = (self.id, self.member.term, self.event);
        let why = match (self.notes.term(), self.term_source(term)) {
            (Some(known), _) if known == term => return,
            (None, _) if term == 0 => {
                let words = format!("{node} appears in the trace; no term of it was seen yet.");
                let detail = CausalDetail::Observed { node: Some(node), words };
                event.add_as(CauseKind::Beginning, detail, [])
            }
            // The term went backward: the node has lost its state.
            (Some(known), _) if known > term => {
                self.notes.heard = None;
                let faults = [self.faults.stop(node), self.faults.restart(node)];
                let last = faults.into_iter().flatten().max_by_key(|why| why.number);
                let cause =
                    last.unwrap_or_else(|| unseen(format!("why the term of {node} went back")));
                event.add_state(node, &format!("is in term {term}"), [cause])
            }
            (_, Some((from, why))) => {
                event.add(CausalDetail::TookTerm { node, term: Term(term), from }, [why])
            }
            _ => event.add_state(node, &format!("is in term {term}"), self.how_it_learned(term)),
        };
        self.notes.term = Some((term, why));
    }

    fn steps_down(&mut self, note: &Note, reason: StepDown) {
        let (id, term) = (self.id, self.member.term);
        let causes = match (reason, note) {
            (StepDown::LeaderExists(leader), _) => {
                Vec::from_iter(self.others.leadership(leader, term))
            }
            (StepDown::NoQuorum, _) => {
                let others =
                    self.event.cluster.servers().filter(|(_, status)| *status != Status::Running);
                let stops = others.filter_map(|(other, _)| self.faults.stop(other));
                self.faults.isolation(id).chain(stops).collect()
            }
            (_, Note::SteppedDown { term, .. }) => self.how_it_learned(term.0),
            _ => Vec::new(),
        };
        let why = self.event.add(note_detail(id, note), causes);
        if self.notes.term() != Some(term) {
            self.notes.term = Some((term, why.clone()));
        }
        self.takes(Role::Follower, why);
    }

    /// Records that the node asks for votes or pre-votes.
    fn start_election(&mut self, note: &Note) {
        let id = self.id;
        let (kind, mut causes) = match note {
            Note::StoodForElection { transfer: true, .. } => {
                let not_seen = || unseen(format!("who asked {id} to start an election"));
                (CauseKind::Server, vec![self.notes.urged.take().unwrap_or_else(not_seen)])
            }
            Note::StoodForElection { waited: None, .. } => {
                (CauseKind::Server, self.support(Role::PreCandidate, "pre-votes"))
            }
            _ => (CauseKind::Timer, self.silence()),
        };
        if matches!(note, Note::AskedForPreVotes { .. }) {
            self.enters_term();
            let why = self.event.add_as(kind, note_detail(id, note), causes);
            return self.takes(Role::PreCandidate, why);
        }
        causes.extend(self.forgotten_vote(id));
        self.become_candidate(self.event.add_as(kind, note_detail(id, note), causes));
    }

    /// Records an election whose timeout was not observed.
    fn start_election_without_timeout(&mut self) {
        let mut causes = match self.notes.urged.take() {
            Some(urged) => vec![urged],
            None if self.notes.role() == Some(Role::PreCandidate) => {
                self.support(Role::PreCandidate, "pre-votes")
            }
            None => self.silence(),
        };
        // The first election needs no reason.
        if causes.is_empty() && self.member.term > 1 {
            causes.push(unseen(format!("what made {} start an election", self.id)));
        }
        causes.extend(self.forgotten_vote(self.id));
        self.become_candidate(self.record_role("is a candidate", causes));
    }

    fn become_candidate(&mut self, why: CauseRef) {
        let term = self.member.term;
        self.notes.term = Some((term, why.clone()));
        self.notes.vote = Some((term, self.id, why.clone()));
        self.takes(Role::Candidate, why);
    }

    /// Adds the node's new role to the graph, worded as in the event log if possible, else with
    /// `role`.
    fn record_role(&self, role: &str, causes: impl IntoIterator<Item = CauseRef>) -> CauseRef {
        let is_it = |what: &FactKind| {
            matches!(
                what,
                FactKind::Server(_, Note::BecameLeader { .. })
                    | FactKind::Shifted(_, RaftChange::Became { .. })
            )
        };
        let state = match self.member.term {
            0 => role.to_string(),
            term => format!("{role} in term {term}"),
        };
        self.event.add_fact_or_state(self.id, is_it, &state, causes)
    }

    /// The faults and the lines of logs that show why the node did not hear its leader.
    fn silence(&self) -> Vec<CauseRef> {
        let mut clues = self.leadership.causes();
        let is_rival = |node| node == self.id;
        let explains = |clue: &&Clue| clue.explains_loss_of(self.leadership.leader(), is_rival);
        clues.retain(|clue| clue.node == self.id || explains(clue));
        let mut causes: Vec<CauseRef> = clues.iter().copied().map(logged::cause).collect();
        let Some((leader, since)) = self.notes.leader else { return causes };
        let faults = self.faults.silence(self.id, leader, since);
        if faults.is_empty() && leader != self.id && !clues.iter().any(explains) {
            causes.push(unseen(format!("a fault that kept {} from hearing {leader}", self.id)));
        }
        causes.extend(faults);
        causes
    }

    /// The node's own lines that show why it no longer leads.
    fn loss_of_leadership(&self) -> Vec<CauseRef> {
        let clues = match self.leadership.latest() {
            Some(change) if change.from == Some(self.id) && change.to != change.from => {
                change.causes.iter().collect()
            }
            _ if self.leadership.leader() == Some(self.id) => self.leadership.causes(),
            _ => Vec::new(),
        };
        clues.into_iter().filter(|clue| clue.node == self.id).map(logged::cause).collect()
    }

    /// Why the node took this role, and the votes or pre-votes that it received in it.
    fn support(&self, role: Role, votes: &str) -> Vec<CauseRef> {
        let (asked, grants) = (self.notes.role_as(role), &self.notes.grants);
        let mut causes: Vec<CauseRef> = asked.into_iter().chain(grants.values().cloned()).collect();
        if !self.event.is_majority(grants.len() + 1) {
            causes.push(unseen(format!("a majority of {votes} for {}", self.id)));
        }
        causes
    }

    /// The node's vote for another candidate in this or a later term, and the restart that may have
    /// erased that vote.
    fn forgotten_vote(&self, candidate: NodeId) -> Vec<CauseRef> {
        let (id, term) = (self.id, self.member.term);
        let is_contrary = |vote: &&(u64, NodeId, CauseRef)| {
            vote.0 > term || vote.0 == term && vote.1 != candidate
        };
        let Some((.., earlier)) = self.notes.vote.as_ref().filter(is_contrary) else {
            return Vec::new();
        };
        let restart = self.faults.restart(id).filter(|why| why.number > earlier.number);
        let not_seen = || unseen(format!("why {id} voted a second time"));
        vec![earlier.clone(), restart.unwrap_or_else(not_seen)]
    }

    fn votes(&mut self, candidate: NodeId) {
        let (id, term) = (self.id, self.member.term);
        let not_seen = || unseen(format!("that {candidate} asked for votes in term {term}"));
        let asked = self.others.vote_for(candidate, candidate, term).unwrap_or_else(not_seen);
        let causes = [asked].into_iter().chain(self.forgotten_vote(candidate));
        let is_it = |what: &FactKind| {
            matches!(
                what,
                FactKind::Server(_, Note::Voted { .. } | Note::GaveVote { .. })
                    | FactKind::Shifted(_, RaftChange::Voted { .. })
            )
        };
        let state = format!("has voted for {candidate} in term {term}");
        let why = self.event.add_fact_or_state(id, is_it, &state, causes);
        self.notes.vote = Some((term, candidate, why));
    }

    fn leads(&mut self) {
        let (id, term) = (self.id, self.member.term);
        if !self.event.is_majority(self.notes.grants.len() + 1) {
            // Logs mention that a vote was given, but not that it has arrived.
            for voter in self.event.cluster.members.keys() {
                if let Some(vote) = self.others.vote_for(*voter, id, term) {
                    self.notes.grants.entry(*voter).or_insert(vote);
                }
            }
        }
        let why = self.record_role("is the leader", self.support(Role::Candidate, "votes"));
        self.takes(Role::Leader, why);
    }

    /// Records that the node is a follower without having stepped down.
    fn follows(&mut self) {
        let leader =
            self.member.leader.and_then(|leader| self.others.leadership(leader, self.member.term));
        let restart = self.faults.restart(self.id).filter(|_| self.notes.role.is_none());
        let entered = self.notes.term.as_ref().map(|(_, why)| why.clone());
        let causes = [entered, leader, restart].into_iter().flatten();
        let why = self.record_role("is a follower", causes.chain(self.loss_of_leadership()));
        self.takes(Role::Follower, why);
    }
}
