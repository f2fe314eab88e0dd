//! Starts and stops a cluster of processes, and sends it client requests.

use std::collections::BTreeMap;
use std::fs;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use anyhow::{Result, bail, ensure};
use futures_util::future::BoxFuture;
use kvorum_sim::cluster::Action;
use kvorum_trace::format::{System, SystemInfo, TraceAnswer};
use kvorum_trace::{TraceEventKind, format};
use serde_json::Value;
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep, timeout};

use super::names::is_about_missing_n0;
use super::node::Node;
use super::protocol::{self, Reply};
use super::router::MessageRouter;
use super::{MAX_PROCESS_NODES, Options};
use crate::live::{Journal, Live, Requests, span};
use crate::lock;

/// A cluster of processes that speak Maelstrom's protocol.
pub struct Cluster {
    pub(super) options: Options,
    pub(super) journal: Arc<Journal>,
    pub(crate) router: Arc<MessageRouter>,
    pub(super) requests: Requests,
    /// The nodes that were started and not killed.
    nodes: Mutex<BTreeMap<u32, Node>>,
    delivery: JoinHandle<()>,
}

impl Cluster {
    /// Starts the processes, and waits until all have answered `init`; after the client timeout,
    /// one answer is enough. Fails if the program can't be started or no node answers.
    pub async fn start(options: Options) -> Result<Arc<Self>> {
        let count = options.nodes;
        ensure!(
            (1..=MAX_PROCESS_NODES).contains(&count),
            "A cluster of processes can have 1 to {MAX_PROCESS_NODES} nodes, not {count}."
        );
        let journal = Arc::new(Journal::new(SystemInfo {
            engine: options.program.title(),
            latency: span(options.latency),
            system: System::Program,
            has_old_data: (1..=count).any(|node| {
                fs::read_dir(options.folder(node)).is_ok_and(|mut files| files.next().is_some())
            }),
            ..SystemInfo::default()
        }));
        journal.record(TraceEventKind::Members {
            voters: (1..=count).collect(),
            learners: Vec::new(),
        });
        let router = Arc::new(MessageRouter::new(Arc::clone(&journal), options.clone()));
        let client_latency =
            if options.follows_maelstrom() { Duration::ZERO } else { options.latency };
        let cluster = Self {
            requests: Requests::new(Arc::clone(&journal), client_latency),
            nodes: Mutex::default(),
            delivery: tokio::spawn(Arc::clone(&router).deliver_forever()),
            options,
            journal,
            router,
        };
        for node in 1..=count {
            cluster.start_node(node)?;
            cluster.journal.record(TraceEventKind::Started { node });
        }
        cluster.wait_until_ready().await?;
        Ok(Arc::new(cluster))
    }

    pub(super) fn start_node(&self, node: u32) -> Result<()> {
        // Drop the old node first, since that closes its inbox.
        self.nodes().remove(&node);
        let started = Node::start(node, &self.options, &self.journal, &self.router)?;
        self.nodes().insert(node, started);
        Ok(())
    }

    async fn wait_until_ready(&self) -> Result<()> {
        let began = Instant::now();
        loop {
            let count =
                |is: fn(&Node) -> bool| self.nodes().values().filter(|node| is(node)).count();
            let (running, ready) = (count(Node::runs), count(Node::is_ready));
            let has_waited = |times| began.elapsed() > self.options.init_timeout() * times;
            // Under Maelstrom's rules, one request to a node that is still starting can fail the
            // test.
            let grace = if self.options.follows_maelstrom() { 6 } else { 1 };
            if ready > 0 && (ready == running || has_waited(grace)) {
                return Ok(());
            }
            // A compiler or a virtual machine may need a while.
            if running == 0 || has_waited(6) {
                bail!(
                    "None of the nodes running `{}` started successfully.{}",
                    self.options.program,
                    self.options.names().rename(&self.output_of_first_node())
                );
            }
            sleep(Duration::from_millis(10)).await;
        }
    }

    /// The last output of n1, for an error message. The other nodes run the same program.
    fn output_of_first_node(&self) -> String {
        let events = format::read(&self.journal.trace()).unwrap_or_default();
        let lines = events.into_iter().filter_map(|event| match event.what {
            TraceEventKind::Printed { node: 1, line } => Some(format!("\n  n1 | {line}")),
            TraceEventKind::Problem { node: 1, sentence } => Some(format!("\n  n1: {sentence}")),
            TraceEventKind::Ended { node: 1, said } => Some(format!("\n  n1 exited: {said}.")),
            _ => None,
        });
        let lines: Vec<_> = lines.collect();
        lines[lines.len().saturating_sub(30)..].concat()
    }

    pub(super) fn nodes(&self) -> MutexGuard<'_, BTreeMap<u32, Node>> {
        lock(&self.nodes)
    }

    pub fn options(&self) -> &Options {
        &self.options
    }

    /// Sends any client request to a node, and returns the body of the answer; `None` if the node
    /// is down or times out. The request is not recorded in the journal.
    pub async fn call(&self, client: u32, node: u32, body: Value) -> Option<Reply> {
        timeout(self.options.patience, self.router.call(client, node, body)?).await.ok()?.ok()
    }

    /// Like [`Self::call`]. Under Maelstrom's conventions, an answer with [wrong
    /// fields](protocol::check_fields) is a problem of the node, and counts as none.
    pub(crate) async fn call_checked(
        &self,
        client: u32,
        node: u32,
        body: Value,
        result_field: &str,
    ) -> Option<Reply> {
        let kind = body["type"].as_str().unwrap_or_default().to_owned();
        let reply = self.call(client, node, body).await?;
        if self.options.follows_maelstrom()
            && let Err(sentence) = protocol::check_fields(&kind, result_field, &reply.body)
        {
            self.report_problem(node, sentence);
            return None;
        }
        Some(reply)
    }

    pub(super) fn report_problem(&self, node: u32, sentence: String) {
        if let Some(node) = self.nodes().get(&node) {
            node.report_problem(sentence);
        }
    }

    /// Fails if a node has written to `n0`, which this cluster lacks. The program may well be
    /// correct with Maelstrom's names.
    pub(crate) fn check_names(&self) -> Result<()> {
        match self.journal.problems().iter().find(|problem| is_about_missing_n0(problem)) {
            Some(problem) => bail!("{problem}"),
            None => Ok(()),
        }
    }

    fn stop(&self) {
        self.delivery.abort();
        self.nodes().clear();
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        self.stop();
    }
}

impl Live for Cluster {
    fn journal(&self) -> &Arc<Journal> {
        &self.journal
    }

    fn act<'a>(&'a self, action: &'a Action) -> BoxFuture<'a, Result<Option<TraceAnswer>>> {
        Box::pin(self.perform(action))
    }

    fn process_ids(&self) -> Vec<u32> {
        self.nodes().values().filter_map(Node::process_id).collect()
    }

    fn end(&self) -> BoxFuture<'_, ()> {
        Box::pin(async { self.stop() })
    }
}
