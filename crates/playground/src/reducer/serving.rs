//! Sends external requests, such as those from HTTP clients, and collects their responses.

use kvorum_api::action_of;
use kvorum_raft::NodeId;
use kvorum_raft::store::ClientId;
use kvorum_sim::cluster::{Action, CLIENT_TIMEOUT, Operation};

use crate::{OutsideAnswer, Playground, Problem, Ticket};

impl Playground {
    /// Sends an external request from `client`, or from the least busy client if that's `None`. The
    /// response is later returned with `ticket`.
    pub(crate) fn send_outside_request(
        &mut self,
        ticket: Ticket,
        operation: Operation,
        via: Option<NodeId>,
        client: Option<ClientId>,
    ) -> Result<(), Problem> {
        self.check_serving()?;

        let client = self.outside_requests.choose_client(client);
        let action = action_of(client, operation, via);
        let Some(id) = self.act(&action)? else { return Ok(()) };

        if let Action::Request {
            client: ClientId::TIMER,
            operation: Operation::Write(expiry),
            ..
        } = action
        {
            self.outside_requests.track_expiry(id, ticket, expiry);
        } else {
            self.outside_requests.track_request(id, ticket, client);
        }
        Ok(())
    }

    /// Checks that external requests can be served right now.
    pub(crate) fn check_serving(&self) -> Result<(), Problem> {
        // Acting in the past would start a new branch behind the user's back.
        if self.is_past() {
            return Err(Problem::ShowsPast);
        }

        self.context.run.check_length_limit()?;

        // A paused cluster would never respond.
        if !self.playing {
            return Err(Problem::StandsStill);
        }
        Ok(())
    }

    /// Plays until no external request is pending, so that the run can be handed over without
    /// losing one. The client timeout bounds how long this takes. Fails if a running script fails.
    pub fn finish_outside_requests(&mut self) -> Result<(), Problem> {
        let deadline = self.now() + CLIENT_TIMEOUT + CLIENT_TIMEOUT;
        while self.has_outside_requests() && self.handle_next_event(deadline)? {}
        Ok(())
    }

    fn has_outside_requests(&mut self) -> bool {
        self.collect_expiries();
        self.outside_requests.has_pending()
    }

    fn collect_expiries(&mut self) {
        self.outside_requests.collect_expiries(self.context.run.playback.run.cluster());
    }

    /// Takes the responses to external requests that have arrived since the last call.
    pub fn take_outside_answers(&mut self) -> Vec<OutsideAnswer> {
        self.collect_expiries();
        self.outside_requests.take_answers()
    }
}
