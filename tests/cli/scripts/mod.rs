//! Runs the repository's scripts on a simulated cluster, and tests the script runner itself.

mod course;
mod golden;
mod runner;

use std::fs;
use std::path::{Path, PathBuf};

use kvorum_script::Runner;
use test_support::folder::list_entries;

fn repository_path(relative: &str) -> PathBuf {
    Path::new(env!("REPOSITORY")).join(relative)
}

/// Lists a folder, and fails if anything in it lacks `extension`, since no test would pick that up.
fn list_files(folder: &str, extension: &str) -> Vec<PathBuf> {
    let files = list_entries(repository_path(folder));
    for file in &files {
        let has_extension = file.extension().is_some_and(|name| name == extension);
        assert!(file.is_file() && has_extension, "{} would never be run", file.display());
    }
    assert!(!files.is_empty(), "{folder} is empty");
    files
}

fn list_scripts(folder: &str) -> Vec<PathBuf> {
    list_files(folder, "kvorum")
}

fn file_stem(file: &Path) -> String {
    file.file_stem().and_then(|name| name.to_str()).expect("a file name").to_string()
}

/// Returns the names of the scripts in a folder, without their extension.
fn script_names(folder: &str) -> Vec<String> {
    list_scripts(folder).iter().map(|file| file_stem(file)).collect()
}

/// Runs a script, asserts that it passes, and returns its output.
fn run_passing_script(file: &Path) -> String {
    let script =
        fs::read_to_string(file).unwrap_or_else(|error| panic!("{}: {error}", file.display()));

    let mut runner = Runner::default();
    let result = runner.run_script(&script);
    let output = runner.take_story().join("\n") + "\n";

    assert_eq!(result, Ok(()), "{}\n{output}", file.display());
    output
}

/// The tests in `kvorum-cli` run the same scripts on real processes.
#[test]
fn the_scripts_for_real_clusters_also_pass_in_the_simulator() {
    for file in list_scripts("tests/data/real") {
        run_passing_script(&file);
    }
}
