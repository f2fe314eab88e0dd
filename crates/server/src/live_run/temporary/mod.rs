//! A temporary store, whose cluster runs in a browser tab whenever one is open. That tab is called
//! the *host*. Without a host, the server runs the cluster itself, as described in [`time`].
//!
//! Whichever side is running the cluster responds to [`requests`] from HTTP clients and
//! participants, and a class sees what that side is showing. [`handover`] moves the run from one
//! side to the other, and [`watching`] follows its keys on either.

mod early_writes;
mod handover;
mod requests;
mod time;
mod watching;

use early_writes::EarlyWrites;
use handover::{Successor, notify_not_host};
use kvorum_api::LiveRequest;
use kvorum_determinism::time::RealTime;
use kvorum_playground::{Playground, SavedRun, Speed};
use kvorum_raft::Index;
use kvorum_server_protocol::{FromPage, Position, StorageEntry};
use requests::Requests;
use time::AWAKE_WITHOUT_HOST;
use watching::Mirror;

use super::classroom::{ClassSource, Classroom};
use super::monitor::Monitor;
use super::{LiveRun, PageId, Requester, ToPage};
use crate::class::Class;
use crate::simulation::modules::FollowedLab;
use crate::simulation::new_cluster;

/// The side that's currently running the cluster.
enum Runner {
    Server(Box<Playground>),
    Host(Host),
}

/// The tab that's running the cluster.
struct Host {
    page: PageId,
    to_page: ToPage,
    /// The run as the tab last reported it.
    run: SavedRun,
    mirror: Mirror,
}

pub(super) struct TemporaryRun {
    runner: Runner,
    successor: Option<Successor>,
    /// The run as the last host left it, if it was paused or rewound. While this is set, time
    /// stands still in the server's own cluster.
    paused_run: Option<SavedRun>,
    lab: Option<FollowedLab>,
    /// The run that the last host left, if the server can't replay it. It's kept for the next host.
    parked_run: Option<SavedRun>,
    classroom: Option<Classroom>,
    /// How much longer the server's own cluster keeps running in real time if nobody is watching.
    awake_for: RealTime,
    /// Where a browser has saved the run, if one has.
    storage_entry: Option<StorageEntry>,
    /// The playback speed that the last host chose.
    host_speed: Speed,
    /// Whether a request has changed the run, or a tab has run it.
    is_used: bool,
    /// Whether the run contains a write that was acknowledged to an HTTP client or a participant.
    has_acked_writes: bool,
    /// `None` once a tab has run the cluster, or there are too many writes to replay.
    early_writes: Option<EarlyWrites>,
    /// Whether the early writes were given up on, and no tab has been told yet.
    has_too_many_early_writes: bool,
    /// The last position that a host reported. It's cleared when the server changes the run.
    host_position: Option<Position>,
    requests: Requests,
    monitor: Monitor,
    /// Whether the server has to follow the keys even while a tab is running the cluster.
    needs_mirror: bool,
}

impl LiveRun for TemporaryRun {
    fn classroom(&mut self) -> Option<&mut Classroom> {
        self.classroom.as_mut()
    }

    fn monitor(&mut self) -> &mut Monitor {
        &mut self.monitor
    }

    fn applied_index(&mut self) -> Option<Index> {
        self.needs_mirror = true;
        self.follow_cluster()?.applied()
    }

    fn submit(&mut self, request: LiveRequest, requester: Requester) {
        self.handle_request(request, requester);
    }

    /// Any tab can offer to host or respond to a request that it was sent, but only the host can
    /// change the run or the class.
    fn on_page_message(&mut self, page: PageId, message: FromPage, to_page: ToPage) {
        match message {
            // A tab without the token joins the class as a participant instead.
            FromPage::Offer { token, .. } if !self.may_host(&token) => notify_not_host(&to_page),
            FromPage::Offer { brings, take_over: true, .. } => {
                self.handle_takeover(page, brings, to_page);
            }
            FromPage::Offer { brings, .. } => self.handle_offer(page, brings, to_page),
            FromPage::Answer { ticket, response } => self.handle_response(page, ticket, response),
            FromPage::Declined { ticket } => self.handle_declined(page, ticket),
            // The connection's task replies to `Hello`, and only store mode has followers.
            FromPage::Hello | FromPage::Follower(_) => {}

            // The remaining messages are ignored unless they come from the host.
            _ if !self.is_host(page) => {}
            FromPage::Shows(update) => self.handle_update(&update),
            FromPage::KeptAs(storage_entry) => self.storage_entry = storage_entry,
            FromPage::Look(look) => {
                if let Some(classroom) = &self.classroom {
                    classroom.present_look(look);
                }
            }
            FromPage::Class(command) => {
                if let Some(classroom) = &mut self.classroom {
                    classroom.class_mut().apply_command(command);
                }
            }
            // A tab that has switched to another run can't host this one anymore.
            FromPage::Leave | FromPage::StepAside => self.take_run_back(),
        }
    }

    fn on_disconnect(&mut self, page: PageId) {
        if self.is_host(page) {
            self.take_run_back();
        }
        self.fail_requests_sent_to(page);

        if self.successor.as_ref().is_some_and(|successor| successor.page == page) {
            self.successor = None;
        }
    }

    fn finish_batch(&mut self) {
        self.maybe_finish_takeover();
        self.finish_requests_if_unwatched();
        self.update_watchers();
    }

    /// Advances the server's own cluster, and sends any changes to the class.
    fn tick(&mut self, elapsed: RealTime) {
        self.advance(elapsed);

        if let Some(classroom) = &mut self.classroom {
            let source = match &self.runner {
                Runner::Server(playground) => ClassSource::Server(playground),
                Runner::Host(host) => ClassSource::Page(&host.to_page),
            };
            classroom.update(source, None);
        }
    }
}

impl TemporaryRun {
    pub(super) fn new(classroom: Option<Classroom>, lab: Option<FollowedLab>) -> Self {
        Self {
            runner: Runner::Server(Box::new(new_cluster(lab.as_ref()))),
            successor: None,
            paused_run: None,
            lab,
            parked_run: None,
            classroom,
            awake_for: AWAKE_WITHOUT_HOST,
            storage_entry: None,
            host_speed: Speed::Automatic,
            is_used: false,
            has_acked_writes: false,
            early_writes: Some(EarlyWrites::default()),
            has_too_many_early_writes: false,
            host_position: None,
            requests: Requests::default(),
            monitor: Monitor::default(),
            needs_mirror: false,
        }
    }

    /// Whether a tab with this token may become the host. Outside of a class, any tab may.
    fn may_host(&self, token: &str) -> bool {
        self.classroom.as_ref().is_none_or(|classroom| classroom.is_host_token(token))
    }

    /// Returns the tab that's running the cluster, or `None` if the server is running it.
    fn host_page(&self) -> Option<PageId> {
        match &self.runner {
            Runner::Host(host) => Some(host.page),
            Runner::Server(_) => None,
        }
    }

    fn is_host(&self, page: PageId) -> bool {
        self.host_page() == Some(page)
    }

    fn class(&self) -> Option<&Class> {
        self.classroom.as_ref().map(Classroom::class)
    }

    fn has_open_question(&self) -> bool {
        self.class().is_some_and(Class::has_open_question)
    }
}
