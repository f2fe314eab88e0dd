//! Passes requests to a playground, and turns their ends into answers. The hub and the host's page
//! both use it, whichever plays the live run.

use std::collections::BTreeMap;

use kvorum_playground::{Input, Playground, Problem, ServedStore, Ticket};
use kvorum_raft::NodeId;
use kvorum_raft::store::ClientId;
use kvorum_script::{CurlAnswer, http_answer};
use kvorum_sim::cluster::{ActionError, Operation};

use crate::{LiveRequest, capacity, outside_answer};

#[derive(Debug, Default)]
pub struct Gateway {
    /// The open operations of terminals, by ticket.
    operations: BTreeMap<u64, Operation>,
}

impl Gateway {
    /// Returns the answer if there is one at once; else [`Self::take_answers`] returns it later.
    pub fn ask(
        &mut self,
        ticket: u64,
        request: &LiveRequest,
        playground: &mut Playground,
    ) -> Option<CurlAnswer> {
        let LiveRequest::Store(request) = request else {
            return request.ask(Ticket(ticket), playground);
        };
        match request.send(Ticket(ticket), playground) {
            Ok(operation) => {
                self.operations.insert(ticket, operation);
                None
            }
            Err(answer) => Some(answer),
        }
    }

    /// Whether a terminal waits for an answer.
    pub fn is_busy(&self) -> bool {
        !self.operations.is_empty()
    }

    pub fn take_answers(&mut self, playground: &mut Playground) -> Vec<(u64, CurlAnswer)> {
        let answers =
            playground.take_outside_answers().into_iter().map(|(Ticket(ticket), answer)| {
                match (self.operations.remove(&ticket), answer) {
                    (Some(operation), Some(answer)) if answer.has_come() => {
                        (ticket, http_answer(&operation, &answer))
                    }
                    (_, answer) => (ticket, outside_answer(answer.as_ref())),
                }
            });
        answers.collect()
    }
}

/// Lets a client send an operation. The error is the answer to one that is refused.
pub(crate) fn send(
    playground: &mut Playground,
    ticket: Ticket,
    operation: Operation,
    via: Option<NodeId>,
    client: Option<ClientId>,
) -> Result<(), CurlAnswer> {
    capacity::check(playground.cluster(), &operation)?;
    let is_change = matches!(operation, Operation::Change(_));
    playground.apply(Input::Outside { ticket, operation, via, client }).map_err(|problem| {
        let (status, advice) = match problem {
            Problem::Refused(ActionError::Unknown(_)) if is_change => {
                (404, "; see /cluster for a list of nodes")
            }
            Problem::Refused(ActionError::Last(_)) => (409, ": add another node first"),
            Problem::Refused(_) | Problem::NotPermitted(_) if is_change => (409, ""),
            Problem::Full(_) if playground.has_programs() => (
                503,
                ". The history can't be dropped because the nodes are running a custom program",
            ),
            _ => (503, ""),
        };
        CurlAnswer { status, body: format!("{problem}{advice}") }
    })
}
