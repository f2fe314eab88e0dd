//! Requests and faults reach the processes.

use std::time::Duration;

use kvorum_determinism::time::Duration as Span;
use kvorum_process::live::LiveCluster;
use kvorum_process::maelstrom::Options;
use kvorum_script::{Command, parse_command};
use kvorum_sim::cluster::{Action, MessageAction, MessageId, MessageRef};
use kvorum_trace::TraceEventKind;
use kvorum_trace::format::TraceAnswer;
use serde_json::json;

use crate::nodes::support::{Nodes, example, options, small};

async fn ask(nodes: &Nodes, line: &str) -> TraceAnswer {
    let Ok(Some(Command::Act { action, .. })) = parse_command(line) else { panic!("{line}") };
    nodes.cluster.perform_action(&action).await.expect("it is sent").expect("an answer")
}

#[tokio::test]
#[ignore = "needs Python and Node.js"]
async fn a_raft_keeps_its_data_through_kills_and_partitions() {
    let nodes = Nodes::start(|folder| options(example("python3", "raft.py"), folder)).await;
    // A busy machine may depose a leader at any time.
    let surely = async |line, wanted: TraceAnswer| {
        for _ in 0..50 {
            nodes.run("wait leader").await;
            let Ok(answer) = tokio::time::timeout(Duration::from_secs(5), ask(&nodes, line)).await
            else {
                continue;
            };
            match answer {
                TraceAnswer::Failed(_) | TraceAnswer::Unknown | TraceAnswer::Unread => {
                    nodes.run("wait 200ms").await
                }
                answer => return assert_eq!(answer, wanted, "{line}"),
            }
        }
        panic!("`{line}` gets no answer");
    };
    surely("set city Oslo", TraceAnswer::Written).await;
    nodes.run("kill n1\nkill n2\nkill n3\nrestart n2\nrestart n3").await;
    surely("get city", TraceAnswer::Value(Some("Oslo".into()))).await;
    nodes.run("restart n1\npartition n1 | n2 n3").await;
    surely("cas city Rome Bern", TraceAnswer::Differed).await;
    surely("set 7 12", TraceAnswer::Written).await;
    nodes.run("heal").await;
    surely("get 7", TraceAnswer::Value(Some("12".into()))).await;
    nodes.run("expect holds").await;
    assert_eq!(nodes.problems(), [""; 0]);
}

/// Keeps one value in its folder.
const REGISTER: &str = r#"
if kind == "init": reply(type="init_ok")
elif kind == "write":
    with open(folder + "/value", "w") as file: json.dump(body["value"], file)
    reply(type="write_ok")
elif os.path.exists(folder + "/value"): reply(type="read_ok", value=json.load(open(folder + "/value")))
else: reply(type="error", code=20)"#;

#[tokio::test]
#[ignore = "needs Python and Node.js"]
async fn a_folder_survives_a_kill_and_not_a_wipe() {
    let nodes = Nodes::small(REGISTER).await;
    nodes.run("set a 1 via n1\nkill n1\nrestart n1\nget a from n1\nexpect answer value 1").await;
    nodes.run("wipe n1").await;
    assert_eq!(std::fs::read_dir(nodes.folder.path().join("n1")).unwrap().count(), 0);
    assert_eq!(ask(&nodes, "get a from n1").await, TraceAnswer::Unread);
    nodes.run("restart n1").await;
    assert_eq!(ask(&nodes, "get a from n1").await, TraceAnswer::Value(None));
    // The lost value breaks linearizability, which fails a script that does not expect it.
    let failed = kvorum_process::live::run_script(nodes.cluster.clone(), "wait 1ms", |_| {})
        .await
        .unwrap_err();
    assert!(failed.to_string().to_lowercase().contains("linearizab"), "{failed}");
}

#[tokio::test]
#[ignore = "needs Python and Node.js"]
async fn a_paused_node_answers_after_it_resumes() {
    let nodes = Nodes::small(REGISTER).await;
    nodes.run("pause n2\nset a 1 via n2 &\nwait 300ms").await;
    assert!(!nodes.folder.path().join("n2/value").exists());
    nodes.run("resume n2\nwait idle\nget a from n2\nexpect answer value 1").await;
}

/// Sends numbered messages to n2 when a client says so, and logs those that it gets.
const TALKER: &str = r#"
if kind == "init": reply(type="init_ok")
elif kind == "say":
    for number in body["numbers"]: send("n2", type="note", number=number)
    reply(type="say_ok")
else: log(body["number"])"#;

async fn says(nodes: &Nodes, numbers: impl IntoIterator<Item = u32>) {
    let numbers: Vec<_> = numbers.into_iter().collect();
    nodes
        .cluster
        .call(1, 1, json!({ "type": "say", "numbers": numbers }))
        .await
        .expect("it answers");
}

#[tokio::test]
#[ignore = "needs Python and Node.js"]
async fn messages_are_dropped_held_and_duplicated() {
    let latency = Duration::from_secs(3_600);
    let nodes =
        Nodes::start(|folder| Options { latency, ..options(small(folder.path(), TALKER), folder) })
            .await;
    says(&nodes, [1, 2, 3, 4]).await;
    let handle = async |id, handling| {
        let action = Action::Mail { which: MessageRef::Numbered(MessageId(id)), handling };
        nodes.cluster.perform_action(&action).await.map(drop)
    };
    handle(1, MessageAction::Drop).await.unwrap();
    handle(3, MessageAction::Duplicate).await.unwrap();
    for (id, printed) in [(5, 1), (3, 2)] {
        handle(id, MessageAction::Deliver).await.unwrap();
        nodes.sees("\"printed\"", printed).await;
    }
    handle(2, MessageAction::Delay(Span::from_millis(10))).await.unwrap();
    nodes.sees("\"printed\"", 3).await;
    assert_eq!(nodes.printed(2), ["3", "3", "2"]);
    assert!(handle(1, MessageAction::Deliver).await.is_err());
    nodes.run("cut n1 -> n2").await;
    nodes.sees("\"fate\":\"cut\"", 1).await;
    assert!(handle(4, MessageAction::Deliver).await.is_err());
}

#[tokio::test]
#[ignore = "needs Python and Node.js"]
async fn messages_keep_their_order_and_are_lost_only_by_faults() {
    let latency = Duration::from_millis(5);
    let nodes =
        Nodes::start(|folder| Options { latency, ..options(small(folder.path(), TALKER), folder) })
            .await;
    nodes.run("partition n1 | n2 n3").await;
    says(&nodes, [1_000]).await;
    nodes.sees("\"fate\":\"cut\"", 1).await;
    nodes.run("heal\nkill n2").await;
    says(&nodes, [1_001]).await;
    nodes.sees("\"fate\":\"unreachable\"", 1).await;
    nodes.run("restart n2\ncut n2 -> n1").await;
    says(&nodes, 0..300).await;
    nodes.sees("\"printed\"", 300).await;
    assert_eq!(nodes.printed(2), (0..300).map(|number| number.to_string()).collect::<Vec<_>>());
}

/// As in Maelstrom's own examples: the request is forwarded unchanged, and another node answers it.
#[tokio::test]
#[ignore = "needs Python and Node.js"]
async fn a_request_can_be_passed_on_and_services_answer() {
    let nodes = Nodes::small(
        r#"
if kind == "init": reply(type="init_ok")
elif me == "n1": send("n2", src=message["src"], **body)
elif message["src"] == "lin-kv": send(asked["src"], **{**body, "in_reply_to": asked["body"]["msg_id"]})
else:
    asked = message
    log(json.dumps(body["key"]))
    send("lin-kv", **body)"#,
    )
    .await;
    assert_eq!(ask(&nodes, "cas 5 1 2 via n1").await, TraceAnswer::Mismatch(None));
    assert_eq!(ask(&nodes, "set 5 1 via n1").await, TraceAnswer::Written);
    assert_eq!(ask(&nodes, "cas 5 3 2 via n1").await, TraceAnswer::Differed);
    assert_eq!(ask(&nodes, "cas 5 1 007 via n1").await, TraceAnswer::Written);
    assert_eq!(ask(&nodes, "get 5 from n1").await, TraceAnswer::Value(Some("007".into())));
    assert_eq!(ask(&nodes, "get 05 from n1").await, TraceAnswer::Value(None));
    nodes.sees("\"printed\"", 6).await;
    assert_eq!(nodes.printed(2)[4..], ["5", "\"05\""]);
}

#[tokio::test]
#[ignore = "needs Python and Node.js"]
async fn without_a_known_leader_a_client_asks_until_a_node_is_available() {
    let nodes = Nodes::small(
        r#"
if kind == "init": reply(type="init_ok")
elif me != "n2": reply(type="error", code=11, text="not the primary")
else: reply(type="error", code=13)"#,
    )
    .await;
    assert_eq!(ask(&nodes, "set a 1").await, TraceAnswer::Unknown);
    let asked = |what| if let TraceEventKind::Asked { to, .. } = what { Some(to) } else { None };
    assert_eq!(nodes.events().into_iter().filter_map(asked).collect::<Vec<_>>(), [1, 2]);
    let failed = TraceAnswer::Failed("not the primary (error 11)".into());
    assert_eq!(ask(&nodes, "set a 1 via n3").await, failed);
}
