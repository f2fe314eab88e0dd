//! Takes requests from outside, such as those of terminals, and hands out their answers.

use kvorum_raft::NodeId;
use kvorum_raft::store::ClientId;
use kvorum_script::action_of;
use kvorum_sim::cluster::{CLIENT_TIMEOUT, Operation};

use crate::{OutsideAnswer, Playground, Problem, Ticket};

impl Playground {
    /// Sends a request from outside, as `client` or as a free client. Fails with
    /// [`Problem::ShowsPast`] if it would start a branch, and with [`Problem::StandsStill`] while
    /// paused, since no answer could come.
    pub(crate) fn ask_from_outside(
        &mut self,
        ticket: Ticket,
        operation: Operation,
        via: Option<NodeId>,
        client: Option<ClientId>,
    ) -> Result<(), Problem> {
        self.check_serving()?;
        let client = self.outside.choose_client(client);
        if let Some(id) = self.act(&action_of(client, operation, via))? {
            self.outside.awaits(id, ticket, client);
        }
        Ok(())
    }

    /// Fails if requests from outside are refused now.
    pub(crate) fn check_serving(&self) -> Result<(), Problem> {
        if self.is_past() {
            return Err(Problem::ShowsPast);
        }
        self.shown.run.check_time()?;
        if !self.playing {
            return Err(Problem::StandsStill);
        }
        Ok(())
    }

    /// Plays until no request from outside is pending, so that the run can be handed over without
    /// losing one. The clients' timeout bounds how long this takes. Fails if a running script
    /// fails.
    pub fn finish_outside_requests(&mut self) -> Result<(), Problem> {
        let end = self.now() + CLIENT_TIMEOUT + CLIENT_TIMEOUT;
        while self.outside.is_waiting() && self.go_on(end)? {}
        Ok(())
    }

    /// Takes the answers to requests from outside that have come since the last call.
    pub fn take_outside_answers(&mut self) -> Vec<OutsideAnswer> {
        self.outside.take_answers()
    }
}
