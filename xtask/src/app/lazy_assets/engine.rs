//! Builds the WebAssembly modules that run custom programs in the app: the JavaScript engine
//! (`crates/js-wasm`) and the Go host (`crates/go-wasm`).

use std::fs;
use std::path::PathBuf;

use anyhow::{Context, Result, ensure};

use crate::output::prefix::PrefixedOutput;
use crate::tools::workspace_tools::WorkspaceTool;
use crate::tools::{Toolbox, WASM_TARGET, run};

const RUSTFLAGS: [&str; 3] = [
    // The engine never asks for random numbers, so the module needs no import for them.
    "--cfg=getrandom_backend=\"unsupported\"",
    // Use an 8 MB stack, like a native process, and limit memory to 512 MB so that a program can't
    // crash the tab.
    "-Clink-arg=-zstack-size=8388608",
    "-Clink-arg=--max-memory=536870912",
];

/// The app instantiates these modules synchronously, which Chromium allows only up to this size.
const MAX_MODULE_BYTES: usize = 8 << 20;

/// Builds the JavaScript engine, and adds fuel metering so that a program can't run forever.
pub(super) fn build_js_engine(toolbox: &Toolbox) -> Result<Vec<u8>> {
    let temp_dir = tempfile::tempdir()?;
    let compiled_path = compile(toolbox, "engine")?;
    let metered_path = temp_dir.path().join("engine.wasm");
    run(WorkspaceTool::Meter.command(toolbox)?.args([&compiled_path, &metered_path]))?;

    let module = fs::read(metered_path)?;
    let size = module.len();
    ensure!(size <= MAX_MODULE_BYTES, "The JavaScript engine is too large ({size} bytes).");
    Ok(module)
}

/// Builds the Go host. It isn't metered, because it adds fuel metering to the modules that it runs.
pub(super) fn build_go_host(toolbox: &Toolbox) -> Result<Vec<u8>> {
    let module = fs::read(compile(toolbox, "go_host")?)
        .context("Couldn't read the compiled Go host module.")?;
    let size = module.len();
    ensure!(size <= MAX_MODULE_BYTES, "The Go host module is too large ({size} bytes).");
    Ok(module)
}

/// Compiles both modules, and returns the path of the one named `library`. Compiling them
/// separately would build their shared dependencies twice, with different features.
fn compile(toolbox: &Toolbox, library: &str) -> Result<PathBuf> {
    let mut command = toolbox.cargo(&["build", "--locked", "--profile", "engine"])?;
    command.args(["--package", "kvorum-js-wasm", "--package", "kvorum-go-wasm"]);
    command.args(["--target", WASM_TARGET]);

    // This variable overrides all other sources of flags, which are meant for the app's module.
    command.env("CARGO_ENCODED_RUSTFLAGS", RUSTFLAGS.join("\x1f"));

    PrefixedOutput::new("engine").run(&mut command)?;
    Ok(toolbox.target_folder()?.join(WASM_TARGET).join(format!("engine/{library}.wasm")))
}
