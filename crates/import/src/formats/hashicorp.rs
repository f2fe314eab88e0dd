//! Reads the logs of hashicorp/raft, as written by Consul, Nomad, and Vault.
//!
//! These logs leave out two things that we need. Most lines don't name their writer, so
//! `identity.rs` works that out first. Few lines have a term either, so we carry it forward:
//!
//! ```text
//! entering candidate state: node="Node at 10.0.0.1:8300 [Candidate]" term=4
//! entering leader state: leader="Node at 10.0.0.1:8300 [Leader]"
//! ```
//!
//! This node leads term 4, because it was last a candidate for that term. A follower keeps the
//! last term that it logged.

use std::collections::BTreeMap;

use kvorum_trace::format::{Report, Role};
use kvorum_trace::{Kind, SymptomKind, draining};

use super::hashicorp_lines::{ACQUIRED_LINE, LAST_LEADER_KEYS, LOST_LINE, WriterRole};
use super::hashicorp_record::{
    ANNOUNCEMENT_LINE, Product, Record, SHUTDOWN_LINE, fatal_signal, servers,
};
use super::identity::Identities;
use super::identity_clues::SourceIndex;
use crate::line_notes::LineCorrection;
use crate::statement::{Fact, IfSendUnlogged, MemberStatus, NameId, ParsedLogs, Run, message};
use crate::{LogFile, lines, timestamp};

const WON_LINE: &str = "election won";
const NO_PRE_VOTE_LINE: &str = "pre-vote is disabled";

/// A longer election is assumed to be two elections, with lines missing between them.
const MAX_ELECTION_MICROS: u64 = 30 * timestamp::SECOND;

/// Reads the files into `logs`. If they mix several products, each product's cluster becomes a run.
pub(super) fn read<'a>(files: &[LogFile<'a>], logs: &mut ParsedLogs<'a>) {
    let records = parse_records(files, logs);

    let mut products = records.iter().filter_map(|record| record.product);
    let mut product = products.next().unwrap_or_default();
    let has_one_product = products.all(|other| other == product);
    if has_one_product {
        return read_cluster(records, files, logs);
    }

    // A line that doesn't reveal its product belongs to the same one as the previous line.
    let mut clusters: BTreeMap<Product, Vec<Record<'a>>> = BTreeMap::new();
    for record in draining(records) {
        product = record.product.unwrap_or(product);
        clusters.entry(product).or_default().push(record);
    }

    for (product, records) in clusters {
        let cluster = Some(format!("the cluster of {product:?}"));
        logs.runs.push(Run { cluster, ..Run::default() });
        read_cluster(records, files, logs);
    }
}

/// Parses the lines that come from hashicorp/raft, and skips those that have been cut off.
fn parse_records<'a>(files: &[LogFile<'a>], logs: &mut ParsedLogs<'a>) -> Vec<Record<'a>> {
    let truncated_last_lines: Vec<_> =
        files.iter().map(|file| lines::truncated_last_line(file.text)).collect();

    let mut records = Vec::new();
    for record in logs.lines(files).filter_map(Record::parse) {
        let source_line = record.source_line;
        let looks_truncated = truncated_last_lines[source_line.file] == Some(source_line.line);
        // An agent's full name is often a prefix of its address, so it only looks cut off.
        let ends_in_agent_name = record.announced_leader().is_some();
        if (looks_truncated && !ends_in_agent_name) || record.is_cut_in_name() {
            logs.skip_line(LineCorrection::Truncated, source_line);
        } else {
            records.push(record);
        }
    }
    records
}

/// Works out who wrote each of one cluster's records, and adds their facts to `logs`.
fn read_cluster<'a>(records: Vec<Record<'a>>, files: &[LogFile<'a>], logs: &mut ParsedLogs<'a>) {
    let (identities, sources) = Identities::infer(&records, files, &mut logs.notes);
    let has_pre_vote = records
        .iter()
        .any(|record| record.text.contains("pre-vote") && !record.begins_with(NO_PRE_VOTE_LINE));
    let mut reader = HashicorpReader { logs, identities, has_pre_vote, nodes: BTreeMap::new() };

    for (record, source) in draining(records).zip(sources) {
        let record = &record;
        let Some(writer) = reader.writer(record, source) else {
            reader.logs.skip_line(LineCorrection::UnknownNode, record.source_line);
            continue;
        };

        // Lines that may come from several nodes are displayed, but not checked.
        let mut facts = if reader.identities.is_unclear(source) {
            vec![Fact::symptom(SymptomKind::UnclearWriter, None, &record.text)]
        } else {
            reader.read_record(writer, record)
        };
        if facts.is_empty() {
            continue;
        }

        // The first line of each source also introduces the other nodes that the source names.
        let peers = reader.identities.take_peers(source);
        facts.extend(peers.iter().filter_map(|name| reader.mentioned(name)).map(Fact::Mentions));
        reader.logs.add_facts(record.source_line, record.at, writer, facts);
    }
}

struct HashicorpReader<'a, 'b> {
    logs: &'b mut ParsedLogs<'a>,
    identities: Identities,
    /// Since version 1.7, a node that logs that it's a candidate first runs a PreVote round.
    has_pre_vote: bool,
    nodes: BTreeMap<NameId, NodeHistory>,
}

/// What a node's earlier lines have shown.
#[derive(Default)]
struct NodeHistory {
    lacks_pre_vote: bool,
    candidacy: Option<Candidacy>,
    is_role_known: bool,
    has_led: bool,
    has_asked_for_votes: bool,
}

#[derive(Clone, Copy, Default)]
struct Candidacy {
    /// 0 if the term is unknown.
    term: u64,
    since: Option<u64>,
}

impl HashicorpReader<'_, '_> {
    fn history(&mut self, node: NameId) -> &mut NodeHistory {
        self.nodes.entry(node).or_default()
    }

    /// Returns everything that a line shows, including its text for the event log.
    fn read_record(&mut self, node: NameId, record: &Record<'_>) -> Vec<Fact> {
        let printed = || Fact::Prints(lines::printable(&record.text));

        // An agent reports role changes late, so prefer the library's own lines if there are any.
        let is_agent_report = record.begins_with(ACQUIRED_LINE) || record.begins_with(LOST_LINE);
        if self.history(node).has_led && is_agent_report {
            return vec![printed()];
        }
        if record.entered_role() == Some(Role::Leader) {
            self.history(node).has_led = true;
        }

        let symptom = self.symptom(node, record);
        let mut facts = self.facts(node, record);
        let earlier_candidacy = self.infer_earlier_candidacy(node, record);
        let is_routine = record.is_debug && facts.is_empty() && symptom.is_none();
        if is_routine {
            return Vec::from_iter(earlier_candidacy);
        }

        // The text goes before its consequences, but after a start or state that it only reveals.
        let text_index = match facts.first() {
            Some(Fact::Starts { .. }) => 1,
            Some(_) if symptom.is_some() => 1,
            _ => 0,
        };
        facts.insert(text_index, symptom.unwrap_or_else(printed));

        // Last, the line may reveal a role that the node took before the excerpt begins.
        let earlier_role = self.infer_earlier_leadership(node, record).or(earlier_candidacy);
        earlier_role.into_iter().chain(facts).collect()
    }

    fn writer(&mut self, record: &Record<'_>, source: SourceIndex) -> Option<NameId> {
        Some(self.logs.intern_name(self.identities.writer(record, source)?))
    }

    /// Returns the node with this ID or address, if we can tell which one it is.
    fn node(&mut self, name: &str) -> Option<NameId> {
        Some(self.logs.intern_name(self.identities.resolve_node(name)?))
    }

    /// Returns the node that is named after the first of `keys` that has a value.
    fn node_after(&mut self, record: &Record<'_>, keys: &[&str]) -> Option<NameId> {
        self.node(keys.iter().find_map(|key| record.word_after(key))?)
    }

    /// Returns the members that a line lists, except for those that we can't identify.
    fn members(&mut self, record: &Record<'_>) -> Vec<(NameId, MemberStatus)> {
        servers(&record.text)
            .filter_map(|server| Some((self.node(server.id)?, server.status)))
            .collect()
    }

    /// Like [`Self::node`], for a node that is only mentioned and may be left out to save room.
    fn mentioned(&mut self, name: &str) -> Option<NameId> {
        self.logs.intern_mentioned_name(self.identities.resolve_node(name)?)
    }

    /// Reports that `node` is the leader if it writes a leader's line before its role is known, as
    /// happens when an excerpt begins after the election. Later lines of that kind prove nothing,
    /// because a former leader's requests may still fail.
    fn infer_earlier_leadership(&mut self, node: NameId, record: &Record<'_>) -> Option<Fact> {
        let history = self.history(node);
        let is_leader = !history.is_role_known && record.is_written_by(WriterRole::Leader);
        if is_leader || record.entered_role().is_some() || record.begins_with(LOST_LINE) {
            history.is_role_known = true;
        }
        is_leader.then(|| Fact::state(Report { leader: Some(node), ..Report::default() }))
    }

    /// Reports, only once, that `node` had started an election before the excerpt begins.
    fn infer_earlier_candidacy(&mut self, node: NameId, record: &Record<'_>) -> Option<Fact> {
        let history = self.history(node);
        let is_first_sign = !history.is_role_known && !history.has_asked_for_votes;
        if !is_first_sign || !record.is_written_by(WriterRole::Candidate) {
            return None;
        }

        history.has_asked_for_votes = true;
        Some(Fact::symptom(SymptomKind::Candidacy, None, &record.text))
    }

    /// Returns what a line contributes to explaining a leader change, such as an unreachable peer.
    fn symptom(&mut self, node: NameId, record: &Record<'_>) -> Option<Fact> {
        if let Some(name) = record.announced_leader() {
            let leader = self.identities.resolve_agent(name);
            let peer = leader.and_then(|leader| self.logs.intern_mentioned_name(leader));
            let words = format!("{ANNOUNCEMENT_LINE}{name}");
            return Some(Fact::symptom(SymptomKind::NewLeader, peer, &words));
        }
        if fatal_signal(&record.text).is_some() {
            return Some(Fact::symptom(SymptomKind::Shutdown, None, &record.text));
        }
        if let Some(id) = record.added_member()
            && let Some(peer) = self.node(id)
            && peer != node
        {
            return Some(Fact::symptom(SymptomKind::AddedPeer, Some(peer), &record.text));
        }

        self.symptom_of_known_line(node, record)
    }

    /// Returns the symptom that the table of known lines gives for a record, along with its peer.
    fn symptom_of_known_line(&mut self, node: NameId, record: &Record<'_>) -> Option<Fact> {
        let known = record.known?;
        let kind = known.symptom?;
        // At the `debug` level, a lost contact is repeated twice a second.
        if record.is_debug && kind == SymptomKind::LostPeer {
            return None;
        }

        let peer_name = match servers(&record.text).next() {
            Some(server) => Some(server.id),
            None => known.peer_keys.iter().find_map(|key| record.word_after(key)),
        };
        let peer = peer_name.and_then(|name| self.mentioned(name.trim_end_matches(':')));
        // If a line is about its supposed writer, another node may have written it.
        if peer == Some(node) {
            return None;
        }
        Some(Fact::symptom(kind, peer, &record.text))
    }

    /// Returns what a line shows about the node's process, its state, and the cluster membership.
    fn facts(&mut self, node: NameId, record: &Record<'_>) -> Vec<Fact> {
        if record.text == SHUTDOWN_LINE {
            vec![Fact::Stops]
        } else if is_timeout_without_leader(record) {
            vec![Fact::symptom(SymptomKind::NoLeader, None, &record.text)]
        } else if let Some(votes) = record.number_after([" needed=", "otes needed: "]) {
            vec![Fact::Quorum(votes)]
        } else if record.begins_with(NO_PRE_VOTE_LINE) {
            self.history(node).lacks_pre_vote = true;
            Vec::new()
        } else if record.begins_with("initial configuration") {
            self.start_facts(node, record)
        } else if record.begins_with("updating configuration") {
            let members = self.members(record);
            let mut facts = Vec::from_iter(lists_voters_if_complete(record, &members));
            facts.push(Fact::Members(members));
            facts
        } else if record.begins_with("pipelining replication") {
            let members = self.members(record).into_iter();
            members.map(|(name, status)| Fact::Member(name, status)).collect()
        } else if let Some(index) = record.number_after(["complete up to: index=", "Snapshot to "])
        {
            // A snapshot contains only entries that are committed and applied.
            let index = Some(index);
            let report = Report { commit_index: index, last_applied: index, ..Report::default() };
            vec![Fact::state(report)]
        } else {
            self.election_fact(node, record).into_iter().collect()
        }
    }

    /// Handles the initial configuration, which a node logs when it starts.
    fn start_facts(&mut self, node: NameId, record: &Record<'_>) -> Vec<Fact> {
        self.history(node).candidacy = None;
        let members = self.members(record);
        let lists_voters = lists_voters_if_complete(record, &members);

        let mut facts = vec![Fact::Starts { is_empty: record.word_after("index=") == Some("0") }];
        facts.extend(members.into_iter().map(|(name, status)| Fact::Member(name, status)));
        facts.extend(lists_voters);
        facts
    }

    /// Returns what a line shows about the node's role, term, vote, or leader.
    fn election_fact(&mut self, node: NameId, record: &Record<'_>) -> Option<Fact> {
        let term = record.number_after([" term=", " in term "]);
        let role = record.entered_role();
        let is_victory = role == Some(Role::Leader)
            || record.begins_with(WON_LINE)
            || record.begins_with(ACQUIRED_LINE);

        let report = if role == Some(Role::Follower) {
            self.enter_follower_state(node, record)
        } else if role == Some(Role::Candidate) {
            self.enter_candidate_state(node, term.unwrap_or_default(), record.at)
        } else if is_victory {
            role_report(Role::Leader, self.term_of_victory(node, record, term))
        } else if record.begins_with("pre-vote successful") {
            role_report(Role::Candidate, term?)
        } else if record.text.starts_with("voting for self") {
            Report { vote: Some(node), ..role_report(Role::Candidate, term?) }
        } else if let Some(leader) = record.leader_in_rejection() {
            Report { leader: Some(self.mentioned(leader)?), ..Report::default() }
        } else if record.begins_with("duplicate requestVote for same term") {
            Report { term: Some(term?), ..Report::default() }
        } else {
            return self.vote_message(node, record, term?);
        };
        Some(Fact::state(report))
    }

    fn enter_follower_state(&mut self, node: NameId, record: &Record<'_>) -> Report {
        self.history(node).candidacy = None;
        let leader = self.node_after(record, &[" leader-address=", " leader=", "(Leader: "]);
        Report { role: Some(Role::Follower), leader, ..Report::default() }
    }

    fn enter_candidate_state(&mut self, node: NameId, term: u64, at: Option<u64>) -> Report {
        self.history(node).candidacy = Some(Candidacy { term, since: at });
        if self.has_pre_vote && !self.history(node).lacks_pre_vote {
            // The line shows the next term, which the node enters only after the PreVote round.
            return role_report(Role::PreCandidate, term.saturating_sub(1));
        }
        role_report(Role::Candidate, term)
    }

    /// Returns the term that `node` has won. Unless the line has it, that's the term of the node's
    /// candidacy, or 0 for unknown if the times show that the candidacy was in another election.
    fn term_of_victory(&mut self, node: NameId, record: &Record<'_>, logged: Option<u64>) -> u64 {
        let history = self.history(node);
        let candidacy =
            logged.map(|term| Candidacy { term, since: record.at }).or(history.candidacy);
        // `election won` is followed by `entering leader state`, which needs the term too.
        history.candidacy = if record.begins_with(WON_LINE) { candidacy } else { None };

        let Candidacy { term, since } = candidacy.unwrap_or_default();
        match (since, record.at) {
            (Some(since), Some(at)) if !(since..since + MAX_ELECTION_MICROS).contains(&at) => 0,
            _ => term,
        }
    }

    /// Returns the vote request that `node` sent, or the vote that it received. These lines appear
    /// only at the `debug` level.
    fn vote_message(&mut self, node: NameId, record: &Record<'_>, term: u64) -> Option<Fact> {
        // Skip the first letter, which may be capitalized.
        let is_granted = record.text.get(1..).is_some_and(|rest| rest.starts_with("ote granted"));
        if !is_granted && !record.text.starts_with("asking for vote") {
            return None;
        }

        let peer = self.node_after(record, &[" from=", " from "]).filter(|peer| *peer != node)?;
        Some(if is_granted {
            Fact::receives(peer, message(Kind::VoteResp, term), IfSendUnlogged::AddMessage)
        } else {
            Fact::sends(peer, message(Kind::Vote, term))
        })
    }
}

fn role_report(role: Role, term: u64) -> Report {
    Report { role: Some(role), term: Some(term), ..Report::default() }
}

/// Whether this is a heartbeat timeout with an empty field for the last leader.
fn is_timeout_without_leader(record: &Record<'_>) -> bool {
    let is_blank = |key: &&str| record.text.contains(key) && record.word_after(key).is_none();
    record.begins_with("heartbeat timeout") && LAST_LEADER_KEYS.iter().any(is_blank)
}

/// Returns [`Fact::ListsVoters`] if we could identify every member in the record's list.
fn lists_voters_if_complete(
    record: &Record<'_>,
    identified: &[(NameId, MemberStatus)],
) -> Option<Fact> {
    let is_complete = !identified.is_empty() && identified.len() == servers(&record.text).count();
    is_complete.then_some(Fact::ListsVoters)
}
