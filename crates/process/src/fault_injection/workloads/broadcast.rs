//! The workload broadcast: in the end every node has every acknowledged message, and no node ever
//! invents one.

use std::collections::BTreeMap;
use std::time::Duration;

use kvorum_determinism::rng::Rng;
use kvorum_determinism::time::Time;
use serde_json::{Value, json};

use super::Topology;
use super::judge::{Call, Judge, WrongAnswer, excerpt};

/// The messages are the numbers from 0 on.
pub(super) struct Broadcast {
    topology: Topology,
    sent: Vec<Visibility>,
    acknowledged: BTreeMap<usize, Call>,
}

/// The times at which clients saw or missed one message.
#[derive(Default)]
struct Visibility {
    /// When it was first acknowledged or read.
    known: Option<Time>,
    /// When the latest read began that has it, and that lacks it.
    last_present: Option<Time>,
    last_absent: Option<Time>,
}

impl Judge for Broadcast {
    fn greeting(&self, names: &[String]) -> Option<Value> {
        Some(json!({ "type": "topology", "topology": self.topology.of(names) }))
    }

    /// Half of the requests are reads, as in Maelstrom: the messages per operation depend on that.
    fn request(&mut self, rng: &mut Rng) -> Value {
        if rng.range(0..=1) == 0 {
            return self.final_request(rng);
        }
        self.sent.push(Visibility::default());
        json!({ "type": "broadcast", "message": self.sent.len() - 1 })
    }

    fn answered(&mut self, call: &Call) -> Result<(), WrongAnswer> {
        if let Some(message) = self.sent_message(&call.request["message"]) {
            self.sent[message].known.get_or_insert(call.at);
            self.acknowledged.insert(message, call.clone());
            return Ok(());
        }
        for (is_present, message) in self.read(call)?.into_iter().zip(&mut self.sent) {
            if is_present {
                message.known.get_or_insert(call.at);
            }
            let last =
                if is_present { &mut message.last_present } else { &mut message.last_absent };
            *last = Some(call.began).max(*last);
        }
        Ok(())
    }

    fn final_request(&mut self, _: &mut Rng) -> Value {
        json!({ "type": "read" })
    }

    fn has_converged(&self, call: &Call) -> Result<(), WrongAnswer> {
        let is_present = self.read(call)?;
        let mut missing = self.acknowledged.iter().filter(|(message, _)| !is_present[**message]);
        let Some((first, earlier)) = missing.next() else { return Ok(()) };
        let (node, count, all) = (call.node, missing.count() + 1, self.acknowledged.len());
        let sentence = format!(
            "{node} is still missing {count} of {all} acknowledged messages, starting with {first}"
        );
        Err(WrongAnswer { sentence, earlier: Some(earlier.clone().into()) })
    }

    fn stable_latencies(&self) -> Vec<Duration> {
        let stable =
            self.sent.iter().filter(|visibility| visibility.last_present > visibility.last_absent);
        let latency = |visibility: &Visibility| {
            let (known, absent) = (visibility.known?, visibility.last_absent.unwrap_or_default());
            Some(Duration::from_micros(absent.as_micros().saturating_sub(known.as_micros())))
        };
        stable.filter_map(latency).collect()
    }
}

impl Broadcast {
    pub(super) fn new(topology: Topology) -> Self {
        Self { topology, sent: Vec::new(), acknowledged: BTreeMap::new() }
    }

    fn sent_message(&self, message: &Value) -> Option<usize> {
        usize::try_from(message.as_u64()?).ok().filter(|place| *place < self.sent.len())
    }

    /// For each message that was sent, whether the answer to a read has it.
    fn read(&self, Call { node, answer, .. }: &Call) -> Result<Vec<bool>, String> {
        let messages = match answer.body.get("messages") {
            Some(Value::Array(messages)) => messages.as_slice(),
            // Go writes an empty slice as null.
            Some(Value::Null) => &[],
            _ => return Err(format!("{node} responded to a read without a `messages` list")),
        };
        let mut is_present = vec![false; self.sent.len()];
        for message in messages {
            let invented =
                || format!("{node} returned the message {}, which nobody sent", excerpt(message));
            is_present[self.sent_message(message).ok_or_else(invented)?] = true;
        }
        Ok(is_present)
    }
}

#[cfg(test)]
mod tests {
    use kvorum_raft::NodeId;
    use serde_json::value::to_raw_value;

    use super::*;
    use crate::maelstrom::protocol::Reply;

    #[test]
    fn a_message_is_stable_after_the_last_read_that_lacks_it() {
        let mut judge = Broadcast::new(Topology::Grid);
        judge.sent.resize_with(3, Visibility::default);
        let (read, ok) = (|| json!({ "type": "read" }), || json!({}));
        for (began, at, request, body) in [
            (0, 10, json!({ "message": 0 }), ok()),
            (20, 30, read(), json!({ "messages": [0, 1] })),
            (0, 40, json!({ "message": 1 }), ok()),
            (100, 110, read(), json!({ "messages": [0] })),
            (50, 120, read(), json!({ "messages": [] })),
            (200, 210, read(), json!({ "messages": [1, 0] })),
        ] {
            let answer = Reply { written: to_raw_value(&body).unwrap(), body };
            let [began, at] = [began, at].map(Time::from_micros);
            assert!(judge.answered(&Call { node: NodeId(1), request, answer, began, at }).is_ok());
        }
        assert_eq!(judge.stable_latencies(), [40, 70].map(Duration::from_micros));
    }
}
