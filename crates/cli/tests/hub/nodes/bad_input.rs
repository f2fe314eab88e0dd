//! Programs that violate the protocol: the error names node and line, and the other nodes keep
//! running.

use std::fs;
use std::time::Duration;

use kvorum_process::maelstrom::{Cluster, NodeCommand, Options};
use kvorum_process::system::scratch::ScratchFolder;
use kvorum_trace::TraceEventKind;
use serde_json::json;

use crate::nodes::support::{Nodes, options, small};

/// A cluster whose nodes answer every request, and whose n1 runs `lines` after `init`.
async fn first_node_does(lines: &str) -> Nodes {
    let lines = lines.replace('\n', "\n    ");
    let program =
        format!("reply(type=kind + '_ok')\nif kind == 'init' and me == 'n1':\n    {lines}");
    Nodes::small(&program).await
}

async fn answers(nodes: &Nodes, node: u32) -> bool {
    nodes.cluster.call(1, node, json!({ "type": "ping" })).await.is_some()
}

#[tokio::test]
#[ignore = "needs Python and Node.js"]
async fn lines_that_are_no_messages_are_named() {
    let nodes = first_node_does(
        r#"print("hello \x1b[2J")
print("\r")
print({"dest": "n2"})
send("n0", type="hello")
send("c1", type="read_ok")
print("x" * 9_000_000)
for _ in range(50): print("[]")"#,
    )
    .await;
    assert!(answers(&nodes, 1).await);
    let problems = nodes.problems();
    let wanted = [
        "n1: line 2 of its output is not a message: `hello  [2J`. Print other text to stderr.",
        "n1: line 4 of its output is not a message (key must be a string at column 2): \
         `{'dest': 'n2'}`.",
        "n1: line 5 of its output is a message to `n0`, which does not exist. The nodes are n1 to \
         n3.",
        "n1: line 6 of its output responds to a client without `in_reply_to`",
        "n1: line 7 of its output is longer than 4 MB. Further problems with this process won't be \
         reported.",
    ];
    assert_eq!(problems.len(), wanted.len(), "{problems:#?}");
    for (problem, wanted) in problems.iter().zip(wanted) {
        assert!(problem.starts_with(wanted), "{problem}");
    }
}

#[tokio::test]
#[ignore = "needs Python and Node.js"]
async fn a_node_that_crashes_says_why_and_can_be_restarted() {
    let nodes =
        first_node_does("if not os.listdir(folder): open(folder + '/was', 'w'); oops").await;
    nodes.sees("\"ended\"", 1).await;
    let said = "exit status 1, after printing `NameError: name 'oops' is not defined";
    let is_end = |event: &TraceEventKind| match event {
        TraceEventKind::Ended { node: 1, said: reason } => reason.starts_with(said),
        _ => false,
    };
    assert!(nodes.events().iter().any(is_end), "{:?}", nodes.events());
    assert!(nodes.printed(1).iter().any(|line| line.contains("node.py\", line 13")));
    assert!(!answers(&nodes, 1).await && answers(&nodes, 2).await);
    nodes.run("restart n1").await;
    assert!(answers(&nodes, 1).await);
}

#[tokio::test]
#[ignore = "needs Python and Node.js"]
async fn a_flood_is_slowed_down() {
    for (line, wanted) in [
        ("send('lin-tso', type='ts')", "flooding the network at line"),
        ("log('x' * 5_000); sys.stderr.write('\\n' * 5_000)", "flooding stderr at line"),
    ] {
        let nodes = first_node_does(&format!("while True: {line}")).await;
        nodes.sees(wanted, 1).await;
        assert!(answers(&nodes, 2).await);
        assert!(nodes.printed(1).iter().all(|line| line.chars().count() <= 1_001));
    }
}

#[tokio::test]
#[ignore = "needs Python and Node.js"]
async fn a_node_that_never_answers_init_does_not_stop_the_others() {
    let nodes = Nodes::start(|folder| {
        let program = small(folder.path(), "if me != 'n3': reply(type=kind + '_ok')");
        Options { client_timeout: Duration::from_secs(3), ..options(program, folder) }
    })
    .await;
    nodes.sees(r#""node":3,"sentence":"it didn't respond to `init` (line 1 of its input"#, 1).await;
}

#[tokio::test]
#[ignore = "needs Python and Node.js"]
async fn a_wrong_answer_is_named() {
    let nodes = Nodes::small("reply(type='init_ok')").await;
    nodes.run("set a 1 via n2").await;
    nodes.sees(r#""answer":"unknown""#, 1).await;
    assert!(nodes.problems()[0].contains("instead of `write_ok`"), "{:?}", nodes.problems());
}

#[tokio::test]
#[ignore = "needs Python and Node.js"]
async fn a_program_that_does_not_start_is_explained() {
    let folder = ScratchFolder::new().unwrap();
    let file = |name: &str| {
        let file = folder.path().join(name);
        fs::write(&file, "").unwrap();
        file.display().to_string()
    };
    for (command, patience, wanted) in [
        ("no-such-program-here", 60_000, "Can't find the program no-such-program-here."),
        (&file("my raft.py"), 60_000, "Try \"python3 '"),
        (&file("raft"), 60_000, "is not executable"),
        (
            "sh -c 'echo oh no >&2; exit 3'",
            60_000,
            "n1 exited: exit status 3, after printing `oh no`.",
        ),
        ("sleep 600", 100, "n1: it didn't respond to `init`"),
    ] {
        let options = options(NodeCommand::parse(command).unwrap(), &folder);
        let client_timeout = Duration::from_millis(patience);
        let why =
            Cluster::start(Options { client_timeout, ..options }).await.err().unwrap().to_string();
        assert!(why.contains(wanted), "{command}: {why}");
    }
    assert!(NodeCommand::parse("python3 'raft.py").is_err() && NodeCommand::parse(" ").is_err());
}
