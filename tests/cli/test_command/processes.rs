//! Commands, in simulated time if they ask for ticks, and otherwise in real time.

use std::time::Duration;

use kvorum_process::fault_injection::{self, Plan, Workload};
use kvorum_process::maelstrom::{Cluster, NodeCommand, Options};
use serde_json::Value;

use super::{Folder, assert_has, suggested};

/// A node with its own store. It runs in both times, and a test replaces the words in capitals.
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

pub(super) fn store(asks_for_ticks: bool, before_each_request: &str) -> Folder {
    let ticks = if asks_for_ticks { "True" } else { "False" };
    Folder::with(&[(
        "node.py",
        &STORE.replace("TICKS", ticks).replace("BEFORE", before_each_request),
    )])
}

const THROWS: &str = "body['peers']";

#[test]
#[ignore = "needs Python and Node.js"]
fn a_program_that_asks_for_ticks_is_searched_and_shrunk() {
    let folder = store(true, "pass");
    let report = folder.text("test python3 -S node.py --runs 1000", 1);
    let parts =
        ["FAILED: linearizability was violated", "shrunk to ", "in simulated time", "` returns: "];
    assert_has(&report, &parts);
    let file = suggested(&report, "Watch it in the app: ").strip_prefix("open ").expect(&report);
    assert_has(&folder.text(&format!("replay {file}"), 1), &["linearizability: VIOLATED"]);
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_program_that_is_not_deterministic_is_refused() {
    let tells_its_id = "if kind == 'write': store[key] = body['value']; return {'type': \
        'write_ok', 'pid': os.getpid()}";
    let (_, errors) =
        store(true, tells_its_id).output("test python3 -S node.py --runs 1 --faults none", 2);
    assert_has(&errors, &["not deterministic", "add --real-time"]);
}

#[test]
#[ignore = "needs Python and Node.js"]
fn any_other_program_gets_a_storm() {
    for (asks_for_ticks, flag) in [(false, ""), (true, " --real-time")] {
        let folder = store(asks_for_ticks, "pass");
        let report = folder.json(&format!("test python3 -S node.py --nodes 3 --seed 1{flag}"), 1);
        assert_eq!([&report["outcome"], &report["time"]], ["failed", "real"]);
        assert_eq!(report["failure"]["property"], "linearizability");
        assert_has(&report["failure"]["events"].to_string(), &["` returns: "]);
        assert_eq!(report["judgments"]["liveness"]["outcome"], "not-judged");
        assert_eq!(report["open"], "kvorum open storm-1.trace");
        folder.text("replay storm-1.trace", 1);
    }
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_storm_kills_only_nodes_that_keep_data() {
    let others = "no-pause,no-partition,no-cut,no-drop,no-delay,no-duplicate";
    let test = |faults| {
        format!("test python3 -S node.py --nodes 1 --time-limit 0.2 --seed 1 --faults {faults}")
    };
    let report = store(false, "pass").json(&test(others), 0);
    assert_eq!(report["faults"]["kill"], Value::Null);
    assert_has(&report["notes"].to_string(), &["No nodes were killed"]);

    // These nodes exit after a restart: they find a file that another process has written.
    let notes_its_start = |folder| {
        let mark = format!("open({folder} + f'/{{os.getpid()}}.pid', 'w')");
        store(
            false,
            &format!("{mark}; assert sum('.pid' in name for name in os.listdir({folder})) == 1"),
        )
    };
    let cases = [("os.environ['KVORUM_DATA']", others), ("os.getcwd()", "kill")];
    for (folder, faults) in cases.map(|(folder, faults)| (notes_its_start(folder), faults)) {
        let report = folder.json(&test(faults), 1);
        assert!(report["faults"]["kill"].is_u64(), "{report}");
        assert_has(&report["failure"]["events"].to_string(), &["kill n1", "restart n1"]);
    }
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_problem_is_printed_once_with_its_count() {
    let files = [("wire.py", include_str!("wire.py")), ("node.py", include_str!("string_code.py"))];
    let test = "test python3 -S node.py --nodes 1 --faults none --time-limit 2 --seed 2";
    let report = Folder::with(&files).text(test, 0);
    assert_eq!(report.matches("as a string instead of a number").count(), 1, "{report}");
    assert_has(&report, &["instead of a number. (", " times)\n"]);
}

#[test]
#[ignore = "needs Python and Node.js"]
fn an_exception_is_quoted_for_a_stall_in_simulated_time() {
    let report = store(true, THROWS).text("test python3 -S node.py --runs 1", 1);
    assert_has(
        &report,
        &["FAILED: liveness was violated", "node.py\", line 6, in answer\n", THROWS],
    );
    assert_eq!(report.matches("KeyError: 'peers'").count(), 1, "{report}");
}

/// The command would wait for half a minute, so this plays the storm itself.
#[tokio::test]
#[ignore = "needs Python and Node.js"]
async fn an_exception_is_quoted_for_a_stall_in_real_time() {
    let folder = store(false, THROWS);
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
    assert_has(
        &report,
        &["liveness: VIOLATED", "n1: printed to stderr: KeyError: 'peers' (", "line 6, in answer"],
    );
}
