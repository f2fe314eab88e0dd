//! Programs for Maelstrom, with its own command line and with Kvorum's.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, BufRead, BufReader};
use std::process::{Command, Stdio};

use kvorum_trace::{Kind, TraceEvent, TraceEventKind, format};
use serde_json::{Value, json};

use super::{Folder, assert_has, expect_status, suggested};

/// Clients of a test must outwait a busy machine.
const PATIENT: &str = "--patience 60000";

/// A node that logs each message. A test replaces `ANSWER` with a line that may change `answer`.
const NODE: &str = r#"#!/usr/bin/env python3
import json, sys
def send(dest, body): print(json.dumps({"src": message["dest"], "dest": dest, "body": body}), flush=True)
for count, line in enumerate(sys.stdin):
    print(line, end="", file=sys.stderr, flush=True)
    message = json.loads(line)
    body = message["body"]
    if not message["src"].startswith("c"): continue
    answer = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
    if "echo" in body: answer["echo"] = body["echo"]
    if count > 0: ANSWER
    send(message["src"], answer)
"#;

fn node(answer: &str) -> Folder {
    let folder = Folder::with(&[]);
    folder.add_executable("node", &NODE.replace("ANSWER", answer));
    folder
}

fn with_wire(program: &str) -> Folder {
    Folder::with(&[("wire.py", include_str!("wire.py")), ("node.py", program)])
}

/// The messages that a [`NODE`] has logged, from the output of `--log-stderr`.
fn received(stderr: &str) -> Vec<Value> {
    let lines = stderr.lines().filter_map(|line| line.split_once(" | "));
    let message = |(node, line): (&str, &str)| {
        let message: Value = serde_json::from_str(line).expect(line);
        assert_eq!(message["dest"], node);
        message
    };
    lines.map(message).collect()
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_command_line_for_maelstrom_runs_unchanged() {
    let test = "test -w broadcast --bin python3 node.py --node-count 3 --time-limit 1 --rate 100 \
        --latency 10 --concurrency 2n --nemesis partition --availability total --seed 1";
    let report = with_wire(include_str!("hub_n0.py")).json(&format!("{test} {PATIENT}"), 0);
    assert_eq!(report["faults"], json!({ "partition": 1 }));
    for property in ["broadcast", "availability"] {
        assert_eq!(report["judgments"][property]["outcome"], "holds", "{report}");
    }
    let figure = |pointer| report.pointer(pointer).and_then(Value::as_f64).expect(pointer);
    let each = figure("/performance/server_messages") / figure("/tested/answered");
    assert!(each > 0.0 && (each - figure("/performance/messages_per_operation")).abs() < 1e-6);
    assert!(figure("/performance/latency_us/max") > 0.0);
    assert!(report["performance"]["stable_latency_us"]["median"].is_u64(), "{report}");
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_program_that_writes_to_n0_is_stopped_with_the_flag_that_it_needs() {
    let folder = with_wire(include_str!("hub_n0.py"));
    let test = format!("test -w broadcast python3 -S node.py --faults none {PATIENT}");
    let (_, errors) = folder.output(&format!("{test} --nodes 3 --time-limit 5m"), 2);
    assert_has(&errors, &["a message to `n0`", "use --node-count 3."]);
    let report = folder.text(&format!("{test} --node-count 3 --time-limit 0.5"), 0);
    assert_has(&report, &["messages per operation: ", "stable latency: median "]);
}

#[test]
#[ignore = "needs Python and Node.js"]
fn nodes_get_maelstroms_names_topology_and_values_from_their_own_clients() {
    // The node that gets the message 0 invents one after a while, which ends the test.
    let folder = node(
        "has_zero = body.get('message') == 0 or count > 1 and has_zero; answer['messages'] = [-1] \
         * (count > 30 and has_zero)",
    );
    let test = "test -w broadcast ./node --node-count 3 --topology line --concurrency 2n --rate \
        200 --faults none";
    let (_, errors) = folder.output(&format!("{test} --log-stderr {PATIENT}"), 1);
    let messages = received(&errors);
    let bodies = |kind| messages.iter().map(|it| &it["body"]).filter(move |it| it["type"] == kind);
    assert_eq!(bodies("init").next().expect(&errors)["node_ids"], json!(["n0", "n1", "n2"]));
    let line = json!({ "n0": ["n1"], "n1": ["n0", "n2"], "n2": ["n1"] });
    assert_eq!(bodies("topology").next().expect(&errors)["topology"], line);
    assert!(bodies("broadcast").any(|body| body["message"] == 0), "{errors}");
    let mut nodes_of_client: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
    for message in messages.iter().filter(|it| it["src"] != "c0") {
        nodes_of_client
            .entry(message["src"].as_str())
            .or_default()
            .insert(message["dest"].as_str());
    }
    assert!(nodes_of_client.len() <= 6, "{nodes_of_client:?}");
    assert!(nodes_of_client.values().all(|nodes| nodes.len() == 1), "{nodes_of_client:?}");
}

#[test]
#[ignore = "needs Python and Node.js"]
fn the_report_calls_a_node_n0_and_its_recording_replays() {
    let folder = node("answer['id'] = [2**64 + 1, 'same']");
    let report = folder.text(&format!("test -w unique-ids --bin node --node-count 1 {PATIENT}"), 1);
    let parts = [
        "the ID [18446744073709551617,\"same\"] was",
        " n0 responded to {",
        "no faults",
        "n0 appears as `n1`",
    ];
    assert_has(&report, &parts);
    let file = suggested(&report, "Watch it in the app: ").strip_prefix("open ").expect(&report);
    assert_has(
        &folder.text(&format!("replay {file}"), 1),
        &["unique-ids: VIOLATED", " n1 responded to {"],
    );
}

/// The interpreter takes a request that names another candidate than its sender for one that was
/// only passed on.
#[test]
#[ignore = "needs Python and Node.js"]
fn a_vote_request_of_n0_is_recognized() {
    let asks = "send('n1', dict(type='request_vote', term=1, candidate_id='n0', last_log_index=0, \
        last_log_term=0))";
    let folder = node(asks);
    let test =
        "test -w echo --bin node --node-count 2 --concurrency 1 --time-limit 0.1 --save run.trace";
    folder.text(&format!("{test} {PATIENT}"), 0);
    let events = format::read(&folder.read("run.trace")).expect("a trace");
    let is_vote_request = |event: &TraceEvent| match &event.what {
        TraceEventKind::Sent(sent) => sent.from == 2 && sent.message.kind == Kind::Vote,
        _ => false,
    };
    assert!(events.iter().any(is_vote_request), "{events:?}");
}

#[test]
#[ignore = "needs Python and Node.js"]
fn with_bin_an_extra_field_or_an_error_fails_an_echo() {
    let flags = format!("--nodes n1 --time-limit 0.2 --rate 50 {PATIENT}");
    for (answer, words) in [
        ("answer['extra'] = 1", "its `echo_ok` has an unexpected field, `extra`"),
        ("answer['msg_id'] = 'a'", "a `msg_id` that isn't an integer"),
        ("answer.update(dict(type='error', code=11) if count == 1 else {})", "\"code\":11"),
    ] {
        let folder = node(answer);
        let report = folder.text(&format!("test -w echo --bin node {flags}"), 1);
        assert_has(&report, &["FAILED: echo was violated", words]);
        folder.text(&format!("test -w echo ./node --faults none {flags}"), 0);
    }
}

#[test]
#[ignore = "needs Python and Node.js"]
fn availability_is_the_share_of_answered_requests() {
    let folder =
        node("answer.update(dict(type='error', code=11) if count == 1 else dict(id=count))");
    let test =
        format!("test -w unique-ids --bin node --nodes 1 --time-limit 0.1 --rate 50 {PATIENT}");
    let report = folder.text(&format!("{test} --availability total"), 1);
    assert_has(&report, &["FAILED: availability was violated", ", 1 rejected"]);
    let report = folder.text(&format!("{test} --availability 0.5 --test-count 2"), 0);
    assert_has(&report, &["availability: holds", "1 run passed before this one"]);
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_test_without_requests_of_some_type_is_inconclusive() {
    let folder =
        node("answer.update({} if body['type'] == 'write' else dict(type='error', code=10))");
    let test = format!("test --bin node --nodes 1 --time-limit 0.1 {PATIENT}");
    assert_has(
        &folder.text(&format!("{test} --rate 0"), 2),
        &["INCONCLUSIVE: no request was sent"],
    );
    // The node refuses every `cas`, and all other requests until the first of those.
    let store = "store = {}; has_refused = False\nfor count";
    let answer = "has_refused |= body['type'] == 'cas'; answer.update(\
        dict(type='error', code=10) if body['type'] == 'cas' or not has_refused else \
        store.update({body['key']: body['value']}) or {} if body['type'] == 'write' else \
        dict(value=store.get(body['key'])))";
    folder.add_executable("node", &NODE.replace("for count", store).replace("ANSWER", answer));
    assert_has(
        &folder.text(&format!("{test} --rate 100 --seed 1"), 2),
        &["no `cas` request succeeded"],
    );
}

/// The node never shows a message, which would fail the test on a machine that keeps up.
#[test]
#[ignore = "needs Python and Node.js"]
fn lateness_is_no_violation_if_kvorum_itself_has_stalled() {
    let folder = node("answer.update(dict(messages=[]) if body['type'] == 'read' else {})");
    let test =
        format!("test -w broadcast --bin node --nodes 1 --time-limit 1 --log-stderr {PATIENT}");
    let mut command = folder.command(&test);
    let mut kvorum =
        command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("it starts");
    let mut stderr = BufReader::new(kvorum.stderr.take().expect("a pipe"));
    assert!((&mut stderr).lines().map_while(Result::ok).any(|line| line.contains("topology")));
    let stall = format!("kill -STOP {0}; sleep 6; kill -CONT {0}", kvorum.id());
    assert!(Command::new("sh").args(["-c", &stall]).status().expect("a shell").success());
    io::copy(&mut stderr, &mut io::sink()).expect("the rest of stderr");
    let (report, _) = expect_status(kvorum.wait_with_output().expect("it ends"), 2);
    assert_has(&report, &["INCONCLUSIVE: the cluster timed out, but Kvorum itself fell behind"]);
}

/// The nodes never show a message either, and four of them spin on one processor.
#[test]
#[cfg(target_os = "linux")]
#[ignore = "needs Python and Node.js"]
fn lateness_is_no_violation_if_the_nodes_wait_for_a_processor() {
    let program = "import os, threading, wire
os.sched_setaffinity(0, [min(os.sched_getaffinity(0))])
def spin():
    while True: pass
threading.Thread(target=spin, daemon=True).start()
wire.serve(lambda m, body: wire.answer(m, type=body['type'] + '_ok', **(dict(messages=[]) if body['type'] == 'read' else {})))";
    let test =
        format!("test -w broadcast --bin python3 node.py --nodes 4 --time-limit 1 {PATIENT}");
    let report = with_wire(program).text(&test, 2);
    assert_has(&report, &["INCONCLUSIVE: the cluster timed out", "The machine is overloaded."]);
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_failure_after_stale_answers_of_seq_kv_mentions_them() {
    // The node repeats an id as soon as a read under another name misses its write.
    let program = "import wire
asked = {}
def message(m, body):
    if body['type'] == 'generate':
        number = len(asked) + 1
        asked[number] = m
        wire.say('STORE', type='write', key='k', value=number)
        wire.say('STORE', src='reader', type='read', key='k', msg_id=number)
    elif 'in_reply_to' in body:
        number = body['in_reply_to']
        is_fresh = body.get('value') == number and number < LIMIT
        wire.answer(asked[number], type='generate_ok', id=number if is_fresh else 0)
wire.serve(message)";
    let test = format!("test -w unique-ids python3 -S node.py --nodes 1 --faults none {PATIENT}");
    let report = |store, limit| {
        with_wire(&program.replace("STORE", store).replace("LIMIT", limit)).text(&test, 1)
    };
    assert_has(&report("seq-kv", "1000"), &["was generated twice", "`seq-kv` returned "]);
    assert!(!report("lin-kv", "3").contains("stale"));
}

#[test]
#[ignore = "needs Python and Node.js"]
fn maelstroms_other_flags_print_messages_or_say_that_they_have_no_effect() {
    let folder = node("pass");
    let test =
        format!("test -w echo --bin node --nodes 1 --time-limit 60 --time-limit 0.2 {PATIENT}");
    for (flag, verb) in [("--log-net-send", "sent "), ("--log-net-recv", "received ")] {
        let (_, errors) = folder.output(&format!("{test} {flag}"), 0);
        let lines = errors.lines().filter(|line| line.contains("\"body\""));
        let kind = |line: &str| {
            let message: Value =
                serde_json::from_str(line.strip_prefix(verb).expect(line)).expect(line);
            message["body"]["type"].as_str().expect(line).to_owned()
        };
        let kinds: Vec<_> = lines.map(kind).collect();
        assert_eq!(kinds[..4], ["init", "init_ok", "echo", "echo_ok"], "{errors}");
    }
    let idle =
        "--key-count 4 --consistency-models serializable --max-txn-length 2 --max-writes-per-key 8";
    let report = folder.text(&format!("{test} {idle}"), 0);
    for flag in idle.split(' ').step_by(2) {
        assert_has(&report, &[&format!("{flag} has no effect")]);
    }
}

#[test]
#[ignore = "needs Python and Node.js"]
fn correct_programs_that_rely_on_maelstroms_habits_pass() {
    let programs = [
        (
            include_str!("per_client_counter.py"),
            "-w g-counter python3 -S node.py --nodes 3 --time-limit 1",
        ),
        (include_str!("wide_ids.py"), "-w unique-ids python3 -S node.py --nodes 3 --time-limit 1"),
        (include_str!("duel.py"), "python3 -S node.py --nodes 1 --time-limit 4"),
    ];
    std::thread::scope(|scope| {
        for (program, test) in programs {
            scope.spawn(move || {
                with_wire(program).text(&format!("test {test} --faults none --seed 1"), 0)
            });
        }
    });
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_store_that_takes_zero_for_a_missing_value_is_caught() {
    let forgets_zero =
        "if kind == 'read' and not store.get(key): return {'type': 'error', 'code': 20}";
    let test = "test python3 -S node.py --nodes 1 --faults none --rate 200 --seed 1";
    let report = super::processes::store(false, forgets_zero).text(test, 1);
    assert_has(&report, &["FAILED: linearizability was violated"]);
}

#[test]
fn flags_that_cannot_work_are_explained() {
    let folder = node("pass");
    for (flags, words) in [
        (
            "-w kafka --concurrency 2n",
            "doesn't support the kafka workload. Choose one of these: lin-kv, ",
        ),
        ("-w eco", "possible values: lin-kv, echo"),
        ("--node-count 26", "not in 1..=25"),
        ("--nodes a,b", "node names starting at n1"),
        ("--node-count 25 --concurrency 5n", "at most 100 clients, but you asked for 125"),
        ("--concurrency n", "2n for two clients per node"),
        ("--rate NaN", "from 0.01 to 100000"),
        ("--availability 99", "from 0 to 1"),
        ("--nemesis kill", "possible values: partition"),
        ("--nemesis partition --faults kill", "cannot be used with"),
        ("--runs 3", "--runs requires simulated time, but --bin requires real time"),
    ] {
        assert_has(&folder.output(&format!("test --bin node {flags}"), 2).1, &[words]);
    }
}
