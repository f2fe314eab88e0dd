//! Generates the JavaScript bindings for the app's WebAssembly module.
//!
//! `cargo xtask serve` can't show the app until this tool has compiled. To keep that wait short,
//! the tool does nothing else, and uses wasm-bindgen as a library. The full wasm-bindgen CLI
//! (`xtask/bindgen`) would also pull in a web server.

use std::env;

use anyhow::{Context, Result, bail};
use wasm_bindgen_cli_support::Bindgen;

fn main() -> Result<()> {
    let [_, module, folder] = &Vec::from_iter(env::args_os())[..] else {
        bail!("Usage: xtask-wasm MODULE FOLDER");
    };

    let mut bindgen = Bindgen::new();
    bindgen.input_path(module).web(true)?.typescript(false).demangle(false);
    bindgen.generate(folder).context("wasm-bindgen couldn't process the app's WebAssembly module.")
}
