//! Locates the executables, the built app, and the folder for the tests' output.

use std::ffi::OsString;
use std::path::PathBuf;
use std::{env, fs};

/// Returns the path in the environment variable `variable`, and panics if it isn't set.
pub fn path_from_env(variable: &str) -> OsString {
    env::var_os(variable)
        .unwrap_or_else(|| panic!("set {variable}, or run `cargo xtask test extended`"))
}

/// Returns the folder that contains the release build of the app.
pub fn app_folder() -> String {
    let folder = PathBuf::from(path_from_env("KVORUM_DIST"));
    assert!(folder.join("index.html").exists(), "no page in {}", folder.display());
    folder.display().to_string()
}

/// Returns the folder where Cargo puts binaries. It can't be derived from the test's own path,
/// which differs between versions of Cargo.
pub fn binaries_folder() -> PathBuf {
    path_from_env("KVORUM_PROGRAMS").into()
}

/// Returns the path for an output file, which is kept for inspection after the tests.
pub fn output_path(name: &str) -> PathBuf {
    let folder = binaries_folder().with_file_name("tmp");
    fs::create_dir_all(&folder).expect("a folder beside cargo's");
    folder.join(name)
}
