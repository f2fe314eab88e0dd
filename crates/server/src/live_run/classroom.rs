//! Keeps a class up to date. Participants see what the host's tab is showing or, if the host isn't
//! connected, the server's own cluster.

use std::time::{Duration, Instant};

use kvorum_api::LiveRequest;
use kvorum_playground::Playground;
use kvorum_raft::store::ClientId;
use kvorum_server_protocol::{Extent, FromServer, LIMITS, RunUpdate, UpdateTracker};
use tokio::sync::watch;

use super::ToPage;
use crate::class::Class;
use crate::class::broadcast::Broadcast;
use crate::data::DataFolder;
use crate::token::Token;

/// How often the server broadcasts changes to the class and to its own cluster.
const BROADCAST_INTERVAL: Duration = Duration::from_millis(100);

pub(super) struct Classroom {
    class: Class,
    /// The secret that identifies the host's tab.
    token: Token,
    /// Whether the class may have changed since the host was last updated.
    has_changed: bool,
    broadcast: watch::Sender<Broadcast>,
    /// Finds the changes in the server's own cluster while no tab is presenting.
    tracker: UpdateTracker,
    last_broadcast_at: Instant,
}

/// Whose cluster the class is following.
#[derive(Clone, Copy)]
pub(super) enum ClassSource<'a> {
    Server(&'a Playground),
    Page(&'a ToPage),
    /// The server's cluster has writes that aren't on disk, so the class must not see it yet.
    Nobody,
}

impl Classroom {
    pub(super) fn new(class: Class, token: Token, broadcast: watch::Sender<Broadcast>) -> Self {
        Self {
            class,
            token,
            has_changed: true,
            broadcast,
            tracker: UpdateTracker::new(Extent::Branch),
            last_broadcast_at: Instant::now(),
        }
    }

    pub(super) fn class(&self) -> &Class {
        &self.class
    }

    /// Returns the class for modification. The next update saves and broadcasts the changes.
    pub(super) fn class_mut(&mut self) -> &mut Class {
        self.has_changed = true;
        &mut self.class
    }

    /// Labels an HTTP request with a client number that no participant has. Nobody needs to hear
    /// about this, so it doesn't mark the class as changed.
    pub(super) fn assign_spare_client(&mut self, request: LiveRequest) -> LiveRequest {
        self.class.assign_spare_client(request)
    }

    /// See [`Class::reserve_client`]. This doesn't mark the class as changed either.
    pub(super) fn reserve_client(&mut self, client: ClientId) -> bool {
        self.class.reserve_client(client)
    }

    pub(super) fn is_host_token(&self, token: &str) -> bool {
        self.token.matches(token)
    }

    /// Lets participants who reconnect after a server restart see the run without waiting for the
    /// host.
    pub(super) fn confirm_run(&self) {
        self.broadcast.send_modify(Broadcast::confirm_run);
    }

    /// Broadcasts an update to the run that the host's tab is showing.
    pub(super) fn present(&self, update: RunUpdate) {
        self.broadcast.send_modify(|broadcast| {
            broadcast.confirm_run();
            broadcast.update_run(update);
        });
    }

    /// Broadcasts the host's encoded view settings, unless they exceed the size limit.
    pub(super) fn present_look(&self, look: Vec<u8>) {
        if look.len() <= LIMITS.look_bytes {
            self.broadcast.send_modify(|broadcast| broadcast.set_look(look));
        }
    }

    /// Makes the next update send the whole run. Call this after replacing the server's cluster,
    /// because the new run can have the same ID as the old one.
    pub(super) fn forget_cluster(&mut self) {
        self.tracker.begin_anew();
    }

    /// Switches the class to the server's own cluster after the host's tab has left.
    pub(super) fn on_host_left(&mut self) {
        self.tracker.begin_anew();
        self.class_mut().set_host(false);
        // Clear the host's view settings.
        self.present_look(Vec::new());
    }

    /// Sends out whatever has changed, at most once per `BROADCAST_INTERVAL`.
    pub(super) fn update(&mut self, source: ClassSource<'_>, data: Option<&mut DataFolder>) {
        if self.last_broadcast_at.elapsed() < BROADCAST_INTERVAL {
            return;
        }
        self.last_broadcast_at = Instant::now();

        // A tab reports its own progress, but we have to check the server's cluster ourselves.
        if let ClassSource::Server(playground) = source
            && let Some(update) = self.tracker.news(playground)
        {
            self.broadcast.send_modify(|broadcast| broadcast.update_run(update));
        }

        if self.has_changed {
            self.publish_class(source, data);
        }
    }

    /// Saves the state of the class, and then sends it to the participants and the host.
    fn publish_class(&mut self, source: ClassSource<'_>, data: Option<&mut DataFolder>) {
        if let Some(data) = data {
            data.save_class(&self.class, &self.token);
        }

        let view = self.class.view();
        self.broadcast.send_if_modified(|broadcast| broadcast.set_class(view));
        if self.class.is_over() {
            self.broadcast.send_modify(Broadcast::end_class);
        }

        if let ClassSource::Page(to_host) = source
            && to_host.try_send(FromServer::Class(self.class.host_view()).into()).is_err()
        {
            // The host's queue is full, so leave `has_changed` set to try again next time.
            return;
        }
        self.has_changed = false;
    }
}
