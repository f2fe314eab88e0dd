//! The workload broadcast: in the end every node has every acknowledged message, and no node ever invents one.

use std::collections::{BTreeMap, BTreeSet};

use kvorum_determinism::rng::Rng;
use kvorum_raft::NodeId;
use serde_json::{Map, Value, json};

use super::judge::{Call, Judge, WrongAnswer, shown};

/// The messages are the numbers from 1 on.
#[derive(Default)]
pub(super) struct Broadcast {
    sent: u64,
    acknowledged: BTreeMap<u64, Call>,
}

impl Judge for Broadcast {
    fn property(&self) -> &'static str {
        "broadcast"
    }

    /// A grid, which is Maelstrom's default.
    fn greeting(&self, nodes: &[NodeId]) -> Option<Value> {
        let width = nodes.len().saturating_sub(1).isqrt() + 1;
        let distance =
            |a: usize, b: usize| (a / width).abs_diff(b / width) + (a % width).abs_diff(b % width);
        let with_neighbors = |place: usize| {
            let neighbors = (0..nodes.len()).filter(|other| distance(place, *other) == 1);
            (nodes[place].to_string(), neighbors.map(|other| nodes[other].to_string()).collect())
        };
        let topology: Map<_, _> = (0..nodes.len()).map(with_neighbors).collect();
        Some(json!({ "type": "topology", "topology": topology }))
    }

    fn request(&mut self, rng: &mut Rng) -> Value {
        if rng.range(0..=4) == 0 {
            return self.final_request(rng);
        }
        self.sent += 1;
        json!({ "type": "broadcast", "message": self.sent })
    }

    fn answered(&mut self, call: &Call) -> Result<(), WrongAnswer> {
        match call.request["message"].as_u64() {
            Some(message) => drop(self.acknowledged.insert(message, call.clone())),
            None => drop(self.read(call)?),
        }
        Ok(())
    }

    fn final_request(&mut self, _: &mut Rng) -> Value {
        json!({ "type": "read" })
    }

    fn has_converged(&self, call: &Call) -> Result<(), WrongAnswer> {
        let read = self.read(call)?;
        let mut missing = self.acknowledged.iter().filter(|(message, _)| !read.contains(message));
        let Some((first, earlier)) = missing.next() else { return Ok(()) };
        let (node, count, all) = (call.node, missing.count() + 1, self.acknowledged.len());
        let sentence = format!(
            "{node} still lacks {count} of {all} acknowledged messages, the first being {first}"
        );
        Err(WrongAnswer { sentence, earlier: Some(earlier.clone().into()) })
    }
}

impl Broadcast {
    /// The messages in the answer to a read.
    fn read(&self, Call { node, answer, .. }: &Call) -> Result<BTreeSet<u64>, String> {
        let messages = match answer.get("messages") {
            Some(Value::Array(messages)) => messages.as_slice(),
            // Go writes an empty slice as null.
            Some(Value::Null) => &[],
            _ => return Err(format!("{node} answers a read without the list `messages`")),
        };
        let known = |message: &Value| {
            let number = message.as_u64().filter(|it| (1..=self.sent).contains(it));
            number.ok_or_else(|| {
                format!("{node} has the message {}, which nobody sent", shown(message))
            })
        };
        messages.iter().map(known).collect()
    }
}
