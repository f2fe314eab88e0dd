//! Submits client requests to the simulated cluster and collects the responses.
//!
//! `start_request` submits a request, and `finish_requests` runs the simulation until every pending
//! request has finished. Responses that depend on stored data are then held until the next sync.

use kvorum_api::{ApiResponse, LiveRequest, ResponseBody, Route};
use kvorum_determinism::time::Time;
use kvorum_playground::Playground;
use kvorum_playground::gateway::{
    Call, Completion, Gateway, enable_revisions, has_experiment, repair_advice,
};
use kvorum_raft::store::Store;
use kvorum_script::recording::{Instant, RunPosition};
use kvorum_sim::cluster::{Hold, Operation};

use super::StoreRun;
use crate::api::Reply;
use crate::live_run::{Requester, reply, reply_unavailable};
use crate::simulation::AWAKE_AFTER_REQUEST;

/// A new cluster stays at time zero so that a tab can show its first election. If a client arrives
/// first, the cluster skips ahead to this time, when that election is over.
const FIRST_ELECTION_END: Time = Time::from_micros(400_000);

const SERVICE_UNAVAILABLE: u16 = 503;

#[derive(Default)]
pub(super) struct Requests {
    /// The requests that the cluster is still working on.
    gateway: Gateway<Requester>,
    /// The responses that can't be sent until the data they depend on has been synced.
    pub(super) held_answers: Vec<(Call<Requester>, ApiResponse)>,
}

impl Requests {
    pub(super) fn has_pending(&self) -> bool {
        self.gateway.pending().next().is_some()
    }
}

impl StoreRun {
    /// Submits a client's request to the cluster, or responds right away if the cluster can't take
    /// it. A submitted request normally gets its response at the end of the batch.
    pub(super) fn start_request(&mut self, mut request: LiveRequest, requester: Requester) {
        if let Some(unplayable) = &self.unplayable {
            return reply_unavailable(requester, unplayable.error.to_string());
        }

        if let Route::Watch(watch) = request.route {
            return self.start_watch(watch, requester);
        }
        if let Route::List(listing) = &request.route
            && let Some(store) = self.store_to_list(&request.route)
        {
            return reply(requester, Reply::listing(listing.clone(), &store));
        }

        // The store's clock stops while it's idle, so a participant's lifetimes are real too.
        if let Route::Request(Operation::Write(command), _) = &mut request.route {
            *command = command.clone().with_real_ttls();
        }
        let route = &request.route;

        // Roll back before checking the disk, because that may be what makes it writable again.
        let has_rolled_back = self.roll_back_to_unblock(route);
        self.make_room_in_run(Some(route));
        if route.depends_on_keys()
            && let Some(answer) = self.answer_if_disk_failing(route)
        {
            return reply(requester, answer);
        }

        // While the user is stepping through events by hand, these requests would never finish.
        if self.playground.is_by_hand() && matches!(route, Route::Request(..) | Route::AddNode) {
            return reply_unavailable(
                requester,
                "all timers and messages are being held; send POST /repair to release them",
            );
        }

        if *route == Route::SkipRevisions {
            let answer = self.skip_revisions();
            return self.send_or_hold_answer(Call { request, caller: requester }, answer);
        }
        if let Some(answer) = self.read_if_run_is_overdue(route) {
            return self.send_or_hold_answer(Call { request, caller: requester }, answer);
        }
        self.submit_to_cluster(Call { request, caller: requester });

        // Space is tight after a rollback, so sync this write on its own. It might not fit together
        // with the rest of the batch.
        if has_rolled_back {
            self.finish_requests();
            self.commit();
        }
    }

    /// Takes a copy of the store from which a listing can be streamed without blocking others.
    /// Returns `None` if that isn't possible.
    fn store_to_list(&mut self, route: &Route) -> Option<Store> {
        if self.playground.has_programs() {
            return None;
        }

        // Catch up with the open tabs, so that the listing includes any write they've already shown.
        self.feed.advance_past_tabs(&mut self.playground);
        if route.reports_revisions() {
            enable_revisions(&mut self.playground);
        }
        self.durable_store()
    }

    /// Wakes the cluster up and hands it a request. Requests that need the simulation to run stay
    /// pending until [`Self::finish_requests`] is called.
    fn submit_to_cluster(&mut self, call: Call<Requester>) {
        self.awake_for = AWAKE_AFTER_REQUEST;

        // Catch up with the open tabs, so that the request doesn't change what they've shown.
        self.feed.advance_past_tabs(&mut self.playground);
        skip_first_election(&mut self.playground);
        self.resume_and_trim_history();

        if let Some((call, answer)) = self.requests.gateway.start(call, &mut self.playground) {
            self.send_or_hold_answer(call, answer);
        }
    }

    /// Runs the simulation at full speed until every pending request has finished or timed out.
    pub(super) fn finish_requests(&mut self) {
        let mut has_resent = true;
        while has_resent {
            has_resent = false;
            // This can only fail while a script is running, and the server never runs one.
            let _ = self.playground.finish_outside_requests();

            for (call, completion) in self.requests.gateway.take_completions(&mut self.playground) {
                match completion {
                    Completion::Answered(answer) => self.send_or_hold_answer(call, answer),
                    // This can't go on forever, because each round renews an expired session.
                    Completion::MustResend => {
                        self.submit_to_cluster(call);
                        has_resent = true;
                    }
                }
            }
        }
    }

    /// Handles the cluster's response to a request. If it depends on the stored data, it's held
    /// until the next sync, so that the client never sees anything that a crash could undo.
    fn send_or_hold_answer(&mut self, call: Call<Requester>, mut answer: ApiResponse) {
        let route = &call.request.route;
        let is_unavailable = answer.status() == SERVICE_UNAVAILABLE;

        // A write that timed out has to be synced too, because it may still take effect, and tabs
        // will show it.
        let changes_cluster = *route == Route::Repair || route.write().is_some();
        if changes_cluster && (answer.is_success() || is_unavailable) {
            self.durability.require_sync();
        }

        if *route == Route::Health || is_unavailable {
            answer = with_repair_advice(answer, &self.playground);
        }

        if route.depends_on_keys() {
            self.requests.held_answers.push((call, answer));
        } else {
            reply(call.caller, answer);
        }
    }
}

/// Fast-forwards a brand-new cluster past its first election, so that a client finds a leader.
fn skip_first_election(playground: &mut Playground) {
    let is_first_run = playground.base().is_none();
    if is_first_run && playground.now() < FIRST_ELECTION_END {
        // Go by the clock alone, however many events it takes.
        let instant = Instant { events: u64::MAX, at: FIRST_ELECTION_END };
        let max_events = u32::MAX;
        playground.skip_to(RunPosition { instant, ..playground.spot().position }, max_events);
    }
}

/// Adds a hint about `POST /repair` to an error response or a health check if the cluster has
/// faults or experiments that a repair would undo.
fn with_repair_advice(mut answer: ApiResponse, playground: &Playground) -> ApiResponse {
    let Some(advice) = repair_advice(playground) else { return answer };

    if let ResponseBody::Error { message, .. } = &mut answer.body {
        *message = format!("{}. {advice}", message.trim_end_matches('.'));
        return answer;
    }

    // The health check passed, but a cluster can't keep working if its timers never fire.
    if playground.cluster().hold() != Hold::Off {
        return ApiResponse::unavailable(format!("The cluster's timers are held. {advice}"));
    }

    // An experiment doesn't stop the store from serving requests, but it can change or lose keys.
    if has_experiment(playground) {
        return ApiResponse::healthy(Some(advice));
    }
    answer
}
