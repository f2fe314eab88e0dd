//! Asks the user to confirm an event that could harm HTTP clients, either by rolling back writes
//! that were already acknowledged or by changing a live store.

use kvorum_course::demonstrations::{Move, destination};
use kvorum_playground::{Input, demonstrations};
use kvorum_practice::Watch;
use kvorum_raft::store::Key;
use kvorum_script::{Command, parse_script};
use kvorum_sim::cluster::Action;

use crate::model::features::blackboard::state::BoardEvent;
use crate::model::features::editor::EditorEvent;
use crate::model::features::practice::state::PracticeEvent;
use crate::model::guide::request::{GuideRequest, WalkthroughRequest};
use crate::model::keys::Shortcut;
use crate::model::layout::panels::Dialog;
use crate::model::run::origin::RunSource;
use crate::model::{AppState, Effect, Event};

/// What [`Dialog::Confirmation`] asks the user to agree to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Confirmation {
    /// Rolling back this many acknowledged writes. `replaces_cluster` is true if the whole cluster
    /// would be replaced, rather than just the current branch.
    Writes { writes: u64, replaces_cluster: bool },
    /// Replacing a live store's cluster with *Start over*, or undoing that. There's no count,
    /// because clients keep writing while the dialog is open.
    Store { is_undo: bool, has_folder: bool },
    /// An action that would leave a live store without a majority.
    Majority,
    /// Deleting a key from a live store, or this tab's first change to one.
    Change,
    /// The same for a live etcd cluster.
    EtcdChange,
}

impl AppState {
    /// What the confirmation dialog is asking, if it's open. HTTP requests to this tab wait until
    /// the user decides, so the number of writes in the dialog stays accurate.
    pub(crate) fn pending_confirmation(&self) -> Option<Confirmation> {
        if !self.is_confirmation_open() {
            return None;
        }

        match self.unconfirmed_event.as_ref()? {
            Event::Input(input) | Event::Try(input) if self.server.is_store() => {
                Some(self.open_store_confirmation(input))
            }
            event => self.risk_of(event),
        }
    }

    /// The keys that will be deleted if the user confirms.
    pub(crate) fn keys_to_delete(&self) -> Vec<Key> {
        let Some(Event::Input(input) | Event::Try(input)) = &self.unconfirmed_event else {
            return Vec::new();
        };
        let actions = if self.shows_live_etcd() {
            self.etcd_actions(input)
        } else {
            self.playground.actions_of(input).unwrap_or_default()
        };
        actions.iter().flat_map(deleted_keys).cloned().collect()
    }

    /// Whether the confirmation dialog is open.
    pub(crate) fn is_confirmation_open(&self) -> bool {
        self.panels.dialog == Some(Dialog::Confirmation)
    }

    /// If the dialog is asking about a key of the presenter's remote, returns that key's request.
    /// Pressing the same key again confirms it.
    pub(crate) fn unconfirmed_remote_key(&self) -> Option<GuideRequest> {
        if !self.is_confirmation_open() {
            return None;
        }

        let is_forward = match self.unconfirmed_event.as_ref()? {
            Event::Guide(GuideRequest::TurnToPart(position)) => self.is_ahead_in_plan(*position),
            Event::Story(story_move) => *story_move == Move::Next,
            _ => return None,
        };
        Some(if is_forward { GuideRequest::Next } else { GuideRequest::Back })
    }

    /// Closes the confirmation dialog if it's open, and returns the event that it was asking about.
    pub(in crate::model) fn close_confirmation(&mut self) -> Option<Event> {
        if !self.is_confirmation_open() {
            return None;
        }

        self.panels.dialog = None;
        self.unconfirmed_event.take()
    }

    /// Returns the event if it's harmless. Otherwise, opens the confirmation dialog and holds the
    /// event until [`Event::Confirmed`] arrives.
    #[inline(never)]
    pub(in crate::model) fn require_confirmation(&mut self, event: Event) -> Option<Event> {
        let is_harmless =
            matches!(self.risk_of(&event), None | Some(Confirmation::Writes { writes: 0, .. }));
        if is_harmless {
            return Some(event);
        }

        // If the cluster is free to run, finish the requests in progress so that the dialog counts
        // their writes too.
        if self.can_hand_over_run() {
            self.finish_requests();
        }

        self.unconfirmed_event = Some(event);
        self.panels.open(Dialog::Confirmation);
        self.emit(Effect::Render);
        None
    }

    /// Closes the confirmation dialog and does what the user agreed to.
    #[inline(never)]
    pub(in crate::model) fn confirm(&mut self) {
        let confirmation = self.pending_confirmation();
        let held_event = self.close_confirmation();

        if let Some(Confirmation::Store { is_undo, .. }) = confirmation {
            self.replace_store(is_undo);
        } else if let Some(event) = held_event {
            self.consent_to_store_changes();
            self.consent_to_etcd_changes();
            self.dispatch(event.postponed());
        }
    }

    /// Works out how `event` could harm HTTP clients, if it could at all.
    fn risk_of(&self, event: &Event) -> Option<Confirmation> {
        if self.server.shows_store() {
            return self.risk_to_store(event);
        }

        if self.shows_live_etcd() {
            let (Event::Input(input) | Event::Try(input)) = event else { return None };
            return self.etcd_confirmation(input);
        }

        // In lessons and shared runs, the clients are part of the recording, so no real client
        // depends on their writes.
        if self.activity.is_course() || self.is_only_visiting() {
            return None;
        }
        if self.opens_another_run(event) {
            return Some(self.loss_of_all_writes());
        }

        // A recording only covers the cluster, and other events go to that recording.
        if self.observation().is_some() { None } else { self.risk_to_writes(event) }
    }

    /// Whether `event` replaces the cluster with a file, a link, a lesson, a program, or the like.
    fn opens_another_run(&self, event: &Event) -> bool {
        // Editing and testing a program replaces its run all the time.
        let has_program = self.playground.program().is_some();
        if has_program && self.is_editor_open() {
            return false;
        }

        match event {
            Event::Input(input) | Event::Try(input) => match input {
                Input::Open(_) | Input::Restart { .. } => true,
                Input::Program(_) => !has_program,
                _ => false,
            },
            Event::Open(opening) => !matches!(opening.source, RunSource::Tab(_)),
            Event::Guide(request) => self.guide_replaces_run(request),
            Event::Demonstrate(demonstration) => self.needs_new_cluster(*demonstration),
            Event::Practice(PracticeEvent::Watch) => {
                matches!(self.practice.watch(), Some(Watch::Run { .. }))
            }
            Event::Key(Shortcut::Counterexample(_))
            | Event::Board(BoardEvent::LoadIntoCluster | BoardEvent::StartWalkthrough(_))
            | Event::Editor(EditorEvent::Preview(..)) => true,
            _ => false,
        }
    }

    /// Whether `request` starts a guide on a new cluster. Resuming one after a reload doesn't count.
    fn guide_replaces_run(&self, request: &GuideRequest) -> bool {
        use WalkthroughRequest::{RecordAfter, RecordNew, Share};

        match request {
            GuideRequest::Tour => self.playground.view().summary.leader.is_some(),
            GuideRequest::BeginPart(position) | GuideRequest::TurnToPart(position) => {
                position.get().is_some_and(|part| part.id.is_some())
            }
            GuideRequest::Walkthrough(RecordNew | RecordAfter(..) | Share(_))
            | GuideRequest::FindCounterexample(_) => true,
            request => request.opens_guide(),
        }
    }

    /// Checks whether `event` would replace the live store's cluster, or change it in a way that
    /// the user has to agree to.
    fn risk_to_store(&self, event: &Event) -> Option<Confirmation> {
        let has_folder = self.server.has_folder();
        match event {
            Event::Key(Shortcut::StartOver) => {
                Some(Confirmation::Store { is_undo: false, has_folder })
            }
            Event::Key(Shortcut::Undo) if self.server.has_previous_cluster() => {
                Some(Confirmation::Store { is_undo: true, has_folder })
            }
            Event::Input(input) | Event::Try(input) => self.store_confirmation(input),
            _ => None,
        }
    }

    /// Counts the acknowledged writes that `event` would roll back in this tab's cluster. Returns
    /// `None` for the kinds of event that never roll anything back.
    fn risk_to_writes(&self, event: &Event) -> Option<Confirmation> {
        let playground = &self.playground;
        let writes = match event {
            Event::Input(Input::Console(script)) | Event::Try(Input::Console(script))
                if starts_cluster(script) =>
            {
                return Some(self.loss_of_all_writes());
            }
            Event::Input(input) | Event::Try(input) => playground.writes_taken_back(input),
            // Like any action, these leave the future behind if the user has rewound.
            Event::Key(
                Shortcut::AddNode
                | Shortcut::AddClient
                | Shortcut::ByHand
                | Shortcut::CompareRule(_),
            ) => playground.writes_taken_back(&Input::Fork),
            Event::Key(Shortcut::Undo) if !self.has_started_over() => {
                playground.writes_taken_back(&Input::Undo)
            }
            Event::Demonstrate(demonstration) => {
                demonstrations::writes_taken_back(playground, *demonstration)
            }
            Event::Story(story_move) => {
                playground.writes_lost_at(destination(playground, *story_move)?)
            }
            Event::Key(Shortcut::Undo | Shortcut::StartOver | Shortcut::Back)
            | Event::NewCluster(..) => return Some(self.loss_of_all_writes()),
            _ => return None,
        };
        Some(Confirmation::Writes { writes, replaces_cluster: false })
    }

    /// The question to ask before switching to another cluster.
    fn loss_of_all_writes(&self) -> Confirmation {
        Confirmation::Writes { writes: self.playground.writes(), replaces_cluster: true }
    }
}

/// The keys that an action deletes if it succeeds.
pub(in crate::model) fn deleted_keys(action: &Action) -> impl Iterator<Item = &Key> {
    let command = match action {
        Action::Request { operation, .. } => operation.command(),
        _ => None,
    };
    let changes = command.into_iter().flat_map(|command| command.changes());
    changes.filter(|(_, value)| value.is_none()).map(|(key, _)| key)
}

/// Whether a script has a command that starts a new cluster.
fn starts_cluster(script: &str) -> bool {
    let Ok(commands) = parse_script(script) else { return false };
    commands.iter().any(|(_, command)| matches!(command, Command::Cluster(..) | Command::Logs(_)))
}
