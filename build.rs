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

/// The environment variable that holds the path of a prebuilt archive of the app. If it's set but
/// empty, the binary is built without the app.
const ARCHIVE_VARIABLE: &str = "KVORUM_PAGE_ARCHIVE";

const WASM_TARGET: &str = "wasm32-unknown-unknown";

/// The files and folders that the app is built from. Cargo reruns this script when any of them
/// changes.
const SOURCES: [&str; 14] = [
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
    "xtask/meter",
    "xtask/release",
    "xtask/src",
    "xtask/wasm",
];

/// Where the embedded app comes from.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum AppSource {
    None,
    Prebuilt(PathBuf),
    Built,
}

impl AppSource {
    /// Chooses the source from the value of `KVORUM_PAGE_ARCHIVE` and from Cargo's profile.
    /// `is_primary` is true if the user is building the binary itself, rather than something that
    /// depends on this package.
    pub(crate) fn choose(prebuilt: Option<OsString>, profile: &str, is_primary: bool) -> Self {
        match prebuilt {
            Some(prebuilt) if prebuilt.is_empty() => Self::None,
            Some(prebuilt) => Self::Prebuilt(prebuilt.into()),
            None if profile == "release" && is_primary => Self::Built,
            None => Self::None,
        }
    }
}

fn main() -> ExitCode {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rerun-if-env-changed={ARCHIVE_VARIABLE}");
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

/// Returns the path of the archive to embed, building it first if necessary. A binary without the
/// app gets an empty file, because `include_bytes!` always needs something to include.
fn archive() -> Result<PathBuf, String> {
    let variable = |name| env::var_os(name).ok_or(format!("Cargo didn't set {name}."));
    let output = PathBuf::from(variable("OUT_DIR")?).join("page.zip");
    // The app is part of this package, so building it runs this script again. Checking the target
    // keeps that nested build from starting yet another one.
    let has_binary =
        env::var_os("CARGO_FEATURE_PROGRAM").is_some() && variable("TARGET")? != WASM_TARGET;
    // Cargo sets this variable only while compiling the script, not while running it.
    let is_primary = option_env!("CARGO_PRIMARY_PACKAGE").is_some() && has_binary;
    let profile = variable("PROFILE")?;
    match AppSource::choose(env::var_os(ARCHIVE_VARIABLE), &profile.to_string_lossy(), is_primary) {
        AppSource::None => {
            fs::write(&output, "").map_err(|why| format!("{}: {why}", output.display()))?
        }
        AppSource::Prebuilt(file) => {
            println!("cargo::rerun-if-changed={}", file.display());
            return Ok(file);
        }
        AppSource::Built => {
            let root = PathBuf::from(variable("CARGO_MANIFEST_DIR")?);
            SOURCES.iter().for_each(|name| println!("cargo::rerun-if-changed={name}"));
            build(&root, &output)?;
        }
    }
    Ok(output)
}

/// Runs Cargo again to build the app and write it to `archive`. The nested build needs its own
/// target folder, because the Cargo process that's running this script has locked the usual one.
fn build(root: &Path, archive: &Path) -> Result<(), String> {
    if !has_wasm_target() {
        return Err(format!(
            "Building the app requires Rust's WebAssembly target. Install it with `rustup target \
             add {WASM_TARGET}` and try again."
        ));
    }
    let mut command = Command::new(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    // The variables that describe the binary's build would be wrong for the app's.
    for (name, _) in env::vars_os() {
        if is_outer_build_variable(&name.to_string_lossy()) {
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

/// Returns whether a variable describes the outer build and should be hidden from the nested one.
/// `RUSTC_WRAPPER` is kept so that a compiler cache, such as sccache, also speeds up the app's
/// build.
pub(crate) fn is_outer_build_variable(name: &str) -> bool {
    const PREFIXES: [&str; 6] =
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
    let has_prefix = PREFIXES.iter().any(|prefix| name.starts_with(prefix));
    (has_prefix || NAMES.contains(&name)) && name != "RUSTC_WRAPPER"
}

/// Returns whether Rust's WebAssembly target is installed. `rustc` prints the path of a target's
/// libraries even if they're missing, so we have to check that the path exists.
fn has_wasm_target() -> bool {
    let rustc = env::var_os("RUSTC").unwrap_or_else(|| "rustc".into());
    let mut command = Command::new(rustc);
    let output = command.args(["--print", "target-libdir", "--target", WASM_TARGET]).output();
    output.is_ok_and(|output| Path::new(String::from_utf8_lossy(&output.stdout).trim()).exists())
}
