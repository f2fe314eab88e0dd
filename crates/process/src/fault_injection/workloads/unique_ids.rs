//! The workload unique-ids: no two answers have the same id, which may be any JSON.

use std::collections::BTreeMap;

use kvorum_determinism::rng::Rng;
use serde_json::{Value, json};

use super::judge::{Call, Judge, WrongAnswer, excerpt};
use crate::maelstrom::lossless_json;

/// The calls so far, by the text of their ids.
#[derive(Default)]
pub(super) struct UniqueIds(BTreeMap<String, Call>);

impl Judge for UniqueIds {
    fn request(&mut self, _: &mut Rng) -> Value {
        json!({ "type": "generate" })
    }

    fn answered(&mut self, call: &Call) -> Result<(), WrongAnswer> {
        let id = lossless_json::fields(&call.answer.written)
            .remove("id")
            .ok_or_else(|| format!("{} responded without an `id`", call.node))?;
        self.0.insert(id.clone(), call.clone()).map_or(Ok(()), |earlier| {
            let sentence = format!("the ID {} was generated twice", excerpt(&id));
            Err(WrongAnswer { sentence, earlier: Some(earlier.into()) })
        })
    }
}
