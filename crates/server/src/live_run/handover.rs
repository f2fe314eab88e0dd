//! Moves the live run between the hub and its pages.
//!
//! A page that takes the run over, its *host*, gets it at the current instant and from then on reports what it shows.
//! When the host disconnects, the hub continues from there.
//!
//! A run is handed over as the text of its archive, with its position. A cluster that nobody has used yet is handed over
//! at its beginning instead, so that the first page shows the election. A run that its host left paused, or at an earlier
//! instant, stays so until somebody sends a request.
//!
//! A page that repeats its offer after a refusal takes the run over: the host is told so, sends its last changes, and leaves.
//!
//! A page may bring a run of its own while the hub's has acknowledged writes. If these are [early
//! writes](super::early_writes), the hub repeats them in the page's run. Otherwise the page gets the hub's run, and keeps both.

use std::time::{Duration, Instant};

use kvorum_hub_protocol::{FromHub, OfferedRun, RunUpdate, contains_actions};
use kvorum_playground::{Archive, Playground};

use super::modules::can_play;
use super::{IDLE_TIMEOUT, LiveRun, NODES, PageId, Player, SEED, ToPage, new_cluster, open};

/// How long a host may take to leave the run to the page that takes it over.
const LEAVE_TIMEOUT: Duration = Duration::from_secs(2);

/// A page that waits for the host to leave.
pub(super) struct Successor {
    page: PageId,
    to: ToPage,
    since: Instant,
}

impl LiveRun {
    /// Handles a page's offer to play the run. The first page to offer becomes the host.
    pub(super) fn handle_offer(&mut self, page: PageId, brings: OfferedRun, to: ToPage) {
        match &mut self.player {
            // Finish open requests, so that the handover loses none.
            Player::Hub(playground) => drop(playground.finish_outside_requests()),
            // Either page may have disconnected.
            Player::Page { .. } if self.refused.insert(page) => {
                return drop(to.try_send(FromHub::Hosted));
            }
            Player::Page { to: host, .. } => {
                let _ = host.try_send(FromHub::Hosted);
                let successor = Successor { page, to, since: Instant::now() };
                if let Some(earlier) = self.successor.replace(successor) {
                    let _ = earlier.to.try_send(FromHub::Hosted);
                }
                return;
            }
        }
        // The last missing write releases the requests behind it, which have to be finished too.
        self.collect_answers();
        let Player::Hub(playground) = &mut self.player else { return };
        let _ = playground.finish_outside_requests();
        // An unused cluster has only played so that a terminal would find a leader: starting again loses nothing.
        let mut run = match (&self.parked, self.is_used) {
            (Some(parked), _) => parked.clone(),
            (None, true) => playground.archive(),
            (None, false) => new_cluster(self.lab.as_ref()).archive(),
        };
        self.collect_answers();
        (run.speed, run.playing) = (self.speed, true);
        let run = self.paused.clone().unwrap_or(run);
        let is_accepted = self.accepts(brings);
        let live_run = (!is_accepted).then(|| kvorum_hub_protocol::LiveRun {
            text: run.to_string(),
            kept_as: self.kept_as.clone(),
        });
        if to.try_send(FromHub::Host(live_run)).is_ok() {
            (self.is_class_new, self.parked, self.paused) = (true, None, None);
            if let Some(early) = self.early_writes.clone().filter(|_| is_accepted) {
                self.requests.missing = early;
            }
            self.refused.remove(&page);
            self.class.iter_mut().for_each(|(class, _)| class.set_host(true));
            self.player = Player::Page { page, to, run };
        }
    }

    /// Whether the run that a page brings becomes the live run, without a look at the hub's.
    fn accepts(&self, brings: OfferedRun) -> bool {
        let is_new = !self.is_used || self.early_writes.is_some();
        match brings {
            OfferedRun::Nothing => false,
            OfferedRun::Kept => is_new,
            OfferedRun::Run => is_new || !self.has_writes,
            OfferedRun::Left(position) => is_new || self.left_at == Some(position),
        }
    }

    /// Applies the host's update of the run.
    pub(super) fn handle_update(&mut self, news: RunUpdate) {
        let Player::Page { run, .. } = &mut self.player else { return };
        let previous = (self.has_writes && news.run.is_some()).then(|| run.clone());
        if let Err(why) = news.note_in(run) {
            return eprintln!("a page sent a run that can't be read: {why}");
        }
        let replaced = previous.filter(|previous| !contains_actions(run, previous));
        let alone = (self.class.is_some() && news.run.is_some()).then(|| run.shown_alone());
        self.has_writes &= replaced.is_none();
        (self.is_used, self.left_at) = (true, Some(news.position));
        if let Some(data) = &mut self.data {
            replaced.iter().for_each(|run| data.set_aside(run));
            data.note(&news);
        }
        if self.class.is_some() {
            self.broadcast.send_modify(|now| {
                now.confirm_run();
                now.show(RunUpdate { run: alone.map(|run| run.to_string()), ..news });
            });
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
        let is_due = |it: &mut Successor| host.is_none() || it.since.elapsed() > LEAVE_TIMEOUT;
        let Some(Successor { page, to, .. }) = self.successor.take_if(is_due) else { return };
        if let Some(host) = host {
            self.take_run_back();
            self.end_requests_to(host);
        }
        self.handle_offer(page, OfferedRun::Nothing, to);
    }

    /// A page has disconnected.
    pub(super) fn forget_page(&mut self, page: PageId) {
        if self.is_host(page) {
            self.take_run_back();
        }
        self.end_requests_to(page);
        self.refused.remove(&page);
        self.successor.take_if(|successor| successor.page == page);
    }

    /// Takes the run back from the host, and continues at the host's last position.
    pub(super) fn take_run_back(&mut self) {
        let Player::Page { run, .. } = &mut self.player else { return };
        let run = std::mem::take(run);
        // The data folder reports a failure, and the next request tries again.
        let _ = self.sync();
        self.continue_from(run);
        if let Some((class, _)) = &mut self.class {
            class.set_host(false);
            self.is_class_new = true;
            // Clear the host's view.
            self.broadcast.send_modify(|now| now.look(Vec::new()));
        }
    }

    /// Makes the hub the player of this run.
    pub(super) fn continue_from(&mut self, run: Archive) {
        let mut playground = Playground::new(NODES, SEED);
        self.speed = run.speed;
        let is_past = run.branches.get(run.current).is_some_and(|it| it.shown < it.played);
        self.paused = (!run.playing || is_past).then(|| run.clone());
        match can_play(&run) {
            true => open(&mut playground, run),
            false => self.parked = Some(run),
        }
        self.player = Player::Hub(Box::new(playground));
        self.tracker.begin_anew();
        self.data_tracker.begin_anew();
        self.awake_until = Instant::now() + IDLE_TIMEOUT;
    }
}
