//! The page of a store, whose server plays the cluster. The page follows it, until the user opens
//! another run or experiments on a copy. Then the page *steps aside*, and plays alone.

use std::rc::Rc;

use kvorum_determinism::time::RealTime;
use kvorum_hub_protocol::{
    Follower, FromFollower, PageMessage, Replacement, StoreLocation, ToFollower,
};
use kvorum_playground::{Input, Problem, RunId};
use kvorum_render::format::sentences::sentence;
use kvorum_sim::cluster::Action;

use super::{Player, ServerSession};
use crate::model::event::Visibility;
use crate::model::guide::request::GuideRequest;
use crate::model::notice::{Notice, Offer};
use crate::model::run::inputs::is_action;
use crate::model::run::origin::RunSource;
use crate::model::startup::Role;
use crate::model::{AppState, Effect, Event};

/// How long the user's actions wait for the store's run.
const RUN_TIMEOUT_MS: f64 = 30_000.0;

/// How long an action waits for the server before the page asks for the whole run again.
const ACTION_TIMEOUT_MS: f64 = 30_000.0;

/// A page that can't keep up asks for whole runs at no more than this rate.
const WHOLE_RUN_BYTES_PER_MS: f64 = 3_000.0;

const ON_COPY: &str = "You're working on a copy, so the real store won't be affected.";
const NO_SERVER: &str = "Nothing was changed because the Kvorum server didn't respond.";
const NO_ACKNOWLEDGMENT: &str =
    "The Kvorum server didn't respond. Your last action may or may not have taken effect.";

pub(super) struct Store {
    location: Rc<StoreLocation>,
    state: State,
    /// The page's run, while it has exactly the store's actions.
    run: Option<RunId>,
    /// The status that was last rendered.
    rendered: Option<StoreStatus>,
    /// Whether *Undo* brings back the cluster that *Start over* has replaced.
    has_previous: bool,
    next_whole_run_at_ms: f64,
    /// When the page stops waiting for its pending actions.
    action_deadline_ms: f64,
    /// The actions that the store needed to regain its majority when the user last made a copy.
    repairs: Vec<Action>,
}

enum State {
    /// The page has asked for the store's run.
    Awaited {
        until_ms: f64,
        plays: bool,
    },
    /// The run has no id while it waits for an engine.
    Opening {
        run: u64,
        id: Option<RunId>,
    },
    Following(Box<Follower>),
    Aside,
}

/// The relation of the shown cluster to the store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum StoreStatus {
    Present,
    /// The page is still catching up, but actions go to the store.
    Behind,
    /// The page is paused or rewound at an instant that the store has left, so actions go to a copy.
    Past,
    Disconnected,
    Aside,
}

impl ServerSession {
    pub(crate) fn is_store(&self) -> bool {
        self.store.is_some()
    }

    pub(crate) fn is_aside(&self) -> bool {
        matches!(self.store, Some(Store { state: State::Aside, .. }))
    }

    /// Whether the page shows a store's cluster, or is about to.
    pub(crate) fn shows_store(&self) -> bool {
        self.is_store() && !self.is_aside()
    }

    pub(in crate::model) fn has_previous_cluster(&self) -> bool {
        // A page that has lost track of the store may have missed another tab's *Undo*.
        self.shows_store()
            && matches!(self.store, Some(Store { has_previous: true, .. }))
            && !self.follower().is_some_and(Follower::is_lost)
    }

    pub(in crate::model) fn has_folder(&self) -> bool {
        self.store.as_ref().is_some_and(|store| *store.location != StoreLocation::Memory)
    }

    /// Whether the server has this run, so that the browser need not save it.
    pub(in crate::model) fn keeps(&self, run: RunId) -> bool {
        self.store.as_ref().is_some_and(|store| store.run == Some(run))
            && (self.has_folder() || self.is_connected())
    }

    pub(super) fn awaits_store(&self) -> bool {
        self.is_connected()
            && matches!(self.store, Some(Store { state: State::Awaited { .. }, .. }))
    }

    fn is_connected(&self) -> bool {
        matches!(self.player, Player::Store | Player::Here(_))
    }

    pub(super) fn follower(&self) -> Option<&Follower> {
        let State::Following(follower) = &self.store.as_ref()?.state else { return None };
        Some(follower)
    }

    fn follower_mut(&mut self) -> Option<&mut Follower> {
        let State::Following(follower) = &mut self.store.as_mut()?.state else { return None };
        Some(follower)
    }
}

impl AppState {
    /// The store's location, and the status of the shown cluster.
    #[inline(never)]
    pub(crate) fn store_status(&self) -> Option<(Rc<StoreLocation>, StoreStatus)> {
        let store = self.hub.store.as_ref()?;
        let status = match &store.state {
            State::Aside => StoreStatus::Aside,
            _ if !self.hub.is_connected() => StoreStatus::Disconnected,
            State::Following(it) if it.shows_past(&self.playground) => StoreStatus::Past,
            State::Following(it) if it.is_behind(&self.playground) => StoreStatus::Behind,
            _ => StoreStatus::Present,
        };
        Some((Rc::clone(&store.location), status))
    }

    #[inline(never)]
    pub(in crate::model) fn costs_store_majority(&self, input: &Input) -> bool {
        let follower = self.hub.follower().filter(|_| self.hub.is_connected());
        follower.is_some_and(|follower| follower.costs_majority(input, &self.playground))
    }

    fn set_store_state(&mut self, state: State) {
        let Some(store) = &mut self.hub.store else { return };
        match state {
            State::Following(_) => store.run = Some(self.playground.run_id()),
            State::Aside => store.run = None,
            State::Awaited { .. } | State::Opening { .. } => {}
        }
        store.state = state;
        self.emit(Effect::Render);
    }

    /// The hub has said that it is a store.
    pub(super) fn join_store(&mut self, location: StoreLocation) {
        let earlier = self.hub.store.take().map(|store| store.state);
        let is_chosen = std::mem::take(&mut self.hub.is_run_chosen) || self.activity.owns_run();
        self.hub.store = Some(Store {
            location: location.into(),
            state: State::Aside,
            run: None,
            rendered: None,
            has_previous: false,
            next_whole_run_at_ms: 0.0,
            action_deadline_ms: 0.0,
            repairs: Vec::new(),
        });
        self.hub.player = Player::Store;
        self.hub.was_player = false;
        self.close_take_back();
        self.notice.take_if(|notice| notice.text == NO_SERVER);
        self.emit(Effect::Joined);
        self.announce_to_store();
        match earlier {
            Some(State::Aside) => self.step_aside(),
            Some(following @ State::Following(_)) => self.set_store_state(following),
            _ if is_chosen => self.step_aside(),
            _ => self.ask_for_run(FromFollower::Begin, !self.visit.start_options(0).paused),
        }
    }

    pub(super) fn announce_to_store(&mut self) {
        if let Role::Host { token, .. } = &self.visit.role {
            self.send_to_server(FromFollower::Join { token: token.clone() });
        }
    }

    pub(super) fn lose_store(&mut self) {
        if self.hub.follower_mut().is_some_and(Follower::disconnect) {
            self.show_problem(
                "The connection to the server was lost. Your last action may or may not have \
                 taken effect.",
            );
        }
    }

    fn ask_for_run(&mut self, message: FromFollower, plays: bool) {
        self.set_store_state(State::Awaited { until_ms: self.now_ms + RUN_TIMEOUT_MS, plays });
        self.send_to_server(message);
    }

    fn step_aside(&mut self) {
        self.set_store_state(State::Aside);
        self.send_to_server(PageMessage::StepAside);
    }

    /// Shows the store again, with all that clients have written meanwhile.
    pub(in crate::model) fn rejoin(&mut self) {
        if !self.hub.is_connected() {
            return self.show_problem(NO_SERVER);
        }
        if self.activity.owns_run() {
            self.ask_guide(GuideRequest::Leave);
        }
        self.finish_requests();
        self.previous = None;
        self.notice = None;
        self.ask_for_run(FromFollower::Begin, true);
    }

    #[inline(never)]
    pub(in crate::model) fn repair_store(&mut self) {
        let Some(store) = &self.hub.store else { return };
        let repairs = store.repairs.clone();
        self.rejoin();

        // The input waits until the store's run has loaded, so it never reaches the copy.
        if self.hub.awaits_store() {
            self.handle_or_queue(Input::Together(repairs).into());
        }
    }

    /// *Start over* or its *Undo*, once the user has confirmed it.
    pub(in crate::model) fn replace_store(&mut self, is_undo: bool) {
        if !self.hub.is_connected() {
            return self.show_problem(NO_SERVER);
        }
        let seed = self.random_seed();
        let start = self.visit.start_options(seed);
        let new = Replacement::New { nodes: start.nodes, seed: start.seed };
        let replacement = if is_undo { Replacement::Previous } else { new };
        self.ask_for_run(FromFollower::Replace(replacement), true);
    }

    pub(super) fn on_store_message(&mut self, message: ToFollower) {
        match message {
            ToFollower::NotHost => {
                self.hub.store = None;
                self.give_way();
            }
            ToFollower::Run { run, text, has_previous } => {
                self.open_store(run, &text, has_previous)
            }
            message => {
                if let ToFollower::Acted(Err(why)) = &message {
                    self.show_notice(Notice::refusal(sentence(why)));
                }
                if let (ToFollower::Acted(_), Some(store)) = (&message, &mut self.hub.store) {
                    store.action_deadline_ms = self.now_ms + ACTION_TIMEOUT_MS;
                }
                if let Some(follower) = self.hub.follower_mut() {
                    follower.hear(message, &mut self.playground);
                }
            }
        }
    }

    fn open_store(&mut self, run: u64, text: &str, has_previous: bool) {
        let Some(store) = &mut self.hub.store else { return };
        let State::Awaited { plays, .. } = store.state else { return };
        store.state = State::Opening { run, id: None };
        store.has_previous = has_previous;
        store.next_whole_run_at_ms = self.now_ms + text.len() as f64 / WHOLE_RUN_BYTES_PER_MS;
        let mut event = Event::open_saved(text, RunSource::Tab(None));
        if let Event::Open(opening) = &mut event {
            opening.run.archive.speed = self.playground.speed();
            opening.run.archive.playing = plays;
            opening.is_live = true;
        }
        self.previous = None;
        self.handle_or_queue(event);
    }

    /// The store's run has begun to open.
    pub(in crate::model) fn mark_live(&mut self, opening: RunId) {
        if let Some(Store { state: State::Opening { id, .. }, .. }) = &mut self.hub.store {
            *id = Some(opening);
        }
    }

    /// Begins to follow once the store's run is open, and steps aside if anything else has changed
    /// or replaced that run.
    pub(super) fn reconcile_store(&mut self) {
        let Some(store) = &self.hub.store else { return };
        let (shown, opening) = self.run_ids();
        let is_taken =
            self.activity.owns_run() || self.observation().is_some() || opening.is_some();
        match &store.state {
            &State::Opening { run, id } if id == Some(shown) => {
                let follower = Follower::new(run, &self.playground);
                self.set_store_state(State::Following(Box::new(follower)));
            }
            State::Opening { .. } if !self.awaits_live_run() => self.step_aside(),
            State::Awaited { until_ms, .. } if self.now_ms > *until_ms => self.step_aside(),
            State::Following(follower) if is_taken || !follower.is_on(&self.playground) => {
                if store.run == Some(shown) && !is_taken {
                    self.show_notice(copy_notice(&store.repairs));
                }
                self.step_aside();
            }
            _ => {}
        }
        let status = self.store_status().map(|(_, status)| status);
        if let Some(store) = self.hub.store.as_mut().filter(|store| store.rendered != status) {
            store.rendered = status;
            self.emit(Effect::Render);
        }
    }

    /// Asks for the next update, or for the whole run if the page has fallen too far behind.
    #[inline(never)]
    pub(super) fn poll_store(&mut self) {
        let Some(store) = self.hub.store.as_ref().filter(|_| self.hub.is_connected()) else {
            return;
        };
        let is_due = self.now_ms >= store.next_whole_run_at_ms;
        let is_late = self.now_ms > store.action_deadline_ms;
        let is_hidden = self.hub.visibility == Visibility::Hidden;
        let Some(follower) = self.hub.follower_mut().filter(|_| !is_hidden) else { return };
        if is_late && follower.has_pending_input() {
            if follower.disconnect() {
                self.show_problem(NO_ACKNOWLEDGMENT);
            }
            self.ask_for_run(FromFollower::Begin, true);
        } else if !follower.is_lost() {
            let messages = follower.poll(&self.playground);
            messages.into_iter().for_each(|message| self.send_to_server(message));
        } else if follower.has_pending_input() || is_due && !follower.shows_past(&self.playground) {
            self.ask_for_run(FromFollower::Begin, true);
        }
    }

    /// `None` if the input concerns only the page.
    #[inline(never)]
    pub(in crate::model) fn apply_to_store(&mut self, input: &Input) -> Option<Result<(), String>> {
        // One event can replace the run and then act on the new one.
        if self.hub.follower().is_some() {
            self.reconcile_store();
        }
        let is_connected = self.hub.is_connected();
        let store = self.hub.store.as_mut()?;
        let follower = match &mut store.state {
            State::Following(follower) => follower,
            State::Awaited { .. } if is_action(input) => return Some(Err(NO_SERVER.to_string())),
            _ => return None,
        };

        // Once the copy exists, the app no longer knows what state the store is in.
        let changes_run = is_action(input) || matches!(input, Input::Undo | Input::Fork);
        if changes_run && !follower.is_for_store(input, &self.playground) {
            store.repairs = follower.majority_repairs(&self.playground);
        }

        if matches!(input, Input::SeekEnd) {
            follower.go_to_present(&mut self.playground);
            store.next_whole_run_at_ms = 0.0;
        } else if is_connected {
            if !follower.has_pending_input() {
                store.action_deadline_ms = self.now_ms + ACTION_TIMEOUT_MS;
            }
            let message = follower.send(input, &self.playground)?;
            self.send_to_server(message);
        } else {
            return follower.is_for_store(input, &self.playground).then(|| Err(NO_SERVER.into()));
        }
        self.poll_store();
        Some(Ok(()))
    }

    #[inline(never)]
    pub(in crate::model) fn advance_store(&mut self, real: RealTime) -> Result<(), Problem> {
        let Some(Store { state: State::Following(follower), run, .. }) = &mut self.hub.store else {
            return self.playground.apply(Input::Advance(real));
        };
        let had_input = follower.has_pending_input();
        let result = follower.advance(real, &mut self.playground);
        // For the user, the next run is the same cluster.
        let shown = self.playground.run_id();
        if run.replace(shown) != Some(shown) {
            self.editor.keep_run(shown);
        }
        if had_input && !follower.has_pending_input() {
            self.emit(Effect::Render);
        }
        result
    }
}

/// Tells the user that they've moved to a copy, which may look healthy while the store isn't.
fn copy_notice(repairs: &[Action]) -> Notice {
    if repairs.is_empty() {
        return Notice::news(ON_COPY).offering(Offer::Store);
    }

    let describe = |repair: &Action| match repair {
        Action::Heal => "heal the network".to_string(),
        _ => repair.to_string(),
    };
    let steps: Vec<String> = repairs.iter().map(describe).collect();
    let text = format!(
        "You're working on a copy, and the real store is still offline. To bring it back online, \
         Kvorum can {}.",
        steps.join(" and ")
    );
    Notice::problem(text).offering(Offer::RepairStore).offering(Offer::Store)
}
