//! Parses JSON into a [`ProgramValue`], preserving the order of each object's fields.

use std::fmt;
use std::sync::Arc;

use kvorum_program::ProgramValue;
use serde::de::{Deserialize, Deserializer, MapAccess, SeqAccess, Visitor};

/// Returns `None` if the bytes aren't valid JSON or exceed `serde_json`'s nesting limit.
pub(crate) fn parse(bytes: &[u8]) -> Option<ProgramValue> {
    serde_json::from_slice::<Json>(bytes).ok().map(|json| json.0)
}

pub(crate) fn number(value: u64) -> ProgramValue {
    ProgramValue::Number(value as f64)
}

/// Returns a number without its fractional part, or `None` for any other kind of value.
pub fn as_integer(value: &ProgramValue) -> Option<i64> {
    let ProgramValue::Number(number) = value else { return None };
    Some(*number as i64)
}

struct Json(ProgramValue);

impl<'de> Deserialize<'de> for Json {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(JsonVisitor).map(Self)
    }
}

struct JsonVisitor;

impl<'de> Visitor<'de> for JsonVisitor {
    type Value = ProgramValue;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("JSON")
    }

    fn visit_unit<E>(self) -> Result<ProgramValue, E> {
        Ok(ProgramValue::Null)
    }

    fn visit_bool<E>(self, value: bool) -> Result<ProgramValue, E> {
        Ok(ProgramValue::Bool(value))
    }

    fn visit_u64<E>(self, value: u64) -> Result<ProgramValue, E> {
        Ok(number(value))
    }

    fn visit_i64<E>(self, value: i64) -> Result<ProgramValue, E> {
        Ok(ProgramValue::Number(value as f64))
    }

    fn visit_f64<E>(self, value: f64) -> Result<ProgramValue, E> {
        Ok(ProgramValue::Number(value))
    }

    fn visit_str<E>(self, value: &str) -> Result<ProgramValue, E> {
        Ok(ProgramValue::text(value))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<ProgramValue, A::Error> {
        let mut list = Vec::new();
        while let Some(Json(item)) = items.next_element()? {
            list.push(item);
        }
        Ok(ProgramValue::List(list.into()))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut fields: A) -> Result<ProgramValue, A::Error> {
        let mut record = Vec::new();
        while let Some((name, Json(value))) = fields.next_entry::<Arc<str>, _>()? {
            record.push((name, value));
        }
        Ok(ProgramValue::Record(record.into()))
    }
}
