//! Submits client requests to the simulated cluster and collects the responses.
//!
//! `admit` starts a request, and `finish_requests` runs the simulation until every pending request
//! has finished. Responses that depend on stored data are then queued until the next sync.

use std::collections::BTreeMap;

use kvorum_determinism::time::Time;
use kvorum_hub_protocol::{Gateway, LiveRequest, has_experiment, repair_advice};
use kvorum_playground::{Chain, Following, Playground, ServedStore};
use kvorum_script::recording::{Instant, RunPosition};
use kvorum_script::{CurlAnswer, Route};
use kvorum_sim::cluster::Hold;
use serde_json::json;

use super::StoreRun;
use crate::live_run::playing::AWAKE_AFTER_REQUEST;
use crate::live_run::{Requester, needs_store, refuse, reply};

/// A new cluster waits at its beginning, so that a page shows the first election. A client finds it
/// at this time, when that election is over.
const FIRST_ELECTION_END: Time = Time::from_micros(400_000);

#[derive(Default)]
pub(super) struct Requests {
    /// The requests that are under way in the cluster, by ticket.
    pending: BTreeMap<u64, (LiveRequest, Requester)>,
    last_ticket: u64,
    gateway: Gateway,
    /// The answers that wait for the next sync.
    pub(super) answers: Vec<(LiveRequest, Requester, CurlAnswer)>,
}

impl Requests {
    pub(super) fn has_pending(&self) -> bool {
        !self.pending.is_empty()
    }
}

impl StoreRun {
    pub(super) fn admit(&mut self, request: LiveRequest, requester: Requester) {
        if let Some((_, why)) = &self.parked {
            return refuse(requester, why.to_string());
        }
        let has_rolled_back = self.roll_back_for(&request);
        if needs_store(&request)
            && let Some(answer) = self.answer_without_disk(&request)
        {
            return reply(requester, answer);
        }
        // No request would ever end.
        if self.playground.is_by_hand()
            && matches!(Route::try_from(&request), Ok(Route::Request(..) | Route::AddNode))
        {
            return refuse(
                requester,
                "all timers and messages are being held; send POST /repair to release them",
            );
        }
        self.awake_for = AWAKE_AFTER_REQUEST;
        self.feed.overtake_pages(&mut self.playground);
        pass_first_election(&mut self.playground);
        self.make_room();
        self.requests.last_ticket += 1;
        let ticket = self.requests.last_ticket;
        match self.requests.gateway.ask(ticket, &request, &mut self.playground) {
            Some(answer) => self.finish(request, requester, answer),
            None => drop(self.requests.pending.insert(ticket, (request, requester))),
        }
        if has_rolled_back {
            // Together with the rest of its batch, this write might not fit either.
            self.finish_requests();
            self.commit();
        }
    }

    /// Plays until all requests have ended.
    pub(super) fn finish_requests(&mut self) {
        // Only a script can fail, and the hub runs none.
        let _ = self.playground.finish_outside_requests();
        for (ticket, answer) in self.requests.gateway.take_answers(&mut self.playground) {
            if let Some((request, requester)) = self.requests.pending.remove(&ticket) {
                self.finish(request, requester, answer);
            }
        }
    }

    fn finish(&mut self, request: LiveRequest, requester: Requester, mut answer: CurlAnswer) {
        let path = if let LiveRequest::Store(request) = &request { &request.path } else { "" };
        // A write that has timed out may still take effect, and pages will show it.
        if matches!(answer.status, 200 | 503) && (path == "repair" || request.write().is_some()) {
            self.durability.note_write();
        }
        if path == "health" || answer.status == 503 {
            answer = with_advice(answer, &self.playground);
        }
        if needs_store(&request) {
            self.requests.answers.push((request, requester, answer));
        } else {
            reply(requester, answer);
        }
    }
}

fn pass_first_election(playground: &mut Playground) {
    if playground.base().is_none() && playground.now() < FIRST_ELECTION_END {
        let instant = Instant { events: u64::MAX, at: FIRST_ELECTION_END };
        playground.skip_to(RunPosition { instant, ..playground.spot().position }, u32::MAX);
    }
}

/// Names `/repair` if the store can't serve, or an experiment endangers its keys.
fn with_advice(answer: CurlAnswer, playground: &Playground) -> CurlAnswer {
    let Some(advice) = repair_advice(playground) else { return answer };
    if answer.status != 200 {
        CurlAnswer { body: format!("{}. {advice}", answer.body.trim_end_matches('.')), ..answer }
    } else if playground.cluster().hold() != Hold::Off {
        CurlAnswer::unavailable(format!("The cluster's timers are held. {advice}"))
    } else if has_experiment(playground) {
        CurlAnswer { body: json!({ "status": "healthy", "warning": advice }).to_string(), ..answer }
    } else {
        answer
    }
}
