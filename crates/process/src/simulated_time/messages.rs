//! Wraps Maelstrom messages for the simulated network, which carries their JSON unchanged. A
//! message that looks like a Raft RPC also gets fields with the paper's names, because the checkers
//! and scenarios rely on those.

use kvorum_raft::NodeId;
use kvorum_sim::program::ProgramValue;
use kvorum_trace::{Kind, RaftMessage};
use serde_json::Value;

use crate::maelstrom::protocol::Message;

/// Wraps a message to another node. `raft` is the message's interpretation as a Raft RPC, and
/// `reports_log` is whether the sender includes its log in its reported state.
pub(super) fn pack(
    from: NodeId,
    message: &Message,
    raft: &RaftMessage,
    reports_log: bool,
) -> ProgramValue {
    let mut fields = raft_fields(raft, reports_log);

    // A node that forwards a request may keep the client as its sender.
    if message.src != from.to_string() {
        fields.push(("src", ProgramValue::text(&message.src)));
    }
    fields.push(("body", ProgramValue::text(message.raw_body.get())));
    ProgramValue::record(fields)
}

/// Lists an RPC's fields under the paper's names, or none if it isn't recognized. Entries are left
/// out unless the sender reports its log, because the checkers compare them with that log.
fn raft_fields(raft: &RaftMessage, reports_log: bool) -> Vec<(&'static str, ProgramValue)> {
    // The interpreter uses 0 for a term that it can't find.
    if raft.term == 0 {
        return Vec::new();
    }
    let has_log_terms =
        (raft.index == 0 || raft.log_term > 0) && raft.entries.iter().all(|entry| entry.term > 0);

    let kind = ("type", ProgramValue::text(raft.kind.name()));
    let term = ("term", number(raft.term));
    let accepted = ProgramValue::Bool(!raft.reject);
    match raft.kind {
        Kind::Vote => vec![
            kind,
            term,
            ("lastLogIndex", number(raft.index)),
            ("lastLogTerm", number(raft.log_term)),
        ],
        Kind::VoteResp => vec![kind, term, ("voteGranted", accepted)],
        Kind::App if reports_log && has_log_terms => {
            let entries = raft
                .entries
                .iter()
                .map(|entry| ProgramValue::record([("term", number(entry.term))]));
            vec![
                kind,
                term,
                ("prevLogIndex", number(raft.index)),
                ("prevLogTerm", number(raft.log_term)),
                ("leaderCommit", number(raft.commit)),
                ("entries", ProgramValue::List(entries.collect())),
            ]
        }
        Kind::App | Kind::Heartbeat => vec![kind, term],
        Kind::AppResp | Kind::HeartbeatResp => vec![kind, term, ("success", accepted)],
        _ => Vec::new(),
    }
}

/// Returns the sender's name and the JSON body of a message that [`pack`] wrapped.
pub(super) fn unpack(from: NodeId, message: &ProgramValue) -> (String, &str) {
    let field = |name| message.get(name).and_then(ProgramValue::as_str);
    let src = field("src").map_or_else(|| from.to_string(), str::to_owned);
    let body = field("body").unwrap_or("{}");
    (src, body)
}

/// Wraps a response so that it can be relayed to the node that received the request. In the
/// simulation, no other node can respond to the client.
pub(super) fn pack_response(message: &Message) -> ProgramValue {
    ProgramValue::record([
        ("client", ProgramValue::text(&message.dest)),
        ("body", ProgramValue::text(message.raw_body.get())),
    ])
}

/// Returns the client's name and the body if [`pack_response`] wrapped this message.
pub(super) fn unpack_response(message: &ProgramValue) -> Option<(&str, Value)> {
    let client = message.get("client")?.as_str()?;
    Some((client, parse_body(message)?))
}

/// Parses the JSON body of a wrapped message.
pub(super) fn parse_body(message: &ProgramValue) -> Option<Value> {
    serde_json::from_str(message.get("body")?.as_str()?).ok()
}

pub(super) fn number(integer: u64) -> ProgramValue {
    ProgramValue::Number(integer as f64)
}
