//! The unique-ids workload, in which no two responses may have the same ID, which can be any JSON.

use std::collections::BTreeMap;

use kvorum_determinism::rng::Rng;
use serde_json::{Value, json};

use super::checker::{Call, Checker, WrongResponse, excerpt};
use crate::maelstrom::lossless_json;

/// The call that generated each ID, keyed by the ID's JSON text.
#[derive(Default)]
pub(super) struct UniqueIds(BTreeMap<String, Call>);

impl Checker for UniqueIds {
    fn next_request(&mut self, _: &mut Rng) -> Value {
        json!({ "type": "generate" })
    }

    fn check_response(&mut self, call: &Call) -> Result<(), WrongResponse> {
        let id = lossless_json::fields(&call.response.raw_body)
            .remove("id")
            .ok_or_else(|| format!("{} responded without an `id`", call.node))?;
        if let Some(earlier) = self.0.insert(id.clone(), call.clone()) {
            let sentence = format!("the ID {} was generated twice", excerpt(&id));
            return Err(WrongResponse { sentence, earlier: Some(earlier.into()) });
        }
        Ok(())
    }
}
