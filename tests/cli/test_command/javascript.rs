//! Programs in JavaScript, which always run in simulated time.

use serde_json::Value;

use super::{Folder, RAFT, assert_has, suggested, votes_twice};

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
fn a_bug_is_reported_with_its_events_its_line_and_the_next_commands() {
    let folder = Folder::with(&[("raft.js", &votes_twice())]);
    let report = folder.text("test raft.js --runs 20", 1);
    assert!(report.starts_with("FAILED: one-vote was violated at "), "{report}");
    let parts =
        ["shrunk to 3 nodes, ", "line      86:  this.votedFor = from;", "not checked before the"];
    assert_has(&report, &parts);
    assert_eq!(report.matches("s  n2 votes for n").count(), 2, "{report}");
    assert!(report.lines().count() < 45, "{report}");

    let run = suggested(&report, "Watch it in the app: ").strip_prefix("open ").expect(&report);
    let file = run.strip_suffix(" --program raft.js").expect(&report);
    let replayed = folder.json(&format!("replay {file}"), 1);
    assert_eq!(folder.json(&format!("replay {run}"), 1)["at_us"], replayed["at_us"]);
    let repeated = folder.json(suggested(&report, "Repeat it: "), 1);
    assert_eq!(repeated["judgments"]["one-vote"], replayed["judgments"]["one-vote"]);
    assert_eq!(repeated["failure"]["at_us"], replayed["at_us"]);
    assert_eq!(repeated["wrong_step"]["lines"][0]["line"], 86);
    assert_eq!(repeated["wrong_step"]["causes"][0]["line"], 82);
    assert_has(&report, &["because   82:  let voteGranted = msg.term === this.currentTerm;  <- "]);
    assert_eq!(folder.names(), ["raft.js", file], "the same run needs no second file");

    let fixed = Folder::with(&[("raft.js", RAFT), (file, &folder.read(file))]);
    assert_eq!(fixed.json(&format!("replay {run}"), 0)["at_us"], replayed["at_us"]);
}

#[test]
fn a_correct_program_that_keeps_data_is_killed_and_passes() {
    let folder = Folder::with(&[("raft.js", RAFT)]);
    let report = folder.json("test raft.js --runs 60 --nodes 3", 0);
    assert_eq!([&report["outcome"], &report["time"]], ["passed", "simulated"]);
    assert_eq!(report["tested"]["runs"], 60);
    assert!(report["faults"]["kill"].is_u64(), "{report}");
    assert_eq!(report["judgments"]["election-safety"]["outcome"], "holds");
    assert_eq!(report["fields"]["currentTerm"], "currentTerm");
    assert_eq!(folder.names(), ["raft.js"]);
}

#[test]
fn the_first_line_names_what_was_not_judged() {
    let folder = Folder::with(&[("store.js", FORGETFUL)]);
    let report = folder.text("test store.js --faults none --runs 3", 0);
    let first = report.lines().next().expect("a verdict");
    assert!(first.starts_with("ok: no violation was found, but Raft forbids "), "{report}");
    assert!(first.contains("(paper 5.2); not checked: "), "{report}");
    assert!(first.contains("log-matching") && !first.contains("liveness"), "{report}");
}

#[test]
fn a_report_lists_every_action_and_explains_the_messages_that_they_name() {
    let program = READ_INDEX.replace("q.round > r.round", "q.round >= r.round");
    let report = Folder::with(&[("raft.js", &program)]).text("test raft.js --runs 60 --seed 5", 1);
    let duplicate = report.lines().find(|line| line.contains("s  duplicate m")).expect(&report);
    assert_has(duplicate, &[" as m", " -> n", "{ type: \"MsgAppResp\", term: 1, "]);
    assert_has(&report, &["0.000s  network latency 2ms\n"]);
    assert!(!report.contains("earlier action"), "{report}");
}

#[test]
fn a_lost_entry_is_shown_as_it_was_committed() {
    let program = READ_INDEX.replace("add(id);\n      node.save(this.hard);", "add(id);");
    let report = Folder::with(&[("raft.js", &program)]).text("test raft.js --runs 20", 1);
    let commit = report.lines().find(|line| line.contains("considers entry")).expect(&report);
    assert_has(commit, &["type: \"set\", key: \"k1\", value: \"v2\"", "` from term 1"]);
}

#[test]
fn a_stall_is_shown_with_each_node_and_the_messages_that_repeat() {
    let refuses = FORGETFUL.replace(
        "  request(node, id, { type, key, value, from }) {",
        "  timer(node) { node.send('n2', { type: 'Ask' }); node.setTimer('ask', 500); },
  receive(node, from, { type }) { if (type === 'Ask') node.send(from, { type: 'Refusal' }); },
  request(node, id, { type, key, value, from }) { return;",
    );
    let refuses = refuses.replace("start(node) {", "start(node) { node.setTimer('ask', 500);");
    let folder = Folder::with(&[("store.js", &refuses)]);
    let test = "test store.js --faults none --nodes 3 --runs 1";
    let parts = [
        "FAILED: liveness was violated",
        "  n1  leader, term 1\n  n2  follower, term 1\n",
        " times  n1 -> n2 { type: \"Ask\" }\n",
        " times  n2 -> n1 { type: \"Refusal\" }\n",
    ];
    assert_has(&folder.text(test, 1), &parts);
    assert_eq!(folder.json(test, 1)["failure"]["stall"]["nodes"]["n3"], "follower, term 1");
}

#[test]
fn a_program_without_data_is_killed_only_on_request() {
    let folder = Folder::with(&[("store.js", FORGETFUL)]);
    let test = "test store.js --property linearizability --runs 100";
    let report = folder.json(test, 0);
    assert_has(&report["notes"].to_string(), &["No nodes were killed"]);
    for fault in ["kill", "tear", "disk"] {
        assert_eq!(report["faults"][fault], Value::Null, "{report}");
    }
    assert!(report["faults"]["partition"].is_u64(), "{report}");
    let report = folder.text(&format!("{test} --faults kill"), 1);
    assert_has(&report, &["FAILED: linearizability was violated", "s  kill n1\n"]);
}

#[test]
fn a_search_without_its_faults_or_without_answers_is_inconclusive() {
    let reads_only = "({ request(node, id, op) { if (op.type === 'get') node.reply(id, null); } })";
    let folder = Folder::with(&[("store.js", FORGETFUL), ("reads.js", reads_only)]);
    let test = |rest| format!("test --property linearizability --runs 3 {rest}");
    let report = folder.text(&test("store.js --faults transfer"), 2);
    assert!(report.starts_with("INCONCLUSIVE: these faults never occurred: transfer."), "{report}");
    assert_has(&folder.text(&test("store.js --faults none"), 0), &["ok: ", "\nno faults\n"]);
    assert_has(
        &folder.text(&test("reads.js"), 2),
        &["INCONCLUSIVE: only 0 of ", "linearizability: holds"],
    );
}

#[test]
fn the_lines_that_no_run_has_reached_are_quoted() {
    let never = "if (key === 'secret') node.log('never');";
    let program =
        FORGETFUL.replace("    if (!this.answers", &format!("    {never}\n    if (!this.answers"));
    let folder = Folder::with(&[("store.js", &program)]);
    let test = "test store.js --faults none --runs 20";
    assert_has(
        &folder.text(test, 0),
        &[" had code that was never executed", &format!(" 9:  {never}\n")],
    );
    let lines = folder.json(test, 0)["unreached_lines"].to_string();
    assert!(lines.contains("secret") && !lines.contains("node.reply"), "{lines}");
}

/// Each core has its own seed, and any of them may be the first to find the bug.
#[test]
fn a_finding_of_any_core_can_be_repeated() {
    let folder = Folder::with(&[("raft.js", &votes_twice())]);
    let found = folder.json("test raft.js --seed=5 --time-limit 10m", 1);
    let repeat = suggested(found["repeat"].as_str().expect("a command"), "");
    assert!(repeat.contains(" --runs ") && !repeat.contains("--time-limit"), "{repeat}");
    let repeated: Value = serde_json::from_str(&folder.text(repeat, 1)).expect("JSON");
    assert_eq!(found["failure"], repeated["failure"]);
}

#[test]
fn the_time_limit_ends_a_search() {
    let folder = Folder::with(&[("store.js", FORGETFUL)]);
    let report = folder.json("test store.js --faults none --time-limit 1ms", 0);
    assert_eq!(report["outcome"], "passed");
}

#[test]
fn mistakes_in_the_command_are_explained() {
    let folder = Folder::with(&[("raft.js", RAFT), ("node.js", "let count = 0;\nrequire('fs');")]);
    for (arguments, words) in [
        ("missing.js", "missing.js: can't be read"),
        ("node.js", "kvorum test node node.js"),
        ("raft.js --jsno", "Unknown flag `--jsno`"),
        ("raft.js --workload echo", "--workload only applies to programs that run as"),
        ("raft.js --nodes 9", "--nodes below 3 or above 7 only applies to programs that run as"),
        ("raft.js --property speed", "there is no property `speed`"),
        ("raft.js --runs 0", "--runs"),
        ("raft.js --save no/such.kvorum", "Choose another file for --save"),
        ("raft.js --junit no/such.xml", "another file for --junit"),
        ("./nowhere", "Can't find the program ./nowhere"),
        (
            "./nowhere --real-time --runs 3",
            "--runs requires simulated time, but --real-time requires",
        ),
    ] {
        assert_has(&folder.output(&format!("test {arguments}"), 2).1, &[words]);
    }
}

#[test]
fn a_fault_that_is_left_out_does_not_happen_as_a_part_of_another() {
    let folder = Folder::with(&[("raft.js", RAFT)]);
    let has = |list| {
        let report = folder.json(&format!("test raft.js --runs 250 --faults {list}"), 0);
        ["pause", "partition"].map(|fault| report["faults"][fault].is_u64())
    };
    assert_eq!(has("leader"), [true, true]);
    assert_eq!(has("leader,no-pause"), [false, true]);
    assert_eq!(has("no-partition --faults leader"), [true, false]);
}

#[test]
fn a_swarm_without_kills_restarts_no_node() {
    let detector = "start(node) { if (node.saved) throw new Error('killed');";
    assert_eq!(RAFT.matches("start(node) {").count(), 1);
    let folder = Folder::with(&[("raft.js", &RAFT.replace("start(node) {", detector))]);
    let swarm = "swarm --program raft.js --property program --seeds 0..8";
    assert_has(&folder.text(&format!("{swarm} --first"), 1), &["killed"]);
    folder.text(&format!("{swarm} --faults no-kill"), 0);
}

#[test]
fn the_last_value_of_a_repeated_flag_counts() {
    let folder = Folder::with(&[("store.js", FORGETFUL), ("raft.js", &votes_twice())]);
    let report = folder.json("test store.js --faults none --runs 9 --runs 2", 0);
    assert_eq!(report["tested"]["runs"], 2);
    let report = folder.text("test raft.js --runs 30 --runs=20", 1);
    assert_eq!(suggested(&report, "Repeat it: ").matches("--runs").count(), 1, "{report}");
}

#[test]
fn replay_names_the_causes_of_a_stall() {
    let program = FUNCTIONS.replace("[top(s.disk), ...[...s.progress", "[...[...s.progress");
    let folder = Folder::with(&[("raft.js", &program)]);
    let causes =
        ["const marks = [...[...s.progress", "receives responses but does not commit entry"];
    assert_has(&folder.text("test raft.js --runs 60 --save stall.kvorum", 1), &causes);
    let replayed = folder.text("replay stall.kvorum", 1);
    assert_has(replayed.split_once("the stall:\n").expect(&replayed).1, &causes);
}

#[test]
fn an_unsaved_vote_fails_after_a_kill_and_is_only_named_without_one() {
    let program = FUNCTIONS.replace("d.vote = from;\n    io.dirty = true;", "d.vote = from;");
    let folder = Folder::with(&[("raft.js", &program)]);
    let report = folder.text("test raft.js --runs 60", 1);
    assert_has(&report, &["FAILED: one-vote was violated", "without saving it first"]);
    // This program counts ticks, so an election takes several timeouts at one instant.
    let mut timeouts = report.lines().filter(|line| line.contains("s  timeout n"));
    assert!(timeouts.any(|line| line.ends_with(" times)")), "{report}");

    let harmless = "test raft.js --runs 60 --faults no-kill --save harmless.kvorum";
    assert_has(&folder.text(harmless, 0), &["without saving it first"]);
    assert_has(&folder.text("replay harmless.kvorum", 0), &["without saving it first"]);
}
