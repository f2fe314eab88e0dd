//! Turns a line that matched a pattern into facts about its writer.
//!
//! Lines often rely on earlier ones. For example, `S1 became leader` has no term, so it gets the
//! term in which S1 was a candidate. [`FactBuilder`] remembers enough to fill in such gaps.

use std::collections::BTreeMap;

use kvorum_trace::format::{Report, Role};
use kvorum_trace::{Entry, Kind, RaftMessage, SymptomKind};

use super::pattern::{PatternMatch, Placeholder};
use super::table::Meaning;
use crate::lines::printable;
use crate::statement::{
    Fact, IfSendUnlogged, MemberStatus, NameId, ParsedLogs, SymptomLine, message,
};

/// The most entries that we put in a message built from a log line.
const MAX_ENTRIES: u64 = 16;

/// How programs write that there is no leader or no vote.
const NOBODY: [&str; 5] = ["-1", "none", "null", "nil", "nobody"];

/// The fields of etcd's JSON that are quoted with a symptom.
const DETAIL_KEYS: [&str; 4] = ["took", "exceeded-duration", "signal", "error"];

pub(super) struct FactBuilder<'a, 'b> {
    pub(super) logs: &'b mut ParsedLogs<'a>,
    is_etcd: bool,
    /// The last role that each node logged, along with its term, or 0 if that's unknown.
    roles: BTreeMap<NameId, (Role, u64)>,
    /// The last term that each node logged.
    terms: BTreeMap<NameId, u64>,
    /// The nodes that have just become candidates.
    vote_requests: BTreeMap<NameId, VoteRequests>,
}

/// How far a new candidate has come in asking for votes.
#[derive(Clone, Copy, PartialEq, Eq)]
enum VoteRequests {
    NotYet,
    Sending,
}

impl<'a, 'b> FactBuilder<'a, 'b> {
    pub(super) fn new(logs: &'b mut ParsedLogs<'a>, is_etcd: bool) -> Self {
        Self {
            logs,
            is_etcd,
            roles: BTreeMap::new(),
            terms: BTreeMap::new(),
            vote_requests: BTreeMap::new(),
        }
    }

    pub(super) fn forget_roles(&mut self) {
        self.roles.clear();
    }

    pub(super) fn last_term(&self, name: &str) -> Option<u64> {
        let node = self.logs.names.iter().position(|known| known == name)?;
        self.terms.get(&(node as NameId)).copied()
    }

    /// Returns everything that one of `node`'s lines shows, including its text for the event log.
    pub(super) fn build(
        &mut self,
        node: NameId,
        meaning: Meaning,
        matched: &PatternMatch<'_>,
    ) -> Vec<Fact> {
        let text = self.event_log_text(node, meaning, matched);
        let mut facts = self.raft_facts(node, meaning, matched);
        facts.extend(self.track_vote_requests(node, meaning));

        // The text goes before its consequences, but a process has to start before it can print.
        let text_index = if meaning == Meaning::Start { facts.len() } else { 0 };
        facts.splice(text_index..text_index, text);
        facts
    }

    /// Returns a line's text for the event log, marked as a symptom if it may explain a leader
    /// change. Routine lines aren't shown.
    fn event_log_text(
        &mut self,
        node: NameId,
        meaning: Meaning,
        matched: &PatternMatch<'_>,
    ) -> Option<Fact> {
        let text = match matched.text.split_once('"') {
            Some((json_message, _)) if matched.is_in_json => json_message,
            _ => matched.text,
        };
        let mut shown_text = printable(text.trim_end_matches('\\'));

        let kind = match meaning {
            // If the role is unknown, this is the only sign that the node ran for election.
            Meaning::Polls | Meaning::GotVote
                if self.is_etcd && !self.roles.contains_key(&node) =>
            {
                SymptomKind::Candidacy
            }
            // Leaders send appends all the time, and the cluster view shows them.
            Meaning::Appends | Meaning::Mentions | Meaning::Polls => return None,
            Meaning::Grants if self.is_etcd => SymptomKind::Vote,
            Meaning::Refuses if self.is_etcd => SymptomKind::Refusal,
            Meaning::GotRefusal if self.is_etcd => SymptomKind::DeniedVote,
            Meaning::Symptom(kind) => kind,
            _ => return Some(Fact::Prints(shown_text)),
        };

        if matched.is_in_json {
            append_json_details(&mut shown_text, matched.text);
        }

        Some(self.symptom(node, kind, matched, shown_text))
    }

    /// Builds a symptom, along with the peer and the peer's term if the line names them.
    fn symptom(
        &mut self,
        node: NameId,
        kind: SymptomKind,
        matched: &PatternMatch<'_>,
        text: String,
    ) -> Fact {
        let peer = self
            .mentioned_peer(matched)
            .or_else(|| self.captured_node(matched, Placeholder::Leader));
        let mut line = SymptomLine { kind, peer, peer_term: None, text };
        match kind {
            // etcd logs "lost leader" with the node's own ID when the leader steps down.
            SymptomKind::LostLeader if peer == Some(node) => line.kind = SymptomKind::StepDown,
            SymptomKind::HigherTerm => line.peer_term = matched.number(Placeholder::Term),
            _ => {}
        }
        Fact::Symptom(Box::new(line))
    }

    /// Returns `{peer}` as a node that is only mentioned, and so may be left out to save room.
    fn mentioned_peer(&mut self, matched: &PatternMatch<'_>) -> Option<NameId> {
        self.logs
            .intern_mentioned_name(matched.get(Placeholder::Peer).filter(|name| is_somebody(name))?)
    }

    /// Returns [`Fact::ListsVoters`] once a candidate has finished sending its vote requests. It
    /// asks all voters at once, so we know them all by its next line of another kind.
    fn track_vote_requests(&mut self, node: NameId, meaning: Meaning) -> Option<Fact> {
        let previous = self.vote_requests.remove(&node);
        let next = match (meaning, previous) {
            (Meaning::Becomes(Role::Candidate | Role::PreCandidate), _) => {
                Some(VoteRequests::NotYet)
            }
            (Meaning::Asks | Meaning::Polls, Some(_)) => Some(VoteRequests::Sending),
            // A candidate may count its own vote before it asks.
            (Meaning::GotVote | Meaning::Mentions, Some(VoteRequests::NotYet)) => previous,
            _ => None,
        };
        if let Some(next) = next {
            self.vote_requests.insert(node, next);
        }

        let has_finished = previous == Some(VoteRequests::Sending) && next != previous;
        has_finished.then_some(Fact::ListsVoters)
    }

    /// Returns the node that a placeholder captured, unless the value means "nobody".
    fn captured_node(
        &mut self,
        matched: &PatternMatch<'_>,
        placeholder: Placeholder,
    ) -> Option<NameId> {
        matched
            .get(placeholder)
            .filter(|name| is_somebody(name))
            .map(|name| self.logs.intern_name(name))
    }

    /// Returns the node's term if it's known and the node currently has this role.
    fn term_as(&self, node: NameId, role: Role) -> Option<u64> {
        let &(last_role, term) = self.roles.get(&node)?;
        (last_role == role && term > 0).then_some(term)
    }

    /// Returns the state that a line reports, and forgets the node's role if its term has grown.
    fn read_state(&mut self, node: NameId, meaning: Meaning, matched: &PatternMatch<'_>) -> Report {
        // A higher term is the peer's, unless the peer is a leader that the node now follows.
        let is_peers_term = meaning == Meaning::Symptom(SymptomKind::HigherTerm)
            && matched.get(Placeholder::Leader).is_none();
        let term = if is_peers_term { None } else { matched.number(Placeholder::Term) };
        if let Some(term) = term
            && self.roles.get(&node).is_some_and(|&(_, role_term)| term > role_term)
        {
            self.roles.remove(&node);
        }

        Report {
            term,
            vote: self.captured_node(matched, Placeholder::Vote),
            leader: self.captured_node(matched, Placeholder::Leader),
            commit_index: matched.number(Placeholder::Commit),
            last_applied: matched.number(Placeholder::Applied),
            last_index: matched.number(Placeholder::Last),
            ..Report::default()
        }
    }

    /// Returns what a line shows about the node's state, its messages, and the cluster membership.
    fn raft_facts(
        &mut self,
        node: NameId,
        meaning: Meaning,
        matched: &PatternMatch<'_>,
    ) -> Vec<Fact> {
        let state = self.read_state(node, meaning, matched);
        let is_first_term = state.term.is_some() && !self.terms.contains_key(&node);
        if let Some(term) = state.term {
            self.terms.insert(node, term);
        }
        let peer = match meaning {
            Meaning::Symptom(_) | Meaning::Mentions | Meaning::Show => self.mentioned_peer(matched),
            _ => self.captured_node(matched, Placeholder::Peer),
        };

        match (meaning, peer) {
            (Meaning::Becomes(role), _) => vec![Fact::state(self.enter_role(node, role, state))],
            // In etcd, a node that names a leader is either that leader or its follower.
            (Meaning::State | Meaning::Symptom(_), _) if self.is_etcd && state.leader.is_some() => {
                let role = if state.leader == Some(node) { Role::Leader } else { Role::Follower };
                vec![Fact::state(self.enter_role(node, role, state))]
            }
            (Meaning::State, _) => vec![Fact::state(state)],
            // A warning adds to the node's state only if it gives its first term or its leader.
            (Meaning::Symptom(_), _) if is_first_term || state.leader.is_some() => {
                vec![Fact::state(state)]
            }
            (Meaning::Symptom(_), _) => Vec::new(),
            (Meaning::Mentions | Meaning::Show, Some(peer)) => vec![Fact::Mentions(peer)],
            (Meaning::Start, _) => self.start_facts(node, state, matched.text),
            (Meaning::Stop, _) => vec![Fact::Stops],
            (Meaning::Quorum, _) => {
                Vec::from_iter(matched.number(Placeholder::Count).map(Fact::Quorum))
            }
            (Meaning::Adds | Meaning::Polls, Some(peer)) => {
                vec![Fact::Member(peer, MemberStatus::Listed)]
            }
            (Meaning::Removes, Some(peer)) => vec![Fact::Member(peer, MemberStatus::Removed)],
            (Meaning::Show, _) => self.configuration_members(matched.text),
            (Meaning::Appends, Some(peer)) => {
                let request = self.append_entries(node, matched);
                Vec::from_iter(request.map(|request| Fact::sends(peer, request)))
            }
            (_, Some(peer)) if peer != node => {
                self.vote_messages(node, peer, meaning, matched, state)
            }
            _ => Vec::new(),
        }
    }

    /// Returns a node's start, the state that it starts in, and the members that `line` lists.
    fn start_facts(&mut self, node: NameId, state: Report, line: &str) -> Vec<Fact> {
        let is_empty = state.term == Some(0) && state.last_index == Some(0);
        let state = self.enter_role(node, Role::Follower, state);
        let mut facts = vec![Fact::Starts { is_empty }, Fact::state(state)];
        facts.extend(self.initial_members(line));
        facts
    }

    /// Records a role change, and fills in what the line leaves out. A new leader is still in the
    /// term in which it was a candidate, and it has voted for itself. Term 0 means unknown.
    fn enter_role(&mut self, node: NameId, role: Role, state: Report) -> Report {
        let term = match role {
            Role::Follower | Role::PreCandidate => state.term,
            Role::Candidate => state.term.or(Some(0)),
            Role::Leader => {
                let known_term = self.term_as(node, Role::Candidate).or(self.term_as(node, role));
                state.term.or(known_term).or(Some(0))
            }
        };

        self.roles.insert(node, (role, term.unwrap_or_default()));
        let vote = state.vote.or((role == Role::Leader).then_some(node));
        Report { role: Some(role), term, vote, ..state }
    }

    /// Reconstructs the vote request or response that `node` exchanged with `peer`.
    fn vote_messages(
        &self,
        node: NameId,
        peer: NameId,
        meaning: Meaning,
        matched: &PatternMatch<'_>,
        state: Report,
    ) -> Vec<Fact> {
        let Some(term) = state.term.or(self.term_as(node, Role::Candidate)) else {
            return Vec::new();
        };

        let reject = matches!(meaning, Meaning::Refuses | Meaning::GotRefusal);
        let response = RaftMessage { reject, ..message(Kind::VoteResp, term) };
        let request = message(Kind::Vote, term);

        match meaning {
            Meaning::Asks => {
                let index = state.last_index.unwrap_or_default();
                let log_term = matched.number(Placeholder::LastTerm).unwrap_or_default();
                let own_log_length = Report { last_index: state.last_index, ..Report::default() };
                let request = RaftMessage { index, log_term, ..request };
                vec![Fact::state(own_log_length), Fact::sends(peer, request)]
            }
            Meaning::Grants | Meaning::Refuses => vec![
                Fact::receives(peer, request, IfSendUnlogged::Ignore),
                Fact::state(state),
                Fact::sends(peer, response),
            ],
            // A granted vote is proof that the peer sent it. Without its term, though, the line
            // could be about a response to an earlier election.
            _ if !reject && state.term.is_some() => {
                vec![Fact::receives(peer, response, IfSendUnlogged::AddMessage)]
            }
            _ => vec![Fact::receives(peer, response, IfSendUnlogged::Ignore)],
        }
    }

    /// Reconstructs an AppendEntries request. A line without a term may have been logged late, so
    /// we use only the details that fit the leader's term.
    fn append_entries(&self, node: NameId, matched: &PatternMatch<'_>) -> Option<RaftMessage> {
        let logged_term = matched.number(Placeholder::Term);
        let term = logged_term.or(self.term_as(node, Role::Leader))?;

        let index = matched.number(Placeholder::Prev);
        let log_term = match (index, matched.number(Placeholder::PrevTerm)) {
            (Some(_), Some(prev_term)) if logged_term.is_some() || prev_term == term => prev_term,
            _ => 0,
        };
        let index = index.unwrap_or_default();

        // We know the entries' term only if they follow an entry from the leader's own term.
        let count =
            if log_term == term { matched.number(Placeholder::Count).unwrap_or(0) } else { 0 };
        let entry = |index| Entry::new(term, index, "not in the log".to_string());
        Some(RaftMessage {
            index,
            log_term,
            entries: (index + 1..=index + count.min(MAX_ENTRIES)).map(entry).collect(),
            commit: matched.number(Placeholder::Commit).unwrap_or_default(),
            ..message(Kind::App, term)
        })
    }

    /// Returns the members in etcd's `switched to configuration voters=(1 2)&&(1) learners=(3)`.
    /// This line has decimal IDs, whereas all others have hexadecimal ones.
    fn configuration_members(&mut self, line: &str) -> Vec<Fact> {
        let lists = [(" voters=(", MemberStatus::Voter), (" learners=(", MemberStatus::Learner)];
        let mut facts = Vec::new();
        for (key, status) in lists {
            let Some((_, rest)) = line.split_once(key) else { continue };
            let list = rest.split(')').next().unwrap_or_default();
            for id in list.split(' ').filter_map(|id| id.parse::<u64>().ok()) {
                facts.push(Fact::Member(self.logs.intern_name(&format!("{id:x}")), status));
            }
        }
        if !facts.is_empty() {
            facts.push(Fact::ListsVoters);
        }
        facts
    }

    /// Returns the voters in etcd's startup line, `newRaft a [peers: [a,b,c], ...`.
    fn initial_members(&mut self, line: &str) -> Vec<Fact> {
        let list = line.split_once(" [peers: [").and_then(|(_, rest)| rest.split_once(']'));
        let (list, _) = list.unwrap_or_default();
        let ids = list.split(',').filter(|id| !id.is_empty());
        let mut facts: Vec<_> =
            ids.map(|id| Fact::Member(self.logs.intern_name(id), MemberStatus::Listed)).collect();
        if !facts.is_empty() {
            facts.push(Fact::ListsVoters);
        }
        facts
    }
}

/// Appends the fields in [`DETAIL_KEYS`] from a JSON line, as in `, took 2s`.
fn append_json_details(text: &mut String, json: &str) {
    // Splitting `"took":"2s"` at the quotes gives the key, a colon, and the value.
    let mut pieces = json.split('"').skip(1);
    while let Some(key) = pieces.find(|key| DETAIL_KEYS.contains(key)) {
        text.extend(pieces.nth(1).map(|value| format!(", {key} {}", printable(value))));
    }
}

fn is_somebody(name: &str) -> bool {
    !NOBODY.iter().any(|word| word.eq_ignore_ascii_case(name))
}
