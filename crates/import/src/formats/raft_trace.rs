//! Reads the traces that etcd's raft library writes when it is built with `with_tla`: one JSON
//! object per line, whose `event` has a node's state after a step. The format lacks the contents of
//! entries, and has only the logger's timestamps. Anything that it omits stays unknown.

use std::cmp::Ordering;
use std::collections::BTreeMap;

use kvorum_trace::format::{Report, Role};
use kvorum_trace::{Entry, Kind, RaftMessage};
use serde::Deserialize;
use serde_json::Value;

use crate::statement::{Fact, IfSendUnlogged, MemberStatus, NameId, ParsedLogs, message};
use crate::{LogFile, lines, timestamp};

/// The most entries that we reconstruct for one message.
const MAX_ENTRIES: u64 = 1_000;

/// How many earlier terms are searched for the term of an entry.
const MAX_TERM_LOOKBACK: usize = 16;

/// A log line. Lines without an event are unrelated output.
#[derive(Deserialize)]
struct Line {
    ts: Option<Value>,
    event: Option<Event>,
}

#[derive(Deserialize)]
struct Event {
    name: String,
    nid: String,
    state: State,
    role: String,
    /// The index of the node's last entry.
    #[serde(default)]
    log: u64,
    /// The voters; while they change, the new ones and the old ones.
    #[serde(default)]
    conf: Vec<Vec<String>>,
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

/// Whether a line looks like a trace event, even if its JSON is invalid.
pub(super) fn recognizes(line: &str) -> bool {
    (line.starts_with('{') || lines::host_in_prefix(line).is_some())
        && ["\"event\"", "\"nid\"", "\"role\""].iter().all(|name| line.contains(name))
}

/// Reads the files into `logs`. An invalid event is an error unless it's the last line of its file,
/// which may have been cut off.
pub(super) fn read<'a>(files: &[LogFile<'a>], logs: &mut ParsedLogs<'a>) {
    let mut reader = RaftTraceReader {
        logs,
        voters: BTreeMap::new(),
        candidates_last_entries: BTreeMap::new(),
        winners_last_entries: BTreeMap::new(),
    };

    for source_line in reader.logs.lines(files).filter(|source_line| recognizes(source_line.text)) {
        // Skip any prefix that a logger put before the JSON.
        let json_start = source_line.text.find('{').unwrap_or_default();
        let json = &source_line.text[json_start..];
        match serde_json::from_str(json) {
            Ok(Line { ts, event: Some(event) }) => {
                let node = reader.logs.intern_name(&event.nid);
                let facts = reader.facts(node, &event);
                let at = ts.as_ref().and_then(timestamp::from_json);
                reader.logs.add_facts(source_line, at, node, facts);
            }
            Err(error) if !lines::is_last(source_line, files) => {
                return reader.logs.record_error(source_line, error.to_string());
            }
            _ => {}
        }
    }
}

struct RaftTraceReader<'a, 'b> {
    logs: &'b mut ParsedLogs<'a>,
    /// The voters in each node's last line.
    voters: BTreeMap<NameId, Vec<NameId>>,
    /// The last entry that each candidate had, by election term and candidate.
    candidates_last_entries: BTreeMap<(u64, NameId), LastEntry>,
    /// The last entry that each term's leader had when it was elected.
    winners_last_entries: BTreeMap<u64, LastEntry>,
}

#[derive(Clone, Copy)]
struct LastEntry {
    index: u64,
    /// 0 if the term is unknown.
    term: u64,
}

impl RaftTraceReader<'_, '_> {
    /// Returns the state that an event reports, along with any start, membership change, or
    /// message.
    fn facts(&mut self, node: NameId, event: &Event) -> Vec<Fact> {
        let mut facts = Vec::new();
        if event.name == "InitState" {
            self.voters.remove(&node);
            facts.push(Fact::Starts { is_empty: event.state.term == 0 && event.log == 0 });
        }
        if event.name == "BecomeLeader" {
            self.record_winner(node, event);
        }
        facts.extend(self.voter_changes(node, event));
        facts.push(Fact::state(self.report(event)));

        // Skip the messages that a node sends to itself, for its own entries and its own vote.
        let Some(traced) = event.msg.as_ref().filter(|traced| traced.from != traced.to) else {
            return facts;
        };
        if event.name.starts_with("Send") {
            let message = self.message(node, traced);
            // Put the message before the state, since it shows more: which entries were appended,
            // and why the node votes.
            facts.insert(facts.len() - 1, Fact::sends(self.logs.intern_name(&traced.to), message));
        } else {
            let from = self.logs.intern_name(&traced.from);
            facts.push(Fact::receives(from, self.message(from, traced), IfSendUnlogged::Ignore));
        }
        facts
    }

    /// Remembers the last entry that a new leader was elected with. The event lacks that entry's
    /// term, but the node's vote requests included it.
    fn record_winner(&mut self, node: NameId, event: &Event) {
        let term = event.state.term;
        let last_entry = match self.candidates_last_entries.get(&(term, node)) {
            Some(as_candidate) if as_candidate.index == event.log => *as_candidate,
            _ => LastEntry { index: event.log, term: 0 },
        };
        self.winners_last_entries.insert(term, last_entry);
    }

    /// Converts the state that an event reports.
    fn report(&mut self, event: &Event) -> Report {
        let State { term, vote, commit } = &event.state;
        let role = match event.role.as_str() {
            "StateLeader" => Role::Leader,
            "StateCandidate" => Role::Candidate,
            "StatePreCandidate" => Role::PreCandidate,
            _ => Role::Follower,
        };
        let has_voted = !matches!(vote.as_str(), "" | "0");

        Report {
            role: Some(role),
            term: Some(*term),
            vote: has_voted.then(|| self.logs.intern_name(vote)),
            commit_index: Some(*commit),
            // After startup, the node's messages show which entries it appends.
            last_index: (event.name == "InitState").then_some(event.log),
            ..Report::default()
        }
    }

    /// Returns the voters that were added or removed since the node's last event.
    fn voter_changes(&mut self, node: NameId, event: &Event) -> Vec<Fact> {
        let current: Vec<_> =
            event.conf.iter().flatten().map(|id| self.logs.intern_name(id)).collect();
        let previous = self.voters.insert(node, current.clone()).unwrap_or_default();

        let mut changes = Vec::new();
        for added in current.iter().filter(|member| !previous.contains(member)) {
            changes.push(Fact::Member(*added, MemberStatus::Voter));
        }
        for removed in previous.iter().filter(|member| !current.contains(member)) {
            changes.push(Fact::Member(*removed, MemberStatus::Removed));
        }
        changes
    }

    /// Converts a traced message. The trace only counts its entries, so we reconstruct them for as
    /// long as their terms can be inferred.
    fn message(&mut self, from: NameId, traced: &Message) -> RaftMessage {
        let kind = match traced.r#type.as_str() {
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
            let last_entry = LastEntry { index: traced.index, term: traced.log_term };
            self.candidates_last_entries.insert((traced.term, from), last_entry);
        }

        // For a snapshot, the field `entries` holds the index of its last entry.
        let (index, count) =
            if kind == Kind::Snap { (traced.entries, 0) } else { (traced.index, traced.entries) };
        let entry = |offset| {
            let index = index.checked_add(offset)?;
            Some(Entry::new(self.entry_term(index, traced)?, index, "not in the trace".to_string()))
        };
        RaftMessage {
            log_term: traced.log_term,
            index,
            entries: (1..=count.min(MAX_ENTRIES)).map_while(entry).collect(),
            commit: traced.commit,
            reject: traced.reject,
            reject_hint: traced.reject_hint,
            ..message(kind, traced.term)
        }
    }

    /// Infers the term of an entry that a leader sends. Any entry beyond the log that the leader
    /// was elected with has the leader's term. For an earlier entry, we repeat that reasoning with
    /// the leader that created the last entry of that log.
    fn entry_term(&self, index: u64, traced: &Message) -> Option<u64> {
        let if_known = |term: u64| (term > 0).then_some(term);

        let mut term = traced.term;
        for _ in 0..MAX_TERM_LOOKBACK {
            // The entry can't be older than the one before it, or than the first term.
            if term == traced.log_term || term == 1 {
                return if_known(term);
            }
            let last_at_election = self.winners_last_entries.get(&term)?;
            match index.cmp(&last_at_election.index) {
                Ordering::Greater => return if_known(term),
                Ordering::Equal => return if_known(last_at_election.term),
                Ordering::Less => term = last_at_election.term,
            }
        }
        None
    }
}
