//! `cargo xtask COMMAND`.

fn main() -> std::process::ExitCode {
    xtask::exit_code(xtask::cli::run())
}
