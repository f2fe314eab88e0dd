//! Mixed clusters: translates between the messages of the built-in Raft and the paper's messages as
//! programs write them. `docs/reference/programs.md` lists them.
//!
//! A message from or to a built-in node travels in the built-in form, and is translated on the
//! program's machine. An entry must mean the same after any number of translations, so the
//! translation keeps no state:
//!
//! - All writes of a mixed cluster share one session, and their sequence number is the `id` that
//!   programs see.
//! - An entry that is neither a write nor a no-op, such as a read, is *carried*: built-in nodes
//!   store and replicate it, but don't execute it.

use kvorum_program::ProgramValue;
use kvorum_raft::store::{ClientId, Command, Key, Request, Seq, SessionId, Stamp, Value, Word};
use kvorum_raft::{
    AppendResult, Data, Entry, Envelope, Index, Message, MessageKind, NodeId, Payload, Position,
    Term, count,
};

use super::raft_fields::kind_of;

/// The first bytes of a carried entry. No request begins with them.
const CARRIED: &[u8] = &[0xff; 5];

/// A write as the logs of a mixed cluster contain it.
pub(in crate::cluster) fn write(id: u64, command: Command) -> Data {
    let session = SessionId { client: ClientId(ClientId::LAST_OF_WORKLOADS), opened: 0 };
    let (seq, known_below, stamp) = (Seq(id), Seq(0), Stamp::default());
    Data::new(Request { session, seq, known_below, stamp, command }.encode())
}

/// The entry of a program that this data carries, if it carries one.
#[inline(never)]
pub(super) fn carried(data: &Data) -> Option<ProgramValue> {
    postcard::from_bytes(data.as_bytes().strip_prefix(CARRIED)?).ok()
}

/// Describes a carried entry: `get color`, or the entry as the program wrote it.
#[inline(never)]
pub(in crate::cluster) fn carried_words(data: &Data) -> Option<String> {
    let entry = carried(data)?;
    let text = |name| entry.get("op")?.get(name)?.as_str();
    Some(match text("type").zip(text("key")) {
        Some((kind, key)) => format!("{kind} {}", Word(key)),
        None => entry.to_string(),
    })
}

/// Translates a built-in message for a program; `None` if Figure 2 has no such message.
pub(super) fn for_program(envelope: &Envelope) -> Option<ProgramValue> {
    let index = |at: &Option<Position>| number(count(at.map(|at| at.index)));
    let term = |at: &Option<Position>| number(at.map_or(0, |at| at.term.0));
    let fields = match &envelope.message {
        Message::RequestVote { last, .. } => {
            vec![("lastLogIndex", index(last)), ("lastLogTerm", term(last))]
        }
        Message::RequestVoteResponse { vote_granted } => {
            vec![("voteGranted", ProgramValue::Bool(*vote_granted))]
        }
        Message::AppendEntries { prev, entries, leader_commit, .. } => vec![
            ("prevLogIndex", index(prev)),
            ("prevLogTerm", term(prev)),
            ("entries", ProgramValue::List(entries.iter().map(entry_for_program).collect())),
            ("leaderCommit", number(count(*leader_commit))),
        ],
        Message::AppendEntriesResponse { result, .. } => {
            let (success, last) = match result {
                AppendResult::Matched { match_index } => (true, *match_index),
                AppendResult::Conflict { first, .. } => (false, first.previous()),
                AppendResult::Outdated => (false, None),
            };
            vec![("success", ProgramValue::Bool(success)), ("lastIndex", number(count(last)))]
        }
        _ => return None,
    };
    let kind = ProgramValue::text(envelope.message.kind().name());
    let head = [("type", kind), ("term", number(envelope.term.0))];
    Some(ProgramValue::record(head.into_iter().chain(fields)))
}

/// Translates a program's message for a built-in node, if it has the paper's fields. `asked` is the
/// built-in message that the program is handling.
pub(super) fn for_raft(
    (from, to): (NodeId, NodeId),
    message: &ProgramValue,
    asked: Option<&Envelope>,
) -> Option<Envelope> {
    let whole = |name| message.get(name)?.as_whole();
    let is_set = |name| message.get(name) == Some(&ProgramValue::Bool(true));
    let position = |index, term| match Index::new(whole(index)?) {
        Some(index) => Some(Some(Position { index, term: Term(whole(term)?) })),
        None => Some(None),
    };
    let term = Term(whole("term")?);
    let translated = match kind_of(message)? {
        MessageKind::RequestVote => {
            Message::RequestVote { last: position("lastLogIndex", "lastLogTerm")?, transfer: false }
        }
        MessageKind::RequestVoteResponse => {
            Message::RequestVoteResponse { vote_granted: is_set("voteGranted") }
        }
        MessageKind::AppendEntries => Message::AppendEntries {
            prev: position("prevLogIndex", "prevLogTerm")?,
            entries: message.get("entries")?.as_list()?.iter().map(entry_for_raft).collect(),
            leader_commit: Index::new(whole("leaderCommit")?),
            round: 0,
        },
        MessageKind::AppendEntriesResponse => {
            let asked = asked.filter(|asked| asked.from == to)?;
            answer(asked, term, is_set("success"), whole("lastIndex"))?
        }
        _ => return None,
    };
    Some(Envelope { from, to, term, message: translated })
}

/// Builds the response to the AppendEntries `asked`. In the paper it is an RPC result, so a program
/// need not repeat the request's fields.
fn answer(asked: &Envelope, term: Term, success: bool, last: Option<u64>) -> Option<Message> {
    let Message::AppendEntries { prev, entries, round, .. } = &asked.message else { return None };
    let prev = prev.map(|prev| prev.index);
    let result = if term != asked.term {
        AppendResult::Outdated
    } else if success {
        AppendResult::Matched { match_index: Index::new(count(prev) + entries.len() as u64) }
    } else {
        let rejected = prev?;
        let first = last.map_or(rejected, |last| Index::after(Index::new(last)).min(rejected));
        AppendResult::Conflict { rejected, conflict_term: None, first }
    };
    Some(Message::AppendEntriesResponse { result, round: *round })
}

fn entry_for_program(entry: &Entry) -> ProgramValue {
    let term = ("term", number(entry.term.0));
    let Payload::Command(data) = &entry.payload else {
        return ProgramValue::record([term, ("op", ProgramValue::Null)]);
    };
    let Some(Request { seq, command, .. }) = Request::decode(data.as_bytes()) else {
        return carried(data).unwrap_or_default();
    };
    ProgramValue::record([term, ("id", number(seq.0)), ("op", ProgramValue::from(&command))])
}

/// A program's entry as the built-in Raft stores it.
pub(super) fn entry_for_raft(item: &ProgramValue) -> Entry {
    let whole = |name| item.get(name)?.as_whole();
    let op = item.get("op");
    let payload = match whole("id").zip(op.and_then(command)) {
        Some((id, command)) => Payload::Command(write(id, command)),
        None if op == Some(&ProgramValue::Null) => Payload::Noop,
        None => {
            let bytes = postcard::to_extend(item, CARRIED.to_vec());
            Payload::Command(Data::new(bytes.unwrap_or_default()))
        }
    };
    Entry { term: Term(whole("term").unwrap_or_default()), payload }
}

/// The write that an `op` asks for.
fn command(op: &ProgramValue) -> Option<Command> {
    let text = |name| op.get(name)?.as_str();
    let value = |name| Value::new(text(name)?).ok();
    let key = Key::new(text("key")?).ok()?;
    match text("type")? {
        "set" => Some(Command::Set { key, value: value("value")? }),
        "delete" => Some(Command::Delete { key }),
        "cas" => Some(Command::Cas { key, old: value("from")?, new: value("value")? }),
        _ => None,
    }
}

#[expect(clippy::cast_precision_loss, reason = "terms, indexes and ids stay below 2^53")]
fn number(whole: u64) -> ProgramValue {
    ProgramValue::Number(whole as f64)
}
