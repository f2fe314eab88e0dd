//! Serves the client requests that the server forwards to the hosting tab.
//!
//! A single request runs at playback speed so that the user can watch it. If an HTTP client sends a
//! stream of them, each frame runs the pending requests to completion instead.

use kvorum_api::{ApiResponse, LiveRequest};
use kvorum_playground::Playground;
use kvorum_playground::gateway::{Call, Gateway};
use kvorum_server_protocol::FromPage;

use super::RunOwner;
use crate::model::AppState;

/// How many HTTP requests in a row count as a stream. It's more than two so that the user can still
/// watch a `set` followed by a `get`.
const MIN_STREAM_LENGTH: u32 = 3;

/// A stream ends if no request arrives for this long after the last response.
const MAX_STREAM_GAP_MS: f64 = 1_000.0;

const STREAM_CAPTION: &str =
    "An HTTP client is sending a lot of requests, so the cluster is running at full speed.";
const IN_COURSE_ERROR: &str = "the app has a lesson or challenge open, and outside requests would \
    interfere with it; try again after it has been closed";

#[derive(Default)]
pub(super) struct Requests {
    /// The requests that the cluster is working on, with the server's tickets.
    gateway: Gateway<u64>,
    /// Requests that are waiting for the live run to open or for the user to answer a confirmation
    /// dialog, with their tickets.
    held: Vec<(u64, LiveRequest)>,
    /// The number of HTTP requests since the last gap.
    stream_length: u32,
    /// Whether the last HTTP request came from a program with a card.
    is_sender_named: bool,
    /// The last time a request was in progress.
    last_busy_ms: f64,
}

impl Requests {
    /// Whether an HTTP client is waiting for a response.
    fn is_busy(&self) -> bool {
        self.gateway.pending().any(|call| call.request.is_http)
    }

    /// Collects the responses that are ready, as messages for the server.
    pub(super) fn take_responses(
        &mut self,
        playground: &mut Playground,
        now_ms: f64,
    ) -> Vec<FromPage> {
        if self.is_busy() {
            self.last_busy_ms = now_ms;
        }

        let mut messages = Vec::new();
        for (call, response) in self.gateway.take_responses(playground) {
            messages.push(FromPage::Answer { ticket: call.caller, response });
        }
        messages
    }

    /// Drops the held requests after a disconnect. They need no response, because the server
    /// handles a lost connection's requests itself.
    pub(super) fn clear_held(&mut self) {
        self.held.clear();
    }

    /// Submits a request to the cluster, and returns the response if it's available immediately.
    /// Otherwise, [`Self::take_responses`] returns it later.
    fn submit(
        &mut self,
        ticket: u64,
        request: LiveRequest,
        playground: &mut Playground,
        now_ms: f64,
    ) -> Option<ApiResponse> {
        let has_stream_ended = !self.is_busy() && now_ms - self.last_busy_ms > MAX_STREAM_GAP_MS;
        if has_stream_ended {
            self.stream_length = 0;
        }

        let LiveRequest { client, is_http, .. } = request;
        let finished = self.gateway.start(Call { request, caller: ticket }, playground);
        if finished.is_none() && is_http {
            self.stream_length = self.stream_length.saturating_add(1);
            self.is_sender_named = client.is_some();
        }
        finished.map(|(_, response)| response)
    }
}

impl AppState {
    /// Serves a request that the server has forwarded, or declines it if this tab isn't running the
    /// cluster.
    pub(super) fn serve_request(&mut self, ticket: u64, request: LiveRequest) {
        if self.server.shows_store() || !matches!(self.server.run_owner, RunOwner::ThisTab(_)) {
            return self.send_to_server(FromPage::Declined { ticket });
        }

        if self.activity.owns_run() {
            let response = ApiResponse::unavailable(IN_COURSE_ERROR.to_string());
            return self.send_response(ticket, response);
        }

        // If the run may be about to be replaced or rewound, a write could be lost.
        let is_confirming = self.is_confirmation_open() && self.can_hand_over_run();
        if self.awaits_live_run() || is_confirming {
            return self.server.requests.held.push((ticket, request));
        }

        self.drop_history_if_too_long();
        match self.server.requests.submit(ticket, request, &mut self.playground, self.now_ms) {
            Some(response) => self.send_response(ticket, response),
            None => self.adopt_run_for_http_client(),
        }
    }

    fn send_response(&mut self, ticket: u64, response: ApiResponse) {
        // Update the server first, because a list of keys could reveal a write that it doesn't
        // have yet.
        self.send_updates();
        self.send_to_server(FromPage::Answer { ticket, response });
    }

    /// Serves the held requests. Any that still have to wait are held again.
    pub(super) fn retry_held_requests(&mut self) {
        for (ticket, request) in std::mem::take(&mut self.server.requests.held) {
            self.serve_request(ticket, request);
        }
    }

    /// If an HTTP client is sending a stream of requests, finishes them right away instead of
    /// making it wait for the animation.
    pub(in crate::model) fn fast_forward_request_stream(&mut self) {
        let requests = &self.server.requests;
        let is_streaming = requests.is_busy() && requests.stream_length >= MIN_STREAM_LENGTH;
        if is_streaming && self.playground.is_playing() {
            self.finish_requests();

            // The captions about programs with cards keep up at any speed.
            if !self.server.requests.is_sender_named {
                self.playground.say(STREAM_CAPTION.to_string());
            }
        }
    }

    /// Runs the cluster until every request in progress has finished, and sends the responses.
    pub(in crate::model) fn finish_requests(&mut self) {
        // An error can only come from a running script, and the console already shows those.
        let _ = self.playground.finish_outside_requests();
        self.send_updates();
    }

    /// If the run has grown too long, drops its history and continues in a new run. To the user,
    /// it's still the same cluster.
    fn drop_history_if_too_long(&mut self) {
        if !self.playground.is_outgrown() {
            return;
        }

        // The server needs all of the old run to recognize the new one as its continuation.
        self.send_updates();
        let storage_entry = self.storage_entry();
        if !self.playground.drop_history() {
            return;
        }

        let new_run = self.playground.run_id();
        if let Some(storage_entry) = &storage_entry {
            self.continue_entry(new_run, storage_entry);
        }
        self.editor.protect_run(new_run);
        self.send_updates();
    }
}
