//! Errors have one form, and their advice is safe to follow.

use std::net::TcpListener;

use super::{APP, SCRIPT};
use crate::folder::{Folder, assert_has, expect_status};

/// Runs a command that can't succeed, checks the form of its error, and returns the error.
fn error_of(folder: &Folder, arguments: &str) -> String {
    let (_, error) = folder.output(arguments, 2);
    assert!(error.starts_with("error: "), "{arguments}: {error}");
    assert_eq!(error.matches("error: ").count(), 1, "{arguments}: {error}");
    error
}

/// Occupies a port for as long as the returned listener lives.
fn busy_port() -> (TcpListener, u16) {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let port = listener.local_addr().expect("an address").port();
    (listener, port)
}

#[test]
fn every_command_reports_a_missing_file_in_the_same_way() {
    let folder = Folder::with(&[]);
    let (_listener, port) = busy_port();
    let load = format!("load 127.0.0.1:{port}");

    for command in [
        "dump",
        "export csv",
        "export page",
        "grade",
        "import",
        &load,
        "open --port 0",
        "replay",
        "run",
        "run --json",
        "swarm --program",
        "test",
        "trace",
    ] {
        let error = error_of(&folder, &format!("{command} missing.js"));
        assert!(error.starts_with("error: missing.js: "), "{command}: {error}");
    }
}

#[test]
fn the_advice_for_a_busy_port_keeps_every_other_argument() {
    let folder = Folder::with(&[APP, ("story", SCRIPT)]);
    let (_listener, port) = busy_port();

    for template in [
        "--data my-store --port PORT --page . --no-open",
        "--data my-store --listen 127.0.0.1:PORT --port 0 --page .",
        "class --data week-3 --listen 127.0.0.1:PORT --page .",
        "class --data week-3 --listen 127.0.0.1:0 --port PORT --page .",
        "open story --port PORT --page .",
        #[cfg(unix)]
        "etcd 5 --data cluster --fast --port PORT --page .",
        #[cfg(unix)]
        "nodes --data cluster --port PORT --page . -- cat --port 7",
    ] {
        let mut command = folder.command(&template.replace("PORT", &port.to_string()));
        let (_, error) = expect_status(command.env("ETCD", "./etcd").output().unwrap(), 2);
        assert!(error.trim_end().ends_with(&template.replace("PORT", "8090")), "{error}");
    }
}

#[test]
fn the_advice_for_a_busy_port_does_not_reveal_a_password() {
    let folder = Folder::with(&[APP]);
    let (_listener, port) = busy_port();

    for login in ["--user root:secret", "--user=root:secret"] {
        let command = format!("etcd --endpoints 127.0.0.1:{port} {login} --port={port} --page .");
        let error = error_of(&folder, &command);
        assert_has(&error, &["--user root:PASSWORD --port 8090"]);
        assert!(!error.contains("secret"), "{error}");
    }
}

#[test]
fn a_common_mistake_says_what_to_type_instead() {
    let folder = Folder::with(&[("notes.txt", "notes"), ("s.kvorum", SCRIPT), ("shop/lock", "")]);

    for (arguments, advice) in [
        ("--data notes.txt", "`--data my-store`"),
        ("class --data notes.txt", "`--data my-store`"),
        ("nodes cat --data notes.txt", "`--data my-store`"),
        ("set a 1", "curl \"http://localhost:8080/set?key=a&value=1\""),
        ("get a&b", "/get?key=a%26b\""),
        ("--port 9000 set a 1", "http://localhost:9000/set?key=a&value=1\""),
        ("delete a --port=9000", "http://localhost:9000/delete?key=a\""),
        ("--listen 127.0.0.1:9000 get a", "http://127.0.0.1:9000/get?key=a\""),
        ("cas a 1 2", "/set?key=a&expected=1&value=2\""),
        ("backup shop", "`kvorum dump FOLDER --output FILE`"),
        ("restore notes.txt", "`kvorum load URL FILE`"),
        ("serve", "`kvorum`"),
        ("serve --data shop", "`kvorum --data shop`"),
        ("--data shop start", "`kvorum --data shop`"),
        ("s.kvorum", "`kvorum run s.kvorum`"),
        ("shop --port 9000", "`kvorum --port 9000 --data shop`"),
        ("explain 1 2 / 1 / 1", "`kvorum explain '1 2 / 1 / 1'`"),
        ("explain --json - / 1", "`kvorum explain '- / 1' --json`"),
        ("--port 9000 open s.kvorum", "`kvorum open --port 9000 s.kvorum`"),
        ("--port 9000 dump shop", "`kvorum dump --help`"),
        ("swram", "'swarm'"),
    ] {
        assert_has(&error_of(&folder, arguments), &[advice]);
    }
}

#[test]
fn a_flag_without_its_file_name_does_not_take_the_next_word() {
    let folder = Folder::with(&[("raft.js", "({})")]);

    for arguments in [
        "test raft.js --junit",
        "test raft.js --junit --json",
        "test --junit raft.js",
        #[cfg(unix)]
        "test --junit sh node.sh",
        #[cfg(unix)]
        "test --save sh node.sh",
    ] {
        assert_has(&error_of(&folder, arguments), &["needs a file name"]);
        assert_eq!(folder.names(), ["raft.js"]);
    }
}
