//! Connects the second window to the rest of the app: the run, the class, and the tab's storage.

pub(crate) mod state;

use kvorum_class::question_of;
use kvorum_server_protocol::ClassView;

use crate::model::features::class::Followers;
use crate::model::features::second_window::state::{Context, Request, WindowEvent};
use crate::model::startup::StorageKey;
use crate::model::{AppState, Effect};

impl AppState {
    /// Reconnects to the windows that this tab opened before it was reloaded.
    pub(in crate::model) fn resume_windows(&mut self) {
        let Some(channel) = self.startup.stored(StorageKey::Windows) else { return };

        // The browser copies session storage into a new window, so a channel ID that a participant
        // finds there belongs to the tab that opened it.
        if self.participant.is_some() {
            self.store(StorageKey::Windows, None);
            return;
        }

        let requests = self.second_window.listen(channel.to_string());
        self.handle_window_requests(requests);
    }

    /// Passes an event to the second window's state and carries out the requests that it returns.
    pub(in crate::model) fn on_window_event(&mut self, event: WindowEvent) {
        let context = Context { now_ms: self.now_ms, rng: &mut self.rng };
        let requests = self.second_window.update(event, context);
        self.handle_window_requests(requests);
    }

    /// Brings the second window up to date with this tab.
    #[inline(never)]
    pub(in crate::model) fn update_windows(&mut self) {
        let class = self.class_for_window();
        let requests = self.second_window.sync(&self.playground, class, self.now_ms);
        self.handle_window_requests(requests);
    }

    /// The class that the second window should show. If this tab isn't hosting one, the window gets
    /// an empty class that carries the lesson's current question.
    fn class_for_window(&self) -> ClassView {
        if let Some(hosted) = self.server.class() {
            return hosted.class.clone();
        }

        let question = self.caption().as_ref().and_then(question_of);
        ClassView { question, ..ClassView::default() }
    }

    fn handle_window_requests(&mut self, requests: Vec<Request>) {
        for request in requests {
            match request {
                Request::Listen(channel) => {
                    self.store(StorageKey::Windows, Some(channel.clone()));
                    self.emit(Effect::ListenToWindows(channel));
                }
                Request::OpenWindow(channel) => self.emit(Effect::OpenWindow(channel)),
                Request::Send(message) => self.emit(Effect::ToWindows(message)),
                Request::ShareFocus { is_first } => {
                    self.emit(Effect::ShareFocus { with: Followers::Windows, is_first });
                }
                Request::Render => self.emit(Effect::Render),
            }
        }
    }
}
