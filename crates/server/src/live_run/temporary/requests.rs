//! Routes requests from HTTP clients and participants to whichever side is running the cluster, and
//! returns the responses. Each request is identified by a number, its *ticket*.

use std::collections::BTreeMap;
use std::mem::take;

use kvorum_playground::gateway::Gateway;
use kvorum_raft::store::{Command, Expiry};
use kvorum_script::{CurlAnswer, Route, served_store};
use kvorum_server_protocol::{FromServer, LIMITS, LiveRequest};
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
    /// The requests that the cluster is working on, keyed by ticket.
    pending: BTreeMap<u64, PendingRequest>,
    last_ticket: u64,
    /// Submits requests to the server's own cluster.
    gateway: Gateway,
    /// Acknowledged writes that have to be replayed because a tab replaced the run with its own.
    pub(super) missing_writes: EarlyWrites,
    /// The requests that are waiting for the missing writes to be replayed.
    queued: Vec<(LiveRequest, Requester)>,
}

struct PendingRequest {
    request: LiveRequest,
    /// `None` if the server is replaying a missing write, in which case no client is waiting.
    requester: Option<Requester>,
    /// The tab that has the request, or `None` if the server's own cluster has it.
    forwarded_to: Option<PageId>,
}

impl PendingRequest {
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
        self.pending.len() + self.queued.len() >= LIMITS.waiting
    }

    /// Drops requests whose clients have stopped waiting. Those that the cluster is already working
    /// on are dropped only if we need the room, since their writes may still take effect.
    fn drop_abandoned(&mut self) {
        if self.is_full() {
            self.pending.retain(|_, pending| !pending.is_abandoned());
        }
        self.queued.retain(|(_, requester)| !requester.is_closed());
    }

    /// Removes and returns the request with this ticket, if it was forwarded to `page`.
    fn take_forwarded(&mut self, page: PageId, ticket: u64) -> Option<PendingRequest> {
        if self.pending.get(&ticket)?.forwarded_to != Some(page) {
            return None;
        }
        self.pending.remove(&ticket)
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

        let writes = self.requests.pending.values().filter_map(|it| it.request.route.write());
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
            None => reply(requester, CurlAnswer::new(200, String::new())),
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
            return reply(requester, CurlAnswer::busy(LIMITS.waiting));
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
        if self.requests.pending.values().any(PendingRequest::is_replay) {
            return;
        }

        for write in self.requests.missing_writes.to_vec() {
            let route = Route::Request(Operation::Write(write), None);
            self.dispatch(LiveRequest { route, client: None, is_http: false }, None);
        }
    }

    /// Sends a request to the host's tab or, if there's no host, to the server's own cluster.
    pub(super) fn dispatch(&mut self, request: LiveRequest, requester: Option<Requester>) {
        self.requests.last_ticket += 1;
        let ticket = self.requests.last_ticket;
        let mut pending = PendingRequest { request, requester, forwarded_to: None };

        if let Runner::Host(host) = &self.runner {
            let message = FromServer::Request { ticket, request: pending.request.clone() };
            match host.to_page.try_send(message.into()) {
                Ok(()) => {
                    pending.forwarded_to = Some(host.page);
                    self.requests.pending.insert(ticket, pending);
                    return;
                }
                Err(TrySendError::Full(_)) => return self.fail(pending, HOST_OVERLOADED),
                // The tab has disconnected, so the server handles the request below.
                Err(TrySendError::Closed(_)) => self.take_run_back(),
            }
        }

        if let Err(reason) = self.prepare_own_cluster(&pending.request) {
            return self.fail(pending, &reason);
        }
        if let Some(response) = self.submit_to_own_cluster(ticket, &pending.request) {
            return self.finish(pending, response);
        }
        self.requests.pending.insert(ticket, pending);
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

    /// Submits a request to the server's own cluster. Returns the response if it's available right
    /// away. Otherwise, `collect_responses` picks it up later.
    fn submit_to_own_cluster(&mut self, ticket: u64, request: &LiveRequest) -> Option<CurlAnswer> {
        let Runner::Server(playground) = &mut self.runner else { return None };
        let actions_before = playground.recording().actions.len();
        let response =
            self.requests.gateway.start_request(ticket, &request.route, request.client, playground);

        // If the request changed the run, we can no longer go back to where the last host left it.
        if playground.recording().actions.len() > actions_before {
            self.is_used = true;
            self.host_position = None;
            self.paused_run = None;
        }
        response
    }

    /// Delivers the responses that the server's own cluster has produced.
    pub(super) fn collect_responses(&mut self) {
        let Runner::Server(playground) = &mut self.runner else { return };
        for (ticket, response) in self.requests.gateway.take_responses(playground) {
            if let Some(pending) = self.requests.pending.remove(&ticket) {
                self.finish(pending, response);
            }
        }
    }

    /// Handles a tab's response to a request that we forwarded to it.
    pub(super) fn handle_response(&mut self, page: PageId, ticket: u64, response: CurlAnswer) {
        let Some(pending) = self.requests.take_forwarded(page, ticket) else { return };

        if self.is_host(page) {
            self.finish(pending, response);
        } else {
            // A former host could be acknowledging a write that isn't in the current run.
            self.fail(pending, HOST_LEFT);
        }
    }

    /// Retries a request that a tab didn't execute because it had already stopped being the host.
    pub(super) fn handle_declined(&mut self, page: PageId, ticket: u64) {
        if let Some(pending) = self.requests.take_forwarded(page, ticket) {
            self.dispatch(pending.request, pending.requester);
        }
    }

    /// Fails the pending requests that were forwarded to a tab that has disconnected or lost the
    /// run.
    pub(super) fn fail_requests_sent_to(&mut self, page: PageId) {
        let lost_requests: Vec<_> = self
            .requests
            .pending
            .extract_if(.., |_, pending| pending.forwarded_to == Some(page))
            .collect();
        for (_ticket, pending) in lost_requests {
            self.fail(pending, HOST_LEFT);
        }
    }

    /// Finishes a request with status 503.
    fn fail(&mut self, pending: PendingRequest, reason: &str) {
        self.finish(pending, CurlAnswer::unavailable(reason.to_string()));
    }

    /// Sends a response to the client that's waiting for it, if there is one.
    fn finish(&mut self, pending: PendingRequest, response: CurlAnswer) {
        let Some(requester) = pending.requester else {
            return self.finish_replay(&pending.request, &response);
        };

        // Keep track of acknowledged writes so that they aren't lost if a tab brings its own run.
        if let Some(write) = pending.request.route.write()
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
    fn finish_replay(&mut self, request: &LiveRequest, response: &CurlAnswer) {
        // Deleting a key that doesn't exist returns 404, but the key is gone either way.
        let succeeded = matches!(response.status, 200 | 404);

        if succeeded && let Some(write) = request.route.write() {
            self.has_acked_writes = true;
            self.requests.missing_writes.remove(write.key());
            if self.requests.missing_writes.is_empty() {
                self.dispatch_queued_requests();
            }
        } else {
            // The write is still missing, so the next request will trigger another replay.
            self.reject_queued_requests(&response.body);
        }
    }

    fn dispatch_queued_requests(&mut self) {
        for (request, requester) in take(&mut self.requests.queued) {
            self.dispatch(request, Some(requester));
        }
    }

    fn reject_queued_requests(&mut self, reason: &str) {
        for (_, requester) in take(&mut self.requests.queued) {
            reply_unavailable(requester, reason);
        }
    }
}
