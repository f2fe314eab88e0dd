//! Keeps the user's run when a lesson, a link, or *Start over* replaces it, so that they can go
//! back.

use kvorum_playground::{Input, RunId, SavedRun};
use kvorum_server_protocol::StorageEntry;
use kvorum_sim::cluster::{Action, ClusterConfig};

use crate::model::AppState;
use crate::model::features::programs::is_javascript;
use crate::model::guide::activity::Activity;
use crate::model::guide::request::GuideRequest;
use crate::model::layout::main_view::{MainViewMessage, ViewMode};
use crate::model::run::origin::{Opening, RunSource};
use crate::model::run::saving::may_fit_storage;
use crate::model::startup::StorageKey;

/// A copy of a run that can be reopened after it has been replaced.
pub(in crate::model) struct RunCopy {
    /// The run's ID, or `None` if it was copied before a reload or before it had finished opening.
    id: Option<RunId>,
    saved: SavedRun,
    /// Whether this was the run that HTTP clients would use, as opposed to a private copy.
    was_live: bool,
    entry: Option<StorageEntry>,
}

impl RunCopy {
    /// Copies a run that's about to be opened, so that *Start over* doesn't have to wait for it.
    ///
    /// Returns `None` if *Start over* does need the opened run, either to count the writes from
    /// HTTP clients or to carry over the run's Go module or rules. Runs that start from a
    /// checkpoint aren't copied either.
    pub(in crate::model) fn of_unopened(
        run: &SavedRun,
        entry: Option<StorageEntry>,
        has_server: bool,
    ) -> Option<Box<Self>> {
        let affects_start_over = |action: &Action| match action {
            // Requests from HTTP clients have a client name.
            Action::Request { client, .. } => has_server && client.name().is_some(),
            _ => paper_rule_actions().contains(action),
        };
        let mut actions = run.archive.branches.iter().flat_map(|branch| &branch.recording.actions);
        if actions.any(|timed| affects_start_over(&timed.action)) {
            return None;
        }

        let has_go_module = run.archive.programs().iter().any(|program| !is_javascript(program));
        if has_go_module || run.base.is_some() {
            return None;
        }

        Some(Box::new(Self { id: None, saved: run.clone(), was_live: true, entry }))
    }
}

/// The actions that switch a cluster to Raft exactly as the paper describes it.
fn paper_rule_actions() -> Vec<Action> {
    let is_paper = true;
    Action::choose_raft(is_paper)
}

/// The run that the one on screen replaced.
pub(in crate::model) struct PreviousRun {
    run: RunCopy,
    way_back: WayBack,
}

impl PreviousRun {
    /// Whether to keep this run when the tab's own run is reopened. `is_live` says whether the
    /// reopened run is the server's.
    pub(in crate::model) fn outlives_loading(&self, is_live: bool) -> bool {
        let is_from_before_loading = self.run.id.is_none();

        // The server sends its run back to a tab that was hidden, which shouldn't disable *Undo*.
        let keeps_undo = is_live && self.way_back == WayBack::Undo;
        is_from_before_loading || keeps_undo
    }

    /// Whether the run is more than an untouched new cluster.
    fn has_actions(&self) -> bool {
        let SavedRun { base, archive } = &self.run.saved;
        base.is_some() || archive.branches.iter().any(|branch| !branch.recording.actions.is_empty())
    }

    fn has_program(&self) -> bool {
        !self.run.saved.archive.programs().is_empty()
    }

    /// Serializes the run for the tab's storage. The first line says how the user can get back to
    /// it, the next three hold its storage entry (or are empty), and the rest is the run itself.
    fn to_stored(&self) -> String {
        let way_back = if self.way_back == WayBack::Undo { "undo" } else { "back" };
        let entry = match &self.run.entry {
            Some(entry) => format!("{}\n{}\n{}", entry.id, entry.line, entry.name),
            None => "\n\n".to_string(),
        };
        format!("{way_back}\n{entry}\n{}", self.run.saved)
    }

    /// Parses the output of [`Self::to_stored`].
    fn from_stored(text: &str) -> Option<Self> {
        let fields: Vec<&str> = text.splitn(5, '\n').collect();
        let [way_back, id, lineage, name, run_text] = fields[..] else { return None };
        let saved = SavedRun::parse(run_text).ok()?;

        let has_entry = !id.is_empty();
        let entry = has_entry.then(|| StorageEntry {
            id: id.into(),
            line: lineage.into(),
            name: name.into(),
        });

        let is_undo = way_back == "undo";
        Some(Self {
            run: RunCopy { id: None, saved, was_live: is_undo, entry },
            way_back: if is_undo { WayBack::Undo } else { WayBack::Offered },
        })
    }
}

/// How the user can get back to the previous run.
#[derive(Clone, Copy, PartialEq, Eq)]
enum WayBack {
    /// The user clicked *Start over* and hasn't done anything since, so *Undo* goes back.
    Undo,
    /// The user hasn't acted on the run on screen, so the app offers to go back. If yet another run
    /// replaces this one, the offer still leads to the same previous run.
    Offered,
    /// The user has acted on the run on screen, so the app no longer offers to go back.
    Withdrawn,
}

/// The playground's state just before an input that might replace its run.
pub(in crate::model) struct Departure {
    /// The result of [`AppState::run_ids`], for detecting whether the run was in fact replaced.
    run_ids: (RunId, Option<RunId>),
    /// A copy of the run, if it's the user's own.
    own_run: Option<RunCopy>,
    story_place: Option<String>,
}

impl AppState {
    /// Saves the run before doing something that might replace it. Afterward, pass the result to
    /// [`AppState::after_replacing_run`].
    pub(in crate::model) fn before_replacing_run(&mut self) -> Departure {
        // The code that saves and copies runs is in the deferred module.
        if !self.has_deferred {
            return Departure { run_ids: self.run_ids(), own_run: None, story_place: None };
        }

        let is_untouched_replacement =
            matches!(self.way_back(), Some(WayBack::Undo | WayBack::Offered));
        let is_own = !is_untouched_replacement && !self.activity.is_course();

        self.save_run();

        // After a reload, the server's copy replaces the saved run, so it must not be older. A run
        // that the server has never seen is only a placeholder, so there's nothing to update.
        if self.server.has_sent_run() {
            self.send_updates();
        }

        let own_run = is_own.then(|| self.copy_run());
        Departure { run_ids: self.run_ids(), own_run, story_place: self.story_place() }
    }

    /// Copies the run on screen so that it can be reopened later.
    #[inline(never)]
    pub(in crate::model) fn copy_run(&self) -> RunCopy {
        RunCopy {
            id: Some(self.playground.run_id()),
            saved: self.playground.saved_run(),
            was_live: !self.server.is_detached(),
            entry: self.storage_entry(),
        }
    }

    /// If the run has been replaced since [`AppState::before_replacing_run`], offers to go back to
    /// the user's own run.
    pub(in crate::model) fn after_replacing_run(&mut self, departure: Departure) {
        let was_replaced = departure.run_ids != self.run_ids();
        if was_replaced {
            self.upcoming.cancel_challenge();
            self.set_previous_run(departure.own_run, WayBack::Offered);
            self.interrupted_story = departure.story_place.or(self.interrupted_story.take());
        }
    }

    /// Makes `run` the one that the user can go back to. If it's `None`, the existing previous run
    /// is kept, and only the way back to it changes.
    fn set_previous_run(&mut self, run: Option<RunCopy>, way_back: WayBack) {
        if let Some(run) = run {
            self.previous = Some(PreviousRun { run, way_back });
        } else if let Some(previous) = &mut self.previous {
            previous.way_back = way_back;
        }
    }

    /// Makes the run on screen the user's own because they've acted on it, and stops offering to go
    /// back. Actions within a lesson or challenge don't count.
    pub(in crate::model) fn adopt_run(&mut self) {
        if self.activity.is_course() {
            return;
        }

        // Switching a rule is part of examining a failure that someone else's run shows.
        let last_action = self.playground.recording().actions.last().map(|timed| &timed.action);
        if self.is_only_visiting() && matches!(last_action, Some(Action::Rule { .. })) {
            return;
        }

        self.set_away(false);
        if let Some(previous) = &mut self.previous {
            previous.way_back = WayBack::Withdrawn;
        }
    }

    /// Makes the run on screen the user's own because an HTTP client has acted on it. This is
    /// skipped right after *Start over*, so that a client can't take away the user's *Undo*.
    pub(in crate::model) fn adopt_run_for_http_client(&mut self) {
        if !self.has_started_over() {
            self.adopt_run();
        }
    }

    /// Whether *Start over* is the last thing that the user did.
    pub(in crate::model) fn has_started_over(&self) -> bool {
        self.way_back() == Some(WayBack::Undo)
    }

    /// Whether the run on screen replaced the user's own, and nobody has acted on it since.
    pub(in crate::model) fn is_only_visiting(&self) -> bool {
        self.way_back() == Some(WayBack::Offered) && !self.server.is_store()
    }

    /// How the user can get back to the previous run, if there is one.
    fn way_back(&self) -> Option<WayBack> {
        let previous = self.previous.as_ref()?;

        // The previous run stays on screen until its replacement has opened, which may never
        // happen.
        let is_still_on_screen = previous.run.id == Some(self.playground.run_id());
        if is_still_on_screen { None } else { Some(previous.way_back) }
    }

    /// Whether the app should offer to return to the cluster that was replaced.
    pub(crate) fn can_go_back(&self) -> bool {
        if !matches!(self.activity, Activity::Free { .. }) || self.observation().is_some() {
            return false;
        }

        // With a live store, going back means leaving a private copy and returning to the store.
        if self.server.is_store() {
            return self.server.is_detached();
        }

        match self.way_back() {
            Some(WayBack::Undo) => true,
            // An untouched cluster isn't worth going back to.
            Some(WayBack::Offered) => self.previous.as_ref().is_some_and(PreviousRun::has_actions),
            Some(WayBack::Withdrawn) | None => false,
        }
    }

    /// Replaces the run with a new cluster like the one that the URL asks for, and keeps the old
    /// run for *Undo*.
    #[inline(never)]
    pub(in crate::model) fn start_over(&mut self) {
        let old_run = self.prepare_undo_for_start_over();
        if let Err(error) = self.restart_with_same_setup() {
            return self.show_problem(error);
        }

        self.set_previous_run(old_run, WayBack::Undo);
        self.notice = None;
        self.change_main_view(MainViewMessage::View(ViewMode::Cluster));

        // Reconciling can set the caption, so it has to happen before we set ours.
        self.reconcile();
        self.playground.say("This is a new cluster. Click Undo to get the old one back.".into());
    }

    /// Saves the run that *Start over* is about to replace, and returns a copy of it. Returns
    /// `None` if *Undo* should lead to the existing previous run instead.
    fn prepare_undo_for_start_over(&mut self) -> Option<RunCopy> {
        if let Some(loading_run) = self.cancel_loading() {
            return Some(RunCopy { was_live: !self.server.is_detached(), ..loading_run });
        }

        // Starting over twice in a row, or from a lesson, shouldn't lose the user's earlier run.
        let is_repeat = self.has_started_over() && self.playground.writes() == 0;
        if is_repeat || self.activity.is_course() {
            return None;
        }

        // Finish the requests in progress, so that the copy contains every acknowledged write.
        if self.server.has_sent_run() {
            self.finish_requests();
        }
        self.save_run();
        Some(self.copy_run())
    }

    /// Starts a new cluster with the options in the URL, and leaves any lesson. If the old cluster
    /// ran a Go module, the new one does too, because the user is working on that module.
    /// Otherwise, a choice of the paper's Raft carries over.
    fn restart_with_same_setup(&mut self) -> Result<(), String> {
        let fallback_seed = self.random_seed();
        let options = self.startup.start_options(fallback_seed);

        let go_module = self.playground.program().filter(|program| !is_javascript(&program.source));
        let mut nodes = options.nodes;
        let mut setup = None;
        if let Some(module) = go_module {
            nodes = self.playground.recording().cluster_config.nodes;
            setup = Some(Input::Program(module));
        } else if self.has_chosen_paper() {
            setup = Some(Input::Together(paper_rule_actions()));
        }

        self.apply_for_user(Input::Restart { nodes, seed: options.seed })?;
        self.run_guide_request(GuideRequest::Leave);
        if let Some(setup) = setup {
            self.apply_or_notify(setup);
        }
        self.apply_or_notify(if options.paused { Input::Pause } else { Input::Play });
        Ok(())
    }

    /// Replaces the run on screen and forgets the previous run, in each case only if its lineage
    /// `is_private`. Both stay in storage.
    pub(in crate::model) fn put_away_runs(&mut self, is_private: impl Fn(&str) -> bool) {
        let (shown_run, opening_run) = self.run_ids();
        let mut runs = [shown_run].into_iter().chain(opening_run);
        if runs.any(|run| self.saving.lineage_of(run).is_some_and(&is_private)) {
            // Canceling can't fail.
            let _ = self.playground.apply(Input::GiveUp);
            if let Err(error) = self.restart_with_same_setup() {
                self.show_problem(error);
            }
            self.change_main_view(MainViewMessage::View(ViewMode::Cluster));
        }

        self.previous.take_if(|previous| {
            previous.run.entry.as_ref().is_some_and(|entry| is_private(&entry.line))
        });
    }

    /// Undoes *Start over* if that was the last thing that the user did. Otherwise, undoes their
    /// last action.
    pub(in crate::model) fn undo(&mut self) {
        if self.has_started_over() {
            self.go_back();
        } else {
            self.apply_or_notify(Input::Undo);
        }
    }

    /// Returns to the live store or to the cluster that was replaced. If the nodes are running a
    /// program and no earlier cluster is on offer, this returns to the built-in Raft instead.
    #[inline(never)]
    pub(in crate::model) fn go_back(&mut self) {
        let returns_to_store = self.server.is_detached() && !self.has_started_over();
        let returns_to_builtin_raft = self.playground.program().is_some() && !self.can_go_back();

        let mut previous = if self.way_back().is_some() { self.previous.take() } else { None };
        if returns_to_builtin_raft {
            previous = previous.filter(|previous| !previous.has_program());
        }

        // The editor only stays open if the run that we're returning to has a program.
        if !previous.as_ref().is_some_and(PreviousRun::has_program) {
            self.editor.forget_preview();
            self.close_editor();
        }
        self.change_main_view(MainViewMessage::View(ViewMode::Cluster));
        self.focus(".stage");

        if returns_to_store {
            self.return_to_store();
        } else if let Some(previous) = previous {
            self.restore_run(previous.run);
        } else if returns_to_builtin_raft {
            let ClusterConfig { nodes, seed } = self.playground.recording().cluster_config;
            self.apply_or_notify(Input::Restart { nodes, seed });
            self.apply_or_notify(Input::Play);
        } else {
            self.show_problem("There is no earlier cluster to go back to.");
        }
    }

    /// Writes the previous run to the tab's storage, so that the user can go back after a reload.
    pub(in crate::model) fn store_previous_run(&mut self) {
        // Remove the old value first, or it would remain if the new one doesn't fit in storage.
        self.store(StorageKey::Previous, None);

        // With a live store, a reload returns to the store's cluster anyway.
        if !self.can_go_back() || self.server.is_store() {
            return;
        }

        if let Some(previous) = &self.previous
            && may_fit_storage(&previous.run.saved)
        {
            self.store(StorageKey::Previous, Some(previous.to_stored()));
        }
    }

    /// Reads the previous run that the tab stored before a reload, if there is one.
    pub(in crate::model) fn load_previous_run(&mut self) {
        let stored = self.startup.stored(StorageKey::Previous);
        if let Some(previous) = stored.and_then(PreviousRun::from_stored) {
            self.previous = Some(previous);
        }
    }

    /// Reopens a run that was replaced.
    pub(in crate::model) fn restore_run(&mut self, copy: RunCopy) {
        self.notice = None;
        self.set_away(false);

        // A live store has kept running, so rejoin it rather than opening an outdated copy.
        if copy.was_live && self.server.is_detached() {
            return self.return_to_store();
        }

        let source = RunSource::Tab(copy.entry);
        self.open_run(Opening { run: copy.saved, source, is_live: copy.was_live });
    }
}
