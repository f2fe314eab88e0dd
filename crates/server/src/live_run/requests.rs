//! The requests of terminals and participants, from their arrival to their answer.

use std::collections::BTreeMap;
use std::mem::take;
use std::time::Instant;

use kvorum_hub_protocol::{ClientRequest, LIMITS, LiveRequest, outside_answer};
use kvorum_playground::{Input, Ticket};
use kvorum_script::CurlAnswer;
use kvorum_sim::cluster::Operation;
use tokio::sync::mpsc::error::TrySendError;
use tokio::sync::oneshot::Sender;

use super::early_writes::EarlyWrites;
use super::modules::{can_play, why_parked};
use super::{IDLE_TIMEOUT, LiveRun, PageId, Player, open};
use crate::data::DataError;

const HOST_LEFT: &str = "the page that ran the cluster was closed before it answered: a write may or may not have happened";

#[derive(Default)]
pub(super) struct Requests {
    /// The requests that the player has, by ticket.
    pending: BTreeMap<u64, PendingRequest>,
    last_ticket: u64,
    /// The acknowledged writes that the run still lacks, since a page has brought it.
    pub(super) missing: EarlyWrites,
    /// The requests that wait until no write is missing.
    queued: Vec<(LiveRequest, Sender<CurlAnswer>)>,
    /// The answers that wait for the next sync.
    answers: Vec<(Sender<CurlAnswer>, CurlAnswer)>,
}

struct PendingRequest {
    request: LiveRequest,
    /// `None` for a missing write, which the hub repeats.
    requester: Option<Sender<CurlAnswer>>,
    /// The page that the request was forwarded to. `None` if the hub's own cluster handles it.
    page: Option<PageId>,
}

impl Requests {
    pub(super) fn has_answers(&self) -> bool {
        !self.answers.is_empty()
    }

    /// Sends the waiting answers, or 503 if the run that they come from is not on disk.
    pub(super) fn send_answers(&mut self, synced: &Result<(), DataError>) {
        for (requester, answer) in self.answers.drain(..) {
            match synced {
                // The requester may have stopped waiting.
                Ok(()) => drop(requester.send(answer)),
                Err(why) => {
                    refuse(requester, format!("{why} A write may or may not have happened."))
                }
            }
        }
    }

    /// Removes and returns the request with this ticket, if it was forwarded to `page`.
    fn take_forwarded(&mut self, page: PageId, ticket: u64) -> Option<PendingRequest> {
        (self.pending.get(&ticket)?.page == Some(page)).then(|| self.pending.remove(&ticket))?
    }
}

impl LiveRun {
    pub(super) fn ask(&mut self, request: LiveRequest, requester: Sender<CurlAnswer>) {
        let Requests { pending, queued, .. } = &mut self.requests;
        pending.retain(|_, it| !it.requester.as_ref().is_some_and(Sender::is_closed));
        queued.retain(|(_, requester)| !requester.is_closed());
        if pending.len() + queued.len() >= LIMITS.waiting {
            let why = format!("{} requests are already waiting for an answer", LIMITS.waiting);
            return refuse(requester, why);
        }
        if self.data.as_ref().is_some_and(|data| data.has_failed())
            && let Err(why) = self.sync()
        {
            return refuse(requester, why.to_string());
        }
        let needs_store = !matches!(&request, LiveRequest::Store(it) if it.path == "cluster");
        if needs_store && !self.requests.missing.is_empty() {
            self.requests.queued.push((request, requester));
            return self.repeat_missing_writes();
        }
        self.dispatch(request, Some(requester));
    }

    /// Sends the missing writes to the player, unless they are on their way.
    pub(super) fn repeat_missing_writes(&mut self) {
        if self.requests.pending.values().any(|it| it.requester.is_none()) {
            return;
        }
        for write in self.requests.missing.to_vec() {
            let request = ClientRequest::new(&Operation::Write(write), None);
            request.into_iter().for_each(|request| self.dispatch(request.into(), None));
        }
    }

    /// Passes a request to the player.
    fn dispatch(&mut self, request: LiveRequest, requester: Option<Sender<CurlAnswer>>) {
        self.requests.last_ticket += 1;
        let ticket = self.requests.last_ticket;
        let mut pending = PendingRequest { request, requester, page: None };
        if let Player::Page { page, to, .. } = &self.player {
            match to.try_send(pending.request.to_host(ticket)) {
                Ok(()) => pending.page = Some(*page),
                Err(TrySendError::Full(_)) => {
                    let why = "the page that runs the cluster can't keep up with the requests";
                    return self.finish(pending, CurlAnswer::unavailable(why.to_string()));
                }
                Err(TrySendError::Closed(_)) => self.take_run_back(),
            }
        }
        let at_once =
            pending.page.is_none().then(|| self.ask_own_cluster(ticket, &pending.request));
        match at_once.flatten() {
            Some(answer) => self.finish(pending, answer),
            None => drop(self.requests.pending.insert(ticket, pending)),
        }
    }

    /// Returns the answer if there is one at once.
    fn ask_own_cluster(&mut self, ticket: u64, request: &LiveRequest) -> Option<CurlAnswer> {
        if self.has_open_question() {
            let why = "the lesson has asked a question, and the cluster waits for the host";
            return Some(CurlAnswer::unavailable(why.to_string()));
        }
        let Player::Hub(playground) = &mut self.player else { return None };
        // A page may have a lab's new build, or the JavaScript engine, before this process does.
        if let Some(run) = self.parked.take_if(|run| can_play(run)) {
            open(playground, run);
        }
        if let Some(run) = &self.parked {
            return Some(CurlAnswer::unavailable(why_parked(run).to_string()));
        }
        self.lab.iter_mut().for_each(|lab| lab.update(playground));
        self.awake_until = Instant::now() + IDLE_TIMEOUT;
        // The run may have stood still. Playing is never refused.
        let _ = playground.apply(Input::Play);
        let at_once = request.ask(Ticket(ticket), playground);
        if at_once.is_none() {
            self.is_used = true;
            self.left_at = None;
            self.paused = None;
        }
        at_once
    }

    /// Takes the answers that the hub's own cluster has given.
    pub(super) fn collect_answers(&mut self) {
        let Player::Hub(playground) = &mut self.player else { return };
        let answers = playground.take_outside_answers();
        if !answers.is_empty() {
            self.note_progress();
        }
        for (Ticket(ticket), answer) in answers {
            if let Some(pending) = self.requests.pending.remove(&ticket) {
                self.finish(pending, outside_answer(answer.as_ref()));
            }
        }
    }

    /// Handles a page's answer. That of a former host could acknowledge a write that the run does not contain.
    pub(super) fn handle_answer(&mut self, page: PageId, ticket: u64, status: u16, body: String) {
        let Some(pending) = self.requests.take_forwarded(page, ticket) else { return };
        let answer = match self.is_host(page) {
            true => CurlAnswer { status, body },
            false => CurlAnswer::unavailable(HOST_LEFT.to_string()),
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
        let lost = self.requests.pending.extract_if(.., |_, it| it.page == Some(page));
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
        if let Some(write) = write.filter(|_| answer.status == 200) {
            self.has_writes = true;
            self.early_writes = self.early_writes.take().and_then(|early| early.with(write));
        }
        self.requests.answers.push((requester, answer));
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
            refuse(requester, why.to_string());
        }
    }
}

fn refuse(requester: Sender<CurlAnswer>, why: String) {
    // The requester may have stopped waiting.
    let _ = requester.send(CurlAnswer::unavailable(why));
}
