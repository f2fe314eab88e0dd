//! The workload g-counter: in the end every node has counted every acknowledged addition, and no
//! node ever counts more than was added.

use kvorum_determinism::rng::Rng;
use serde_json::{Value, json};

use super::judge::{Call, Judge, WrongAnswer};

#[derive(Default)]
pub(super) struct Counter {
    acknowledged: u64,
    /// The acknowledged additions plus those whose outcome is unknown.
    possible: u64,
    /// The last acknowledged addition.
    last: Option<Box<Call>>,
}

impl Judge for Counter {
    fn request(&mut self, rng: &mut Rng) -> Value {
        // As in Maelstrom, two of three requests are reads.
        if rng.range(0..=2) > 0 {
            return self.final_request(rng);
        }
        let delta = rng.range(0..=4);
        self.possible += delta;
        json!({ "type": "add", "delta": delta })
    }

    fn answered(&mut self, call: &Call) -> Result<(), WrongAnswer> {
        if let Some(delta) = call.request["delta"].as_u64() {
            self.acknowledged += delta;
            self.last = Some(call.clone().into());
            return Ok(());
        }
        let (node, value, possible) = (call.node, value(call)?, self.possible);
        if value <= possible {
            return Ok(());
        }
        Err(self
            .flaw(format!("{node} returned {value}, but clients have added at most {possible}")))
    }

    fn refused(&mut self, request: &Value) {
        self.possible -= request["delta"].as_u64().unwrap_or_default();
    }

    fn final_request(&mut self, _: &mut Rng) -> Value {
        json!({ "type": "read" })
    }

    fn has_converged(&self, call: &Call) -> Result<(), WrongAnswer> {
        let (node, value, sum) = (call.node, value(call)?, self.acknowledged);
        if value >= sum {
            return Ok(());
        }
        Err(self.flaw(format!(
            "{node} still returns {value}, but the acknowledged additions sum to {sum}"
        )))
    }
}

impl Counter {
    fn flaw(&self, sentence: String) -> WrongAnswer {
        WrongAnswer { sentence, earlier: self.last.clone() }
    }
}

fn value(Call { node, answer, .. }: &Call) -> Result<u64, String> {
    let value = answer.body["value"].as_u64();
    value.ok_or_else(|| format!("{node} responded to a read without a whole number in `value`"))
}
