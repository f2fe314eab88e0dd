//! The class of a live run, and the picture that it follows: a page's, or else the hub's own.

use std::time::{Duration, Instant};

use kvorum_hub_protocol::{Extent, FromHub, LIMITS, LiveRequest, RunUpdate, UpdateTracker};
use kvorum_playground::Playground;
use tokio::sync::watch;

use super::ToPage;
use crate::broadcast::Broadcast;
use crate::class::Class;
use crate::data::DataFolder;
use crate::token::Token;

/// How often the class gets an update.
const BROADCAST_INTERVAL: Duration = Duration::from_millis(100);

pub(super) struct Classroom {
    class: Class,
    token: Token,
    /// Whether the class has changed since the host was last updated.
    has_changed: bool,
    broadcast: watch::Sender<Broadcast>,
    /// Produces the class's updates while no page leads it.
    tracker: UpdateTracker,
    broadcast_at: Instant,
}

#[derive(Clone, Copy)]
pub(super) enum Leader<'a> {
    Hub(&'a Playground),
    Page(&'a ToPage),
    /// The hub's cluster has writes that aren't on disk, so the class must not see it for now.
    Nobody,
}

impl Classroom {
    pub(super) fn new(class: Class, token: Token, broadcast: watch::Sender<Broadcast>) -> Self {
        let tracker = UpdateTracker::new(Extent::Branch);
        Self { class, token, has_changed: true, broadcast, tracker, broadcast_at: Instant::now() }
    }

    pub(super) fn class(&self) -> &Class {
        &self.class
    }

    pub(super) fn change(&mut self) -> &mut Class {
        self.has_changed = true;
        &mut self.class
    }

    pub(super) fn of_terminal(&mut self, request: LiveRequest) -> LiveRequest {
        self.class.of_terminal(request)
    }

    pub(super) fn is_token(&self, token: &str) -> bool {
        self.token.is(token)
    }

    pub(super) fn confirm_run(&self) {
        self.broadcast.send_modify(Broadcast::confirm_run);
    }

    /// Shows the class the run of its leading page.
    pub(super) fn present(&self, news: RunUpdate) {
        self.broadcast.send_modify(|now| {
            now.confirm_run();
            now.show(news);
        });
    }

    /// Shows the class the view of its leading page.
    pub(super) fn present_look(&self, look: Vec<u8>) {
        if look.len() <= LIMITS.look_bytes {
            self.broadcast.send_modify(|now| now.look(look));
        }
    }

    /// The hub plays another playground, whose run may have the same id as the last one.
    pub(super) fn forget_cluster(&mut self) {
        self.tracker.begin_anew();
    }

    /// From now on, the class follows the hub's own cluster.
    pub(super) fn lose_page(&mut self) {
        self.tracker.begin_anew();
        self.change().set_host(false);
        self.present_look(Vec::new());
    }

    /// Broadcasts the progress of the hub's run, and any change of the class, which is saved first.
    pub(super) fn update(&mut self, leader: Leader<'_>, data: Option<&mut DataFolder>) {
        if self.broadcast_at.elapsed() < BROADCAST_INTERVAL {
            return;
        }
        self.broadcast_at = Instant::now();
        if let Leader::Hub(playground) = leader
            && let Some(news) = self.tracker.news(playground)
        {
            self.broadcast.send_modify(|now| now.show(news));
        }
        if !self.has_changed {
            return;
        }
        if let Some(data) = data {
            data.save_class(&self.class, &self.token);
        }
        let view = self.class.view();
        self.broadcast.send_if_modified(|now| now.class(view));
        if self.class.is_over() {
            self.broadcast.send_modify(Broadcast::end);
        }
        // If the host's queue is full, try again next time.
        self.has_changed = match leader {
            Leader::Page(to) => to.try_send(FromHub::Class(self.class.host_view()).into()).is_err(),
            Leader::Hub(_) | Leader::Nobody => false,
        };
    }
}
