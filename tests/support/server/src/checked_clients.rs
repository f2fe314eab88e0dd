//! HTTP clients that check every response for linearizability.

use std::cell::{Cell, RefCell};

use kvorum_raft::store::{Command, Key, Outcome, Value};
use kvorum_sim::check::Linearizability;
use kvorum_sim::cluster::{Answer, Consistency, Operation, RequestId};
use tokio::time::timeout;

use crate::{Client, RESPONSE_TIMEOUT};

/// The shared history of any number of concurrent clients.
#[derive(Default)]
pub struct CheckedClients {
    pub checker: RefCell<Linearizability>,
    next_request_id: Cell<u64>,
    pub acknowledged_writes: Cell<u64>,
}

impl CheckedClients {
    /// Reads or writes the key `k{key_number}`, and asserts that the history is still linearizable.
    /// Returns false if the connection failed or the store was unavailable.
    pub async fn send_and_check(
        &self,
        client: &mut Client,
        key_number: u64,
        is_write: bool,
    ) -> bool {
        let id = self.next_request_id.get();
        self.next_request_id.set(id + 1);

        let key = Key::new(format!("k{key_number}")).expect("a key");
        let (path, operation) = if is_write {
            let path = format!("set?key={key}&value={id}");
            let value = Value::new(id.to_string()).expect("a value");
            (path, Operation::Write(Command::Set { key, value }))
        } else {
            (format!("get?key={key}"), Operation::Read { key, consistency: Consistency::default() })
        };

        self.checker.borrow_mut().began(RequestId(id), &operation);
        let answer = fetch_answer(client, &path, is_write).await;
        let verdict = self.checker.borrow_mut().ended(RequestId(id), &answer);
        assert!(verdict.is_ok(), "not linearizable: /{path} gets {answer:?}");

        if is_write && answer.has_come() {
            self.acknowledged_writes.update(|count| count + 1);
        }
        answer.has_come()
    }
}

/// Sends a request, and translates the HTTP response for the linearizability checker.
async fn fetch_answer(client: &mut Client, path: &str, is_write: bool) -> Answer {
    // If the socket timed out first, a hang would pass for a lost response and not fail the test.
    client.timeout = 2 * RESPONSE_TIMEOUT;
    let request = format!("GET /{path}");
    let result =
        timeout(RESPONSE_TIMEOUT, client.fetch_async(&request, b"")).await.expect("an end in time");

    match result.ok().map(|response| (response.status, response.into_text())) {
        Some((200, _)) if is_write => Answer::Outcome(Outcome::Written),
        Some((200, body)) => {
            let json: serde_json::Value = serde_json::from_str(&body).expect("JSON");
            let text = json["value"].as_str().expect("a text");
            Answer::Value(Some(Value::new(text).expect("a value")))
        }
        Some((404, _)) if !is_write => Answer::Value(None),
        None | Some((503, _)) if is_write => Answer::Unknown,
        None | Some((503, _)) => Answer::Unread,
        Some(unexpected) => panic!("/{path} gets {unexpected:?}"),
    }
}
