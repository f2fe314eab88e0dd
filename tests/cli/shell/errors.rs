//! Errors have one form, and their advice is safe to follow.

use std::net::TcpListener;

use expect_test::expect;

use super::{APP, SCRIPT};
use crate::folder::{Folder, assert_contains_all, assert_status};

/// Runs a command that can't succeed, checks the form of its error, and returns the error.
fn error_of(folder: &Folder, arguments: &str) -> String {
    let (_, error) = folder.stdout_and_stderr(arguments, 2);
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
    let folder = Folder::with_files(&[]);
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
    let folder = Folder::with_files(&[APP, ("story", SCRIPT)]);
    let (_listener, port) = busy_port();

    for template in [
        "--data my-store --port PORT --page . --no-open",
        "--data my-store --listen 127.0.0.1:PORT --port 0 --page .",
        "--in-memory --listen https://127.0.0.1:PORT --port 0 --page .",
        "class --data week-3 --listen 127.0.0.1:PORT --page .",
        "class --data week-3 --listen 127.0.0.1:0 --port PORT --page .",
        "open story --port PORT --page .",
        #[cfg(unix)]
        "etcd 5 --data cluster --fast --port PORT --page .",
        #[cfg(unix)]
        "nodes --data cluster --port PORT --page . -- cat --port 7",
    ] {
        let mut command = folder.command(&template.replace("PORT", &port.to_string()));
        let (_, error) = assert_status(command.env("ETCD", "./etcd").output().unwrap(), 2);

        // The error ends with the same command on another port.
        assert!(error.trim_end().ends_with(&template.replace("PORT", "8090")), "{error}");
    }
}

#[test]
fn the_advice_for_a_busy_port_does_not_reveal_a_password() {
    let folder = Folder::with_files(&[APP]);
    let (_listener, port) = busy_port();

    for login in ["--user root:secret", "--user=root:secret"] {
        let command = format!("etcd --endpoints 127.0.0.1:{port} {login} --port={port} --page .");
        let error = error_of(&folder, &command);
        assert_contains_all(&error, &["--user root:PASSWORD --port 8090"]);
        assert!(!error.contains("secret"), "{error}");
    }
}

fn folder_with_user_files() -> Folder {
    Folder::with_files(&[("notes.txt", "notes"), ("s.kvorum", SCRIPT), ("shop/lock", "")])
}

#[test]
fn a_file_given_as_the_data_folder_gets_an_example_of_a_folder() {
    let folder = folder_with_user_files();

    for arguments in ["--data notes.txt", "class --data notes.txt", "nodes cat --data notes.txt"] {
        assert_contains_all(&error_of(&folder, arguments), &["`--data my-store`"]);
    }
}

#[test]
fn a_store_operation_typed_as_a_command_gets_the_equivalent_curl_command() {
    let folder = folder_with_user_files();

    expect![[r#"
        error: `set` isn't a command, because you read and write keys over HTTP. While Kvorum is running, send a request such as `curl "http://localhost:8080/set?key=a&value=1"`. For all the routes, see docs/reference/http.md.
    "#]].assert_eq(&error_of(&folder, "set a 1"));
    expect![[r#"
        error: `get` isn't a command, because you read and write keys over HTTP. While Kvorum is running, send a request such as `curl "http://localhost:8080/get?key=a%26b"`. For all the routes, see docs/reference/http.md.
    "#]].assert_eq(&error_of(&folder, "get a&b"));
    expect![[r#"
        error: `cas` isn't a command, because you read and write keys over HTTP. While Kvorum is running, send a request such as `curl "http://localhost:8080/set?key=a&expected=1&value=2"`. For all the routes, see docs/reference/http.md.
    "#]].assert_eq(&error_of(&folder, "cas a 1 2"));
}

#[test]
fn the_suggested_curl_command_uses_the_given_address() {
    let folder = folder_with_user_files();

    expect![[r#"
        error: `set` isn't a command, because you read and write keys over HTTP. While Kvorum is running, send a request such as `curl "http://localhost:9000/set?key=a&value=1"`. For all the routes, see docs/reference/http.md.
    "#]].assert_eq(&error_of(&folder, "--port 9000 set a 1"));
    expect![[r#"
        error: `delete` isn't a command, because you read and write keys over HTTP. While Kvorum is running, send a request such as `curl "http://localhost:9000/delete?key=a"`. For all the routes, see docs/reference/http.md.
    "#]].assert_eq(&error_of(&folder, "delete a --port=9000"));
    expect![[r#"
        error: `get` isn't a command, because you read and write keys over HTTP. While Kvorum is running, send a request such as `curl "http://127.0.0.1:9000/get?key=a"`. For all the routes, see docs/reference/http.md.
    "#]].assert_eq(&error_of(&folder, "--listen 127.0.0.1:9000 get a"));
    expect![[r#"
        error: `set` isn't a command, because you read and write keys over HTTP. While Kvorum is running, send a request such as `curl -X POST "http://127.0.0.1:9000/set?key=a&value=1"`. For all the routes, see docs/reference/http.md.
    "#]].assert_eq(&error_of(&folder, "--listen 127.0.0.1:9000 set a 1"));
}

#[test]
fn a_guessed_command_name_gets_the_real_command() {
    let folder = folder_with_user_files();

    expect![[r#"
        error: `backup` isn't a command. Use `kvorum dump FOLDER --output FILE` to back up a store, and `kvorum load NEW_FOLDER FILE` to restore it. For the steps, see docs/store.md#back-up-and-restore.
    "#]].assert_eq(&error_of(&folder, "backup shop"));
    expect![[r#"
        error: `restore` isn't a command. Use `kvorum dump FOLDER --output FILE` to back up a store, and `kvorum load NEW_FOLDER FILE` to restore it. For the steps, see docs/store.md#back-up-and-restore.
    "#]].assert_eq(&error_of(&folder, "restore notes.txt"));
    expect![[r#"
        error: You don't need a command to start the server. Run `kvorum` instead.
    "#]]
    .assert_eq(&error_of(&folder, "serve"));
    expect![[r#"
        error: You don't need a command to start the server. Run `kvorum --data shop` instead.
    "#]]
    .assert_eq(&error_of(&folder, "serve --data shop"));
    expect![[r#"
        error: You don't need a command to start the server. Run `kvorum --data shop` instead.
    "#]]
    .assert_eq(&error_of(&folder, "--data shop start"));
}

#[test]
fn a_path_without_a_command_gets_the_command_that_opens_it() {
    let folder = folder_with_user_files();

    expect![[r#"
        error: s.kvorum: this looks like a script, so try `kvorum run s.kvorum` instead. To watch it in the app, run `kvorum open s.kvorum`.
    "#]].assert_eq(&error_of(&folder, "s.kvorum"));
    expect![[r#"
        error: shop is a data folder. To serve it, run `kvorum --port 9000 --data shop`.
    "#]]
    .assert_eq(&error_of(&folder, "shop --port 9000"));
}

#[test]
fn unquoted_logs_get_the_quoted_explain_command() {
    let folder = folder_with_user_files();

    expect![[r#"
        error: The logs must be a single quoted argument. Run `kvorum explain '1 2 / 1 / 1'` instead.
    "#]].assert_eq(&error_of(&folder, "explain 1 2 / 1 / 1"));
    expect![[r#"
        error: The logs must be a single quoted argument. Run `kvorum explain '- / 1' --json` instead.
    "#]].assert_eq(&error_of(&folder, "explain --json - / 1"));
}

#[test]
fn an_option_before_its_command_gets_a_correction() {
    let folder = folder_with_user_files();

    expect![[r#"
        error: Options go after the command. Run `kvorum open --port 9000 s.kvorum` instead.
    "#]]
    .assert_eq(&error_of(&folder, "--port 9000 open s.kvorum"));
    expect![[r#"
        error: Options go after the command. Run `kvorum dump --help` to see which ones it accepts.
    "#]]
    .assert_eq(&error_of(&folder, "--port 9000 dump shop"));
}

#[test]
fn a_misspelled_command_gets_the_closest_match() {
    let error = error_of(&folder_with_user_files(), "swram");

    assert_contains_all(&error, &["'swarm'"]);
}

#[test]
fn a_flag_without_its_file_name_does_not_take_the_next_word() {
    let folder = Folder::with_files(&[("raft.js", "({})")]);

    for arguments in [
        "test raft.js --junit",
        "test raft.js --junit --json",
        "test --junit raft.js",
        #[cfg(unix)]
        "test --junit sh node.sh",
        #[cfg(unix)]
        "test --save sh node.sh",
    ] {
        assert_contains_all(&error_of(&folder, arguments), &["needs a file name"]);
        assert_eq!(folder.file_names(), ["raft.js"]);
    }
}
