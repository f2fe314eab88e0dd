//! `kvorum dump` and `kvorum load`.

use std::fs::{self, File};
use std::path::Path;
use std::process::Stdio;

use serde_json::json;
use tempfile::tempdir;
use test_server::Server;

use crate::binary;

/// Runs `kvorum` and returns its stdout if it succeeds, or its stderr if it fails.
fn stdout_or_error(arguments: &[&str], input: impl Into<Stdio>) -> Result<String, String> {
    let output = binary::output_of(binary::command(arguments).stdin(input));
    let (status, stdout, stderr) = binary::status_and_streams(output);
    if status == Some(0) { Ok(stdout) } else { Err(stderr) }
}

fn dump(source: &str) -> Result<String, String> {
    stdout_or_error(&["dump", source], Stdio::null()).map(unescape_on_windows)
}

/// Undoes the `\u` escapes that a dump uses on Windows.
fn unescape_on_windows(dump: String) -> String {
    if !cfg!(windows) {
        return dump;
    }
    let parse = |line| serde_json::from_str::<serde_json::Value>(line).expect("JSON");
    dump.lines().map(|line| format!("{}\n", parse(line))).collect()
}

/// Starts a server that stores its data in `folder`, and returns it with its URL.
fn start_server(folder: &Path) -> (Server, String) {
    // The repository's `index.html` stands in for the app.
    let mut command = binary::command(&["--with-parent", "--no-open", "--port", "0"]);
    command.args(["--page", env!("REPOSITORY"), "--data"]).arg(folder);

    let mut server = Server::start(&mut command);
    let url = server.wait_for_line(|line| Some(line[line.find("http://")?..].to_owned()));
    (server, url)
}

/// Returns a dump of ten keys, whose values are large, empty, or full of special characters.
fn dump_of_awkward_values() -> String {
    let large = "x".repeat(60_000);
    let values =
        [large.as_str(); 6].into_iter().chain(["", "Київ ❤️", "a\r\n\"b\"\\\0", "& # ; {"]);
    let line =
        |(number, value)| format!("{}\n", json!({ "key": format!("k {number}"), "value": value }));
    values.enumerate().map(line).collect()
}

#[test]
fn load_is_atomic_and_round_trips_through_dump() {
    let data_folder = tempdir().unwrap();
    let (_server, url) = start_server(data_folder.path());
    let lines = dump_of_awkward_values();
    let input_folder = tempdir().unwrap();
    let input = input_folder.path().join("saved");

    // One invalid line at the end keeps the ten valid ones from being loaded.
    fs::write(&input, format!("{lines}oops\n")).unwrap();
    let error =
        stdout_or_error(&["load", &url, input.to_str().unwrap()], Stdio::null()).unwrap_err();
    assert!(error.contains("line 11") && error.contains("Nothing was loaded"), "{error}");
    assert_eq!(dump(&url).as_deref(), Ok(""));

    // Valid input on stdin is loaded, even with a byte order mark and Windows line endings.
    fs::write(&input, format!("\u{feff}{}", lines.replace('\n', "\r\n"))).unwrap();
    let output = stdout_or_error(&["load", &url], File::open(&input).unwrap());
    assert_eq!(output.as_deref(), Ok("Loaded 10 keys.\n"));

    // The server and its folder both dump the same lines, which are too long for `assert_eq!`.
    for source in [&url, data_folder.path().to_str().unwrap()] {
        assert!(dump(source).unwrap() == lines, "{source}");
    }
}

#[test]
fn dumping_a_folder_of_unrelated_files_is_an_error() {
    let folder = tempdir().unwrap();
    fs::write(folder.path().join("saved"), dump_of_awkward_values()).unwrap();

    let error = dump(folder.path().to_str().unwrap()).unwrap_err();

    assert!(error.contains("doesn't contain a cluster"), "{error}");
}

#[test]
fn dump_reads_a_saved_run_that_starts_from_a_base_state() {
    let run = concat!(env!("REPOSITORY"), "/tests/recorded/base.kvorum");
    assert_eq!(dump(run).as_deref(), Ok("{\"key\":\"city\",\"value\":\"Rome\"}\n"));
}

#[test]
fn salvaging_an_empty_folder_is_an_error() {
    let folder = tempdir().unwrap();

    let salvage = ["dump", "--salvage", folder.path().to_str().unwrap()];
    let error = stdout_or_error(&salvage, Stdio::null()).unwrap_err();

    assert!(error.contains("doesn't contain a cluster"), "{error}");
}

#[test]
fn salvage_recovers_the_intact_keys_of_a_damaged_journal() {
    let folder = tempdir().unwrap();
    let folder_path = folder.path().to_str().unwrap();
    let journal_path = folder.path().join("run.journal");
    let journal = include_str!("../recorded/journals/0.3.0-small.journal");
    let salvage = ["dump", "--salvage", folder_path];

    // While the journal is intact, `--salvage` makes no difference.
    fs::write(&journal_path, journal).unwrap();
    let full_dump = dump(folder_path).unwrap();
    let salvaged = stdout_or_error(&salvage, Stdio::null()).map(unescape_on_windows);
    assert_eq!(salvaged.as_ref(), Ok(&full_dump));

    // Corrupt the value of the key `love`. A plain dump now fails and suggests salvaging.
    fs::write(&journal_path, journal.replace('❤', "❥")).unwrap();
    assert!(dump(folder_path).unwrap_err().contains("kvorum dump --salvage"));

    // Salvaging prints all the other keys and names the one that was lost.
    let (status, stdout, stderr) = binary::status_and_streams(binary::run(&salvage));
    let intact_lines: String =
        full_dump.split_inclusive('\n').filter(|line| !line.contains("love")).collect();
    assert_eq!(status, Some(1));
    assert_eq!(unescape_on_windows(stdout), intact_lines);
    assert!(stderr.contains("include: love"), "{stderr}");
}
