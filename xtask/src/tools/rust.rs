//! The user's Rust toolchain: its targets, its components and its version.

use std::path::Path;
use std::process::Command;
use std::sync::{Mutex, PoisonError};

use anyhow::{Result, ensure};

use super::{output, words_of};
use crate::output::prefix::{PrefixedOutput, Verbosity};

pub const WASM_TARGET: &str = "wasm32-unknown-unknown";
pub(crate) const WINDOWS_TARGET: &str = "x86_64-pc-windows-gnu";

/// A part of the toolchain that rustup installs separately.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum RustPart {
    /// The standard library for this target.
    Target(String),
    Clippy,
    Rustfmt,
}

impl RustPart {
    pub(crate) fn name(&self) -> &str {
        match self {
            Self::Target(target) => target,
            Self::Clippy => "clippy",
            Self::Rustfmt => "rustfmt",
        }
    }

    pub(crate) fn is_there(&self) -> Result<bool> {
        let answers = |name| !words_of(Command::new("cargo").args([name, "--version"])).is_empty();
        Ok(match self {
            Self::Target(target) => {
                let arguments = ["--print", "target-libdir", "--target", target];
                Path::new(output(Command::new("rustc").args(arguments))?.trim()).exists()
            }
            Self::Clippy => answers("clippy"),
            Self::Rustfmt => answers("fmt"),
        })
    }

    pub(super) fn install(&self, log: &PrefixedOutput) -> Result<()> {
        // rustup doesn't lock the toolchain, so two installs at once can corrupt it.
        static RUSTUP: Mutex<()> = Mutex::new(());
        let _guard = RUSTUP.lock().unwrap_or_else(PoisonError::into_inner);

        log.say("installing with rustup (first run only)");
        log.run(Command::new("rustup").args(self.arguments()), Verbosity::Progress)?;
        ensure!(self.is_there()?, "The Rust toolchain on your PATH isn't managed by rustup.");
        Ok(())
    }

    /// The command that installs it.
    pub(super) fn advice(&self) -> String {
        let command = format!("`rustup {}`", self.arguments().join(" "));
        match which::which("rustup") {
            Ok(_) => command,
            Err(_) => {
                format!("the package manager that installed Rust, or {command} (https://rustup.rs)")
            }
        }
    }

    fn arguments(&self) -> [&str; 3] {
        [if matches!(self, Self::Target(_)) { "target" } else { "component" }, "add", self.name()]
    }
}

/// Whether the compiler is the workspace's `rust-version`.
pub fn is_pinned() -> bool {
    let version = words_of(Command::new("rustc").arg("--version"));
    version.get(1).is_some_and(|it| it.starts_with(concat!(env!("CARGO_PKG_RUST_VERSION"), ".")))
}

/// Whether Clippy is installed in the workspace's `rust-version`. Only that version's lints are
/// errors: every release adds lints, and a newer one must not fail the tests of unchanged code.
pub(crate) fn has_pinned_clippy() -> bool {
    is_pinned_clippy(&words_of(Command::new("cargo").args(["clippy", "--version"])))
}

/// Clippy 0.1.95 comes with Rust 1.95.
fn is_pinned_clippy(version: &[String]) -> bool {
    version.get(1).is_some_and(|number| number == concat!("0.", env!("CARGO_PKG_RUST_VERSION")))
}

/// The arguments of `cargo clippy` after `--`.
pub(crate) fn lint_level() -> [&'static str; 2] {
    if has_pinned_clippy() { ["--deny", "warnings"] } else { ["--cap-lints", "warn"] }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_clippy_of_the_oldest_supported_rust_is_pinned_clippy() {
        let says = |version: &str| is_pinned_clippy(&["clippy".to_owned(), version.to_owned()]);
        assert!(says(&format!("0.{}", env!("CARGO_PKG_RUST_VERSION"))));
        assert!(!says("0.1.200") && !is_pinned_clippy(&[]));
    }
}
