//! Finds tests that no step of `cargo xtask test` would run. Cargo says nothing about a file that
//! no module declares, and an ignored test runs only if a step asks for it.

use std::fs;
use std::path::{Path, PathBuf};

use test_support::folder::list_entries;

use crate::files::path;

/// The folders that hold generated or downloaded files.
const SKIPPED_FOLDERS: [&str; 3] = ["dist", "node_modules", "target"];

/// The folders whose ignored tests are run by a step in `xtask/src/tasks/test`.
const FOLDERS_WITH_IGNORED_TESTS: [&str; 7] = [
    "crates/cli/tests/server",
    "crates/import",
    "crates/js/tests/programs/raft",
    "crates/lab",
    "tests/cli",
    "tests/e2e",
    "tests/store",
];

/// The tests that Cargo finds by themselves, other than in `lib.rs` and `main.rs`.
const SINGLE_FILE_TARGETS: [&str; 1] = ["crates/lab/tests/purity.rs"];

fn rust_files(folder: &Path) -> Vec<PathBuf> {
    let mut files = Vec::new();
    for entry in list_entries(folder) {
        if entry.is_dir() && !SKIPPED_FOLDERS.iter().any(|name| entry.ends_with(name)) {
            files.extend(rust_files(&entry));
        } else if entry.extension().is_some_and(|extension| extension == "rs") {
            files.push(entry);
        }
    }
    files
}

/// The names of a file's attributes, such as `ignore` or `tokio::test`.
fn attributes(file: &Path) -> Vec<String> {
    let text = fs::read_to_string(file).expect("a source file");
    let attributes = text.lines().filter_map(|line| line.trim_start().strip_prefix("#["));
    attributes.filter_map(|it| it.split([']', '(', ' ']).next()).map(str::to_owned).collect()
}

fn has_tests(file: &Path) -> bool {
    attributes(file).iter().any(|name| name.rsplit([':', '_']).next() == Some("test"))
}

/// Whether `file` is a crate's root, or a chain of `mod` declarations leads to it from one.
fn is_compiled(file: &Path) -> bool {
    if ["lib.rs", "main.rs"].iter().chain(&SINGLE_FILE_TARGETS).any(|name| file.ends_with(name)) {
        return true;
    }

    let module = if file.ends_with("mod.rs") { file.parent().expect("a folder") } else { file };
    let declaration = format!("mod {};", module.file_stem().expect("a name").display());
    let declares_it = |parent: &Path| {
        let text = fs::read_to_string(parent).unwrap_or_default();
        text.lines().any(|line| line.ends_with(&declaration) && !line.starts_with("//"))
    };

    let folder = module.parent().expect("a folder");
    let parents = ["mod.rs", "lib.rs", "main.rs"].map(|name| folder.join(name));
    parents
        .iter()
        .chain([&folder.with_extension("rs")])
        .any(|it| declares_it(it) && is_compiled(it))
}

fn undeclared_test_files(root: &Path) -> Vec<PathBuf> {
    rust_files(root).into_iter().filter(|file| has_tests(file) && !is_compiled(file)).collect()
}

#[test]
fn every_file_with_tests_is_declared_by_a_module() {
    let files = undeclared_test_files(&path(""));

    assert!(files.is_empty(), "Add a `mod` declaration for each of {files:#?}");
}

#[test]
fn a_test_below_an_undeclared_module_is_reported() {
    let folder = tempfile::tempdir().unwrap();
    let test = "#[tokio::test]\nasync fn works() {}\n";
    for (name, text) in [
        ("main.rs", "pub(crate) mod outer;\n"),
        ("outer.rs", "mod nested;\n"),
        ("outer/nested/mod.rs", test),
        ("forgotten/mod.rs", "mod inner;\n"),
        ("forgotten/inner.rs", test),
    ] {
        let file = folder.path().join(name);
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(file, text).unwrap();
    }

    assert_eq!(undeclared_test_files(folder.path()), [folder.path().join("forgotten/inner.rs")]);
}

#[test]
fn tests_are_ignored_only_where_a_step_runs_them() {
    for file in rust_files(&path("")) {
        let has_step = FOLDERS_WITH_IGNORED_TESTS.iter().any(|it| file.starts_with(path(it)));

        assert!(
            has_step || !attributes(&file).iter().any(|name| name == "ignore"),
            "No step runs the ignored tests in {}. Add one, and list the folder here.",
            file.display()
        );
    }
}

/// Whether a manifest tells Cargo not to run the unit tests of its library.
fn skips_library_tests(manifest: &Path) -> bool {
    let text = fs::read_to_string(manifest).unwrap_or_default();
    let library = text.lines().skip_while(|line| *line != "[lib]");
    library.take_while(|line| !line.is_empty()).any(|line| line == "test = false")
}

#[test]
fn a_library_whose_tests_are_switched_off_has_none() {
    let packages = ["crates", "tests/support"].map(|folder| list_entries(path(folder))).concat();
    let sources: Vec<_> = packages
        .iter()
        .filter(|package| skips_library_tests(&package.join("Cargo.toml")))
        .map(|package| package.join("src"))
        .filter(|folder| folder.is_dir())
        .collect();
    assert!(sources.contains(&path("crates/js/src")), "{sources:?}");

    for file in sources.iter().flat_map(|folder| rust_files(folder)) {
        assert!(!has_tests(&file), "Remove `test = false` from the package of {}.", file.display());
    }
}
