//! Builds the JavaScript engine (`crates/js-wasm`) and the host for Go (`crates/go-wasm`) for the
//! page.

use std::fs;
use std::path::PathBuf;

use anyhow::{Context, Result, ensure};

use crate::output::prefix::{PrefixedOutput, Verbosity};
use crate::tools::workspace_tools::OwnTool;
use crate::tools::{Toolbox, WASM_TARGET, run};

const FLAGS: [&str; 3] = [
    // The engine never asks for random numbers, so the module needs no import for them.
    "--cfg=getrandom_backend=\"unsupported\"",
    // A stack of 8 MB, like a native process's, and at most 512 MB in all, so that no program can
    // crash the tab.
    "-Clink-arg=-zstack-size=8388608",
    "-Clink-arg=--max-memory=536870912",
];

/// Chromium refuses to instantiate a larger module synchronously, as the page does.
const MAX_BYTES: usize = 8 << 20;

pub(super) fn module(toolbox: &Toolbox) -> Result<Vec<u8>> {
    let folder = tempfile::tempdir()?;
    let (built, metered) = (compile(toolbox, "engine")?, folder.path().join("engine.wasm"));
    run(OwnTool::Wasm.command(toolbox)?.arg("meter").args([&built, &metered]))?;
    let module = fs::read(metered)?;
    ensure!(
        module.len() <= MAX_BYTES,
        "The JavaScript engine is too large ({} bytes).",
        module.len()
    );
    Ok(module)
}

/// The host needs no fuel of its own: it adds fuel to the modules that it runs.
pub(super) fn go_host(toolbox: &Toolbox) -> Result<Vec<u8>> {
    let module = fs::read(compile(toolbox, "go_host")?)
        .context("Couldn't read the compiled Go host module.")?;
    ensure!(module.len() <= MAX_BYTES, "The Go host module is too large ({} bytes).", module.len());
    Ok(module)
}

/// Builds both modules, and returns the file of one. Built apart, each would compile their common
/// libraries with other features.
fn compile(toolbox: &Toolbox, library: &str) -> Result<PathBuf> {
    let mut command = toolbox.cargo(&["build", "--locked", "--profile", "engine"])?;
    command.args(["--package", "kvorum-js-wasm", "--package", "kvorum-go-wasm"]);
    // Cargo prefers this variable to all other flags, which are meant for the page.
    command.args(["--target", WASM_TARGET]).env("CARGO_ENCODED_RUSTFLAGS", FLAGS.join("\x1f"));
    PrefixedOutput::of("engine").run(&mut command, Verbosity::Progress)?;
    Ok(toolbox.target()?.join(WASM_TARGET).join(format!("engine/{library}.wasm")))
}
