//! Finds out whether a program can run in simulated time.

use anyhow::{Result, bail};
use serde_json::json;

use super::StepError;
use super::folder::DataFolder;
use super::node::KVORUM_CLIENT;
use super::process_io::ProcessIo;
use crate::maelstrom::protocol::{self, Message};
use crate::maelstrom::{NodeCommand, NodeNames};

/// The cluster members that the `init` message lists.
const NODES: NodeNames = NodeNames::starting_at_n1(3);

/// How a program reacted to being started in simulated time.
pub enum TickSupport {
    Requested,
    NotRequested,
    /// The program exited without responding. It may be broken, or it may only work in real time
    /// because it rejects the additional fields in `init`.
    Exited,
}

/// Starts one node and sends it `init` to see whether it asks for ticks, which it must do to run in
/// simulated time. Fails if the program can't be started or doesn't respond.
pub fn probe_tick_support(program: &NodeCommand) -> Result<TickSupport> {
    let folder = DataFolder::new()?;
    let mut process = ProcessIo::start(program, folder.path())?;

    let node = 1;
    let mut init = protocol::init_body(node, NODES);
    init["msg_id"] = 1.into();
    init["seed"] = 0.into();
    let input = json!({ "id": 1, "src": KVORUM_CLIENT, "dest": "n1", "now": 0, "body": init });
    process.begin_step(&input.to_string());

    loop {
        let line = match process.read_line() {
            Ok(line) => line,
            Err(StepError::Exited(_)) => return Ok(TickSupport::Exited),
            Err(StepError::Fatal(_)) => bail!(
                "`{program}` didn't respond to `init`. It must print `init_ok` as one line of \
                 JSON and flush stdout."
            ),
        };

        if let Ok(message) = Message::parse(&line, node, NODES)
            && message.dest == KVORUM_CLIENT
        {
            let wants_ticks = message.body["ticks"] == true;
            return Ok(if wants_ticks {
                TickSupport::Requested
            } else {
                TickSupport::NotRequested
            });
        }
    }
}
