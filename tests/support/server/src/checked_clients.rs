//! HTTP clients whose history Kvorum's judge of linearizability checks.

use std::cell::{Cell, RefCell};
use std::time::Duration;

use kvorum_raft::store::{Command, Key, Outcome, Value};
use kvorum_sim::check::Linearizability;
use kvorum_sim::cluster::{Answer, Consistency, Operation, RequestId};
use tokio::time::timeout;

use crate::Client;

/// Generous, so that only a hang exceeds it.
const DEADLINE: Duration = Duration::from_secs(60);

#[derive(Default)]
pub struct Clients {
    pub judge: RefCell<Linearizability>,
    operations: Cell<u64>,
    pub acknowledged_writes: Cell<u64>,
}

impl Clients {
    /// Sends one operation, and judges its answer. Returns whether the answer says anything about
    /// the store.
    pub async fn send(&self, http: &mut Client, key: u64, writes: bool) -> bool {
        let id = self.operations.replace(self.operations.get() + 1);
        let key = Key::new(format!("k{key}")).expect("a key");
        let (path, operation) = if writes {
            let path = format!("set?key={key}&value={id}");
            (
                path,
                Operation::Write(Command::Set {
                    key,
                    value: Value::new(id.to_string()).expect("a value"),
                }),
            )
        } else {
            (format!("get?key={key}"), Operation::Read { key, consistency: Consistency::default() })
        };
        self.judge.borrow_mut().began(RequestId(id), &operation);
        // A hang must fail the test below, and not count as a lost answer.
        http.timeout = 2 * DEADLINE;
        let response = async {
            let response = http.fetch_async(&format!("GET /{path}"), b"").await.ok()?;
            Some((response.status, response.text()))
        };
        let answer = match (timeout(DEADLINE, response).await.expect("an end in time"), writes) {
            (Some((200, _)), true) => Answer::Outcome(Outcome::Written),
            (Some((200, body)), false) => {
                let body: serde_json::Value = serde_json::from_str(&body).expect("JSON");
                Answer::Value(Some(
                    Value::new(body["value"].as_str().expect("a text")).expect("a value"),
                ))
            }
            (Some((404, _)), false) => Answer::Value(None),
            (None | Some((503, _)), true) => Answer::Unknown,
            (None | Some((503, _)), false) => Answer::Unread,
            (Some(other), _) => panic!("/{path} gets {other:?}"),
        };
        let verdict = self.judge.borrow_mut().ended(RequestId(id), &answer);
        assert!(verdict.is_ok(), "not linearizable: /{path} gets {answer:?}");
        self.acknowledged_writes.update(|count| count + u64::from(writes && answer.has_come()));
        answer.has_come()
    }
}
