//! The workload echo: an answer repeats the text of its request.

use kvorum_determinism::rng::Rng;
use serde_json::{Value, json};

use super::judge::{Call, Judge, WrongAnswer, excerpt};

pub(super) struct Echo;

impl Judge for Echo {
    fn request(&mut self, rng: &mut Rng) -> Value {
        json!({ "type": "echo", "echo": format!("hello {}", rng.range(0..=999_999)) })
    }

    fn answered(&mut self, call: &Call) -> Result<(), WrongAnswer> {
        let (sent, echoed) = (&call.request["echo"], &call.answer.body["echo"]);
        if sent == echoed {
            return Ok(());
        }
        Err(format!("{} echoed {} instead of {sent}", call.node, excerpt(echoed)).into())
    }
}
