//! The g-counter workload. Every node must eventually count every acknowledged addition, and no
//! node may ever count more than was added.

use kvorum_determinism::rng::Rng;
use serde_json::{Value, json};

use super::checker::{Call, Checker, WrongResponse};

#[derive(Default)]
pub(super) struct Counter {
    /// The sum of the acknowledged additions, which every node must eventually reach.
    acknowledged: u64,
    /// The sum of all additions that may have taken effect, which no node may exceed.
    possible: u64,
    /// The last acknowledged addition.
    last_addition: Option<Box<Call>>,
}

impl Checker for Counter {
    fn next_request(&mut self, rng: &mut Rng) -> Value {
        // As in Maelstrom, two of three requests are reads.
        if rng.range(0..=2) > 0 {
            return self.final_request(rng);
        }
        let delta = rng.range(0..=4);
        self.possible += delta;
        json!({ "type": "add", "delta": delta })
    }

    /// Records an acknowledged addition, or checks that a read isn't higher than it could be.
    fn check_response(&mut self, call: &Call) -> Result<(), WrongResponse> {
        if let Some(delta) = call.request["delta"].as_u64() {
            self.acknowledged += delta;
            self.last_addition = Some(call.clone().into());
            return Ok(());
        }

        let value = counter_value(call)?;
        let possible = self.possible;
        if value <= possible {
            return Ok(());
        }
        Err(self.wrong_response(format!(
            "{} returned {value}, but clients have added at most {possible}",
            call.node
        )))
    }

    fn on_rejected(&mut self, request: &Value) {
        self.possible -= request["delta"].as_u64().unwrap_or_default();
    }

    fn final_request(&mut self, _: &mut Rng) -> Value {
        json!({ "type": "read" })
    }

    fn check_converged(&self, call: &Call) -> Result<(), WrongResponse> {
        let value = counter_value(call)?;
        let sum = self.acknowledged;
        if value >= sum {
            return Ok(());
        }
        Err(self.wrong_response(format!(
            "{} still returns {value}, but the acknowledged additions sum to {sum}",
            call.node
        )))
    }
}

impl Counter {
    /// Builds an error that cites the last acknowledged addition.
    fn wrong_response(&self, sentence: String) -> WrongResponse {
        WrongResponse { sentence, earlier: self.last_addition.clone() }
    }
}

fn counter_value(Call { node, response, .. }: &Call) -> Result<u64, String> {
    let value = response.body["value"].as_u64();
    value.ok_or_else(|| format!("{node} responded to a read without a whole number in `value`"))
}
