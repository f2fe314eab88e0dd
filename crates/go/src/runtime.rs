//! The interface to a WebAssembly engine. The `kvorum` command implements it with Wasmtime, and the
//! app implements it with the browser's own engine.

use crate::wasi::System;

/// The compiled [code](crate::Module::code) of a module.
pub trait CompiledModule: Send + Sync {
    /// Creates an instance, or returns `None` if the engine doesn't have enough memory.
    fn instantiate(&self) -> Option<Box<dyn Instance>>;
}

/// A running copy of a module, with its own memory and globals.
pub trait Instance: Memory {
    /// Calls an exported function that takes no arguments, and returns `false` if it traps. The
    /// engine must forward calls to the module's imports to [`System::call_import`].
    fn call(&mut self, function: &str, system: &mut System) -> bool;

    /// Reads an exported global, which may be an `i32` or an `i64`.
    fn global(&mut self, name: &str) -> i64;

    fn set_global(&mut self, name: &str, value: i64);

    /// Returns the size of the memory in bytes.
    fn memory_size(&mut self) -> usize;

    /// Grows the memory to at least `size` bytes, or returns `None` if it can't.
    fn grow_memory_to(&mut self, size: usize) -> Option<()>;
}

/// An instance's memory. Both methods return `None` if the range is out of bounds.
pub trait Memory {
    fn read(&mut self, address: usize, buffer: &mut [u8]) -> Option<()>;

    fn write(&mut self, address: usize, bytes: &[u8]) -> Option<()>;
}
