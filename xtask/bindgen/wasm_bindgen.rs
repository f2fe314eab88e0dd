//! A local build of the `wasm-bindgen` CLI, which Trunk runs to generate JavaScript bindings.

fn main() -> anyhow::Result<()> {
    wasm_bindgen_cli::wasm_bindgen::run_cli_with_args(std::env::args_os())
}
