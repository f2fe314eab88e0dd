//! Builds a folder of Go into a module, and runs modules in the terminal.
//!
//! The folder holds a Raft for the lab of MIT's course 6.5840, or a program for Maelstrom.
//! `layout.rs` finds it. `build.rs` compiles it with the user's Go, together with our harness
//! (`harness/`), which takes the place of the lab's tester. An *overlay* tells Go which files to
//! read instead, so nothing is written into the folder. `hooks.rs` adds calls to the student's
//! statements, which is how a finding gets its line. `survey.rs` finds out which parts of the lab
//! are begun. `confirmation.rs` checks a violation that rests on a guess about the student's
//! fields.
//!
//! `kvorum-go` is the host of a module. Here it gets wasmtime as its engine (`runtime.rs`).

#![cfg(any(unix, windows))]

mod build;
#[cfg_attr(not(feature = "runtime"), expect(dead_code, reason = "only the runtime caches code"))]
mod cache;
mod confirmation;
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
pub use cache::{find_module, keep_module, runs_folder};
pub use confirmation::confirmation;
pub use layout::Lab;
#[cfg(feature = "runtime")]
pub use runtime::load;
pub use survey::Survey;

#[cfg(not(feature = "runtime"))]
pub fn load(_: &kvorum_go::Module) -> anyhow::Result<()> {
    anyhow::bail!("This build of Kvorum can't run Go. Build it with its default features.")
}
