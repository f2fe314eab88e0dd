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

use crate::analysis::{AnalyzedProgram, PROBE_FUNCTION, Probe};
use crate::machine::node_api;
use crate::machine::tracing::steps;

pub(crate) use self::costs::charge_work;
pub(crate) use self::freeze::freeze;

/// The maximum number of loop iterations in one function call.
pub(crate) const MAX_LOOP_ITERATIONS: u64 = 100_000;

/// The maximum call depth. Each level also uses the native stack.
pub(crate) const MAX_CALL_DEPTH: usize = 200;

/// Creates a sandboxed context with the given limits, and returns it with the `node` object. The
/// caller must freeze the globals after the program's top-level code has run.
pub(crate) fn new(instructions: usize, loop_iterations: u64) -> JsResult<(Engine, JsValue)> {
    let mut engine = Engine::builder()
        .instructions_remaining(instructions)
        .clock(Rc::new(FixedClock::from_millis(0)))
        .host_hooks(Rc::new(NoEval))
        .module_loader(Rc::new(IdleModuleLoader))
        .build()?;
    engine.strict(true);
    let limits = engine.runtime_limits_mut();
    limits.set_loop_iteration_limit(loop_iterations);
    limits.set_recursion_limit(MAX_CALL_DEPTH);

    guards::install_guards(&mut engine)?;
    let math = object_with_functions(math::functions(), &mut engine)?;
    let host = object_with_functions(node_api::functions(), &mut engine)?;

    // The prelude evaluates to a function, which builds `node` from these native functions.
    let prelude = Source::from_bytes(include_str!("prelude.js"));
    let prelude = engine.eval(prelude.with_path(Path::new("prelude.js")))?;
    let prelude = prelude.as_callable().ok_or_else(JsNativeError::typ)?;
    let exports = prelude.call(&JsValue::undefined(), &[host.into(), math.into()], &mut engine)?;
    let exports = exports.as_object().ok_or_else(JsNativeError::typ)?;
    let node = exports.get(js_string!("node"), &mut engine)?;

    // This must follow the prelude, which deletes every global that it doesn't know.
    guards::install_concatenation_guard(&mut engine)?;
    freeze([exports.into()], &mut engine)?;
    Ok((engine, node))
}

fn object_with_functions(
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

/// The IDs of the probes that an instrumented program has passed, in order.
struct PassedProbes(Vec<usize>);

/// Registers the global function that probes call. It records the probe's ID, which is its first
/// argument, and returns its second argument so that a probe can wrap an expression.
pub(crate) fn register_probe(engine: &mut Engine) -> JsResult<()> {
    let function = NativeFunction::from_fn_ptr(|_, args, engine| {
        let probe_id = args.get_or_undefined(0).to_u32(engine)? as usize;
        if let Some(passed) = engine.host_defined_mut().get_mut::<PassedProbes>() {
            passed.0.push(probe_id);
        }

        let probe = engine.get_data::<Rc<[Probe]>>().and_then(|probes| probes.get(probe_id));
        if let Some((line, _)) = probe.map(|probe| probe.place) {
            steps::on_probe(line, engine);
        }
        Ok(args.get_or_undefined(1).clone())
    });

    engine.insert_data(PassedProbes(Vec::new()));
    engine.register_global_callable(js_string!(PROBE_FUNCTION), 2, function)
}

pub(crate) fn last_probe(engine: &Engine) -> Option<usize> {
    engine.get_data::<PassedProbes>()?.0.last().copied()
}

pub(crate) fn take_passed_probes(engine: &mut Engine) -> Vec<usize> {
    let passed = engine.host_defined_mut().get_mut::<PassedProbes>();
    passed.map(|passed| std::mem::take(&mut passed.0)).unwrap_or_default()
}

/// Returns an array with the values of the program's top-level constants.
pub(crate) fn constants(engine: &mut Engine, analyzed: &AnalyzedProgram) -> JsResult<JsValue> {
    let names = analyzed.constants.join(", ");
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
        let message = "strings can't be evaluated as code";
        Err(JsNativeError::eval().with_message(message).into())
    }
}
