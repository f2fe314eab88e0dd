//! Runs `kvorum` in Cargo's temporary folder. All tests share that folder and run in parallel, so
//! each one must choose its own file names.

use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};

use serde_json::Value;

use crate::binary;

const FOLDER: &str = env!("CARGO_TARGET_TMPDIR");

/// A folder for `--page`. The repository's `index.html` stands in for the app.
pub(crate) const STUB_APP: &str = env!("REPOSITORY");

/// Writes a file and returns its absolute path.
pub(crate) fn write_file(name: &str, text: &str) -> String {
    let path = Path::new(FOLDER).join(name);
    fs::write(&path, text).expect("the temporary folder is writable");
    path.display().to_string()
}

/// Runs `kvorum`, asserts that it exits with `status`, and returns stdout followed by stderr.
#[track_caller]
pub(crate) fn run_with_status(arguments: &[&str], status: i32) -> String {
    let (code, output) = binary::status_and_text(&binary::run_in(FOLDER, arguments));
    assert_eq!(code, Some(status), "{arguments:?}: {output}");
    output
}

/// Runs `kvorum` with `--json`, asserts that it exits with `status`, and parses the output.
#[track_caller]
pub(crate) fn json_with_status(arguments: &[&str], status: i32) -> Value {
    let output = run_with_status(&[arguments, &["--json"]].concat(), status);
    serde_json::from_str(&output).expect(&output)
}

/// Builds a `kvorum` command that has no input and can't find etcd, even if it's installed.
pub(crate) fn isolated_command(arguments: &[&str]) -> Command {
    let mut command = binary::command(arguments);
    command.current_dir(FOLDER).stdin(Stdio::null()).env("ETCD", "/nowhere/etcd");
    command
}

/// Runs an [`isolated_command`], and returns its exit status and its stdout followed by stderr.
pub(crate) fn run_isolated(arguments: &[&str]) -> (Option<i32>, String) {
    binary::status_and_text(&binary::output_of(&mut isolated_command(arguments)))
}
