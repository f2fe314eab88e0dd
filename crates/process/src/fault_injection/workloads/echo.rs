//! The echo workload, in which each response must repeat the text of its request.

use kvorum_determinism::rng::Rng;
use serde_json::{Value, json};

use super::checker::{Call, Checker, WrongResponse, excerpt};

pub(super) struct Echo;

impl Checker for Echo {
    fn next_request(&mut self, rng: &mut Rng) -> Value {
        json!({ "type": "echo", "echo": format!("hello {}", rng.range(0..=999_999)) })
    }

    fn check_response(&mut self, call: &Call) -> Result<(), WrongResponse> {
        let sent = &call.request["echo"];
        let echoed = &call.response.body["echo"];
        if sent == echoed {
            return Ok(());
        }
        Err(format!("{} echoed {} instead of {sent}", call.node, excerpt(echoed)).into())
    }
}
