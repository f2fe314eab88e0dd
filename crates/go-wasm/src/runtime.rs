//! Runs Go modules on the browser's WebAssembly engine.
//!
//! The instances live in `assets/go-glue.js`, which implements the functions imported here and
//! forwards each instance's system calls to [`system_call`].

use std::cell::RefCell;

use kvorum_go::{CompiledModule, Instance, Memory, System};

/// The largest number of arguments that a WASI call takes.
const MAX_ARGUMENTS: usize = 9;

/// The result of [`system_call`] that makes the module trap.
const TRAP: i32 = -1;

#[link(wasm_import_module = "browser")]
unsafe extern "C" {
    /// Returns the ID of a new instance, or 0 if it couldn't be created.
    safe fn create_instance() -> u32;
    safe fn drop_instance(instance: u32);
    safe fn memory_size(instance: u32) -> usize;
    safe fn grow_memory(instance: u32, size: usize) -> bool;

    // These are safe because they only read through their pointers.
    safe fn call_export(instance: u32, name: *const u8, length: usize) -> bool;
    safe fn read_global(instance: u32, name: *const u8, length: usize) -> i64;
    safe fn write_global(instance: u32, name: *const u8, length: usize, value: i64);
    safe fn write_memory(instance: u32, address: usize, bytes: *const u8, length: usize) -> bool;

    fn read_memory(instance: u32, address: usize, buffer: *mut u8, length: usize) -> bool;
}

thread_local! {
    /// The system that belongs to the instance that's currently running.
    static SYSTEM: RefCell<System> = RefCell::default();
    static ARGUMENTS: RefCell<[u32; MAX_ARGUMENTS]> = const { RefCell::new([0; MAX_ARGUMENTS]) };
}

/// Returns the address where JavaScript must write the arguments before a [`system_call`].
#[unsafe(no_mangle)]
extern "C" fn system_call_arguments() -> *mut [u32; MAX_ARGUMENTS] {
    ARGUMENTS.with(RefCell::as_ptr)
}

/// Handles an instance's call to its import at `index`, and returns the result or [`TRAP`].
#[unsafe(no_mangle)]
extern "C" fn system_call(instance: u32, index: usize) -> i32 {
    let arguments = ARGUMENTS.take();
    let memory = &mut BrowserMemory(instance);
    SYSTEM.with_borrow_mut(|system| system.call_import(index, &arguments, memory)).unwrap_or(TRAP)
}

/// The Go module that the app has compiled for this host.
pub(crate) struct BrowserCode;

impl CompiledModule for BrowserCode {
    fn instantiate(&self) -> Option<Box<dyn Instance>> {
        match create_instance() {
            0 => None,
            id => Some(Box::new(BrowserInstance(id))),
        }
    }
}

/// Owns the instance with this ID.
struct BrowserInstance(u32);

impl Drop for BrowserInstance {
    fn drop(&mut self) {
        drop_instance(self.0);
    }
}

impl Instance for BrowserInstance {
    fn call(&mut self, function: &str, system: &mut System) -> bool {
        // Lend the system to `system_call` for the duration of the call.
        SYSTEM.with_borrow_mut(|current| std::mem::swap(system, current));
        let has_returned = call_export(self.0, function.as_ptr(), function.len());
        SYSTEM.with_borrow_mut(|current| std::mem::swap(system, current));
        has_returned
    }

    fn global(&mut self, name: &str) -> i64 {
        read_global(self.0, name.as_ptr(), name.len())
    }

    fn set_global(&mut self, name: &str, value: i64) {
        write_global(self.0, name.as_ptr(), name.len(), value);
    }

    fn memory_size(&mut self) -> usize {
        memory_size(self.0)
    }

    fn grow_memory_to(&mut self, size: usize) -> Option<()> {
        grow_memory(self.0, size).then_some(())
    }
}

impl Memory for BrowserInstance {
    fn read(&mut self, address: usize, buffer: &mut [u8]) -> Option<()> {
        BrowserMemory(self.0).read(address, buffer)
    }

    fn write(&mut self, address: usize, bytes: &[u8]) -> Option<()> {
        BrowserMemory(self.0).write(address, bytes)
    }
}

/// The memory of the instance with this ID.
struct BrowserMemory(u32);

impl Memory for BrowserMemory {
    fn read(&mut self, address: usize, buffer: &mut [u8]) -> Option<()> {
        // SAFETY: `read_memory` writes only to the given range, which is exactly `buffer`.
        unsafe { read_memory(self.0, address, buffer.as_mut_ptr(), buffer.len()) }.then_some(())
    }

    fn write(&mut self, address: usize, bytes: &[u8]) -> Option<()> {
        write_memory(self.0, address, bytes.as_ptr(), bytes.len()).then_some(())
    }
}
