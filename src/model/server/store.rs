//! Shows a store, which is a server that runs the cluster itself.
//!
//! The app follows the store's run and forwards the user's actions to it. If the user opens another
//! run or experiments on a copy, the app *detaches* from the store (the protocol calls this
//! stepping aside) and runs on its own.

mod consent;
mod copies;

use std::rc::Rc;

use kvorum_determinism::time::RealTime;
use kvorum_playground::{Input, Problem, RunId};
use kvorum_render::format::sentences::sentence;
use kvorum_server_protocol::{
    Follower, FromFollower, FromPage, Replacement, StoreLocation, ToFollower,
};
use kvorum_sim::cluster::Action;

use super::{RunOwner, ServerSession};
use crate::model::event::Visibility;
use crate::model::guide::request::GuideRequest;
use crate::model::notice::{Expiry, Notice};
use crate::model::run::inputs::is_action;
use crate::model::run::origin::RunSource;
use crate::model::startup::Role;
use crate::model::{AppState, Effect, Event};

/// How long the user's actions wait for the store's run.
const RUN_TIMEOUT_MS: f64 = 30_000.0;

/// How long to wait for the server to acknowledge an action before requesting the whole run again.
const ACTION_TIMEOUT_MS: f64 = 30_000.0;

/// Limits how often a tab that can't keep up downloads the whole run.
const WHOLE_RUN_BYTES_PER_MS: f64 = 3_000.0;

const NO_SERVER_ERROR: &str = "Nothing was changed because the Kvorum server didn't respond.";
const UNACKNOWLEDGED_ERROR: &str =
    "The Kvorum server didn't respond. Your last action may or may not have taken effect.";
const RETURNED_NOTICE: &str =
    "The Kvorum server is back. Check whether your last action took effect.";

pub(super) struct Store {
    location: Rc<StoreLocation>,
    state: FollowState,
    /// The ID of the local run, as long as it has exactly the same actions as the store's.
    mirrored_run: Option<RunId>,
    rendered_status: Option<StoreStatus>,
    /// Whether *Undo* can bring back the cluster that *Start over* replaced.
    has_previous: bool,
    /// The earliest time at which the app may download the whole run again to catch up.
    next_whole_run_at_ms: f64,
    /// When to give up waiting for the server to acknowledge the pending actions.
    action_deadline_ms: f64,
    /// The actions that the store needed to regain its majority when the user last made a copy.
    repairs: Vec<Action>,
    /// The ID of the run that the user has turned into a copy of the store's.
    copied_run: Option<RunId>,
    /// Whether the user has agreed that this tab changes the store.
    has_consent: bool,
}

impl Store {
    fn new(location: StoreLocation) -> Self {
        Self {
            location: location.into(),
            state: FollowState::Detached,
            mirrored_run: None,
            rendered_status: None,
            has_previous: false,
            next_whole_run_at_ms: 0.0,
            action_deadline_ms: 0.0,
            repairs: Vec::new(),
            copied_run: None,
            has_consent: false,
        }
    }
}

enum FollowState {
    /// The app has requested the store's run and is waiting for it to arrive.
    Requested {
        deadline_ms: f64,
        /// Whether to start playing once the run has opened.
        autoplay: bool,
    },
    /// The run has arrived and is being opened.
    Opening {
        /// The server's number for the run.
        server_run: u64,
        /// The playground's ID for the run, or `None` while it's waiting for an engine to load.
        local_run: Option<RunId>,
    },
    Following(Box<Follower>),
    /// The app is showing a run other than the store's.
    Detached,
}

/// How the cluster on screen relates to the store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum StoreStatus {
    /// The app is showing the store's current state.
    Present,
    /// The app is still catching up, but actions go to the store.
    Behind,
    /// The user has paused or rewound and the store has moved on, so actions go to a copy.
    Past,
    Disconnected,
    /// The app is showing a copy or an unrelated run.
    Detached,
}

impl ServerSession {
    pub(crate) fn is_store(&self) -> bool {
        self.store.is_some()
    }

    /// Whether the server is a store but the app is showing a copy or an unrelated run.
    pub(crate) fn is_detached(&self) -> bool {
        matches!(self.store, Some(Store { state: FollowState::Detached, .. }))
    }

    /// Whether the app is showing a store's cluster, or is about to.
    pub(crate) fn shows_store(&self) -> bool {
        self.is_store() && !self.is_detached()
    }

    /// Whether *Undo* can bring back the store's cluster from before *Start over*.
    pub(in crate::model) fn has_previous_cluster(&self) -> bool {
        // If this tab has lost track of the store, another tab may have used *Undo* already.
        self.shows_store()
            && matches!(self.store, Some(Store { has_previous: true, .. }))
            && !self.follower().is_some_and(Follower::needs_whole_run)
    }

    /// Whether the server is a store that keeps its data on disk.
    pub(in crate::model) fn has_folder(&self) -> bool {
        self.store.as_ref().is_some_and(|store| *store.location != StoreLocation::Memory)
    }

    /// Whether the store has this run, so the browser doesn't need to save it.
    pub(in crate::model) fn stores_run(&self, run: RunId) -> bool {
        let is_store_run = self.store.as_ref().is_some_and(|store| store.mirrored_run == Some(run));
        // An in-memory store that's unreachable may have stopped and lost the run.
        is_store_run && (self.has_folder() || self.is_connected())
    }

    /// Whether the app has requested the store's run and can still expect it to arrive.
    pub(super) fn is_waiting_for_store(&self) -> bool {
        self.is_connected()
            && matches!(self.store, Some(Store { state: FollowState::Requested { .. }, .. }))
    }

    fn is_connected(&self) -> bool {
        matches!(self.run_owner, RunOwner::Store | RunOwner::ThisTab(_))
    }

    pub(super) fn follower(&self) -> Option<&Follower> {
        let FollowState::Following(follower) = &self.store.as_ref()?.state else { return None };
        Some(follower)
    }

    fn follower_mut(&mut self) -> Option<&mut Follower> {
        let FollowState::Following(follower) = &mut self.store.as_mut()?.state else { return None };
        Some(follower)
    }
}

impl AppState {
    /// Where the store keeps its data and how the cluster on screen relates to it, or `None` if the
    /// server isn't a store.
    pub(crate) fn store_status(&self) -> Option<(Rc<StoreLocation>, StoreStatus)> {
        let store = self.server.store.as_ref()?;
        let status = match &store.state {
            FollowState::Detached => StoreStatus::Detached,
            _ if !self.server.is_connected() => StoreStatus::Disconnected,
            FollowState::Following(follower) if follower.shows_past(&self.playground) => {
                StoreStatus::Past
            }
            FollowState::Following(follower) if follower.is_behind(&self.playground) => {
                StoreStatus::Behind
            }
            _ => StoreStatus::Present,
        };
        Some((Rc::clone(&store.location), status))
    }

    fn set_store_state(&mut self, state: FollowState) {
        let Some(store) = &mut self.server.store else { return };
        match state {
            FollowState::Following(_) => store.mirrored_run = Some(self.playground.run_id()),
            FollowState::Detached => store.mirrored_run = None,
            FollowState::Requested { .. } | FollowState::Opening { .. } => {}
        }

        store.state = state;
        self.emit(Effect::Render);
    }

    /// Sets up the connection once the server has identified itself as a store. This also happens
    /// after every reconnection.
    pub(super) fn join_store(&mut self, location: StoreLocation) {
        let mut store = Store::new(location);
        let previous_state = self.server.store.take().map(|previous| {
            store.copied_run = previous.copied_run;
            store.has_consent = previous.has_consent && previous.location == store.location;
            previous.state
        });
        let prefers_own_run = std::mem::take(&mut self.server.is_run_from_url)
            || self.activity.owns_run()
            || self.has_or_resumes_story();
        self.server.store = Some(store);
        self.server.run_owner = RunOwner::Store;
        self.server.was_last_host = false;

        self.close_confirmation();
        self.on_store_return();
        self.emit(Effect::Joined);
        self.announce_to_store();

        match previous_state {
            // After a reconnection, carry on as before.
            Some(FollowState::Detached) => self.detach_from_store(),
            Some(following @ FollowState::Following(_)) => self.set_store_state(following),
            _ if prefers_own_run => self.detach_from_store(),
            _ => {
                // The seed is irrelevant here.
                let autoplay = !self.startup.start_options(0).paused;
                self.request_store_run(FromFollower::Begin, autoplay);
            }
        }
    }

    /// Takes back any notice that says that the server isn't responding.
    fn on_store_return(&mut self) {
        match self.notice.as_ref().and_then(|notice| notice.expiry) {
            Some(Expiry::AcceptedAction) => self.notice = None,
            Some(Expiry::StoreReturns) => self.show_notice(Notice::info(RETURNED_NOTICE)),
            Some(Expiry::EndOfLoading | Expiry::ParticipantTime(_)) | None => {}
        }
    }

    /// Tells the store that this tab is watching, and sends its token in case it's hosting a class.
    pub(super) fn announce_to_store(&mut self) {
        if let Role::Host { token, .. } = &self.startup.role {
            self.send_to_server(FromFollower::Join { token: token.clone() });
        }
    }

    /// Stops waiting for the store to acknowledge actions, and warns the user if any were pending.
    pub(super) fn on_store_disconnect(&mut self) {
        if self.server.follower_mut().is_some_and(Follower::disconnect) {
            let text = "The connection to the server was lost. Your last action may or may not \
                have taken effect.";
            self.show_notice(Notice::problem(text).until(Expiry::StoreReturns));
        }
    }

    /// Sends a message that the store responds to with its whole run, and starts waiting for it.
    fn request_store_run(&mut self, message: FromFollower, autoplay: bool) {
        let deadline_ms = self.now_ms + RUN_TIMEOUT_MS;
        self.set_store_state(FollowState::Requested { deadline_ms, autoplay });
        self.send_to_server(message);
    }

    /// Stops following the store, so that the user's actions only affect the local run.
    fn detach_from_store(&mut self) {
        self.set_store_state(FollowState::Detached);
        self.send_to_server(FromPage::StepAside);
    }

    /// Returns to the store's cluster, including everything that clients have written in the
    /// meantime.
    pub(in crate::model) fn return_to_store(&mut self) {
        if !self.server.is_connected() {
            return self.show_notice(Notice::refusal(NO_SERVER_ERROR));
        }

        if self.activity.owns_run() {
            self.run_guide_request(GuideRequest::Leave);
        }
        self.finish_requests();
        self.previous = None;
        self.notice = None;

        self.request_store_run(FromFollower::Begin, true);
    }

    /// Returns to the store's cluster and applies the actions that will restore its majority.
    pub(in crate::model) fn repair_store(&mut self) {
        let Some(store) = &mut self.server.store else { return };
        // The button has already said what it will do to the store.
        store.has_consent = true;
        let repairs = store.repairs.clone();
        self.return_to_store();

        // The input waits until the store's run has loaded, so it never reaches the copy.
        if self.server.is_waiting_for_store() {
            self.handle_or_queue(Input::Together(repairs).into());
        }
    }

    /// Asks the store to start over with a new cluster or, if `is_undo` is set, to bring back the
    /// previous one. The user must have confirmed this already.
    pub(in crate::model) fn replace_store(&mut self, is_undo: bool) {
        if !self.server.is_connected() {
            return self.show_notice(Notice::refusal(NO_SERVER_ERROR));
        }

        let seed = self.random_seed();
        let options = self.startup.start_options(seed);
        let replacement = if is_undo {
            Replacement::Previous
        } else {
            Replacement::New { nodes: options.nodes, seed: options.seed }
        };
        self.request_store_run(FromFollower::Replace(replacement), true);
    }

    pub(super) fn on_store_message(&mut self, message: ToFollower) {
        match message {
            ToFollower::NotHost => {
                self.server.store = None;
                self.yield_to_other_tab();
            }
            ToFollower::Run { run, text, has_previous } => {
                self.open_store_run(run, &text, has_previous)
            }
            message => {
                if let ToFollower::Acted(result) = &message {
                    if let Err(error) = result {
                        self.show_notice(Notice::refusal(sentence(error)));
                    }
                    // The server is responding, so give any other pending actions more time.
                    if let Some(store) = &mut self.server.store {
                        store.action_deadline_ms = self.now_ms + ACTION_TIMEOUT_MS;
                    }
                }

                if let Some(follower) = self.server.follower_mut() {
                    follower.on_message(message, &mut self.playground);
                }
            }
        }
    }

    /// Opens the run that the store has sent, unless the app is no longer waiting for it.
    fn open_store_run(&mut self, server_run: u64, text: &str, has_previous: bool) {
        let Some(store) = &mut self.server.store else { return };
        let FollowState::Requested { autoplay, .. } = store.state else { return };

        store.state = FollowState::Opening { server_run, local_run: None };
        store.has_previous = has_previous;
        store.next_whole_run_at_ms = self.now_ms + text.len() as f64 / WHOLE_RUN_BYTES_PER_MS;

        let mut event = Event::open_saved(text, RunSource::Tab(None));
        if let Event::Open(opening) = &mut event {
            // Use this tab's playback settings rather than the ones saved with the run.
            opening.run.archive.speed = self.playground.speed();
            opening.run.archive.playing = autoplay;
            opening.is_live = true;
        }
        self.previous = None;
        self.on_store_return();
        self.handle_or_queue(event);
    }

    /// Records the ID that the playground gave the store's run, so that the app can tell when that
    /// run has finished opening.
    pub(in crate::model) fn set_opening_store_run(&mut self, run: RunId) {
        if let Some(store) = &mut self.server.store
            && let FollowState::Opening { local_run, .. } = &mut store.state
        {
            *local_run = Some(run);
        }
    }

    /// Starts following the store once its run has opened. Detaches if that run doesn't arrive in
    /// time, or if something else has changed or replaced it.
    pub(super) fn reconcile_store(&mut self) {
        let Some(store) = &self.server.store else { return };
        let (shown_run, opening_run) = self.run_ids();
        let has_moved_on =
            self.activity.owns_run() || self.observation().is_some() || opening_run.is_some();

        match &store.state {
            &FollowState::Opening { server_run, local_run } if local_run == Some(shown_run) => {
                let follower = Follower::new(server_run, &self.playground);
                self.set_store_state(FollowState::Following(Box::new(follower)));
            }
            FollowState::Opening { .. } if !self.awaits_live_run() => self.detach_from_store(),
            FollowState::Requested { deadline_ms, .. } if self.now_ms > *deadline_ms => {
                self.detach_from_store()
            }
            FollowState::Following(_) if has_moved_on => self.detach_from_store(),
            FollowState::Following(follower) if !follower.is_on_store_branch(&self.playground) => {
                // If the same run now has different actions, the user has turned it into a copy.
                if store.mirrored_run == Some(shown_run) {
                    self.announce_copy();
                }
                self.detach_from_store();
            }
            _ => {}
        }

        self.qualify_undo_on_copy();
        self.render_if_store_status_changed();
    }

    fn render_if_store_status_changed(&mut self) {
        let status = self.store_status().map(|(_, status)| status);
        if let Some(store) = &mut self.server.store
            && store.rendered_status != status
        {
            store.rendered_status = status;
            self.emit(Effect::Render);
        }
    }

    /// Asks the store for its next update, or for the whole run if the app has lost track of it.
    #[inline(never)]
    pub(super) fn poll_store(&mut self) {
        if !self.server.is_connected() || self.server.visibility == Visibility::Hidden {
            return;
        }
        let Some(store) = &mut self.server.store else { return };
        let FollowState::Following(follower) = &mut store.state else { return };

        // Without an acknowledgment, only the whole run can show whether an action took effect.
        if self.now_ms > store.action_deadline_ms && follower.has_pending_input() {
            if follower.disconnect() {
                self.show_notice(Notice::problem(UNACKNOWLEDGED_ERROR).until(Expiry::StoreReturns));
            }
            return self.request_store_run(FromFollower::Begin, true);
        }

        if !follower.needs_whole_run() {
            for message in follower.poll(&self.playground) {
                self.send_to_server(message);
            }
            return;
        }

        // Unless the user is waiting for an action, respect the rate limit, and don't pull them
        // away from a past moment that they're looking at.
        let may_catch_up =
            self.now_ms >= store.next_whole_run_at_ms && !follower.shows_past(&self.playground);
        if follower.has_pending_input() || may_catch_up {
            self.request_store_run(FromFollower::Begin, true);
        }
    }

    /// Forwards an input to the store. Returns `None` if the input isn't meant for the store, in
    /// which case the caller should apply it locally.
    #[inline(never)]
    pub(in crate::model) fn apply_to_store(&mut self, input: &Input) -> Option<Result<(), String>> {
        // The current event may have just replaced the run, in which case the app has to detach.
        if self.server.follower().is_some() {
            self.reconcile_store();
        }

        let is_connected = self.server.is_connected();
        let store = self.server.store.as_mut()?;
        let follower = match &mut store.state {
            FollowState::Following(follower) => follower,
            FollowState::Requested { .. } if is_action(input) => {
                return Some(Err(NO_SERVER_ERROR.to_string()));
            }
            _ => return None,
        };

        // This input will create a copy, and then the app won't know the store's state anymore.
        // Work out now how to repair the store in case it has lost its majority.
        let changes_run = is_action(input) || matches!(input, Input::Undo | Input::Fork);
        if changes_run && !follower.is_for_store(input, &self.playground) {
            store.repairs = follower.majority_repairs(&self.playground);
        }

        if matches!(input, Input::SeekEnd) {
            follower.go_to_present(&mut self.playground);
            // The user asked to catch up, so lift the rate limit.
            store.next_whole_run_at_ms = 0.0;
        } else if is_connected {
            if !follower.has_pending_input() {
                store.action_deadline_ms = self.now_ms + ACTION_TIMEOUT_MS;
            }
            let message = follower.forward_input(input, &self.playground)?;
            self.send_to_server(message);
        } else if follower.is_for_store(input, &self.playground) {
            return Some(Err(NO_SERVER_ERROR.into()));
        } else {
            return None;
        }

        self.poll_store();
        Some(Ok(()))
    }

    /// Advances playback by one frame, staying in step with the store if the app is following it.
    #[inline(never)]
    pub(in crate::model) fn advance_store(&mut self, elapsed: RealTime) -> Result<(), Problem> {
        let Some(Store { state: FollowState::Following(follower), mirrored_run, .. }) =
            &mut self.server.store
        else {
            return self.playground.apply(Input::Advance(elapsed));
        };

        let had_pending_input = follower.has_pending_input();
        let result = follower.advance(elapsed, &mut self.playground);

        // A long-lived store continues in a new run now and then, but it's still the same cluster.
        let current_run = self.playground.run_id();
        if *mirrored_run != Some(current_run) {
            *mirrored_run = Some(current_run);
            self.editor.protect_run(current_run);
        }

        if had_pending_input && !follower.has_pending_input() {
            self.emit(Effect::Render);
        }
        result
    }
}
