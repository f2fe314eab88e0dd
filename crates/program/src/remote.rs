//! Calls an engine in another address space by exchanging bytes. In a browser, the engine is a
//! separate WebAssembly module. For the hub of `cargo xtask serve` it is a process.
//!
//! The [`Caller`] encodes the calls, and the [`Callee`] answers them. Both cache the last source
//! and each node's last memory, so only differences are sent. After a call without an answer, both
//! must be replaced.

use std::io::{self, Read, Write};
use std::sync::Arc;

use kvorum_determinism::sorted::SortedMap;
use kvorum_raft::NodeId;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::module::Listing;
use super::patch::Patch;
use super::{
    Context, Effect, EffectKind, Engine, Event, Failure, ProgramValue, Source, StepOutput,
    StepTrace,
};

/// A call. `text` is the source if it differs from that of the last call.
#[derive(Serialize, Deserialize)]
struct Call {
    text: Option<Arc<str>>,
    function: Function,
}

#[derive(Serialize, Deserialize)]
enum Function {
    Check,
    Listing,
    Step(Option<Patch>, Context, Event),
    Follow(Option<ProgramValue>, Context, Event),
}

/// The answer to [`Function::Step`]: the memory, the effects with their lines, and the failure.
type Answer = (Patch, Vec<(u32, EncodedEffect)>, Option<Failure>);

/// An encoded effect. Saved data is usually part of the new memory, so it is sent as a patch
/// against that.
#[derive(Serialize, Deserialize)]
enum EncodedEffect {
    Save(Patch),
    Other(EffectKind),
}

/// Calls an engine through `F`. If the engine has crashed, `F` returns `None`, and so does each
/// method.
pub struct Caller<F> {
    exchange: F,
    source: Option<Source>,
    memories: SortedMap<NodeId, ProgramValue>,
}

impl<F: FnMut(&[u8]) -> Option<Vec<u8>>> Caller<F> {
    pub fn new(exchange: F) -> Self {
        Self { exchange, source: None, memories: SortedMap::new() }
    }

    /// See [`Engine::check`].
    pub fn check(&mut self, source: &Source) -> Option<Result<(), Failure>> {
        self.call(source, Function::Check)
    }

    /// See [`Engine::listing`].
    pub fn listing(&mut self, source: &Source) -> Option<Arc<Listing>> {
        self.call(source, Function::Listing)?
    }

    /// See [`Engine::step`].
    pub fn step(
        &mut self,
        source: &Source,
        memory: Option<&ProgramValue>,
        context: &Context,
        event: &Event,
    ) -> Option<StepOutput> {
        let known = self.memories.get(&context.id).unwrap_or(&ProgramValue::Null);
        let patch = memory.map(|memory| Patch::between(known, memory));
        let (patch, effects, failed): Answer =
            self.call(source, Function::Step(patch, context.clone(), event.clone()))?;
        let memory = patch.apply(memory.unwrap_or(&ProgramValue::Null))?;
        let effect = |(line, sent)| match sent {
            EncodedEffect::Save(patch) => {
                Some(Effect { line, does: EffectKind::Save(patch.apply(&memory)?) })
            }
            EncodedEffect::Other(does) => Some(Effect { line, does }),
        };
        let effects = effects.into_iter().map(effect).collect::<Option<_>>()?;
        self.memories.insert(context.id, memory.clone());
        Some(StepOutput { memory, effects, failed })
    }

    /// See [`Engine::follow`].
    pub fn follow(
        &mut self,
        source: &Source,
        memory: Option<&ProgramValue>,
        context: &Context,
        event: &Event,
    ) -> Option<StepTrace> {
        self.call(source, Function::Follow(memory.cloned(), context.clone(), event.clone()))
    }

    fn call<T: DeserializeOwned>(&mut self, source: &Source, function: Function) -> Option<T> {
        let known = self.source.replace(source.clone());
        let text = (known.as_ref() != Some(source)).then(|| Arc::clone(&source.0.text));
        let call = postcard::to_allocvec(&Call { text, function }).ok()?;
        postcard::from_bytes(&(self.exchange)(&call)?).ok()
    }
}

/// Answers the calls of one [`Caller`].
#[derive(Default)]
pub struct Callee {
    source: Option<Source>,
    memories: SortedMap<NodeId, ProgramValue>,
}

impl Callee {
    /// Answers a call; `None` if the bytes are not a valid call.
    pub fn answer(&mut self, engine: &impl Engine, call: &[u8]) -> Option<Vec<u8>> {
        let Call { text, function } = postcard::from_bytes(call).ok()?;
        self.source = text.map(Source::new).or(self.source.take());
        let source = self.source.as_ref()?;
        match function {
            Function::Check => postcard::to_allocvec(&engine.check(source)),
            Function::Listing => postcard::to_allocvec(&engine.listing(source)),
            Function::Follow(memory, context, event) => {
                postcard::to_allocvec(&engine.follow(source, memory.as_ref(), &context, &event))
            }
            Function::Step(patch, context, event) => {
                let known = self.memories.get(&context.id).unwrap_or(&ProgramValue::Null);
                let before = match patch {
                    Some(patch) => Some(patch.apply(known)?),
                    None => None,
                };
                let StepOutput { memory, effects, failed } =
                    engine.step(source, before.as_ref(), &context, &event);
                let sent = |Effect { line, does }| match does {
                    EffectKind::Save(data) => {
                        (line, EncodedEffect::Save(Patch::between(&memory, &data)))
                    }
                    does => (line, EncodedEffect::Other(does)),
                };
                let patch = Patch::between(&before.unwrap_or_default(), &memory);
                let answer: Answer = (patch, effects.into_iter().map(sent).collect(), failed);
                self.memories.insert(context.id, memory);
                postcard::to_allocvec(&answer)
            }
        }
        .ok()
    }
}

/// Writes a call or an answer to a pipe, after its length.
pub fn write_frame(pipe: &mut impl Write, bytes: &[u8]) -> io::Result<()> {
    let length = u32::try_from(bytes.len()).map_err(io::Error::other)?;
    pipe.write_all(&[&length.to_le_bytes(), bytes].concat())?;
    pipe.flush()
}

/// Reads the bytes of one [`write_frame`].
pub fn read_frame(pipe: &mut impl Read) -> io::Result<Vec<u8>> {
    let mut length = [0; 4];
    pipe.read_exact(&mut length)?;
    let mut bytes = vec![0; u32::from_le_bytes(length) as usize];
    pipe.read_exact(&mut bytes)?;
    Ok(bytes)
}
