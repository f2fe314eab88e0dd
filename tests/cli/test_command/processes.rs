//! Programs that run as processes. They use simulated time if they ask for ticks, and real time
//! otherwise.

use std::time::Duration;

use kvorum_process::fault_injection::{self, Plan, Workload};
use kvorum_process::maelstrom::{Cluster, NodeCommand, Options};

use super::{Folder, assert_contains_all, assert_status, suggested};

/// A key-value node that doesn't replicate, so a cluster of several isn't linearizable.
/// [`store_node`] fills in `BEFORE` and `TICKS`.
const STORE: &str = r#"import json, os, sys, traceback
store = {}
def send(dest, **body):
    print(json.dumps({"src": message["dest"], "dest": dest, "body": body}), flush=True)
def answer(kind, key):
    BEFORE
    if kind != "write" and key not in store: return {"type": "error", "code": 20}
    if kind == "read": return {"type": "read_ok", "value": store[key]}
    if kind == "cas" and store[key] != body["from"]: return {"type": "error", "code": 22}
    store[key] = body["to" if kind == "cas" else "value"]
    return {"type": kind + "_ok"}
for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    try:
        is_init = body["type"] == "init"
        if is_init: store = {}
        reply = {"type": "init_ok", "ticks": TICKS, "reuse": True} if is_init else answer(body["type"], body["key"])
        send(message["src"], in_reply_to=body["msg_id"], **reply)
    except KeyError:
        traceback.print_exc()
    if "now" in message: send("c0", type="done")
"#;

/// The clock that a node asks for.
#[derive(Clone, Copy)]
pub(super) enum Clock {
    Simulated,
    Real,
}

/// Creates a folder with [`STORE`] as `node.py`, which runs a line of Python before each request.
pub(super) fn store_node(clock: Clock, before_each_request: &str) -> Folder {
    let ticks = if matches!(clock, Clock::Simulated) { "True" } else { "False" };
    Folder::with_files(&[(
        "node.py",
        &STORE.replace("TICKS", ticks).replace("BEFORE", before_each_request),
    )])
}

/// No request has this field, so reading it raises a `KeyError`.
const RAISE_KEY_ERROR: &str = "body['peers']";

/// Excludes every other fault, without asking for kills.
const NO_FAULTS_BUT_KILL: &str = "no-pause,no-partition,no-cut,no-drop,no-delay,no-duplicate";

/// Returns the arguments for a short test of one node.
fn test_with_faults(faults: &str) -> String {
    format!("test python3 -S node.py --nodes 1 --time-limit 0.2 --seed 1 --faults {faults}")
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_program_that_asks_for_ticks_runs_in_simulated_time_and_its_failure_is_shrunk() {
    let folder = store_node(Clock::Simulated, "pass");

    let report = folder.json("test python3 -S node.py --runs 1000", 1);
    assert_eq!(report["time"], "simulated");
    assert_eq!(report["failure"]["property"], "linearizability");
    assert!(report["failure"]["after"].is_object(), "it wasn't shrunk: {report}");
    assert_contains_all(&report["failure"]["events"].to_string(), &["` returns: "]);

    // The saved run reproduces the violation.
    let open_command = report["open"].as_str().expect("a command");
    let file = suggested(open_command, "").strip_prefix("open ").expect(open_command);
    let replayed = folder.json(&format!("replay {file}"), 1);
    assert_eq!(replayed["judgments"]["linearizability"]["outcome"], "broken");
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_nondeterministic_program_is_rejected_in_simulated_time() {
    let reply_with_pid = "if kind == 'write': store[key] = body['value']; return {'type': \
        'write_ok', 'pid': os.getpid()}";

    let (_, errors) = store_node(Clock::Simulated, reply_with_pid)
        .stdout_and_stderr("test python3 -S node.py --runs 1 --faults none", 2);
    assert_contains_all(&errors, &["not deterministic", "add --real-time"]);
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_program_runs_in_real_time_without_ticks_or_with_the_real_time_flag() {
    for (clock, flag) in [(Clock::Real, ""), (Clock::Simulated, " --real-time")] {
        let folder = store_node(clock, "pass");

        let report = folder.json(&format!("test python3 -S node.py --nodes 3 --seed 1{flag}"), 1);
        assert_eq!([&report["outcome"], &report["time"]], ["failed", "real"]);
        assert_eq!(report["failure"]["property"], "linearizability");
        assert_contains_all(&report["failure"]["events"].to_string(), &["` returns: "]);
        assert_eq!(report["judgments"]["liveness"]["outcome"], "not-judged");

        // The saved trace reproduces the failure.
        assert_eq!(report["open"], "kvorum open storm-1.trace");
        folder.stdout("replay storm-1.trace", 1);
    }
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_real_time_test_names_the_scenarios_that_it_skipped() {
    let report = store_node(Clock::Real, "pass").json(&test_with_faults("pause"), 0);

    // Pausing a random node did run, and the user has ruled out the other scenarios.
    let skipped = "Kvorum didn't test pausing the leader, because that takes at least 3 nodes.";
    assert_eq!(report["notes"], serde_json::json!([skipped]));
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_real_time_test_kills_nodes_whether_or_not_they_save_data() {
    for directory in ["os.environ['KVORUM_DATA']", "os.getcwd()"] {
        // Each process creates a file, and exits if it finds another. So a restart fails the test.
        let create_file = format!("open({directory} + f'/{{os.getpid()}}.pid', 'w')");
        let check = format!("assert sum('.pid' in name for name in os.listdir({directory})) == 1");
        let folder = store_node(Clock::Real, &format!("{create_file}; {check}"));

        let report = folder.json(&test_with_faults(NO_FAULTS_BUT_KILL), 1);

        assert!(report["faults"]["kill"].is_u64(), "{report}");
        assert_contains_all(&report["failure"]["events"].to_string(), &["kill n1", "restart n1"]);
    }
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_repeated_protocol_warning_is_printed_once_with_its_count() {
    // This node sends every error code as a string.
    let files = [("wire.py", include_str!("wire.py")), ("node.py", include_str!("string_code.py"))];
    let test = "test python3 -S node.py --nodes 1 --faults none --time-limit 2 --seed 2";

    let report = Folder::with_files(&files).stdout(test, 0);

    assert_eq!(report.matches("as a string instead of a number").count(), 1, "{report}");
    assert_contains_all(&report, &["instead of a number. (", " times)\n"]);
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_liveness_failure_in_simulated_time_quotes_the_nodes_exception_once() {
    let report =
        store_node(Clock::Simulated, RAISE_KEY_ERROR).stdout("test python3 -S node.py --runs 1", 1);

    assert_contains_all(
        &report,
        &["FAILED: liveness was violated", "node.py\", line 6, in answer\n", RAISE_KEY_ERROR],
    );
    assert_eq!(report.matches("KeyError: 'peers'").count(), 1, "{report}");
}

/// The command would wait for half a minute, so this calls the library with a shorter timeout.
#[tokio::test]
#[ignore = "needs Python and Node.js"]
async fn a_liveness_failure_in_real_time_quotes_the_nodes_exception() {
    let folder = store_node(Clock::Real, RAISE_KEY_ERROR);
    let file = folder.0.path().join("node.py").display().to_string();
    let program = NodeCommand::new(&["python3".into(), "-S".into(), file]).expect("a command");
    let options = Options { node_count: 1, ..Options::new(program, folder.0.path().join("data")) };
    let cluster = Cluster::start(options).await.expect("the node starts");

    let plan =
        Plan { liveness_timeout_beats: 2, ..Plan::new(Duration::from_secs(1), 1, Workload::LinKv) };
    let report = fault_injection::run_plan(cluster.into(), &plan)
        .await
        .expect("a possible plan")
        .to_string();

    assert_contains_all(
        &report,
        &["liveness: VIOLATED", "n1: printed to stderr: KeyError: 'peers' (", "line 6, in answer"],
    );
}

/// Creates a folder whose `raft.py` is the example Raft, except that it never opens its file.
fn raft_that_saves_nothing() -> Folder {
    let raft = include_str!("../../../content/programs/nodes/raft.py");
    assert!(raft.contains("KVORUM_DATA"));
    let script = "cluster 3\nwait leader\nset 1 10\nkill all\nrestart all\nwait leader\nget 1";
    Folder::with_files(&[("raft.py", &raft.replace("KVORUM_DATA", "NOT_SET")), ("story", script)])
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_raft_that_saves_nothing_fails_in_simulated_time() {
    let folder = raft_that_saves_nothing();

    let report = folder.json("test python3 -S raft.py --runs 100 --nodes 3", 1);
    assert_eq!(report["failure"]["property"], "one-vote", "{report}");
    assert_contains_all(&report["failure"]["events"].to_string(), &["kill n3", "restart n3"]);

    let mut run = folder.command("run story --simulated --on");
    let (report, _) = assert_status(run.arg("python3 -S raft.py").output().expect("it starts"), 1);
    assert_contains_all(&report, &["FAILED: story: at "]);
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_raft_that_saves_nothing_fails_in_real_time() {
    let test = "test python3 -S raft.py --real-time --nodes 3 --seed 1 --time-limit 5m";

    let report =
        raft_that_saves_nothing().json(&format!("{test} --faults {NO_FAULTS_BUT_KILL}"), 1);

    assert!(report["faults"]["kill"].is_u64(), "{report}");
}
