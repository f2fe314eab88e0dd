//! The teacher's side of the second window, which shows the cluster to the room while the notes
//! stay in the teacher's tab.
//!
//! The window doesn't need a Kvorum server, because this tab sends it the same messages that a
//! server would send to a participant. [`SecondWindow`] knows nothing about the rest of the app. It
//! returns [`Request`]s, which `model/features/second_window/mod.rs` carries out.

use kvorum_api::RealClient;
use kvorum_determinism::rng::Rng;
use kvorum_playground::Playground;
use kvorum_server_protocol::{ClassView, Extent, ToParticipant, UpdateTracker};
use serde::{Deserialize, Serialize};

/// If either window hears nothing from the other for this long, it assumes that it was closed.
pub(crate) const HEARTBEAT_TIMEOUT_MS: f64 = 7_000.0;

/// A message from a second window to the tab that opened it.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum FromWindow {
    Heartbeat(String),
    /// The presenter pressed a key while the window had the focus, as it does once it's opened.
    Next,
    Back,
}

pub(crate) enum WindowEvent {
    /// The teacher has asked for a second window.
    Open,
    /// The window with this ID is still open.
    Heartbeat(String),
}

/// What [`SecondWindow::update`] needs from the rest of the app.
pub(crate) struct Context<'a> {
    pub(crate) now_ms: f64,
    /// Used only to choose a channel ID, the first time that a window is opened.
    pub(crate) rng: &'a mut Rng,
}

/// Something that the second window needs the rest of the app to do.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Request {
    /// Listens on the broadcast channel with this ID, and saves the ID for a reload.
    Listen(String),
    /// Opens a browser window that follows this tab over the channel with this ID.
    OpenWindow(String),
    Send(ToParticipant),
    /// Sends the view and the cards that the teacher has open, if they've changed or if this is the
    /// window's first update.
    ShareFocus {
        is_first: bool,
    },
    Render,
}

/// This tab's connection to the windows that it has opened.
#[derive(Default)]
pub(crate) struct SecondWindow {
    /// The ID of the broadcast channel, or `None` until this tab opens a window.
    channel: Option<String>,
    follower: Option<Box<Follower>>,
}

/// The window that sent the latest heartbeat, and what it has been sent so far.
struct Follower {
    id: String,
    last_heartbeat_ms: f64,
    run_tracker: UpdateTracker,
    /// `None` until the first update is sent.
    sent_class: Option<ClassView>,
    sent_real_clients: Vec<RealClient>,
}

impl SecondWindow {
    /// Whether a second window is following this tab.
    pub(crate) fn is_open(&self) -> bool {
        self.follower.is_some()
    }

    #[inline(never)]
    pub(crate) fn update(&mut self, event: WindowEvent, context: Context<'_>) -> Vec<Request> {
        match event {
            WindowEvent::Open => self.open_window(context.rng),
            WindowEvent::Heartbeat(id) => self.on_heartbeat(id, context.now_ms),
        }
    }

    /// Opens a window on this tab's channel, creating the channel if there isn't one yet.
    fn open_window(&mut self, rng: &mut Rng) -> Vec<Request> {
        if let Some(channel) = &self.channel {
            return vec![Request::OpenWindow(channel.clone())];
        }

        let channel = format!("{:016x}", rng.range(0..=u64::MAX));
        let mut requests = self.listen(channel.clone());
        requests.push(Request::OpenWindow(channel));
        requests
    }

    /// Starts listening for heartbeats on `channel`. Windows that are opened later use it too.
    pub(crate) fn listen(&mut self, channel: String) -> Vec<Request> {
        self.channel = Some(channel.clone());
        vec![Request::Listen(channel)]
    }

    /// Records that the window `id` is still open. An unknown window replaces the current follower,
    /// and its first update will contain the whole branch.
    fn on_heartbeat(&mut self, id: String, now_ms: f64) -> Vec<Request> {
        // The reply tells the window that this tab is still open too.
        let reply = Request::Send(ToParticipant::Welcome { client: None });

        if let Some(follower) = &mut self.follower
            && follower.id == id
        {
            follower.last_heartbeat_ms = now_ms;
            return vec![reply];
        }

        self.follower = Some(Box::new(Follower {
            id,
            last_heartbeat_ms: now_ms,
            run_tracker: UpdateTracker::new(Extent::Branch),
            sent_class: None,
            sent_real_clients: Vec::new(),
        }));
        vec![Request::Render, reply]
    }

    /// Sends the window whatever has changed since the last call, or forgets the window if its
    /// heartbeats have stopped.
    pub(crate) fn sync(
        &mut self,
        playground: &Playground,
        class: ClassView,
        now_ms: f64,
    ) -> Vec<Request> {
        let Some(follower) = &mut self.follower else { return Vec::new() };
        if now_ms - follower.last_heartbeat_ms >= HEARTBEAT_TIMEOUT_MS {
            self.follower = None;
            return vec![Request::Render];
        }

        let mut requests = Vec::new();
        if let Some(run_update) = follower.run_tracker.news(playground) {
            requests.push(Request::Send(ToParticipant::Shows(run_update)));
        }

        requests.push(Request::ShareFocus { is_first: follower.sent_class.is_none() });

        if follower.sent_class.as_ref() != Some(&class) {
            follower.sent_class = Some(class.clone());
            requests.push(Request::Send(ToParticipant::Class(class)));
        }

        let real_clients = playground.latest_real_clients();
        if follower.sent_real_clients != real_clients {
            follower.sent_real_clients = real_clients.to_vec();
            requests.push(Request::Send(ToParticipant::RealClients(real_clients.to_vec())));
        }
        requests
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const WELCOME: Request = Request::Send(ToParticipant::Welcome { client: None });

    fn heartbeat(second_window: &mut SecondWindow, id: &str, now_ms: f64) -> Vec<Request> {
        let context = Context { now_ms, rng: &mut Rng::new(1, 0) };
        second_window.update(WindowEvent::Heartbeat(id.into()), context)
    }

    #[test]
    fn later_windows_reuse_the_first_channel() {
        let mut second_window = SecondWindow::default();
        let mut rng = Rng::new(1, 0);
        let mut open =
            || second_window.update(WindowEvent::Open, Context { now_ms: 0.0, rng: &mut rng });

        let first = open();
        let [Request::Listen(channel), Request::OpenWindow(opened)] = &first[..] else {
            panic!("unexpected requests: {first:?}");
        };

        assert_eq!(opened, channel);
        assert_eq!(open(), [Request::OpenWindow(channel.clone())]);
    }

    #[test]
    fn every_heartbeat_gets_a_reply_but_only_a_new_window_causes_a_render() {
        let mut second_window = SecondWindow::default();

        assert_eq!(heartbeat(&mut second_window, "a", 0.0), [Request::Render, WELCOME]);
        assert_eq!(heartbeat(&mut second_window, "a", 1.0), [WELCOME]);
        assert_eq!(heartbeat(&mut second_window, "b", 2.0), [Request::Render, WELCOME]);
    }

    #[test]
    fn a_window_receives_everything_once_and_then_only_changes() {
        let playground = Playground::new(3, 1);
        let mut second_window = SecondWindow::default();
        heartbeat(&mut second_window, "a", 0.0);

        let first = second_window.sync(&playground, ClassView::default(), 0.0);
        let second = second_window.sync(&playground, ClassView::default(), 1.0);

        assert!(matches!(
            first[..],
            [
                Request::Send(ToParticipant::Shows(_)),
                Request::ShareFocus { is_first: true },
                Request::Send(ToParticipant::Class(_)),
            ]
        ));
        assert_eq!(second, [Request::ShareFocus { is_first: false }]);
    }

    #[test]
    fn the_timeout_counts_from_the_latest_heartbeat() {
        let playground = Playground::new(3, 1);
        let mut second_window = SecondWindow::default();
        heartbeat(&mut second_window, "a", 0.0);
        heartbeat(&mut second_window, "a", 100.0);

        second_window.sync(&playground, ClassView::default(), HEARTBEAT_TIMEOUT_MS);
        assert!(second_window.is_open());

        let requests =
            second_window.sync(&playground, ClassView::default(), HEARTBEAT_TIMEOUT_MS + 100.0);
        assert_eq!(requests, [Request::Render]);
        assert!(!second_window.is_open());
    }
}
