//! The user's cluster after something has replaced it, and the way back to it.

use kvorum_hub_protocol::StorageEntry;
use kvorum_playground::{Chain, Input, RunId, SavedRun, ServedStore};
use kvorum_sim::cluster::{Action, ClusterConfig};

use crate::model::AppState;
use crate::model::guide::activity::Activity;
use crate::model::guide::request::GuideRequest;
use crate::model::layout::main_view::{MainViewMessage, ViewMode};
use crate::model::run::origin::{Opening, RunSource};
use crate::model::run::programs::is_javascript;
use crate::model::run::saving::may_fit_storage;
use crate::model::startup::StorageKey;

/// A run that is no longer shown.
pub(in crate::model) struct LeftRun {
    /// `None` if it was left before a reload, or before it was open.
    id: Option<RunId>,
    saved: SavedRun,
    /// Whether terminals used it, if there were any.
    was_live: bool,
    entry: Option<StorageEntry>,
}

impl LeftRun {
    /// `None` if *Start over* needs the opened run: to ask about the writes of terminals, or to
    /// keep its module or its rules.
    pub(in crate::model) fn unopened(
        run: &SavedRun,
        entry: Option<StorageEntry>,
        has_terminals: bool,
    ) -> Option<Box<Self>> {
        let mut actions = run.archive.branches.iter().flat_map(|branch| &branch.recording.actions);
        let is_needed = actions.any(|timed| match &timed.action {
            Action::Request { client, .. } => has_terminals && client.name().is_some(),
            action => Action::choose_raft(true).contains(action),
        });
        let has_module = run.archive.programs().iter().any(|program| !is_javascript(program));
        if is_needed || has_module || run.base.is_some() {
            return None;
        }
        Some(Box::new(Self { id: None, saved: run.clone(), was_live: true, entry }))
    }
}

pub(in crate::model) struct PreviousRun {
    run: LeftRun,
    way_back: WayBack,
}

impl PreviousRun {
    /// Whether the way back stays when the tab's run arrives: after a reload, or from the hub for a
    /// page that was hidden.
    pub(in crate::model) fn outlives_loading(&self, is_live: bool) -> bool {
        self.run.id.is_none() || is_live && self.way_back == WayBack::Undo
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum WayBack {
    /// The user has started over, and done nothing since.
    Undo,
    /// The shown run is not the user's work, so whatever replaces it leads back to the previous run
    /// too.
    Offered,
    /// The user has worked on the shown run.
    Withdrawn,
}

/// The state of the playground before something may replace its run.
pub(in crate::model) struct Departure {
    ids: (RunId, Option<RunId>),
    run: Option<LeftRun>,
}

impl AppState {
    /// Saves the run, since another one may replace it. Pass the result to [`AppState::offer_way_back`]
    /// afterwards.
    pub(in crate::model) fn leave_run(&mut self) -> Departure {
        let is_own = self.way_back().is_none_or(|way| way == WayBack::Withdrawn);
        let keeps = self.has_deferred && is_own && !self.activity.is_course();
        if self.has_deferred {
            self.save_run();
            // After a reload, the hub's copy replaces the saved run, so it must not be older. A run
            // that the hub has never seen is only the placeholder for its own.
            if self.hub.has_shown_run() {
                self.send_updates();
            }
        }
        Departure { ids: self.run_ids(), run: keeps.then(|| self.copy_run()) }
    }

    #[inline(never)]
    pub(in crate::model) fn copy_run(&self) -> LeftRun {
        let id = Some(self.playground.run_id());
        LeftRun {
            id,
            saved: self.playground.saved_run(),
            was_live: !self.hub.is_aside(),
            entry: self.entry(),
        }
    }

    pub(in crate::model) fn offer_way_back(&mut self, Departure { ids, run }: Departure) {
        if ids == self.run_ids() {
            return;
        }
        self.upcoming.cancel_challenge();
        let run = run.or_else(|| self.previous.take().map(|previous| previous.run));
        self.previous = run.map(|run| PreviousRun { run, way_back: WayBack::Offered });
    }

    /// The user has acted on the shown run, which makes it their own.
    pub(in crate::model) fn adopt_run(&mut self) {
        if self.activity.is_course() {
            return;
        }
        self.set_away(false);
        if let Some(previous) = &mut self.previous {
            previous.way_back = WayBack::Withdrawn;
        }
    }

    /// A terminal has acted on the shown run. The user can still undo *Start over*.
    pub(in crate::model) fn adopt_run_for_http_client(&mut self) {
        if !self.has_started_over() {
            self.adopt_run();
        }
    }

    /// Whether *Start over* is the last thing that the user did.
    pub(in crate::model) fn has_started_over(&self) -> bool {
        self.way_back() == Some(WayBack::Undo)
    }

    /// Whether the shown run has replaced the user's, and nobody has acted on it.
    pub(in crate::model) fn is_only_visiting(&self) -> bool {
        self.way_back() == Some(WayBack::Offered) && !self.hub.is_store()
    }

    /// `None` also while the run that was left is still shown: the opening of the next one may
    /// fail.
    fn way_back(&self) -> Option<WayBack> {
        let previous = self.previous.as_ref()?;
        (previous.run.id != Some(self.playground.run_id())).then_some(previous.way_back)
    }

    /// Whether the page offers to return to the cluster that was replaced. An untouched one is
    /// worth that only after *Start over*.
    pub(crate) fn offers_way_back(&self) -> bool {
        let has_actions = |previous: &PreviousRun| {
            let SavedRun { base, archive } = &previous.run.saved;
            base.is_some()
                || archive.branches.iter().any(|branch| !branch.recording.actions.is_empty())
        };
        matches!(self.activity, Activity::Free { .. })
            && self.observation().is_none()
            && match self.way_back() {
                _ if self.hub.is_store() => self.hub.is_aside(),
                Some(WayBack::Undo) => true,
                Some(WayBack::Offered) => self.previous.as_ref().is_some_and(has_actions),
                Some(WayBack::Withdrawn) | None => false,
            }
    }

    /// Replaces the run by a new cluster like the one that the address asks for. Raft as in the
    /// paper stays, and so does a Go module, since the page is its lab.
    #[inline(never)]
    pub(in crate::model) fn start_over(&mut self) {
        let is_again = self.has_started_over() && self.playground.writes() == 0;
        let is_live = !self.hub.is_aside();
        let unopened = self.give_loading_up().map(|run| LeftRun { was_live: is_live, ..run });
        let left = if unopened.is_none() && !is_again && !self.activity.is_course() {
            // The copy must contain each write that gets an answer.
            if self.hub.has_shown_run() {
                self.finish_requests();
            }
            self.save_run();
            Some(self.copy_run())
        } else {
            None
        };
        let seed = self.random_seed();
        let start = self.visit.start_options(seed);
        let module = self.playground.program().filter(|program| program.source.module().is_some());
        let own_size = module.as_ref().map(|_| self.playground.recording().cluster_config.nodes);
        let paper = self.has_chosen_paper().then(|| Input::Together(Action::choose_raft(true)));
        let restart = Input::Restart { nodes: own_size.unwrap_or(start.nodes), seed: start.seed };
        if let Err(why) = self.apply_for_user(restart) {
            return self.show_problem(why);
        }
        self.ask_guide(GuideRequest::Leave);
        let playback = if start.paused { Input::Pause } else { Input::Play };
        for input in module.map(Input::Program).or(paper).into_iter().chain([playback]) {
            self.apply_or_notify(input);
        }
        let run = left.or(unopened).or_else(|| self.previous.take().map(|previous| previous.run));
        self.previous = run.map(|run| PreviousRun { run, way_back: WayBack::Undo });
        self.notice = None;
        self.change_main_view(MainViewMessage::View(ViewMode::Cluster));
        self.reconcile();
        self.playground.say("This is a new cluster. Click Undo to get the old one back.".into());
    }

    /// Undoes *Start over* if that is the last thing that the user did, or else the last action.
    pub(in crate::model) fn undo(&mut self) {
        match self.way_back() {
            Some(WayBack::Undo) => self.go_back(),
            _ => self.apply_or_notify(Input::Undo),
        }
    }

    /// Returns to the cluster that was replaced. From a program, the way leads to Kvorum's own Raft
    /// in any case.
    #[inline(never)]
    pub(in crate::model) fn go_back(&mut self) {
        let rejoins = self.hub.is_aside() && !self.has_started_over();
        let leaves_program = self.playground.program().is_some() && !self.offers_way_back();
        let has_program = |left: &PreviousRun| !left.run.saved.archive.programs().is_empty();
        let previous = if self.way_back().is_some() { self.previous.take() } else { None };
        let previous = previous.filter(|left| !leaves_program || !has_program(left));
        let keeps_program = previous.as_ref().is_some_and(has_program);
        if !keeps_program {
            self.editor.forget_preview();
            self.close_code();
        }
        self.change_main_view(MainViewMessage::View(ViewMode::Cluster));
        self.focus(".stage");
        match previous {
            _ if rejoins => self.rejoin(),
            Some(previous) => self.return_to(previous.run),
            None if leaves_program => {
                let ClusterConfig { nodes, seed } = self.playground.recording().cluster_config;
                self.apply_or_notify(Input::Restart { nodes, seed });
                self.apply_or_notify(Input::Play);
            }
            None => self.show_problem("There is no earlier cluster to go back to."),
        }
    }

    /// Stores the previous run for a reload: a line each for the way back and the entry's id, line
    /// and name, then the run.
    pub(in crate::model) fn store_way_back(&mut self) {
        // A reload leads back to a store's cluster anyway.
        let is_needed = self.offers_way_back() && !self.hub.is_store();
        // If the new text does not fit into the storage, the old one must not stay.
        self.store(StorageKey::Previous, None);
        if is_needed
            && let Some(previous) = &self.previous
            && may_fit_storage(&previous.run.saved)
        {
            let way = if previous.way_back == WayBack::Undo { "undo" } else { "back" };
            let entry = previous.run.entry.as_ref();
            let entry = entry.map(|entry| format!("{}\n{}\n{}", entry.id, entry.line, entry.name));
            let text =
                format!("{way}\n{}\n{}", entry.as_deref().unwrap_or("\n\n"), previous.run.saved);
            self.store(StorageKey::Previous, Some(text));
        }
    }

    pub(in crate::model) fn recall_way_back(&mut self) {
        let text = self.visit.stored(StorageKey::Previous).unwrap_or_default();
        let [way, id, line, name, run] = text.splitn(5, '\n').collect::<Vec<_>>()[..] else {
            return;
        };
        let Ok(saved) = SavedRun::parse(run) else { return };
        let entry = StorageEntry { id: id.into(), line: line.into(), name: name.into() };
        let run = LeftRun {
            id: None,
            saved,
            was_live: way == "undo",
            entry: (!id.is_empty()).then_some(entry),
        };
        let way_back = if way == "undo" { WayBack::Undo } else { WayBack::Offered };
        self.previous = Some(PreviousRun { run, way_back });
    }

    pub(in crate::model) fn return_to(&mut self, LeftRun { saved, was_live, entry, .. }: LeftRun) {
        self.notice = None;
        self.set_away(false);
        if was_live && self.hub.is_aside() {
            return self.rejoin();
        }
        self.open_run(Opening { run: saved, source: RunSource::Tab(entry), is_live: was_live });
    }
}
