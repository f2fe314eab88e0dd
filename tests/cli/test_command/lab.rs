//! Labs in Go. Each test edits a copy of a small lab from `tests/labs`. The edits add variants,
//! which are bugs or unusual designs that the `MISTAKE` environment variable selects at run time,
//! so that each lab is compiled only once.

mod errors;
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

use self::variants::{WITH_ELECTIONS, WITH_LOG};
use super::{Folder, ROOT, assert_contains_all, assert_status};

/// A file, a piece of it, and its replacement.
type Edit = (&'static str, &'static str, &'static str);

const RAFT: &str = "raft/raft.go";

/// Runs a lab without any of its variants.
const BASELINE: &str = "";

/// Reads every file under a folder.
fn read_all_files(folder: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut all = BTreeMap::new();
    for path in fs::read_dir(folder).expect("a folder").flatten().map(|entry| entry.path()) {
        match fs::read(&path) {
            Ok(bytes) => drop(all.insert(path, bytes)),
            Err(_) => all.extend(read_all_files(&path)),
        }
    }
    all
}

impl Folder {
    /// A folder with an edited copy of a lab in `src`.
    fn with_lab(name: &str, edits: &[Edit]) -> Self {
        let folder = Self::with_files(&[]);
        let original = Path::new(ROOT).join("tests/labs").join(name);
        for (path, bytes) in read_all_files(&original) {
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

    /// Builds a `kvorum` command that selects a variant and uses the shared build cache.
    fn variant_command(&self, arguments: &str, variant: &str) -> Command {
        let mut command = self.command(arguments);
        command
            .env("KVORUM_CACHE", Path::new(env!("CARGO_TARGET_TMPDIR")).join("labs"))
            .env("MISTAKE", variant);
        command
    }

    /// Runs a command that must exit with `status`, and returns its stdout and stderr.
    fn variant_output(&self, arguments: &str, variant: &str, status: i32) -> (String, String) {
        assert_status(self.variant_command(arguments, variant).output().expect("it starts"), status)
    }

    fn variant_text(&self, arguments: &str, variant: &str, status: i32) -> String {
        self.variant_output(arguments, variant, status).0
    }

    fn variant_json(&self, arguments: &str, variant: &str, status: i32) -> Value {
        let text = self.variant_text(&format!("{arguments} --json"), variant, status);
        serde_json::from_str(&text).expect(&text)
    }

    /// Finds the first line of a file in `src` that contains `words`, and returns `file:line`.
    fn line_containing(&self, file: &str, words: &str) -> String {
        let line = self
            .read(&format!("src/{file}"))
            .lines()
            .position(|it| it.contains(words))
            .expect(words);
        format!("{}:{}", file.rsplit('/').next().unwrap_or(file), line + 1)
    }
}

/// Copies the lab that replicates a log. The first caller compiles it for the others.
fn lab_with_log() -> Folder {
    static COMPILED: OnceLock<()> = OnceLock::new();
    let folder = Folder::with_lab("fixed-leader", WITH_LOG);
    COMPILED.get_or_init(|| drop(folder.variant_output("test . --part A --runs 1", "exit", 1)));
    folder
}

/// Copies the lab that only holds elections. The first caller compiles it for the others.
fn lab_with_elections() -> Folder {
    static COMPILED: OnceLock<()> = OnceLock::new();
    let folder = Folder::with_lab("elections", WITH_ELECTIONS);
    COMPILED.get_or_init(|| drop(folder.variant_output("test . --runs 1", "name", 1)));
    folder
}

#[test]
#[ignore = "needs Go"]
fn a_correct_lab_passes_deterministically_and_its_files_are_unchanged() {
    let folder = lab_with_log();
    let files_before = read_all_files(folder.0.path());
    let runs = sweep::size(1, 3);
    let test = format!("test . --runs {runs} --json");

    // Two tests print the same report, and neither writes to the lab.
    let (json, progress) = folder.variant_output(&test, BASELINE, 0);
    assert_eq!(folder.variant_text(&test, BASELINE, 0), json);
    assert_eq!(read_all_files(folder.0.path()), files_before);

    // The lab passes the earlier parts on its way to the last one.
    assert_contains_all(&progress, &[&format!("part B (the log): no violation in {runs} run")]);
    let report: Value = serde_json::from_str(&json).unwrap();
    assert_eq!(report["part"], "D");
    assert_eq!(report["wrong_step"], Value::Null);
    assert!(report["judgments"]["linearizability"].is_object(), "{report}");

    // By default, a lab's messages aren't duplicated and its nodes aren't paused.
    assert_eq!(report["faults"]["duplicate"], Value::Null);
    assert_eq!(report["faults"]["pause"], Value::Null);
}

#[test]
#[ignore = "needs Go"]
fn a_node_that_crashes_or_hangs_fails_with_the_line_responsible() {
    let folder = lab_with_log();

    // Each row has a variant, some text from the line to blame, and the expected message.
    for (variant, line, words) in [
        ("panic", "switch mistake", "panic: runtime error: index out of range [99]"),
        ("exit", "switch mistake", "it exited with status 3"),
        ("counting", "switch mistake", "it's stuck in an infinite loop"),
        ("memory", "switch mistake", "it needs more than 64 MiB of memory"),
        ("recursion", "func deep", "its calls are nested too deeply"),
        ("deadlock", "\"deadlock\"", "deadlock: GetState has been blocked for"),
        ("skip", "\"deadlock\"", "it applies index 3, but index 2 is next"),
    ] {
        let report = folder.variant_text("test src/raft --part 3b --runs 9", variant, 1);

        let expected = format!("failed: {}: {words}", folder.line_containing(RAFT, line));
        assert!(report.lines().next().unwrap().contains(&expected), "{variant}: {report}");
    }
}

#[test]
#[ignore = "needs Go"]
fn a_busy_loop_fails_a_lab_after_all_parts_have_been_searched() {
    let folder = lab_with_log();

    let (report, progress) = folder.variant_output("test . --runs 1", "spin", 1);

    assert!(!(progress + &report).contains("no violation"), "{report}");
    assert_contains_all(&report, &["no other failures through part D"]);

    // The report points at the `for`, which is just above the loop's first statement.
    let first_statement = folder.line_containing(RAFT, "message, isDue :=");
    let line: u32 = first_statement.strip_prefix("raft.go:").unwrap().parse().unwrap();
    assert_contains_all(
        &report,
        &[&format!("raft.go:{}: this loop spins without sleeping", line - 1)],
    );
}

#[test]
#[ignore = "needs Go"]
fn overwriting_an_entry_violates_log_matching_and_blames_its_line() {
    let folder = lab_with_log();

    let report = folder.variant_text("test . --runs 3", "entry", 1);

    assert!(
        report.starts_with("FAILED in part B (the log): log-matching was violated"),
        "{report}"
    );
    assert_contains_all(&report, &[&folder.line_containing(RAFT, "\"entry\"")]);
}

#[test]
#[ignore = "needs Go"]
fn erasing_a_saved_snapshot_fails_and_blames_its_line() {
    let folder = lab_with_log();

    let report = folder.variant_text("test . --part D --runs 40", "snapshot", 1);

    assert_contains_all(
        &report,
        &["but replaces it with none", &folder.line_containing(RAFT, "\"snapshot\"")],
    );
}

#[test]
#[ignore = "needs Go"]
fn committing_without_a_majority_is_inconclusive_and_blames_its_line() {
    let folder = lab_with_log();

    let report = folder.variant_text("test . --part B --runs 2", "minority", 2);

    let commit_line = folder.line_containing(RAFT, "rf.commitIndex = length");
    let step = "on only 1 node, which is not a majority";
    assert_contains_all(&report, &["INCONCLUSIVE", step, &commit_line]);
}

#[test]
#[ignore = "needs Go"]
fn the_final_report_mentions_a_wrong_step_from_an_earlier_part() {
    let folder = lab_with_log();

    // The "minority" variant commits entries without a majority.
    let report = folder.variant_text("test . --runs 2 --faults none", "minority", 2);

    let place = folder.line_containing(RAFT, "rf.commitIndex = length");
    assert!(report.starts_with("INCONCLUSIVE: Kvorum saw a wrong step"), "{report}");
    assert_contains_all(&report, &["part C (persistence): no violation"]);
    assert_contains_all(&report, &[&format!("part B (the log) has a wrong step: {place}: n1")]);
}

#[test]
#[ignore = "needs Go"]
fn a_double_vote_is_reported_with_its_source_but_saved_without_it() {
    let folder = lab_with_elections();

    let report = folder.variant_text("test src --runs 50 --save run.kvorum", "vote", 1);
    assert!(report.starts_with("FAILED in part A (elections): one-vote was violated"), "{report}");

    // The report quotes the line that votes, and what the node logged.
    let place = folder.line_containing("raft1/calls.go", "rf.votedFor = args.From");
    assert_contains_all(&report, &[&format!("{place}:  rf.votedFor = args.From")]);
    assert!(
        report.lines().any(|line| line.contains(" | ") && line.contains(" yes to ")),
        "{report}"
    );

    // The saved run contains no Go code, but still shows the violation.
    let run = folder.read("run.kvorum");
    assert!(!run.contains("rf."), "{run}");
    let trace = kvorum_trace::simulated::embedded_trace(&run).unwrap();
    let final_state = kvorum_trace::Observation::of_file(&trace).unwrap().at_end();
    assert!(
        kvorum_playground::ViewSource::contradictions(&final_state)
            .iter()
            .any(|it| it.property == "one-vote")
    );
}

#[test]
#[ignore = "needs Go"]
fn a_double_vote_is_blamed_on_the_line_that_cleared_the_first_vote() {
    let folder = lab_with_elections();

    let report = folder.variant_text("test src/raft1/calls.go --runs 90", "forget", 1);

    assert_contains_all(
        &report,
        &["forgets its vote for", &folder.line_containing("raft1/calls.go", "\"forget\"")],
    );
}

#[test]
#[ignore = "needs Go"]
fn retrying_a_vote_request_is_not_a_wrong_step() {
    let folder = lab_with_elections();

    let report = folder.variant_text("test . --part A --runs 30", "retry", 0);

    assert!(!report.contains("forbids"), "{report}");
}

#[test]
#[ignore = "needs Go"]
fn the_verdict_on_a_lab_with_only_elections_depends_on_the_requested_part() {
    let folder = lab_with_elections();

    // Without `--part`, the test is inconclusive.
    let report = folder.variant_json("test . --runs 20", BASELINE, 2);
    let reason = "part A (elections) passes, but you don't seem to have started part B (the log)";
    assert_contains_all(&report["inconclusive"]["reason"].to_string(), &[reason]);

    // Part A passes. `2A` is another name for it.
    let report = folder.variant_json("test . --runs 20 --part 2A", BASELINE, 0);
    assert_eq!([&report["outcome"], &report["part"]], ["passed", "A"]);

    // Part B fails.
    let report = folder.variant_text("test . --runs 20 --part B", BASELINE, 1);
    assert_contains_all(&report, &["no client has received a response"]);
}

#[test]
#[ignore = "needs Go"]
fn a_lab_that_never_elects_a_leader_fails() {
    // The "shy" variant never counts enough votes.
    let report = lab_with_elections().variant_text("test . --runs 20", "shy", 1);

    assert_contains_all(&report, &["but there's no leader"]);
}

#[test]
#[ignore = "needs Go"]
fn calling_an_rpc_method_that_does_not_exist_fails() {
    let report = lab_with_elections().variant_text("test . --runs 20", "name", 1);

    assert_contains_all(&report, &["Call names \"Raft.Vote\", but"]);
}

#[test]
#[ignore = "needs Go"]
fn a_failure_notes_faults_that_the_labs_own_tests_do_not_inject() {
    let folder = lab_with_elections();

    // The "twice" variant panics on a duplicate vote request, so it passes by default.
    folder.variant_output("test . --part A --runs 40", "twice", 0);

    let report = folder.variant_text("test . --runs 40 --faults duplicate,timeout", "twice", 1);
    assert_contains_all(&report, &["the lab's own tests don't inject: duplicate"]);
}

#[test]
#[ignore = "needs Go"]
fn labs_in_the_2017_and_2020_layouts_run_without_go_mod_or_the_testers_files() {
    // The course's own files don't compile here, so Kvorum must leave them out.
    const TESTER: &str = "package raft\nimport \"testing\"\nvar t *testing.T\n\
        func makeSeed() int64 { return missing }\n";
    const LABRPC: &str = "package labrpc\nfunc dispatch() { reflect.New(req.argsType) }\n";
    const BY_VALUE: &str = "var sent interface{} = args; if os.Getenv(\"MISTAKE\") != \"\" \
        { sent = *args }; var reply CopyReply";

    // The 2017 lab has GOPATH imports and an older API. The 2020 lab has relative imports.
    let edits_2017 = [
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
    let edits_2020 = [(RAFT, "6.5840/labgob", "../labgob"), (RAFT, "6.5840/labrpc", "../labrpc")];
    let common_edits = [
        (RAFT, "if me == 0 {", "if me == 0 && makeSeed() >= 0 {"),
        (RAFT, "SnapshotValid bool", "HasImage bool"),
        (RAFT, "SnapshotValid: true", "HasImage: true"),
        (RAFT, "\"sync\"", "\"os\"; \"sync\""),
        (RAFT, "var reply CopyReply", BY_VALUE),
        (RAFT, "args, &reply", "sent, &reply"),
    ];

    let folders = [&edits_2017[..], &edits_2020].map(|edits| {
        let folder = Folder::with_lab("fixed-leader", &[edits, &common_edits].concat());
        let source = folder.0.path().join("src");
        fs::remove_file(source.join("go.mod")).unwrap();
        fs::write(source.join("raft/config.go"), TESTER).unwrap();
        fs::create_dir(source.join("labrpc")).unwrap();
        fs::write(source.join("labrpc/labrpc.go"), LABRPC).unwrap();

        // Neither layout has snapshots, so part C is the last.
        let (report, notes) = folder.variant_output("test . --runs 3", BASELINE, 0);
        assert!(report.starts_with("ok in part C"), "{report}");
        assert!(
            report.contains("linearizability: holds") && !notes.contains("note:"),
            "{notes}{report}"
        );
        folder
    });

    assert!(folders[1].variant_output("test . --part D", BASELINE, 2).1.contains("has no part D"));

    // This version of labrpc also requires a call's argument to have the handler's exact type.
    let report = folders[1].variant_text("test . --runs 1", "by value", 1);
    assert_contains_all(&report, &["Call passes a raft.CopyArgs to Raft.Copy"]);
}

/// Copies the Go program for Maelstrom, with a panic if a node's name is n0. The first caller
/// compiles it for the others.
fn maelstrom_program() -> Folder {
    static COMPILED: OnceLock<()> = OnceLock::new();
    let panic_on_n0 = "if request.Dest == \"n0\" { panic(\"it is n0\") }; go answer(request)";
    let folder = Folder::with_lab("maelstrom", &[("main.go", "go answer(request)", panic_on_n0)]);
    let test = "test src -w lin-kv --node-count 3 --runs 1";
    COMPILED.get_or_init(|| drop(folder.variant_output(test, BASELINE, 1)));
    folder
}

#[test]
#[ignore = "needs Go"]
fn a_go_program_for_maelstrom_is_checked_for_linearizability() {
    // The nodes don't replicate, so they return stale values.
    let report = maelstrom_program().variant_json("test src --runs 300", BASELINE, 1);

    assert_eq!(report["part"], "lin-kv");
    assert_eq!(report["failure"]["property"], "linearizability");
}

#[test]
#[ignore = "needs Go"]
fn node_count_gives_a_go_program_a_node_named_n0() {
    let folder = maelstrom_program();

    // The node that the program knows as n0 panics. The report calls it n3.
    let report =
        folder.variant_text("test src --workload lin-kv --node-count 3 --runs 1", BASELINE, 1);
    assert_contains_all(&report, &["n3 failed: main.go:", "it is n0"]);

    // The short flag works too.
    let report = folder.variant_text("test src -w lin-kv --node-count 3 --runs 1", BASELINE, 1);
    assert_contains_all(&report, &["it is n0"]);
}
