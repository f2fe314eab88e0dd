//! An example Raft implementation for Maelstrom's `lin-kv` workload.
//!
//! It's built on the `maelstrom-node` library and doesn't use any Kvorum code. To build it and test
//! it under random faults for a minute, run:
//!
//! ```text
//! cargo build --example raft
//! kvorum run --on target/debug/examples/raft --storm 60s
//! ```
//!
//! The algorithm is in `raft.rs`. Reads go through the log just as writes do. Snapshots and
//! membership changes aren't supported.

mod disk;
mod messages;
mod raft;

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use maelstrom::protocol::Message;
use maelstrom::{Node, Result, Runtime, done};
use tokio::sync::Mutex;

use self::messages::{Body, Requester};
use self::raft::Raft;

/// How often the timers are checked.
const TICK_INTERVAL: Duration = Duration::from_millis(25);

/// Connects the Raft node to Maelstrom. The node is `None` until `init` arrives.
#[derive(Clone, Default)]
struct Handler(Arc<Mutex<Option<Raft>>>);

impl Handler {
    /// Calls `step` on the node, and then sends the messages that it queued, in order. Does nothing
    /// before `init`.
    async fn step(
        &self,
        runtime: &Runtime,
        step: impl FnOnce(&mut Raft) -> Result<()>,
    ) -> Result<()> {
        let mut raft = self.0.lock().await;
        let Some(raft) = raft.as_mut() else { return Ok(()) };

        step(raft)?;
        for (to, body) in std::mem::take(&mut raft.outbox) {
            runtime.send(to, body).await?;
        }
        Ok(())
    }

    async fn tick_forever(&self, runtime: &Runtime) -> Result<()> {
        loop {
            tokio::time::sleep(TICK_INTERVAL).await;
            self.step(runtime, Raft::tick).await?;
        }
    }
}

#[async_trait]
impl Node for Handler {
    /// Handles `init`, a request from a client, or a message from another node.
    async fn process(&self, runtime: Runtime, message: Message) -> Result<()> {
        if message.get_type() == "init" {
            let peers = runtime.neighbours().cloned().collect();
            *self.0.lock().await = Some(Raft::start(runtime.node_id(), peers)?);
            Ok(())
        } else if let Ok(command) = message.body.as_obj() {
            let via = runtime.node_id().to_string();
            let requester = Requester { client: message.src, id: message.body.msg_id, via };
            self.step(&runtime, |raft| raft.on_client_request(requester, command)).await
        } else if let Ok(body) = message.body.as_obj::<Body>() {
            self.step(&runtime, |raft| raft.on_peer_message(&message.src, body)).await
        } else {
            done(runtime, message)
        }
    }
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    let handler = Handler::default();
    let runtime = Runtime::new().with_handler(Arc::new(handler.clone()));
    tokio::select! {
        result = runtime.run() => result,
        result = handler.tick_forever(&runtime) => result,
    }
}
