//! Queues the events that arrive too early to be handled.
//!
//! An event may have to wait for the deferred module, for the JavaScript engine, or for a run
//! that's still loading. Once an event is waiting, every later event that concerns the run queues
//! behind it, so the user's actions stay in order.
//!
//! While a run is loading, the app shows a placeholder. That's the case if the origin is `Lookup`
//! or `Loading`, or if the server hasn't decided who runs its cluster. If the user reloads in the
//! meantime, the actions in the queue are repeated afterward.

use kvorum_playground::Input;
use kvorum_script::{Command, parse_script};
use kvorum_sim::cluster::Action;

use crate::model::features::blackboard::state::BoardEvent;
use crate::model::features::editor::EditorEvent;
use crate::model::features::observed::ObservedEvent;
use crate::model::features::practice::state::PracticeEvent;
use crate::model::guide::request::{GuideRequest, WalkthroughRequest};
use crate::model::keys::Shortcut;
use crate::model::layout::main_view::MainViewMessage;
use crate::model::run::origin::RunSource;
use crate::model::startup::StorageKey;
use crate::model::{AppState, Effect, Event};

/// Separates actions in storage. A newline wouldn't work, because a script can have several lines.
const SEPARATOR: char = '\0';

/// Represents [`Shortcut::AddNode`] in storage. It can't be stored as an action, because the new
/// node's ID isn't known until the run has loaded.
const ADD_NODE: &str = "+";

impl Event {
    /// Whether this event acts on the run or replaces it. Such events have to stay in order and
    /// wait for the real run, or they'd be applied to its placeholder.
    pub(in crate::model) fn concerns_run(&self) -> bool {
        match self {
            // Canceling has to work while the run is still loading.
            Self::Input(input) | Self::Try(input) => !matches!(input, Input::GiveUp),
            Self::Key(shortcut) => matches!(
                shortcut,
                Shortcut::AddNode
                    | Shortcut::AddClient
                    | Shortcut::StartOver
                    | Shortcut::Paper
                    | Shortcut::ByHand
                    | Shortcut::Undo
                    | Shortcut::Back
                    | Shortcut::Pin
                    | Shortcut::Counterexample(_)
                    | Shortcut::CompareRule(_)
            ),
            Self::Guide(GuideRequest::Walkthrough(request)) => {
                !matches!(request, WalkthroughRequest::Edit(_))
            }
            Self::Guide(request) => request.begins_run(),
            Self::Board(event) => {
                matches!(event, BoardEvent::LoadIntoCluster | BoardEvent::StartWalkthrough(_))
            }
            // The tab's own run is what the other events are waiting for.
            Self::Open(opening) => !matches!(opening.source, RunSource::Tab(_)),
            Self::Link(_)
            | Self::Practice(PracticeEvent::Watch)
            | Self::Why(..)
            | Self::ShortWhy(..)
            | Self::Demonstrate(_)
            | Self::Story(_)
            | Self::NewCluster(..)
            | Self::Editor(EditorEvent::Preview(..)) => true,
            Self::Observed(event) => matches!(event, ObservedEvent::Recording(_)),
            _ => false,
        }
    }
}

impl AppState {
    /// Whether anything that the user asked for is still in the queue.
    pub(crate) fn has_pending_user_events(&self) -> bool {
        self.pending_events.iter().any(|event| !matches!(event, Event::Background(_)))
    }

    /// Handles an event now if possible, and otherwise adds it to the queue.
    pub(in crate::model) fn handle_or_queue(&mut self, event: Event) {
        if self.has_deferred {
            self.load_engine_if_needed(&event);
        }

        let would_overtake = event.concerns_run() && !self.pending_events.is_empty();
        if !would_overtake && !self.must_wait(&event) {
            return self.handle(event);
        }

        if event.always_needs_render() {
            self.emit(Effect::Render);
        }
        self.emit(Effect::LoadDeferred { is_awaited: true });

        // The tab's own run has to go first, because the other events are waiting for it.
        let opens_tab_run =
            matches!(&event, Event::Open(opening) if matches!(opening.source, RunSource::Tab(_)));
        let index = if opens_tab_run { 0 } else { self.pending_events.len() };
        self.pending_events.insert(index, event);
    }

    /// Handles the first event in the queue if it's ready. Returns whether it did.
    pub(in crate::model) fn handle_next_pending(&mut self) -> bool {
        let Some(first) = self.pending_events.first() else { return false };
        if self.must_wait(first) {
            return false;
        }

        let event = self.pending_events.remove(0);
        self.handle(event.postponed());
        if self.pending_events.is_empty() {
            self.clear_unsaved_actions();
        }
        true
    }

    /// Whether `event` needs something that hasn't loaded yet: the deferred module, the run, or the
    /// JavaScript engine.
    fn must_wait(&self, event: &Event) -> bool {
        if !self.has_deferred {
            return self.needs_deferred(event);
        }

        // There's no point in waiting for a run that the user is about to replace.
        if matches!(event, Event::Key(Shortcut::StartOver)) && self.can_cancel_loading() {
            return false;
        }

        let waits_for_run = event.concerns_run() && self.is_loading();
        waits_for_run || self.must_wait_for_engine(event)
    }

    /// Whether handling `event` would call code in the deferred module.
    fn needs_deferred(&self, event: &Event) -> bool {
        use Input::{
            Act, Bisect, Branch, Compare, Console, Fork, Mirror, Next, Open, Pin, Previous, Return,
            Seek, SeekEnd, StepBack, Together, Undo, Why,
        };

        match event {
            Event::Input(input) | Event::Try(input) | Event::Background(input) => match input {
                Bisect(_) | Compare(_) | Console(_) | Mirror(_) | Open(_) | Undo | Why(_) => true,
                // Time travel needs the code that copies a whole cluster.
                Branch(_) | Fork | Next(_) | Pin(true) | Previous(_) | Return(_) | Seek(_)
                | SeekEnd | StepBack => true,
                // An action in the past starts a new branch.
                Act(_) | Together(_) => self.shown().now() < self.shown().end(),
                _ => false,
            },
            Event::Key(Shortcut::AddNode) => false,
            Event::Board(_) | Event::Practice(_) => true,
            Event::Guide(GuideRequest::Tour) => self.playground.before_last_action().is_some(),
            // Finishing the tour starts the first lesson.
            Event::Guide(GuideRequest::Next) => self.activity.is_last_tour_step(),
            Event::MainView(MainViewMessage::Open(popup)) => popup.is_some(),
            event => event.concerns_run(),
        }
    }

    /// Handles the end of the deferred module's download. If it failed, the events that need the
    /// module are dropped, and the user can try them again.
    pub(in crate::model) fn on_deferred(&mut self, is_loaded: bool) {
        if is_loaded {
            return self.on_deferred_loaded();
        }

        let mut pending = std::mem::take(&mut self.pending_events);
        pending.retain(|event| !self.needs_deferred(event));
        self.pending_events = pending;

        self.show_problem(
            "Part of the app failed to load. The cluster is still running, and you can try again.",
        );
    }

    /// Starts the features that were waiting for the deferred module, which has now loaded.
    fn on_deferred_loaded(&mut self) {
        if self.has_deferred {
            return;
        }

        self.has_deferred = true;
        self.open_storage(None);
        self.resume_windows();

        // Resubmit the queued events, since only now can we tell which need the JavaScript engine.
        for event in std::mem::take(&mut self.pending_events) {
            self.handle_or_queue(event);
        }
        self.clear_unsaved_actions();
    }

    /// Stores the actions that aren't in any saved run yet, in case the tab is about to close.
    pub(in crate::model) fn store_unsaved_actions(&mut self) {
        let text = if self.has_deferred {
            self.serialize_pending_actions()
        } else {
            // Nothing can be saved without the deferred module. Store an empty string instead, so
            // that the next visit can tell the user that their changes were lost.
            let has_acted = self.playground.before_last_action().is_some();
            let has_changes = has_acted || self.pending_events.iter().any(is_action);
            has_changes.then(String::new)
        };

        if text.is_some() {
            self.saving.has_stored_unsaved_actions = true;
            self.store(StorageKey::Unsaved, text);
        }
    }

    /// Serializes the queued actions as script commands. Returns `None` if there aren't any.
    fn serialize_pending_actions(&self) -> Option<String> {
        let mut commands = Vec::new();
        for event in &self.pending_events {
            match event {
                Event::Key(Shortcut::AddNode) => commands.push(ADD_NODE.to_string()),
                Event::Input(input) | Event::Try(input) => match input {
                    Input::Act(action) => commands.push(action.to_string()),
                    Input::Together(actions) => {
                        commands.extend(actions.iter().map(Action::to_string))
                    }
                    Input::Console(text) => commands.push(text.clone()),
                    _ => {}
                },
                _ => {}
            }
        }
        (!commands.is_empty()).then(|| commands.join(&SEPARATOR.to_string()))
    }

    /// Removes the unsaved actions from storage once they've been handled. This matters if the tab
    /// was only hidden, because a later reload would otherwise apply them a second time.
    fn clear_unsaved_actions(&mut self) {
        if self.has_deferred && self.saving.has_stored_unsaved_actions {
            self.saving.has_stored_unsaved_actions = false;
            self.store(StorageKey::Unsaved, None);
        }
    }

    /// Repeats the actions that were still queued when the user reloaded. If they can't be
    /// recovered, tells the user that they were lost.
    pub(in crate::model) fn recover_unsaved_actions(&mut self) {
        let Some(text) = self.startup.stored(StorageKey::Unsaved).map(String::from) else { return };
        self.store(StorageKey::Unsaved, None);
        if !self.startup.is_reload {
            return;
        }

        // An empty string means that there were changes, but they couldn't be serialized.
        let can_recover = !text.is_empty() && self.has_deferred;
        if can_recover {
            self.repeat_actions(&text);
        } else {
            self.show_problem(
                "Your changes from before the reload weren't saved because the app was still \
                 loading.",
            );
        }
    }

    /// Resubmits the actions that [`AppState::serialize_pending_actions`] serialized.
    fn repeat_actions(&mut self, text: &str) {
        for command in text.split(SEPARATOR) {
            self.handle_or_queue(parse_stored_action(command));
        }
    }
}

/// Turns a stored command back into an event. Anything other than a single action is run in the
/// console.
fn parse_stored_action(command: &str) -> Event {
    if command == ADD_NODE {
        return Event::Key(Shortcut::AddNode);
    }

    match parse_script(command).as_deref() {
        Ok([(_, Command::Act { action, .. })]) => Event::Input(Input::Act(action.clone())),
        _ => Event::Input(Input::Console(command.to_string())),
    }
}

/// Whether an event can affect the cluster itself, as opposed to just its playback.
fn is_action(event: &Event) -> bool {
    match event {
        Event::Input(input) | Event::Try(input) => super::inputs::is_action(input),
        Event::Key(Shortcut::AddNode) => true,
        _ => false,
    }
}
