//! External requests that the hub forwards to this page, and requests from this page to another page's cluster.

use kvorum_hub_protocol::{ClientRequest, LiveRequest};
use kvorum_playground::{OutsideAnswer, Problem, Ticket};
use kvorum_raft::NodeId;
use kvorum_render::format::sentences::sentence;
use kvorum_script::CurlAnswer;
use kvorum_sim::cluster::Operation;

use crate::state::session::Session;

impl Session {
    /// Forwards a request to the page whose cluster this page mirrors. Fails if only that page may send such a request.
    pub(super) fn forward_request(
        &self,
        operation: &Operation,
        via: Option<NodeId>,
    ) -> Result<(), String> {
        let request = ClientRequest::new(operation, via);
        let request = request.ok_or_else(|| sentence(&Problem::IsMirror.to_string()))?;
        let asking = self.0.listeners.request.borrow().clone();
        asking.emit(request);
        Ok(())
    }

    /// Submits an external request. Returns the response if it is immediate; otherwise
    /// [`Session::take_outside_answers`] returns it later.
    pub(crate) fn ask_from_outside(
        &self,
        ticket: u64,
        request: &LiveRequest,
    ) -> Option<CurlAnswer> {
        self.with_playground(|activity, playground| {
            if activity.is_some() {
                let why = "a lesson or a challenge is open on the page, and a request from outside would change it: \
                leave it first, then ask again";
                return Some(CurlAnswer::unavailable(why.to_string()));
            }
            request.ask(Ticket(ticket), playground)
        })
    }

    /// The responses to external requests since the last call.
    pub(crate) fn take_outside_answers(&self) -> Vec<OutsideAnswer> {
        self.with_playground(|_, playground| playground.take_outside_answers())
    }

    /// Advances time until every external request has a response.
    pub(crate) fn finish_outside_requests(&self) {
        // Errors of a running script are printed in the console.
        let _ = self.with_playground(|_, playground| playground.finish_outside_requests());
    }

    /// Whether the cluster is playing at the end of its branch, without a lesson or challenge, so that others can take
    /// over.
    pub(crate) fn can_be_left(&self) -> bool {
        self.with_playground(|activity, playground| {
            activity.is_none() && playground.is_playing() && !playground.is_past()
        })
    }
}
