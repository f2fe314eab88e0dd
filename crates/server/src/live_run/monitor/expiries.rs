//! Times the lifetimes that are in real time, and sends their expiries to the cluster.
//!
//! An expiry is an ordinary request, so it's recorded, and a run replays without this timer. Only
//! one is in progress at a time, which lets other requests in between when many keys are due.

use kvorum_api::{LiveRequest, Route};
use kvorum_determinism::time::{Duration, RealTime, Time};
use kvorum_raft::Term;
use kvorum_raft::store::{ClientId, Command, ExpiryTimer, Store, TtlClock};
use kvorum_sim::cluster::Operation;
use tokio::sync::oneshot::error::TryRecvError;
use tokio::sync::oneshot::{self, Receiver};

use crate::api::Reply;
use crate::live_run::Requester;

/// Each attempt may be recorded and synced, so an outage shouldn't cause too many.
const RETRY_DELAY: Duration = Duration::from_millis(500);

pub(super) struct Expiries {
    timer: ExpiryTimer,
    /// The real time since the server started, as of the last tick.
    uptime: RealTime,
    /// The term of the latest leader.
    term: Option<Term>,
    has_leader: bool,
    attempt: Option<Attempt>,
    /// How often every key has been given its full lifetime again.
    pub(super) restart_count: u64,
}

/// An expiry that isn't known to have been executed.
enum Attempt {
    Sent { command: Command, response: Receiver<Reply> },
    Failed { command: Command, retry_at: Time },
}

impl Default for Expiries {
    fn default() -> Self {
        let timer = ExpiryTimer::new(TtlClock::Real);
        Self {
            timer,
            uptime: RealTime::ZERO,
            term: None,
            has_leader: false,
            attempt: None,
            restart_count: 0,
        }
    }
}

impl Expiries {
    /// Gives every key its full lifetime again, starting at the next tick.
    pub(super) fn start_over(&mut self) {
        self.timer = ExpiryTimer::new(TtlClock::Real);
        self.attempt = None;
        self.restart_count += 1;
    }

    /// Clients can't renew their keys during an election, so a new leader starts over.
    pub(super) fn set_leader_term(&mut self, term: Option<Term>) {
        self.has_leader = term.is_some();
        if self.has_leader && term != self.term {
            self.term = term;
            self.start_over();
        }
    }

    /// Advances the clock, and only then starts timing the new lifetimes in `store`. That way, none
    /// of them is counted from before it began.
    pub(super) fn tick(&mut self, elapsed: RealTime, store: &Store) {
        self.uptime += elapsed;
        self.timer.observe(store, self.now());
    }

    fn now(&self) -> Time {
        Time::from_micros(u64::try_from(self.uptime.as_micros()).unwrap_or(u64::MAX))
    }

    pub(super) fn awaits_election(&self) -> bool {
        !self.has_leader && self.is_due()
    }

    /// Whether an expiry should be sent now.
    pub(super) fn is_ready(&mut self) -> bool {
        self.collect_response();
        self.has_leader && self.is_due()
    }

    fn is_due(&self) -> bool {
        match &self.attempt {
            None => self.timer.next_deadline().is_some_and(|deadline| deadline <= self.now()),
            Some(Attempt::Sent { .. }) => false,
            Some(Attempt::Failed { retry_at, .. }) => *retry_at <= self.now(),
        }
    }

    fn collect_response(&mut self) {
        let retry_at = self.now() + RETRY_DELAY;
        let Some(Attempt::Sent { command, response }) = &mut self.attempt else { return };

        self.attempt = match response.try_recv() {
            Err(TryRecvError::Empty) => return,
            Ok(response) if response.head().is_success() => None,
            Ok(_) | Err(TryRecvError::Closed) => {
                Some(Attempt::Failed { command: command.clone(), retry_at })
            }
        };
    }

    /// Returns the next expiry to send, and the channel for its response.
    pub(super) fn take_due(&mut self, store: &Store) -> Option<(LiveRequest, Requester)> {
        if !self.is_ready() {
            return None;
        }

        let command = match self.attempt.take() {
            Some(Attempt::Failed { command, .. }) => command,
            _ => self.timer.take_due(store, self.now())?,
        };
        let route = Route::Request(Operation::Write(command.clone()), None);
        let (requester, response) = oneshot::channel();
        self.attempt = Some(Attempt::Sent { command, response });
        Some((LiveRequest { client: Some(ClientId::TIMER), ..LiveRequest::http(route) }, requester))
    }
}
