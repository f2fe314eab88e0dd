//! The hints that help a user correct a mistaken command line.

use std::net::TcpListener;
use std::{fs, io};

use super::{Folder, RAFT, assert_contains_all, assert_status};

const LAB: &str = include_str!("../../labs/fixed-leader/raft/raft.go");
const GO_MOD: &str = include_str!("../../labs/fixed-leader/go.mod");
const LOG: &str = concat!(
    r#"{"level":"info","ts":"2025-03-01T10:05:00.900Z","logger":"raft","#,
    r#""msg":"8e9e05c52164694d became leader at term 2"}"#
);

#[test]
fn a_mistaken_command_line_suggests_the_right_flag_or_command() {
    let folder = Folder::with_files(&[
        ("raft.js", RAFT),
        ("etcd.log", LOG),
        ("journal", LOG),
        ("own.txt", "the first node is in charge"),
        ("a.kvorum", "cluster 3"),
        ("a.trace", include_str!("../../observed/two_leaders.trace")),
    ]);
    fs::create_dir(folder.0.path().join("src")).unwrap();
    fs::create_dir(folder.0.path().join("empty")).unwrap();
    fs::write(folder.0.path().join("src/raft.go"), LAB).unwrap();

    for (line, advice) in [
        // Misspelled flags.
        ("test raft.js --run 5", "Did you mean `--runs`?"),
        ("test raft.js --timelimit=5", "Did you mean `--time-limit`?"),
        ("test raft.js -runs 5", "Did you mean `--runs`?"),
        ("test src --part A --run 5", "Did you mean `--runs`?"),
        // Files that belong to another command.
        ("test etcd.log", "`kvorum import etcd.log`"),
        ("test ./journal etcd.log --runs 5", "`kvorum import ./journal etcd.log`"),
        ("test etcd.log a.kvorum raft.js", "`kvorum import etcd.log`"),
        ("test a.kvorum", "`kvorum run a.kvorum`"),
        ("test a.trace", "`kvorum replay a.trace`"),
        ("run raft.js", "`kvorum test raft.js`"),
        ("run etcd.log", "`kvorum import etcd.log`"),
        ("trace a.trace", "`kvorum replay a.trace`"),
        ("import raft.js", "`kvorum test raft.js`"),
        ("import raft.js a.kvorum", "`kvorum test raft.js`"),
        ("import raft.js own.txt", "--patterns"),
        ("import a.kvorum", "`kvorum run a.kvorum`"),
        // Nothing to read.
        ("import empty/", "didn't recognize any logs"),
        ("test empty/", "`kvorum test python3 raft.py`"),
        ("import -", "/dev/stdin"),
    ] {
        let (report, error) = folder.stdout_and_stderr(line, 2);
        assert!(!error.contains("Node.js"), "{line}: {error}");
        assert_contains_all(&(report + &error), &[advice]);
    }
}

#[test]
fn a_folder_of_logs_gets_an_import_command_that_works() {
    let folder = Folder::with_files(&[
        ("flat/n1.log", LOG),
        ("flat/journal", LOG),
        ("flat/notes.txt", "the first node is in charge"),
        ("nested/n1/etcd.log", LOG),
        ("nested/n2/etcd.log", LOG),
    ]);

    for (name, command) in [
        ("flat/", "import flat/journal flat/n1.log"),
        ("nested", "import nested/n1/etcd.log nested/n2/etcd.log"),
        ("nested/n1 nested/n2", "import nested/n1/etcd.log nested/n2/etcd.log"),
    ] {
        for wrong_command in ["test", "import"] {
            let error = folder.stdout_and_stderr(&format!("{wrong_command} {name}"), 2).1;
            assert_contains_all(&error, &[&format!("`kvorum {command}`")]);
        }

        // The suggested command succeeds.
        folder.stdout(command, 0);
    }
}

#[test]
fn many_logs_are_suggested_with_a_wildcard() {
    let names = Vec::from_iter((0..12).map(|number| format!("logs/n{number}.log")));
    let folder = Folder::with_files(&Vec::from_iter(names.iter().map(|name| (name.as_str(), LOG))));

    assert_contains_all(
        &folder.stdout_and_stderr("test logs", 2).1,
        &["`kvorum import logs/*.log`"],
    );

    // The wildcard widens to include a log without the extension.
    fs::write(folder.0.path().join("logs/journal"), LOG).unwrap();
    assert_contains_all(&folder.stdout_and_stderr("test logs", 2).1, &["`kvorum import logs/*`"]);
}

#[test]
fn importing_a_lab_suggests_testing_it() {
    let folder = Folder::with_files(&[("lab/go.mod", GO_MOD), ("lab/raft/raft.go", LAB)]);

    for (arguments, target) in [("lab/", "lab"), (".", "."), ("lab/go.mod lab/raft", "lab/raft")] {
        let error = folder.stdout_and_stderr(&format!("import {arguments}"), 2).1;
        assert_contains_all(&error, &[&format!("`kvorum test {target}`")]);
        assert!(!error.contains("kvorum import"), "{error}");
    }

    // If the lab also contains a log, both commands are suggested.
    fs::write(folder.0.path().join("lab/debug.log"), LOG).unwrap();
    let both = ["`kvorum test lab`", "`kvorum import lab/debug.log`"];
    assert_contains_all(&folder.stdout_and_stderr("import lab", 2).1, &both);
}

#[cfg(unix)]
#[test]
fn a_program_that_crashes_at_startup_is_not_blamed_for_lacking_ticks() {
    let folder = Folder::with_files(&[]);
    folder.add_executable("crash", "#!/bin/sh\necho missing library >&2\nexit 1");

    // `--runs` needs ticks, but the error reports the crash and suggests dropping the flag.
    assert_contains_all(
        &folder.stdout_and_stderr("test ./crash --runs 3", 2).1,
        &["exited", "without this flag"],
    );

    // Without the flag, the error quotes the program's stderr.
    assert_contains_all(&folder.stdout_and_stderr("test ./crash", 2).1, &["missing library"]);
}

#[test]
fn loading_a_file_that_is_not_a_dump_explains_how_to_convert_it() {
    // The file is rejected before any request is sent, so this never needs to respond.
    let server = TcpListener::bind("127.0.0.1:0").unwrap();
    let load = format!("load http://{} data", server.local_addr().unwrap());
    let pair = r#"{"key":"YQ==","mod_revision":2,"value":"Yg=="}"#;

    for (text, advice) in [
        // JSON arrays.
        (r#"[{"key":"a","value":"b"}]"#, "jq -c '.[]'"),
        ("[\n  {\n", "jq -c '.[]'"),
        // The output of `etcdctl get -w json`, which uses Base64.
        (&format!(r#"{{"header":{{}},"kvs":[{pair}]}}"#), "@base64d"),
        (&format!("{{\n\"kvs\": [\n{pair}]}}"), "@base64d"),
        (r#"{"kvs":[{"key":"YQ==","value":"Yg=="}]}"#, "@base64d"),
        (pair, "@base64d"),
        (pair, "UTF-8"),
        // The plain output of `etcdctl get`.
        ("color\nblue\n", "-w json"),
        // An incomplete record.
        (r#"{"key":"a"}"#, "`value` is missing. Nothing was loaded."),
    ] {
        assert_contains_all(
            &Folder::with_files(&[("data", text)]).stdout_and_stderr(&load, 2).1,
            &[advice],
        );
    }
}

#[test]
fn printing_completions_to_a_closed_pipe_is_not_an_error() {
    for shell in ["bash", "elvish", "fish", "powershell", "zsh"] {
        let folder = Folder::with_files(&[]);
        let (reader, writer) = io::pipe().unwrap();
        drop(reader);

        let output = folder.command(&format!("completions {shell}")).stdout(writer).output();
        let (_, stderr) = assert_status(output.unwrap(), 0);
        assert_eq!(stderr, "");
    }
}
