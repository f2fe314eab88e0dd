//! Finds out whether a program can run in simulated time.

use anyhow::{Result, bail};
use serde_json::json;

use super::StepError;
use super::folder::Folder;
use super::node::KVORUM;
use super::process_io::ProcessIo;
use crate::nodes::protocol::{self, Message};
use crate::nodes::{NodeCommand, NodeNames};

/// The members in the node's `init` message.
const NODES: NodeNames = NodeNames::from_one(3);

/// Starts one node as in simulated time, and returns whether it asks for ticks. Fails if the
/// program can't be started, or stays silent.
pub fn asks_for_ticks(program: &NodeCommand) -> Result<bool> {
    let folder = Folder::new()?;
    let mut process = ProcessIo::start(program, folder.path())?;
    let mut init = protocol::init(1, NODES);
    (init["msg_id"], init["seed"]) = (1.into(), 0.into());
    let line = json!({ "id": 1, "src": KVORUM, "dest": "n1", "now": 0, "body": init });
    process.send_line(&line.to_string());
    loop {
        match process.line().map(|line| Message::read(&line, 1, NODES)) {
            Ok(Ok(message)) if message.dest == KVORUM => return Ok(message.body["ticks"] == true),
            Ok(_) => {}
            // A strict program may reject the additional fields. If it also ends in real time, that
            // is reported there.
            Err(StepError::Ended(_)) => return Ok(false),
            Err(StepError::Fatal(_)) => bail!(
                "`{program}` didn't respond to `init`. It must print `init_ok` as one line of \
                 JSON and flush stdout."
            ),
        }
    }
}
