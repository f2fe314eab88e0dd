//! The errors for a lab that can't be tested, such as a compile error or a missing toolchain.

use std::fs;

use super::{BASELINE, Folder, RAFT, assert_contains_all, read_all_files};

fn lab_with_compile_error() -> Folder {
    Folder::with_lab("elections", &[("raft1/calls.go", "votes := 1", "votes := one")])
}

#[test]
#[ignore = "needs Go"]
fn a_compile_error_is_shown_with_its_position() {
    let (_, error) = lab_with_compile_error().variant_output("test .", BASELINE, 2);

    assert_contains_all(&error, &["\n./calls.go:19:11: undefined: one\n"]);
}

#[test]
#[ignore = "needs Go"]
fn a_mistaken_command_line_is_explained_instead_of_a_compile_error() {
    let folder = lab_with_compile_error();

    for (arguments, expected_error) in [
        ("test src/raftapi", "src/raftapi contains no Go code that Kvorum can run"),
        ("test . --part E", "expected A for elections"),
        ("test . 3B", "use --part 3B"),
        ("nodes scr --part A", "The folder scr doesn't exist."),
        ("test . --node-count 9", "--node-count below 3 or above 7"),
        ("test . --real-time", "--real-time only applies to programs that run as"),
        ("test python3 raft.py --part A", "--part only applies to a folder"),
    ] {
        let (_, error) = folder.variant_output(arguments, BASELINE, 2);
        assert_contains_all(&error, &[expected_error]);
    }
}

#[test]
#[ignore = "needs Go"]
fn a_wasm_file_that_kvorum_did_not_build_is_rejected() {
    let folder = Folder::with_files(&[]);

    // An empty module, a module with a truncated section, and a text file.
    for (bytes, expected_error) in [
        (&b"\0asm\x01\0\0\0"[..], "module wasn't built by Kvorum"),
        (b"\0asm\x01\0\0\0\x01\x7f\x01", "truncated or damaged"),
        (b"package raft", "isn't a WebAssembly module"),
    ] {
        fs::write(folder.0.path().join("other.wasm"), bytes).unwrap();

        let (_, error) = folder.variant_output("test other.wasm", BASELINE, 2);
        assert_contains_all(&error, &[expected_error]);
    }
}

#[test]
fn junit_does_not_overwrite_any_file_of_the_lab() {
    let folder = Folder::with_lab("fixed-leader", &[]);
    let root = folder.0.path();
    fs::hard_link(root.join("src").join(RAFT), root.join("link")).unwrap();
    fs::write(root.join("src/raft/raft_test.go"), "package raft").unwrap();
    let before = read_all_files(root);

    for file in ["src/raft/persister.go", "src/raft/raft_test.go", "src/go.mod", "link"] {
        let (_, error) =
            folder.variant_output(&format!("test src/raft --junit {file}"), BASELINE, 2);
        assert_contains_all(&error, &["won't be overwritten"]);
    }

    assert_eq!(read_all_files(root), before);
}

#[cfg(unix)]
#[test]
fn a_missing_or_outdated_go_toolchain_is_explained() {
    let folder = Folder::with_lab("elections", &[]);

    // The folder is the only directory on the PATH.
    let error = || {
        let output = folder
            .variant_command("test .", BASELINE)
            .env("PATH", folder.0.path())
            .output()
            .unwrap();
        super::assert_status(output, 2).1
    };

    assert_contains_all(&error(), &["needs Go 1.24 or later to build this folder, but found none"]);

    folder.add_executable("go", "#!/bin/sh\necho go1.22.5");
    assert_contains_all(&error(), &["but found go1.22.5"]);
}

#[test]
#[ignore = "needs Go"]
fn a_compile_error_gets_a_hint_only_if_it_involves_a_package_that_kvorum_replaces() {
    // Kvorum replaces `tester` and `labrpc`, so anything that a student adds to them is missing.
    for (name, is_replaced) in [
        ("tester.Trace", true),
        ("labrpc.Trace", true),
        ("new(tester.Persister).Trace", true),
        ("ownTrace", false),
    ] {
        let folder = Folder::with_lab("elections", &[]);
        let file = folder.0.path().join("src/raft1/raft.go");
        fs::write(file, folder.read("src/raft1/raft.go") + &format!("var _ = {name}\n")).unwrap();

        let (_, error) = folder.variant_output("test src", BASELINE, 2);
        assert!(error.contains("undefined") && error.contains("Trace"), "{error}");
        assert_eq!(error.contains("move it into your Raft package"), is_replaced, "{error}");
    }
}

#[cfg(unix)]
#[test]
fn an_outdated_go_downloads_a_newer_toolchain_unless_gotoolchain_is_local() {
    // A fake Go 1.22 whose download fails with the text in `MISTAKE`, if there is any.
    const OLD_GO: &str = r#"#!/bin/sh
case "$2 $GOTOOLCHAIN" in
  GOVERSION*) echo go1.22.5 ;;
  GOTOOLCHAIN*) echo "$GOTOOLCHAIN" ;;
  "GOROOT go1."*) [ -z "$MISTAKE" ] && echo "$PATH/new" || { echo "$MISTAKE" >&2; exit 1; } ;;
esac"#;

    let folder = Folder::with_lab("elections", &[]);
    fs::create_dir_all(folder.0.path().join("new/bin")).unwrap();
    folder.add_executable("go", OLD_GO);
    folder.add_executable("new/bin/go", "#!/bin/sh\necho the new one is asked to $1 >&2\nexit 1");

    for (setting, download_error, words) in [
        ("auto", "", "the new one is asked to build"),
        ("auto", "no network", "Go couldn't download go1.26.3 automatically: no network"),
        ("local", "", "Alternatively, set GOTOOLCHAIN=auto"),
    ] {
        let mut command = folder.variant_command("test src", download_error);
        let output = command.env("PATH", folder.0.path()).env("GOTOOLCHAIN", setting).output();

        let (_, error) = super::assert_status(output.unwrap(), 2);
        assert_contains_all(&error, &[words]);
    }
}
