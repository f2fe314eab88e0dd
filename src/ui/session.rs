//! The handle that components use to read the app's state and send events.
//!
//! There are two reasons for using a shared handle instead of Yew's own state. First, a long-lived
//! closure that captured Yew state would keep every past view in memory. Second, some effects can't
//! wait for Yew's scheduler, such as the final save when a tab is closing.

use std::cell::{Ref, RefCell};
use std::collections::VecDeque;
use std::fmt::Display;

use kvorum_determinism::time::Time;
use kvorum_playground::view::{MessageEnd, Traffic, View};
use kvorum_playground::{Exportable, Input, Playground, ViewSource};
use kvorum_render::format::sentences::sentence;
use wasm_bindgen_futures::spawn_local;
use yew::{Callback, MouseEvent, Properties};

use crate::browser::download::download;
use crate::browser::idle_loop;
use crate::model::features::observed::ObservedCluster;
use crate::model::notice::Notice;
use crate::model::{AppState, Effect, Event};
use crate::rc_by_pointer::RcByPointer;
use crate::ui::widgets::events::is_repeated_click;

/// Clones share the same state.
#[derive(Clone, PartialEq)]
pub(crate) struct Session(RcByPointer<Shared>);

/// The properties of a component that reads everything else from the session.
#[derive(Properties, PartialEq)]
pub(crate) struct SessionProps {
    pub(crate) session: Session,
}

struct Shared {
    state: RefCell<AppState>,
    pending_effects: RefCell<VecDeque<Effect>>,
    /// Performs an effect. It's `None` while it's running, so that the effects of any events that
    /// it sends wait in the queue.
    effect_handler: RefCell<Option<Callback<Effect>>>,
}

impl Session {
    pub(crate) fn new(state: AppState) -> Self {
        Self(RcByPointer::new(Shared {
            state: RefCell::new(state),
            pending_effects: RefCell::default(),
            effect_handler: RefCell::default(),
        }))
    }

    /// Sets or removes the handler that performs effects. A new handler first gets any effects that
    /// are already waiting.
    pub(crate) fn set_effect_handler(&self, effect_handler: Option<Callback<Effect>>) {
        self.0.effect_handler.replace(effect_handler);
        self.perform_effects();
    }

    /// Updates the app's state with `event`, and performs the resulting effects.
    pub(crate) fn send(&self, event: impl Into<Event>) {
        // Only `Event::Try` can be rejected, and that's sent through `apply`.
        let _ = self.update(event.into());
    }

    /// Applies a form's input, or returns a sentence that tells the user why it was rejected. If
    /// the input has to wait, this returns `Ok`, and a later rejection appears in a notice.
    pub(crate) fn apply(&self, input: Input) -> Result<(), String> {
        self.update(Event::Try(input))
    }

    /// Handles an event and performs its effects, except that a rejection is returned as an error.
    fn update(&self, event: Event) -> Result<(), String> {
        let Ok(mut state) = self.0.state.try_borrow_mut() else {
            // The sender is still reading the state, so try again once it has finished.
            let session = self.clone();
            spawn_local(async move { session.send(event.postponed()) });
            return Ok(());
        };

        let mut result = Ok(());
        let (effects, is_active) = state.update_and_detect_activity(event);
        for effect in effects {
            match effect {
                Effect::Refused(reason) => result = Err(reason),
                effect => self.0.pending_effects.borrow_mut().push_back(effect),
            }
        }

        // Effects may read the state or send more events, so release it first.
        drop(state);
        if is_active {
            idle_loop::wake();
        }
        self.perform_effects();
        result
    }

    /// Performs the queued effects in order, unless there's no handler or it's already running.
    fn perform_effects(&self) {
        let Some(handler) = self.0.effect_handler.take() else { return };

        // An effect may queue more effects, so the closure releases the queue before each one runs.
        let next_effect = || self.0.pending_effects.borrow_mut().pop_front();
        while let Some(effect) = next_effect() {
            handler.emit(effect);
        }
        self.0.effect_handler.replace(Some(handler));
    }

    /// A callback that sends its argument. It equals only itself, so a component that gets a new
    /// one renders again.
    pub(crate) fn sender<T: Into<Event> + 'static>(&self) -> Callback<T> {
        let session = self.clone();
        Callback::from(move |event: T| session.send(event))
    }

    /// A click handler that sends `event`.
    pub(crate) fn on_click<T: Into<Event> + Clone + 'static>(
        &self,
        event: T,
    ) -> Callback<MouseEvent> {
        let session = self.clone();
        Callback::from(move |_| session.send(event.clone()))
    }

    /// Like [`Session::on_click`], but a double click sends `event` only once.
    pub(crate) fn on_single_click<T: Into<Event> + Clone + 'static>(
        &self,
        event: T,
    ) -> Callback<MouseEvent> {
        let session = self.clone();
        Callback::from(move |click| {
            if !is_repeated_click(&click) {
                session.send(event.clone());
            }
        })
    }

    pub(crate) fn show_problem(&self, text: impl Into<String>) {
        self.send(Notice::problem(text));
    }

    /// Shows an error as a sentence.
    pub(crate) fn show_error(&self, error: &dyn Display) {
        self.show_problem(sentence(&error.to_string()));
    }

    pub(crate) fn dismiss_notice(&self) {
        self.send(Event::Notice(None));
    }

    pub(crate) fn state(&self) -> Ref<'_, AppState> {
        self.0.state.borrow()
    }

    /// The playground, even while an observed cluster is shown.
    pub(crate) fn playground(&self) -> Ref<'_, Playground> {
        Ref::map(self.state(), |state| &state.playground)
    }

    /// The source of what's on screen, which is either the playground or an observed cluster.
    pub(crate) fn shown(&self) -> Ref<'_, dyn ViewSource> {
        Ref::map(self.state(), AppState::shown)
    }

    pub(crate) fn exportable(&self) -> Ref<'_, dyn Exportable> {
        Ref::map(self.state(), AppState::exported)
    }

    pub(crate) fn observed(&self) -> Option<ObservedCluster> {
        self.state().observed()
    }

    pub(crate) fn view(&self) -> View {
        self.shown().view()
    }

    pub(crate) fn now(&self) -> Time {
        self.shown().now()
    }

    /// Downloads the observed trace as a file.
    pub(crate) fn save_recording(&self) {
        let name = format!("{}.trace", self.exportable().title().replace([' ', '/'], "-"));
        if let Some(observation) = self.state().observation() {
            download(&name, observation.text());
        }
    }

    /// The animated parts of the view. In a class, the participant's own client appears as "you."
    pub(crate) fn traffic(&self) -> Traffic {
        let mut traffic = self.shown().traffic();
        let Some(own_client) = self.state().own_client() else { return traffic };

        for message in &mut traffic.messages {
            for endpoint in [&mut message.from, &mut message.to] {
                if *endpoint == MessageEnd::Named(own_client) {
                    *endpoint = MessageEnd::You;
                }
            }
        }
        traffic
    }
}
