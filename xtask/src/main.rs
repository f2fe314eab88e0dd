//! The entry point for `cargo xtask`. See `lib.rs` for an overview and `cli.rs` for the list of
//! subcommands.

fn main() -> std::process::ExitCode {
    xtask::exit_code(xtask::cli::run())
}
