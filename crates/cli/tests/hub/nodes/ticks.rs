//! Processes in simulated time, tested through the CLI.

use std::fs;
use std::process::{Command, Stdio};
use std::sync::LazyLock;

use kvorum_process::system::scratch::ScratchFolder;
use kvorum_trace::{Cluster, TraceEventKind, format};
use rustix::process::{Pid, test_kill_process};

const RAFT: &str = include_str!("../../../../../content/programs/nodes/raft.py");
const DOCUMENT: &str = include_str!("../../../../../docs/test-your-system/nodes.md");

/// The command of the nodes. Python starts sooner without its packages, and without a wrapper such
/// as pyenv's.
static ON: LazyLock<String> = LazyLock::new(|| {
    let path = Command::new("python3").args(["-c", "import sys; print(sys.executable)"]).output();
    format!("'{}' -S node.py", String::from_utf8_lossy(&path.expect("Python").stdout).trim())
});

/// A folder with a program, in which commands run.
struct Workspace(ScratchFolder);

impl Workspace {
    fn new(program: &str) -> Self {
        let dir = Self(ScratchFolder::new().expect("a folder"));
        dir.write("node.py", program);
        dir
    }

    /// A program in which one text is replaced.
    fn changed(program: &str, from: &str, to: &str) -> Self {
        assert_eq!(program.matches(from).count(), 1, "{from}");
        Self::new(&program.replace(from, to))
    }

    fn write(&self, name: &str, text: &str) {
        fs::write(self.0.path().join(name), text).expect("the folder takes files");
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.0.path().join(name)).expect("it was written")
    }

    fn command(&self, words: &str) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_headless"));
        command
            .args(words.split(' '))
            .args(["--on", &ON])
            .current_dir(self.0.path())
            .stdin(Stdio::null());
        command
    }

    /// Runs a command that must exit with this status, and returns its output.
    fn says(&self, words: &str, status: i32) -> String {
        let output = self.command(words).output().expect("it starts");
        let said =
            String::from_utf8_lossy(&output.stdout) + String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(status), "{words}:\n{said}");
        said.into_owned()
    }

    fn plays(&self, script: &str, status: i32) -> String {
        self.write("story.kvorum", script);
        self.says("run story.kvorum --simulated --save story.trace", status)
    }

    /// The properties that a saved trace breaks.
    fn broken_in(&self, name: &str) -> Vec<&'static str> {
        let mut cluster = Cluster::default();
        format::read(&self.read(name)).expect("a trace").iter().for_each(|it| cluster.apply(it));
        cluster.broken()
    }
}

/// The example program for simulated time in `docs/test-your-system/nodes.md`.
fn store() -> &'static str {
    let (_, section) = DOCUMENT.split_once("\n## Simulated time\n").expect("the section");
    let (_, rest) = section.split_once("```python\n").expect("an example");
    rest.split_once("```").expect("its end").0
}

fn assert_has(said: &str, parts: &[&str]) {
    parts.iter().for_each(|part| assert!(said.contains(part), "no `{part}` in:\n{said}"));
}

#[test]
#[ignore = "needs Python and Node.js"]
fn raft_passes_its_storms_and_a_seed_gives_the_same_trace_twice() {
    let dir = Workspace::new(RAFT);
    let said = dir.says("swarm --seeds 0..4 --most-nodes 3 --save one.trace", 0);
    assert_has(&said, &["4 runs", "0 findings"]);
    assert!(!said.contains("wrong step"), "{said}");
    dir.says("swarm --seeds 0..1 --most-nodes 3 --save other.trace", 0);
    assert!(dir.read("one.trace") == dir.read("other.trace"));
    assert_has(&dir.read("one.trace"), &["\"printed\"", "leads term", "\"answered\"", "\"App\""]);
    assert_eq!(dir.broken_in("one.trace"), [""; 0]);
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_script_reaches_clients_folders_and_clocks() {
    let script = "cluster 3 seed 1
        timeout n2
        wait 100ms
        expect leader n2
        set 1 10 via n1
        cas 1 10 blue
        expect answer ok
        cas 1 10 red
        expect answer mismatch
        get 2
        expect answer not-found
        kill n1 n2 n3
        wipe n3
        restart n1 n2 n3
        wait leader
        get 1
        expect answer value blue
        expect holds";
    let dir = Workspace::new(RAFT);
    let said = dir.plays(script, 0);
    assert_has(&said, &["n1, line 1: starts in term 1 with 5 entries", "the value is blue"]);
    let last_start = |what| match what {
        TraceEventKind::Printed { node: 3, line } if line.starts_with("starts in") => Some(line),
        _ => None,
    };
    let events = format::read(&dir.read("story.trace")).expect("a trace").into_iter();
    let starts: Vec<_> = events.filter_map(|event| last_start(event.what)).collect();
    assert_eq!(starts, ["starts in term 0 with 0 entries"; 2]);
}

/// Finds a mistake in `raft.py`, shrinks it, and plays the smallest case.
fn shrinks(from: &str, to: &str, seeds: &str, said: &str) -> Workspace {
    let dir = Workspace::changed(RAFT, from, to);
    let found = dir.says(&format!("swarm --seeds {seeds} --shrink --save found.trace"), 1);
    let script = &found[found.find("\ncluster ").expect("a script")..];
    let (script, rest) = script.split_once("# Run it with: kvorum run --on").expect("its end");
    assert!(script.lines().filter(|line| line.starts_with("at ")).count() <= 12, "{found}");
    assert_has(rest, &[said]);
    let violation = rest.lines().find_map(|line| line.strip_prefix("# at ")?.split_once(": "));
    assert_has(&dir.plays(script, 1), &[violation.expect("a violation").1]);
    assert!(dir.read("found.trace") == dir.read("story.trace"), "the script is the same run");
    dir
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_vote_that_is_not_saved_is_found_and_shrunk() {
    let dir = shrinks(r#""vote": self.voted_for,"#, r#""vote": None,"#, "2..3", "voted for");
    assert_eq!(dir.broken_in("found.trace"), ["one-vote"]);
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_refused_vote_that_counts_is_found_and_shrunk() {
    shrinks(r#"sender, body["vote_granted"])"#, "sender, True)", "0..1", "which is not a majority");
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_commit_without_a_majority_is_found_and_shrunk() {
    let dir = shrinks(
        "self.is_majority(copies) and ",
        "",
        "4..5 --most-nodes 3",
        "but lacks committed entry",
    );
    // The run ends before any message reveals the violation.
    assert!(dir.broken_in("found.trace").contains(&"leader-completeness"));
}

#[test]
#[ignore = "needs Python and Node.js"]
fn the_first_program_of_the_document_loses_a_write_only_without_its_file() {
    let search = "swarm --seeds 0..3 --property linearizability";
    Workspace::new(store()).says(search, 0);
    let forgetful =
        Workspace::changed(store(), "json.load(open(path)) if os.path.exists(path) else ", "");
    assert_has(&forgetful.says(search, 1), &["contradicts"]);
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_write_reaches_a_program_once_although_it_is_doubled_and_repeated() {
    let answer = r#"answer = {"type": "write_ok"}"#;
    let silent =
        r#"print("executed\x1b[2J", file=sys.stderr); answer = {"type": "error", "code": 13}"#;
    let script = "cluster 1 seed 1\nnetwork duplicate 100%\nset a 1\nexpect answer none";
    let said = Workspace::changed(store(), answer, silent).plays(script, 0);
    assert_eq!(said.matches(": executed [2J").count(), 1, "{said}");
}

#[test]
#[ignore = "needs Python and Node.js"]
fn without_reuse_a_new_process_finds_binary_files_that_have_reached_the_disk() {
    let program = r#"import json, os, sys
path = os.environ["KVORUM_DATA"] + "/deep/file"
os.makedirs(os.path.dirname(path), exist_ok=True)
with open(path, "ab") as file: file.write(b"\xff")
print("found", open(path, "rb").read(), file=sys.stderr)
input()
for body in {"type": "init_ok", "ticks": True}, {"type": "done"}:
    print(json.dumps({"src": "n1", "dest": "c0", "body": body}), flush=True)
sys.stdin.read()"#;
    let restart = "kill n1\nrestart n1\n";
    let script = format!("cluster 1 seed 1\nwait 1s\n{restart}{restart}wait 1s\n{restart}");
    let said = Workspace::new(program).plays(&script, 0);
    let found = said.lines().filter(|line| line.contains("found"));
    let bytes: Vec<_> = found.map(|line| line.matches("\\xff").count()).collect();
    assert_eq!(bytes, [1, 2, 2, 3], "the second write is lost in the crash:\n{said}");
}

const WRITES: &str = "cluster 1 seed 1\nset a 1\nexpect holds";

/// The document's example store, changed to run `line` before it answers a write.
fn before_a_write(line: &str) -> Workspace {
    let answer = r#"answer = {"type": "write_ok"}"#;
    Workspace::changed(store(), answer, &format!("{answer}; {line}"))
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_breach_of_the_protocol_is_named_with_node_and_line() {
    let line = "n1: line 3 of its output";
    let breaches: [(&str, &[&str]); 7] = [
        ("print('hello')", &[line, "`hello`", "input:  {"]),
        ("send('lin-kv', type='read')", &[line, "service"]),
        ("send('c9', type='write_ok', in_reply_to=1)", &[line, "`in_reply_to`"]),
        ("answer = {'type': 'read_ok'}", &[line, "not a valid response to `set a 1`"]),
        ("send('c0', type='done', next_tick=-1)", &[line, "can't be parsed"]),
        ("send('c0', type='done', log=[], log_kept=2)", &[line, "`log_kept` to 2"]),
        ("print('x' * 6_000_000)", &["n1: before line 3", "more than 5 MB"]),
    ];
    for (breach, parts) in breaches {
        assert_has(&before_a_write(breach).plays(WRITES, 2), parts);
    }
    let real_time = Workspace::changed(store(), r#""ticks": True, "#, "");
    assert_has(&real_time.says("swarm", 2), &["line 1 of its output", "only in real time"]);
    assert_has(
        &Workspace::new("import nowhere").says("swarm", 2),
        &["process exited", "stderr: ModuleNot"],
    );
    assert_has(&Workspace::new(store()).plays("delete a", 2), &["no delete"]);
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_process_that_ends_is_a_finding() {
    let dir = before_a_write("store['other']");
    assert_has(&dir.plays(WRITES, 1), &["n1", "before line 3", "KeyError: 'other'", "Traceback"]);
    assert_eq!(dir.broken_in("story.trace"), ["program"]);
    let dir = before_a_write(r"sys.exit('panic: too far\n\tmain.go:273')");
    assert_has(&dir.plays(WRITES, 1), &["after printing `panic: too far`"]);
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_program_that_hangs_is_ended() {
    let dir = before_a_write("print(os.getpid(), file=sys.stderr); import time; time.sleep(600)");
    let said = dir.plays(WRITES, 2);
    assert_has(&said, &["n1: before line 3", "10 s"]);
    let pid = said.rsplit_once("stderr: ").and_then(|(_, pid)| pid.trim().parse().ok());
    let pid = pid.and_then(Pid::from_raw).expect("its number");
    assert!(test_kill_process(pid).is_err(), "the process is left");
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_program_that_is_not_deterministic_is_noticed() {
    let dir = before_a_write("answer['process'] = os.getpid()");
    let said = dir.says("swarm --seeds 0..1 --property linearizability", 2);
    assert_has(&said, &["n1: line ", "not deterministic", "before: ", "--seeds 0..1"]);
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_script_cannot_replace_the_processes_with_javascript() {
    for nodes in ["", "leader"] {
        let script = format!("cluster 1 seed 1\nprogram {nodes} example paxos\nwait 1s");
        let said = Workspace::new(store()).plays(&script, 2);
        assert_has(&said, &["The `program` command cannot be used with `--on`."]);
    }
}
