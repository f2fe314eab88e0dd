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
use crate::model::notice::Notice;
use crate::model::run::observed::ObservedCluster;
use crate::model::{AppState, Effect, Event};
use crate::rc_by_pointer::RcByPointer;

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
    effects: RefCell<VecDeque<Effect>>,
    /// Carries an effect out. It is taken while it does, so that the effects of its own events
    /// queue up.
    perform: RefCell<Option<Callback<Effect>>>,
}

impl Session {
    pub(crate) fn new(state: AppState) -> Self {
        let (effects, perform) = (RefCell::default(), RefCell::default());
        Self(RcByPointer::new(Shared { state: state.into(), effects, perform }))
    }

    /// Sets who carries the effects out, including those that have come so far.
    pub(crate) fn attach(&self, perform: Option<Callback<Effect>>) {
        self.0.perform.replace(perform);
        self.perform_effects();
    }

    pub(crate) fn send(&self, event: impl Into<Event>) {
        // Only `Event::Try` is refused.
        let _ = self.update(event.into());
    }

    /// Applies a user's input for a form. A refused input changes nothing, and fails with a
    /// sentence for the user. If the input has to wait, this succeeds, and a notice shows a later
    /// refusal.
    pub(crate) fn apply(&self, input: Input) -> Result<(), String> {
        self.update(Event::Try(input))
    }

    fn update(&self, event: Event) -> Result<(), String> {
        let Ok(mut state) = self.0.state.try_borrow_mut() else {
            // The sender is still reading the state.
            let session = self.clone();
            spawn_local(async move { session.send(event.postponed()) });
            return Ok(());
        };
        let mut result = Ok(());
        let (effects, is_active) = state.update_and_detect_activity(event);
        for effect in effects {
            match effect {
                Effect::Refused(why) => result = Err(why),
                effect => self.0.effects.borrow_mut().push_back(effect),
            }
        }
        drop(state);
        if is_active {
            idle_loop::wake();
        }
        self.perform_effects();
        result
    }

    fn perform_effects(&self) {
        let Some(perform) = self.0.perform.take() else { return };
        // The closure ends its borrow before an effect adds others.
        let next = || self.0.effects.borrow_mut().pop_front();
        while let Some(effect) = next() {
            perform.emit(effect);
        }
        self.0.perform.replace(Some(perform));
    }

    /// A callback that sends its argument. It equals only itself, so a component that gets a new
    /// one renders again.
    pub(crate) fn sender<T: Into<Event> + 'static>(&self) -> Callback<T> {
        let session = self.clone();
        Callback::from(move |event: T| session.send(event))
    }

    pub(crate) fn on_click<T: Into<Event> + Clone + 'static>(
        &self,
        event: T,
    ) -> Callback<MouseEvent> {
        let session = self.clone();
        Callback::from(move |_| session.send(event.clone()))
    }

    pub(crate) fn show_problem(&self, text: impl Into<String>) {
        self.send(Notice::problem(text));
    }

    /// Shows an error as a sentence.
    pub(crate) fn show_error(&self, error: &dyn Display) {
        self.show_problem(sentence(&error.to_string()));
    }

    pub(crate) fn forget_notice(&self) {
        self.send(Event::Notice(None));
    }

    pub(crate) fn state(&self) -> Ref<'_, AppState> {
        self.0.state.borrow()
    }

    /// The playground, even while an observed cluster is shown.
    pub(crate) fn playground(&self) -> Ref<'_, Playground> {
        Ref::map(self.state(), |state| &state.playground)
    }

    pub(crate) fn shown(&self) -> Ref<'_, dyn ViewSource> {
        Ref::map(self.state(), AppState::shown)
    }

    pub(crate) fn exported(&self) -> Ref<'_, dyn Exportable> {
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
        let name = format!("{}.trace", self.exported().title().replace([' ', '/'], "-"));
        if let Some(observation) = self.state().observation() {
            download(&name, observation.text());
        }
    }

    /// The animated parts of the view. For a participant of a class, their own client appears as
    /// "you".
    pub(crate) fn traffic(&self) -> Traffic {
        let mut traffic = self.shown().traffic();
        if let Some(own) = self.state().own_client() {
            for message in &mut traffic.messages {
                for end in [&mut message.view.from, &mut message.view.to] {
                    if *end == MessageEnd::Named(own) {
                        *end = MessageEnd::You;
                    }
                }
            }
        }
        traffic
    }
}
