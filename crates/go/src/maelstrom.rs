//! Maelstrom's protocol for `lin-kv`, for a program that reads and writes its messages as lines of
//! JSON.
//!
//! A client's name holds all that its answer needs: `c`, the request's id, and the number of the
//! node that was asked. So a node may forward a request, and the leader may answer it directly.

use kvorum_program::ProgramValue::{self, List, Number, Text};
use kvorum_program::module::{HIDDEN, ModuleRef, wire};
use kvorum_program::{ClientOp, Context, EffectKind, Event};
use kvorum_raft::NodeId;
use kvorum_raft::store::{Command, Value};
use serde_json::{Value as Json, json};

use crate::json;
use crate::memory::Fields;

/// Maelstrom's keys and values are numbers. So the simulation's `k7`, `v7` and `1.7` are sent as 7
/// more than these.
const PREFIXES: [(&str, u64); 5] =
    [("k", 1_000_000), ("v", 2_000_000), ("1.", 3_000_000), ("2.", 4_000_000), ("3.", 5_000_000)];
const PREFIX_RANGE: u64 = 1_000_000;

const NO_SUCH_KEY: u64 = 20;

/// The errors after which a request has certainly not been executed. The last one is a `cas` that
/// found another value, which it does not name.
const REFUSALS: [u64; 8] = [1, 10, 11, 12, 14, 21, 30, 22];

/// The type of a message that carries an answer to the node that the client has asked.
const RELAY: &str = "answer for a client";

/// The program's names for the nodes. As with processes, only the last node has another one under
/// `--node-count`: `n0`.
#[derive(Clone, Copy)]
pub(crate) struct Names<'a> {
    context: &'a Context,
    n0: Option<NodeId>,
}

impl<'a> Names<'a> {
    pub(crate) fn new(module: ModuleRef, context: &'a Context) -> Self {
        let last = || context.peers.iter().copied().fold(context.id, NodeId::max);
        Self { context, n0: module.node_count.map(|_| last()) }
    }

    fn number(self, node: NodeId) -> u32 {
        if self.n0 == Some(node) { 0 } else { node.0 }
    }

    fn node(self, number: u32) -> NodeId {
        match self.n0 {
            Some(last) if number == 0 => last,
            // The program has no node of this name.
            Some(last) if number == last.0 => NodeId(0),
            _ => NodeId(number),
        }
    }
}

/// The line that the program reads for an event.
pub(crate) fn input(names: Names<'_>, event: &Event) -> Option<String> {
    let context = names.context;
    let own = format!("n{}", names.number(context.id));
    let (client, body) = match event {
        Event::Start { .. } => {
            let all = context.peers.iter().copied().chain([context.id]);
            let mut all: Vec<u32> = all.map(|node| names.number(node)).collect();
            all.sort_unstable();
            let all: Vec<String> = all.iter().map(|number| format!("n{number}")).collect();
            let init = json!({ "type": "init", "msg_id": 1, "node_id": own, "node_ids": all });
            ("c0".to_owned(), init)
        }
        Event::Request { id, wanted } => (format!("c{id}{:02}", context.id.0), request(wanted)?),
        Event::Receive { .. } if relayed_answer(event).is_some() => return None,
        Event::Receive { message, .. } => return wire(message).map(str::to_owned),
        Event::Timer { .. } => return None,
    };
    Some(json!({ "src": client, "dest": own, "body": body }).to_string())
}

/// `None` for a request that Maelstrom does not have.
fn request(operation: &ClientOp) -> Option<Json> {
    Some(match operation {
        ClientOp::Read(key) => json!({ "type": "read", "msg_id": 1, "key": typed(key.as_str()) }),
        ClientOp::Write(Command::Set { key, value }) => {
            let (key, value) = (typed(key.as_str()), typed(value.as_str()));
            json!({ "type": "write", "msg_id": 1, "key": key, "value": value })
        }
        ClientOp::Write(Command::Cas { key, old, new }) => {
            let (key, from, to) = (typed(key.as_str()), typed(old.as_str()), typed(new.as_str()));
            // The simulation needs the old value in the answer, so the request's id carries it.
            let id = from.as_u64()?.checked_add(1)?;
            json!({ "type": "cas", "msg_id": id, "key": key, "from": from, "to": to })
        }
        ClientOp::Write(Command::Delete { .. }) => return None,
    })
}

fn typed(text: &str) -> Json {
    let whole = |digits: &str| {
        digits
            .parse::<u64>()
            .ok()
            .filter(|number| number.to_string() == digits && *number < PREFIX_RANGE)
    };
    let prefixed = |(prefix, base): (&str, u64)| Some(base + whole(text.strip_prefix(prefix)?)?);
    whole(text).or_else(|| PREFIXES.into_iter().find_map(prefixed)).map_or(json!(text), Json::from)
}

fn untyped(value: &ProgramValue) -> Option<Value> {
    let prefixed = |number: u64| {
        let (prefix, base) = PREFIXES.into_iter().rfind(|(_, base)| *base <= number)?;
        Some(format!("{prefix}{}", number - base))
    };
    let text = match value {
        ProgramValue::Null => return None,
        Text(text) => text.to_string(),
        other => other.as_whole().and_then(prefixed).unwrap_or_else(|| other.to_string()),
    };
    Value::new(text).ok()
}

/// The effect of a line on the program's stdout. The error follows "n2 can't go on:".
pub(crate) fn effect(names: Names<'_>, line: &[u8]) -> Result<Option<EffectKind>, String> {
    let text = String::from_utf8_lossy(line.trim_ascii());
    let message = json::parse(line).unwrap_or_default();
    let (Some(Text(to)), Some(body)) = (message.get("dest"), message.get("body")) else {
        let excerpt: String = text.chars().take(80).collect();
        let why = format!(
            "it printed `{excerpt}` to stdout, which is only for messages; print to stderr \
                 instead"
        );
        return if text.is_empty() { Ok(None) } else { Err(why) };
    };
    let hidden = List([ProgramValue::text(&text)].into());
    let number = |prefix| to.strip_prefix(prefix).and_then(|digits| digits.parse::<u64>().ok());
    let node = |number: u64| NodeId(number.try_into().unwrap_or(u32::MAX));
    Ok(match (number('n'), number('c')) {
        (Some(peer), _) => Some(EffectKind::Send {
            to: names.node(node(peer).0),
            message: Fields::of(Some(body)).with_hidden(hidden),
        }),
        (_, Some(0)) => None,
        (_, Some(client)) if node(client % 100) == names.context.id => answer(&message),
        (_, Some(client)) => {
            let message =
                ProgramValue::record([("type", ProgramValue::text(RELAY)), (HIDDEN, hidden)]);
            Some(EffectKind::Send { to: node(client % 100), message })
        }
        (None, None) => {
            return Err(format!(
                "it sent a message to `{to}`, but simulated time has no Maelstrom services"
            ));
        }
    })
}

/// The answer that another node has sent for a client of this one.
pub(crate) fn relayed_answer(event: &Event) -> Option<EffectKind> {
    let Event::Receive { message, .. } = event else { return None };
    if message.get("type")?.as_str() != Some(RELAY) {
        return None;
    }
    answer(&json::parse(wire(message)?.as_bytes())?)
}

/// `None` if the answer leaves the outcome unknown.
fn answer(message: &ProgramValue) -> Option<EffectKind> {
    let id = message.get("dest")?.as_str()?.strip_prefix('c')?.parse::<u64>().ok()? / 100;
    let body = message.get("body")?;
    let before =
        match (body.get("type")?.as_str()?, body.get("code").and_then(ProgramValue::as_whole)) {
            ("read_ok", _) => body.get("value").and_then(untyped),
            ("cas_ok", _) => {
                untyped(&Number(body.get("in_reply_to")?.as_whole()?.checked_sub(1)? as f64))
            }
            ("write_ok", _) | ("error", Some(NO_SUCH_KEY)) => None,
            ("error", Some(code)) if REFUSALS.contains(&code) => {
                return Some(EffectKind::Redirect { id, to: None });
            }
            _ => return None,
        };
    Some(EffectKind::Reply { id, before })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_come_back_as_they_were_written() {
        for text in [
            "0", "7", "v0", "v12", "k3", "2.33", "4.1", "v007", "999999", "1000000", "-1", "x",
            "v", "",
        ] {
            let sent = json::parse(typed(text).to_string().as_bytes()).unwrap();
            assert_eq!(untyped(&sent), Value::new(text).ok(), "{sent}");
        }
    }
}
