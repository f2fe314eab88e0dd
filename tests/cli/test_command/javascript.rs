//! Programs in JavaScript, which always run in simulated time.

use expect_test::expect;
use serde_json::Value;

use super::{Folder, RAFT, assert_contains_all, error_transcript, suggested, votes_twice};

const READ_INDEX: &str = include_str!("../../../crates/js/tests/programs/raft/data/read-index.js");

const FUNCTIONS: &str =
    include_str!("../../../crates/js/tests/programs/raft/data/ticking-functions-outbox.js");

/// A store on n1 that saves nothing. It is linearizable as long as n1 is never killed.
const FORGETFUL: &str = r#"({
  store: new Map(),
  answers: new Map(),
  state: "follower",
  currentTerm: 1,
  start(node) { if (node.id === "n1") this.state = "leader"; },
  request(node, id, { type, key, value, from }) {
    if (node.id !== "n1") return node.redirect(id, "n1");
    if (!this.answers.has(id)) {
      const before = this.store.get(key) ?? null;
      if (type === "set" || (type === "cas" && before === from)) this.store.set(key, value);
      if (type === "delete") this.store.delete(key);
      this.answers.set(id, before);
    }
    node.reply(id, this.answers.get(id));
  },
})"#;

#[test]
fn a_failure_report_shows_the_faulty_line_and_commands_that_reproduce_it() {
    let folder = Folder::with_files(&[("raft.js", &votes_twice())]);

    // The report is short, and shows both votes and the line that cast them.
    let report = folder.stdout("test raft.js --runs 20", 1);
    assert!(report.starts_with("FAILED: one-vote was violated at "), "{report}");
    let parts =
        ["shrunk to 3 nodes, ", "line      86:  this.votedFor = from;", "not checked before the"];
    assert_contains_all(&report, &parts);
    assert_eq!(report.matches("s  n2 votes for n").count(), 2, "{report}");
    assert!(report.lines().count() < 45, "{report}");

    // The saved run fails at the same time with the embedded program and with the file.
    let run = suggested(&report, "Watch it in the app: ").strip_prefix("open ").expect(&report);
    let file = run.strip_suffix(" --program raft.js").expect(&report);
    let replayed = folder.json(&format!("replay {file}"), 1);
    assert_eq!(folder.json(&format!("replay {run}"), 1)["at_us"], replayed["at_us"]);

    // Repeating the search finds the same failure and blames the same lines.
    let repeated = folder.json(suggested(&report, "Repeat it: "), 1);
    assert_eq!(repeated["judgments"]["one-vote"], replayed["judgments"]["one-vote"]);
    assert_eq!(repeated["failure"]["at_us"], replayed["at_us"]);
    assert_eq!(repeated["wrong_step"]["lines"][0]["line"], 86);
    assert_eq!(repeated["wrong_step"]["causes"][0]["line"], 82);
    assert_contains_all(
        &report,
        &["because   82:  let voteGranted = msg.term === this.currentTerm;  <- "],
    );
    assert_eq!(folder.file_names(), ["raft.js", file], "the same run needs no second file");

    // With the bug fixed, the same run passes.
    let fixed = Folder::with_files(&[("raft.js", RAFT), (file, &folder.read(file))]);
    assert_eq!(fixed.json(&format!("replay {run}"), 0)["at_us"], replayed["at_us"]);
}

#[test]
fn a_correct_program_that_saves_data_passes_with_kills() {
    let folder = Folder::with_files(&[("raft.js", RAFT)]);

    let report = folder.json("test raft.js --runs 60 --nodes 3", 0);

    assert_eq!([&report["outcome"], &report["time"]], ["passed", "simulated"]);
    assert_eq!(report["tested"]["runs"], 60);
    assert!(report["faults"]["kill"].is_u64(), "{report}");
    assert_eq!(report["judgments"]["election-safety"]["outcome"], "holds");
    assert_eq!(report["fields"]["currentTerm"], "currentTerm");

    // A passing test saves no run.
    assert_eq!(folder.file_names(), ["raft.js"]);
}

#[test]
fn the_first_line_lists_a_forbidden_step_and_the_unchecked_properties() {
    // Raft forbids a node to run without a timer. This program also has no log to check.
    let folder = Folder::with_files(&[("store.js", FORGETFUL)]);

    let report = folder.stdout("test store.js --faults none --runs 3", 0);

    let first = report.lines().next().expect("a verdict");
    assert!(first.starts_with("ok: no violation was found, but Raft forbids "), "{report}");
    assert!(first.contains("(paper 5.2); not checked: "), "{report}");
    assert!(first.contains("log-matching") && !first.contains("liveness"), "{report}");
}

#[test]
fn a_report_lists_every_action_and_explains_the_messages_that_they_name() {
    // With this bug, a stale response can confirm a read.
    let program = READ_INDEX.replace("q.round > r.round", "q.round >= r.round");
    let report =
        Folder::with_files(&[("raft.js", &program)]).stdout("test raft.js --runs 60 --seed 5", 1);

    // The action that duplicates a message shows its sender, receiver, and contents.
    let duplicate = report.lines().find(|line| line.contains("s  duplicate m")).expect(&report);
    assert_contains_all(duplicate, &[" as m", " -> n", "{ type: \"MsgAppResp\", term: 1, "]);

    // The list starts at time 0 and omits nothing.
    assert_contains_all(&report, &["0.000s  network latency 2ms\n"]);
    assert!(!report.contains("earlier action"), "{report}");
}

#[test]
fn a_report_shows_the_command_and_term_of_a_lost_committed_entry() {
    // Remove a call to `save`, so that a crash loses data.
    let program = READ_INDEX.replace("add(id);\n      node.save(this.hard);", "add(id);");
    let report = Folder::with_files(&[("raft.js", &program)]).stdout("test raft.js --runs 20", 1);

    let commit = report.lines().find(|line| line.contains("considers entry")).expect(&report);
    assert_contains_all(commit, &["type: \"set\", key: \"k1\", value: \"v2\"", "` from term 1"]);
}

#[test]
fn a_liveness_failure_shows_each_nodes_state_and_the_repeating_messages() {
    // The nodes ignore clients, and send n2 a message every 500 ms that it rejects.
    let program = FORGETFUL.replace(
        "  request(node, id, { type, key, value, from }) {",
        "  timer(node) { node.send('n2', { type: 'Ask' }); node.setTimer('ask', 500); },
  receive(node, from, { type }) { if (type === 'Ask') node.send(from, { type: 'Refusal' }); },
  request(node, id, { type, key, value, from }) { return;",
    );
    let program = program.replace("start(node) {", "start(node) { node.setTimer('ask', 500);");
    let folder = Folder::with_files(&[("store.js", &program)]);

    let test = "test store.js --faults none --nodes 3 --runs 1";
    let parts = [
        "FAILED: liveness was violated",
        "  n1  leader, term 1\n  n2  follower, term 1\n",
        " times  n1 -> n2 { type: \"Ask\" }\n",
        " times  n2 -> n1 { type: \"Refusal\" }\n",
    ];
    assert_contains_all(&folder.stdout(test, 1), &parts);
    assert_eq!(folder.json(test, 1)["failure"]["stall"]["nodes"]["n3"], "follower, term 1");
}

#[test]
fn a_program_that_saves_no_data_is_killed_unless_it_opts_out() {
    let folder = Folder::with_files(&[("store.js", FORGETFUL)]);
    let test = "test store.js --property linearizability --runs 100";

    // By default, a kill makes the store lose its data.
    let report = folder.json(test, 1);
    assert_eq!(report["failure"]["property"], "linearizability");
    assert_contains_all(&report["failure"]["events"].to_string(), &["restart n1"]);
    assert_contains_all(&report["notes"].to_string(), &["--faults no-kill"]);

    // With `no-kill`, there are network faults but no crashes or disk faults.
    let report = folder.json(&format!("{test} --faults no-kill"), 0);
    for fault in ["kill", "tear", "disk"] {
        assert_eq!(report["faults"][fault], Value::Null, "{report}");
    }
    assert!(report["faults"]["partition"].is_u64(), "{report}");
}

#[test]
fn a_search_is_inconclusive_if_a_requested_fault_never_occurs() {
    let folder = Folder::with_files(&[("store.js", FORGETFUL)]);
    let test = "test --property linearizability --runs 3 store.js";

    // This program doesn't support leadership transfers.
    let report = folder.json(&format!("{test} --faults transfer"), 2);
    assert_eq!(report["outcome"], "inconclusive");
    assert_eq!(report["inconclusive"]["reason"], "these faults never occurred: transfer");

    // The same search passes if no faults are requested.
    assert_contains_all(
        &folder.stdout(&format!("{test} --faults none"), 0),
        &["ok: ", "\nno faults\n"],
    );
}

#[test]
fn a_search_is_inconclusive_if_no_write_gets_a_response() {
    let reads_only = "({ request(node, id, op) { if (op.type === 'get') node.reply(id, null); } })";
    let folder = Folder::with_files(&[("reads.js", reads_only)]);

    let report = folder.json("test --property linearizability --runs 3 reads.js", 2);

    assert_eq!(report["outcome"], "inconclusive");
    assert_contains_all(&report["inconclusive"]["reason"].to_string(), &["only 0 of "]);
    assert_eq!(report["judgments"]["linearizability"]["outcome"], "holds");
}

#[test]
fn a_report_quotes_the_lines_that_were_never_executed() {
    // No client uses this key. The statement becomes line 9 of the program.
    let never = "if (key === 'secret') node.log('never');";
    let program =
        FORGETFUL.replace("    if (!this.answers", &format!("    {never}\n    if (!this.answers"));
    let folder = Folder::with_files(&[("store.js", &program)]);
    let test = "test store.js --faults none --runs 20";

    assert_contains_all(
        &folder.stdout(test, 0),
        &[" had code that was never executed", &format!(" 9:  {never}\n")],
    );

    let lines = folder.json(test, 0)["unreached_lines"].to_string();
    assert!(lines.contains("secret") && !lines.contains("node.reply"), "{lines}");
}

/// Each core has its own seed, and any of them may be the first to find the bug.
#[test]
fn a_failure_from_a_parallel_search_can_be_repeated() {
    let folder = Folder::with_files(&[("raft.js", &votes_twice())]);
    let found = folder.json("test raft.js --seed=5 --time-limit 10m", 1);

    // The suggested command uses `--runs`, which makes the search deterministic.
    let repeat = suggested(found["repeat"].as_str().expect("a command"), "");
    assert!(repeat.contains(" --runs ") && !repeat.contains("--time-limit"), "{repeat}");

    let repeated: Value = serde_json::from_str(&folder.stdout(repeat, 1)).expect("JSON");
    assert_eq!(found["failure"], repeated["failure"]);
}

#[test]
fn the_time_limit_ends_a_search() {
    let folder = Folder::with_files(&[("store.js", FORGETFUL)]);

    let report = folder.json("test store.js --faults none --time-limit 1ms", 0);
    assert_eq!(report["outcome"], "passed");
}

#[test]
fn a_flag_that_is_unknown_or_does_not_apply_to_javascript_is_rejected() {
    let folder = Folder::with_files(&[("raft.js", RAFT)]);

    let errors = error_transcript(
        &folder,
        &[
            "test raft.js --jsno",
            "test raft.js --workload echo",
            "test raft.js --nodes 9",
            "test raft.js --runs 0",
        ],
    );

    expect![[r#"
        $ kvorum test raft.js --jsno
        error: Unknown flag `--jsno`. Did you mean `--json`?
        $ kvorum test raft.js --workload echo
        error: --workload only applies to programs that run as separate processes.
        If this is a Node.js program that speaks Maelstrom's protocol, run: kvorum test node raft.js
        $ kvorum test raft.js --nodes 9
        error: --nodes below 3 or above 7 only applies to programs that run as separate processes.
        If this is a Node.js program that speaks Maelstrom's protocol, run: kvorum test node raft.js
        $ kvorum test raft.js --runs 0
        error: invalid value '0' for '--runs <COUNT>': expected a whole number that's at least 1
        For more information, try '--help'.
    "#]]
    .assert_eq(&errors);
}

#[test]
fn an_unusable_target_property_or_output_file_is_explained() {
    let folder =
        Folder::with_files(&[("raft.js", RAFT), ("node.js", "let count = 0;\nrequire('fs');")]);

    for (arguments, expected_error) in [
        ("missing.js", "missing.js: can't be read"),
        ("node.js", "kvorum test node node.js"),
        ("raft.js --property speed", "there is no property `speed`"),
        ("raft.js --save no/such.kvorum", "Choose another file for --save"),
        ("raft.js --junit no/such.xml", "another file for --junit"),
        ("./nowhere", "Can't find the program ./nowhere"),
        (
            "./nowhere --real-time --runs 3",
            "--runs requires simulated time, but --real-time requires",
        ),
    ] {
        let (_, error) = folder.stdout_and_stderr(&format!("test {arguments}"), 2);
        assert_contains_all(&error, &[expected_error]);
    }
}

#[test]
#[ignore = "thorough"]
fn an_excluded_fault_is_not_injected_as_part_of_another_fault() {
    let folder = Folder::with_files(&[("raft.js", RAFT)]);
    let injects_pause_and_partition = |list| {
        let report = folder.json(&format!("test raft.js --runs 250 --faults {list}"), 0);
        ["pause", "partition"].map(|fault| report["faults"][fault].is_u64())
    };

    // The `leader` fault pauses or isolates the leader.
    assert_eq!(injects_pause_and_partition("leader"), [true, true]);
    assert_eq!(injects_pause_and_partition("leader,no-pause"), [false, true]);
    assert_eq!(injects_pause_and_partition("no-partition --faults leader"), [true, false]);
}

#[test]
fn a_swarm_without_kills_restarts_no_node() {
    // The program throws an error when it restarts with saved data.
    let detector = "start(node) { if (node.saved) throw new Error('killed');";
    assert_eq!(RAFT.matches("start(node) {").count(), 1);
    let folder = Folder::with_files(&[("raft.js", &RAFT.replace("start(node) {", detector))]);

    let swarm = "swarm --program raft.js --property program --seeds 0..8";
    assert_contains_all(&folder.stdout(&format!("{swarm} --first"), 1), &["killed"]);
    folder.stdout(&format!("{swarm} --faults no-kill"), 0);
}

#[test]
fn the_last_value_of_a_repeated_flag_wins() {
    let folder = Folder::with_files(&[("store.js", FORGETFUL), ("raft.js", &votes_twice())]);

    let report = folder.json("test store.js --faults none --runs 9 --runs 2", 0);
    assert_eq!(report["tested"]["runs"], 2);

    // The command that repeats a failure has the flag only once.
    let report = folder.stdout("test raft.js --runs 30 --runs=20", 1);
    assert_eq!(suggested(&report, "Repeat it: ").matches("--runs").count(), 1, "{report}");
}

#[test]
#[ignore = "thorough"]
fn test_and_replay_both_show_the_causes_of_a_stall() {
    // The leader doesn't count its own log toward a majority.
    let program = FUNCTIONS.replace("[top(s.disk), ...[...s.progress", "[...[...s.progress");
    let folder = Folder::with_files(&[("raft.js", &program)]);
    let causes =
        ["const marks = [...[...s.progress", "receives responses but does not commit entry"];

    assert_contains_all(&folder.stdout("test raft.js --runs 60 --save stall.kvorum", 1), &causes);

    let replayed = folder.stdout("replay stall.kvorum", 1);
    assert_contains_all(replayed.split_once("the stall:\n").expect(&replayed).1, &causes);
}

#[test]
fn an_unsaved_vote_in_guessed_fields_is_a_failure_with_kills_and_inconclusive_without() {
    let program = FUNCTIONS.replace("d.vote = from;\n    io.dirty = true;", "d.vote = from;");
    let folder = Folder::with_files(&[("raft.js", &program)]);

    // After a kill, the node forgets its vote and votes again.
    let report = folder.stdout("test raft.js --runs 60", 1);
    assert_contains_all(&report, &["FAILED: one-vote was violated", "without saving it first"]);

    // This program counts ticks, so an election takes several timeouts at one instant.
    let mut timeouts = report.lines().filter(|line| line.contains("s  timeout n"));
    assert!(timeouts.any(|line| line.ends_with(" times)")), "{report}");

    // Without kills, both the test and its replay mention the unsaved vote.
    let harmless = "test raft.js --runs 60 --faults no-kill --save harmless.kvorum";
    assert_contains_all(&folder.stdout(harmless, 2), &["without saving it first"]);
    assert_contains_all(&folder.stdout("replay harmless.kvorum", 2), &["without saving it first"]);
}
