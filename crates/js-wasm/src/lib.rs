//! Packages the JavaScript engine as a separate WebAssembly module, which the browser app calls
//! from `src/browser/engine.rs`.
//!
//! The module has no imports, so even a bug in the engine can't give a user's program access to the
//! app, its storage, or the network. All data passes through a single buffer. The app gets its
//! address from [`buffer`], writes a request there, calls [`answer`], and then reads the response
//! from the buffer.

#![expect(unsafe_code, reason = "exported functions need fixed names")]

use std::cell::RefCell;

use kvorum_js::JavaScript;
use kvorum_program::remote::Callee;

thread_local! {
    static BUFFER: RefCell<Vec<u8>> = const { RefCell::new(Vec::new()) };
    static CALLEE: RefCell<Callee> = RefCell::default();
}

/// Resizes the buffer to `length` bytes and returns its address.
#[unsafe(no_mangle)]
pub extern "C" fn buffer(length: usize) -> *mut u8 {
    BUFFER.with_borrow_mut(|buffer| {
        buffer.resize(length, 0);
        buffer.as_mut_ptr()
    })
}

/// Handles the request in the buffer, replaces it with the response, and returns the new length.
#[unsafe(no_mangle)]
pub extern "C" fn answer() -> usize {
    BUFFER.with_borrow_mut(|buffer| {
        let response = CALLEE.with_borrow_mut(|callee| callee.answer(&JavaScript, buffer));
        *buffer = response.unwrap_or_default();
        buffer.len()
    })
}
