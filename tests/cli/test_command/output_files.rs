//! No option of any command destroys a user's file.

use std::collections::BTreeSet;
use std::fs::{self, File, Permissions};
use std::os::unix::fs::{PermissionsExt, symlink};

use regex::Regex;

use super::{Folder, RAFT, assert_contains_all, assert_status, votes_twice};

const SCRIPT: &str = "cluster 3 seed 1\nwait leader\n";
const TRACE: &str = include_str!("../../observed/two_leaders.trace");

/// The options with a path that is only read, and `--data`, whose folder has its own tests.
const OTHER_PATHS: &str = "cacert cert challenge data key mapping page password-file patterns \
    program sheet tls-cert tls-key token-file";

/// Each row has a command that ends with an output option, the command's input files, and, if the
/// option takes a folder, the file that it writes there.
const WRITERS: [(&str, &str, &str); 18] = [
    ("completions bash --output", "bash", ""),
    ("dump a --token-file=b --output", "a b", ""),
    ("export csv a --output", "a", ""),
    ("grade a b --assignment c --output", "a b c", ""),
    ("practice --seed 7 --output", "7", ""),
    ("trace a --output", "a", ""),
    ("export csv a --into", "a", "run.csv"),
    ("import a b --patterns c --save", "a b c", ""),
    ("import a --mapping b --save", "a b", ""),
    ("run a --program b --save", "a b", ""),
    ("run a --on ./b\tc --mapping d --save", "a b c d", ""),
    ("run --on ./a --storm 1 --save", "a", ""),
    ("swarm --on ./a\t'b' --mapping c --save", "a b c", ""),
    ("swarm --program a --save", "a", ""),
    ("test a.js --save", "a.js", ""),
    ("test a.js --save b --junit", "a.js b", ""),
    ("test ./a\tb --mapping c --junit", "a b c", ""),
    ("test --bin a b --config=c --junit", "a b c", ""),
];

/// Runs a command line, checks its exit status, and returns what it printed to both streams.
fn run_kvorum(folder: &Folder, line: &str, status: i32) -> (String, String) {
    assert_status(folder.command(line).output().expect("it starts"), status)
}

/// Lists every output option that the argument parsers know, in the form `test --save`.
fn all_output_options() -> BTreeSet<String> {
    let folder = Folder::with_files(&[]);
    let mut options = BTreeSet::new();
    let text = run_kvorum(&folder, "completions fish", 0).0;
    let pattern = r#"(?m)(?:subcommand (\w+))?"(?: -s .)? -l (\S+) .* -F$"#;
    for found in Regex::new(pattern).expect("a pattern").captures_iter(&text) {
        if OTHER_PATHS.split(' ').all(|other| other != &found[2]) {
            let command = found.get(1).map_or("kvorum", |command| command.as_str());
            options.insert(format!("{command} --{}", &found[2]));
        }
    }
    options
}

#[test]
fn no_output_option_overwrites_an_input_or_an_unrelated_file() {
    let mut tested = BTreeSet::new();
    for (line, inputs, file_in_folder) in WRITERS {
        let words: Vec<_> = line.split(' ').collect();
        tested.insert(format!("{} {}", words[0], words[words.len() - 1]));

        // The inputs are traces, which `--save` would replace if they weren't inputs.
        let folder =
            Folder::with_files(&Vec::from_iter(inputs.split(' ').map(|name| (name, TRACE))));
        let root = folder.0.path();
        fs::create_dir(root.join("out")).unwrap();
        let value = if file_in_folder.is_empty() { "out/file" } else { "out" };
        let file =
            root.join("out").join(if file_in_folder.is_empty() { "file" } else { file_in_folder });

        let assert_rejected = |value: &str, why| {
            let (report, error) = run_kvorum(&folder, &format!("{line} {value}"), 2);
            assert!(error.contains(why), "{line} {value}: {error}");
            assert_eq!((&*report, error.lines().count()), ("", 1), "{line} {value}: {error}");
        };

        // An input is protected under its own name, another path, a symlink, and a hard link.
        for input in inputs.split(' ') {
            if file_in_folder.is_empty() {
                assert_rejected(input, "this command uses it");
                assert_rejected(&format!("./out/../{input}"), "this command uses it");
            }
            for link in [symlink, fs::hard_link] {
                link(root.join(input), file.clone()).unwrap();
                assert_rejected(value, "this command uses it");
                fs::remove_file(&file).unwrap();
            }
            assert_eq!(folder.read(input), TRACE, "{line}");
        }

        // `--save` also protects any file that isn't a saved run or a trace.
        if line.ends_with("--save") {
            for text in [SCRIPT, RAFT, "\0\u{1}", &format!("my notes\n{TRACE}")] {
                fs::write(&file, text).unwrap();
                assert_rejected(value, "isn't a saved run or trace");
                assert_eq!(fs::read_to_string(&file).unwrap(), text, "{line}");
            }
        }
    }

    // A new output option must be added to `WRITERS`.
    assert_eq!(tested, all_output_options());
}

#[test]
fn junit_does_not_overwrite_a_program_if_its_file_name_is_omitted() {
    let folder = Folder::with_files(&[("a.js", RAFT), ("b.js", RAFT)]);

    // This is what a shell makes of `--junit *.js`.
    assert_contains_all(
        &folder.stdout_and_stderr("test --runs 1 --junit a.js b.js", 2).1,
        &["needs a file name", "`a.js`"],
    );
    assert_eq!(folder.read("a.js"), RAFT);
}

#[test]
fn junit_does_not_overwrite_a_source_file_in_any_language() {
    let sources = [
        ("main.rs", "fn main() {}"),
        ("Raft.java", "class Raft {}"),
        ("raft.ts", "const root = '<testsuites>';"),
        ("node", "#!/bin/sh"),
        ("Makefile", "all:"),
        ("index.php", "<?php echo 1; ?>"),
        ("pom.xml", "<?xml version='1.0'?><project/>"),
        ("phpunit.xml", "<?xml version='1.0'?><phpunit><testsuites/></phpunit>"),
        ("a.out", "\u{7f}ELF\0"),
    ];

    for (name, text) in sources {
        let folder = Folder::with_files(&[(name, text)]);

        let error = folder.stdout_and_stderr(&format!("test missing.js --junit {name}"), 2).1;

        assert_eq!(folder.read(name), text);
        assert_contains_all(&error, &[name, "isn't a JUnit report"]);
    }
}

#[test]
fn junit_overwrites_an_empty_file_or_a_report_from_any_tool() {
    for text in ["", "<testsuite/>", "\u{feff}<?xml version='1.0'?>\r\n<!-- ci -->\r\n<testsuites>"]
    {
        let folder = Folder::with_files(&[("report", text)]);

        // The targets don't exist, so each report has an error. The second replaces the first.
        for target in ["first.js", "second.js"] {
            folder.stdout_and_stderr(&format!("test {target} --junit report"), 2);
            assert_contains_all(&folder.read("report"), &["<testsuites>", target]);
        }
    }
}

#[test]
fn save_and_junit_cannot_write_to_the_same_new_file() {
    let folder = Folder::with_files(&[("a.js", RAFT)]);
    symlink("new", folder.0.path().join("link")).unwrap();
    symlink(".", folder.0.path().join("here")).unwrap();

    // All of these paths lead to `new`, which doesn't exist yet.
    for name in ["new", "./new", "link", "here/new"] {
        let error = folder.stdout_and_stderr(&format!("test a.js --save new --junit {name}"), 2).1;
        assert_contains_all(&error, &["two different results"]);
        assert_eq!(folder.file_names(), ["a.js", "here", "link"]);
    }
}

#[test]
fn swarm_saves_a_replayable_run_with_or_without_a_program() {
    let folder = Folder::with_files(&[("a.js", &votes_twice())]);

    for (search, status) in [("--seeds 0..1", 0), ("--program a.js --most-nodes 3 --first", 1)] {
        folder.stdout(&format!("swarm {search} --save run"), status);
        folder.stdout("replay run", status);
    }
}

#[test]
fn save_replaces_a_file_atomically_and_keeps_symlinks_and_permissions() {
    let folder = Folder::with_files(&[("a", SCRIPT), ("empty", ""), ("trace", TRACE)]);
    let path = |name| folder.0.path().join(name);
    let mode = |name| fs::metadata(path(name)).unwrap().permissions().mode() & 0o777;

    symlink("new", path("link")).unwrap();
    fs::set_permissions(path("trace"), Permissions::from_mode(0o640)).unwrap();
    let reader = File::open(path("trace")).unwrap();

    // Save through a dangling symlink, through it again, and over two existing files.
    for name in ["link", "link", "empty", "trace"] {
        folder.stdout(&format!("run a --save {name}"), 0);
        assert_eq!(folder.read(name), folder.read("new"));
    }

    // A reader that had the file open still sees the old contents.
    assert_eq!(std::io::read_to_string(reader).unwrap(), TRACE, "it was written in place");

    // The symlink and the permissions survive, and a new file gets the default permissions.
    assert!(path("link").is_symlink());
    assert_eq!([mode("trace"), mode("new")], [0o640, mode("a")]);

    // A failed command changes nothing and leaves no temporary file.
    folder.stdout("run missing --save trace", 2);
    assert_eq!(folder.read("trace"), folder.read("new"));
    assert_eq!(folder.file_names(), ["a", "empty", "link", "new", "trace", "trace.old.kvorum"]);
}

#[test]
fn save_writes_to_dev_stdout_even_if_it_is_redirected_to_a_file() {
    let folder = Folder::with_files(&[("a", SCRIPT), ("log", "earlier output\n")]);
    let line = "run a --save /dev/stdout";
    let recording_and_summary = ["# Kvorum recording", "1 passed"];

    // Stdout is a pipe.
    assert_contains_all(&folder.stdout(line, 0), &recording_and_summary);

    // Stdout is appended to a file.
    let log = File::options().append(true).open(folder.0.path().join("log")).unwrap();
    assert_status(folder.command(line).stdout(log).output().unwrap(), 0);
    assert_contains_all(&folder.read("log"), &recording_and_summary);
}
