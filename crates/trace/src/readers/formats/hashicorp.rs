//! Reads the log of hashicorp/raft, as Consul, Nomad and Vault write it.
//!
//! Its lines name a node by its address or by its id, and most don't name their writer: `identity.rs` finds that out.
//! They name few terms: a leader has the term for which it was a candidate, and a follower keeps the last one.

use std::collections::BTreeMap;

use serde_json::Value;

use super::identity::{Identities, Source, servers};
use crate::readers::statement::{Fact, MemberStatus, Name, ParsedLogs, SourceLine, message};
use crate::readers::{LogFile, lines, timestamp};
use crate::{Kind, Report, Role};

/// The last line of an agent of Consul or Nomad.
const SHUTDOWN_LINE: &str = "shutdown complete";

/// In microseconds. A longer election is taken to be two elections with missing lines between them.
const MAX_ELECTION_MICROS: u64 = 30 * timestamp::SECOND;

/// A parsed log line of the library.
pub(super) struct Record<'a> {
    pub(super) place: SourceLine<'a>,
    pub(super) at: Option<u64>,
    /// As hclog writes it in text: `election won: term=4 tally=2`.
    pub(super) text: String,
    is_debug: bool,
}

impl<'a> Record<'a> {
    fn of(place: SourceLine<'a>) -> Option<Self> {
        if !place.text.contains("raft") && !place.text.contains(SHUTDOWN_LINE) {
            return None;
        }
        let mut line = String::new();
        lines::tidy(place.text, &mut line);
        let is_debug = ["[DEBUG]", "[TRACE]", "\"debug\"", "\"trace\""];
        let is_debug = is_debug.iter().any(|level| line.contains(level));
        let text = match line.contains("\"@message\"") {
            true => from_json(&line)?,
            false if line.ends_with(SHUTDOWN_LINE) => {
                line.contains(" agent: ").then_some(SHUTDOWN_LINE)?.to_string()
            }
            false => line.split_once("raft: ")?.1.to_string(),
        };
        Some(Self { place, at: timestamp::of_line(&line), text, is_debug })
    }

    /// Whether the record contains these words, ignoring case: older versions capitalize them.
    pub(super) fn has(&self, words: &str) -> bool {
        let mut windows = self.text.as_bytes().windows(words.len());
        windows.any(|it| it.eq_ignore_ascii_case(words.as_bytes()))
    }

    /// The word after this text: `after(" term=")`.
    pub(super) fn after(&self, key: &str) -> Option<&str> {
        let rest = self.text.split_once(key)?.1.trim_start_matches(['"', '\\']);
        let word = rest.split([' ', '"', '\\', ',', ')']).next()?.trim_end_matches('.');
        Some(word).filter(|word| !word.is_empty())
    }

    fn number(&self, keys: [&str; 2]) -> Option<u64> {
        keys.into_iter().find_map(|key| self.after(key)?.parse().ok())
    }
}

/// Converts a JSON line to the equivalent text line.
fn from_json(line: &str) -> Option<String> {
    let line: BTreeMap<String, Value> = serde_json::from_str(&line[line.find('{')?..]).ok()?;
    let (module, mut text) =
        (line.get("@module")?.as_str()?, line["@message"].as_str()?.to_string());
    if !module.ends_with("raft") {
        return (module == "agent" && text == SHUTDOWN_LINE).then_some(text);
    }
    let mut colon = ":";
    for (key, value) in line.iter().filter(|(key, _)| !key.starts_with('@')) {
        let value = match (value, value["ID"].as_str(), value["Address"].as_str()) {
            (_, Some(id), Some(address)) => format!("\"{{Voter {id} {address}}}\""),
            (Value::Object(_), ..) => continue,
            (Value::String(text), ..) => text.clone(),
            _ => value.to_string(),
        };
        text += &format!("{} {key}={value}", std::mem::take(&mut colon));
    }
    Some(text)
}

pub(super) fn is_line(place: SourceLine<'_>) -> bool {
    let states = ["entering follower state", "entering candidate state", "entering leader state"];
    Record::of(place).is_some_and(|it| it.at.is_some() && states.iter().any(|state| it.has(state)))
}

pub(super) fn read<'a>(files: &[LogFile<'a>], book: &mut ParsedLogs<'a>) {
    let records: Vec<_> = lines::all(files).filter_map(Record::of).collect();
    let (identities, sources) = Identities::find(&records, files, &mut book.notes);
    let has_pre_vote = records.iter().any(|it| it.text.contains("pre-vote"));
    let mut reader = Reader { book, identities, has_pre_vote, asked_for: BTreeMap::new() };
    for (record, source) in records.iter().zip(sources) {
        let Some(speaker) = reader.writer(record, source) else { continue };
        let mut facts = reader.facts(speaker, record);
        if facts.is_empty() && record.is_debug {
            continue;
        }
        // The line comes before its consequences, but a process starts before it prints.
        let first = usize::from(matches!(facts.first(), Some(Fact::Starts { .. })));
        facts.insert(first, Fact::Prints(lines::shown(&record.text)));
        reader.book.say((record.place, record.at), speaker, facts);
    }
}

struct Reader<'a, 'b> {
    book: &'b mut ParsedLogs<'a>,
    identities: Identities,
    /// From version 1.7 on, a "candidate" first asks whether it could win, and stays in its term.
    has_pre_vote: bool,
    /// The terms for which nodes are candidates, and since when.
    asked_for: BTreeMap<Name, (u64, Option<u64>)>,
}

impl Reader<'_, '_> {
    fn writer(&mut self, record: &Record<'_>, source: Source) -> Option<Name> {
        Some(self.book.name(self.identities.writer(record, source)?))
    }

    fn node(&mut self, name: &str) -> Option<Name> {
        Some(self.book.name(self.identities.node(name)?))
    }

    fn peer(&mut self, record: &Record<'_>, keys: &[&str]) -> Option<Name> {
        self.node(keys.iter().find_map(|key| record.after(key))?)
    }

    fn members(&mut self, record: &Record<'_>) -> Vec<(Name, MemberStatus)> {
        let all = servers(&record.text);
        all.filter_map(|server| Some((self.node(server.id)?, server.standing))).collect()
    }

    fn facts(&mut self, node: Name, record: &Record<'_>) -> Vec<Fact> {
        let member = |(name, standing)| Fact::Member(name, standing);
        if record.text == SHUTDOWN_LINE {
            vec![Fact::Ends]
        } else if record.has("initial configuration") {
            self.asked_for.remove(&node);
            let starts = Fact::Starts { is_empty: record.after("index=") == Some("0") };
            [starts].into_iter().chain(self.members(record).into_iter().map(member)).collect()
        } else if record.has("updating configuration") {
            vec![Fact::Members(self.members(record))]
        } else if record.has("pipelining replication") {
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
        let report = if record.has("entering follower state") {
            self.asked_for.remove(&node);
            let leader = self.peer(record, &[" leader-address=", " leader=", "(Leader: "]);
            Report { leader, ..becomes(Role::Follower, None) }
        } else if record.has("entering candidate state") {
            let term = term.unwrap_or_default();
            self.asked_for.insert(node, (term, record.at));
            match self.has_pre_vote {
                true => becomes(Role::PreCandidate, Some(term.saturating_sub(1))),
                false => becomes(Role::Candidate, Some(term)),
            }
        } else if record.has("entering leader state") {
            let (term, since) = self.asked_for.remove(&node).unwrap_or_default();
            let is_near = |(since, at)| (since..since + MAX_ELECTION_MICROS).contains(&at);
            becomes(
                Role::Leader,
                Some(if since.zip(record.at).is_none_or(is_near) { term } else { 0 }),
            )
        } else if record.has("election won") {
            self.asked_for.insert(node, (term?, record.at));
            return None;
        } else if record.has("pre-vote successful") {
            becomes(Role::Candidate, Some(term?))
        } else if record.text.starts_with("voting for self") {
            Report { vote: Some(node), ..becomes(Role::Candidate, Some(term?)) }
        } else if record.has("duplicate requestVote for same term") {
            Report { term: Some(term?), ..Report::default() }
        } else {
            return self.message(node, record, term?);
        };
        Some(Fact::state(report))
    }

    /// Only the level `debug` has these lines.
    fn message(&mut self, node: Name, record: &Record<'_>, term: u64) -> Option<Fact> {
        let is_granted = record.text.get(1..).is_some_and(|it| it.starts_with("ote granted"));
        if !is_granted && !record.text.starts_with("asking for vote") {
            return None;
        }
        let peer = self.peer(record, &[" from=", " from "]).filter(|peer| *peer != node)?;
        Some(match is_granted {
            true => Fact::receives(peer, message(Kind::VoteResp, term), true),
            false => Fact::sends(peer, message(Kind::Vote, term)),
        })
    }
}
