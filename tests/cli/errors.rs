//! A command that can't be carried out exits with status 2 and says why.

use std::fs;
use std::net::TcpListener;
use std::path::Path;

use expect_test::expect;

use crate::scratch::{STUB_APP, run_isolated, write_file};

/// Asserts that the command exits with status 2, and returns its output.
#[track_caller]
fn error_of(arguments: &[&str]) -> String {
    let (status, output) = run_isolated(arguments);
    assert_eq!(status, Some(2), "{arguments:?}: {output}");
    output
}

#[track_caller]
fn assert_fails_with(arguments: &[&str], message: &str) {
    let error = error_of(arguments);
    assert!(error.contains(message), "{arguments:?}: {error}");
}

#[test]
fn a_port_that_is_in_use_is_reported() {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let port = listener.local_addr().expect("a local address").port().to_string();
    let address = format!("127.0.0.1:{port}");

    assert_fails_with(
        &["--no-open", "--page", STUB_APP, "--port", &port],
        "in use by another program",
    );
    assert_fails_with(
        &["class", "--page", STUB_APP, "--listen", &address],
        "--listen 127.0.0.1:8090",
    );
}

#[test]
fn an_app_folder_without_an_index_page_is_reported() {
    let empty = Path::new(env!("CARGO_TARGET_TMPDIR")).join("nothing");
    fs::create_dir_all(&empty).expect("the temporary folder is writable");
    let empty = empty.display().to_string();

    let serve = ["--no-open", "--port", "0", "--page", &empty];
    assert_fails_with(&serve, "the app's index.html");
    assert_fails_with(&serve, "or leave out --page.");
    assert_fails_with(
        &["etcd", "--no-open", "--port", "0", "--page", &empty],
        "the app's index.html",
    );
}

#[test]
fn a_missing_etcd_binary_is_reported_with_its_path() {
    // `run_isolated` sets `ETCD` to this path.
    assert_fails_with(&["etcd", "--no-open", "--port", "0", "--page", STUB_APP], "/nowhere/etcd");
}

#[test]
fn an_unwritable_output_path_is_reported() {
    // Not even root can write to a path inside a regular file.
    let script = write_file("short.kvorum", "cluster 3 seed 1\n");
    let path = format!("{script}/below");

    assert_fails_with(&["run", &script, "--save", &path], "Choose another file for --save");
    assert_fails_with(
        &["export", "csv", &script, "--into", &path],
        "Choose another folder for --into",
    );
    assert_fails_with(&["--no-open", "--port", "0", "--data", &path], "below can't be written");
    assert_fails_with(
        &["class", "--listen", "127.0.0.1:0", "--data", &path],
        "below can't be written",
    );
}

#[test]
fn an_unknown_subcommand_is_rejected() {
    assert_fails_with(&["launch"], "unrecognized subcommand");
}

#[test]
fn a_missing_input_file_is_reported_with_its_path() {
    assert_fails_with(&["run", "no/such/file"], "no/such/file");
    assert_fails_with(&["trace", "no/such/file"], "no/such/file");
    assert_fails_with(&["swarm", "--program", "no/such/file.js"], "no/such/file.js: can't be read");
}

#[test]
fn an_input_file_without_content_is_rejected() {
    write_file("comment.kvorum", "# kill n1\n\n");
    write_file("empty.js", "\n");

    expect![[r#"
        0 passed, 1 failed
        error: comment.kvorum: this script has no commands
    "#]]
    .assert_eq(&error_of(&["run", "comment.kvorum"]));
    expect![[r#"
        error: empty.js: this script has no commands
    "#]]
    .assert_eq(&error_of(&["trace", "empty.js"]));
    expect![[r#"
        error: empty.js: this file is empty
    "#]]
    .assert_eq(&error_of(&["swarm", "--program", "empty.js"]));
}

#[test]
fn invalid_seeds_are_rejected_with_an_example() {
    expect![[r#"
        error: `--seeds` takes a range such as 0..1000, not `many`
    "#]]
    .assert_eq(&error_of(&["swarm", "--seeds", "many"]));
}

#[test]
fn unknown_contradictory_or_unsupported_faults_are_rejected() {
    assert_fails_with(&["swarm", "--faults", "kil"], "`kil` is not a fault");
    expect![[r#"
        error: --faults includes both `kill` and `no-kill`. Remove one of them.
    "#]]
    .assert_eq(&error_of(&["swarm", "--faults", "kill,no-kill"]));
    expect![[r#"
        error: A simulated search doesn't support the `wipe` fault. It supports kill, tear, pause, timeout, partition, cut, fsync, cpu, clock, membership, transfer, snapshot, leader, disk, ask, demote, drop, delay, duplicate.
    "#]].assert_eq(&error_of(&["swarm", "--faults", "wipe"]));
}

/// A program with a syntax error on line 3.
const INVALID_PROGRAM: &str = "({\n  start(node) {\n    let a b;\n  },\n})\n";

#[test]
fn a_syntax_error_in_a_program_is_reported_with_its_line() {
    let program = write_file("wrong.js", INVALID_PROGRAM);
    assert_fails_with(&["swarm", "--program", &program], "wrong.js: line 3: ");

    // A script isn't valid JavaScript either.
    let script = write_file("not-js.kvorum", "cluster 3 seed 1\n");
    assert_fails_with(&["run", "--program", &script, &script], "not-js.kvorum: line 1: ");
}

#[test]
fn rule_off_cannot_be_combined_with_a_program() {
    let program = write_file("with-rule-off.js", INVALID_PROGRAM);

    assert_fails_with(
        &["swarm", "--program", &program, "--rule-off", "no-op"],
        "cannot be used with",
    );
}

#[cfg(unix)]
#[test]
fn piped_input_is_rejected_as_soon_as_it_exceeds_the_size_limit() {
    use std::io::Write;
    use std::process::Stdio;

    use crate::binary;
    use crate::scratch::isolated_command;

    for (command, limit_mb, message) in [
        ("run", 126, "the limit is 126 MiB"),
        ("grade", 64, "it is too large"),
        ("import", 512, "The logs total over 512 MiB"),
    ] {
        let mut command = isolated_command(&[command, "/dev/stdin"]);
        let command = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = command.spawn().expect("it starts");
        let mut pipe = child.stdin.take().expect("its input");

        // Offer more than the limit. Writes start to fail once Kvorum stops reading.
        let megabyte = vec![b'\n'; 1 << 20];
        let written_mb =
            (0..limit_mb + 8).take_while(|_| pipe.write_all(&megabyte).is_ok()).count();
        drop(pipe);

        let (status, output) = binary::status_and_text(&child.wait_with_output().expect("it ends"));
        assert_eq!(written_mb, limit_mb, "{output}");
        assert_eq!(status, Some(2), "{output}");
        assert!(output.contains(message), "{output}");
    }
}
