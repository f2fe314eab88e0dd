//! The broadcast workload. Every node must eventually have every acknowledged message, and no node
//! may return a message that nobody sent.

use std::collections::BTreeMap;
use std::time::Duration;

use kvorum_determinism::rng::Rng;
use kvorum_determinism::time::Time;
use serde_json::{Value, json};

use super::Topology;
use super::checker::{Call, Checker, WrongResponse, excerpt};

/// The messages are consecutive numbers starting at 0, so each is also its own index in `sent`.
pub(super) struct Broadcast {
    topology: Topology,
    sent: Vec<Visibility>,
    acknowledged: BTreeMap<usize, Call>,
}

/// When clients saw or missed one message.
#[derive(Default)]
struct Visibility {
    /// When the message was first acknowledged or read.
    known: Option<Time>,
    /// The start of the latest read that returned the message.
    last_present: Option<Time>,
    /// The start of the latest read that didn't return it.
    last_absent: Option<Time>,
}

impl Checker for Broadcast {
    fn setup_request(&self, names: &[String]) -> Option<Value> {
        Some(json!({ "type": "topology", "topology": self.topology.to_json(names) }))
    }

    /// Half of the requests are reads, as in Maelstrom, since messages per operation depend on it.
    fn next_request(&mut self, rng: &mut Rng) -> Value {
        if rng.range(0..=1) == 0 {
            return self.final_request(rng);
        }
        self.sent.push(Visibility::default());
        json!({ "type": "broadcast", "message": self.sent.len() - 1 })
    }

    /// Records an acknowledged broadcast, or which messages a read did and didn't return.
    fn check_response(&mut self, call: &Call) -> Result<(), WrongResponse> {
        if let Some(message) = self.message_index(&call.request["message"]) {
            self.sent[message].known.get_or_insert(call.ended);
            self.acknowledged.insert(message, call.clone());
            return Ok(());
        }

        let present = self.messages_present(call)?;
        for (is_present, visibility) in present.into_iter().zip(&mut self.sent) {
            if is_present {
                visibility.known.get_or_insert(call.ended);
                visibility.last_present = visibility.last_present.max(Some(call.began));
            } else {
                visibility.last_absent = visibility.last_absent.max(Some(call.began));
            }
        }
        Ok(())
    }

    fn final_request(&mut self, _: &mut Rng) -> Value {
        json!({ "type": "read" })
    }

    fn check_converged(&self, call: &Call) -> Result<(), WrongResponse> {
        let is_present = self.messages_present(call)?;
        let mut missing = self.acknowledged.iter().filter(|(message, _)| !is_present[**message]);
        let Some((first, earlier)) = missing.next() else { return Ok(()) };

        let node = call.node;
        let count = missing.count() + 1;
        let all = self.acknowledged.len();
        let sentence = format!(
            "{node} is still missing {count} of {all} acknowledged messages, starting with {first}"
        );
        Err(WrongResponse { sentence, earlier: Some(earlier.clone().into()) })
    }

    /// For each message that the latest read returned, measures how long reads kept missing it
    /// after it was first acknowledged or read.
    fn stable_latencies(&self) -> Vec<Duration> {
        let stable =
            self.sent.iter().filter(|visibility| visibility.last_present > visibility.last_absent);
        let latency = |visibility: &Visibility| {
            let known = visibility.known?;
            let absent = visibility.last_absent.unwrap_or_default();
            Some(Duration::from_micros(absent.as_micros().saturating_sub(known.as_micros())))
        };
        stable.filter_map(latency).collect()
    }
}

impl Broadcast {
    pub(super) fn new(topology: Topology) -> Self {
        Self { topology, sent: Vec::new(), acknowledged: BTreeMap::new() }
    }

    /// Returns the index of `message` in `sent`, or `None` if no client has sent it.
    fn message_index(&self, message: &Value) -> Option<usize> {
        usize::try_from(message.as_u64()?).ok().filter(|index| *index < self.sent.len())
    }

    /// Returns whether a read's response contains each message in `sent`. Fails if the response is
    /// malformed or contains a message that nobody sent.
    fn messages_present(&self, Call { node, response, .. }: &Call) -> Result<Vec<bool>, String> {
        let messages = match response.body.get("messages") {
            Some(Value::Array(messages)) => messages.as_slice(),
            // Go encodes a nil slice as null.
            Some(Value::Null) => &[],
            _ => return Err(format!("{node} responded to a read without a `messages` list")),
        };

        let mut is_present = vec![false; self.sent.len()];
        for message in messages {
            let invented =
                || format!("{node} returned the message {}, which nobody sent", excerpt(message));
            is_present[self.message_index(message).ok_or_else(invented)?] = true;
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
        let mut checker = Broadcast::new(Topology::Grid);
        checker.sent.resize_with(3, Visibility::default);
        let (read, ok) = (|| json!({ "type": "read" }), || json!({}));

        // Each row is a broadcast or a read, with its start and end in microseconds.
        for (began, ended, request, body) in [
            (0, 10, json!({ "message": 0 }), ok()),
            (20, 30, read(), json!({ "messages": [0, 1] })),
            (0, 40, json!({ "message": 1 }), ok()),
            (100, 110, read(), json!({ "messages": [0] })),
            (50, 120, read(), json!({ "messages": [] })),
            (200, 210, read(), json!({ "messages": [1, 0] })),
        ] {
            let response = Reply { raw_body: to_raw_value(&body).unwrap(), body };
            let [began, ended] = [began, ended].map(Time::from_micros);
            assert!(
                checker
                    .check_response(&Call { node: NodeId(1), request, response, began, ended })
                    .is_ok()
            );
        }

        // Message 0 is acknowledged at 10, and the last read to miss it starts at 50. Message 1 is
        // first seen at 30, and the last read to miss it starts at 100. Message 2 is never seen.
        assert_eq!(checker.stable_latencies(), [40, 70].map(Duration::from_micros));
    }
}
