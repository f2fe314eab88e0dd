//! A local build of the `wasm-bindgen-test` runner. `.cargo/config.toml` tells Cargo to use it for
//! WebAssembly tests.

fn main() -> anyhow::Result<()> {
    wasm_bindgen_cli::wasm_bindgen_test_runner::run_cli_with_args(std::env::args_os())
}
