//! A slip in a command gets the advice that mends it.

use std::net::TcpListener;
use std::{fs, io};

use super::{Folder, RAFT, assert_has, expect_status};

const LOG: &str = concat!(
    r#"{"level":"info","ts":"2025-03-01T10:05:00.900Z","logger":"raft","#,
    r#""msg":"8e9e05c52164694d became leader at term 2"}"#
);

#[test]
fn a_slip_names_the_right_flag_or_command() {
    let folder = Folder::with(&[
        ("raft.js", RAFT),
        ("etcd.log", LOG),
        ("journal", LOG),
        ("own.txt", "the first node is in charge"),
        ("a.kvorum", "cluster 3"),
        ("a.trace", include_str!("../../observed/two_leaders.trace")),
    ]);
    fs::create_dir(folder.0.path().join("src")).unwrap();
    let lab = include_str!("../../labs/fixed-leader/raft/raft.go");
    fs::write(folder.0.path().join("src/raft.go"), lab).unwrap();
    for (line, advice) in [
        ("test raft.js --run 5", "Did you mean `--runs`?"),
        ("test raft.js --timelimit=5", "Did you mean `--time-limit`?"),
        ("test raft.js -runs 5", "Did you mean `--runs`?"),
        ("test src --part A --run 5", "Did you mean `--runs`?"),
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
        ("import src/", "`kvorum import src/*`"),
        ("import -", "/dev/stdin"),
    ] {
        let (report, error) = folder.output(line, 2);
        assert!(!error.contains("Node.js"), "{line}: {error}");
        assert_has(&(report + &error), &[advice]);
    }
}

#[test]
fn other_forms_than_a_dump_get_their_conversion() {
    let server = TcpListener::bind("127.0.0.1:0").unwrap();
    let load = format!("load http://{} data", server.local_addr().unwrap());
    let pair = r#"{"key":"YQ==","mod_revision":2,"value":"Yg=="}"#;
    for (text, advice) in [
        (r#"[{"key":"a","value":"b"}]"#, "jq -c '.[]'"),
        ("[\n  {\n", "jq -c '.[]'"),
        (&format!(r#"{{"header":{{}},"kvs":[{pair}]}}"#), "@base64d"),
        (&format!("{{\n\"kvs\": [\n{pair}]}}"), "@base64d"),
        (r#"{"kvs":[{"key":"YQ==","value":"Yg=="}]}"#, "@base64d"),
        (pair, "@base64d"),
        (pair, "UTF-8"),
        ("color\nblue\n", "-w json"),
        (r#"{"key":"a"}"#, "`value` is missing. Nothing was loaded."),
    ] {
        assert_has(&Folder::with(&[("data", text)]).output(&load, 2).1, &[advice]);
    }
}

#[test]
fn a_reader_that_has_left_is_no_error() {
    for shell in ["bash", "elvish", "fish", "powershell", "zsh"] {
        let (folder, (reader, writer)) = (Folder::with(&[]), io::pipe().unwrap());
        drop(reader);
        let output = folder.command(&format!("completions {shell}")).stdout(writer).output();
        assert_eq!(expect_status(output.unwrap(), 0).1, "");
    }
}
