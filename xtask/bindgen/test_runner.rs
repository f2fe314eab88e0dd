//! The runner of `wasm-bindgen-test`, which `.cargo/config.toml` names.

fn main() -> anyhow::Result<()> {
    wasm_bindgen_cli::wasm_bindgen_test_runner::run_cli_with_args(std::env::args_os())
}
