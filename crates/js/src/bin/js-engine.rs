//! Runs the JavaScript engine as a separate process for the server that `cargo xtask serve` starts.
//! It reads calls from standard input and writes the results to standard output until its input is
//! closed.

use std::{io, thread};

use kvorum_js::JavaScript;
use kvorum_program::ENGINE_STACK_BYTES;
use kvorum_program::remote::{Callee, read_frame, write_frame};

fn main() -> io::Result<()> {
    let engine = thread::Builder::new().stack_size(ENGINE_STACK_BYTES).spawn(serve_calls)?;
    engine.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}

/// Responds to calls until no more can be read from standard input.
fn serve_calls() -> io::Result<()> {
    let mut callee = Callee::default();
    while let Ok(call) = read_frame(&mut io::stdin()) {
        let response = callee.answer(&JavaScript, &call).unwrap_or_default();
        write_frame(&mut io::stdout(), &response)?;
    }
    Ok(())
}
