//! Translates the requests of simulated clients to Maelstrom's protocol, and the answers back.
//!
//! Simulated clients retry with the same request id, and the network can duplicate a request. A
//! Maelstrom program would execute each copy. So a write reaches a process only if all its earlier
//! copies were definitely refused. Reads always do.

use std::collections::BTreeSet;

use anyhow::{Context, Result, anyhow, bail};
use kvorum_raft::NodeId;
use kvorum_raft::store::{Command, Value};
use kvorum_sim::cluster::{Consistency, Operation};
use kvorum_sim::program::{ClientOp, EffectKind};
use kvorum_trace::format::TraceAnswer;
use serde_json::Value as Json;

use crate::maelstrom::protocol::{self, parse_answer};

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
enum AnswerOutcome {
    /// Executed; holds the key's previous value.
    Executed(Option<Value>),
    Refused,
    Unknown,
}

impl Clients {
    /// The sender and the body of a request, unless it is a copy that the process must not get.
    pub(super) fn ask(
        &mut self,
        to: NodeId,
        request: u64,
        client_op: &ClientOp,
    ) -> Result<Option<(String, Json)>> {
        let operation = match client_op.clone() {
            ClientOp::Read(key) => Operation::Read { key, consistency: Consistency::Linearizable },
            ClientOp::Write(command) => Operation::Write(command),
        };
        let mut body = protocol::request(&operation).with_context(|| {
            format!(
                "can't send `{operation}` because Maelstrom's protocol has no delete operation."
            )
        })?;
        if matches!(client_op, ClientOp::Write(_)) && !self.begun.insert(request) {
            return Ok(None);
        }
        self.attempts.push(Attempt { request, to, operation, is_answered: false });
        body["msg_id"] = self.attempts.len().into();
        Ok(Some((format!("c{request}"), body)))
    }

    /// Handles an answer at the node `at`. If the client asked another node, `relay` makes the
    /// message to that node. The error completes a sentence that begins with "line 3 of its
    /// output".
    pub(super) fn answer(
        &mut self,
        at: NodeId,
        (client, body): (&str, &Json),
        relay: impl FnOnce(NodeId) -> EffectKind,
    ) -> Result<Option<EffectKind>> {
        let place = body["in_reply_to"].as_u64().and_then(|id| id.checked_sub(1));
        let attempt = place.and_then(|place| self.attempts.get_mut(usize::try_from(place).ok()?));
        let attempt = attempt.filter(|attempt| client == format!("c{}", attempt.request));
        let attempt =
            attempt.context("has no `in_reply_to` that matches a `msg_id` from this client")?;
        let outcome = parse_outcome(&attempt.operation, body)?;
        if attempt.to != at {
            return Ok(Some(relay(attempt.to)));
        }
        if std::mem::replace(&mut attempt.is_answered, true) {
            return Ok(None);
        }
        let id = attempt.request;
        Ok(match outcome {
            AnswerOutcome::Executed(before) => Some(EffectKind::Reply { id, before }),
            AnswerOutcome::Refused => {
                self.begun.remove(&id);
                Some(EffectKind::Redirect { id, to: None })
            }
            AnswerOutcome::Unknown => None,
        })
    }
}

fn parse_outcome(operation: &Operation, body: &Json) -> Result<AnswerOutcome> {
    let executed = |text: String| match Value::new(text) {
        Ok(value) => Ok(AnswerOutcome::Executed(Some(value))),
        Err(why) => bail!("has a value that no client has written ({why})"),
    };
    let answer = parse_answer(operation, body)
        .map_err(|_| anyhow!("is not a valid response to `{operation}`"))?;
    match (answer, operation) {
        (TraceAnswer::Written, Operation::Write(Command::Cas { old, .. })) => {
            executed(old.to_string())
        }
        (TraceAnswer::Written | TraceAnswer::Value(None) | TraceAnswer::Mismatch(None), _) => {
            Ok(AnswerOutcome::Executed(None))
        }
        (TraceAnswer::Value(Some(text)), _) => executed(text),
        // Simulated clients infer from the previous value whether the CAS succeeded.
        (TraceAnswer::Differed, Operation::Write(Command::Cas { old, .. })) => {
            let value = &body["value"];
            let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
            if value.is_null() || text == old.as_str() {
                bail!("reports error 22 but doesn't include the key's actual `value`");
            }
            executed(text)
        }
        (TraceAnswer::Failed(_), _) => Ok(AnswerOutcome::Refused),
        _ => Ok(AnswerOutcome::Unknown),
    }
}
