//! Runs Go modules, which are Go programs compiled to WebAssembly.
//!
//! This takes a host (`crates/go-wasm`) and a glue script (`assets/go-glue.js`), which are loaded
//! when the first module is opened. Each running module has its own instance of the host. If that
//! instance crashes, the step is retried in a new one before it fails.

use std::cell::RefCell;
use std::sync::Arc;

use js_sys::{Array, Function, JSON, Promise, Reflect, Uint8Array, WebAssembly};
use kvorum_determinism::digest::Digest;
use kvorum_sim::program::module::{self, Listing, ModuleRef};
use kvorum_sim::program::remote::Caller;
use kvorum_sim::program::{Failure, Source};
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::JsFuture;

use crate::browser::engine_adapter::{Backend, CRASHED, Connection, EngineAdapter};
use crate::browser::{app_files, dev_server, dom, load_failure, script};

const HOST_LINK: &str = "#kvorum-go-host";
const GLUE_LINK: &str = "#kvorum-go-glue";

/// The custom section of a module's file that says how it was built (see `docs/reference/formats.md`).
const MANIFEST_SECTION: &str = "kvorum.manifest";

const NOT_OPEN: &str = "its Go module isn't loaded";
const NO_HOST: &str = "Couldn't load the Go engine. Check your connection and try again.";

/// A host holds about 100 MB. Two are enough to compare a run with its earlier version.
const MAX_HOSTS: usize = 2;

/// How many of the most recently opened modules stay open even if no run needs them.
const MAX_SPARE_MODULES: usize = 3;

static ENGINE: EngineAdapter<GoHost> = EngineAdapter::new();

#[derive(Clone)]
struct OpenModule {
    digest: Digest,
    /// The object that the glue script's `open` function returned.
    handle: JsValue,
    listing: Option<Arc<Listing>>,
}

thread_local! {
    static HOST_CODE: RefCell<Option<WebAssembly::Module>> = const { RefCell::new(None) };
    /// The open modules, oldest first.
    static MODULES: RefCell<Vec<OpenModule>> = const { RefCell::new(Vec::new()) };
    /// The host's instances, least recently used first.
    static CONNECTIONS: RefCell<Vec<(Digest, Connection)>> = const { RefCell::new(Vec::new()) };
}

/// Makes it possible to open runs that use Go modules. You must not advance such a run until its
/// modules are [open](is_open).
pub(crate) fn install() {
    module::install(&ENGINE);
}

/// Checks and compiles a module's file, and returns a reference with which to run the module. The
/// error is a message for the user.
pub(crate) async fn open(file: &Uint8Array) -> Result<ModuleRef, String> {
    let host = load_host().await.ok_or_else(|| load_failure::explain(NO_HOST))?;
    let opening: Promise = call_glue("open", &Array::of2(&host, file)).ok_or(NO_HOST)?;
    let handle =
        JsFuture::from(opening).await.map_err(|error| error.as_string().unwrap_or_default())?;
    register(handle).ok_or_else(|| NO_HOST.into())
}

/// Returns the compiled host, downloading it and the glue script the first time.
async fn load_host() -> Option<WebAssembly::Module> {
    if let Some(host) = HOST_CODE.with_borrow(Clone::clone) {
        return Some(host);
    }

    dev_server::wait_for_file(HOST_LINK, || ()).await;
    if !script::load(GLUE_LINK).await {
        return None;
    }
    let Ok(host) = app_files::fetch_module(&dom::attribute(HOST_LINK, "href")?).await else {
        load_failure::diagnose().await;
        return None;
    };

    HOST_CODE.set(Some(host.clone()));
    Some(host)
}

/// Makes a module that [`open`] has compiled available on this thread, which can be a worker.
/// Returns `None` if `handle` isn't such a module.
pub(crate) fn register(handle: JsValue) -> Option<ModuleRef> {
    let module_ref = ModuleRef::parse(&property(&handle, "program")?.as_string()?)?;
    let digest = module_ref.digest;
    let source = module_ref.source();

    install();
    MODULES.with_borrow_mut(|modules| {
        modules.retain(|module| module.digest != digest);
        modules.push(OpenModule { digest, handle, listing: None });
    });

    // We can't ask the host for the listing until the module is registered.
    let listing = GoHost::call(&source, |caller| caller.listing(&source)).ok();
    MODULES.with_borrow_mut(|modules| {
        if let Some(module) = modules.last_mut() {
            module.listing = listing;
        }
    });
    Some(module_ref)
}

fn find_module(digest: Digest) -> Option<OpenModule> {
    MODULES.with_borrow(|modules| modules.iter().find(|module| module.digest == digest).cloned())
}

pub(crate) fn is_open(digest: Digest) -> bool {
    find_module(digest).is_some()
}

/// Returns an open module as an object that can be posted to a worker, which can [`register`] it.
pub(super) fn module_handle(digest: Digest) -> Option<JsValue> {
    Some(find_module(digest)?.handle)
}

/// Returns the contents of the file that an open module was compiled from.
pub(crate) fn module_file(digest: Digest) -> Option<Vec<u8>> {
    let file = property(&find_module(digest)?.handle, "file")?;
    Some(file.unchecked_into::<Uint8Array>().to_vec())
}

/// Returns the names of the environment variables whose values are built into a module's file, or
/// `None` if its manifest can't be read.
pub(crate) async fn stored_variables(file: &[u8]) -> Option<Vec<String>> {
    let compiled = JsFuture::from(WebAssembly::compile(&Uint8Array::from(file))).await.ok()?;
    let sections = WebAssembly::Module::custom_sections(compiled.unchecked_ref(), MANIFEST_SECTION);
    let json = Uint8Array::new(&sections.pop()).to_vec();
    let section = JSON::parse(str::from_utf8(&json).ok()?).ok()?;

    let variables: Array =
        property(&property(&section, "manifest")?, "environment")?.dyn_into().ok()?;
    let name = |variable: JsValue| Some(variable.as_string()?.split('=').next()?.to_owned());
    variables.iter().map(name).collect()
}

/// Closes every module that isn't in `needed`, except for the few that were opened most recently.
pub(crate) fn close_unneeded(needed: &[Digest]) {
    MODULES.with_borrow_mut(|modules| {
        let most_recent = modules.split_off(modules.len().saturating_sub(MAX_SPARE_MODULES));
        modules.retain(|module| needed.contains(&module.digest));
        modules.extend(most_recent);
    });
}

struct GoHost;

impl Backend for GoHost {
    /// The module was checked when it was opened, so all that's left is to see that it's still
    /// open.
    fn check(source: &Source) -> Result<(), Failure> {
        if source.module().is_some_and(|module| is_open(module.digest)) {
            Ok(())
        } else {
            Err(Failure::new(None, NOT_OPEN))
        }
    }

    fn listing(source: &Source) -> Option<Arc<Listing>> {
        find_module(source.module()?.digest)?.listing
    }

    fn call<T>(
        source: &Source,
        function: impl Fn(&mut Connection) -> Option<T>,
    ) -> Result<T, &'static str> {
        let digest = source.module().ok_or(NOT_OPEN)?.digest;

        // The instance is kept for the next call only if it doesn't crash.
        let attempt = |mut connection| {
            let output = function(&mut connection)?;
            cache_connection(digest, connection);
            Some(output)
        };
        if let Some(output) = take_cached_connection(digest).and_then(attempt) {
            return Ok(output);
        }

        // Either the module had no instance, or its instance has just crashed.
        let module = find_module(digest).ok_or(NOT_OPEN)?;
        start_instance(&module.handle).and_then(attempt).ok_or(CRASHED)
    }
}

fn take_cached_connection(digest: Digest) -> Option<Connection> {
    CONNECTIONS.with_borrow_mut(|connections| {
        let index = connections.iter().position(|(cached_digest, _)| *cached_digest == digest)?;
        let (_, connection) = connections.remove(index);
        Some(connection)
    })
}

/// Keeps a module's instance for its next call, and drops the least recently used instance if there
/// are too many.
fn cache_connection(digest: Digest, connection: Connection) {
    CONNECTIONS.with_borrow_mut(|connections| {
        connections.push((digest, connection));
        connections.drain(..connections.len().saturating_sub(MAX_HOSTS));
    });
}

/// Creates an instance of the host for an open module and connects to it.
fn start_instance(module_handle: &JsValue) -> Option<Connection> {
    let respond: Function = call_glue("connect", &Array::of1(module_handle))?;
    Some(Caller::new(Box::new(move |request| {
        let response = respond.call1(&JsValue::NULL, &Uint8Array::from(request)).ok()?;
        Some(response.unchecked_into::<Uint8Array>().to_vec())
    })))
}

/// Calls a function in `assets/go-glue.js`. Returns `None` if the script isn't loaded or it throws.
fn call_glue<T: JsCast>(name: &str, arguments: &Array) -> Option<T> {
    let glue = property(&js_sys::global(), "kvorumGo")?;
    let function: Function = property(&glue, name)?.unchecked_into();
    Some(function.apply(&glue, arguments).ok()?.unchecked_into())
}

fn property(object: &JsValue, name: &str) -> Option<JsValue> {
    Reflect::get(object, &name.into()).ok()
}
