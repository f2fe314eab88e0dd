//! The JavaScript engine for programs: a WebAssembly module of its own (`crates/js-wasm`), loaded
//! when it is first needed.
//!
//! A program can crash the engine by using up its memory, its stack or its fuel (`crates/fuel`).
//! Then only that step fails, and the next one gets a new instance.
//!
//! The stage runs programs on the page's own thread, because a static page can't wait for a worker.
//! Only the fuel can end a step there.

use std::cell::{Cell, RefCell};

use js_sys::WebAssembly::{Instance, Memory, Module};
use js_sys::{Function, Object, Reflect, Uint8Array};
use kvorum_sim::program::remote::Caller;
use kvorum_sim::program::{Failure, Source, install};
use wasm_bindgen::{JsCast, JsValue};

use crate::browser::engine_adapter::{Backend, CRASHED, Connection, EngineAdapter};
use crate::browser::{deferred, dom, load_failure, offline};

const ENDLESS: &str = "a step of the program does not end";

/// The fuel of one call. It lasts for seconds; a step that reaches the engine's own limits needs
/// about a sixth of it.
const FUEL: u32 = 200_000_000;

/// The fuel for a program that has run out of it. Its ordinary steps repeat, and its endless ones
/// no longer block the page.
const LOW_FUEL: u32 = FUEL / 50;

static ENGINE: EngineAdapter<JavaScript> = EngineAdapter::new();

thread_local! {
    static MODULE: RefCell<Option<Module>> = const { RefCell::new(None) };
    static CONNECTION: RefCell<Option<Connection>> = const { RefCell::new(None) };
    /// The fuel for the next call; after a crash, the rest of it.
    static TANK: Cell<f64> = const { Cell::new(0.0) };
    /// The programs that have run out of fuel.
    static ENDLESS_PROGRAMS: RefCell<Vec<Source>> = const { RefCell::new(Vec::new()) };
}

/// Loads the engine, and resolves to whether that succeeded. Runs with programs can be opened as
/// soon as this is called, but must not be played until it resolves.
pub(crate) fn load() -> impl Future<Output = bool> {
    install(&ENGINE);
    async {
        let address = dom::attribute("#kvorum-engine", "href");
        let Ok(module) = deferred::fetch(&address.unwrap_or_default()).await else {
            load_failure::diagnose().await;
            return false;
        };
        take(module);
        offline::cache_engine_and_editor();
        true
    }
}

/// The compiled engine, which a page can pass to its workers.
pub(crate) fn module() -> Option<Module> {
    MODULE.with_borrow(Clone::clone)
}

/// Runs programs with this compiled engine.
pub(crate) fn take(module: Module) {
    install(&ENGINE);
    MODULE.set(Some(module));
}

/// Whether a step of this program has had to be ended.
pub(crate) fn is_endless(source: &Source) -> bool {
    ENDLESS_PROGRAMS.with_borrow(|all| all.contains(source))
}

struct JavaScript;

impl Backend for JavaScript {
    fn check(source: &Source) -> Result<(), Failure> {
        Self::call(source, |caller| caller.check(source))
            .map_err(|why| Failure { place: None, why: why.into() })?
    }

    fn call<T>(
        source: &Source,
        function: impl Fn(&mut Connection) -> Option<T>,
    ) -> Result<T, &'static str> {
        let is_known = is_endless(source);
        let attempt = |mut connection| {
            TANK.set(if is_known { LOW_FUEL } else { FUEL }.into());
            let answer = function(&mut connection)
                .ok_or_else(|| if TANK.get() < 0.0 { ENDLESS } else { CRASHED })?;
            CONNECTION.set(Some(connection));
            Ok(answer)
        };
        let answer = match CONNECTION.take().map(attempt) {
            None | Some(Err(CRASHED)) => {
                attempt(connect().ok_or("the JavaScript engine didn't start")?)
            }
            Some(answer) => answer,
        };
        if !is_known && matches!(answer, Err(ENDLESS)) {
            ENDLESS_PROGRAMS.with_borrow_mut(|all| all.push(source.clone()));
        }
        answer
    }
}

fn connect() -> Option<Connection> {
    let exports = Instance::new(&module()?, &Object::new()).ok()?.exports();
    let export = |name: &str| Reflect::get(&exports, &name.into()).ok();
    let memory: Memory = export("memory")?.unchecked_into();
    let buffer: Function = export("buffer")?.unchecked_into();
    let answer: Function = export("answer")?.unchecked_into();
    let (fuel, value) = (export("fuel")?, JsValue::from("value"));
    let view = move |length: u32| {
        let address = buffer.call1(&JsValue::NULL, &length.into()).ok()?.as_f64()? as u32;
        Some(Uint8Array::new_with_byte_offset_and_length(&memory.buffer(), address, length))
    };
    Some(Caller::new(Box::new(move |call| {
        Reflect::set(&fuel, &value, &TANK.get().into()).ok()?;
        view(u32::try_from(call.len()).ok()?)?.copy_from(call);
        let Ok(length) = answer.call0(&JsValue::NULL) else {
            TANK.set(Reflect::get(&fuel, &value).ok()?.as_f64()?);
            return None;
        };
        Some(view(length.as_f64()? as u32)?.to_vec())
    })))
}
