//! Finds out whether a program can run in simulated time.

use anyhow::{Result, bail};
use serde_json::json;

use super::StepError;
use super::folder::Folder;
use super::node::KVORUM;
use super::process_io::ProcessIo;
use crate::maelstrom::protocol::{self, Message};
use crate::maelstrom::{NodeCommand, NodeNames};

/// The members in the node's `init` message.
const NODES: NodeNames = NodeNames::from_one(3);

/// How a program reacted to being started in simulated time.
pub enum TickSupport {
    Requested,
    NotRequested,
    /// The program exited without responding. It may be broken, or it may only work in real time
    /// because it rejects the additional fields in `init`.
    Exited,
}

/// Starts one node as in simulated time, and returns whether it asks for ticks. Fails if the
/// program can't be started, or stays silent.
pub fn probe(program: &NodeCommand) -> Result<TickSupport> {
    let folder = Folder::new()?;
    let mut process = ProcessIo::start(program, folder.path())?;
    let mut init = protocol::init(1, NODES);
    (init["msg_id"], init["seed"]) = (1.into(), 0.into());
    let line = json!({ "id": 1, "src": KVORUM, "dest": "n1", "now": 0, "body": init });
    process.send_line(&line.to_string());
    loop {
        match process.line().map(|line| Message::read(&line, 1, NODES)) {
            Ok(Ok(message)) if message.dest == KVORUM => {
                let asks = message.body["ticks"] == true;
                return Ok(if asks { TickSupport::Requested } else { TickSupport::NotRequested });
            }
            Ok(_) => {}
            Err(StepError::Ended(_)) => return Ok(TickSupport::Exited),
            Err(StepError::Fatal(_)) => bail!(
                "`{program}` didn't respond to `init`. It must print `init_ok` as one line of \
                 JSON and flush stdout."
            ),
        }
    }
}
