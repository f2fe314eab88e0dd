//! Hands the live run back and forth between the server and browser tabs.
//!
//! The tab that's running the cluster is the *host*. It receives the run as text, along with the
//! current position, and from then on reports what it's showing. When the host disconnects, the
//! server continues from the last report. There are a few special cases:
//!
//! - A cluster that nobody has used yet is handed over at its beginning, so that the first tab
//!   shows the election.
//! - If the host leaves the run paused or rewound, it stays that way until someone sends a request.
//! - If another tab asks to take over, the server notifies the host, which sends its last changes
//!   and leaves.
//! - A tab may bring its own run when the server's run already has acknowledged writes. If those
//!   are [early writes](super::early_writes), the server replays them in the tab's run. Otherwise,
//!   the tab receives the server's run and keeps both.

use std::time::{Duration, Instant};

use kvorum_playground::{MAX_SAVED_RUN_BYTES, Playground, SavedRun};
use kvorum_script::recording::RecordingError;
use kvorum_server_protocol::{
    FromServer, OfferedRun, RunChange, RunUpdate, contains_actions, is_successor, is_untouched,
};

use super::early_writes::MAX_KEYS;
use super::time::AWAKE_WITHOUT_HOST;
use super::watching::Mirror;
use super::{Host, Runner, TemporaryRun};
use crate::live_run::handle::send_to_page;
use crate::live_run::{PageId, TOO_LARGE, ToPage};
use crate::logging::log;
use crate::simulation::modules::can_replay;
use crate::simulation::{DEFAULT_NODE_COUNT, DEFAULT_SEED, new_cluster, open_at_end};

/// How long the host has to leave after another tab asks to take over.
const LEAVE_TIMEOUT: Duration = Duration::from_secs(2);

/// A tab that has asked to take over and is waiting for the host to leave.
pub(super) struct Successor {
    pub(super) page: PageId,
    to_page: ToPage,
    waiting_since: Instant,
}

/// Tells a tab that it isn't the host. If it has been until now, it responds by leaving.
pub(super) fn notify_not_host(to_page: &ToPage) {
    send_to_page(to_page, FromServer::Hosted);
}

impl TemporaryRun {
    /// Asks the current host to leave so that `page` can take over. If no other tab is the host,
    /// the request is treated as an ordinary offer.
    pub(super) fn handle_takeover(&mut self, page: PageId, offered: OfferedRun, to_page: ToPage) {
        match &self.runner {
            Runner::Host(host) if host.page != page => notify_not_host(&host.to_page),
            _ => return self.handle_offer(page, offered, to_page),
        }

        // Only one tab can wait to take over, and the latest one wins.
        let successor = Successor { page, to_page, waiting_since: Instant::now() };
        if let Some(previous) = self.successor.replace(successor) {
            notify_not_host(&previous.to_page);
        }
    }

    /// Handles a tab's offer to run the cluster. The tab becomes the host unless there already is
    /// one. It then either keeps the run that it offered or receives the server's.
    pub(super) fn handle_offer(&mut self, page: PageId, offered: OfferedRun, to_page: ToPage) {
        // If the server is running the cluster, finish its requests so that the handover loses
        // none.
        self.finish_requests();
        let Runner::Server(playground) = &self.runner else {
            return notify_not_host(&to_page);
        };

        let run = self.run_to_hand_over(playground);
        let keeps_own_run = self.accepts_offered_run(offered, &run);
        let run_to_send = if keeps_own_run {
            None
        } else {
            let text = run.to_string();
            if text.len() > MAX_SAVED_RUN_BYTES {
                log!("{TOO_LARGE}");
                return notify_not_host(&to_page);
            }
            Some(kvorum_server_protocol::LiveRun { text, kept_as: self.storage_entry.clone() })
        };
        if to_page.try_send(FromServer::Host(run_to_send).into()).is_err() {
            return;
        }

        if std::mem::take(&mut self.has_too_many_early_writes) && !keeps_own_run {
            explain_unmerged_run(offered, &to_page);
        }

        // The server is about to lose sight of the cluster, until the tab sends its first update.
        self.follow_cluster();

        // The tab's own run lacks the writes that the server has acknowledged so far.
        if keeps_own_run && let Some(early_writes) = self.early_writes.clone() {
            self.requests.missing_writes = early_writes;
        }
        self.parked_run = None;
        self.paused_run = None;
        if let Some(classroom) = &mut self.classroom {
            classroom.class_mut().set_host(true);
        }
        self.runner = Runner::Host(Host { page, to_page, run, mirror: Mirror::default() });
    }

    /// Returns the run that a new host should continue, given the server's own cluster.
    fn run_to_hand_over(&self, playground: &Playground) -> SavedRun {
        // A paused run goes back exactly as the last host left it.
        if let Some(paused_run) = &self.paused_run {
            return paused_run.clone();
        }

        let mut run = if let Some(parked_run) = &self.parked_run {
            // The server couldn't replay this run, so its own cluster is only a placeholder.
            parked_run.clone()
        } else if self.is_used {
            playground.saved_run()
        } else {
            // Nothing has happened except an election, so start over and let the user watch it.
            new_cluster(self.lab.as_ref()).saved_run()
        };
        run.archive.speed = self.host_speed;
        run.archive.playing = true;
        run
    }

    /// Whether the run that a tab offers can replace the server's run.
    fn accepts_offered_run(&self, offered: OfferedRun, server_run: &SavedRun) -> bool {
        // Nothing is lost if the server's run is unused, or if we can replay all of its writes.
        let is_replaceable = !self.is_used || self.early_writes.is_some();

        match offered {
            OfferedRun::Nothing => false,
            // The browser happened to have this run saved, so the server's run takes priority.
            OfferedRun::Kept => is_replaceable,
            // The tab opened this run on purpose, so only acknowledged writes take priority.
            OfferedRun::Run => is_replaceable || is_untouched(server_run) || !self.has_acked_writes,
            // A returning host can resume where it left off if nothing has changed since.
            OfferedRun::Left(position) => is_replaceable || self.host_position == Some(position),
        }
    }

    /// Applies an update from the host to the server's copy of the run, and passes it on to the
    /// class.
    pub(super) fn handle_update(&mut self, update: &RunUpdate) {
        // A new run won't remember which keys the old one has changed.
        if update.run.is_some() {
            self.follow_cluster();
        }

        let old_action_count = self.host_action_count();
        let Runner::Host(Host { run, .. }) = &mut self.runner else { return };
        let old_run = update.run.is_some().then(|| run.clone());

        let change = match apply_update(run, update) {
            Ok(change) => change,
            Err(error) => {
                // The tab must not go on acknowledging writes in a run that the server doesn't
                // have.
                log!("Couldn't read the run that a browser tab sent: {error}");
                return self.take_run_back();
            }
        };

        // If the host switched to an unrelated run, there are no longer any writes to protect.
        if let Some(old_run) = &old_run
            && !is_successor(run, old_run)
            && !contains_actions(run, old_run)
        {
            self.has_acked_writes = false;
        }
        self.is_used = true;
        self.host_position = Some(update.position);
        self.on_host_update(update.position, old_run.as_ref(), old_action_count);

        // Participants get only the branches that the host is showing.
        if let Some(classroom) = &self.classroom {
            let shown = change.run.as_ref().map(SavedRun::shown_side_by_side);
            classroom.present(RunChange { run: shown, ..change }.to_update());
        }

        // The first update shows that the tab is up and running, so it can take the early writes.
        if self.early_writes.take().is_some() {
            self.replay_missing_writes();
        }
    }

    /// Hands the run to the tab that's waiting to take over, once the host has left or timed out.
    pub(super) fn maybe_finish_takeover(&mut self) {
        let host = self.host_page();
        let is_ready = |successor: &mut Successor| {
            host.is_none() || successor.waiting_since.elapsed() > LEAVE_TIMEOUT
        };
        let Some(successor) = self.successor.take_if(is_ready) else { return };

        // The host didn't leave in time, so remove it by force.
        if let Some(host) = host {
            self.take_run_back();
            self.fail_requests_sent_to(host);
        }
        self.handle_offer(successor.page, OfferedRun::Nothing, successor.to_page);
    }

    /// Takes the run back from the host's tab, and continues it on the server.
    pub(super) fn take_run_back(&mut self) {
        let Runner::Host(host) = &mut self.runner else { return };
        let run = std::mem::take(&mut host.run);
        self.host_speed = run.archive.speed;
        self.paused_run = is_paused_or_rewound(&run).then(|| run.clone());

        let mut playground = Playground::new(DEFAULT_NODE_COUNT, DEFAULT_SEED);
        let is_restored =
            can_replay(&run.archive) && open_at_end(&mut playground, run.clone()).is_ok();
        if !is_restored {
            // Keep the run for later. The next request tries again and reports any error.
            self.parked_run = Some(run);
        }

        self.runner = Runner::Server(Box::new(playground));
        self.awake_for = AWAKE_WITHOUT_HOST;
        if let Some(classroom) = &mut self.classroom {
            classroom.on_host_left();
        }
    }
}

/// Tells a tab why the run that it brought after a restart was replaced by the server's.
fn explain_unmerged_run(offered: OfferedRun, to_page: &ToPage) {
    match offered {
        // The tab either has no run, or compares the two and reports the result itself.
        OfferedRun::Nothing | OfferedRun::Run => {}
        OfferedRun::Kept | OfferedRun::Left(_) => {
            let warning = format!(
                "HTTP clients have written more than {MAX_KEYS} keys since the server started, \
                 which is too many to add to your previous cluster. You can find that one under \
                 “Saved runs”."
            );
            send_to_page(to_page, FromServer::Warning(warning));
        }
    }
}

/// Parses an update and applies it to a run. Returns the parsed update.
fn apply_update(run: &mut SavedRun, update: &RunUpdate) -> Result<RunChange, RecordingError> {
    let change = RunChange::parse(update)?;
    change.apply_to(run)?;
    Ok(change)
}

fn is_paused_or_rewound(run: &SavedRun) -> bool {
    let archive = &run.archive;
    let current_branch = archive.branches.get(archive.current);
    let is_rewound = current_branch.is_some_and(|branch| branch.shown < branch.played);
    !archive.playing || is_rewound
}
