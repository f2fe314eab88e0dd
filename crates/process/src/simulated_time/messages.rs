//! Wraps Maelstrom's messages for the simulated network. Each carries its JSON unchanged. A message
//! that looks like Raft's also gets the paper's field names, which the judges and scenarios rely
//! on.

use kvorum_raft::NodeId;
use kvorum_sim::program::ProgramValue;
use kvorum_trace::{Kind, RaftMessage};
use serde_json::Value;

use crate::maelstrom::protocol::Message;

/// Wraps a message. Entries are exposed only with `shows_log`, since the judges compare them with
/// the sender's log.
pub(super) fn pack(
    from: NodeId,
    message: &Message,
    raft: &RaftMessage,
    shows_log: bool,
) -> ProgramValue {
    let (term, agrees) = (("term", number(raft.term)), ProgramValue::Bool(!raft.reject));
    let kind = ("type", ProgramValue::text(raft.kind.name()));
    // The interpreter writes 0 for a term that it can't find.
    let has_terms =
        (raft.index == 0 || raft.log_term > 0) && raft.entries.iter().all(|entry| entry.term > 0);
    let mut fields = match raft.kind {
        _ if raft.term == 0 => Vec::new(),
        Kind::Vote => {
            let (index, log_term) = (number(raft.index), number(raft.log_term));
            vec![kind, term, ("lastLogIndex", index), ("lastLogTerm", log_term)]
        }
        Kind::VoteResp => vec![kind, term, ("voteGranted", agrees)],
        Kind::App if shows_log && has_terms => {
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
        Kind::AppResp | Kind::HeartbeatResp => vec![kind, term, ("success", agrees)],
        _ => Vec::new(),
    };
    // A node that forwards a request may keep the client as its sender.
    if message.src != from.to_string() {
        fields.push(("src", ProgramValue::text(&message.src)));
    }
    fields.push(("body", ProgramValue::text(message.written.get())));
    ProgramValue::record(fields)
}

/// Wraps an answer for relay to the node that the client asked: in the simulation, only that node
/// can answer.
pub(super) fn pack_answer(message: &Message) -> ProgramValue {
    let (client, body) =
        (ProgramValue::text(&message.dest), ProgramValue::text(message.written.get()));
    ProgramValue::record([("client", client), ("body", body)])
}

/// The sender and the body of a message for a process.
pub(super) fn unpack(from: NodeId, message: &ProgramValue) -> (String, &str) {
    let field = |name| message.get(name).and_then(ProgramValue::as_str);
    (field("src").map_or_else(|| from.to_string(), str::to_owned), field("body").unwrap_or("{}"))
}

/// The client and the body of an answer.
pub(super) fn unpack_answer(message: &ProgramValue) -> Option<(&str, Value)> {
    Some((message.get("client")?.as_str()?, body(message)?))
}

pub(super) fn body(message: &ProgramValue) -> Option<Value> {
    serde_json::from_str(message.get("body")?.as_str()?).ok()
}

pub(super) fn number(whole: u64) -> ProgramValue {
    ProgramValue::Number(whole as f64)
}
