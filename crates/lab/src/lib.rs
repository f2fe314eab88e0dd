//! Compiles Go programs to WebAssembly so that Kvorum can test them in simulated time.
//!
//! The input is a folder containing either a solution to the Raft lab in MIT's 6.5840 course or a
//! Maelstrom program. It's compiled with the user's Go toolchain, and our harness (`harness/`)
//! replaces the lab's tester. We substitute files through a Go build *overlay*, so the user's
//! folder is never modified.
//!
//! To follow a program from source code to test result, read these files in order:
//!
//! - `layout.rs` finds the program in the folder.
//! - `hooks.rs` instruments the student's code so that failures can be traced to a source line.
//! - `build.rs` compiles the program and the harness into a module.
//! - `runtime.rs` executes the module with Wasmtime when you use the `kvorum` command. The
//!   `kvorum-go` crate connects the running module to the simulator.
//! - `survey.rs` detects which parts of the lab the student has started.

#![cfg(any(unix, windows))]
// These macros panic on a closed pipe. Let the caller print instead.
#![cfg_attr(not(test), warn(clippy::print_stdout, clippy::print_stderr))]

mod build;
#[cfg_attr(not(feature = "runtime"), expect(dead_code, reason = "only the runtime caches code"))]
mod cache;
mod harness;
mod hooks;
mod layout;
#[cfg(feature = "runtime")]
mod runtime;
mod survey;
mod tester;
mod tokens;
mod toolchain;

pub use build::{BuiltModule, build};
pub use cache::{cache_module, find_cached_module, runs_folder};
pub use layout::Lab;
#[cfg(feature = "runtime")]
pub use runtime::load;
pub use survey::Survey;

/// Always fails, because this build doesn't include Wasmtime.
#[cfg(not(feature = "runtime"))]
pub fn load(_: &kvorum_go::Module) -> anyhow::Result<()> {
    anyhow::bail!("This build of Kvorum can't run Go. Build it with its default features.")
}
