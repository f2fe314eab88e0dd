//! Runs Go modules with Wasmtime, by implementing the traits that `kvorum_go` needs from a
//! WebAssembly engine.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::OnceLock;

use anyhow::{Result, anyhow};
use kvorum_determinism::digest::Digest;
use kvorum_go::{CompiledModule, Go, Instance, Memory, Module, System};
use wasmtime::{Caller, Config, Engine, InstancePre, Linker, OptLevel, Store, TypedFunc, Val};

use crate::cache;

const PAGE_BYTES: usize = 1 << 16;

/// Compiles a module to machine code, and makes it available to simulated nodes on every thread.
pub fn load(module: &Module) -> Result<()> {
    let linked = compile(module.code()).and_then(|compiled| link(&compiled));
    let linked = linked.map_err(|why| anyhow!("This module can't be run: {why:#}"))?;

    kvorum_sim::program::module::install(&Go);
    kvorum_go::load(module, Box::new(LinkedModule(linked)));
    Ok(())
}

/// Returns the engine that all modules share, creating it on first use.
fn engine() -> wasmtime::Result<Engine> {
    static ENGINE: OnceLock<Engine> = OnceLock::new();
    if let Some(engine) = ENGINE.get() {
        return Ok(engine.clone());
    }

    let mut config = Config::new();
    config.cranelift_opt_level(OptLevel::Speed).wasm_backtrace_max_frames(None);
    let engine = Engine::new(&config)?;
    Ok(ENGINE.get_or_init(|| engine).clone())
}

/// Compiles WebAssembly to machine code, or loads the result of doing so from the cache.
fn compile(code: &[u8]) -> wasmtime::Result<wasmtime::Module> {
    // Machine code works only with a compatible engine, so the cache key covers the engine too.
    let engine = engine()?;
    let mut hasher = DefaultHasher::new();
    engine.precompile_compatibility_hash().hash(&mut hasher);
    let key = Digest(hasher.finish()).then(code).to_string();

    if let Some(bytes) = cache::find_compiled(&key) {
        #[expect(unsafe_code, reason = "wasmtime can't verify machine code")]
        // SAFETY: The bytes are what `serialize` returned below. They come from the user's own
        // cache, and `find_compiled` has verified their digest.
        if let Ok(compiled) = unsafe { wasmtime::Module::deserialize(&engine, bytes) } {
            return Ok(compiled);
        }
    }

    let compiled = wasmtime::Module::new(&engine, code)?;
    cache::keep_compiled(&key, compiled.serialize()?);
    Ok(compiled)
}

/// The state that a module's imported functions work with.
#[derive(Default)]
struct Host {
    system: System,
    memory: Option<wasmtime::Memory>,
}

/// Routes every function that the module imports to `System::call_import`.
fn link(module: &wasmtime::Module) -> wasmtime::Result<InstancePre<Host>> {
    let mut linker = Linker::new(module.engine());
    // Go imports some functions twice.
    linker.allow_shadowing(true);

    for (index, import) in module.imports().enumerate() {
        let Some(func_type) = import.ty().func().cloned() else { continue };
        let namespace = import.module();
        let name = import.name();

        // The imports named here are called many times in each step, so they get typed wrappers,
        // which are much faster to call.
        match name {
            "clock_time_get" => linker.func_wrap(
                namespace,
                name,
                move |caller: Caller<'_, Host>, clock: u32, _: u64, time: u32| {
                    call_import(caller, index, &[clock, 0, time])
                },
            ),
            "poll_oneoff" | "fd_read" => linker.func_wrap(
                namespace,
                name,
                move |caller: Caller<'_, Host>, a: u32, b: u32, c: u32, d: u32| {
                    call_import(caller, index, &[a, b, c, d])
                },
            ),
            "input" | "record" => linker.func_wrap(
                namespace,
                name,
                move |caller: Caller<'_, Host>, a: u32, b: u32| call_import(caller, index, &[a, b]),
            ),
            _ => linker.func_new(namespace, name, func_type, move |caller, values, results| {
                let args: Vec<u32> = values.iter().map(low_32_bits).collect();
                results.fill(Val::I32(call_import(caller, index, &args)?));
                Ok(())
            }),
        }?;
    }
    linker.instantiate_pre(module)
}

fn low_32_bits(value: &Val) -> u32 {
    match value.i32() {
        Some(number) => number.cast_unsigned(),
        None => value.i64().unwrap_or(0) as u32,
    }
}

/// Handles a call to the import with the given index. An error traps, which stops the module.
fn call_import(mut caller: Caller<'_, Host>, index: usize, args: &[u32]) -> wasmtime::Result<i32> {
    let trap = || wasmtime::Error::msg("the host has ended the step");
    let memory = caller.data().memory.ok_or_else(trap)?;
    let (bytes, host) = memory.data_and_store_mut(&mut caller);
    host.system.call_import(index, args, &mut MemorySlice(bytes)).ok_or_else(trap)
}

struct LinkedModule(InstancePre<Host>);

impl CompiledModule for LinkedModule {
    fn instantiate(&self) -> Option<Box<dyn Instance>> {
        let mut store = Store::new(self.0.module().engine(), Host::default());
        let instance = self.0.instantiate(&mut store).ok()?;
        let memory = instance.get_memory(&mut store, "memory")?;
        store.data_mut().memory = Some(memory);
        Some(Box::new(WasmtimeInstance { store, instance, memory, last_called: None }))
    }
}

struct WasmtimeInstance {
    store: Store<Host>,
    instance: wasmtime::Instance,
    memory: wasmtime::Memory,
    /// The export that was called last, so that calling it again needs no lookup.
    last_called: Option<(String, TypedFunc<(), ()>)>,
}

impl Instance for WasmtimeInstance {
    /// Calls an exported function. Returns false if it doesn't exist or traps.
    fn call(&mut self, function: &str, system: &mut System) -> bool {
        let Self { store, instance, last_called, .. } = self;
        if last_called.as_ref().is_none_or(|(name, _)| name != function) {
            *last_called = instance
                .get_typed_func(&mut *store, function)
                .ok()
                .map(|typed| (function.into(), typed));
        }

        // Imports can only reach the store, so lend it the system for the duration of the call.
        std::mem::swap(system, &mut store.data_mut().system);
        let has_returned =
            last_called.as_ref().is_some_and(|(_, typed)| typed.call(&mut *store, ()).is_ok());
        std::mem::swap(system, &mut store.data_mut().system);
        has_returned
    }

    /// Reads an exported integer global, or returns 0 if there's no such global.
    fn global(&mut self, name: &str) -> i64 {
        let Some(global) = self.instance.get_global(&mut self.store, name) else { return 0 };
        let value = global.get(&mut self.store);
        value.i64().or(value.i32().map(i64::from)).unwrap_or(0)
    }

    fn set_global(&mut self, name: &str, value: i64) {
        let Some(global) = self.instance.get_global(&mut self.store, name) else { return };
        let is_i64 = global.get(&mut self.store).i64().is_some();
        let value = if is_i64 { Val::I64(value) } else { Val::I32(value as i32) };

        // Only a global that isn't an integer would reject the value, and Go has none.
        let _ = global.set(&mut self.store, value);
    }

    fn memory_size(&mut self) -> usize {
        self.memory.data_size(&self.store)
    }

    fn grow_memory_to(&mut self, size: usize) -> Option<()> {
        let pages = size.saturating_sub(self.memory_size()).div_ceil(PAGE_BYTES);
        self.memory.grow(&mut self.store, pages as u64).ok().map(drop)
    }
}

impl Memory for WasmtimeInstance {
    fn read(&mut self, address: usize, buffer: &mut [u8]) -> Option<()> {
        MemorySlice(self.memory.data_mut(&mut self.store)).read(address, buffer)
    }

    fn write(&mut self, address: usize, bytes: &[u8]) -> Option<()> {
        MemorySlice(self.memory.data_mut(&mut self.store)).write(address, bytes)
    }
}

/// An instance's memory, borrowed from its store.
struct MemorySlice<'a>(&'a mut [u8]);

impl Memory for MemorySlice<'_> {
    fn read(&mut self, address: usize, buffer: &mut [u8]) -> Option<()> {
        buffer.copy_from_slice(self.0.get(address..)?.get(..buffer.len())?);
        Some(())
    }

    fn write(&mut self, address: usize, bytes: &[u8]) -> Option<()> {
        self.0.get_mut(address..)?.get_mut(..bytes.len())?.copy_from_slice(bytes);
        Some(())
    }
}
