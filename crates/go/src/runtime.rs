//! The little that the host needs of an engine for WebAssembly: wasmtime in the terminal, the
//! browser's own in the page.

use crate::wasi::System;

/// The compiled [code](crate::Module::code) of a module.
pub trait Compiled: Send + Sync {
    /// A new instance; `None` if the engine has no memory for one.
    fn instantiate(&self) -> Option<Box<dyn Instance>>;
}

pub trait Instance: Memory {
    /// Calls an exported function that has no arguments. Its imports go to [`System::import`].
    /// Returns `false` for a trap.
    fn call(&mut self, function: &str, system: &mut System) -> bool;

    /// The value of an exported global, which is an `i32` or an `i64`.
    fn global(&mut self, name: &str) -> i64;

    fn set_global(&mut self, name: &str, value: i64);

    /// The size of the memory, in bytes.
    fn size(&mut self) -> usize;

    /// Grows the memory to at least this size.
    fn grow_to(&mut self, size: usize) -> Option<()>;
}

/// An instance's memory. `None` means that a range is outside of it.
pub trait Memory {
    fn read(&mut self, address: usize, buffer: &mut [u8]) -> Option<()>;

    fn write(&mut self, address: usize, bytes: &[u8]) -> Option<()>;
}
