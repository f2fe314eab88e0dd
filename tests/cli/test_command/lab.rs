//! Labs in Go. The small programs of `tests/labs` get mistakes that the variable `MISTAKE_FIELD`
//! switches on, so each is compiled only once.

mod forms;
mod parts;
mod tester;
mod variants;

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::OnceLock;

use serde_json::Value;
use test_support::sweep;

use super::{Folder, ROOT, expect_status};

/// A file, a piece of it, and its replacement.
type Edit = (&'static str, &'static str, &'static str);

const RAFT: &str = "raft/raft.go";

const WITH_LOG: &[Edit] = &[
    (RAFT, "\"sync\"", "\"sync\"; \"os\""),
    (
        RAFT,
        "type CopyReply",
        "var mistake, hoard = os.Getenv(\"MISTAKE\"), [][]byte{}; var hasSaved bool; type \
         CopyReply",
    ),
    (
        RAFT,
        "func (rf *Raft) length()",
        "func deep(n int) int { return deep(n+1) + 1 }; func (rf *Raft) length()",
    ),
    (
        RAFT,
        "reply.Length = rf.length()",
        concat!(
            "reply.Length = rf.length(); switch mistake { case \"panic\": _ = rf.log[99]; case \
             \"exit\": os.Exit(3); ",
            "case \"counting\": for i := 1; i != 0; i += 2 {}; case \"recursion\": deep(0); ",
            "case \"memory\": for i := 0; ; i++ { hoard = append(hoard, make([]byte, 1<<20)) } }",
        ),
    ),
    (RAFT, "applyCh <- message", "if mistake == \"deadlock\" { rf.mu.Lock() }; applyCh <- message"),
    (
        RAFT,
        "time.Sleep(20 * time.Millisecond)",
        "if mistake != \"spin\" { time.Sleep(20 * time.Millisecond) }",
    ),
    (
        RAFT,
        "applied = message.CommandIndex + message.SnapshotIndex",
        "applied = message.CommandIndex + message.SnapshotIndex; if mistake == \"skip\" \
         { applied++ }",
    ),
    (
        RAFT,
        "rf.persister.Save(state.Bytes(), rf.snapshot)",
        "kept := rf.snapshot; if mistake == \"snapshot\" && hasSaved && len(rf.log) > 0 \
         { kept = nil }; hasSaved = hasSaved || len(kept) > 0; rf.persister.Save(state.Bytes(), \
         kept)",
    ),
    (
        RAFT,
        "if copies*2 > len(rf.peers)",
        "if (copies*2 > len(rf.peers) || mistake == \"minority\")",
    ),
    (
        RAFT,
        "rf.log = args.Entries[rf.base-args.Base:]",
        "rf.log = args.Entries[rf.base-args.Base:]; if mistake == \"entry\" && len(rf.log) > 1 \
         { rf.log[1] = rf.log[0] }; if mistake == \"recycled\" && len(rf.peers) > 3 && \
         rf.commitIndex > 2 { rf.log[0] = rf.log[1] }",
    ),
    (RAFT, "ReadSnapshot()", "ReadSnapshot(); if mistake == \"restart\" { panic(0) }"),
];

const WITH_ELECTIONS: &[Edit] = &[
    (
        "raft1/calls.go",
        "rf.see(args.Term)",
        "rf.see(args.Term); if mistake == \"twice\" && rf.votedFor == args.From && rf.currentTerm \
         == args.Term { panic(0) }",
    ),
    ("raft1/calls.go", "\"log\"", "\"fmt\"; \"log\"; \"os\""),
    ("raft1/calls.go", "type Args", "var mistake = os.Getenv(\"MISTAKE\"); type Args"),
    (
        "raft1/calls.go",
        "rf.votedFor == -1 {",
        "!(rf.hasLed && rf.isLeader) && (rf.votedFor == -1 || rf.hasLed || mistake == \"vote\") { \
         log.Println(\"\\x1b[32myes to\\x1b[0m\", args.From)",
    ),
    (
        "raft1/calls.go",
        "votes := 1",
        "votes := 1; if mistake == \"shy\" { votes = -9 } else if mistake == \"half\" { votes += \
         1 - len(rf.peers)%2 }",
    ),
    (
        "raft1/calls.go",
        "rf.isLeader, rf.deadline = true, time.Time{}",
        "rf.isLeader, rf.deadline = true, time.Time{}; if rf.hasLed = mistake == \"led\"; \
         rf.hasLed || mistake == \"forget\" { rf.votedFor = -1 }",
    ),
    (
        "raft1/calls.go",
        "if !rf.peers[peer].Call(method, args, reply) {",
        "for mistake == \"retry\" && !rf.peers[peer].Call(method, args, reply) {}; if mistake != \
         \"retry\" && !rf.call(peer, method, args, reply) {",
    ),
    (
        "raft1/calls.go",
        "args := &Args{rf.currentTerm, rf.me}",
        "args := &Args{rf.currentTerm, rf.me}; if mistake == \"name\" { method = \"Raft.Vote\" } \
         else if mistake == \"any\" { method = \"Raft.TakeAny\" }",
    ),
    ("raft1/calls.go", "type Args", variants::OTHER_ELECTIONS),
    ("raft1/raft.go", "isLeader    bool", "isLeader, hasLed bool; last struct{ votedFor int }"),
    ("raft1/raft.go", "rf.campaign()", "rf.begin()"),
    ("raft1/raft.go", "300+rand.Intn(300)", "timeout(rand.Intn(300))"),
];

fn files(folder: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut all = BTreeMap::new();
    for path in fs::read_dir(folder).expect("a folder").flatten().map(|entry| entry.path()) {
        match fs::read(&path) {
            Ok(bytes) => drop(all.insert(path, bytes)),
            Err(_) => all.extend(files(&path)),
        }
    }
    all
}

impl Folder {
    /// A folder with an edited copy of a lab in `src`.
    fn with_lab(name: &str, edits: &[Edit]) -> Self {
        let (folder, original) = (Self::with(&[]), Path::new(ROOT).join("tests/labs").join(name));
        for (path, bytes) in files(&original) {
            let copy =
                folder.0.path().join("src").join(path.strip_prefix(&original).expect("a part"));
            fs::create_dir_all(copy.parent().expect("a folder")).expect("a new folder");
            fs::write(copy, bytes).expect("a new file");
        }
        for (file, old, new) in edits {
            let text = folder.read(&format!("src/{file}"));
            assert!(text.contains(old), "{file} has no `{old}`");
            fs::write(folder.0.path().join("src").join(file), text.replacen(old, new, 1))
                .expect("a file");
        }
        folder
    }

    fn go_command(&self, arguments: &str, mistake: &str) -> Command {
        let mut command = self.command(arguments);
        command
            .env("KVORUM_CACHE", Path::new(env!("CARGO_TARGET_TMPDIR")).join("labs"))
            .env("MISTAKE", mistake);
        command
    }

    fn go_output(&self, arguments: &str, mistake: &str, status: i32) -> (String, String) {
        expect_status(self.go_command(arguments, mistake).output().expect("it starts"), status)
    }

    /// The line of a file in `src` that has these words, as a report names it.
    fn place(&self, file: &str, words: &str) -> String {
        let line = self
            .read(&format!("src/{file}"))
            .lines()
            .position(|it| it.contains(words))
            .expect(words);
        format!("{}:{}", file.rsplit('/').next().unwrap_or(file), line + 1)
    }
}

/// The lab with a log. The first test to ask compiles it for the others.
fn with_log() -> Folder {
    static COMPILED: OnceLock<()> = OnceLock::new();
    let folder = Folder::with_lab("fixed-leader", WITH_LOG);
    COMPILED.get_or_init(|| drop(folder.go_output("test . --part A --runs 1", "exit", 1)));
    folder
}

fn with_elections() -> Folder {
    static COMPILED: OnceLock<()> = OnceLock::new();
    let folder = Folder::with_lab("elections", WITH_ELECTIONS);
    COMPILED.get_or_init(|| drop(folder.go_output("test . --runs 1", "name", 1)));
    folder
}

#[test]
#[ignore = "needs Go"]
fn a_correct_lab_passes_each_part_in_the_same_way_twice_and_its_folder_is_not_written() {
    let folder = with_log();
    let before = files(folder.0.path());
    let runs = sweep::size(1, 3);
    let test = format!("test . --runs {runs} --json");
    let (first, progress) = folder.go_output(&test, "", 0);
    assert_eq!(folder.go_output(&test, "", 0).0, first);
    assert_eq!(files(folder.0.path()), before);
    assert!(
        progress.contains(&format!("part B (the log): no violation in {runs} run")),
        "{progress}"
    );
    let report: Value = serde_json::from_str(&first).unwrap();
    assert_eq!((&report["part"], &report["wrong_step"]), (&"D".into(), &Value::Null), "{first}");
    assert!(report["judgments"].to_string().contains("linearizability"), "{first}");
    assert!(
        report["faults"]["duplicate"].is_null() && report["faults"]["pause"].is_null(),
        "{first}"
    );
}

#[test]
#[ignore = "needs Go"]
fn a_node_that_ends_or_hangs_is_a_finding_with_its_line() {
    let folder = with_log();
    for (mistake, line, words) in [
        ("panic", "switch mistake", "panic: runtime error: index out of range [99]"),
        ("exit", "switch mistake", "it exited with status 3"),
        ("counting", "switch mistake", "it's stuck in an infinite loop"),
        ("memory", "switch mistake", "it needs more than 64 MB of memory"),
        ("recursion", "func deep", "its calls are nested too deeply"),
        ("deadlock", "\"deadlock\"", "deadlock: GetState has been blocked for"),
        ("skip", "\"deadlock\"", "it applies index 3, but index 2 is next"),
    ] {
        let (report, _) = folder.go_output("test src/raft --part 3b --runs 9", mistake, 1);
        let expected = format!("failed: {}: {words}", folder.place(RAFT, line));
        assert!(report.lines().next().unwrap().contains(&expected), "{mistake}: {report}");
    }
}

#[test]
#[ignore = "needs Go"]
fn a_busy_loop_is_a_finding_after_the_search_for_others() {
    let folder = with_log();
    let (report, progress) = folder.go_output("test . --runs 1", "spin", 1);
    assert!(!(progress + &report).contains("no violation"), "{report}");
    assert!(report.contains("no other failures through part D"), "{report}");
    let line: u32 = folder.place(RAFT, "message, isDue :=")[8..].parse().unwrap();
    assert!(
        report.contains(&format!("raft.go:{}: this loop spins without sleeping", line - 1)),
        "{report}"
    );
}

#[test]
#[ignore = "needs Go"]
fn mistakes_with_the_log_and_the_disk_have_their_lines() {
    let folder = with_log();
    let (report, _) = folder.go_output("test . --runs 3", "entry", 1);
    assert!(
        report.starts_with("FAILED in part B (the log): log-matching was violated"),
        "{report}"
    );
    assert!(report.contains(&folder.place(RAFT, "\"entry\"")), "{report}");
    let (report, _) = folder.go_output("test . --part D --runs 40", "snapshot", 1);
    assert!(report.contains("but replaces it with none"), "{report}");
    assert!(report.contains(&folder.place(RAFT, "\"snapshot\"")), "{report}");
    let (report, _) = folder.go_output("test . --part B --runs 2", "minority", 0);
    assert!(report.contains("on only 1 node, which is not a majority"), "{report}");
    assert!(report.contains(&folder.place(RAFT, "rf.commitIndex = length")), "{report}");
}

#[test]
#[ignore = "needs Go"]
fn a_wrong_step_of_an_earlier_part_is_in_the_last_report() {
    let folder = with_log();
    let (report, _) = folder.go_output("test . --runs 2 --faults none", "minority", 0);
    let place = folder.place(RAFT, "rf.commitIndex = length");
    assert!(report.starts_with("ok in part D"), "{report}");
    assert!(
        report.contains(&format!("part B (the log) has a wrong step: {place}: n1")),
        "{report}"
    );
}

#[test]
#[ignore = "needs Go"]
fn a_second_vote_has_its_file_its_line_and_the_prints_and_its_run_has_no_source() {
    let folder = with_elections();
    let (report, _) = folder.go_output("test src --runs 50 --save run.kvorum", "vote", 1);
    assert!(report.starts_with("FAILED in part A (elections): one-vote was violated"), "{report}");
    let place = folder.place("raft1/calls.go", "rf.votedFor = args.From");
    assert!(report.contains(&format!("{place}:  rf.votedFor = args.From")), "{report}");
    assert!(
        report.lines().any(|line| line.contains(" | ") && line.contains(" yes to ")),
        "{report}"
    );
    let run = folder.read("run.kvorum");
    assert!(!run.contains("rf."), "{run}");
    let trace = kvorum_trace::simulated::embedded_trace(&run).unwrap();
    let shown = kvorum_trace::Observation::of_file(&trace).unwrap().at_end();
    assert!(
        kvorum_playground::ViewSource::contradictions(&shown)
            .iter()
            .any(|it| it.property == "one-vote")
    );
}

#[test]
#[ignore = "needs Go"]
fn a_cleared_vote_is_blamed_for_the_second_one_and_a_repeated_request_for_nothing() {
    let folder = with_elections();
    let (report, _) = folder.go_output("test src/raft1/calls.go --runs 90", "forget", 1);
    assert!(report.contains("forgets its vote for"), "{report}");
    assert!(report.contains(&folder.place("raft1/calls.go", "\"forget\"")), "{report}");
    let (report, _) = folder.go_output("test . --part A --runs 30", "retry", 0);
    assert!(!report.contains("forbids"), "{report}");
}

#[test]
#[ignore = "needs Go"]
fn an_unfinished_lab_is_told_how_far_it_gets() {
    let folder = with_elections();
    let (report, _) = folder.go_output("test . --runs 20", "", 2);
    assert!(
        report.contains(
            "part A (elections) passes, but you don't seem to have started part B (the log)"
        ),
        "{report}"
    );
    assert!(folder.go_output("test . --runs 20 --part 2A", "", 0).0.starts_with("ok in part A"));
    assert!(
        folder
            .go_output("test . --runs 20 --part B", "", 1)
            .0
            .contains("no client has received a response")
    );
    assert!(folder.go_output("test . --runs 20", "shy", 1).0.contains("but there's no leader"));
    assert!(
        folder.go_output("test . --runs 20", "name", 1).0.contains("Call names \"Raft.Vote\", but")
    );
}

#[test]
#[ignore = "needs Go"]
fn a_finding_says_if_it_needs_more_than_the_labs_network() {
    let folder = with_elections();
    folder.go_output("test . --part A --runs 40", "twice", 0);
    let (report, _) = folder.go_output("test . --runs 40 --faults duplicate,timeout", "twice", 1);
    assert!(report.contains("the lab's own tests don't inject: duplicate"), "{report}");
}

#[test]
#[ignore = "needs Go"]
fn the_layouts_without_a_module_are_built_and_the_testers_files_are_left_out() {
    const TESTER: &str = "package raft\nimport \"testing\"\nvar t *testing.T\n\
        func makeSeed() int64 { return missing }\n";
    const LABRPC: &str = "package labrpc\nfunc dispatch() { reflect.New(req.argsType) }\n";
    const BY_VALUE: &str = "var sent interface{} = args; if os.Getenv(\"MISTAKE\") != \"\" \
        { sent = *args }; var reply CopyReply";
    let of_2017 = [
        (RAFT, "6.5840/labgob", "labgob"),
        (RAFT, "6.5840/labrpc", "labrpc"),
        (RAFT, "CommandValid bool", "UseSnapshot bool"),
        (RAFT, "CommandIndex int", "Index int"),
        (RAFT, "message.CommandIndex", "message.Index"),
        (RAFT, "CommandValid: true, ", ""),
        (RAFT, "CommandIndex:", "Index:"),
        (RAFT, "Save(state.Bytes(), rf.snapshot)", "SaveRaftState(state.Bytes())"),
        (
            "raft/persister.go",
            "Save(state, snapshot []byte) {",
            "SaveRaftState(state []byte) { snapshot := p.snapshot;",
        ),
    ];
    let of_2020 = [(RAFT, "6.5840/labgob", "../labgob"), (RAFT, "6.5840/labrpc", "../labrpc")];
    let of_both = [
        (RAFT, "if me == 0 {", "if me == 0 && makeSeed() >= 0 {"),
        (RAFT, "SnapshotValid bool", "HasImage bool"),
        (RAFT, "SnapshotValid: true", "HasImage: true"),
        (RAFT, "\"sync\"", "\"os\"; \"sync\""),
        (RAFT, "var reply CopyReply", BY_VALUE),
        (RAFT, "args, &reply", "sent, &reply"),
    ];
    let folders = [&of_2017[..], &of_2020].map(|edits| {
        let folder = Folder::with_lab("fixed-leader", &[edits, &of_both].concat());
        let source = folder.0.path().join("src");
        fs::remove_file(source.join("go.mod")).unwrap();
        fs::write(source.join("raft/config.go"), TESTER).unwrap();
        fs::create_dir(source.join("labrpc")).unwrap();
        fs::write(source.join("labrpc/labrpc.go"), LABRPC).unwrap();
        let (report, notes) = folder.go_output("test . --runs 3", "", 0);
        assert!(report.starts_with("ok in part C"), "{report}");
        assert!(
            report.contains("linearizability: holds") && !notes.contains("note:"),
            "{notes}{report}"
        );
        folder
    });
    assert!(folders[1].go_output("test . --part D", "", 2).1.contains("has no part D"));
    let (report, _) = folders[1].go_output("test . --runs 1", "by value", 1);
    assert!(report.contains("Call passes a raft.CopyArgs to Raft.Copy"), "{report}");
}

#[test]
#[ignore = "needs Go"]
fn a_program_for_maelstrom_is_judged_by_its_answers() {
    let n0 = "if request.Dest == \"n0\" { panic(\"it is n0\") }; go answer(request)";
    let folder = Folder::with_lab("maelstrom", &[("main.go", "go answer(request)", n0)]);
    let (report, _) = folder.go_output("test src --runs 300", "", 1);
    assert!(report.starts_with("FAILED in lin-kv: linearizability was violated"), "{report}");
    let (report, _) = folder.go_output("test src --workload lin-kv --node-count 3 --runs 1", "", 1);
    assert!(report.contains("n3 failed: main.go:") && report.contains("it is n0"), "{report}");
    let (report, _) = folder.go_output("test src -w lin-kv --node-count 3 --runs 1", "", 1);
    assert!(report.contains("it is n0"), "{report}");
}

#[test]
#[ignore = "needs Go"]
fn bad_input_gets_a_sentence() {
    let folder = Folder::with_lab("elections", &[("raft1/calls.go", "votes := 1", "votes := one")]);
    let error = |arguments| folder.go_output(arguments, "", 2).1;
    assert!(
        error("test .").contains("\n./calls.go:19:11: undefined: one\n"),
        "{}",
        error("test .")
    );
    assert!(
        error("test src/raftapi").contains("src/raftapi contains no Go code that Kvorum can run")
    );
    assert!(error("test . --part E").contains("expected A for elections"));
    assert!(error("test . 3B").contains("use --part 3B"));
    assert!(error("nodes scr --part A").contains("The folder scr doesn't exist."));
    assert!(error("test . --node-count 9").contains("--node-count below 3 or above 7"));
    assert!(
        error("test . --real-time").contains("--real-time only applies to programs that run as")
    );
    assert!(error("test python3 raft.py --part A").contains("--part only applies to a folder"));
    for (bytes, words) in [
        (&b"\0asm\x01\0\0\0"[..], "module wasn't built by Kvorum"),
        (b"\0asm\x01\0\0\0\x01\x7f\x01", "truncated or damaged"),
        (b"package raft", "isn't a WebAssembly module"),
    ] {
        fs::write(folder.0.path().join("other.wasm"), bytes).unwrap();
        assert!(error("test other.wasm").contains(words), "{}", error("test other.wasm"));
    }
}

#[test]
fn no_result_replaces_a_file_of_the_lab() {
    let folder = Folder::with_lab("fixed-leader", &[]);
    let root = folder.0.path();
    fs::hard_link(root.join("src").join(RAFT), root.join("link")).unwrap();
    fs::write(root.join("src/raft/raft_test.go"), "package raft").unwrap();
    let before = files(root);
    for file in ["src/raft/persister.go", "src/raft/raft_test.go", "src/go.mod", "link"] {
        let (_, error) = folder.go_output(&format!("test src/raft --junit {file}"), "", 2);
        assert!(error.contains("won't be overwritten"), "{error}");
    }
    assert_eq!(files(root), before);
}

#[cfg(unix)]
#[test]
fn a_missing_or_old_go_gets_a_sentence() {
    let folder = Folder::with_lab("elections", &[]);
    let error = || {
        let output = folder.go_command("test .", "").env("PATH", folder.0.path()).output().unwrap();
        expect_status(output, 2).1
    };
    assert!(
        error().contains("needs Go 1.24 or later to build this folder, but found none"),
        "{}",
        error()
    );
    folder.add_executable("go", "#!/bin/sh\necho go1.22.5");
    assert!(error().contains("but found go1.22.5"), "{}", error());
}
