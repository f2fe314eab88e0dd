//! Where the tests find executables and the page, and where they write.

use std::ffi::OsString;
use std::path::PathBuf;
use std::{env, fs};

/// The executable that this environment variable names.
pub fn program(variable: &str) -> OsString {
    env::var_os(variable)
        .unwrap_or_else(|| panic!("set {variable}, or run `cargo xtask test extended`"))
}

/// The folder of the release page.
pub fn page() -> String {
    let folder = PathBuf::from(program("KVORUM_DIST"));
    assert!(folder.join("index.html").exists(), "no page in {}", folder.display());
    folder.display().to_string()
}

/// The folder in which cargo puts binaries. The path of a test says nothing about it: that differs
/// between versions of cargo.
pub fn programs() -> PathBuf {
    program("KVORUM_PROGRAMS").into()
}

/// The path of an output file that is kept for inspection after the tests.
pub fn output_path(name: &str) -> PathBuf {
    let folder = programs().with_file_name("tmp");
    fs::create_dir_all(&folder).expect("a folder beside cargo's");
    folder.join(name)
}
