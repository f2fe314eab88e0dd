//! `.ci/cached`, on a small package with the real git and cargo.

use std::fs;
use std::process::Command;

use tempfile::TempDir;

/// A folder with the cache and a repository called `first`, whose program prints `says one`.
struct Machine(TempDir);

impl Machine {
    /// Creates the repository, and builds it once to fill the cache.
    fn with_warm_cache() -> Self {
        let folder = tempfile::tempdir().expect("a folder");
        for (name, text) in [
            (".ci/cached", include_str!("../../../.ci/cached")),
            (".gitignore", "/target"),
            ("Cargo.toml", "[package]\nname = 'app'\nedition = '2024'\n[workspace]"),
            ("src/main.rs", "mod word; fn main() { println!(\"says {}\", word::WORD) }"),
            ("src/word.rs", "pub const WORD: &str = \"one\";"),
        ] {
            let file = folder.path().join("first").join(name);
            fs::create_dir_all(file.parent().expect("its folder")).expect("a folder");
            fs::write(file, text).expect("a file");
        }

        let machine = Self(folder);
        let output = machine.run_successfully(
            "cd first; chmod +x .ci/cached; git init; git add .
             git -c user.name=A -c user.email=a@example.org commit -m First; .ci/cached cargo run",
        );
        assert!(output.contains("Compiling app") && output.contains("says one"), "{output}");
        machine
    }

    /// Runs a shell script, asserts that it succeeds, and returns its output.
    #[track_caller]
    fn run_successfully(&self, script: &str) -> String {
        let mut shell = Command::new("sh");
        shell.args(["-ec", &format!("exec 2>&1; {script}")]).current_dir(&self.0);
        shell.env("XDG_CACHE_HOME", self.0.path()).env("GIT_CONFIG_GLOBAL", "/dev/null");
        shell.env_remove("GIT_DIR").env_remove("GIT_INDEX_FILE").env("CARGO_TERM_COLOR", "never");

        let output = shell.output().expect("a shell");
        let text = String::from_utf8_lossy(&output.stdout).into_owned();
        assert!(output.status.success(), "{text}");
        text
    }
}

#[test]
fn another_clone_reuses_the_cache_until_a_source_changes() {
    let machine = Machine::with_warm_cache();

    let output = machine.run_successfully("git clone first second; second/.ci/cached cargo run");
    assert!(!output.contains("Compiling") && output.contains("says one"), "{output}");

    // An edit is noticed even if the file's modification time is older than the cache.
    let edit = "cd second; sed -i s/one/two/ src/word.rs; touch -d 2001-01-01 src/word.rs";
    let output = machine.run_successfully(&format!("{edit}; .ci/cached cargo run"));
    assert!(output.contains("says two"), "{output}");

    // The first clone still runs its own code.
    let output = machine.run_successfully("first/.ci/cached cargo run");
    assert!(output.contains("says one"), "{output}");
}

#[test]
fn a_run_sees_neither_leftovers_nor_untracked_files() {
    let machine = Machine::with_warm_cache();

    // The files that one run leaves behind are gone in the next.
    machine.run_successfully("first/.ci/cached sh -c 'touch left $CARGO_BUILD_BUILD_DIR/tmp/left'");
    machine.run_successfully(
        "first/.ci/cached test ! -e left -a ! -e target/debug -a ! -e ../build/tmp/left",
    );

    // The build fails once Git stops tracking a source file, although it's still on disk.
    let output = machine.run_successfully(
        "cd first; git rm --cached src/word.rs
         git -c user.name=A -c user.email=a@example.org commit -m Second; ! .ci/cached cargo run",
    );
    assert!(output.contains("file not found for module `word`"), "{output}");
}

#[test]
fn a_cache_over_its_size_limit_is_discarded() {
    let machine = Machine::with_warm_cache();

    let output = machine.run_successfully("KVORUM_CACHE_MEGABYTES=0 first/.ci/cached cargo run");

    assert!(output.contains("Compiling app"), "{output}");
}
