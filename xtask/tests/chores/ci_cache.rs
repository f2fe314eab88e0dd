//! `.ci/cached`, on a small package with the real git and cargo.

use std::fs;
use std::process::Command;

use tempfile::TempDir;

/// A folder with a repository called `first`, and the cache.
struct Machine(TempDir);

impl Machine {
    fn new() -> Self {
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
        let output = machine.passes(
            "cd first; chmod +x .ci/cached; git init; git add .
             git -c user.name=A -c user.email=a@example.org commit -m First; .ci/cached cargo run",
        );
        assert!(output.contains("Compiling app") && output.contains("says one"), "{output}");
        machine
    }

    /// Runs a script, and returns its output.
    #[track_caller]
    fn passes(&self, script: &str) -> String {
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
fn another_clone_compiles_only_after_a_change() {
    let machine = Machine::new();
    let output = machine.passes("git clone first second; second/.ci/cached cargo run");
    assert!(!output.contains("Compiling") && output.contains("says one"), "{output}");
    let edit = "cd second; sed -i s/one/two/ src/word.rs; touch -d 2001-01-01 src/word.rs";
    assert!(machine.passes(&format!("{edit}; .ci/cached cargo run")).contains("says two"));
    assert!(machine.passes("first/.ci/cached cargo run").contains("says one"));
}

#[test]
fn no_file_that_git_lacks_reaches_a_run() {
    let machine = Machine::new();
    machine.passes("first/.ci/cached sh -c 'touch left $CARGO_BUILD_BUILD_DIR/tmp/left'");
    machine
        .passes("first/.ci/cached test ! -e left -a ! -e target/debug -a ! -e ../build/tmp/left");
    let output = machine.passes(
        "cd first; git rm --cached src/word.rs
         git -c user.name=A -c user.email=a@example.org commit -m Second; ! .ci/cached cargo run",
    );
    assert!(output.contains("file not found for module `word`"), "{output}");
}

#[test]
fn a_cache_above_its_limit_starts_over() {
    let output = Machine::new().passes("KVORUM_CACHE_MEGABYTES=0 first/.ci/cached cargo run");
    assert!(output.contains("Compiling app"), "{output}");
}
