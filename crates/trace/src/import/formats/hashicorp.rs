//! Reads the log of hashicorp/raft, as Consul, Nomad and Vault write it.
//!
//! Its lines name a node by its address or by its id, and most don't name their writer:
//! `identity.rs` finds that out. They name few terms: a leader has the term for which it was a
//! candidate, and a follower keeps the last one.

use std::collections::BTreeMap;

use super::fields::StructuredLine;
use super::hashicorp_lines::{self, ACQUIRED_LINE, LAST_LEADER, LOST_LINE, Row, Writer};
use super::identity::{Identities, Source, servers};
use crate::draining::draining;
use crate::format::message::Kind;
use crate::format::symptom::SymptomKind;
use crate::format::{Report, Role};
use crate::import::line_notes::Treatment;
use crate::import::statement::{Fact, MemberStatus, Name, ParsedLogs, Run, SourceLine, message};
use crate::import::{LogFile, lines, timestamp};

/// The last line of an agent of Consul or Nomad.
const SHUTDOWN_LINE: &str = "shutdown complete";

/// How an agent of Consul or Nomad reports a signal, and how Vault reports one that ends it.
const SIGNAL_LINE: &str = "Caught";
const VAULT_SIGNAL_LINE: &str = "Vault shutdown triggered";

/// The signals that end an agent. In JSON they may be numbers.
const FATAL_SIGNALS: [&str; 4] = ["terminated", "interrupt", "15", "2"];

/// How every agent of Consul reports the gossip that a new leader sends. The leader's name follows.
const ANNOUNCEMENT_LINE: &str = "New leader elected: ";

const NO_PRE_VOTE_LINE: &str = "pre-vote is disabled";

/// In microseconds. A longer election is taken to be two elections with missing lines between them.
const MAX_ELECTION_MICROS: u64 = 30 * timestamp::SECOND;

/// Products that often share a journal: the name, the end of its logger's name, its process, and
/// its usual port.
const PRODUCTS: [(&str, &str, &str, &str); 3] = [
    ("Consul", "agent.server.", " consul[", ":8300 ["),
    ("Nomad", "nomad.", " nomad[", ":4647 ["),
    ("Vault", "storage.", " vault[", ":8201 ["),
];

/// The index of Consul in [`PRODUCTS`].
const CONSUL: usize = 0;

/// Each known line has one of these, which spares most other lines the parsing.
const MARKS: &str = "raft|ntering |lect|ailed to|ote|oting|eadership|peer|term|\
    onfiguration|ourself|ejected|shutdown|Caught";

/// Under a logger of another name, only these words tell the library from any other Raft.
const SIGNATURES: &str = "Node at |last-leader|leader-address=|{Voter \
    |{Suffrage:|server-id=|tally=|peer=|since we have a leader|quorum of nodes|cluster leadership";

/// A parsed log line of the library.
pub(super) struct Record<'a> {
    pub(super) place: SourceLine<'a>,
    pub(super) at: Option<u64>,
    /// As hclog writes it in text: `election won: term=4 tally=2`.
    pub(super) text: String,
    pub(super) row: Option<&'static Row>,
    is_debug: bool,
    /// The index in `PRODUCTS`, if the line shows it.
    product: Option<u8>,
}

impl<'a> Record<'a> {
    fn of(place: SourceLine<'a>) -> Option<Self> {
        if !MARKS.split('|').any(|mark| place.text.contains(mark)) {
            return None;
        }
        let mut line = String::new();
        lines::tidy(place.text, &mut line);
        let is_debug = ["[DEBUG]", "[TRACE]", "\"debug\"", "\"trace\"", "level=debug"];
        let is_debug = is_debug.iter().any(|level| line.contains(level));
        let fields = StructuredLine::parse(&line);
        let at = fields.as_ref().and_then(|fields| fields.at).or_else(|| timestamp::of_line(&line));
        // A logger with whole seconds may wrap a line that has a more exact time.
        let wrapped = line.split_once(" msg=\"").and_then(|(_, inner)| timestamp::of_line(inner));
        let at = match (at, wrapped) {
            (Some(outer), Some(inner)) if outer.abs_diff(inner) < timestamp::SECOND => wrapped,
            _ => at,
        };
        let in_text = || from_text(&line).filter(|_| !line.contains("\"@message\""));
        let words = fields.as_ref().map_or(&line, |fields| &fields.text);
        let of_any_logger = || {
            let text = hashicorp_lines::find(words).filter(|_| at.is_some() || has_level(&line))?;
            let loggers = [" consul: ", " nomad: "].iter().position(|name| line.contains(name));
            Some((loggers.or(line.contains("agent.server").then_some(CONSUL)), text.to_string()))
        };
        let (logger, text) =
            fields.as_ref().and_then(from_fields).or_else(in_text).or_else(of_any_logger)?;
        let by_process = || PRODUCTS.iter().position(|product| line.contains(product.2));
        let by_port = || {
            PRODUCTS
                .iter()
                .position(|product| text.starts_with("Node at") && text.contains(product.3))
        };
        let product = logger.or_else(by_process).or_else(by_port).map(|index| index as u8);
        Some(Self { place, at, row: hashicorp_lines::row(&text), text, is_debug, product })
    }

    /// Whether the record begins with these words, as [`hashicorp_lines::fits`] compares them.
    pub(super) fn starts(&self, words: &str) -> bool {
        hashicorp_lines::fits(&self.text, words)
    }

    /// Whether it breaks off within its writer's address, or within a list of members.
    fn ends_in_name(&self) -> bool {
        let is_open = |start: &str, end: &str| {
            self.text.rsplit_once(start).is_some_and(|(_, rest)| !rest.contains(end))
        };
        is_open("Node at ", " ") || is_open("[{Suffrage:", "}]")
    }

    /// The role in `entering leader state`. Older versions capitalize it.
    pub(super) fn enters(&self) -> Option<Role> {
        let (role, _) = self.text.split_once("entering ")?.1.split_once(" state")?;
        match role {
            "follower" | "Follower" => Some(Role::Follower),
            "candidate" | "Candidate" => Some(Role::Candidate),
            "leader" | "Leader" => Some(Role::Leader),
            _ => None,
        }
    }

    /// The name of the leader that the record announces. It is the name of an agent, and not the
    /// library's id.
    pub(super) fn announced(&self) -> Option<&str> {
        if !self.text.starts_with(ANNOUNCEMENT_LINE) {
            return None;
        }
        self.after("payload=").or_else(|| self.after(ANNOUNCEMENT_LINE))
    }

    /// The id of the member that a leader adds. `added peer` does not show that, because a new
    /// leader logs it for every member.
    fn added(&self) -> Option<&str> {
        if self.starts("updating configuration with Add") {
            return self.after(" (");
        }
        self.starts("updating configuration*command=Add").then(|| self.after(" server-id="))?
    }

    /// The word after this text: `after(" term=")`.
    pub(super) fn after(&self, key: &str) -> Option<&str> {
        let rest = self.text.split_once(key)?.1.trim_start_matches(['"', '\\']);
        let word = rest.split([' ', ',', ')']).next()?.trim_end_matches(['.', '"', '\\']);
        // A part of an address may be quoted: `east."node-1".east`.
        let word = if word.contains("\".") { word } else { word.split(['"', '\\']).next()? };
        Some(word).filter(|word| !word.is_empty())
    }

    fn number(&self, keys: [&str; 2]) -> Option<u64> {
        keys.into_iter().find_map(|key| self.after(key)?.parse().ok())
    }
}

/// The product whose logger has this name before its `raft`.
fn of_logger(name: &str) -> Option<usize> {
    PRODUCTS.iter().position(|product| name.ends_with(product.1))
}

/// The words of a line that reports a signal to shut down: `Caught: signal=terminated`. Other
/// signals reload the configuration.
fn fatal_signal(line: &str) -> Option<&str> {
    if line.ends_with(VAULT_SIGNAL_LINE) {
        return Some(VAULT_SIGNAL_LINE);
    }
    let words = &line[line.find(SIGNAL_LINE)?..];
    let signal = words.strip_prefix("Caught: signal=").or(words.strip_prefix("Caught signal: "))?;
    FATAL_SIGNALS.contains(&signal.trim_end()).then_some(words)
}

/// The product and the text of a structured line, if the library or an agent of Consul or Nomad has
/// written it.
fn from_fields(line: &StructuredLine) -> Option<(Option<usize>, String)> {
    let (logger, text) = (&line.logger, line.text.clone());
    if let Some(name) = logger.strip_suffix("raft") {
        return Some((of_logger(name), text));
    }
    if text.starts_with(ANNOUNCEMENT_LINE) {
        return Some((Some(CONSUL), text));
    }
    let is_known = text == SHUTDOWN_LINE || fatal_signal(&text).is_some();
    (logger == "agent" && is_known).then_some((None, text))
}

/// Like [`from_fields`], for a line of text.
fn from_text(line: &str) -> Option<(Option<usize>, String)> {
    let (product, text) = if line.ends_with(SHUTDOWN_LINE) {
        (None, line.contains(" agent: ").then_some(SHUTDOWN_LINE)?)
    } else if let Some((head, text)) = line.split_once("raft: ") {
        (of_logger(head), text)
    } else if let Some(start) = line.find(ANNOUNCEMENT_LINE) {
        (Some(CONSUL), &line[start..])
    } else {
        (None, fatal_signal(line)?)
    };
    Some((product, text.to_string()))
}

fn has_level(line: &str) -> bool {
    ["[INFO", "[WARN", "[ERR", "[DEBUG", "level\":", "level="]
        .iter()
        .any(|level| line.contains(level))
}

pub(super) fn is_line(place: SourceLine<'_>) -> bool {
    let Some(record) = Record::of(place) else { return false };
    let is_of_library = ["raft: ", "raft\"", "=raft"].iter().any(|name| place.text.contains(name))
        || SIGNATURES.split('|').any(|words| record.text.contains(words));
    // Without a time or a level, the words may be those of a sentence about a log.
    let is_logged = record.at.is_some() || has_level(place.text);
    is_of_library && is_logged && (record.row.is_some() || record.enters().is_some())
}

pub(super) fn read<'a>(files: &[LogFile<'a>], logs: &mut ParsedLogs<'a>) {
    let cut_last: Vec<_> = files.iter().map(|file| lines::cut_last(file.text)).collect();
    let mut records = Vec::new();
    for record in logs.lines(files).filter_map(Record::of) {
        // The whole name of an agent is often the beginning of its address.
        let is_cut =
            cut_last[record.place.file] == Some(record.place.line) && record.announced().is_none();
        if is_cut || record.ends_in_name() {
            logs.leave_out(Treatment::Cut, record.place);
        } else {
            records.push(record);
        }
    }
    let mut products = records.iter().filter_map(|record| record.product);
    let first = products.next();
    let Some(mut product) = first.filter(|first| products.any(|product| product != *first)) else {
        return read_cluster(records, files, logs);
    };
    // A line that shows no product belongs to that of the line before it.
    let mut clusters: BTreeMap<u8, Vec<Record<'a>>> = BTreeMap::new();
    for record in draining(records) {
        product = record.product.unwrap_or(product);
        clusters.entry(product).or_default().push(record);
    }
    for (product, records) in clusters {
        let cluster = Some(format!("the cluster of {}", PRODUCTS[usize::from(product)].0));
        logs.runs.push(Run { cluster, ..Run::default() });
        read_cluster(records, files, logs);
    }
}

fn read_cluster<'a>(records: Vec<Record<'a>>, files: &[LogFile<'a>], logs: &mut ParsedLogs<'a>) {
    let (identities, sources) = Identities::find(&records, files, &mut logs.notes);
    let has_pre_vote = records
        .iter()
        .any(|record| record.text.contains("pre-vote") && !record.starts(NO_PRE_VOTE_LINE));
    let mut reader = HashicorpReader { logs, identities, has_pre_vote, nodes: BTreeMap::new() };
    for (record, source) in draining(records).zip(sources) {
        let record = &record;
        let Some(speaker) = reader.writer(record, source) else {
            reader.logs.leave_out(Treatment::NoWriter, record.place);
            continue;
        };
        let mut facts = if reader.identities.is_unclear(source) {
            vec![Fact::symptom(SymptomKind::UnclearWriter, None, &record.text)]
        } else {
            reader.line(speaker, record)
        };
        if facts.is_empty() {
            continue;
        }
        let others = reader.identities.take_others(source);
        facts.extend(others.iter().filter_map(|name| reader.mentioned(name)).map(Fact::Mentions));
        reader.logs.add_facts((record.place, record.at), speaker, facts);
    }
}

struct HashicorpReader<'a, 'b> {
    logs: &'b mut ParsedLogs<'a>,
    identities: Identities,
    /// From version 1.7 on, a "candidate" first asks whether it could win, and stays in its term.
    has_pre_vote: bool,
    nodes: BTreeMap<Name, NodeHistory>,
}

/// What a node's earlier lines have shown.
#[derive(Default)]
struct NodeHistory {
    lacks_pre_vote: bool,
    /// The term for which it is a candidate, and since when.
    candidacy: Option<(u64, Option<u64>)>,
    has_role: bool,
    has_led: bool,
    has_asked_for_votes: bool,
}

impl HashicorpReader<'_, '_> {
    fn history(&mut self, node: Name) -> &mut NodeHistory {
        self.nodes.entry(node).or_default()
    }

    /// The words and the facts of a line.
    fn line(&mut self, node: Name, record: &Record<'_>) -> Vec<Fact> {
        let words = || Fact::Prints(lines::printable(&record.text));
        // An agent reports a change of its role late, so the library's own lines count for more.
        if self.history(node).has_led && (record.starts(ACQUIRED_LINE) || record.starts(LOST_LINE))
        {
            return vec![words()];
        }
        self.history(node).has_led |= record.enters() == Some(Role::Leader);
        let (symptom, mut facts) = (self.symptom(node, record), self.facts(node, record));
        let candidacy = self.earlier_candidacy(node, record);
        if facts.is_empty() && symptom.is_none() && record.is_debug {
            return Vec::from_iter(candidacy);
        }
        // The line comes before its consequences, but after the start or state that it reveals.
        let reveals = symptom.is_some() || matches!(facts.first(), Some(Fact::Starts { .. }));
        facts.insert(usize::from(reveals).min(facts.len()), symptom.unwrap_or_else(words));
        facts.splice(..0, self.first_role(node, record).or(candidacy));
        facts
    }

    fn writer(&mut self, record: &Record<'_>, source: Source) -> Option<Name> {
        Some(self.logs.name(self.identities.writer(record, source)?))
    }

    fn node(&mut self, name: &str) -> Option<Name> {
        Some(self.logs.name(self.identities.node(name)?))
    }

    fn peer(&mut self, record: &Record<'_>, keys: &[&str]) -> Option<Name> {
        self.node(keys.iter().find_map(|key| record.after(key))?)
    }

    fn members(&mut self, record: &Record<'_>) -> Vec<(Name, MemberStatus)> {
        let all = servers(&record.text);
        all.filter_map(|server| Some((self.node(server.id)?, server.status))).collect()
    }

    fn mentioned(&mut self, name: &str) -> Option<Name> {
        self.logs.mentioned(self.identities.node(name)?)
    }

    /// An excerpt may begin long after the election. The node then names itself as the leader, by a
    /// line that only a leader writes. Later lines of that kind prove nothing, because a former
    /// leader's requests may still fail.
    fn first_role(&mut self, node: Name, record: &Record<'_>) -> Option<Fact> {
        let history = self.history(node);
        let leads = !history.has_role && matches!(record.row, Some((_, Writer::Leader, ..)));
        history.has_role |= leads || record.enters().is_some() || record.starts(LOST_LINE);
        leads.then(|| Fact::state(Report { leader: Some(node), ..Report::default() }))
    }

    /// An excerpt may also begin after its node has started an election.
    fn earlier_candidacy(&mut self, node: Name, record: &Record<'_>) -> Option<Fact> {
        let history = self.history(node);
        let is_news = !history.has_role
            && !history.has_asked_for_votes
            && matches!(record.row, Some((_, Writer::Candidate, ..)));
        history.has_asked_for_votes |= is_news;
        is_news.then(|| Fact::symptom(SymptomKind::Candidacy, None, &record.text))
    }

    fn symptom(&mut self, node: Name, record: &Record<'_>) -> Option<Fact> {
        if let Some(name) = record.announced() {
            let leader = self.identities.agent(name);
            let peer = leader.and_then(|leader| self.logs.mentioned(leader));
            let words = format!("{ANNOUNCEMENT_LINE}{name}");
            return Some(Fact::symptom(SymptomKind::NewLeader, peer, &words));
        }
        if fatal_signal(&record.text).is_some() {
            return Some(Fact::symptom(SymptomKind::Shutdown, None, &record.text));
        }
        if let Some(peer) = record.added().and_then(|id| self.node(id)).filter(|peer| *peer != node)
        {
            return Some(Fact::symptom(SymptomKind::AddedPeer, Some(peer), &record.text));
        }
        let &(_, _, Some(kind), keys) = record.row? else { return None };
        // The level `debug` repeats a lost contact twice a second.
        if record.is_debug && kind == SymptomKind::LostPeer {
            return None;
        }
        let named = || keys.iter().find_map(|key| record.after(key));
        let name = servers(&record.text).next().map(|server| server.id).or_else(named);
        let peer = name.and_then(|name| self.mentioned(name.trim_end_matches(':')));
        // A line about its own writer may be that of another node.
        (peer != Some(node)).then(|| Fact::symptom(kind, peer, &record.text))
    }

    fn facts(&mut self, node: Name, record: &Record<'_>) -> Vec<Fact> {
        let member = |(name, status)| Fact::Member(name, status);
        // Members whose lines can't be told apart are missing from a list.
        let lists_all = |members: &[(Name, MemberStatus)]| {
            (!members.is_empty() && members.len() == servers(&record.text).count())
                .then_some(Fact::ListsVoters)
        };
        let is_empty = |key: &&str| record.text.contains(key) && record.after(key).is_none();
        if record.text == SHUTDOWN_LINE {
            vec![Fact::Ends]
        } else if record.starts("heartbeat timeout") && LAST_LEADER.iter().any(is_empty) {
            vec![Fact::symptom(SymptomKind::NoLeader, None, &record.text)]
        } else if let Some(votes) = record.number([" needed=", "otes needed: "]) {
            vec![Fact::Quorum(votes)]
        } else if record.starts(NO_PRE_VOTE_LINE) {
            self.history(node).lacks_pre_vote = true;
            Vec::new()
        } else if record.starts("initial configuration") {
            self.history(node).candidacy = None;
            let starts = Fact::Starts { is_empty: record.after("index=") == Some("0") };
            let members = self.members(record);
            let lists_all = lists_all(&members);
            [starts].into_iter().chain(members.into_iter().map(member)).chain(lists_all).collect()
        } else if record.starts("updating configuration") {
            let members = self.members(record);
            lists_all(&members).into_iter().chain([Fact::Members(members)]).collect()
        } else if record.starts("pipelining replication") {
            self.members(record).into_iter().map(member).collect()
        } else if let Some(index) = record.number(["complete up to: index=", "Snapshot to "]) {
            let (commit_index, last_applied) = (Some(index), Some(index));
            vec![Fact::state(Report { commit_index, last_applied, ..Report::default() })]
        } else {
            self.election(node, record).into_iter().collect()
        }
    }

    fn election(&mut self, node: Name, record: &Record<'_>) -> Option<Fact> {
        let term = record.number([" term=", " in term "]);
        let becomes = |role, term| Report { role: Some(role), term, ..Report::default() };
        let (enters, has_won) = (record.enters(), record.starts("election won"));
        let report = if enters == Some(Role::Follower) {
            self.history(node).candidacy = None;
            let leader = self.peer(record, &[" leader-address=", " leader=", "(Leader: "]);
            Report { leader, ..becomes(Role::Follower, None) }
        } else if enters == Some(Role::Candidate) {
            let term = term.unwrap_or_default();
            self.history(node).candidacy = Some((term, record.at));
            if self.has_pre_vote && !self.history(node).lacks_pre_vote {
                becomes(Role::PreCandidate, Some(term.saturating_sub(1)))
            } else {
                becomes(Role::Candidate, Some(term))
            }
        } else if enters == Some(Role::Leader) || has_won || record.starts(ACQUIRED_LINE) {
            let candidacy = term.map(|term| (term, record.at)).or(self.history(node).candidacy);
            // The line of the new role follows, and has no term.
            self.history(node).candidacy = candidacy.filter(|_| has_won);
            let (term, since) = candidacy.unwrap_or_default();
            let is_near = |(since, at)| (since..since + MAX_ELECTION_MICROS).contains(&at);
            let term = if since.zip(record.at).is_none_or(is_near) { term } else { 0 };
            becomes(Role::Leader, Some(term))
        } else if record.starts("pre-vote successful") {
            becomes(Role::Candidate, Some(term?))
        } else if record.text.starts_with("voting for self") {
            Report { vote: Some(node), ..becomes(Role::Candidate, Some(term?)) }
        } else if record.starts("rejecting *since we have a leader") {
            let in_sentence = || record.after(" a leader: ").filter(|word| !word.contains('='));
            let leader = record.after(" leader=").or_else(in_sentence)?;
            Report { leader: Some(self.mentioned(leader)?), ..Report::default() }
        } else if record.starts("duplicate requestVote for same term") {
            Report { term: Some(term?), ..Report::default() }
        } else {
            return self.message(node, record, term?);
        };
        Some(Fact::state(report))
    }

    /// Only the level `debug` has these lines.
    fn message(&mut self, node: Name, record: &Record<'_>, term: u64) -> Option<Fact> {
        let is_granted = record.text.get(1..).is_some_and(|rest| rest.starts_with("ote granted"));
        if !is_granted && !record.text.starts_with("asking for vote") {
            return None;
        }
        let peer = self.peer(record, &[" from=", " from "]).filter(|peer| *peer != node)?;
        Some(if is_granted {
            Fact::receives(peer, message(Kind::VoteResp, term), true)
        } else {
            Fact::sends(peer, message(Kind::Vote, term))
        })
    }
}
