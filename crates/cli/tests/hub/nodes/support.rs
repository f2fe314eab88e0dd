//! Clusters and small programs for the tests.

use std::fs;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use kvorum_process::live::{LiveCluster, run_script};
use kvorum_process::maelstrom::{Cluster, NodeCommand, Options};
use kvorum_process::system::scratch::ScratchFolder;
use kvorum_trace::{TraceEventKind, format};

/// How long a test waits for something that must happen.
const LIMIT: Duration = Duration::from_secs(60);

/// The beginning of each small program. It ends with a loop over the messages, whose body the test
/// writes.
const BEGINNING: &str = r#"import json, os, subprocess, sys, time
folder = os.environ["KVORUM_DATA"]
me = os.path.basename(folder)
def send(dest, src=me, **body): print(json.dumps({"src": src, "dest": dest, "body": body}), flush=True)
def reply(**answer): send(message["src"], in_reply_to=body["msg_id"], **answer)
def log(text): print(text, file=sys.stderr, flush=True)
for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    kind = body["type"]
"#;

/// A cluster with its folder.
pub(crate) struct Nodes {
    pub(crate) cluster: Arc<Cluster>,
    pub(crate) folder: ScratchFolder,
}

/// An example of `content/programs/nodes`, such as `example("python3", "raft.py")`.
pub(crate) fn example(interpreter: &str, name: &str) -> NodeCommand {
    let file = format!("{}/../../content/programs/nodes/{name}", env!("CARGO_MANIFEST_DIR"));
    NodeCommand::new(&[interpreter.to_string(), file]).expect("a command")
}

/// A program in Python that handles each message with these lines.
pub(crate) fn small(folder: &Path, lines: &str) -> NodeCommand {
    let handler: String = lines.lines().map(|line| format!("    {line}\n")).collect();
    let file = folder.join("node.py");
    fs::write(&file, BEGINNING.to_string() + &handler).expect("the folder takes files");
    // Without its packages, Python starts sooner.
    NodeCommand::new(&["python3".into(), "-S".into(), file.display().to_string()])
        .expect("a command")
}

/// Three nodes with patient clients.
pub(crate) fn options(program: NodeCommand, folder: &ScratchFolder) -> Options {
    Options {
        node_count: 3,
        client_timeout: LIMIT,
        ..Options::new(program, folder.path().to_path_buf())
    }
}

impl Nodes {
    pub(crate) async fn start(options: impl FnOnce(&ScratchFolder) -> Options) -> Self {
        let folder = ScratchFolder::new().expect("a folder");
        let cluster = Cluster::start(options(&folder)).await.expect("the nodes start");
        Self { cluster, folder }
    }

    /// Three nodes of a [`small`] program.
    pub(crate) async fn small(lines: &str) -> Self {
        Self::start(|folder| options(small(folder.path(), lines), folder)).await
    }

    /// Runs a script that must pass.
    pub(crate) async fn run(&self, script: &str) {
        let result =
            run_script(Arc::clone(&self.cluster), script, |line| println!("  {line}")).await;
        if let Err(why) = result {
            panic!("{why:#}");
        }
    }

    pub(crate) fn events(&self) -> Vec<TraceEventKind> {
        let events = format::read(&self.cluster.journal().trace()).expect("a trace");
        events.into_iter().map(|event| event.what).collect()
    }

    /// Waits until the trace contains a text so many times.
    pub(crate) async fn sees(&self, text: &str, times: usize) {
        until(text, || self.cluster.journal().trace().matches(text).count() >= times).await;
    }

    /// The lines that a node has printed to stderr.
    pub(crate) fn printed(&self, of: u32) -> Vec<String> {
        let line = |what| match what {
            TraceEventKind::Printed { node, line } if node == of => Some(line),
            _ => None,
        };
        self.events().into_iter().filter_map(line).collect()
    }

    /// All problems, as `n1: ...`.
    pub(crate) fn problems(&self) -> Vec<String> {
        let sentence = |what| match what {
            TraceEventKind::Problem { node, sentence } => Some(format!("n{node}: {sentence}")),
            _ => None,
        };
        self.events().into_iter().filter_map(sentence).collect()
    }
}

/// Waits for a condition.
pub(crate) async fn until(what: &str, is_met: impl Fn() -> bool) {
    let waiting = async {
        while !is_met() {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    assert!(tokio::time::timeout(LIMIT, waiting).await.is_ok(), "waited in vain for {what}");
}
