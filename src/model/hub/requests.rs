//! The requests that the hub passes on to the page. A lone one travels at the page's speed, so that
//! the user can watch it. A stream of them is answered frame by frame.

use kvorum_hub_protocol::{FromPage, Gateway, LiveRequest};
use kvorum_playground::{Chain, Playground};
use kvorum_script::CurlAnswer;

use super::Player;
use crate::model::AppState;

/// A stream has at least this many requests of terminals, with no longer gap after an answer. A
/// `set` and its `get` are still told.
const STREAM_REQUESTS: u32 = 3;
const STREAM_GAP_MS: f64 = 1_000.0;

const STREAM: &str =
    "An HTTP client is sending a lot of requests, so the cluster is running at full speed.";
const IN_COURSE: &str = "the app has a lesson or challenge open, and outside requests would \
    interfere with it; exit it and try again";

#[derive(Default)]
pub(super) struct Requests {
    gateway: Gateway,
    /// The requests that wait for the live run to open or for the user to decide, with their
    /// tickets.
    held: Vec<(u64, LiveRequest)>,
    /// The number of requests since the last gap.
    in_a_row: u32,
    busy_at_ms: f64,
}

impl Requests {
    pub(super) fn take_answers(
        &mut self,
        playground: &mut Playground,
        now_ms: f64,
    ) -> Vec<FromPage> {
        if self.gateway.is_busy() {
            self.busy_at_ms = now_ms;
        }
        let answers = self.gateway.take_answers(playground).into_iter();
        answers.map(|(ticket, answer)| FromPage::answer(ticket, answer)).collect()
    }

    /// The hub ends the requests of a lost connection itself.
    pub(super) fn forget_held(&mut self) {
        self.held.clear();
    }

    fn ask(
        &mut self,
        ticket: u64,
        request: &LiveRequest,
        playground: &mut Playground,
        now_ms: f64,
    ) -> Option<CurlAnswer> {
        if !self.gateway.is_busy() && now_ms - self.busy_at_ms > STREAM_GAP_MS {
            self.in_a_row = 0;
        }
        let answer = self.gateway.ask(ticket, request, playground);
        if answer.is_none() && matches!(request, LiveRequest::Store(_)) {
            self.in_a_row = self.in_a_row.saturating_add(1);
        }
        answer
    }
}

impl AppState {
    /// Passes a request to the cluster, or declines it if this page doesn't play the run.
    pub(super) fn answer(&mut self, ticket: u64, request: Result<LiveRequest, String>) {
        if self.hub.shows_store() || !matches!(self.hub.player, Player::Here(_)) {
            return self.send_to_server(FromPage::Declined { ticket });
        }
        let must_wait = self.awaits_live_run() || self.asks_to_take_back() && self.can_be_left();
        let answer = match request {
            Err(why) => Some(CurlAnswer::bad_request(why)),
            Ok(_) if self.activity.owns_run() => {
                Some(CurlAnswer::unavailable(IN_COURSE.to_string()))
            }
            Ok(request) if must_wait => {
                return self.hub.requests.held.push((ticket, request));
            }
            Ok(request) => {
                self.make_room();
                self.hub.requests.ask(ticket, &request, &mut self.playground, self.now_ms)
            }
        };
        let Some(answer) = answer else { return self.adopt_run_for_http_client() };
        // A list of keys may show a write that the hub does not have yet.
        self.send_updates();
        self.send_to_server(FromPage::answer(ticket, answer));
    }

    /// Tries the held requests again.
    pub(super) fn release_requests(&mut self) {
        for (ticket, request) in std::mem::take(&mut self.hub.requests.held) {
            self.answer(ticket, Ok(request));
        }
    }

    #[inline(never)]
    pub(in crate::model) fn hurry_stream(&mut self) {
        let Requests { gateway, in_a_row, .. } = &self.hub.requests;
        if gateway.is_busy() && *in_a_row >= STREAM_REQUESTS && self.playground.is_playing() {
            self.finish_requests();
            self.playground.say(STREAM.to_string());
        }
    }

    /// Plays until all requests have ended, and sends their answers.
    #[inline(never)]
    pub(in crate::model) fn finish_requests(&mut self) {
        // Errors of a running script are printed in the console.
        let _ = self.playground.finish_outside_requests();
        self.send_updates();
    }

    /// Drops the history if the run has grown. For the user, the next run is the same cluster.
    fn make_room(&mut self) {
        if !self.playground.is_outgrown() {
            return;
        }
        // The hub recognizes a successor by the run before it.
        self.send_updates();
        let entry = self.entry();
        if !self.playground.drop_history() {
            return;
        }
        let run = self.playground.run_id();
        if let Some(entry) = &entry {
            self.continue_entry(run, entry);
        }
        self.editor.keep_run(run);
        self.send_updates();
    }
}
