//! Rewrites the modules that cargo has compiled for the page. The first page waits for this tool,
//! so it uses wasm-bindgen's library: its command line (`xtask/bindgen`) also needs a web server.

use std::path::{Path, PathBuf};
use std::{env, fs};

use anyhow::{Context, Error, Result, bail, ensure};
use kvorum_fuel::{Metered, metered};
use wasm_bindgen_cli_support::Bindgen;

fn main() -> Result<()> {
    let arguments: Vec<PathBuf> = env::args_os().skip(1).map(PathBuf::from).collect();
    match arguments.as_slice() {
        [verb, module, folder] if verb == "bind" => bind(module, folder),
        [verb, module, file] if verb == "meter" => meter(module, file),
        _ => bail!("Usage: xtask-wasm bind MODULE FOLDER, or xtask-wasm meter MODULE FILE"),
    }
}

/// Generates the JavaScript bindings of the page.
fn bind(module: &Path, folder: &Path) -> Result<()> {
    let mut bindgen = Bindgen::new();
    bindgen.input_path(module).web(true)?.typescript(false).demangle(false);
    bindgen.generate(folder).context("wasm-bindgen can't read the page.")
}

/// Limits the time of the JavaScript engine with fuel.
fn meter(module: &Path, file: &Path) -> Result<()> {
    let Metered { bytes, imports, .. } = metered(&fs::read(module)?).map_err(Error::from_boxed)?;
    ensure!(imports.is_empty(), "The engine must not import anything.");
    Ok(fs::write(file, bytes)?)
}
