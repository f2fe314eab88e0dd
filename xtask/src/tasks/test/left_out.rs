//! Finds tests that no step of either set runs.
//!
//! Cargo says nothing about a test in a target with `test = false`, or in a file that no module
//! declares. To find those, we follow the `mod` declarations from every target that a step runs,
//! and then look for tests in all the other files. `tally.rs` catches the tests that are compiled
//! but ignored.
//!
//! The source is read line by line rather than parsed, so `cfg` attributes aren't evaluated, and a
//! `mod name;` inside an inline module isn't followed.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use serde_json::{Value, json};
use test_support::folder::list_entries;

use super::step::{IGNORED_TESTS, Step};
use super::targets;
use crate::tools::Toolbox;

/// The folders that hold generated or downloaded files.
const SKIPPED_FOLDERS: [&str; 3] = ["dist", "node_modules", "target"];

/// The files below `root` that have tests but aren't part of any target that a step runs. The paths
/// are relative to `root`.
fn left_out_files(root: &Path, metadata: &Value) -> Vec<PathBuf> {
    let mut tested = BTreeSet::new();
    for package in metadata["packages"].as_array().unwrap() {
        for target in package["targets"].as_array().unwrap() {
            if is_run_by_a_set(package, target) {
                let file = Path::new(target["src_path"].as_str().unwrap());
                add_module(file, file.parent().unwrap(), &mut tested);
            }
        }
    }

    rust_files(root)
        .into_iter()
        .filter(|file| !tested.contains(&file.canonicalize().unwrap()) && has_tests(file))
        .map(|file| file.strip_prefix(root).unwrap().to_owned())
        .collect()
}

fn is_run_by_a_set(package: &Value, target: &Value) -> bool {
    let metadata = json!({ "packages": [{ "name": package["name"], "targets": [target] }] });
    let runs_only_ignored_tests = |step: Step| IGNORED_TESTS.iter().any(|tests| tests.step == step);

    let mut steps =
        targets::from_metadata(&metadata.to_string()).unwrap().into_iter().flat_map(|it| it.step);
    steps.any(|step| step.set().is_some() && !runs_only_ignored_tests(step))
}

/// Adds a module's file to `files`, along with those of its submodules, which are in `folder`.
fn add_module(file: &Path, folder: &Path, files: &mut BTreeSet<PathBuf>) {
    let Ok(text) = fs::read_to_string(file) else { return };
    files.insert(file.canonicalize().unwrap());

    let mut path_attribute = None;
    for line in text.lines() {
        if let Some(rest) = line.strip_prefix("#[path = \"") {
            path_attribute = rest.strip_suffix("\"]");
        }
        let Some(name) = declared_module(line) else { continue };

        if let Some(path) = path_attribute.take() {
            let child = file.with_file_name(path);
            add_module(&child, child.parent().unwrap(), files);
        } else {
            for child in [format!("{name}.rs"), format!("{name}/mod.rs")] {
                add_module(&folder.join(child), &folder.join(name), files);
            }
        }
    }
}

/// The name in a line such as `pub mod name;`.
fn declared_module(line: &str) -> Option<&str> {
    let (visibility, name) = line.strip_suffix(';')?.split_once("mod ")?;
    (visibility.is_empty() || visibility.starts_with("pub")).then_some(name)
}

/// Whether a file has an attribute such as `#[test]`, `#[tokio::test]`, or `#[wasm_bindgen_test]`.
fn has_tests(file: &Path) -> bool {
    let text = fs::read_to_string(file).unwrap();
    let attributes = text.lines().filter_map(|line| line.trim_start().strip_prefix("#["));
    let mut names = attributes.filter_map(|attribute| attribute.split([']', '(']).next());
    names.any(|name| name.rsplit([':', '_']).next() == Some("test"))
}

fn rust_files(folder: &Path) -> Vec<PathBuf> {
    let mut files = Vec::new();
    for path in list_entries(folder) {
        if path.is_dir() && !SKIPPED_FOLDERS.iter().any(|name| path.ends_with(name)) {
            files.extend(rust_files(&path));
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            files.push(path);
        }
    }
    files
}

#[test]
fn every_test_in_the_workspace_belongs_to_a_set() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap();
    let metadata = Toolbox::without_tools(root).cargo_metadata().unwrap();

    let files = left_out_files(root, &serde_json::from_str(&metadata).unwrap());

    assert!(
        files.is_empty(),
        "No step runs the tests in {files:#?}. Check that a module declares each file, and that its \
         target either doesn't say `test = false` or has a step in `targets.rs`."
    );
}

#[test]
fn tests_in_an_untested_target_or_an_undeclared_file_are_reported() {
    let folder = tempfile::tempdir().unwrap();
    let root = folder.path();
    let test = "#[test]\nfn works() {}\n";
    for (name, text) in [
        ("src/lib.rs", "mod inner;\n"),
        ("src/inner.rs", test),
        ("tests/main.rs", "#[path = \"../common.rs\"]\nmod common;\npub(crate) mod outer;\n"),
        ("tests/outer.rs", "mod nested;\n"),
        ("tests/outer/nested/mod.rs", test),
        ("tests/undeclared.rs", "#[tokio::test]\nasync fn works() {}\n"),
        ("common.rs", test),
    ] {
        let file = root.join(name);
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(file, text).unwrap();
    }

    let target = |kind: &str, file: &str, test: bool| {
        let file = root.join(file);
        json!({ "kind": [kind], "name": "sample", "test": test, "src_path": file.to_str() })
    };
    // The library has `test = false`, and no module declares `undeclared.rs`.
    let targets = [target("lib", "src/lib.rs", false), target("test", "tests/main.rs", true)];
    let metadata = json!({ "packages": [{ "name": "sample", "targets": targets }] });

    let files = left_out_files(root, &metadata);

    assert_eq!(files, ["src/inner.rs", "tests/undeclared.rs"].map(PathBuf::from));
}
