//! The CLI as a person types it: a cluster behind a port, the binary's names, and its error
//! messages.

use std::fs;
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use test_server::{Client, Server};

use crate::binary;

fn kvorum(arguments: &[&str]) -> Command {
    let mut command = binary::command(arguments);
    command.current_dir(env!("CARGO_TARGET_TMPDIR")).stdin(Stdio::null());
    command.env("ETCD", "/nowhere/etcd");
    command
}

fn done(arguments: &[&str]) -> (Option<i32>, String) {
    binary::status_and_text(&binary::output_of(&mut kvorum(arguments)))
}

/// The answer to a request, as `curl` would print it.
fn ask(host: &str, path: &str) -> String {
    Client::from_url(host).fetch_text(&format!("GET {path}"), "").expect("an answer").1
}

#[test]
fn without_a_command_it_serves_the_page_and_answers_a_terminal() {
    let mut command = kvorum(&["--no-open", "--with-parent", "--port", "0", "--page", page()]);
    let mut server = Server::start(&mut command);
    let first = server.wait_for_first_line();
    let host = first.strip_prefix("Kvorum runs at http://").expect("its address");
    assert_eq!(ask(host, "/set?key=myKey&value=myValue"), "{\"status\":\"success\"}\n");
    assert_eq!(ask(host, "/get?key=myKey"), "{\"value\":\"myValue\"}\n");
    assert_eq!(ask(host, "/keys"), "{\"keys\":[\"myKey\"]}\n");
    assert!(ask(host, "/cluster").contains("\"leader\""));
    assert!(ask(host, "/").contains(r#"name="kvorum-hub" content="here""#));
}

const NODES_DOCUMENT: &str = include_str!("../../docs/test-your-system/nodes.md");
const FAULTS_DOCUMENT: &str = include_str!("../../docs/test-your-system/faults.md");

/// Writes a document's first block in this language to a file, and returns its path.
fn from_document(document: &str, language: &str, name: &str) -> String {
    let (_, rest) = document.split_once(&format!("\n```{language}\n")).expect("a block");
    file(name, rest.split_once("\n```\n").expect("its end").0).display().to_string()
}

#[test]
#[ignore = "needs Python and Node.js"]
fn the_smallest_program_is_served_with_flags_before_and_after_it() {
    let store = from_document(NODES_DOCUMENT, "python", "smallest.py");
    let words = ["nodes", "--no-open", "python3", "-S", &store, "--nodes", "2", "--port=0"];
    let mut command = kvorum(&words);
    command.args(["--with-parent", "--page", page(), "--", "--nodes"]);
    let mut server = Server::start(&mut command);
    let first = server.wait_for_first_line();
    let (_, host) = first.split_once(" --nodes` runs as a cluster of 2, at http://").expect(&first);
    assert_eq!(ask(host, "/set?key=1&value=2"), "{\"status\":\"success\"}\n");
    assert_eq!(ask(host, "/get?key=1"), "{\"value\":\"2\"}\n");
    assert!(ask(host, "/get?key=1&reads=stale").contains("one kind of read"));

    let on = format!("python3 -S {store}");
    let script = file("misses.kvorum", "cluster 2\nset 1 2 via n1\nget 1 from n2");
    let (status, said) = done(&["run", "--on", &on, &script.display().to_string()]);
    assert!(status == Some(1) && said.contains("violated linearizability"), "{said}");
    let failover = from_document(FAULTS_DOCUMENT, "text", "failover");
    let (status, said) = done(&["run", "--on", "./nowhere", &failover]);
    assert!(status == Some(2) && said.contains("Can't find the program ./nowhere"), "{said}");
}

#[test]
fn what_cannot_be_done_is_explained() {
    let taken = TcpListener::bind("127.0.0.1:0").expect("a port");
    let port = taken.local_addr().expect("its number").port().to_string();
    let address = format!("127.0.0.1:{port}");
    let nothing = Path::new(env!("CARGO_TARGET_TMPDIR")).join("nothing");
    fs::create_dir_all(&nothing).expect("a folder for the test");
    let nothing = nothing.display().to_string();
    let script = file("short.kvorum", "cluster 3 seed 1\n").display().to_string();
    let empty = file("empty.js", "\n").display().to_string();
    let comment = file("comment.kvorum", "# kill n1\n\n").display().to_string();
    let wrong =
        file("wrong.js", "({\n  start(node) {\n    let a b;\n  },\n})\n").display().to_string();
    // Nobody can write below a file, not even root.
    let below = format!("{script}/below");
    for (arguments, words) in [
        (&["--no-open", "--page", page(), "--port", &port][..], "in use by another program"),
        (&["class", "--page", page(), "--listen", &address], "--listen 127.0.0.1:8090"),
        (&["--no-open", "--port", "0", "--page", &nothing], "the app's index.html"),
        (&["--no-open", "--port", "0", "--page", &nothing], "or leave out --page."),
        (&["etcd", "--no-open", "--port", "0", "--page", page()], "/nowhere/etcd"),
        (&["run", &script, "--save", &below], "Choose another file for --save"),
        (&["export", "csv", &script, "--into", &below], "Choose another folder for --into"),
        (&["etcd", "--no-open", "--port", "0", "--page", &nothing], "the app's index.html"),
        (&["launch"], "unrecognized subcommand"),
        (&["run", "no/such/file"], "no/such/file"),
        (&["trace", "no/such/file"], "no/such/file"),
        (&["run", &comment], "comment.kvorum: this script has no commands"),
        (&["trace", &empty], "empty.js: this script has no commands"),
        (&["--no-open", "--port", "0", "--data", &below], "below can't be written"),
        (&["class", "--listen", "127.0.0.1:0", "--data", &below], "below can't be written"),
        (&["swarm", "--seeds", "many"], "0..1000"),
        (&["swarm", "--faults", "kil"], "`kil` is not a fault"),
        (&["swarm", "--faults", "kill,no-kill"], "both `kill` and `no-kill`"),
        (
            &["swarm", "--faults", "wipe"],
            "doesn't support the `wipe` fault. It supports kill, tear, ",
        ),
        (&["swarm", "--program", "no/such/file.js"], "no/such/file.js: can't be read"),
        (&["swarm", "--program", &empty], "empty.js: this file is empty"),
        (&["run", "--program", &script, &script], "short.kvorum: line 1: "),
        (&["swarm", "--program", &wrong], "wrong.js: line 3: "),
        (&["swarm", "--program", &wrong, "--rule-off", "no-op"], "cannot be used with"),
    ] {
        let (status, said) = done(arguments);
        assert_eq!(status, Some(2), "{arguments:?}: {said}");
        assert!(said.contains(words), "{arguments:?}: {said}");
    }
}

#[cfg(unix)]
#[test]
fn a_pipe_past_the_limit_is_refused_before_its_end() {
    use std::io::Write;

    for (command, limit_mb, words) in [
        ("run", 126, "the limit is 126 MB"),
        ("grade", 64, "it is too large"),
        ("import", 512, "The logs total over 512 MB"),
    ] {
        let mut command = kvorum(&[command, "/dev/stdin"]);
        let command = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = command.spawn().expect("it starts");
        let mut pipe = child.stdin.take().expect("its input");
        let megabyte = vec![b'\n'; 1 << 20];
        let written = (0..limit_mb + 8).take_while(|_| pipe.write_all(&megabyte).is_ok()).count();
        drop(pipe);
        let Output { status, stdout, stderr } = child.wait_with_output().expect("it ends");
        let said = String::from_utf8_lossy(&stdout) + String::from_utf8_lossy(&stderr);
        assert_eq!((written, status.code()), (limit_mb, Some(2)), "{said}");
        assert!(said.contains(words), "{said}");
    }
}

#[test]
fn a_search_takes_the_names_of_faults_that_storms_take() {
    let summaries = ["none", "drop", "delay", "kill", "kill,no-drop"].map(|faults| {
        let (status, said) = done(&["swarm", "--seeds", "0..4", "--faults", faults]);
        assert_eq!(status, Some(0), "{faults}: {said}");
        said
    });
    let different = std::collections::BTreeSet::from(summaries.clone());
    assert_eq!(different.len(), summaries.len(), "{summaries:?}");
}

#[test]
fn a_search_of_processes_refuses_clients_that_delete_before_it_starts() {
    let mut search = kvorum(&["swarm", "--on", "true", "--faults", "ask"]);
    let output = search.output().expect("it starts");
    assert_eq!(output.status.code(), Some(2));
    assert!(String::from_utf8_lossy(&output.stderr).contains("The `ask` fault deletes keys"));
}

/// The repository has an `index.html` that will do.
fn page() -> &'static str {
    env!("CARGO_MANIFEST_DIR")
}

fn file(name: &str, text: &str) -> PathBuf {
    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    fs::write(&path, text).expect("the folder for tests can be written to");
    path
}

#[cfg(unix)]
#[test]
fn it_answers_to_its_earlier_names() {
    use std::os::unix::process::CommandExt;

    let help = |name: &str| {
        let output = kvorum(&["--help"]).arg0(name).output().expect("it starts");
        String::from_utf8(output.stdout).expect("text")
    };
    assert!(help("/opt/kvorum").contains("kvorum --port 9000"));
    assert!(help("./hub").contains("--class [<FOLDER>]"));
    assert!(help("headless").contains("Usage: headless <COMMAND>"));
}

#[test]
fn a_shell_completes_its_commands() {
    for shell in ["bash", "zsh", "fish"] {
        let (status, script) = done(&["completions", shell]);
        assert_eq!(status, Some(0));
        assert!(script.contains("swarm") && script.contains("kvorum"), "{shell}: {script}");
    }
}

/// Colors are for terminals: piped output has none.
#[test]
fn a_pipe_gets_plain_text() {
    let script = file("plain.kvorum", "cluster 3 seed 1\nwait leader\n");
    let (status, said) = done(&["run", &script.display().to_string()]);
    assert_eq!(status, Some(0), "{said}");
    assert!(said.contains("  ok: ended at ") && !said.contains('\u{1b}'), "{said:?}");
}

#[test]
fn the_threads_of_a_search_have_the_stack_for_deep_brackets() {
    let list = format!("{}{}", "[".repeat(96), "]".repeat(96));
    let path = file("deep.js", &format!("({{ start() {{ {list}; }} }})")).display().to_string();
    let (status, said) = done(&["swarm", "--program", &path, "--seeds", "0..2"]);
    assert!(matches!(status, Some(0 | 1)), "{status:?}: {said}");
}

#[test]
fn a_search_says_what_it_took_the_fields_of_a_program_for() {
    let program = include_str!("../../crates/js/tests/programs/raft/data/own-names.js");
    let path = file("own-names.js", program).display().to_string();
    let (_, said) = done(&["swarm", "--program", &path, "--seeds", "2..3"]);
    assert!(said.contains("Kvorum uses `persistent.term` as the term, "), "{said}");
    let (_, said) = done(&["swarm", "--program", &path, "--seeds", "2..3", "--json"]);
    assert!(said.contains(r#""commitIndex":"committed""#), "{said}");
}

/// The whole workflow for a user's protocol: a search, the shrunk case, its link, and the replay of
/// that link.
#[test]
fn a_program_is_searched_and_its_first_wrong_step_is_named() {
    let raft = include_str!("../../content/programs/raft.js");
    let right = raft.lines().find(|line| line.contains("// one vote a term")).expect("the rule");
    let path = file("my raft.js", &raft.replace(right, ""));
    let path = path.display().to_string();
    let search = ["swarm", "--program", &path, "--seeds", "0..40", "--link"];
    let (status, said) = done(&search);
    assert_eq!(status, Some(1), "{said}");
    assert!(said.contains(&format!("--program '{path}'")), "it can be typed again: {said}");
    let told = |said: &str| {
        assert!(said.contains("but has already voted for"), "{said}");
        assert!(said.contains("(paper 5.2, Figure 2)\n  line"), "{said}");
        assert!(said.contains(":  this.votedFor = from;\n"), "{said}");
        assert!(said.contains("it handled RequestVote from n"), "{said}");
        assert!(said.contains(" votedFor: \"n"), "{said}");
    };
    told(&said);
    assert!(said.contains("because   82:  let voteGranted = "), "{said}");
    let link = said.lines().find(|line| line.starts_with("http://")).expect("a link");
    let (status, said) = done(&["replay", link]);
    assert_eq!(status, Some(1), "{said}");
    told(&said);
    let (status, said) = done(&["export", "csv", link]);
    assert_eq!(status, Some(0), "{said}");

    // The shrunk case is a script, which passes once the program is fixed.
    let (_, said) = done(&["swarm", "--program", &path, "--seeds", "0..40", "--shrink"]);
    let from = said.find("\ncluster ").expect("a script");
    let (script, _) = said[from..].split_once("\nfirst wrong step").expect("its end");
    let script = file("small.kvorum", script).display().to_string();
    let mended = file("mended.js", raft).display().to_string();
    assert_eq!(done(&["run", "--program", &path, &script]).0, Some(1), "{said}");
    assert_eq!(done(&["run", "--program", &mended, &script]).0, Some(0), "{said}");
}

#[test]
fn logs_are_imported_and_judged() {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("import");
    fs::create_dir_all(&folder).expect("a folder");
    let files = [
        ("a.log", "hello\n10:00:01 a wins 2"),
        ("b.log", "10:00:02 b wins 2"),
        ("wrong", "\nwins"),
    ];
    for (name, text) in files.into_iter().chain([("table", "leader {node} wins {term}")]) {
        fs::write(folder.join(name), text).expect("a file");
    }
    let import = |words: &str| {
        let words = format!("import --save import/saved {words}");
        done(&words.split(' ').collect::<Vec<_>>())
    };
    let (status, said) = import("--patterns import/table import/a.log");
    assert_eq!(status, Some(0), "{said}");
    assert!(said.contains("import/a.log: 1 of 2 lines understood\nn1 is a\n"), "{said}");
    let (status, said) = import("--patterns import/table import/a.log import/b.log");
    assert_eq!(status, Some(1), "{said}");
    let (status, replayed) = done(&["replay", "import/saved"]);
    assert!(
        status == Some(1) && replayed.contains("n1 and n2 both became leader in term 2"),
        "{replayed}"
    );
    assert!(said.ends_with(&replayed), "{said}");
    for (words, why) in [
        ("import/a.log", "write a patterns file and pass it to --patterns"),
        ("import/none.log", "import/none.log: can't be read"),
        ("import/saved", "import/saved won't be overwritten"),
        ("--patterns import/wrong import/a.log", "import/wrong: line 2: `wins` is not a keyword"),
        ("--mapping import/wrong import/a.log", "import/wrong: the mapping is not valid JSON"),
        ("--patterns import/table import/a.log --run 2", "only one run"),
    ] {
        let (status, said) = import(words);
        assert!(status == Some(2) && said.contains(why), "{words}: {said}");
    }
}
