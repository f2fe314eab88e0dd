//! Programs for Maelstrom, with its own command line and with Kvorum's.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, BufRead, BufReader};
use std::process::{Command, Stdio};

use expect_test::expect;
use kvorum_trace::{Kind, TraceEvent, TraceEventKind, format};
use serde_json::{Value, json};

use super::processes::{Clock, store_node};
use super::{Folder, assert_contains_all, assert_status, error_transcript, suggested};

/// Keeps clients from timing out on a busy machine.
const LONG_TIMEOUT: &str = "--patience 60000";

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

/// Creates a folder with [`NODE`] as `./node`. The Python in `answer` edits each response after
/// `init`, and can read the request's `body` and its position, `count`.
fn node_with_response(answer: &str) -> Folder {
    let folder = Folder::with_files(&[]);
    folder.add_executable("node", &NODE.replace("ANSWER", answer));
    folder
}

/// Creates a folder with `program` as `node.py`, and the `wire` module that it imports.
fn python_node(program: &str) -> Folder {
    Folder::with_files(&[("wire.py", include_str!("wire.py")), ("node.py", program)])
}

/// The messages that a [`NODE`] has logged, from the output of `--log-stderr`.
fn logged_messages(stderr: &str) -> Vec<Value> {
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
fn a_maelstrom_command_line_runs_unchanged() {
    let test = "test -w broadcast --bin python3 node.py --node-count 3 --time-limit 1 --rate 100 \
        --latency 10 --concurrency 2n --nemesis partition --availability total --seed 1";

    let report = python_node(include_str!("hub_n0.py")).json(&format!("{test} {LONG_TIMEOUT}"), 0);

    assert_eq!(report["faults"], json!({ "partition": 1 }));
    for property in ["broadcast", "availability"] {
        assert_eq!(report["judgments"][property]["outcome"], "holds", "{report}");
    }

    // The performance figures are present and consistent.
    let figure = |pointer| report.pointer(pointer).and_then(Value::as_f64).expect(pointer);
    let per_operation = figure("/performance/server_messages") / figure("/tested/answered");
    assert!(
        per_operation > 0.0
            && (per_operation - figure("/performance/messages_per_operation")).abs() < 1e-6
    );
    assert!(figure("/performance/latency_us/max") > 0.0);
    assert!(report["performance"]["stable_latency_us"]["median"].is_u64(), "{report}");
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_program_that_sends_to_n0_is_told_to_use_node_count() {
    let folder = python_node(include_str!("hub_n0.py"));
    let test = format!("test -w broadcast python3 -S node.py --faults none {LONG_TIMEOUT}");

    // `--nodes` starts at n1, so the test stops at once instead of running for 5 minutes.
    let (_, errors) = folder.stdout_and_stderr(&format!("{test} --nodes 3 --time-limit 5m"), 2);
    assert_contains_all(&errors, &["a message to `n0`", "use --node-count 3."]);

    // `--node-count` starts at n0.
    let report = folder.stdout(&format!("{test} --node-count 3 --time-limit 0.5"), 0);
    assert_contains_all(&report, &["messages per operation: ", "stable latency: median "]);
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_broadcast_test_follows_maelstroms_names_topology_and_client_assignment() {
    // The node that gets the message 0 invents one after a while, which ends the test.
    let folder = node_with_response(
        "has_zero = body.get('message') == 0 or count > 1 and has_zero; answer['messages'] = [-1] \
         * (count > 30 and has_zero)",
    );

    let test = "test -w broadcast ./node --node-count 3 --topology line --concurrency 2n --rate \
        200 --faults none";
    let (_, errors) = folder.stdout_and_stderr(&format!("{test} --log-stderr {LONG_TIMEOUT}"), 1);
    let messages = logged_messages(&errors);

    // Node names and broadcast values start at 0, and the topology is a line.
    let bodies = |kind| messages.iter().map(|it| &it["body"]).filter(move |it| it["type"] == kind);
    assert_eq!(bodies("init").next().expect(&errors)["node_ids"], json!(["n0", "n1", "n2"]));
    let line = json!({ "n0": ["n1"], "n1": ["n0", "n2"], "n2": ["n1"] });
    assert_eq!(bodies("topology").next().expect(&errors)["topology"], line);
    assert!(bodies("broadcast").any(|body| body["message"] == 0), "{errors}");

    // There are at most two clients per node, and each stays with one node. c0 is Kvorum itself.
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
fn a_node_is_n0_in_the_report_and_n1_in_the_replay() {
    // The node returns the same ID every time.
    let folder = node_with_response("answer['id'] = [2**64 + 1, 'same']");

    let report =
        folder.stdout(&format!("test -w unique-ids --bin node --node-count 1 {LONG_TIMEOUT}"), 1);
    let parts = [
        "the ID [18446744073709551617,\"same\"] was",
        " n0 responded to {",
        "no faults",
        "n0 appears as `n1`",
    ];
    assert_contains_all(&report, &parts);

    let file = suggested(&report, "Watch it in the app: ").strip_prefix("open ").expect(&report);
    assert_contains_all(
        &folder.stdout(&format!("replay {file}"), 1),
        &["unique-ids: VIOLATED", " n1 responded to {"],
    );
}

/// A vote request whose candidate isn't its sender counts as forwarded. Traces number nodes from 1,
/// so the name inside the message must be translated along with the sender's.
#[test]
#[ignore = "needs Python and Node.js"]
fn a_vote_request_of_n0_is_recognized() {
    let request_vote = "send('n1', dict(type='request_vote', term=1, candidate_id='n0', \
        last_log_index=0, last_log_term=0))";
    let folder = node_with_response(request_vote);

    let test =
        "test -w echo --bin node --node-count 2 --concurrency 1 --time-limit 0.1 --save run.trace";
    folder.stdout(&format!("{test} {LONG_TIMEOUT}"), 0);

    let events = format::read(&folder.read("run.trace")).expect("a trace");

    // In the trace of a two-node cluster, n0 is node 2.
    let is_vote_request = |event: &TraceEvent| match &event.what {
        TraceEventKind::Sent(sent) => sent.from == 2 && sent.message.kind == Kind::Vote,
        _ => false,
    };
    assert!(events.iter().any(is_vote_request), "{events:?}");
}

#[test]
#[ignore = "needs Python and Node.js"]
fn an_extra_field_or_an_error_fails_the_echo_workload_only_with_bin() {
    let flags = format!("--nodes n1 --time-limit 0.2 --rate 50 {LONG_TIMEOUT}");

    for (answer, words) in [
        ("answer['extra'] = 1", "its `echo_ok` has an unexpected field, `extra`"),
        ("answer['msg_id'] = 'a'", "a `msg_id` that isn't an integer"),
        ("answer.update(dict(type='error', code=11) if count == 1 else {})", "\"code\":11"),
    ] {
        let folder = node_with_response(answer);

        // `--bin` is as strict as Maelstrom.
        let report = folder.stdout(&format!("test -w echo --bin node {flags}"), 1);
        assert_contains_all(&report, &["FAILED: echo was violated", words]);

        // Without it, the same node passes.
        folder.stdout(&format!("test -w echo ./node --faults none {flags}"), 0);
    }
}

#[test]
#[ignore = "needs Python and Node.js"]
fn availability_is_the_share_of_answered_requests() {
    // The node rejects only its first request.
    let folder = node_with_response(
        "answer.update(dict(type='error', code=11) if count == 1 else dict(id=count))",
    );
    let test = format!(
        "test -w unique-ids --bin node --nodes 1 --time-limit 0.1 --rate 50 {LONG_TIMEOUT}"
    );

    // That's too many for total availability...
    let report = folder.stdout(&format!("{test} --availability total"), 1);
    assert_contains_all(&report, &["FAILED: availability was violated", ", 1 rejected"]);

    // ...but not for 50%.
    let report = folder.json(&format!("{test} --availability 0.5 --test-count 2"), 0);
    assert_eq!(report["judgments"]["availability"]["outcome"], "holds");
    assert_contains_all(&report["notes"].to_string(), &["1 run passed before this one"]);
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_test_that_sends_no_requests_is_inconclusive() {
    let folder = node_with_response("pass");
    let test = format!("test --bin node --nodes 1 --time-limit 0.1 {LONG_TIMEOUT}");

    let report = folder.json(&format!("{test} --rate 0"), 2);

    assert_eq!(report["outcome"], "inconclusive");
    assert_contains_all(&report["inconclusive"]["reason"].to_string(), &["no request was sent"]);
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_test_in_which_no_cas_succeeds_is_inconclusive() {
    let folder = Folder::with_files(&[]);
    let test = format!("test --bin node --nodes 1 --time-limit 0.1 {LONG_TIMEOUT}");

    // The node rejects every `cas`, and all other requests until the first of those.
    let store = "store = {}; has_refused = False\nfor count";
    let answer = "has_refused |= body['type'] == 'cas'; answer.update(\
        dict(type='error', code=10) if body['type'] == 'cas' or not has_refused else \
        store.update({body['key']: body['value']}) or {} if body['type'] == 'write' else \
        dict(value=store.get(body['key'])))";
    folder.add_executable("node", &NODE.replace("for count", store).replace("ANSWER", answer));

    assert_contains_all(
        &folder.stdout(&format!("{test} --rate 100 --seed 1"), 2),
        &["no `cas` request succeeded"],
    );
}

/// The node's reads never return a broadcast message, which would normally fail the test.
#[test]
#[ignore = "needs Python and Node.js"]
fn a_timeout_is_inconclusive_if_kvorum_itself_was_paused() {
    let folder =
        node_with_response("answer.update(dict(messages=[]) if body['type'] == 'read' else {})");
    let test = format!(
        "test -w broadcast --bin node --nodes 1 --time-limit 1 --log-stderr {LONG_TIMEOUT}"
    );

    let mut command = folder.command(&test);
    let mut kvorum =
        command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("it starts");

    // Once the workload has started, pause Kvorum for 6 seconds.
    let mut stderr = BufReader::new(kvorum.stderr.take().expect("a pipe"));
    assert!((&mut stderr).lines().map_while(Result::ok).any(|line| line.contains("topology")));
    let stall = format!("kill -STOP {0}; sleep 6; kill -CONT {0}", kvorum.id());
    assert!(Command::new("sh").args(["-c", &stall]).status().expect("a shell").success());

    io::copy(&mut stderr, &mut io::sink()).expect("the rest of stderr");
    let (report, _) = assert_status(kvorum.wait_with_output().expect("it ends"), 2);
    assert_contains_all(
        &report,
        &["INCONCLUSIVE: the cluster timed out, but Kvorum itself fell behind"],
    );
}

/// The nodes' reads never return a broadcast message, and all four nodes spin on one processor.
#[test]
#[cfg(target_os = "linux")]
#[ignore = "needs Python and Node.js"]
fn a_timeout_is_inconclusive_if_the_machine_is_overloaded() {
    let program = "import os, threading, wire
os.sched_setaffinity(0, [min(os.sched_getaffinity(0))])
def spin():
    while True: pass
threading.Thread(target=spin, daemon=True).start()
wire.serve(lambda m, body: wire.answer(m, type=body['type'] + '_ok', **(dict(messages=[]) if body['type'] == 'read' else {})))";

    let test =
        format!("test -w broadcast --bin python3 node.py --nodes 4 --time-limit 1 {LONG_TIMEOUT}");
    let report = python_node(program).stdout(&test, 2);

    assert_contains_all(
        &report,
        &["INCONCLUSIVE: the cluster timed out", "The machine is overloaded."],
    );
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_failure_report_mentions_stale_reads_from_seq_kv() {
    // The node writes each ID to a store and reads it back as another client. It returns the
    // duplicate ID 0 if the read is stale, or once it reaches `LIMIT`.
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

    let test =
        format!("test -w unique-ids python3 -S node.py --nodes 1 --faults none {LONG_TIMEOUT}");
    let report = |store, limit| {
        python_node(&program.replace("STORE", store).replace("LIMIT", limit)).stdout(&test, 1)
    };

    assert_contains_all(&report("seq-kv", "1000"), &["was generated twice", "`seq-kv` returned "]);

    // `lin-kv` is never stale, so this failure comes from the limit.
    assert!(!report("lin-kv", "3").contains("stale"));
}

#[test]
#[ignore = "needs Python and Node.js"]
fn log_net_flags_print_each_message() {
    let folder = node_with_response("pass");

    // The second `--time-limit` overrides the first.
    let test = format!(
        "test -w echo --bin node --nodes 1 --time-limit 60 --time-limit 0.2 {LONG_TIMEOUT}"
    );

    for (flag, verb) in [("--log-net-send", "sent "), ("--log-net-recv", "received ")] {
        let (_, errors) = folder.stdout_and_stderr(&format!("{test} {flag}"), 0);

        let lines = errors.lines().filter(|line| line.contains("\"body\""));
        let kind = |line: &str| {
            let message: Value =
                serde_json::from_str(line.strip_prefix(verb).expect(line)).expect(line);
            message["body"]["type"].as_str().expect(line).to_owned()
        };
        let kinds: Vec<_> = lines.map(kind).collect();
        assert_eq!(kinds[..4], ["init", "init_ok", "echo", "echo_ok"], "{errors}");
    }
}

#[test]
#[ignore = "needs Python and Node.js"]
fn flags_for_unsupported_workloads_are_reported_as_having_no_effect() {
    let folder = node_with_response("pass");

    // The second `--time-limit` overrides the first.
    let test = format!(
        "test -w echo --bin node --nodes 1 --time-limit 60 --time-limit 0.2 {LONG_TIMEOUT}"
    );

    let ignored_flags =
        "--key-count 4 --consistency-models serializable --max-txn-length 2 --max-writes-per-key 8";

    let report = folder.stdout(&format!("{test} {ignored_flags}"), 0);

    for flag in ignored_flags.split(' ').step_by(2) {
        assert_contains_all(&report, &[&format!("{flag} has no effect")]);
    }
}

#[test]
#[ignore = "needs Python and Node.js"]
fn correct_programs_that_rely_on_maelstroms_conventions_pass() {
    let programs = [
        // Assumes that each client stays with one node.
        (
            include_str!("per_client_counter.py"),
            "-w g-counter python3 -S node.py --nodes 3 --time-limit 1",
        ),
        // Generates IDs wider than 64 bits.
        (include_str!("wide_ids.py"), "-w unique-ids python3 -S node.py --nodes 3 --time-limit 1"),
        // Drops requests that arrive at nearly the same time.
        (include_str!("duel.py"), "python3 -S node.py --nodes 1 --time-limit 4"),
    ];

    std::thread::scope(|scope| {
        for (program, test) in programs {
            scope.spawn(move || {
                python_node(program).stdout(&format!("test {test} --faults none --seed 1"), 0)
            });
        }
    });
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_store_that_treats_zero_as_missing_violates_linearizability() {
    let forgets_zero =
        "if kind == 'read' and not store.get(key): return {'type': 'error', 'code': 20}";
    let test = "test python3 -S node.py --nodes 1 --faults none --rate 200 --seed 1";

    let report = store_node(Clock::Real, forgets_zero).json(test, 1);

    assert_eq!(report["failure"]["property"], "linearizability");
}

#[test]
fn an_unsupported_workload_or_nemesis_lists_the_choices() {
    let errors = error_transcript(
        &node_with_response("pass"),
        &[
            "test --bin node -w kafka --concurrency 2n",
            "test --bin node -w eco",
            "test --bin node --nemesis kill",
        ],
    );

    expect![[r#"
        $ kvorum test --bin node -w kafka --concurrency 2n
        error: Kvorum doesn't support the kafka workload. Choose one of these: lin-kv, echo, unique-ids, broadcast, g-counter. The following Maelstrom workloads aren't supported: g-set, pn-counter, kafka, txn-list-append, txn-rw-register.
        $ kvorum test --bin node -w eco
        error: invalid value 'eco' for '--workload <WORKLOAD>'
          [possible values: lin-kv, echo, unique-ids, broadcast, g-counter]
          tip: a similar value exists: 'echo'
        For more information, try '--help'.
        $ kvorum test --bin node --nemesis kill
        error: invalid value 'kill' for '--nemesis <FAULT>'
          [possible values: partition]
        For more information, try '--help'.
    "#]].assert_eq(&errors);
}

#[test]
fn an_invalid_number_of_nodes_or_clients_is_explained() {
    let errors = error_transcript(
        &node_with_response("pass"),
        &[
            "test --bin node --node-count 26",
            "test --bin node --nodes a,b",
            "test --bin node --node-count 25 --concurrency 5n",
            "test --bin node --concurrency n",
        ],
    );

    expect![[r#"
        $ kvorum test --bin node --node-count 26
        error: invalid value '26' for '--node-count <NODES>': 26 is not in 1..=25
        For more information, try '--help'.
        $ kvorum test --bin node --nodes a,b
        error: invalid value 'a,b' for '--nodes <NODES>': expected a number from 1 to 25, or a list of consecutive node names starting at n1, such as n1,n2,n3
        For more information, try '--help'.
        $ kvorum test --bin node --node-count 25 --concurrency 5n
        error: The lin-kv workload supports at most 100 clients, but you asked for 125. Lower --concurrency.
        $ kvorum test --bin node --concurrency n
        error: invalid value 'n' for '--concurrency <COUNT>': expected a number from 1 to 10000, such as 10, or 2n for two clients per node
        For more information, try '--help'.
    "#]].assert_eq(&errors);
}

#[test]
fn an_invalid_rate_or_availability_shows_the_valid_range() {
    let errors = error_transcript(
        &node_with_response("pass"),
        &["test --bin node --rate NaN", "test --bin node --availability 99"],
    );

    expect![[r#"
        $ kvorum test --bin node --rate NaN
        error: invalid value 'NaN' for '--rate <RATE>': expected a number from 0.01 to 100000, or 0 to send no requests
        For more information, try '--help'.
        $ kvorum test --bin node --availability 99
        error: invalid value '99' for '--availability <SHARE>': expected a number from 0 to 1, or `total`
        For more information, try '--help'.
    "#]].assert_eq(&errors);
}

#[test]
fn conflicting_flags_are_rejected() {
    let errors = error_transcript(
        &node_with_response("pass"),
        &["test --bin node --nemesis partition --faults kill", "test --bin node --runs 3"],
    );

    expect![[r#"
        $ kvorum test --bin node --nemesis partition --faults kill
        error: the argument '--nemesis <FAULT>' cannot be used with '--faults <LIST>'
        Usage: kvorum test --bin <FILE> --nemesis <FAULT> [TARGET]...
        For more information, try '--help'.
        $ kvorum test --bin node --runs 3
        error: --runs requires simulated time, but --bin requires real time.
    "#]]
    .assert_eq(&errors);
}
