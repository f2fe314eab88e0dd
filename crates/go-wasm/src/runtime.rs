//! The browser's engine as the engine of modules. The functions that reach it are in
//! `assets/go-glue.js`.

use std::cell::RefCell;

use kvorum_go::{Compiled, Instance, Memory, System};

/// The most arguments of a call of WASI.
const MAX_ARGUMENTS: usize = 9;

/// The result of [`system_call`] that makes the module trap.
const TRAP: i32 = -1;

#[link(wasm_import_module = "browser")]
unsafe extern "C" {
    /// Returns the number of a new instance, or 0.
    safe fn create_instance() -> u32;
    safe fn drop_instance(instance: u32);
    safe fn memory_size(instance: u32) -> usize;
    safe fn grow_memory(instance: u32, size: usize) -> bool;

    // These only read the bytes that they are given.
    safe fn call_export(instance: u32, name: *const u8, length: usize) -> bool;
    safe fn read_global(instance: u32, name: *const u8, length: usize) -> i64;
    safe fn write_global(instance: u32, name: *const u8, length: usize, value: i64);
    safe fn write_memory(instance: u32, address: usize, bytes: *const u8, length: usize) -> bool;

    fn read_memory(instance: u32, address: usize, buffer: *mut u8, length: usize) -> bool;
}

thread_local! {
    /// The system of the instance that is being called.
    static SYSTEM: RefCell<System> = RefCell::default();
    static ARGUMENTS: RefCell<[u32; MAX_ARGUMENTS]> = const { RefCell::new([0; MAX_ARGUMENTS]) };
}

/// The address at which the arguments of a [`system_call`] are expected.
#[unsafe(no_mangle)]
extern "C" fn system_call_arguments() -> *mut [u32; MAX_ARGUMENTS] {
    ARGUMENTS.with(RefCell::as_ptr)
}

/// Carries out an instance's import of this index.
#[unsafe(no_mangle)]
extern "C" fn system_call(instance: u32, index: usize) -> i32 {
    let (arguments, memory) = (ARGUMENTS.take(), &mut BrowserMemory(instance));
    SYSTEM.with_borrow_mut(|system| system.import(index, &arguments, memory)).unwrap_or(TRAP)
}

/// The code that the page has compiled for this host.
pub(crate) struct BrowserCode;

impl Compiled for BrowserCode {
    fn instantiate(&self) -> Option<Box<dyn Instance>> {
        let number = Some(create_instance()).filter(|number| *number > 0)?;
        Some(Box::new(BrowserInstance(number)))
    }
}

struct BrowserInstance(u32);

impl Drop for BrowserInstance {
    fn drop(&mut self) {
        drop_instance(self.0);
    }
}

impl Instance for BrowserInstance {
    fn call(&mut self, function: &str, system: &mut System) -> bool {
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

    fn size(&mut self) -> usize {
        memory_size(self.0)
    }

    fn grow_to(&mut self, size: usize) -> Option<()> {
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

/// The memory of the instance with this number.
struct BrowserMemory(u32);

impl Memory for BrowserMemory {
    fn read(&mut self, address: usize, buffer: &mut [u8]) -> Option<()> {
        // SAFETY: The function writes only into the range that it is given, which is the buffer.
        unsafe { read_memory(self.0, address, buffer.as_mut_ptr(), buffer.len()) }.then_some(())
    }

    fn write(&mut self, address: usize, bytes: &[u8]) -> Option<()> {
        write_memory(self.0, address, bytes.as_ptr(), bytes.len()).then_some(())
    }
}
