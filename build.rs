//! Provides the copy of the browser app that's embedded in the `kvorum` binary. This script sets
//! `KVORUM_PAGE` to the path of a zip archive, which `src/bin/kvorum.rs` includes at compile time.
//!
//! Building the app takes several minutes, so it only happens for optimized builds of the binary
//! itself, such as `cargo install`. Debug builds serve the app from `dist/`, and crates that use
//! Kvorum as a library don't need the app at all. Those crates would still have to compile this
//! script's dependencies, so it has none. Instead, it runs Cargo again and lets
//! `xtask/src/app/build.rs` do the work.
//!
//! The tests for this script are in `tests/cli/build_script.rs`.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};
use std::{env, fs};

/// The variable that names an archive of the page which is there already. If it is empty, the
/// program gets no page.
const GIVEN: &str = "KVORUM_PAGE_ARCHIVE";

const WASM_TARGET: &str = "wasm32-unknown-unknown";

/// The page's inputs.
const SOURCES: [&str; 13] = [
    "Cargo.lock",
    "Cargo.toml",
    "Trunk.toml",
    "assets",
    "content",
    "crates",
    "docs/kvorum-light.png",
    "index.html",
    "src",
    "styles",
    "xtask/release",
    "xtask/src",
    "xtask/wasm",
];

/// Which page a program gets.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Page {
    None,
    Given(PathBuf),
    Built,
}

impl Page {
    /// Decides by what cargo says of this build: whether it optimizes, and whether the package is
    /// what the user builds.
    pub(crate) fn of(given: Option<OsString>, profile: &str, is_primary: bool) -> Self {
        match given {
            Some(given) if given.is_empty() => Self::None,
            Some(given) => Self::Given(given.into()),
            None if profile == "release" && is_primary => Self::Built,
            None => Self::None,
        }
    }
}

fn main() -> ExitCode {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rerun-if-env-changed={GIVEN}");
    match archive() {
        Ok(archive) => {
            println!("cargo::rustc-env=KVORUM_PAGE={}", archive.display());
            ExitCode::SUCCESS
        }
        Err(why) => {
            println!("cargo::error={why}");
            ExitCode::FAILURE
        }
    }
}

/// The archive for the program.
fn archive() -> Result<PathBuf, String> {
    let variable = |name| env::var_os(name).ok_or(format!("Cargo didn't set {name}."));
    let own = PathBuf::from(variable("OUT_DIR")?).join("page.zip");
    // The page belongs to this package too: its own build must not start another one.
    let has_binary =
        env::var_os("CARGO_FEATURE_PROGRAM").is_some() && variable("TARGET")? != WASM_TARGET;
    let is_primary = option_env!("CARGO_PRIMARY_PACKAGE").is_some() && has_binary;
    let profile = variable("PROFILE")?;
    match Page::of(env::var_os(GIVEN), &profile.to_string_lossy(), is_primary) {
        Page::None => fs::write(&own, "").map_err(|why| format!("{}: {why}", own.display()))?,
        Page::Given(file) => {
            println!("cargo::rerun-if-changed={}", file.display());
            return Ok(file);
        }
        Page::Built => {
            let root = PathBuf::from(variable("CARGO_MANIFEST_DIR")?);
            SOURCES.iter().for_each(|name| println!("cargo::rerun-if-changed={name}"));
            build(&root, &own)?;
        }
    }
    Ok(own)
}

/// Has cargo build the page, in a folder of its own: the cargo that runs this script holds the
/// usual one.
fn build(root: &Path, archive: &Path) -> Result<(), String> {
    if !has_wasm() {
        return Err(format!(
            "Building the app requires Rust's WebAssembly target. Install it with `rustup target \
             add {WASM_TARGET}` and try again."
        ));
    }
    let mut command = Command::new(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    // Cargo's variables for this build would mislead the nested one.
    for (name, _) in env::vars_os() {
        if is_of_this_build(&name.to_string_lossy()) {
            command.env_remove(name);
        }
    }
    command.current_dir(root).env("CARGO_TARGET_DIR", archive.with_file_name("target"));
    command.args(["run", "--locked", "--package", "xtask", "--profile", "chores"]);
    command.args(["--", "page"]).arg(archive).env("CARGO_INCREMENTAL", "0");
    let status = command.status().map_err(|why| format!("Couldn't start Cargo: {why}"))?;
    if status.success() {
        Ok(())
    } else {
        Err("Couldn't build the app. See the output below for details.".to_string())
    }
}

/// Whether cargo has set a variable for this script alone. `RUSTC_WRAPPER` is the user's: a cache
/// such as sccache serves the page's build too.
pub(crate) fn is_of_this_build(name: &str) -> bool {
    const BEGINNINGS: [&str; 6] =
        ["CARGO_CFG_", "CARGO_FEATURE_", "CARGO_MANIFEST_", "CARGO_PKG_", "DEP_", "RUSTC"];
    const NAMES: [&str; 10] = [
        "CARGO",
        "CARGO_BUILD_TARGET",
        "CARGO_ENCODED_RUSTFLAGS",
        "CARGO_INSTALL_ROOT",
        "CARGO_PRIMARY_PACKAGE",
        "DEBUG",
        "HOST",
        "OPT_LEVEL",
        "PROFILE",
        "TARGET",
    ];
    let has_beginning = BEGINNINGS.iter().any(|beginning| name.starts_with(beginning));
    (has_beginning || NAMES.contains(&name)) && name != "RUSTC_WRAPPER"
}

fn has_wasm() -> bool {
    let rustc = env::var_os("RUSTC").unwrap_or_else(|| "rustc".into());
    let mut command = Command::new(rustc);
    let output = command.args(["--print", "target-libdir", "--target", WASM_TARGET]).output();
    output.is_ok_and(|output| Path::new(String::from_utf8_lossy(&output.stdout).trim()).exists())
}
