//! Moves the live run between the hub and its pages.
//!
//! A page that takes the run over, its *host*, gets it at the current instant and from then on
//! reports what it shows. When the host disconnects, the hub continues from there.
//!
//! A run is handed over as its text, with its position. A cluster that nobody has used yet is
//! handed over at its beginning instead, so that the first page shows the election. A run that its
//! host left paused, or at an earlier instant, stays so until somebody sends a request.
//!
//! When another page asks for a takeover, the host is told so, sends its last changes, and leaves.
//!
//! A page may bring a run of its own while the hub's has acknowledged writes. If these are [early
//! writes](super::early_writes), the hub repeats them in the page's run. Otherwise the page gets
//! the hub's run, and keeps both.

use std::time::{Duration, Instant};

use kvorum_hub_protocol::{
    FromHub, OfferedRun, RunChange, RunUpdate, contains_actions, is_successor, is_untouched,
};
use kvorum_playground::{Chain, MAX_SAVED_RUN_BYTES, Playground, SavedRun};

use super::time::AWAKE_WITHOUT_HOST;
use super::{DemoRun, Player};
use crate::live_run::handle::tell;
use crate::live_run::modules::can_play;
use crate::live_run::playing::{new_cluster, open};
use crate::live_run::{NODES, PageId, SEED, ToPage};
use crate::logging::log;
use crate::pages::TOO_LARGE;

/// How long a host may take to leave the run to the page that takes it over.
const LEAVE_TIMEOUT: Duration = Duration::from_secs(2);

/// A page that waits for the host to leave.
pub(super) struct Successor {
    pub(super) page: PageId,
    to: ToPage,
    since: Instant,
}

/// Tells a page that it is not the host, or no longer.
pub(super) fn turn_away(to: &ToPage) {
    tell(to, FromHub::Hosted);
}

impl DemoRun {
    /// Asks the host to leave the run to `page`. If no other page is the host, this is an ordinary
    /// offer.
    pub(super) fn handle_takeover(&mut self, page: PageId, brings: OfferedRun, to: ToPage) {
        match &self.player {
            Player::Page { page: host, to: to_host, .. } if *host != page => turn_away(to_host),
            _ => return self.handle_offer(page, brings, to),
        }
        let successor = Successor { page, to, since: Instant::now() };
        if let Some(earlier) = self.successor.replace(successor) {
            turn_away(&earlier.to);
        }
    }

    /// Handles a page's offer to play the run. The first page to offer becomes the host.
    pub(super) fn handle_offer(&mut self, page: PageId, brings: OfferedRun, to: ToPage) {
        if matches!(self.player, Player::Page { .. }) {
            return turn_away(&to);
        }
        // Finish open requests, so that the handover loses none.
        self.finish_requests();
        let Player::Hub(playground) = &self.player else { return };
        // An unused cluster has only played so that a terminal would find a leader: starting again
        // loses nothing.
        let mut run = match (&self.parked, self.is_used) {
            (Some(parked), _) => parked.clone(),
            (None, true) => playground.saved_run(),
            (None, false) => new_cluster(self.lab.as_ref()).saved_run(),
        };
        run.archive.speed = self.speed;
        run.archive.playing = true;
        let run = self.paused.clone().unwrap_or(run);
        let is_accepted = self.accepts(brings, &run);
        let live_run = (!is_accepted).then(|| kvorum_hub_protocol::LiveRun {
            text: run.to_string(),
            kept_as: self.kept_as.clone(),
        });
        if live_run.as_ref().is_some_and(|run| run.text.len() > MAX_SAVED_RUN_BYTES) {
            log!("{TOO_LARGE}");
            return turn_away(&to);
        }
        if to.try_send(FromHub::Host(live_run).into()).is_ok() {
            self.parked = None;
            self.paused = None;
            if is_accepted && let Some(early) = self.early_writes.clone() {
                self.requests.missing = early;
            }
            if let Some(classroom) = &mut self.classroom {
                classroom.change().set_host(true);
            }
            self.player = Player::Page { page, to, run };
        }
    }

    /// Whether the run that a page brings becomes the live run, without a look at the hub's.
    fn accepts(&self, brings: OfferedRun, own: &SavedRun) -> bool {
        let is_new = !self.is_used || self.early_writes.is_some();
        match brings {
            OfferedRun::Nothing => false,
            OfferedRun::Kept => is_new,
            OfferedRun::Run => is_new || is_untouched(own) || !self.has_writes,
            OfferedRun::Left(position) => is_new || self.left_at == Some(position),
        }
    }

    /// Applies the host's update of the run.
    pub(super) fn handle_update(&mut self, news: &RunUpdate) {
        let Player::Page { run, .. } = &mut self.player else { return };
        let previous = (self.has_writes && news.run.is_some()).then(|| run.clone());
        let change =
            match RunChange::parse(news).and_then(|change| change.apply_to(run).map(|()| change)) {
                Ok(change) => change,
                Err(why) => {
                    // The page must not acknowledge writes to a run that the hub lacks.
                    log!("Couldn't read the run that a browser tab sent: {why}");
                    return self.take_run_back();
                }
            };
        if previous.is_some_and(|it| !is_successor(run, &it) && !contains_actions(run, &it)) {
            self.has_writes = false;
        }
        self.is_used = true;
        self.left_at = Some(news.position);
        if let Some(classroom) = &self.classroom {
            let alone = change.run.as_ref().map(SavedRun::shown_alone);
            classroom.present(RunChange { run: alone, ..change }.to_update());
        }
        if self.early_writes.take().is_some() {
            self.repeat_missing_writes();
        }
    }

    /// Gives the run to the page that takes it over, once the host has left or has had its time.
    pub(super) fn admit_successor(&mut self) {
        let host = match self.player {
            Player::Page { page, .. } => Some(page),
            Player::Hub(_) => None,
        };
        let is_due =
            |successor: &mut Successor| host.is_none() || successor.since.elapsed() > LEAVE_TIMEOUT;
        let Some(Successor { page, to, .. }) = self.successor.take_if(is_due) else { return };
        if let Some(host) = host {
            self.take_run_back();
            self.end_requests_to(host);
        }
        self.handle_offer(page, OfferedRun::Nothing, to);
    }

    /// Takes the run back from the host, and continues at the host's last position.
    pub(super) fn take_run_back(&mut self) {
        let Player::Page { run, .. } = &mut self.player else { return };
        let run = std::mem::take(run);
        let mut playground = Playground::new(NODES, SEED);
        let archive = &run.archive;
        self.speed = archive.speed;
        let current = archive.branches.get(archive.current);
        let is_past = current.is_some_and(|branch| branch.shown < branch.played);
        self.paused = (!archive.playing || is_past).then(|| run.clone());
        // The next request tries again, and reports the error.
        if !can_play(archive) || open(&mut playground, run.clone()).is_err() {
            self.parked = Some(run);
        }
        self.player = Player::Hub(Box::new(playground));
        if let Some(classroom) = &mut self.classroom {
            classroom.lose_page();
        }
        self.awake_for = AWAKE_WITHOUT_HOST;
    }
}
