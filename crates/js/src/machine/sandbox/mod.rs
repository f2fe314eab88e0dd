//! The sandbox of a program: JavaScript without anything that is nondeterministic, stateful or
//! unbounded.
//!
//! `prelude.js` does most of the work. Everything that a program can reach is frozen before its
//! first step, including its own functions and constants (`freeze.rs`).

mod conversions;
mod costs;
pub(crate) mod freeze;
mod guards;
mod math;

use std::path::Path;
use std::rc::Rc;

use boa_engine::context::HostHooks;
use boa_engine::context::time::FixedClock;
use boa_engine::module::IdleModuleLoader;
use boa_engine::realm::Realm;
use boa_engine::{
    Context as Engine, JsArgs, JsNativeError, JsObject, JsResult, JsString, JsValue,
    NativeFunction, Source, js_string,
};

use crate::analysis::{NOTE, Outline, Probe};
use crate::machine::node_api;
use crate::machine::tracing::steps;

pub(crate) use self::costs::spend;
pub(crate) use self::freeze::freeze;

/// The maximum number of loop iterations in one function call.
pub(crate) const MAX_LOOP_ITERATIONS: u64 = 100_000;

/// The maximum call depth. Each level also uses the native stack.
pub(crate) const MAX_CALL_DEPTH: usize = 200;

/// Creates a context with these limits on instructions and loop iterations, and the `node` object
/// for programs. The caller must freeze the globals after the program's top-level code has run.
pub(crate) fn new(instructions: usize, rounds: u64) -> JsResult<(Engine, JsValue)> {
    let mut engine = Engine::builder()
        .instructions_remaining(instructions)
        .clock(Rc::new(FixedClock::from_millis(0)))
        .host_hooks(Rc::new(NoEval))
        .module_loader(Rc::new(IdleModuleLoader))
        .build()?;
    engine.strict(true);
    let limits = engine.runtime_limits_mut();
    limits.set_loop_iteration_limit(rounds);
    limits.set_recursion_limit(MAX_CALL_DEPTH);

    guards::install_guards(&mut engine)?;
    let math = object_of(math::functions(), &mut engine)?;
    let node = object_of(node_api::functions(), &mut engine)?;
    let prelude = Source::from_bytes(include_str!("prelude.js"));
    let prelude = engine.eval(prelude.with_path(Path::new("prelude.js")))?;
    let prelude = prelude.as_callable().ok_or_else(JsNativeError::typ)?;
    let made = prelude.call(&JsValue::undefined(), &[node.into(), math.into()], &mut engine)?;
    let made = made.as_object().ok_or_else(JsNativeError::typ)?;
    let node = made.get(js_string!("node"), &mut engine)?;
    guards::measure_joins(&mut engine)?;
    freeze([made.into()], &mut engine)?;
    Ok((engine, node))
}

fn object_of(
    functions: impl Iterator<Item = (&'static str, NativeFunction)>,
    engine: &mut Engine,
) -> JsResult<JsObject> {
    let object = JsObject::with_object_proto(engine.intrinsics());
    for (name, native) in functions {
        let function = native.to_js_function(engine.realm());
        object.create_data_property_or_throw(js_string!(name), function, engine)?;
    }
    Ok(object)
}

/// The probes that an instrumented program has passed, in their order.
struct PassedProbes(Vec<usize>);

/// Registers the probe function. It returns its second argument, which is evaluated before the
/// probe.
pub(crate) fn register_probe(engine: &mut Engine) -> JsResult<()> {
    let note = NativeFunction::from_fn_ptr(|_, args, engine| {
        let note = args.get_or_undefined(0).to_u32(engine)? as usize;
        if let Some(passed) = engine.host_defined_mut().get_mut::<PassedProbes>() {
            passed.0.push(note);
        }
        let probe = engine.get_data::<Rc<[Probe]>>().and_then(|probes| probes.get(note));
        if let Some((line, _)) = probe.map(|probe| probe.place) {
            steps::pass(line, engine);
        }
        Ok(args.get_or_undefined(1).clone())
    });
    engine.insert_data(PassedProbes(Vec::new()));
    engine.register_global_callable(js_string!(NOTE), 2, note)
}

pub(crate) fn last_probe(engine: &Engine) -> Option<usize> {
    engine.get_data::<PassedProbes>()?.0.last().copied()
}

pub(crate) fn take_passed_probes(engine: &mut Engine) -> Vec<usize> {
    let passed = engine.host_defined_mut().get_mut::<PassedProbes>();
    passed.map(|passed| std::mem::take(&mut passed.0)).unwrap_or_default()
}

/// The values of a program's constants, as a list.
pub(crate) fn constants(engine: &mut Engine, outline: &Outline) -> JsResult<JsValue> {
    let names = outline.constants.join(", ");
    engine.eval(Source::from_bytes(&format!("[{names}]")))
}

/// Forbids `eval` and `new Function("…")`.
struct NoEval;

impl HostHooks for NoEval {
    fn ensure_can_compile_strings(
        &self,
        _realm: Realm,
        _parameters: &[JsString],
        _body: &JsString,
        _direct: bool,
        _engine: &mut Engine,
    ) -> JsResult<()> {
        let why = "a text can't be run as a program";
        Err(JsNativeError::eval().with_message(why).into())
    }
}
