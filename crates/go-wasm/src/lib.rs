//! Packages `kvorum-go` as a WebAssembly module so that the browser app can run Go programs.
//!
//! This module, called the host, is instantiated by `assets/go-glue.js` and called from
//! `src/browser/go.rs`. Each instance manages one compiled Go program, which runs on the browser's
//! own WebAssembly engine (see `runtime.rs`).
//!
//! The app and the host communicate through a shared buffer. First, the app copies the compiled
//! program into the buffer and calls [`load`]. After that, it writes each request to the buffer,
//! calls [`answer`], and reads the response from the same buffer.

#![expect(unsafe_code, reason = "exported and imported functions need fixed names")]

mod runtime;

use std::cell::RefCell;

use kvorum_go::{Go, Module};
use kvorum_program::remote::Callee;

thread_local! {
    static BUFFER: RefCell<Vec<u8>> = const { RefCell::new(Vec::new()) };
    static CALLEE: RefCell<Callee> = RefCell::default();
}

/// Resizes the shared buffer to `length` bytes, and returns its address.
#[unsafe(no_mangle)]
pub extern "C" fn buffer(length: usize) -> *mut u8 {
    BUFFER.with_borrow_mut(|buffer| {
        buffer.resize(length, 0);
        buffer.as_mut_ptr()
    })
}

/// Loads the module file in the buffer, replaces it with the result, and returns the new length.
///
/// On success, the result is a line that says how to run the module, followed by the code for the
/// browser to compile. On failure, it's an error message without any line breaks.
#[unsafe(no_mangle)]
pub extern "C" fn load() -> usize {
    BUFFER.with_borrow_mut(|buffer| {
        *buffer = match Module::read(&std::mem::take(buffer)) {
            Ok(module) => {
                kvorum_go::load(&module, Box::new(runtime::BrowserCode));
                [format!("{}\n", module.module_ref()).as_bytes(), module.code()].concat()
            }
            Err(why) => why.replace('\n', " ").into_bytes(),
        };
        buffer.len()
    })
}

/// Handles the request in the buffer, replaces it with the response, and returns the new length.
#[unsafe(no_mangle)]
pub extern "C" fn answer() -> usize {
    BUFFER.with_borrow_mut(|buffer| {
        let response = CALLEE.with_borrow_mut(|callee| callee.answer(&Go, buffer));
        *buffer = response.unwrap_or_default();
        buffer.len()
    })
}
