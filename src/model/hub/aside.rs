//! With a data folder, only *Start over* and its *Undo* replace the live run. For any other run the
//! page *steps aside*: it plays that run alone, and the hub serves the terminals meanwhile.

use std::rc::Rc;

use kvorum_hub_protocol::{Extent, OfferedRun, PageMessage, UpdateTracker};
use kvorum_playground::RunId;

use super::{Hub, Player};
use crate::model::guide_request::GuideRequest;
use crate::model::{Effect, Page};

/// The relation of the shown run to the live run.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum RunRole {
    /// It becomes the live run once it has loaded, and this page is the player.
    #[default]
    Own,
    /// The live run has arrived, and waits to be opened.
    Placeholder,
    /// The live run has this id. It may still be opening.
    Live(RunId),
    Aside,
}

impl Hub {
    /// The name of the hub's data folder, and whether the shown run is the one in it.
    pub(crate) fn folder(&self) -> Option<(Rc<str>, bool)> {
        let is_connected = matches!(self.player, Player::Here(_) | Player::Hub(_));
        if !is_connected {
            return None;
        }
        Some((self.folder.clone()?, !self.is_aside()))
    }

    pub(in crate::model) fn is_aside(&self) -> bool {
        self.shown == RunRole::Aside
    }

    pub(in crate::model) fn keeps_in_folder(&self, run: RunId) -> bool {
        self.folder().is_some() && self.shown == RunRole::Live(run)
    }
}

impl Page {
    pub(super) fn set_folder(&mut self, folder: Option<String>) {
        if folder.is_none() {
            self.hub.shown = RunRole::Own;
        }
        self.hub.folder = folder.map(Rc::from);
    }

    /// The run that is being opened, or else the shown one.
    fn latest_run(&self) -> RunId {
        self.playground.opening_id().unwrap_or(self.playground.run_id())
    }

    /// Makes the latest run the live run.
    pub(in crate::model) fn mark_live(&mut self) {
        self.hub.shown = RunRole::Live(self.latest_run());
    }

    /// Whether a page that has just become the player keeps its run to itself.
    pub(super) fn stays_aside(&self, has_hub_a_run: bool) -> bool {
        let is_chosen =
            self.hub.is_run_chosen && has_hub_a_run || self.shows_shared() && !has_hub_a_run;
        self.hub.folder.is_some() && (self.hub.is_aside() || self.activity.owns_run() || is_chosen)
    }

    /// Steps aside if something has taken the place of the live run.
    pub(super) fn follow_shown_run(&mut self) {
        if self.hub.folder.is_none() {
            return;
        }
        let is_player = matches!(self.hub.player, Player::Here(_));
        if self.hub.shown == RunRole::Own && is_player && !self.awaits_live_run() {
            self.hub.shown = RunRole::Live(self.playground.run_id());
        }
        let is_replaced = match self.hub.shown {
            RunRole::Own | RunRole::Aside => false,
            // The live run could not be opened.
            RunRole::Placeholder => !self.awaits_live_run(),
            RunRole::Live(run) => {
                run != self.latest_run() || self.activity.owns_run() || self.observation().is_some()
            }
        };
        if is_replaced && !self.hub.is_elsewhere() {
            self.step_aside();
        }
    }

    pub(super) fn step_aside(&mut self) {
        self.hub.shown = RunRole::Aside;
        self.emit(Effect::Render);
        if let Player::Here(sent) = &mut self.hub.player {
            // Only a class still follows this page.
            sent.tracker = UpdateTracker::new(Extent::Branch);
            self.tell_hub(PageMessage::StepAside);
        }
    }

    /// Gets the live run back, with all that terminals have written meanwhile.
    pub(in crate::model) fn rejoin(&mut self) {
        if !matches!(self.hub.player, Player::Here(_)) {
            return self.show_problem(
                "Your cluster is in its folder, and Kvorum does not answer. Start it again.",
            );
        }
        if self.activity.owns_run() {
            self.ask_guide(GuideRequest::Leave);
        }
        self.finish_requests();
        self.previous = None;
        self.notice = None;
        self.hub.shown = RunRole::Own;
        self.send_offer(OfferedRun::Nothing, false);
    }
}
