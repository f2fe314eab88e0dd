//! Maelstrom's services: stores and a counter that nodes can ask, and that never fail.
//!
//! All three stores are linearizable here. That is one of the behaviors that `seq-kv` and `lww-kv` may show, so a correct
//! program works; a program that wrongly relies on fresh reads from them is not caught.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::protocol::{NO_SUCH_KEY, NOT_SUPPORTED, OTHER_VALUE};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Service {
    LinKv,
    SeqKv,
    LwwKv,
    LinTso,
}

impl Service {
    pub(super) fn named(name: &str) -> Option<Self> {
        match name {
            "lin-kv" => Some(Self::LinKv),
            "seq-kv" => Some(Self::SeqKv),
            "lww-kv" => Some(Self::LwwKv),
            "lin-tso" => Some(Self::LinTso),
            _ => None,
        }
    }
}

/// The state of all services.
#[derive(Clone, Debug, Default)]
pub struct Services {
    /// Keyed by the store and the key's JSON.
    values: BTreeMap<(Service, String), Value>,
    timestamp: u64,
}

impl Services {
    /// The body of the answer to a request.
    pub fn answer(&mut self, service: Service, request: &Value) -> Value {
        let error = |code, text: &str| json!({ "type": "error", "code": code, "text": text });
        let key = (service, request["key"].to_string());
        let kind = request["type"].as_str().unwrap_or_default();
        let creates = request["create_if_not_exists"] == true;
        let mut answer = match (service == Service::LinTso, kind, self.values.get(&key)) {
            (true, "ts", _) => {
                self.timestamp += 1;
                json!({ "type": "ts_ok", "ts": self.timestamp })
            }
            (false, "read", Some(value)) => json!({ "type": "read_ok", "value": value }),
            (false, "read", None) => error(NO_SUCH_KEY, "the key does not exist"),
            (false, "cas", None) if !creates => error(NO_SUCH_KEY, "the key does not exist"),
            (false, "cas", Some(value)) if *value != request["from"] => {
                error(OTHER_VALUE, &format!("the key has the value {value}"))
            }
            (false, "cas" | "write", _) => {
                let field = if kind == "cas" { "to" } else { "value" };
                self.values.insert(key, request[field].clone());
                json!({ "type": format!("{kind}_ok") })
            }
            _ => error(NOT_SUPPORTED, "this service does not know that type of request"),
        };
        if let Some(id) = request.get("msg_id") {
            answer["in_reply_to"] = id.clone();
        }
        answer
    }
}
