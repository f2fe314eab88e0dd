//! The second window of this browser, which shows the stage to the room while the teacher's notes
//! stay on this page. It needs no hub: this page sends what a hub would send to a participant.

use kvorum_course::question_of;
use kvorum_hub_protocol::{ClassView, Extent, ToParticipant, UpdateTracker};

use crate::model::class::Followers;
use crate::model::startup::StorageKey;
use crate::model::{AppState, Effect};

/// After this much silence, the other window counts as closed.
pub(super) const HEARTBEAT_TIMEOUT_MS: f64 = 7_000.0;

pub(crate) enum WindowEvent {
    Open,
    /// The window with this id is still there.
    Heartbeat(String),
}

#[derive(Default)]
pub(crate) struct Windows {
    /// The id of the broadcast channels, once this tab has opened a window.
    channel: Option<String>,
    follower: Option<Box<Follower>>,
}

/// The window that has sent the last heartbeat, and the state that it already knows.
struct Follower {
    id: String,
    heard_at_ms: f64,
    tracker: UpdateTracker,
    /// `None` until the first update was sent.
    class: Option<ClassView>,
}

impl Windows {
    pub(crate) fn is_open(&self) -> bool {
        self.follower.is_some()
    }
}

impl AppState {
    /// Reconnects to the windows that this tab had before a reload. A participant has none: the id
    /// that it finds is the opener's, because the browser copies session storage into a new window.
    pub(in crate::model) fn resume_windows(&mut self) {
        match self.visit.stored(StorageKey::Windows) {
            Some(_) if self.participant.is_some() => self.store(StorageKey::Windows, None),
            Some(channel) => self.listen_to_windows(channel.to_string()),
            None => {}
        }
    }

    fn listen_to_windows(&mut self, channel: String) {
        self.store(StorageKey::Windows, Some(channel.clone()));
        self.emit(Effect::ListenToWindows(channel.clone()));
        self.windows.channel = Some(channel);
    }

    #[inline(never)]
    pub(in crate::model) fn on_window_event(&mut self, event: WindowEvent) {
        match event {
            WindowEvent::Open => {
                if self.windows.channel.is_none() {
                    let channel = self.random_id();
                    self.listen_to_windows(channel);
                }
                if let Some(channel) = self.windows.channel.clone() {
                    self.emit(Effect::OpenWindow(channel));
                }
            }
            WindowEvent::Heartbeat(id) => {
                let heard_at_ms = self.now_ms;
                if let Some(known) = &mut self.windows.follower
                    && known.id == id
                {
                    known.heard_at_ms = heard_at_ms;
                } else {
                    let tracker = UpdateTracker::new(Extent::Branch);
                    let follower = Follower { id, heard_at_ms, tracker, class: None };
                    self.windows.follower = Some(Box::new(follower));
                    self.emit(Effect::Render);
                }
                // The reply shows the window that this page is alive.
                self.emit(Effect::ToWindows(ToParticipant::Welcome { client: None }));
            }
        }
    }

    #[inline(never)]
    pub(in crate::model) fn update_windows(&mut self) {
        let class = self.hub.class().map(|hosted| hosted.class.clone()).unwrap_or_else(|| {
            let question = self.caption().as_ref().and_then(question_of);
            ClassView { question, ..ClassView::default() }
        });
        let Some(follower) = &mut self.windows.follower else { return };
        if self.now_ms - follower.heard_at_ms >= HEARTBEAT_TIMEOUT_MS {
            self.windows.follower = None;
            return self.emit(Effect::Render);
        }
        if let Some(news) = follower.tracker.news(&self.playground) {
            self.effects.push(Effect::ToWindows(ToParticipant::Shows(news)));
        }
        let sent = follower.class.replace(class.clone());
        self.emit(Effect::ShareFocus { with: Followers::Windows, is_first: sent.is_none() });
        if sent.as_ref() != Some(&class) {
            self.emit(Effect::ToWindows(ToParticipant::Class(class)));
        }
    }
}
