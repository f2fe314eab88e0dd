//! Routes requests from HTTP clients and participants to whichever side is running the cluster, and
//! returns the responses.

use std::mem::take;

use kvorum_api::{ApiResponse, LiveRequest, Route, served_store};
use kvorum_playground::gateway::{Call, Gateway};
use kvorum_raft::store::{Command, Expiry};
use kvorum_server_protocol::{FromServer, LIMITS};
use kvorum_sim::cluster::Operation;
use tokio::sync::mpsc::error::TrySendError;

use super::early_writes::EarlyWrites;
use super::{Runner, TemporaryRun};
use crate::live_run::{PageId, Requester, reply, reply_unavailable};
use crate::simulation::modules::{can_replay, parked_reason};
use crate::simulation::restore::ReplayError;
use crate::simulation::{AWAKE_AFTER_REQUEST, open_at_end};

const HOST_LEFT: &str = "the tab that was running the cluster was closed before it \
    responded, so a write may or may not have happened";
const HOST_OVERLOADED: &str = "the tab that's running the cluster can't keep up with the requests";
const QUESTION_IS_OPEN: &str =
    "the lesson is showing a question, so the cluster is waiting for the host";

#[derive(Default)]
pub(super) struct Requests {
    /// The requests that the cluster is working on, whichever side is running it.
    gateway: Gateway<Caller>,
    /// Acknowledged writes that have to be replayed because a tab replaced the run with its own.
    pub(super) missing_writes: EarlyWrites,
    /// The requests that are waiting for the missing writes to be replayed.
    queued: Vec<(LiveRequest, Requester)>,
}

struct Caller {
    /// `None` if the server is replaying a missing write, in which case no client is waiting.
    requester: Option<Requester>,
    /// The tab that has the request, or `None` if the server's own cluster has it.
    forwarded_to: Option<PageId>,
}

impl Caller {
    /// Whether this is the server's replay of a missing write, as opposed to a client's request.
    fn is_replay(&self) -> bool {
        self.requester.is_none()
    }

    /// Whether the client has stopped waiting for the response.
    fn is_abandoned(&self) -> bool {
        self.requester.as_ref().is_some_and(Requester::is_closed)
    }
}

impl Requests {
    fn is_full(&self) -> bool {
        self.gateway.pending().len() + self.queued.len() >= LIMITS.waiting
    }

    /// Drops requests whose clients have stopped waiting. Those that the cluster is already working
    /// on are dropped only if we need the room, since their writes may still take effect.
    fn drop_abandoned(&mut self) {
        if self.is_full() {
            self.gateway.forget(Caller::is_abandoned);
        }
        self.queued.retain(|(_, requester)| !requester.is_closed());
    }

    /// Removes and returns the request with this ticket, if it was forwarded to `page`.
    fn take_forwarded(&mut self, page: PageId, ticket: u64) -> Option<Call<Caller>> {
        self.gateway.take(|pending, caller| pending == ticket && caller.forwarded_to == Some(page))
    }
}

impl TemporaryRun {
    /// Starts or queues a client's request, unless too many are already waiting.
    pub(super) fn handle_request(&mut self, request: LiveRequest, requester: Requester) {
        if let Route::Watch(watch) = request.route {
            self.start_watch(watch, requester);
            return self.replay_missing_writes();
        }

        let expiries = request.route.write().map_or(&[][..], Command::expiries);
        if !expiries.is_empty() {
            return self.handle_expiries(expiries.to_vec(), request, requester);
        }
        self.accept(request, requester);
    }

    /// A renewal can take seconds while the app animates it, and an expiry could overtake it. Its
    /// client would then lose a key that it has renewed in time, so the expiry has to wait.
    fn handle_expiries(
        &mut self,
        mut expiries: Vec<Expiry>,
        request: LiveRequest,
        requester: Requester,
    ) {
        let store = self.monitor.latest_store();
        expiries.retain(|expiry| store.is_current(expiry));

        let writes = self.requests.gateway.pending().filter_map(|it| it.request.route.write());
        let is_being_renewed = writes.filter_map(Command::renewal).any(|(key, revision)| {
            store.revision_of(key) == revision && expiries.iter().any(|expiry| expiry.key == *key)
        });
        if is_being_renewed {
            // The monitor will try again.
            return reply_unavailable(requester, "a renewal is in progress");
        }

        match Command::expire(expiries) {
            Some(command) => {
                let route = Route::Request(Operation::Write(command), None);
                self.accept(LiveRequest { route, ..request }, requester);
            }
            None => reply(requester, ApiResponse::success()),
        }
    }

    fn accept(&mut self, request: LiveRequest, requester: Requester) {
        // A client that lists revisions is likely to go on to watch for changes after them.
        if request.route.needs_revisions() {
            self.needs_mirror = true;
            self.follow_cluster();
        }

        self.requests.drop_abandoned();
        if self.requests.is_full() {
            return reply(requester, ApiResponse::busy(LIMITS.waiting));
        }

        // Until the missing writes have been replayed, the request could see stale data.
        if request.route.depends_on_keys() && !self.requests.missing_writes.is_empty() {
            self.requests.queued.push((request, requester));
            return self.replay_missing_writes();
        }

        self.dispatch(request, Some(requester));
    }

    /// Resubmits the acknowledged writes that are missing from the current run, unless a replay is
    /// already in progress.
    pub(super) fn replay_missing_writes(&mut self) {
        if self.requests.gateway.pending().any(|call| call.caller.is_replay()) {
            return;
        }

        for write in self.requests.missing_writes.to_vec() {
            let route = Route::Request(Operation::Write(write), None);
            self.dispatch(LiveRequest { route, client: None, is_http: false }, None);
        }
    }

    /// Sends a request to the host's tab or, if there's no host, to the server's own cluster.
    pub(super) fn dispatch(&mut self, request: LiveRequest, requester: Option<Requester>) {
        let mut call = Call { request, caller: Caller { requester, forwarded_to: None } };

        if let Runner::Host(host) = &self.runner {
            match host.to_page.clone().try_reserve_owned() {
                Ok(slot) => {
                    call.caller.forwarded_to = Some(host.page);
                    let request = call.request.clone();
                    let ticket = self.requests.gateway.track(call);
                    slot.send(FromServer::Request { ticket, request }.into());
                    return;
                }
                Err(TrySendError::Full(_)) => return self.fail(call, HOST_OVERLOADED),
                // The tab has disconnected, so the server handles the request below.
                Err(TrySendError::Closed(_)) => self.take_run_back(),
            }
        }

        match self.prepare_own_cluster(&call.request) {
            Ok(()) => self.submit_to_own_cluster(call),
            Err(reason) => self.fail(call, &reason),
        }
    }

    /// Gets the server's own cluster ready for a request, or explains why it can't take one now.
    fn prepare_own_cluster(&mut self, request: &LiveRequest) -> Result<(), String> {
        if self.has_open_question() {
            return Err(QUESTION_IS_OPEN.to_string());
        }
        let Runner::Server(playground) = &mut self.runner else { return Ok(()) };

        // The last host may have had a Go module or the JavaScript engine before this process did,
        // so a run that we couldn't replay earlier may work now.
        if let Some(run) = &self.parked_run {
            if !can_replay(&run.archive) {
                return Err(parked_reason(&run.archive).to_string());
            }
            open_at_end(playground, run.clone())
                .map_err(|problem| ReplayError::Rejected(problem).to_string())?;
            self.parked_run = None;
        }
        if let Some(lab) = &mut self.lab {
            lab.switch_to_latest_build(playground);
        }

        self.awake_for = self.awake_for.max(AWAKE_AFTER_REQUEST);
        if request.route.depends_on_keys() {
            self.trim_history();
        }
        Ok(())
    }

    /// Submits a request to the server's own cluster. Unless the response is available right away,
    /// `collect_responses` picks it up later.
    fn submit_to_own_cluster(&mut self, call: Call<Caller>) {
        let Runner::Server(playground) = &mut self.runner else { return };
        let actions_before = playground.recording().actions.len();
        let finished = self.requests.gateway.start(call, playground);

        // If the request changed the run, we can no longer go back to where the last host left it.
        if playground.recording().actions.len() > actions_before {
            self.is_used = true;
            self.host_position = None;
            self.paused_run = None;
        }

        if let Some((call, response)) = finished {
            self.finish(call, response);
        }
    }

    /// Delivers the responses that the server's own cluster has produced.
    pub(super) fn collect_responses(&mut self) {
        let Runner::Server(playground) = &mut self.runner else { return };
        for (call, response) in self.requests.gateway.take_responses(playground) {
            self.finish(call, response);
        }
    }

    /// Handles a tab's response to a request that we forwarded to it.
    pub(super) fn handle_response(&mut self, page: PageId, ticket: u64, response: ApiResponse) {
        let Some(call) = self.requests.take_forwarded(page, ticket) else { return };

        if self.is_host(page) {
            self.finish(call, response);
        } else {
            // A former host could be acknowledging a write that isn't in the current run.
            self.fail(call, HOST_LEFT);
        }
    }

    /// Retries a request that a tab didn't execute because it had already stopped being the host.
    pub(super) fn handle_declined(&mut self, page: PageId, ticket: u64) {
        if let Some(call) = self.requests.take_forwarded(page, ticket) {
            self.dispatch(call.request, call.caller.requester);
        }
    }

    /// Fails the pending requests that were forwarded to a tab that has disconnected or lost the
    /// run.
    pub(super) fn fail_requests_sent_to(&mut self, page: PageId) {
        let is_lost = |_, caller: &Caller| caller.forwarded_to == Some(page);
        while let Some(call) = self.requests.gateway.take(is_lost) {
            self.fail(call, HOST_LEFT);
        }
    }

    /// Finishes a request with status 503.
    fn fail(&mut self, call: Call<Caller>, reason: &str) {
        self.finish(call, ApiResponse::unavailable(reason.to_string()));
    }

    /// Sends a response to the client that's waiting for it, if there is one.
    fn finish(&mut self, call: Call<Caller>, response: ApiResponse) {
        let Some(requester) = call.caller.requester else {
            return self.finish_replay(&call.request, response);
        };

        // Keep track of acknowledged writes so that they aren't lost if a tab brings its own run.
        if let Some(write) = call.request.route.write()
            && response.is_success()
        {
            self.has_acked_writes = true;
            let store = match &self.runner {
                Runner::Server(playground) => served_store(playground.cluster()),
                Runner::Host(_) => None,
            };
            let store = store.map(|(_, store)| store);
            if let Some(early_writes) = self.early_writes.take() {
                self.early_writes = early_writes.with(write, store);
                self.has_too_many_early_writes = self.early_writes.is_none();
            }
        }
        reply(requester, response);
    }

    /// Handles the result of replaying a missing write.
    fn finish_replay(&mut self, request: &LiveRequest, response: ApiResponse) {
        // Deleting a key that doesn't exist returns 404, but the key is gone either way.
        let succeeded = matches!(response.status(), 200 | 404);

        if succeeded && let Some(write) = request.route.write() {
            self.has_acked_writes = true;
            self.requests.missing_writes.remove(write.key());
            if self.requests.missing_writes.is_empty() {
                for (request, requester) in take(&mut self.requests.queued) {
                    self.dispatch(request, Some(requester));
                }
            }
        } else {
            // The write is still missing, so the next request will trigger another replay.
            let reason = response.into_text();
            for (_, requester) in take(&mut self.requests.queued) {
                reply_unavailable(requester, &reason);
            }
        }
    }
}
