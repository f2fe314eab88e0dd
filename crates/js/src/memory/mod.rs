//! Plain data of the world as objects of JavaScript, and back.
//!
//! A value of JavaScript can be more than plain data: it can be in two places at once, know where it comes from, or have
//! functions. Such values are refused, or read as what they will be in the next step: plain data, each place with its own.

mod kept;
mod read;
mod refused;
mod write;

use boa_engine::{Context as Engine, JsObject, JsString, JsValue};
use kvorum_sim::program::Plain;

use self::read::Reader;

pub(crate) use self::kept::Kept;
pub(crate) use self::read::address;
pub(crate) use self::refused::Refused;
pub(crate) use self::write::write;

/// What plain objects, lists, maps and sets inherit from, which is how they are known.
pub(crate) struct Kinds {
    pub(crate) object: JsObject,
    pub(crate) list: JsObject,
    pub(crate) map: JsObject,
    pub(crate) set: JsObject,
    /// The program's functions, from which a node's memory inherits.
    pub(crate) program: JsObject,
}

impl Kinds {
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

/// How much data there may be, counted about as JSON would write it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Largest {
    /// A message, or what is said about a step.
    Message,
    /// What a node remembers, or its disk has.
    Memory,
}

impl Largest {
    pub(crate) fn bytes(self) -> usize {
        match self {
            Self::Message => 1_000_000,
            Self::Memory => 5_000_000,
        }
    }
}

/// Reads the first memory of a node.
pub(crate) fn read(
    object: &JsObject,
    kinds: &Kinds,
    engine: &mut Engine,
) -> Result<Plain, Refused> {
    read_value(&object.clone().into(), kinds, Largest::Memory, engine).0
}

/// Reads a value, and leaves it as it is. Also returns its size, as far as it was read.
pub(crate) fn read_value(
    value: &JsValue,
    kinds: &Kinds,
    largest: Largest,
    engine: &mut Engine,
) -> (Result<Plain, Refused>, usize) {
    let mut reader = Reader::new(kinds, largest, engine);
    let read = reader.value(value, None);
    (read, reader.size.min(largest.bytes()))
}

/// A text of JavaScript as everybody writes texts.
///
/// # Errors
/// It has half of a letter, which only JavaScript can hold.
pub(crate) fn text_of(text: &JsString) -> Result<std::sync::Arc<str>, &'static str> {
    text.to_std_string().map(Into::into).map_err(|_| "a text has half of a letter in it")
}
