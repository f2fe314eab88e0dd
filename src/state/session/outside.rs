//! Requests from outside of the page, which the hub passes on, and those to the cluster of another page.

use kvorum_hub_protocol::{Asked, ClientRequest};
use kvorum_playground::{OutsideAnswer, Problem, Ticket};
use kvorum_raft::NodeId;
use kvorum_render::format::sentences::sentence;
use kvorum_script::CurlAnswer;
use kvorum_sim::cluster::Operation;

use crate::state::session::Session;

impl Session {
    /// Asks the page whose cluster is shown here.
    ///
    /// # Errors
    /// That nobody but that page may do this.
    pub(super) fn ask_elsewhere(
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

    /// Asks the cluster. Returns the answer if there is one at once; else [`Session::take_outside_answers`] returns it.
    pub(crate) fn ask_from_outside(&self, ticket: u64, request: &Asked) -> Option<CurlAnswer> {
        self.with_playground(|activity, playground| {
            if activity.is_some() {
                let why = "a lesson or a challenge is open on the page, and a request from outside would change it: \
                leave it first, then ask again";
                return Some(CurlAnswer::unavailable(why.to_string()));
            }
            request.ask(Ticket(ticket), playground)
        })
    }

    /// How requests from outside have ended since the last call.
    pub(crate) fn take_outside_answers(&self) -> Vec<OutsideAnswer> {
        self.with_playground(|_, playground| playground.take_outside_answers())
    }

    /// Lets time pass until no request from outside waits for an answer.
    pub(crate) fn finish_outside_requests(&self) {
        // What goes wrong with a script meanwhile is printed in the console.
        let _ = self.with_playground(|_, playground| playground.finish_outside_requests());
    }

    /// Whether the cluster plays on at the end of its branch, so that somebody else can go on with it from there.
    pub(crate) fn can_be_left(&self) -> bool {
        self.with_playground(|activity, playground| {
            activity.is_none() && playground.is_playing() && !playground.is_past()
        })
    }
}
