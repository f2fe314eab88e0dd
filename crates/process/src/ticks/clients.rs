//! Translates the requests of simulated clients to Maelstrom's protocol, and the answers back.
//!
//! Simulated clients retry with the same request id, and the network can duplicate a request. A Maelstrom program would
//! execute each copy. So a write reaches a process only if all its earlier copies were definitely refused. Reads always
//! do.

use std::collections::BTreeSet;

use kvorum_raft::NodeId;
use kvorum_raft::store::{Command, Value};
use kvorum_sim::cluster::{Consistency, Operation};
use kvorum_sim::program::{Does, Wanted};
use kvorum_trace::trace::Told;
use serde_json::Value as Json;

use crate::nodes::protocol::{request as question, told};

/// The requests of one run.
#[derive(Default)]
pub(super) struct Clients {
    /// The requests that have reached a process; the first has the `msg_id` 1.
    attempts: Vec<Attempt>,
    /// The writes that may have happened.
    begun: BTreeSet<u64>,
}

struct Attempt {
    request: u64,
    to: NodeId,
    operation: Operation,
    is_answered: bool,
}

/// The outcome that an answer reports.
enum Said {
    /// Executed; holds the key's previous value.
    Found(Option<Value>),
    Refused,
    Unknown,
}

impl Clients {
    /// The sender and the body of a request, unless it is a copy that the process must not get.
    pub(super) fn ask(
        &mut self,
        to: NodeId,
        request: u64,
        wanted: &Wanted,
    ) -> Result<Option<(String, Json)>, String> {
        let operation = match wanted.clone() {
            Wanted::Read(key) => Operation::Read { key, consistency: Consistency::Linearizable },
            Wanted::Write(command) => Operation::Write(command),
        };
        let mut body = question(&operation).ok_or_else(|| {
            format!("it can't be asked for `{operation}`: Maelstrom's protocol has no delete.")
        })?;
        if matches!(wanted, Wanted::Write(_)) && !self.begun.insert(request) {
            return Ok(None);
        }
        self.attempts.push(Attempt { request, to, operation, is_answered: false });
        body["msg_id"] = self.attempts.len().into();
        Ok(Some((format!("c{request}"), body)))
    }

    /// Handles an answer at the node `at`. If the client asked another node, `relay` makes the message to that node.
    /// The error completes a sentence that begins with "line 3 of its output".
    pub(super) fn answer(
        &mut self,
        at: NodeId,
        (client, body): (&str, &Json),
        relay: impl FnOnce(NodeId) -> Does,
    ) -> Result<Option<Does>, String> {
        let place = body["in_reply_to"].as_u64().and_then(|id| id.checked_sub(1));
        let attempt = place.and_then(|place| self.attempts.get_mut(usize::try_from(place).ok()?));
        let attempt = attempt.filter(|attempt| client == format!("c{}", attempt.request));
        let attempt = attempt.ok_or("has no `in_reply_to` with a `msg_id` of this client")?;
        let said = said(&attempt.operation, body)?;
        if attempt.to != at {
            return Ok(Some(relay(attempt.to)));
        }
        if std::mem::replace(&mut attempt.is_answered, true) {
            return Ok(None);
        }
        let id = attempt.request;
        Ok(match said {
            Said::Found(before) => Some(Does::Reply { id, before }),
            Said::Refused => {
                self.begun.remove(&id);
                Some(Does::Redirect { id, to: None })
            }
            Said::Unknown => None,
        })
    }
}

fn said(operation: &Operation, body: &Json) -> Result<Said, String> {
    let found = |text: String| match Value::new(text) {
        Ok(value) => Ok(Said::Found(Some(value))),
        Err(why) => Err(format!("has a value that no client has written ({why})")),
    };
    let told = told(operation, body).map_err(|_| format!("is no answer to `{operation}`"))?;
    match (told, operation) {
        (Told::Written, Operation::Write(Command::Cas { old, .. })) => found(old.to_string()),
        (Told::Written | Told::Value(None) | Told::Mismatch(None), _) => Ok(Said::Found(None)),
        (Told::Value(Some(text)), _) => found(text),
        // Simulated clients infer from the previous value whether the CAS succeeded.
        (Told::Differed, Operation::Write(Command::Cas { old, .. })) => {
            let value = &body["value"];
            let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
            if value.is_null() || text == old.as_str() {
                return Err("is error 22 without the other `value` that the key has".into());
            }
            found(text)
        }
        (Told::Failed(_), _) => Ok(Said::Refused),
        _ => Ok(Said::Unknown),
    }
}
