//! `kvorum dump` and `kvorum load`.

use std::fs::{self, File};
use std::process::Stdio;

use serde_json::json;
use tempfile::tempdir;
use test_server::Server;

use crate::binary;

/// The output of a command that succeeds, or else its error.
fn kvorum(arguments: &[&str], input: impl Into<Stdio>) -> Result<String, String> {
    let output = binary::output_of(binary::command(arguments).stdin(input));
    let (status, stdout, stderr) = binary::status_and_streams(output);
    if status == Some(0) { Ok(stdout) } else { Err(stderr) }
}

fn dump(source: &str) -> Result<String, String> {
    kvorum(&["dump", source], Stdio::null()).map(unescaped)
}

/// Undoes the `\u` escapes that a dump uses on Windows.
fn unescaped(dump: String) -> String {
    if !cfg!(windows) {
        return dump;
    }
    let parse = |line| serde_json::from_str::<serde_json::Value>(line).expect("JSON");
    dump.lines().map(|line| format!("{}\n", parse(line))).collect()
}

#[test]
fn loaded_lines_come_out_of_the_server_and_its_folder() {
    let (folder, files) = (tempdir().unwrap(), tempdir().unwrap());
    let mut serve = binary::command(&[]);
    // The repository's `index.html` is enough of a page.
    serve.args([
        "--with-parent",
        "--no-open",
        "--port",
        "0",
        "--page",
        env!("CARGO_MANIFEST_DIR"),
        "--data",
    ]);
    let mut server = Server::start(serve.arg(folder.path()));
    let url = server.wait_for_line(|line| Some(line[line.find("http://")?..].to_owned()));
    let long = "x".repeat(60_000);
    let values = [long.as_str(); 6].into_iter().chain(["", "Київ ❤️", "a\r\n\"b\"\\\0", "& # ; {"]);
    let line =
        |(number, value)| format!("{}\n", json!({ "key": format!("k {number}"), "value": value }));
    let lines: String = values.enumerate().map(line).collect();
    let file = files.path().join("saved");
    let name = file.to_str().unwrap();

    fs::write(&file, format!("{lines}oops\n")).unwrap();
    let error = kvorum(&["load", &url, name], Stdio::null()).unwrap_err();
    assert!(error.contains("line 11") && error.contains("Nothing was loaded"), "{error}");
    assert_eq!(dump(&url).as_deref(), Ok(""));

    fs::write(&file, format!("\u{feff}{}", lines.replace('\n', "\r\n"))).unwrap();
    assert_eq!(
        kvorum(&["load", &url], File::open(&file).unwrap()).as_deref(),
        Ok("Loaded 10 keys.\n")
    );
    for source in [&url, folder.path().to_str().unwrap()] {
        assert!(dump(source).unwrap() == lines, "{source}");
    }
    assert!(
        dump(files.path().to_str().unwrap()).unwrap_err().contains("doesn't contain a cluster")
    );
}

#[test]
fn a_saved_run_with_a_base_is_dumped() {
    let run = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/recorded/base.kvorum");
    assert_eq!(dump(run).as_deref(), Ok("{\"key\":\"city\",\"value\":\"Rome\"}\n"));
}

#[test]
fn the_intact_keys_of_a_damaged_folder_are_salvaged() {
    let folder = tempdir().unwrap();
    let (name, file) = (folder.path().to_str().unwrap(), folder.path().join("run.journal"));
    let salvage = ["dump", "--salvage", name];
    assert!(kvorum(&salvage, Stdio::null()).unwrap_err().contains("doesn't contain a cluster"));
    let journal = include_str!("../recorded/journals/0.3.0-small.journal");
    fs::write(&file, journal).unwrap();
    let whole = dump(name).unwrap();
    assert_eq!(kvorum(&salvage, Stdio::null()).map(unescaped).as_ref(), Ok(&whole));

    fs::write(&file, journal.replace('❤', "❥")).unwrap();
    assert!(dump(name).unwrap_err().contains("kvorum dump --salvage"));
    let output = binary::run(&salvage);
    let intact: String =
        whole.split_inclusive('\n').filter(|line| !line.contains("love")).collect();
    let salvaged = unescaped(String::from_utf8(output.stdout).unwrap());
    assert_eq!((output.status.code(), salvaged), (Some(1), intact));
    assert!(String::from_utf8_lossy(&output.stderr).contains("include: love"));
}
