//! The native functions behind a program's `node` object. They record the effects of a step.

use std::collections::BTreeSet;
use std::rc::Rc;
use std::sync::Arc;

use boa_engine::object::builtins::JsArray;
use boa_engine::vm::SourcePath;
use boa_engine::{
    Context as Engine, JsArgs, JsError, JsNativeError, JsResult, JsValue, NativeFunction, js_string,
};
use kvorum_determinism::rng::Rng;
use kvorum_determinism::text::shortened;
use kvorum_determinism::time::{Duration, Time};
use kvorum_program::{ClientOp, Context, Effect, EffectKind, ProgramValue};
use kvorum_raft::NodeId;
use kvorum_raft::store::Value;

use crate::machine::failure::Limit;
use crate::machine::memory::{Prototypes, SizeLimit, read_value, text_of, write};
use crate::machine::sandbox::spend;
use crate::machine::tracing::steps;

/// The maximum number of effects in one step.
const MAX_EFFECTS: usize = 10_000;

/// The maximum length of a `node.log` line or a timer's name, in characters.
const MAX_TEXT_CHARS: usize = 1_000;

/// The maximum delay of a timer in milliseconds: about thirty years, which can't overflow a clock.
const MAX_TIMER_MS: f64 = 1e12;

/// The inputs of the running step, and the effects that it has recorded.
pub(crate) struct StepState {
    id: NodeId,
    peers: Vec<NodeId>,
    time: Time,
    rng: Rng,
    /// Created on first use.
    peer_names: Option<JsValue>,
    /// The step has exceeded its budget once the machine has only this many instructions left.
    end: usize,
    /// The contents of the disk; only set in `start`.
    pub(crate) saved: Option<JsValue>,
    pub(crate) effects: Vec<Effect>,
    /// The work that built-in functions have done in this step, in elements and characters.
    pub(crate) work: usize,
    /// The addresses of the maps in which an entry may have been replaced or deleted.
    pub(crate) rewritten: BTreeSet<usize>,
}

impl StepState {
    pub(crate) fn new(context: &Context, end: usize) -> Self {
        Self {
            id: context.id,
            peers: context.peers.clone(),
            time: context.now,
            rng: Rng::new(context.seed, 0),
            peer_names: None,
            end,
            saved: None,
            effects: Vec::new(),
            work: 0,
            rewritten: BTreeSet::new(),
        }
    }
}

/// A client's operation, as a program gets it.
pub(crate) fn operation(request: &ClientOp) -> ProgramValue {
    match request {
        ClientOp::Read(key) => ProgramValue::record([
            ("type", ProgramValue::text("get")),
            ("key", ProgramValue::text(key.as_str())),
        ]),
        ClientOp::Write(command) => command.into(),
    }
}

/// Converts an integer. Values above 2^53 don't occur.
pub(crate) fn number(whole: u64) -> JsValue {
    i32::try_from(whole).map_or_else(|_| JsValue::new(whole as f64), JsValue::new)
}

type Native = fn(&JsValue, &[JsValue], &mut Engine) -> JsResult<JsValue>;

/// The functions from which `sandbox/prelude.js` builds `node`.
const FUNCTIONS: [(&str, Native); 13] = [
    ("id", |_, _, engine| Ok(js_string!(state(engine)?.id.to_string()).into())),
    ("peers", peers),
    ("now", |_, _, engine| Ok(number(state(engine)?.time.as_millis()))),
    ("saved", |_, _, engine| {
        let saved = state(engine)?.saved.clone();
        saved.ok_or_else(|| {
            type_error("`node.saved` is there in `start` alone: keep what you need of it in `this`")
        })
    }),
    ("random", |_, _, engine| {
        /// Each multiple of 2^-53 below 1 is equally likely.
        const STEPS: u64 = 1 << 53;
        Ok(JsValue::new(state(engine)?.rng.range(0..=STEPS - 1) as f64 / STEPS as f64))
    }),
    ("send", send),
    ("save", |_, args, engine| {
        let data = read_argument(args, 0, "data", SizeLimit::Memory, engine)?;
        record_effect(EffectKind::Save(data), engine)
    }),
    ("setTimer", set_timer),
    ("stopTimer", |_, args, engine| {
        let name = timer_name(args)?;
        record_effect(EffectKind::StopTimer { name }, engine)
    }),
    ("reply", reply),
    ("redirect", redirect),
    ("log", log),
    ("copy", |_, args, engine| {
        let data = read_argument(args, 0, "value", SizeLimit::Memory, engine)?;
        write(&data, engine)
    }),
];

pub(crate) fn functions() -> impl Iterator<Item = (&'static str, NativeFunction)> {
    FUNCTIONS.into_iter().map(|(name, native)| (name, NativeFunction::from_fn_ptr(native)))
}

fn peers(_: &JsValue, _: &[JsValue], engine: &mut Engine) -> JsResult<JsValue> {
    let step = state(engine)?;
    if let Some(names) = &step.peer_names {
        return Ok(names.clone());
    }
    let names: Vec<_> = step.peers.iter().map(|peer| js_string!(peer.to_string()).into()).collect();
    let names = JsArray::from_iter(names, engine).into();
    Ok(state(engine)?.peer_names.insert(names).clone())
}

fn send(_: &JsValue, args: &[JsValue], engine: &mut Engine) -> JsResult<JsValue> {
    let to = node_id(args.get_or_undefined(0), engine)?;
    let message = read_argument(args, 1, "msg", SizeLimit::Message, engine)?;
    record_effect(EffectKind::Send { to, message }, engine)
}

fn set_timer(_: &JsValue, args: &[JsValue], engine: &mut Engine) -> JsResult<JsValue> {
    let name = timer_name(args)?;
    let after = args.get_or_undefined(1);
    let millis = after.as_number().filter(|millis| millis.is_finite() && *millis >= 0.0);
    let Some(millis) = millis else {
        let hint = match after.as_number() {
            Some(number) if number.is_nan() => "NaN: something in the calculation is undefined",
            Some(number) if number < 0.0 => "below 0",
            Some(_) => "endless: leave it out instead",
            None => "no number",
        };
        return Err(type_error(format!("the time of the timer \"{name}\" is {hint}")));
    };
    let after = Duration::from_micros((millis.min(MAX_TIMER_MS) * 1_000.0).round() as u64);
    record_effect(EffectKind::SetTimer { name, after }, engine)
}

fn reply(_: &JsValue, args: &[JsValue], engine: &mut Engine) -> JsResult<JsValue> {
    let id = request_id(args)?;
    if args.len() < 2 {
        let why = "`node.reply(id, before)` needs the value that the key had before, or null";
        return Err(type_error(why));
    }
    let before = match args.get_or_undefined(1) {
        none if none.is_null_or_undefined() => None,
        value if value.is_string() || value.is_number() => {
            let text = text_of(&value.to_string(engine)?).map_err(type_error)?;
            Some(Value::new(text).map_err(|error| type_error(error.to_string()))?)
        }
        other => {
            let why =
                format!("a client is answered with a text or null, not a {}", other.type_of());
            return Err(type_error(why));
        }
    };
    record_effect(EffectKind::Reply { id, before }, engine)
}

fn redirect(_: &JsValue, args: &[JsValue], engine: &mut Engine) -> JsResult<JsValue> {
    let id = request_id(args)?;
    let to = args.get_or_undefined(1);
    let to = if to.is_null_or_undefined() { None } else { Some(node_id(to, engine)?) };
    record_effect(EffectKind::Redirect { id, to }, engine)
}

fn log(_: &JsValue, args: &[JsValue], engine: &mut Engine) -> JsResult<JsValue> {
    let mut words = Vec::with_capacity(args.len());
    for value in args {
        let prototypes = prototypes(engine)?;
        let (read, bytes) = read_value(value, &prototypes, SizeLimit::Message, engine);
        spend(bytes, engine)?;
        words.push(match read {
            _ if value.is_undefined() => "undefined".to_owned(),
            Ok(ProgramValue::Text(text)) => text.to_string(),
            Ok(plain) => plain.to_string(),
            Err(error) => error.kind().to_owned(),
        });
    }
    let sentence = shortened(words.join(" "), MAX_TEXT_CHARS);
    record_effect(EffectKind::Log(sentence.into()), engine)
}

/// Records an effect with its source line.
fn record_effect(does: EffectKind, engine: &mut Engine) -> JsResult<JsValue> {
    let line = places(engine).next().map_or(1, |(line, _)| line);
    let left = engine.instructions_remaining();
    let state = state(engine)?;
    if left <= state.end {
        return Err(Limit::Long.raise(engine));
    }
    if state.effects.len() == MAX_EFFECTS {
        let why = format!("one step asks for more than {MAX_EFFECTS} things of its node");
        return Err(JsNativeError::range().with_message(why).into());
    }
    state.effects.push(Effect { line, does });
    steps::record_effect_lines(engine);
    Ok(JsValue::undefined())
}

/// The current position in each stack frame that belongs to the program's source, innermost first.
pub(crate) fn places(engine: &Engine) -> impl Iterator<Item = (u32, u32)> {
    engine.stack_trace().filter_map(|frame| {
        let place = frame.position();
        let position = place.position.filter(|_| place.path == SourcePath::None)?;
        Some((position.line_number(), position.column_number()))
    })
}

fn state(engine: &mut Engine) -> JsResult<&mut StepState> {
    let state = engine.host_defined_mut().get_mut::<StepState>();
    state.ok_or_else(|| type_error("this can't be used before the node starts"))
}

fn prototypes(engine: &Engine) -> JsResult<Rc<Prototypes>> {
    let prototypes = engine.get_data::<Rc<Prototypes>>().cloned();
    prototypes.ok_or_else(|| type_error("the program is not ready"))
}

fn read_argument(
    args: &[JsValue],
    place: usize,
    name: &'static str,
    limit: SizeLimit,
    engine: &mut Engine,
) -> JsResult<ProgramValue> {
    let prototypes = prototypes(engine)?;
    let (read, bytes) = read_value(args.get_or_undefined(place), &prototypes, limit, engine);
    let plain = read.map_err(|error| type_error(error.sentence(name)))?;
    spend(bytes, engine)
        .map_err(|_| type_error("one step sends, saves or copies more than 20 MB"))?;
    Ok(plain)
}

fn timer_name(args: &[JsValue]) -> JsResult<Arc<str>> {
    let name = args.get_or_undefined(0).as_string();
    let name = name.ok_or_else(|| {
        type_error("a timer's name comes first, and is a text such as \"election\"")
    })?;
    if name.len() > MAX_TEXT_CHARS {
        let why = format!("the name of a timer has more than {MAX_TEXT_CHARS} letters");
        return Err(type_error(why));
    }
    text_of(&name).map_err(type_error)
}

fn request_id(args: &[JsValue]) -> JsResult<u64> {
    let id = args.get_or_undefined(0).as_number().map(ProgramValue::Number);
    let id = id.and_then(|id| id.as_whole());
    id.ok_or_else(|| type_error("the first argument must be the `id` of a request"))
}

/// A node of the cluster by its name.
fn node_id(value: &JsValue, engine: &mut Engine) -> JsResult<NodeId> {
    let name = value.as_string().map(|name| name.to_std_string_lossy());
    let state = state(engine)?;
    let digits = name.as_deref().and_then(|name| name.strip_prefix('n'));
    let number = digits
        .filter(|digits| !digits.starts_with(['0', '+']))
        .and_then(|digits| digits.parse().ok());
    let mut all = std::iter::once(&state.id).chain(&state.peers);
    if let Some(id) = all.find(|id| number == Some(id.0)) {
        return Ok(*id);
    }
    let peers: Vec<String> = state.peers.iter().map(ToString::to_string).collect();
    let peers = peers.join(", ");
    Err(match name {
        Some(name) => type_error(format!("there is no node \"{name}\": the others are {peers}")),
        None => {
            let kind = value.display().to_string();
            let kind = if value.is_object() { value.type_of().to_owned() } else { kind };
            type_error(format!("a node is a text such as \"n2\", not {kind}"))
        }
    })
}

/// A `TypeError` with this message.
fn type_error(why: impl Into<std::borrow::Cow<'static, str>>) -> JsError {
    JsNativeError::typ().with_message(why).into()
}
