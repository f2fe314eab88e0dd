//! The events that come too early: before the deferred module, before the JavaScript engine, or
//! while the page shows a placeholder for the run that is still loading. They wait in one queue,
//! and whatever concerns the run queues behind them.
//!
//! The run is a placeholder while the origin is `Lookup` or `Loading`, or the hub's player is
//! undecided. A reload repeats the actions among the waiting events.

use kvorum_playground::Input;
use kvorum_script::{Command, parse_script};
use kvorum_sim::cluster::Action;

use crate::features::blackboard::state::BoardEvent;
use crate::features::practice::state::PracticeEvent;
use crate::model::editor::EditorEvent;
use crate::model::guide::request::{GuideRequest, WalkthroughRequest};
use crate::model::keys::Shortcut;
use crate::model::layout::main_view::MainViewMessage;
use crate::model::run::observed::ObservedEvent;
use crate::model::run::origin::RunSource;
use crate::model::startup::StorageKey;
use crate::model::{AppState, Effect, Event};

/// Separates the stored actions, which may be scripts of several lines.
const SEPARATOR: char = '\0';

/// A placeholder for [`Shortcut::AddNode`], whose node is known only once the run is there.
const ADD_NODE: &str = "+";

impl Event {
    /// Whether the user means the run that is shown once everything has loaded.
    pub(in crate::model) fn concerns_run(&self) -> bool {
        match self {
            Self::Input(input) | Self::Try(input) => !matches!(input, Input::GiveUp),
            Self::Key(shortcut) => matches!(
                shortcut,
                Shortcut::AddNode
                    | Shortcut::StartOver
                    | Shortcut::Paper
                    | Shortcut::ByHand
                    | Shortcut::Undo
                    | Shortcut::Back
                    | Shortcut::Pin
                    | Shortcut::Counterexample(_)
            ),
            Self::Guide(GuideRequest::Talk(request)) => {
                !matches!(request, WalkthroughRequest::Edit(_))
            }
            Self::Guide(request) => request.begins_run(),
            Self::Board(event) => {
                matches!(event, BoardEvent::LoadIntoCluster | BoardEvent::StartWalkthrough(_))
            }
            Self::Open(opening) => !matches!(opening.source, RunSource::Tab(_)),
            Self::Link(_)
            | Self::Practice(PracticeEvent::Watch)
            | Self::Why(..)
            | Self::ShortWhy(..)
            | Self::Demonstrate(_)
            | Self::Editor(EditorEvent::Preview(..)) => true,
            Self::Observed(event) => matches!(event, ObservedEvent::Recording(_)),
            _ => false,
        }
    }
}

impl AppState {
    /// Whether something that the user has asked for is waiting.
    pub(crate) fn is_waiting(&self) -> bool {
        self.waiting.iter().any(|event| !matches!(event, Event::Background(_)))
    }

    /// Handles an event now, or queues it.
    pub(in crate::model) fn handle_or_queue(&mut self, event: Event) {
        if self.has_deferred {
            self.ask_for_engine(&event);
        }
        let is_in_line = event.concerns_run() && !self.waiting.is_empty();
        if !is_in_line && !self.must_wait(&event) {
            return self.handle(event);
        }
        if event.is_visible() {
            self.emit(Effect::Render);
        }
        self.emit(Effect::LoadDeferred { is_awaited: true });
        // The tab's own run goes before the events that wait for it.
        let is_awaited = matches!(event, Event::Open(_)) && !event.concerns_run();
        self.waiting.insert(if is_awaited { 0 } else { self.waiting.len() }, event);
    }

    /// Handles the first waiting event if its time has come. Returns whether it did.
    pub(in crate::model) fn release_next(&mut self) -> bool {
        if self.waiting.first().is_none_or(|first| self.must_wait(first)) {
            return false;
        }
        let event = self.waiting.remove(0);
        self.handle(event.postponed());
        if self.waiting.is_empty() {
            self.forget_unsaved();
        }
        true
    }

    fn must_wait(&self, event: &Event) -> bool {
        if !self.has_deferred {
            return self.needs_deferred(event);
        }
        if matches!(event, Event::Key(Shortcut::StartOver)) && self.can_give_loading_up() {
            return false;
        }
        event.concerns_run() && self.is_loading() || self.needs_engine(event)
    }

    fn needs_deferred(&self, event: &Event) -> bool {
        use Input::{
            Act, Bisect, Branch, Compare, Console, Fork, Mirror, Next, Open, Pin, Previous, Return,
            Seek, SeekEnd, StepBack, Together, Undo, Why,
        };
        match event {
            Event::Input(input) | Event::Try(input) | Event::Background(input) => match input {
                Bisect(_) | Compare(_) | Console(_) | Mirror(_) | Open(_) | Undo | Why(_) => true,
                // Time travel copies the whole cluster.
                Branch(_) | Fork | Next(_) | Pin(true) | Previous(_) | Return(_) | Seek(_)
                | SeekEnd | StepBack => true,
                // An action in the past starts a new branch.
                Act(_) | Together(_) => self.shown().now() < self.shown().end(),
                _ => false,
            },
            Event::Key(Shortcut::AddNode) => false,
            Event::Board(_) | Event::Practice(_) => true,
            Event::Guide(GuideRequest::Tour) => self.playground.before_last_action().is_some(),
            // The first lesson follows the tour.
            Event::Guide(GuideRequest::Next) => self.activity.ends_tour(),
            Event::MainView(MainViewMessage::Open(popup)) => popup.is_some(),
            event => event.concerns_run(),
        }
    }

    /// After a failure, the events that need the deferred module are dropped, and the user can
    /// repeat them.
    pub(in crate::model) fn on_deferred(&mut self, is_loaded: bool) {
        if is_loaded {
            return self.take_deferred();
        }
        let mut waiting = std::mem::take(&mut self.waiting);
        waiting.retain(|event| !self.needs_deferred(event));
        self.waiting = waiting;
        self.show_problem(
            "Part of the app failed to load. The cluster is still running, and you can try again.",
        );
    }

    #[inline(never)]
    fn take_deferred(&mut self) {
        if self.has_deferred {
            return;
        }
        self.has_deferred = true;
        self.open_storage(None);
        self.resume_windows();
        // Now it can be seen which of them need the engine.
        for event in std::mem::take(&mut self.waiting) {
            self.handle_or_queue(event);
        }
        self.forget_unsaved();
    }

    /// Writes down the actions that no saved run has, since the page may be about to end. Without
    /// the deferred module no run can be saved, and the empty text says that something is lost.
    pub(in crate::model) fn note_unsaved(&mut self) {
        let text = if self.has_deferred {
            self.waiting_actions()
        } else {
            let has_acted = self.playground.before_last_action().is_some();
            (has_acted || self.waiting.iter().any(is_action)).then(String::new)
        };
        if text.is_some() {
            self.saving.has_noted_unsaved = true;
            self.store(StorageKey::Unsaved, text);
        }
    }

    #[inline(never)]
    fn waiting_actions(&self) -> Option<String> {
        let mut lines = Vec::new();
        for event in &self.waiting {
            match event {
                Event::Key(Shortcut::AddNode) => lines.push(ADD_NODE.to_string()),
                Event::Input(input) | Event::Try(input) => match input {
                    Input::Act(action) => lines.push(action.to_string()),
                    Input::Together(all) => lines.extend(all.iter().map(Action::to_string)),
                    Input::Console(text) => lines.push(text.clone()),
                    _ => {}
                },
                _ => {}
            }
        }
        (!lines.is_empty()).then(|| lines.join(&SEPARATOR.to_string()))
    }

    /// The page was only hidden, and has caught up.
    fn forget_unsaved(&mut self) {
        if self.has_deferred && self.saving.has_noted_unsaved {
            self.saving.has_noted_unsaved = false;
            self.store(StorageKey::Unsaved, None);
        }
    }

    /// Repeats the actions that still waited when the page was reloaded, or says that some are
    /// lost.
    pub(in crate::model) fn recall_unsaved(&mut self) {
        let Some(text) = self.visit.stored(StorageKey::Unsaved).map(String::from) else { return };
        self.store(StorageKey::Unsaved, None);
        if !self.visit.is_reload {
            return;
        }
        if text.is_empty() || !self.has_deferred {
            self.show_problem(
                "Your changes from before the reload weren't saved because the app was still \
                 loading.",
            );
        } else {
            self.repeat_actions(&text);
        }
    }

    #[inline(never)]
    fn repeat_actions(&mut self, text: &str) {
        for line in text.split(SEPARATOR) {
            self.handle_or_queue(match parse_script(line).as_deref() {
                _ if line == ADD_NODE => Event::Key(Shortcut::AddNode),
                Ok([(_, Command::Act { action, .. })]) => Event::Input(Input::Act(action.clone())),
                _ => Event::Input(Input::Console(line.to_string())),
            });
        }
    }
}

fn is_action(event: &Event) -> bool {
    match event {
        Event::Input(input) | Event::Try(input) => super::inputs::is_action(input),
        event => matches!(event, Event::Key(Shortcut::AddNode)),
    }
}
