//! Post-processes the WebAssembly modules that Cargo builds for the app. The `bind` command
//! generates the app's JavaScript bindings, and `meter` adds fuel metering to the JavaScript engine
//! so that a user's program can't run forever.
//!
//! `cargo xtask serve` can't show the app until this tool has compiled. To keep that wait short,
//! the tool uses wasm-bindgen as a library. The full wasm-bindgen CLI (`xtask/bindgen`) would also
//! pull in a web server.

use std::path::{Path, PathBuf};
use std::{env, fs};

use anyhow::{Context, Error, Result, bail, ensure};
use kvorum_fuel::{MeteredModule, meter_trusted};
use wasm_bindgen_cli_support::Bindgen;

fn main() -> Result<()> {
    let arguments: Vec<PathBuf> = env::args_os().skip(1).map(PathBuf::from).collect();
    match arguments.as_slice() {
        [command, module, folder] if command == "bind" => bind(module, folder),
        [command, module, file] if command == "meter" => meter(module, file),
        _ => bail!("Usage: xtask-wasm bind MODULE FOLDER, or xtask-wasm meter MODULE FILE"),
    }
}

/// Generates the JavaScript bindings for the app's WebAssembly `module` and writes them to
/// `folder`.
fn bind(module: &Path, folder: &Path) -> Result<()> {
    let mut bindgen = Bindgen::new();
    bindgen.input_path(module).web(true)?.typescript(false).demangle(false);
    bindgen.generate(folder).context("wasm-bindgen couldn't process the app's WebAssembly module.")
}

/// Adds fuel metering to the JavaScript engine in `module` and writes the result to `file`.
fn meter(module: &Path, file: &Path) -> Result<()> {
    let MeteredModule { bytes, imports, .. } =
        meter_trusted(&fs::read(module)?).map_err(Error::from_boxed)?;
    ensure!(imports.is_empty(), "The engine must not import anything.");
    Ok(fs::write(file, bytes)?)
}
