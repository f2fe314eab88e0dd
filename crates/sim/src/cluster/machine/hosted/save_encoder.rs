//! Encodes a program's saved data. Most programs save their whole log after each new entry, so the
//! bytes of the earlier entries are reused. The result is the same as encoding everything with
//! `postcard`.

use std::sync::Arc;

use kvorum_program::ProgramValue;
use serde::Serialize;

/// The log that was saved last, and the bytes of its entries.
#[derive(Clone, Debug, Default)]
pub(super) struct Encoder {
    log: Arc<[ProgramValue]>,
    bytes: Arc<Vec<u8>>,
}

impl Encoder {
    pub(super) fn encode(&mut self, data: &ProgramValue) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(self.bytes.len() + 1_024);
        let ProgramValue::Record(fields) = data else {
            push(&mut bytes, data);
            return bytes;
        };
        push_head(&mut bytes, &ProgramValue::Record(Arc::default()), fields.len());
        for (name, value) in fields.iter() {
            push(&mut bytes, name);
            match value {
                ProgramValue::List(log) if **name == *"log" => {
                    push_head(&mut bytes, &ProgramValue::List(Arc::default()), log.len());
                    bytes.extend_from_slice(self.entries(log));
                }
                _ => push(&mut bytes, value),
            }
        }
        bytes
    }

    fn entries(&mut self, log: &Arc<[ProgramValue]>) -> &[u8] {
        if !log.starts_with(&self.log) {
            *self = Self::default();
        }
        let bytes = Arc::make_mut(&mut self.bytes);
        for entry in &log[self.log.len()..] {
            push(bytes, entry);
        }
        self.log = Arc::clone(log);
        bytes
    }
}

fn push(bytes: &mut Vec<u8>, value: &impl Serialize) {
    *bytes = postcard::to_extend(value, std::mem::take(bytes)).unwrap_or_default();
}

/// Writes the header of a list or a record: the encoding of `empty`, with its length replaced.
fn push_head(bytes: &mut Vec<u8>, empty: &ProgramValue, length: usize) {
    push(bytes, empty);
    bytes.pop();
    push(bytes, &length);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reused_bytes_are_those_of_the_whole() {
        let mut encoder = Encoder::default();
        for numbers in [0..0, 0..2, 0..2, 0..300, 0..5, 1..9] {
            let log = ProgramValue::List(
                numbers.map(|number| ProgramValue::Number(number.into())).collect(),
            );
            let data = ProgramValue::record([("log", log), ("votedFor", ProgramValue::text("n1"))]);
            assert_eq!(encoder.encode(&data), postcard::to_allocvec(&data).unwrap());
        }
    }
}
