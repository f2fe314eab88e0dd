//! The requests of terminals and participants, from their arrival to their answer.

use std::collections::BTreeMap;
use std::mem::take;

use kvorum_hub_protocol::{ClientRequest, Gateway, LIMITS, LiveRequest};
use kvorum_script::CurlAnswer;
use kvorum_sim::cluster::Operation;
use tokio::sync::mpsc::error::TrySendError;

use super::early_writes::EarlyWrites;
use super::{DemoRun, Player};
use crate::live_run::modules::{can_play, why_parked};
use crate::live_run::playing::{AWAKE_AFTER_REQUEST, open};
use crate::live_run::{PageId, ReplayError, Requester, needs_store, refuse, reply};

const HOST_LEFT: &str = "the tab that was running the cluster was closed before it \
    responded, so a write may or may not have happened";

#[derive(Default)]
pub(super) struct Requests {
    /// The requests that the player has, by ticket.
    pending: BTreeMap<u64, PendingRequest>,
    last_ticket: u64,
    gateway: Gateway,
    /// The acknowledged writes that the run still lacks, since a page has brought it.
    pub(super) missing: EarlyWrites,
    /// The requests that wait until no write is missing.
    queued: Vec<(LiveRequest, Requester)>,
}

struct PendingRequest {
    request: LiveRequest,
    /// `None` for a missing write, which the hub repeats.
    requester: Option<Requester>,
    /// The page that the request was forwarded to. `None` if the hub's own cluster handles it.
    page: Option<PageId>,
}

impl Requests {
    /// Whether another request may wait.
    fn has_room(&mut self) -> bool {
        if self.pending.len() + self.queued.len() >= LIMITS.waiting {
            self.pending
                .retain(|_, pending| !pending.requester.as_ref().is_some_and(Requester::is_closed));
        }
        self.queued.retain(|(_, requester)| !requester.is_closed());
        self.pending.len() + self.queued.len() < LIMITS.waiting
    }

    /// Removes and returns the request with this ticket, if it was forwarded to `page`.
    fn take_forwarded(&mut self, page: PageId, ticket: u64) -> Option<PendingRequest> {
        if self.pending.get(&ticket)?.page != Some(page) {
            return None;
        }
        self.pending.remove(&ticket)
    }
}

impl DemoRun {
    pub(super) fn admit(&mut self, request: LiveRequest, requester: Requester) {
        if !self.requests.has_room() {
            let why = format!(
                "the server is busy with {} other requests; try again later",
                LIMITS.waiting
            );
            return refuse(requester, why);
        }
        if needs_store(&request) && !self.requests.missing.is_empty() {
            self.requests.queued.push((request, requester));
            return self.repeat_missing_writes();
        }
        self.dispatch(request, Some(requester));
    }

    /// Sends the missing writes to the player, unless they are on their way.
    pub(super) fn repeat_missing_writes(&mut self) {
        if self.requests.pending.values().any(|pending| pending.requester.is_none()) {
            return;
        }
        for write in self.requests.missing.to_vec() {
            if let Some(request) = ClientRequest::new(&Operation::Write(write), None) {
                self.dispatch(request.into(), None);
            }
        }
    }

    /// Passes a request to the player.
    fn dispatch(&mut self, request: LiveRequest, requester: Option<Requester>) {
        self.requests.last_ticket += 1;
        let ticket = self.requests.last_ticket;
        let mut pending = PendingRequest { request, requester, page: None };
        if let Player::Page { page, to, .. } = &self.player {
            match to.try_send(pending.request.to_host(ticket).into()) {
                Ok(()) => pending.page = Some(*page),
                Err(TrySendError::Full(_)) => {
                    let why = "the tab that's running the cluster can't keep up with the requests";
                    return self.finish(pending, CurlAnswer::unavailable(why.to_string()));
                }
                Err(TrySendError::Closed(_)) => self.take_run_back(),
            }
        }
        if pending.page.is_none()
            && let Some(answer) = self.ask_own_cluster(ticket, &pending.request)
        {
            return self.finish(pending, answer);
        }
        self.requests.pending.insert(ticket, pending);
    }

    /// Returns the answer if there is one at once.
    fn ask_own_cluster(&mut self, ticket: u64, request: &LiveRequest) -> Option<CurlAnswer> {
        if self.has_open_question() {
            let why = "the lesson is showing a question, so the cluster is waiting for the host";
            return Some(CurlAnswer::unavailable(why.to_string()));
        }
        let Player::Hub(playground) = &mut self.player else { return None };
        // A page may have a lab's new build, or the JavaScript engine, before this process does.
        if let Some(run) = &self.parked {
            if !can_play(&run.archive) {
                return Some(CurlAnswer::unavailable(why_parked(&run.archive).to_string()));
            }
            if let Err(problem) = open(playground, run.clone()) {
                return Some(CurlAnswer::unavailable(ReplayError::Rejected(problem).to_string()));
            }
            self.parked = None;
        }
        if let Some(lab) = &mut self.lab {
            lab.update(playground);
        }
        self.awake_for = self.awake_for.max(AWAKE_AFTER_REQUEST);
        if needs_store(request) {
            self.make_room();
        }
        let Player::Hub(playground) = &mut self.player else { return None };
        let actions = playground.recording().actions.len();
        let at_once = self.requests.gateway.ask(ticket, request, playground);
        if playground.recording().actions.len() > actions {
            self.is_used = true;
            self.left_at = None;
            self.paused = None;
        }
        at_once
    }

    /// Takes the answers that the hub's own cluster has given.
    pub(super) fn collect_answers(&mut self) {
        let Player::Hub(playground) = &mut self.player else { return };
        for (ticket, answer) in self.requests.gateway.take_answers(playground) {
            if let Some(pending) = self.requests.pending.remove(&ticket) {
                self.finish(pending, answer);
            }
        }
    }

    /// Handles a page's answer. That of a former host could acknowledge a write that the run does
    /// not contain.
    pub(super) fn handle_answer(&mut self, page: PageId, ticket: u64, status: u16, body: String) {
        let Some(pending) = self.requests.take_forwarded(page, ticket) else { return };
        let answer = if self.is_host(page) {
            CurlAnswer { status, body }
        } else {
            CurlAnswer::unavailable(HOST_LEFT.to_string())
        };
        self.finish(pending, answer);
    }

    /// Passes a request on that came after the page had left the run.
    pub(super) fn handle_declined(&mut self, page: PageId, ticket: u64) {
        if let Some(pending) = self.requests.take_forwarded(page, ticket) {
            self.dispatch(pending.request, pending.requester);
        }
    }

    /// Fails the open requests of a page that has disconnected or lost the run.
    pub(super) fn end_requests_to(&mut self, page: PageId) {
        let lost = self.requests.pending.extract_if(.., |_, pending| pending.page == Some(page));
        for (_, pending) in lost.collect::<Vec<_>>() {
            self.finish(pending, CurlAnswer::unavailable(HOST_LEFT.to_string()));
        }
    }

    fn finish(&mut self, pending: PendingRequest, answer: CurlAnswer) {
        let write = pending.request.write();
        let Some(requester) = pending.requester else {
            return match write {
                // Deleting a key that is not there gives 404.
                Some(write) if matches!(answer.status, 200 | 404) => {
                    self.has_writes = true;
                    self.requests.missing.remove(write.key());
                    self.release_queue();
                }
                _ => self.refuse_queue(&answer.body),
            };
        };
        if let Some(write) = write
            && answer.status == 200
        {
            self.has_writes = true;
            self.early_writes = self.early_writes.take().and_then(|early| early.with(write));
        }
        reply(requester, answer);
    }

    fn release_queue(&mut self) {
        if self.requests.missing.is_empty() {
            for (request, requester) in take(&mut self.requests.queued) {
                self.dispatch(request, Some(requester));
            }
        }
    }

    /// The cluster can't take a missing write now. The next request tries again.
    fn refuse_queue(&mut self, why: &str) {
        for (_, requester) in take(&mut self.requests.queued) {
            refuse(requester, why);
        }
    }
}
