//! The engine for Go modules: their host (`crates/go-wasm`) and its script (`assets/go-glue.js`),
//! loaded with the first module.
//!
//! Each module that runs has its own instance of the host. If that crashes, the step is tried once
//! more in a new instance, and then fails.

use std::cell::RefCell;
use std::sync::Arc;

use js_sys::{Array, Function, Promise, Reflect, Uint8Array, WebAssembly};
use kvorum_determinism::digest::Digest;
use kvorum_sim::program::module::{self, Listing, ModuleRef};
use kvorum_sim::program::remote::Caller;
use kvorum_sim::program::{Failure, Source};
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::JsFuture;

use crate::browser::engine_adapter::{Backend, CRASHED, Connection, EngineAdapter};
use crate::browser::{deferred, dev_server, dom, load_failure, script};

const HOST_LINK: &str = "#kvorum-go-host";
const GLUE_LINK: &str = "#kvorum-go-glue";

const NOT_OPEN: &str = "its Go module isn't loaded";
const NO_HOST: &str = "Couldn't load the Go engine. Check your connection and try again.";

/// A host holds about 100 MB. Two are enough to compare a run with its earlier version.
const MAX_HOSTS: usize = 2;

/// How many of the latest modules stay open although the shown run does not name them.
const MAX_SPARE_MODULES: usize = 3;

static ENGINE: EngineAdapter<GoHost> = EngineAdapter::new();

#[derive(Clone)]
struct OpenModule {
    digest: Digest,
    /// The result of the script's `open`.
    object: JsValue,
    listing: Option<Arc<Listing>>,
}

thread_local! {
    static HOST_CODE: RefCell<Option<WebAssembly::Module>> = const { RefCell::new(None) };
    /// The oldest come first.
    static MODULES: RefCell<Vec<OpenModule>> = const { RefCell::new(Vec::new()) };
    /// The least recently used come first.
    static CONNECTIONS: RefCell<Vec<(Digest, Connection)>> = const { RefCell::new(Vec::new()) };
}

/// From now on, runs with modules can be opened. They must not be played until their modules are
/// [open](is_open).
pub(crate) fn install() {
    module::install(&ENGINE);
}

/// Checks and compiles a module's file, and returns how the file says to run it. Fails with a
/// sentence for the user.
pub(crate) async fn open(file: &Uint8Array) -> Result<ModuleRef, String> {
    let host = host_code().await.ok_or_else(|| load_failure::explain(NO_HOST))?;
    let opening: Promise = call_glue("open", &Array::of2(&host, file)).ok_or(NO_HOST)?;
    let object =
        JsFuture::from(opening).await.map_err(|why| why.as_string().unwrap_or_default())?;
    take(object).ok_or_else(|| NO_HOST.into())
}

async fn host_code() -> Option<WebAssembly::Module> {
    if let Some(code) = HOST_CODE.with_borrow(Clone::clone) {
        return Some(code);
    }
    dev_server::await_file(HOST_LINK, || ()).await;
    if !script::load(GLUE_LINK).await {
        return None;
    }
    let Ok(code) = deferred::fetch(&dom::attribute(HOST_LINK, "href")?).await else {
        load_failure::diagnose().await;
        return None;
    };
    HOST_CODE.set(Some(code.clone()));
    Some(code)
}

/// Runs a module that [`open`] has compiled, here or in the page of this worker. `None` if the
/// object is something else.
pub(crate) fn take(object: JsValue) -> Option<ModuleRef> {
    let program = ModuleRef::parse(&field(&object, "program")?.as_string()?)?;
    let (digest, source) = (program.digest, program.source());
    install();
    MODULES.with_borrow_mut(|all| {
        all.retain(|module| module.digest != digest);
        all.push(OpenModule { digest, object, listing: None });
    });
    let listing = GoHost::call(&source, |caller| caller.listing(&source)).ok();
    MODULES.with_borrow_mut(|all| {
        if let Some(module) = all.last_mut() {
            module.listing = listing;
        }
    });
    Some(program)
}

fn find(digest: Digest) -> Option<OpenModule> {
    MODULES.with_borrow(|all| all.iter().find(|module| module.digest == digest).cloned())
}

pub(crate) fn is_open(digest: Digest) -> bool {
    find(digest).is_some()
}

/// An open module as an object that a worker can [`take`].
pub(crate) fn for_worker(digest: Digest) -> Option<JsValue> {
    Some(find(digest)?.object)
}

/// The file of an open module.
pub(crate) fn file(digest: Digest) -> Option<Vec<u8>> {
    Some(field(&find(digest)?.object, "file")?.unchecked_into::<Uint8Array>().to_vec())
}

/// Closes all modules but these and the latest.
pub(crate) fn close_others(needed: &[Digest]) {
    MODULES.with_borrow_mut(|all| {
        let latest = all.split_off(all.len().saturating_sub(MAX_SPARE_MODULES));
        all.retain(|module| needed.contains(&module.digest));
        all.extend(latest);
    });
}

struct GoHost;

impl Backend for GoHost {
    fn check(source: &Source) -> Result<(), Failure> {
        let open = source.module().filter(|module| is_open(module.digest));
        open.map(drop).ok_or_else(|| Failure { place: None, why: NOT_OPEN.into() })
    }

    fn listing(source: &Source) -> Option<Arc<Listing>> {
        find(source.module()?.digest)?.listing
    }

    fn call<T>(
        source: &Source,
        function: impl Fn(&mut Connection) -> Option<T>,
    ) -> Result<T, &'static str> {
        let digest = source.module().ok_or(NOT_OPEN)?.digest;
        let attempt = |mut connection| {
            let answer = function(&mut connection)?;
            CONNECTIONS.with_borrow_mut(|all| {
                all.push((digest, connection));
                all.drain(..all.len().saturating_sub(MAX_HOSTS));
            });
            Some(answer)
        };
        let known = CONNECTIONS.with_borrow_mut(|all| {
            Some(all.remove(all.iter().position(|entry| entry.0 == digest)?).1)
        });
        match known.and_then(attempt) {
            Some(answer) => Ok(answer),
            None => connect(&find(digest).ok_or(NOT_OPEN)?.object).and_then(attempt).ok_or(CRASHED),
        }
    }
}

fn connect(object: &JsValue) -> Option<Connection> {
    let answer: Function = call_glue("connect", &Array::of1(object))?;
    Some(Caller::new(Box::new(move |call| {
        let bytes = answer.call1(&JsValue::NULL, &Uint8Array::from(call)).ok()?;
        Some(bytes.unchecked_into::<Uint8Array>().to_vec())
    })))
}

fn call_glue<T: JsCast>(name: &str, arguments: &Array) -> Option<T> {
    let glue = field(&js_sys::global(), "kvorumGo")?;
    let function: Function = field(&glue, name)?.unchecked_into();
    Some(function.apply(&glue, arguments).ok()?.unchecked_into())
}

fn field(object: &JsValue, name: &str) -> Option<JsValue> {
    Reflect::get(object, &name.into()).ok()
}
