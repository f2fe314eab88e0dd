//! Converts between the simulation's plain data and JavaScript objects.
//!
//! A JavaScript value can be more than plain data: it can be referenced twice, have a prototype, or
//! contain functions. Such values are either rejected, or read as the next step will see them: as
//! plain data without shared references.

mod cache;
mod error;
mod read;
pub(crate) mod write;

use boa_engine::{Context as Engine, JsObject, JsString, JsValue};
use kvorum_program::ProgramValue;

use self::read::Reader;

pub(crate) use self::cache::CachedMemory;
pub(crate) use self::error::ValueError;
pub(crate) use self::read::address;
pub(crate) use self::write::write;

/// The prototypes by which plain objects, arrays, maps and sets are recognized.
pub(crate) struct Prototypes {
    pub(crate) object: JsObject,
    pub(crate) list: JsObject,
    pub(crate) map: JsObject,
    pub(crate) set: JsObject,
    /// The program's functions, from which a node's memory inherits.
    pub(crate) program: JsObject,
}

impl Prototypes {
    pub(crate) fn new(engine: &Engine, program: JsObject) -> Self {
        let constructors = engine.intrinsics().constructors();
        Self {
            object: constructors.object().prototype(),
            list: constructors.array().prototype(),
            map: constructors.map().prototype(),
            set: constructors.set().prototype(),
            program,
        }
    }
}

/// A size limit for data, measured roughly as JSON bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SizeLimit {
    /// A message, or an argument of `node.log`.
    Message,
    /// A node's memory, or the contents of its disk.
    Memory,
}

impl SizeLimit {
    pub(crate) fn bytes(self) -> usize {
        match self {
            Self::Message => 1_000_000,
            Self::Memory => 5_000_000,
        }
    }
}

/// Copies a JavaScript value into plain data without changing it. Also returns the number of bytes
/// that were read, even after an error, so that the caller can charge for the work.
pub(crate) fn read_value(
    value: &JsValue,
    prototypes: &Prototypes,
    limit: SizeLimit,
    engine: &mut Engine,
) -> (Result<ProgramValue, ValueError>, usize) {
    let mut reader = Reader::new(prototypes, limit, engine);
    let result = reader.read_value(value, None);
    (result, reader.size.min(limit.bytes()))
}

/// Converts a JavaScript string to UTF-8. Fails if it contains an unpaired surrogate.
pub(crate) fn to_utf8(text: &JsString) -> Result<std::sync::Arc<str>, &'static str> {
    text.to_std_string().map(Into::into).map_err(|_| "a string contains half of a character")
}
