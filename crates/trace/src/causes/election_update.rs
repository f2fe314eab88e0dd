//! Explains the changes that one event made to a node's term, vote, and role.
//!
//! The node's notes in the event log come first, because they say what happened. Any remaining
//! difference is explained in the order in which Raft makes the changes: term, vote, and role.

use kvorum_playground::jobs::causality::graph::{CausalDetail, CauseRef};
use kvorum_playground::view::CauseKind;
use kvorum_raft::{NodeId, Note, StepDown, Term};
use kvorum_sim::cluster::{FactKind, RaftChange, Status};

use super::election::{ElectionState, Elections, ReceivedTerm, Vote};
use super::faults::Faults;
use super::{Event, logged, note_detail, unseen_cause};
use crate::cluster::member::Member;
use crate::format::Role;
use crate::leadership::Leadership;
use crate::leadership::clue::Clue;

/// An update to one node's election state, with everything that may explain the changes.
pub(super) struct NodeUpdate<'a> {
    pub(super) id: NodeId,
    /// The node's inferred state after the event.
    pub(super) member: &'a Member,
    /// The state that has been explained so far.
    pub(super) state: ElectionState,
    pub(super) event: &'a Event<'a>,
    pub(super) others: &'a Elections,
    pub(super) faults: &'a Faults,
    pub(super) leadership: &'a Leadership,
}

impl NodeUpdate<'_> {
    /// Records a cause for each change to the node's term, vote, and role. Returns the new state.
    pub(super) fn explain_changes(mut self) -> ElectionState {
        let member = self.member;
        let event = self.event;

        // First record the changes that come with a note, which says why they happened.
        for note in event.notes(self.id) {
            match note {
                Note::SteppedDown { why, .. } => self.record_step_down(note, *why),
                Note::StoodForElection { .. } | Note::AskedForPreVotes { .. } => {
                    self.record_election_start(note)
                }
                _ => {}
            }
        }

        // Any other change has to be inferred from the node's state. Keeping a role in a new term
        // takes a new election, except for a follower.
        let is_new_term = self.state.term() != Some(member.term);
        let is_new_role = |role: &Role| {
            Some(*role) != self.state.role() || (is_new_term && *role != Role::Follower)
        };
        let new_role = member.role.filter(is_new_role);

        // A candidacy explains the node's new term and its vote, so it has to be recorded first.
        if new_role == Some(Role::Candidate) {
            self.record_inferred_candidacy();
        }
        if is_new_term {
            // An election in an earlier term can't explain a win in this one.
            self.state.votes_received.clear();
            if new_role == Some(Role::Leader) {
                self.state.role = None;
            }
            self.record_term();
        }
        if let Some(candidate) = member.voted_for
            && !self.state.has_voted(member.term, candidate)
        {
            self.record_vote(candidate);
        }

        match new_role {
            Some(Role::Leader) => self.record_election_win(),
            Some(Role::Follower) => self.record_follower_role(),
            Some(Role::PreCandidate) => {
                let cause = event.add_state(self.id, "asks for pre-votes", self.timeout_causes());
                self.set_role(Role::PreCandidate, cause);
            }
            None if member.role.is_none() => self.state.role = None,
            Some(Role::Candidate) | None => {}
        }
        self.state
    }

    fn set_role(&mut self, role: Role, cause: CauseRef) {
        self.state.role = Some((role, cause));
        self.state.votes_received.clear();
    }

    /// Explains how the node learned of `term`. If we saw no message that told it, this falls back
    /// on the candidacy that began the term.
    fn causes_of_learning_term(&self, term: u64) -> Vec<CauseRef> {
        if let Some(source) = self.state.source_of_term(term) {
            return vec![source.cause];
        }

        let nodes = self.event.cluster.members.keys();
        let candidacies: Vec<CauseRef> =
            nodes.filter_map(|node| self.others.vote_for(*node, *node, term)).collect();

        // With several candidates, we can't tell which one the term came from.
        let mut causes = if candidacies.len() > 1 { Vec::new() } else { candidacies };
        causes.push(unseen_cause(format!("how {} learned of term {term}", self.id)));
        causes
    }

    /// Records why the node is in its current term, unless that's already known.
    fn record_term(&mut self) {
        let node = self.id;
        let term = self.member.term;
        let event = self.event;

        let term_event = match (self.state.term(), self.state.source_of_term(term)) {
            (Some(previous), _) if previous == term => return,
            (None, _) if term == 0 => {
                let words = format!("{node} appears in the trace, but its term isn't known yet.");
                let detail = CausalDetail::Observed { node: Some(node), words };
                event.add_as(CauseKind::Beginning, detail, [])
            }
            // The term went backward, so the node lost its state. Blame its last stop or restart.
            (Some(previous), _) if previous > term => {
                self.state.highest_term_received = None;
                let faults = [self.faults.last_stop(node), self.faults.last_restart(node)];
                let last_fault = faults.into_iter().flatten().max_by_key(|fault| fault.number);
                let cause = last_fault
                    .unwrap_or_else(|| unseen_cause(format!("why {node}'s term decreased")));
                event.add_state(node, &format!("is in term {term}"), [cause])
            }
            // We saw the message that brought the new term.
            (_, Some(ReceivedTerm { sender, cause, .. })) => {
                event.add(CausalDetail::TookTerm { node, term: Term(term), from: sender }, [cause])
            }
            _ => {
                let causes = self.causes_of_learning_term(term);
                event.add_state(node, &format!("is in term {term}"), causes)
            }
        };
        self.state.term = Some((term, term_event));
    }

    /// Records the step-down that `note` describes. If the term is new, this explains it too.
    fn record_step_down(&mut self, note: &Note, reason: StepDown) {
        let term = self.member.term;
        let causes = match (reason, note) {
            (StepDown::LeaderExists(leader), _) => {
                Vec::from_iter(self.others.leadership_cause(leader, term))
            }
            // Blame the cut links and the stopped nodes that may have cost it the majority.
            (StepDown::NoQuorum, _) => {
                let stopped_nodes =
                    self.event.cluster.servers().filter(|(_, status)| *status != Status::Running);
                let stops = stopped_nodes.filter_map(|(node, _)| self.faults.last_stop(node));
                self.faults.cuts_affecting(self.id).chain(stops).collect()
            }
            (_, Note::SteppedDown { term, .. }) => self.causes_of_learning_term(term.0),
            _ => Vec::new(),
        };

        let step_down = self.event.add(note_detail(self.id, note), causes);
        if self.state.term() != Some(term) {
            self.state.term = Some((term, step_down.clone()));
        }
        self.set_role(Role::Follower, step_down);
    }

    fn record_election_start(&mut self, note: &Note) {
        let id = self.id;
        let (kind, mut causes) = match note {
            Note::StoodForElection { transfer: true, .. } => {
                let not_seen = || unseen_cause(format!("who asked {id} to start an election"));
                let request = self.state.transfer_request.take().unwrap_or_else(not_seen);
                (CauseKind::Server, vec![request])
            }
            // An election that no timer triggered follows a successful PreVote round.
            Note::StoodForElection { waited: None, .. } => {
                (CauseKind::Server, self.causes_of_win(Role::PreCandidate))
            }
            _ => (CauseKind::Timer, self.timeout_causes()),
        };

        if matches!(note, Note::AskedForPreVotes { .. }) {
            // A PreVote round doesn't start a term, so the term needs a cause of its own.
            self.record_term();
            let pre_vote_round = self.event.add_as(kind, note_detail(id, note), causes);
            self.set_role(Role::PreCandidate, pre_vote_round);
        } else {
            causes.extend(self.double_vote_causes(id));
            self.become_candidate(self.event.add_as(kind, note_detail(id, note), causes));
        }
    }

    /// Records that the node is a candidate when we didn't see its election start.
    fn record_inferred_candidacy(&mut self) {
        let mut causes = match self.state.transfer_request.take() {
            Some(request) => vec![request],
            None if self.state.role() == Some(Role::PreCandidate) => {
                self.causes_of_win(Role::PreCandidate)
            }
            None => self.timeout_causes(),
        };

        // A cluster's first election needs no explanation.
        if causes.is_empty() && self.member.term > 1 {
            causes.push(unseen_cause(format!("what made {} start an election", self.id)));
        }
        causes.extend(self.double_vote_causes(self.id));
        self.become_candidate(self.add_role_event("is a candidate", causes));
    }

    fn become_candidate(&mut self, candidacy: CauseRef) {
        let term = self.member.term;
        self.state.term = Some((term, candidacy.clone()));
        self.state.last_vote = Some(Vote { term, candidate: self.id, cause: candidacy.clone() });
        self.set_role(Role::Candidate, candidacy);
    }

    /// Adds the node's new role to the graph. It uses the event log's wording if there is any, and
    /// otherwise `phrase`, such as "is the leader."
    fn add_role_event(&self, phrase: &str, causes: impl IntoIterator<Item = CauseRef>) -> CauseRef {
        let is_role_change = |fact: &FactKind| {
            matches!(
                fact,
                FactKind::Server(_, Note::BecameLeader { .. })
                    | FactKind::Shifted(_, RaftChange::Became { .. })
            )
        };
        let state = match self.member.term {
            0 => phrase.to_string(),
            term => format!("{phrase} in term {term}"),
        };
        self.event.add_fact_or_state(self.id, is_role_change, &state, causes)
    }

    /// Returns the log lines and faults that explain why the node stopped hearing from its leader.
    fn timeout_causes(&self) -> Vec<CauseRef> {
        let mut log_lines = self.leadership.current_causes();
        let is_this_node = |node| node == self.id;
        let explains_lost_leader =
            |line: &Clue| line.explains_loss_of(self.leadership.leader(), is_this_node);

        // Keep the lines that this node logged, and those that show why its leader was lost.
        log_lines.retain(|line| line.node == self.id || explains_lost_leader(line));
        let mut causes: Vec<CauseRef> = log_lines.iter().copied().map(logged::clue_event).collect();

        // If the node never had a leader, no fault is needed to explain its timeout.
        let Some((leader, last_contact)) = self.state.last_leader_contact else { return causes };

        // Add the stops, restarts, drops, and cut links since it last heard from the leader. If
        // neither these nor the log lines explain the silence, say that the cause is unknown.
        let faults = self.faults.causes_of_lost_contact(self.id, leader, last_contact);
        let is_explained =
            !faults.is_empty() || log_lines.iter().copied().any(explains_lost_leader);
        if !is_explained && leader != self.id {
            let unseen_fault = format!("a fault that kept {} from hearing {leader}", self.id);
            causes.push(unseen_cause(unseen_fault));
        }
        causes.extend(faults);
        causes
    }

    /// Returns the lines in the node's own log that show why it's no longer the leader.
    fn lost_leadership_causes(&self) -> Vec<CauseRef> {
        let log_lines = match self.leadership.latest_change() {
            Some(change) if change.from == Some(self.id) && change.to != change.from => {
                change.causes.iter().collect()
            }
            // The logs haven't shown a successor yet.
            _ if self.leadership.leader() == Some(self.id) => self.leadership.current_causes(),
            _ => Vec::new(),
        };
        log_lines.into_iter().filter(|line| line.node == self.id).map(logged::clue_event).collect()
    }

    /// Returns why the node won an election (as a `Candidate`) or a PreVote round (as a
    /// `PreCandidate`): the start of that round, and the votes that it received.
    fn causes_of_win(&self, role: Role) -> Vec<CauseRef> {
        let round_start = self.state.cause_of_role(role);
        let votes = self.state.votes_received.values().cloned();
        let mut causes: Vec<CauseRef> = round_start.into_iter().chain(votes).collect();
        if !self.has_majority() {
            let votes = if role == Role::PreCandidate { "pre-votes" } else { "votes" };
            causes.push(unseen_cause(format!("a majority of {votes} for {}", self.id)));
        }
        causes
    }

    /// Whether the votes that we saw the node receive, plus its own, form a majority.
    fn has_majority(&self) -> bool {
        self.event.is_majority(self.state.votes_received.len() + 1)
    }

    /// If voting for `candidate` now contradicts the node's previous vote, returns that vote and
    /// the restart that may have erased it. Otherwise, returns nothing.
    fn double_vote_causes(&self, candidate: NodeId) -> Vec<CauseRef> {
        let term = self.member.term;
        let Some(previous) = &self.state.last_vote else { return Vec::new() };
        let is_contradicted =
            previous.term > term || (previous.term == term && previous.candidate != candidate);
        if !is_contradicted {
            return Vec::new();
        }

        let last_restart = self.faults.last_restart(self.id);
        let restart = last_restart.filter(|restart| restart.number > previous.cause.number);
        let not_seen = || unseen_cause(format!("why {} voted a second time", self.id));
        vec![previous.cause.clone(), restart.unwrap_or_else(not_seen)]
    }

    fn record_vote(&mut self, candidate: NodeId) {
        let term = self.member.term;
        let not_seen = || unseen_cause(format!("that {candidate} asked for votes in term {term}"));
        let candidacy = self.others.vote_for(candidate, candidate, term).unwrap_or_else(not_seen);
        let causes = [candidacy].into_iter().chain(self.double_vote_causes(candidate));

        let is_vote = |fact: &FactKind| {
            matches!(
                fact,
                FactKind::Server(_, Note::Voted { .. } | Note::GaveVote { .. })
                    | FactKind::Shifted(_, RaftChange::Voted { .. })
            )
        };
        let state = format!("has voted for {candidate} in term {term}");
        let cause = self.event.add_fact_or_state(self.id, is_vote, &state, causes);
        self.state.last_vote = Some(Vote { term, candidate, cause });
    }

    fn record_election_win(&mut self) {
        // Logs show that a vote was cast, but not that it arrived. If we saw too few arrive, count
        // every vote that was cast for this node.
        if !self.has_majority() {
            for voter in self.event.cluster.members.keys() {
                if let Some(vote) = self.others.vote_for(*voter, self.id, self.member.term) {
                    self.state.votes_received.or_insert_with(*voter, || vote);
                }
            }
        }

        let causes = self.causes_of_win(Role::Candidate);
        let win = self.add_role_event("is the leader", causes);
        self.set_role(Role::Leader, win);
    }

    /// Records that the node is a follower when we didn't see it step down.
    fn record_follower_role(&mut self) {
        let term_cause = self.state.term.as_ref().map(|(_, cause)| cause.clone());
        let term = self.member.term;
        let leader_win =
            self.member.leader.and_then(|leader| self.others.leadership_cause(leader, term));
        // Cite the last restart only if we don't know the node's previous role.
        let restart =
            if self.state.role.is_none() { self.faults.last_restart(self.id) } else { None };

        let causes = [term_cause, leader_win, restart].into_iter().flatten();
        let causes = causes.chain(self.lost_leadership_causes());
        let role_event = self.add_role_event("is a follower", causes);
        self.set_role(Role::Follower, role_event);
    }
}
