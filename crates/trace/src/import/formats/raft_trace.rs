//! Reads the traces that etcd's raft library writes when it is built with `with_tla`: one JSON
//! object per line, whose `event` has a node's state after a step. The format lacks the contents of
//! entries, and has only the logger's timestamps. Anything that it omits stays unknown.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::Value;

use crate::format::message::{Entry, Kind, RaftMessage};
use crate::format::{Report, Role};
use crate::import::statement::{Fact, MemberStatus, Name, ParsedLogs, message};
use crate::import::{LogFile, lines, timestamp};

const MAX_ENTRIES: u64 = 1_000;

/// How many earlier terms are searched for the term of an entry.
const MAX_TERM_LOOKBACK: usize = 16;

/// A log line. Lines without an event are unrelated output.
#[derive(Deserialize)]
struct Line {
    #[serde(default)]
    ts: Option<Value>,
    event: Option<Event>,
}

#[derive(Deserialize)]
struct Event {
    name: String,
    nid: String,
    state: State,
    role: String,
    /// The index of its last entry.
    #[serde(default)]
    log: u64,
    /// The voters; while they change, the new ones and the old ones.
    #[serde(default)]
    conf: Vec<Vec<String>>,
    #[serde(default)]
    msg: Option<Message>,
}

#[derive(Deserialize)]
struct State {
    term: u64,
    #[serde(default)]
    vote: String,
    commit: u64,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Message {
    r#type: String,
    term: u64,
    from: String,
    to: String,
    entries: u64,
    log_term: u64,
    index: u64,
    commit: u64,
    reject: bool,
    reject_hint: u64,
}

/// Whether a line is meant as an event, also if it can't be read.
pub(super) fn is_line(line: &str) -> bool {
    (line.starts_with('{') || lines::origin(line).is_some())
        && ["\"event\"", "\"nid\"", "\"role\""].iter().all(|name| line.contains(name))
}

pub(super) fn read<'a>(files: &[LogFile<'a>], logs: &mut ParsedLogs<'a>) {
    let mut reader = RaftTraceReader { logs, voters: BTreeMap::new(), terms: BTreeMap::new() };
    for place in reader.logs.lines(files).filter(|place| is_line(place.text)) {
        match serde_json::from_str(&place.text[place.text.find('{').unwrap_or_default()..]) {
            Ok(Line { ts, event: Some(event) }) => {
                let node = reader.logs.name(&event.nid);
                let facts = reader.facts(node, &event);
                reader.logs.add_facts(
                    (place, ts.as_ref().and_then(timestamp::of_json)),
                    node,
                    facts,
                );
            }
            Err(error) if !lines::is_last(place, files) => {
                return reader.logs.refuse(place, error.to_string());
            }
            _ => {}
        }
    }
}

struct RaftTraceReader<'a, 'b> {
    logs: &'b mut ParsedLogs<'a>,
    /// The voters in each node's last line.
    voters: BTreeMap<Name, Vec<Name>>,
    /// The index and term of each candidate's last entry, by election term. The key without a name
    /// holds the winner's.
    terms: BTreeMap<(u64, Option<Name>), (u64, u64)>,
}

impl RaftTraceReader<'_, '_> {
    fn facts(&mut self, node: Name, event: &Event) -> Vec<Fact> {
        let State { term, vote, commit } = &event.state;
        let mut facts = Vec::new();
        if event.name == "InitState" {
            self.voters.remove(&node);
            facts.push(Fact::Starts { is_empty: (*term, event.log) == (0, 0) });
        }
        if event.name == "BecomeLeader" {
            let stood = self.terms.get(&(*term, Some(node))).filter(|known| known.0 == event.log);
            self.terms.insert((*term, None), stood.copied().unwrap_or((event.log, 0)));
        }
        facts.extend(self.changes(node, event));
        let role = match event.role.as_str() {
            "StateLeader" => Role::Leader,
            "StateCandidate" => Role::Candidate,
            "StatePreCandidate" => Role::PreCandidate,
            _ => Role::Follower,
        };
        facts.push(Fact::state(Report {
            role: Some(role),
            term: Some(*term),
            vote: (!matches!(vote.as_str(), "" | "0")).then(|| self.logs.name(vote)),
            commit_index: Some(*commit),
            // Later, messages tell which entries it appends.
            last_index: (event.name == "InitState").then_some(event.log),
            ..Report::default()
        }));
        // Skip the messages that a node sends to itself, for its own entries and its own vote.
        let Some(mail) = event.msg.as_ref().filter(|mail| mail.from != mail.to) else {
            return facts;
        };
        if event.name.starts_with("Send") {
            let message = self.message(node, mail);
            // Put the message before the state, since it shows more: which entries were appended,
            // and why the node votes.
            facts.insert(facts.len() - 1, Fact::sends(self.logs.name(&mail.to), message));
        } else {
            let from = self.logs.name(&mail.from);
            facts.push(Fact::receives(from, self.message(from, mail), false));
        }
        facts
    }

    /// The voters that have come and gone since the node's last line.
    fn changes(&mut self, node: Name, event: &Event) -> Vec<Fact> {
        let now: Vec<_> = event.conf.iter().flatten().map(|id| self.logs.name(id)).collect();
        let before = self.voters.insert(node, now.clone()).unwrap_or_default();
        let come = now
            .iter()
            .filter(|member| !before.contains(member))
            .map(|member| (*member, MemberStatus::Voter));
        let gone = before
            .iter()
            .filter(|member| !now.contains(member))
            .map(|member| (*member, MemberStatus::Removed));
        come.chain(gone).map(|(name, status)| Fact::Member(name, status)).collect()
    }

    fn message(&mut self, from: Name, mail: &Message) -> RaftMessage {
        let kind = match mail.r#type.as_str() {
            "MsgApp" => Kind::App,
            "MsgAppResp" => Kind::AppResp,
            "MsgHeartbeat" => Kind::Heartbeat,
            "MsgHeartbeatResp" => Kind::HeartbeatResp,
            "MsgVote" => Kind::Vote,
            "MsgVoteResp" => Kind::VoteResp,
            "MsgSnap" => Kind::Snap,
            _ => Kind::Other,
        };
        if kind == Kind::Vote {
            self.terms.insert((mail.term, Some(from)), (mail.index, mail.log_term));
        }
        // For a snapshot, the field `entries` holds the index of its last entry.
        let (index, count) =
            if kind == Kind::Snap { (mail.entries, 0) } else { (mail.index, mail.entries) };
        let entry = |ahead| {
            let index = index.checked_add(ahead)?;
            Some(Entry::new(self.term_of(index, mail)?, index, "not in the trace".to_string()))
        };
        RaftMessage {
            log_term: mail.log_term,
            index,
            entries: (1..=count.min(MAX_ENTRIES)).map_while(entry).collect(),
            commit: mail.commit,
            reject: mail.reject,
            reject_hint: mail.reject_hint,
            ..message(kind, mail.term)
        }
    }

    /// The term of an entry that a leader sends. Entries after the log with which the leader was
    /// elected have its term. Earlier ones are looked up in the log of the leader that created its
    /// last entry.
    fn term_of(&self, index: u64, mail: &Message) -> Option<u64> {
        let mut term = mail.term;
        for _ in 0..MAX_TERM_LOOKBACK {
            if term == mail.log_term || term == 1 {
                return Some(term).filter(|term| *term > 0);
            }
            let (last, last_term) = *self.terms.get(&(term, None))?;
            if index >= last {
                return Some(if index > last { term } else { last_term }).filter(|term| *term > 0);
            }
            term = last_term;
        }
        None
    }
}
